import type { Server } from 'node:http'
import type { Socket } from 'node:net'
import { FairQueue } from '../pools/fair-queue.ts'
import type { Claim } from '../pools/pool.ts'
import type { Holder } from '../pools/holder.ts'
import { observeHeaders, resumeBeforeUpgrade, suspendReading } from './node-internals.ts'

/** The cost of each kind of small input to Node's HTTP parser, in units of about two microseconds. */
export const PARSER_WORK = { smallChunk: 1, manyHeaders: 2, pipelinedRequest: 8 } as const
/** The HTTP parser work allowed per event loop iteration to one group of callers (a key or issuer). Any excess is its debt. */
const WORK_PER_ITERATION = 512
/** Once a group's excess parser work (its debt) is above this, each caller that adds to it has its connections paused. */
const CALLER_DEBT_MAX = 8_192
/** Above this much excess parser work, all callers of the key or issuer are paused, because it can have any number of them. */
const GROUP_DEBT_MAX = 4 * CALLER_DEBT_MAX
const DEBTORS_MAX = 10_000
const USUAL_LINES_MAX = 256
/** The memory of an idle connection. A waiting connection's buffered input counts as one more connection per this many bytes. */
const PLACE_BYTES = 11 * 1024
const WAITING_CHECK_MS = 1_000

/** The excess HTTP parser work of one group of callers. It shrinks with each event loop iteration; paused connections wait for zero. */
interface Debt {
  work: number
  readonly debtors: Set<string>
  readonly waiting: FairQueue<() => void>
  /** How many paused connections are resumed next. Their cost is unknown until they are read, so this starts at one and doubles. */
  window: number
}

interface Connection {
  readonly place: Claim
  /**
   * The caller that is charged for parsing, updated only when connections are paused. A request can change the connection's caller in the
   * middle of a read. Charging the new one would leave the old one's other connections unpaused, free to do the same.
   */
  payer: Holder
}

const paceOf = new WeakMap<Socket, ReadPace>()

/** Charges the parser's work to the caller of a connection. */
export function chargeParser(socket: Socket, work: number): void {
  paceOf.get(socket)?.charge(socket, work)
}

/** Stops throttling a socket's input. Call it when the socket leaves the HTTP parser, as at an upgrade. */
export function endPace(socket: Socket): void {
  paceOf.get(socket)?.forget(socket)
}

/** Calls back when the parser has had the chance to read what has arrived, unless the socket closes first. */
export function afterReading(socket: Socket, call: () => void): void {
  const isWaiting = (): boolean => paceOf.get(socket)?.isWaiting(socket) === true
  if (isWaiting()) setTimeout(afterReading, WAITING_CHECK_MS, socket, call)
  else if (!socket.destroyed) setImmediate(() => (isWaiting() ? afterReading(socket, call) : call()))
}

/**
 * Spreads costly input over iterations of the event loop. Node parses all that has arrived at all connections before it runs a
 * timer, and one socket read can hold 10,000 chunks or 2,000 requests. A thousand such reads would block the broker for 20 s.
 */
export class ReadPace {
  readonly #connections = new Map<Socket, Connection>()
  readonly #debts = new Map<string, Debt>()
  /** For each connection that waits, the function that lets it continue. */
  readonly #turns = new Map<Socket, () => void>()

