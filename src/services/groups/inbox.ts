import { ignoreExpected } from '../../base/errors.ts'
import type { Clock } from '../../base/time/clock.ts'
import type { WaitSignal } from '../../base/time/light-abort.ts'
import { sharedRun } from '../../base/time/shared-run.ts'
import {
  RETRY,
  shifted,
  type Cancellation,
  type CollectCall,
  type CollectReply,
  type FetchOutcome,
} from './coordinator/fetch-protocol.ts'

interface InboxCalls {
  collect(call: CollectCall): Promise<CollectReply>
  cancel(cancellations: readonly Cancellation[]): Promise<void>
}

interface Expected {
  resolve(outcome: FetchOutcome): void
  readonly outcome: Promise<FetchOutcome>
}

const CANCELLATIONS_PER_CALL = 1_000
/** The most fetch cancellations that may wait to be sent. Further ones are dropped: those fetches time out, and their leases expire. */
const CANCELLATIONS_MAX = 50_000

/** Receives the outcomes of this broker's waiting fetches at one shard. One long call serves all of them. */
export class Inbox {
  readonly id: string
  readonly #calls: InboxCalls
  readonly #clock: Clock
  readonly #expected = new Map<number, Expected>()
  /** The ids of the waiting fetches, by the id of their `Mailbox` at the coordinator. There are two only during a failover. */
  readonly #collecting = new Map<string, Set<number>>()
  readonly #cancellations: Cancellation[] = []
  #received: readonly number[] = []
  #lastTicket = 0

  constructor(id: string, calls: InboxCalls, clock: Clock) {
    this.id = id
    this.#calls = calls
    this.#clock = clock
  }

  /** Registers a fetch and returns its id. Call it before sending, as the outcome can overtake the reply. `close` must follow. */
  open(): number {
    let resolve!: Expected['resolve']
    const outcome = new Promise<FetchOutcome>((own) => (resolve = own))
    this.#expected.set(++this.#lastTicket, { resolve, outcome })
    return this.#lastTicket
  }

  /** Waits for a queued fetch's outcome. Resolves with `retry` if the coordinator has lost the fetch, or the signal is aborted. */
  async outcome(ticket: number, mailbox: string, signal: WaitSignal | undefined): Promise<FetchOutcome> {
    if (signal?.aborted) return RETRY
    const { resolve, outcome } = this.#expected.get(ticket)!
    const abort = () => resolve(RETRY)
    signal?.addEventListener('abort', abort)
    const tickets = (this.#collecting.get(mailbox) ?? new Set<number>()).add(ticket)
    if (!this.#collecting.has(mailbox)) void this.#collect(mailbox, tickets)
    await outcome
    tickets.delete(ticket)
    signal?.removeEventListener('abort', abort)
    return outcome
  }

  close(ticket: number): void {
    this.#expected.delete(ticket)
  }

  /** Concurrent cancellations share a call. Never rejects. */
  cancel(cancellation: Cancellation): Promise<void> {
    if (this.#cancellations.length < CANCELLATIONS_MAX) this.#cancellations.push(cancellation)
    return this.#sendCancellations()
  }

  /** Ends all waits with `retry`. */
  interrupt(): void {
    for (const { resolve } of this.#expected.values()) resolve(RETRY)
  }

  readonly #sendCancellations = sharedRun(async () => {
    while (this.#cancellations.length > 0)
      await this.#calls.cancel(this.#cancellations.splice(0, CANCELLATIONS_PER_CALL)).catch(ignoreExpected)
  })

  async #collect(mailbox: string, tickets: Set<number>): Promise<void> {
    this.#collecting.set(mailbox, tickets)
    while (tickets.size > 0) {
      const sentAtMs = this.#clock.nowMs()
      const call = { inbox: this.id, mailbox, received: this.#received }
      const reply = await this.#calls.collect(call).catch(ignoreExpected)
      if (reply) this.#received = reply.map(([ticket]) => ticket)
      for (const [ticket, outcome] of reply ?? Array.from(tickets, (lost) => [lost, RETRY] as const)) {
        tickets.delete(ticket)
        this.#expected.get(ticket)?.resolve(shifted(outcome, sentAtMs))
      }
    }
    this.#collecting.delete(mailbox)
  }
}
