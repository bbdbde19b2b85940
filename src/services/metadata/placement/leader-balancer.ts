import { Ticker } from '../../../base/time/ticker.ts'
import type { BrokerId } from '../../../base/ids.ts'
import { SynodError } from '../../../base/errors.ts'
import { decideMoves, type LeadershipReport, type Move } from './leader-moves.ts'
import { TransferBackoff } from './transfer-backoff.ts'

/** The interval between rounds while leaders are balanced, and otherwise. */
const IDLE_MS = 10_000
const ROUND_MS = 1_000

export interface BalanceOptions {
  isController(): boolean
  /** The live brokers, including this one. */
  brokers(): readonly BrokerId[]
  /** For each broker, the number of partitions that prefer it as leader. */
  shares(): ReadonlyMap<BrokerId, number>
  /** Rejects if the broker does not respond. */
  ask(broker: BrokerId): Promise<LeadershipReport>
  /** Requests a leader transfer. Rejects with a SynodError on failure. */
  move(move: Move): Promise<void>
  nowMs(): number
  later(run: () => void, delayMs: number): { cancel(): void }
  say(facts: Readonly<Record<string, unknown>>, sentence: string): void
  fatal(error: unknown): void
}

/** Returns partitions to their preferred leaders. Runs on the controller; its only state is the backoff. */
export class LeaderBalancer {
  readonly #options: BalanceOptions
  readonly #backoff = new TransferBackoff()
  readonly #ticker: Ticker

  constructor(options: BalanceOptions) {
    this.#options = options
    this.#ticker = new Ticker(options, IDLE_MS, () => this.#tick(), options.fatal)
  }

  start(): void {
    this.#ticker.start()
  }

  stop(): void {
    this.#ticker.stop()
  }

  async #tick(): Promise<void> {
    this.#ticker.intervalMs = (await this.#round()) > 0 ? ROUND_MS : IDLE_MS
  }

  /** Returns the number of requested transfers. */
  async #round(): Promise<number> {
    const { isController, brokers, shares, ask, nowMs, say } = this.#options
    if (!isController()) return 0
    const reports = new Map<BrokerId, LeadershipReport>()
    // A broker that does not respond is left out of this round.
    await Promise.allSettled(brokers().map(async (broker) => reports.set(broker, await ask(broker))))
    if (this.#ticker.isStopped || !isController()) return 0
    for (const broker of this.#backoff.update(reports, nowMs()))
      say({ broker }, 'Pausing leader transfers to a broker, because most recent ones failed.')
    for (const [broker, report] of reports)
      reports.set(broker, this.#backoff.without(report, broker, nowMs()))
    const moves = decideMoves(reports, shares())
    const ordered = moves.map(async (move) => ({ ...move, isAccepted: await this.#move(move) }))
    this.#backoff.ordered(await Promise.all(ordered), nowMs())
    return moves.length
  }

  /** Whether the leader accepted the request. The next round shows whether the transfer succeeded. */
  async #move(move: Move): Promise<boolean> {
    try {
      await this.#options.move(move)
      this.#options.say({ ...move }, 'Transferring leadership to the preferred leader.')
      return true
    } catch (error) {
      if (!(error instanceof SynodError)) throw error
      return false
    }
  }
}