  /** Passes a new connection to an HTTP server. If its address is being throttled, the connection may have to wait first. */
  serve(socket: Socket, place: Claim, http: Server): void {
    paceOf.set(socket, this)
    const connection = { place, payer: place.holder }
    this.#connections.set(socket, connection)
    socket.once('close', () => this.#connections.delete(socket))
    const start = (): void => {
      http.emit('connection', socket)
      observeHeaders(socket, chargeHeaders)
      socket.resume()
    }
    const debt = this.#debtOf(place.holder)
    if (debt === undefined) return start()
    // Many clients can share a throttled address, so an ordinary request skips the queue. Its key then identifies the real caller.
    const inspect = (first: Buffer): void => {
      socket.pause().unshift(first)
      if (!isUsual(first)) return void (place.take(Math.ceil(first.length / PLACE_BYTES)) || socket.destroy())
      this.#turns.get(socket)?.()
      process.nextTick(() => this.#pauseIfOwing(socket, (connection.payer = place.holder)))
    }
    const onError = (): void => void socket.destroy()
    socket.once('data', inspect).on('error', onError).resume()
    this.#wait(socket, place.holder, debt, () => {
      socket.off('data', inspect).off('error', onError)
      place.give(place.amount - 1)
      start()
    })
  }

  isWaiting(socket: Socket): boolean {
    return this.#turns.has(socket)
  }

  forget(socket: Socket): void {
    this.#connections.delete(socket)
    this.#turns.get(socket)?.()
    resumeBeforeUpgrade(socket)
  }

  charge(socket: Socket, work: number): void {
    const own = this.#connections.get(socket)
    if (own === undefined || own.place.holder.isAdmin) return
    const { group, caller } = own.payer
    const debt = this.#debts.get(group) ?? this.#open(group)
    debt.work += work
    if (debt.work <= CALLER_DEBT_MAX || this.isWaiting(socket)) return
    debt.window = 1
    if (debt.debtors.size === DEBTORS_MAX) debt.debtors.clear()
    debt.debtors.add(caller)
    for (const [other, connection] of this.#connections) {
      if (connection !== own) connection.payer = connection.place.holder
      this.#pauseIfOwing(other, connection.payer)
    }
  }

  /** Lets all connections continue, so that their server can close them. */
  close(): void {
    for (const turn of this.#turns.values()) turn()
  }

  #debtOf({ group, caller }: Holder): Debt | undefined {
    const debt = this.#debts.get(group)
    return debt !== undefined && (debt.work > GROUP_DEBT_MAX || debt.debtors.has(caller)) ? debt : undefined
  }

  #open(group: string): Debt {
    const debt: Debt = { work: 0, debtors: new Set(), waiting: new FairQueue(), window: 1 }
    // Reduce the debt once per event loop iteration. Iterations stay short, so Node, which accepts one connection in each, keeps up.
    const payOff = (): void => {
      debt.work = Math.max(0, debt.work - WORK_PER_ITERATION)
      if (debt.work === 0) {
        if (debt.waiting.size === 0) return void this.#debts.delete(group)
        for (let left = debt.window; left > 0 && debt.waiting.size > 0; left--) debt.waiting.shift()!()
        debt.window *= 2
      }
      setImmediate(payOff)
    }
    setImmediate(payOff)
    this.#debts.set(group, debt)
    return debt
  }

  #pauseIfOwing(socket: Socket, holder: Holder): void {
    const debt = this.#debtOf(holder)
    if (debt === undefined || this.isWaiting(socket) || !this.#connections.has(socket)) return
    this.#wait(socket, holder, debt, suspendReading(socket))
  }

  #wait(socket: Socket, { caller }: Holder, debt: Debt, onTurn: () => void): void {
    const turn = (): void => {
      debt.waiting.delete(turn)
      this.#turns.delete(socket)
      socket.off('close', turn)
      if (!socket.destroyed) onTurn()
    }
    debt.waiting.add(caller, turn)
    this.#turns.set(socket, turn)
    socket.once('close', turn)
  }
}

function chargeHeaders(socket: Socket): void {
  chargeParser(socket, PARSER_WORK.manyHeaders)
}

/** Whether the input is cheap to parse, judged by its number of lines: each header, chunk and request has a line of its own. */
function isUsual(bytes: Buffer): boolean {
  for (let count = 0, at = -1; count <= USUAL_LINES_MAX; count++)
    if ((at = bytes.indexOf('\r\n', at + 1)) === -1) return true
  return false
}
