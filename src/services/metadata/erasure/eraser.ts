import { Ticker } from '../../../base/time/ticker.ts'
import { retryNextRound } from '../operations/reconciler-host.ts'
import { ErasureRun, type ErasureHost } from './erasure-run.ts'

const ROUND_MS = 200
const PARTITIONS_PER_ROUND = 64

/** Drives the running erasures while this broker is the controller. */
export class Eraser {
  readonly #host: ErasureHost
  readonly #ticker: Ticker
  readonly #retryNextRound: (error: unknown) => void
  #runs = new Map<string, ErasureRun>()

  constructor(host: ErasureHost) {
    this.#host = host
    this.#retryNextRound = retryNextRound(host)
    this.#ticker = new Ticker(host.clock, Infinity, () => this.#round(), host.fatal)
  }

  /** Call it while an erasure runs. Without one, no timer is set. */
  wake(): void {
    if (this.#ticker.intervalMs === Infinity) this.#ticker.runNow()
  }

  stop(): void {
    this.#ticker.stop()
  }

  async #round(): Promise<void> {
    const { metadata, metadataGroup } = this.#host
    const erasures = metadataGroup.isController ? metadata.erasures() : []
    this.#ticker.intervalMs = erasures.length > 0 ? ROUND_MS : Infinity
    const before = this.#runs
    this.#runs = new Map()
    const budget = { partitions: PARTITIONS_PER_ROUND }
    await Promise.all(
      erasures.map(({ operation, ...erasure }) => {
        const run = before.get(operation.id) ?? new ErasureRun(this.#host, operation.id, erasure)
        this.#runs.set(operation.id, run)
        return run.advance(operation, budget).catch(this.#retryNextRound)
      }),
    )
  }
}
