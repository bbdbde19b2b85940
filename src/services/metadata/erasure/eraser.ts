import type { BackgroundTask } from '../../../base/time/background-task.ts'
import { retryNextRound } from '../operations/reconciler-host.ts'
import { ErasureRun, type ErasureHost } from './erasure-run.ts'

const ROUND_MS = 200
const PARTITIONS_PER_ROUND = 64

/** Drives the running erasures while this broker is the controller. */
export class Eraser {
  readonly #host: ErasureHost
  readonly #task: BackgroundTask
  readonly #retryNextRound: (error: unknown) => void
  #runs = new Map<string, ErasureRun>()

  constructor(host: ErasureHost) {
    this.#host = host
    this.#retryNextRound = retryNextRound(host)
    this.#task = host.tasks.add({ subject: () => 'The work on erasures', run: () => this.#round() })
  }

  /** Starts the loop over the running erasures, if it is idle. The loop stops by itself when none is left. */
  wake(): void {
    if (this.#runs.size === 0) this.#task.wake()
  }

  stop(): void {
    this.#task.stop()
  }

  async #round(): Promise<void> {
    const { metadata, metadataGroup } = this.#host
    const erasures = metadataGroup.isController ? metadata.erasures() : []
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
    if (erasures.length > 0) this.#task.wake(ROUND_MS)
  }
}
