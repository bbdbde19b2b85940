import type { TopicId } from '../../../../src/base/ids.ts'
import type { Topic } from '../../../../src/base/topic.ts'
import type { Judge } from '../../harness/judge.ts'
import type { Histories } from './histories.ts'

export interface TrimOracleOptions {
  readonly judge: Pick<Judge, 'demand'>
  /** An upper bound on every broker's clock so far, in epoch milliseconds. */
  readonly latestWallMs: () => number
  /** The minimum time that a topic keeps its records. Null means forever. */
  readonly retentionMs: (topic: string) => number | null
}

type TrimmedTopic = Pick<Topic, 'id' | 'name'>

interface PartitionState {
  readonly topic: TopicId
  readonly partition: number
  /** The append times of acknowledged records, by offset, in epoch milliseconds. */
  readonly storedMs: Map<number, number>
  /** The highest offset of any requested trim (`ordered`) and of any acknowledged trim (`done`). */
  ordered: number
  done: number
  /** The highest first offset that any client has seen. */
  reported: number
}

/**
 * Checks that a record disappears only if a client requested its trim, or if it has expired according to the fastest
 * clock. Trimmed records must not reappear.
 */
export class TrimOracle {
  readonly #options: TrimOracleOptions
  readonly #partitions = new Map<string, PartitionState>()

  constructor(options: TrimOracleOptions) {
    this.#options = options
  }

  stored(topic: TrimmedTopic, partition: number, { offset, atMs }: { offset: number; atMs: number }): void {
    const state = this.#state(topic, partition)
    state.storedMs.set(offset, atMs)
    if (offset < state.reported) this.#mayBeGone(topic, state, offset)
  }

  /** Records a trim request, whose outcome may remain unknown. */
  ordered(topic: TrimmedTopic, partition: number, beforeOffset: number): void {
    const state = this.#state(topic, partition)
    state.ordered = Math.max(state.ordered, beforeOffset)
  }

  /** Records an acknowledged trim and the resulting first offset. */
  done(topic: TrimmedTopic, partition: number, logStart: number): void {
    this.reported(topic, partition, logStart)
    const state = this.#state(topic, partition)
    state.done = Math.max(state.done, logStart)
  }

  /** A linearizable read that starts now must not return records below this offset. */
  shownFrom(topic: TrimmedTopic, partition: number): number {
    return this.#state(topic, partition).done
  }

  /** A record's append time in epoch milliseconds. Undefined if the record was not acknowledged. */
  storedMs(topic: TrimmedTopic, partition: number, offset: number): number | undefined {
    return this.#state(topic, partition).storedMs.get(offset)
  }

  /** Records and checks a first offset that a client has seen. */
  reported(topic: TrimmedTopic, partition: number, logStart: number): void {
    const state = this.#state(topic, partition)
    const from = Math.max(state.reported, state.ordered)
    state.reported = Math.max(state.reported, logStart)
    for (let offset = from; offset < logStart; offset++) this.#mayBeGone(topic, state, offset)
  }

  /** Passes the trimmed ranges to the histories. Returns the causes of the trims that occurred. */
  finish(histories: Pick<Histories, 'trimmed'>): ReadonlySet<'trim' | 'retention'> {
    const reasons = new Set<'trim' | 'retention'>()
    for (const { topic, partition, reported, ordered } of this.#partitions.values()) {
      if (reported === 0) continue
      histories.trimmed(topic, partition, reported)
      reasons.add(reported > ordered ? 'retention' : 'trim')
    }
    return reasons
  }

  #mayBeGone(topic: TrimmedTopic, state: PartitionState, offset: number): void {
    if (offset < state.ordered) return
    const { judge, latestWallMs, retentionMs } = this.#options
    const keptMs = retentionMs(topic.name)
    const storedMs = state.storedMs.get(offset) ?? -Infinity
    judge.demand(
      keptMs !== null && storedMs + keptMs <= latestWallMs(),
      'retention',
      () =>
        `${topic.name}/${state.partition} begins at ${state.reported}, though ${offset} was stored at ${storedMs} and is kept for ${keptMs} ms; ` +
        `no trim was requested beyond ${state.ordered}, and no clock is beyond ${latestWallMs()}`,
    )
  }

  #state({ id }: TrimmedTopic, partition: number): PartitionState {
    const key = `${id} ${partition}`
    let state = this.#partitions.get(key)
    if (state === undefined) {
      state = { topic: id, partition, storedMs: new Map(), ordered: 0, done: 0, reported: 0 }
      this.#partitions.set(key, state)
    }
    return state
  }
}
