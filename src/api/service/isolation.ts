import { SynodError } from '../../base/errors.ts'
import type { Timers } from '../../base/time/clock.ts'
import { PauseDetector } from '../../base/time/pause-detector.ts'
import type { Topic } from '../../base/topic.ts'
import { UnknownCredentials } from '../../services/access/principal.ts'
import { Refusal } from '../../services/access/requirements.ts'
import type { Ports } from './ports.ts'

/** A shorter loss of the links moves no client. */
const LASTING_MS = 1_500
/** A new client stays this long. If the other brokers are really down, it comes back, and this limits how often it can. */
const STAY_MS = 2_000

/**
 * Notices that this broker has lost its peers. It cannot tell whether they are down, so it assumes that it is cut off and that they go on.
 * Clients that wait for something that needs a majority are sent to them. All other work continues, because this may be the last broker.
 */
export class Isolation {
  readonly #ports: Pick<Ports, 'cluster'>
  readonly #timers: Timers
  /** When each watcher was added. */
  readonly #watchers = new Map<() => void, number>()
  readonly #pauses: PauseDetector
  #sinceMs: number | undefined
  #hasLasted = false

  constructor(ports: Pick<Ports, 'cluster'>, timers: Timers) {
    this.#ports = ports
    this.#timers = timers
    this.#pauses = new PauseDetector(LASTING_MS, timers.nowMs())
  }

  get isCutOff(): boolean {
    return this.#hasLasted && this.#ports.cluster.isInMinority()
  }

  /** Whether this broker is cut off, and none of these partitions can get new records here. */
  isCutOffFrom(topic: Topic, partitions: Iterable<number>): boolean {
    if (!this.isCutOff) return false
    for (const partition of partitions)
      if (this.#ports.cluster.reachesMajority(topic.partitions[partition]?.replicas ?? [])) return false
    return true
  }

  /** The error to send for `error`. Clients take a denial as final, but a broker that is cut off may have missed a new key or grant. */
  qualify(error: unknown): unknown {
    const mayBeStale =
      error instanceof UnknownCredentials || (error instanceof Refusal && error.code === 'forbidden')
    if (!mayBeStale || !this.isCutOff) return error
    const detail =
      'This broker knows no such credentials or grants, but it reaches no majority of the cluster.'
    const hint = 'If they are new, use another broker. Otherwise the request is not allowed.'
    return new SynodError('no-quorum', detail, { hint, retryAfterMs: 500, cause: error })
  }

  /** Calls back about once per second while this broker is cut off. Returns the function that stops this. */
  watch(onCutOff: () => void): () => void {
    this.#watchers.set(onCutOff, this.#timers.nowMs())
    return () => void this.#watchers.delete(onCutOff)
  }

  /** Call it about once per second. */
  sweep(): void {
    const nowMs = this.#timers.nowMs()
    // A process that was blocked has not read its peers' heartbeats yet, so an overloaded broker would take itself for cut off.
    if (this.#pauses.check(nowMs) > 0 && !this.#hasLasted) this.#sinceMs = undefined
    this.#sinceMs = this.#ports.cluster.isInMinority() ? (this.#sinceMs ?? nowMs) : undefined
    this.#hasLasted = nowMs - (this.#sinceMs ?? nowMs) >= LASTING_MS
    if (!this.#hasLasted) return
    for (const [onCutOff, addedAtMs] of this.#watchers) if (nowMs - addedAtMs >= STAY_MS) onCutOff()
  }
}

export function brokerCutOff(): SynodError {
  return new SynodError(
    'no-quorum',
    'This broker reaches no majority of the cluster, so it gets nothing new.',
    {
      hint: 'Continue at another broker. If all of them fail, bring the missing brokers back.',
      retryAfterMs: 500,
    },
  )
}
