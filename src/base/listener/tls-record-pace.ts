import type { Socket } from 'node:net'
import type { Holder } from '../pools/holder.ts'
import type { Claim } from '../pools/pool.ts'
import { observeInput, rawSocketOf, suspendInput } from './node-internals.ts'
import { ReadPace, WORK_PER_ITERATION } from './read-pace.ts'

/** A smaller record costs more in calls than in bytes. */
const SMALL_RECORD_BYTES = 1_024
/** The cost of passing one record to a parser, in microseconds. */
const RECORD_WORK = 8
/** The small records of one TCP read are charged in lots of this size, so a client that sends a few at a time never pays. */
const RECORDS_PER_CHARGE = 16

/**
 * Spreads floods of small TLS records over iterations of the event loop, whichever protocol they carry. Node passes on each record
 * as a read of its own, and cannot stop within a TCP read, which can hold 2,800 of them.
 */
export class TlsRecordPace {
  readonly #pace = new ReadPace()
  /** The connections that are not waiting for a turn. */
  readonly #reading = new Map<Socket, Claim>()
  /** The caller that pays for each connection that has read in this iteration. */
  readonly #payers = new Map<Claim, Holder>()

  watch(socket: Socket, claim: Claim): void {
    const tcp = rawSocketOf(socket)
    let [readEnd, smallCount] = [0, 0]
    this.#reading.set(socket, claim)
    socket.once('close', () => this.#reading.delete(socket))
    observeInput(socket, ({ length }) => {
      if (this.#payers.size === 0) setImmediate(() => this.#payers.clear())
      // A newly named caller pays from the next iteration on. Charging it now would not stop the previous caller's other connections.
      if (!this.#payers.has(claim)) this.#payers.set(claim, claim.holder)
      if (tcp.bytesRead !== readEnd) smallCount = 0
      readEnd = tcp.bytesRead
      if (length >= SMALL_RECORD_BYTES || claim.holder.isAdmin || ++smallCount % RECORDS_PER_CHARGE !== 0)
        return
      this.#pace.charge(this.#payers.get(claim)!, RECORDS_PER_CHARGE * RECORD_WORK)
      // The caller's other connections stop before their next read, because one read at each of a thousand would take seconds.
      if (this.#reading.has(socket) && this.#suspendIfInDebt(socket, claim))
        for (const other of this.#reading) this.#suspendIfInDebt(...other)
    })
  }

  #suspendIfInDebt(socket: Socket, claim: Claim): boolean {
    const payer = this.#payers.get(claim) ?? claim.holder
    const leaveQueue = this.#pace.wait(payer, () => {
      this.#reading.set(socket.off('close', leaveQueue!), claim)
      resume()
      // The socket reads only in the next iteration. This charge keeps the other waiting sockets from resuming before that.
      this.#pace.charge(payer, WORK_PER_ITERATION)
    })
    if (leaveQueue === undefined) return false
    const resume = suspendInput(socket.once('close', leaveQueue))
    return this.#reading.delete(socket)
  }
}
