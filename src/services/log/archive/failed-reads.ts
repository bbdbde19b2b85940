import { messageWithHint, type SynodError } from '../../../base/errors.ts'
import type { GroupId } from '../../../base/ids.ts'
import type { Timers } from '../../../base/time/clock.ts'
import type { Topic } from '../../../base/topic.ts'
import type { CallTable } from '../../../replication/routing/call-table.ts'

/** How long a failure is remembered. A reader that is still held up has failed again by then. */
const KEPT_MS = 30_000
const FAILURES_MAX = 256
/** The groups of a topic are often reported together, so they share one round of calls for this long. */
const SHARED_MS = 500
const REPLY_MS = 1_000

export interface FailedRead {
  readonly partition: number
  readonly offset: number
  /** The error's message and hint. */
  readonly reason: string
}

interface Failure extends Omit<FailedRead, 'partition'> {
  readonly group: GroupId
  readonly atMs: number
}

/** The offsets at which reads of the archive have lately failed at this broker. They explain why a consumer group makes no progress. */
export class FailedReads {
  readonly #nowMs: () => number
  /** Oldest first. */
  readonly #failures = new Map<string, Failure>()

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  add(group: GroupId, offset: number, error: SynodError): void {
    const key = `${group} ${offset}`
    this.#failures.delete(key)
    this.#failures.set(key, { group, offset, reason: messageWithHint(error), atMs: this.#nowMs() })
    if (this.#failures.size > FAILURES_MAX) this.#failures.delete(this.#failures.keys().next().value!)
  }

  /** Forgets the failures in a range that has just been read. It also drops the expired ones, so that later reads have none to look at. */
  remove(group: GroupId, from: number, next: number): void {
    for (const [key, failure] of this.#failures) {
      const isRead = failure.group === group && failure.offset >= from && failure.offset < next
      if (isRead || this.#isExpired(failure)) this.#failures.delete(key)
    }
  }

  /** The recent failures in a topic, given the Paxos group of each of its partitions. */
  of(groups: readonly GroupId[]): FailedRead[] {
    return [...this.#failures.values()].flatMap((failure) => {
      const { group, offset, reason } = failure
      const partition = groups.indexOf(group)
      return partition < 0 || this.#isExpired(failure) ? [] : { partition, offset, reason }
    })
  }

  #isExpired({ atMs }: Failure): boolean {
    return this.#nowMs() - atMs >= KEPT_MS
  }
}

/** Lists the failed reads of a topic at all its replicas that respond, because a consumer may read at any of them. */
export type FailedReadsOf = (topic: Topic) => Promise<readonly FailedRead[]>

export function failedReadsInCluster(calls: CallTable, clock: Timers, own: FailedReads): FailedReadsOf {
  const call = calls.define<GroupId[], FailedRead[]>({
    name: 'archive-failed-reads',
    effect: 'read-only',
    run: async (groups) => own.of(groups),
  })
  const rounds = new WeakMap<Topic, { readonly atMs: number; readonly found: Promise<FailedRead[]> }>()
  return (topic) => {
    const last = rounds.get(topic)
    if (last !== undefined && clock.nowMs() - last.atMs < SHARED_MS) return last.found
    const brokers = new Set(topic.partitions.flatMap(({ replicas }) => replicas))
    const groups = topic.partitions.map(({ group }) => group)
    const found = calls
      .askAll(brokers, call, groups, { timeoutMs: REPLY_MS })
      .then((replies) => [...replies.values()].flat())
    rounds.set(topic, { atMs: clock.nowMs(), found })
    return found
  }
}
