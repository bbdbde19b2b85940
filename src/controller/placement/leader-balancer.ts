import { Ticker } from '../../time/ticker.ts'
import type { BrokerId } from '../../types/ids.ts'
import { SynodError } from '../../errors.ts'
import { decideMoves, type LeadershipReport, type Move } from './leader-moves.ts'
import { TransferBackoff } from './transfer-backoff.ts'

/** Between two looks while all is well, and while there is something to move. */
const LOOK_MS = 10_000
const ROUND_MS = 1_000

export interface BalanceOptions {
  /** Whether this broker leads the metadata now. Who does not, does nothing. */
  isController(): boolean
  /** Brokers that are alive, this one among them. */
  brokers(): readonly BrokerId[]
  /** By broker: partitions that prefer it as their leader. */
  shares(): ReadonlyMap<BrokerId, number>
  /** What a broker leads; rejects when it does not answer. */
  ask(broker: BrokerId): Promise<LeadershipReport>
  /** Orders the leader to hand over. Rejects with a SynodError where it cannot, or does not answer. */
  move(move: Move): Promise<void>
  nowMs(): number
  later(run: () => void, delayMs: number): { cancel(): void }
  say(facts: Readonly<Record<string, unknown>>, sentence: string): void
  fatal(error: unknown): void
}

/**
 * Gives leaderships back to their preferred leaders, on the broker that is the controller. From round to round it keeps only who
 * did not keep them: another controller finds that out anew.
 */
export class LeaderBalancer {
  readonly #options: BalanceOptions
  readonly #setbacks = new TransferBackoff()
  readonly #ticker: Ticker

  constructor(options: BalanceOptions) {
    this.#options = options
    this.#ticker = new Ticker(options, LOOK_MS, () => this.#tick(), options.fatal)
  }

  start(): void {
    this.#ticker.start()
  }

  stop(): void {
    this.#ticker.stop()
  }

  async #tick(): Promise<void> {
    this.#ticker.intervalMs = (await this.#round()) > 0 ? ROUND_MS : LOOK_MS
  }

  /** How many moves were ordered. */
  async #round(): Promise<number> {
    const { isController, brokers, shares, nowMs, say } = this.#options
    if (!isController()) return 0
    const reports = new Map<BrokerId, LeadershipReport>()
    await Promise.all(brokers().map((broker) => this.#ask(broker, reports)))
    if (this.#ticker.isStopped || !isController()) return 0
    for (const broker of this.#setbacks.look(reports, nowMs()))
      say(
        { broker },
        'A broker did not keep the leaderships that it was given back: it gets none for a while.',
      )
    for (const [broker, report] of reports)
      reports.set(broker, this.#setbacks.without(report, broker, nowMs()))
    const moves = decideMoves(reports, shares())
    const ordered = moves.map(async (move) => ({ ...move, isTaken: await this.#move(move) }))
    this.#setbacks.ordered(await Promise.all(ordered), nowMs())
    return moves.length
  }

  /** A broker that does not answer takes no part in this round. */
  async #ask(broker: BrokerId, into: Map<BrokerId, LeadershipReport>): Promise<void> {
    try {
      into.set(broker, await this.#options.ask(broker))
    } catch {
      return
    }
  }

  /** Whether the order was taken; whether it comes off is seen in the next round. */
  async #move(move: Move): Promise<boolean> {
    try {
      await this.#options.move(move)
      this.#options.say({ ...move }, 'A leadership goes back to the preferred leader.')
      return true
    } catch (error) {
      if (!(error instanceof SynodError)) throw error
      return false
    }
  }
}
