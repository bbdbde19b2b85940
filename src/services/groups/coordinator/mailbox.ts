import { Waiters } from '../../../base/time/waiters.ts'
import { COLLECT_WAIT_MS, shifted, type CollectReply, type FetchOutcome } from './fetch-protocol.ts'
import type { ShardLeadership } from './leadership.ts'
import type { Alarm } from '../../../replication/shards/shard-time.ts'

/** If a broker does not poll for its fetch outcomes for this long, it counts as gone, and no more records are leased for it. */
const UNATTENDED_MS_MAX = 1_000
const OUTCOMES_PER_REPLY = 256

/** The waiting fetches of one broker at one coordinator, and their outcomes until that broker has received them. */
export class Mailbox {
  readonly id: string
  readonly #leadership: ShardLeadership
  readonly #onClosed: () => void
  /** For each waiting fetch, by its id (`Sender.ticket`), a function that removes it from its queue. */
  readonly #waiting = new Map<number, () => void>()
  readonly #outcomes = new Map<number, FetchOutcome>()
  readonly #collectors = new Waiters<void>()
  readonly #unattended: Alarm
  #isClosed = false

  constructor(leadership: ShardLeadership, onClosed: () => void) {
    this.id = leadership.host.newId()
    this.#leadership = leadership
    this.#onClosed = onClosed
    this.#unattended = leadership.alarm(() => this.close())
    this.#unattended.setIn(UNATTENDED_MS_MAX)
  }

  has(ticket: number): boolean {
    return this.#waiting.has(ticket) || this.#outcomes.has(ticket)
  }

  expect(ticket: number, withdraw: () => void): void {
    if (this.#waiting.size === 0 && this.#collectors.count === 0) this.#unattended.setIn(UNATTENDED_MS_MAX)
    this.#waiting.set(ticket, withdraw)
  }

  put(ticket: number, outcome: FetchOutcome): void {
    this.#waiting.delete(ticket)
    this.#outcomes.set(ticket, outcome)
    this.#collectors.wake()
  }

  cancel(ticket: number): void {
    this.#waiting.get(ticket)?.()
    this.#waiting.delete(ticket)
    this.#outcomes.delete(ticket)
    if (this.#waiting.size === 0) this.#collectors.wake()
  }

  /** `signal` is aborted if the connection to the broker breaks. */
  async collect(received: readonly number[], signal: AbortSignal | undefined): Promise<CollectReply> {
    const { clock } = this.#leadership
    const arrivedAtMs = clock.nowMs()
    for (const ticket of received) this.#outcomes.delete(ticket)
    this.#unattended.clear()
    if (this.#outcomes.size === 0) await this.#collectors.next(undefined, COLLECT_WAIT_MS, clock, signal)
    if (signal?.aborted) this.close()
    if (this.#isClosed) return null
    if (this.#collectors.count === 0) this.#unattended.setIn(UNATTENDED_MS_MAX)
    const reply: [number, FetchOutcome][] = []
    for (const [ticket, outcome] of this.#outcomes)
      if (reply.push([ticket, shifted(outcome, -arrivedAtMs)]) === OUTCOMES_PER_REPLY) break
    return reply
  }

  /** Withdraws all waiting fetches. Granted leases remain, because the broker may have received them, or may ask for them again. */
  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#unattended.clear()
    for (const withdraw of this.#waiting.values()) withdraw()
    this.#collectors.wake()
    this.#onClosed()
  }
}
