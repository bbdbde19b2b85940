import type { TopicId } from '../../../src/types/ids.ts'
import type { Topic } from '../../../src/types/topic.ts'
import type { Judge } from '../../support/simulation/judge.ts'
import type { Histories } from './histories.ts'

export interface TrimOracleOptions {
  readonly judge: Pick<Judge, 'demand'>
  /** Epoch milliseconds: no clock of any broker was ever beyond it. */
  readonly latestWallMs: () => number
  /** How long a topic's records are kept at least; null: for ever. */
  readonly retentionMs: (topic: string) => number | null
}

type TrimmedTopic = Pick<Topic, 'id' | 'name'>

/** What is known of one partition. */
interface PartitionState {
  readonly topic: TopicId
  readonly partition: number
  /** When acknowledged records were stored, by offset; epoch milliseconds. */
  readonly storedMs: Map<number, number>
  /** Up to where somebody asked that nothing be shown, and up to where that was answered as done. */
  ordered: number
  done: number
  /** The highest first offset that anybody was told. */
  reported: number
}

/**
 * What may be gone of a partition, from the answers alone: records that an operator ordered to be trimmed, and those that were
 * older than the topic's retention by the most hasty clock there was. What was trimmed stays so.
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

  /** Somebody asks for it; whether it is done nobody may ever know. */
  ordered(topic: TrimmedTopic, partition: number, beforeOffset: number): void {
    const state = this.#state(topic, partition)
    state.ordered = Math.max(state.ordered, beforeOffset)
  }

  /** It was answered with the first offset that is shown. */
  done(topic: TrimmedTopic, partition: number, logStart: number): void {
    this.reported(topic, partition, logStart)
    const state = this.#state(topic, partition)
    state.done = Math.max(state.done, logStart)
  }

  /** Who asks now and is told the newest state must not be shown anything below. */
  shownFrom(topic: TrimmedTopic, partition: number): number {
    return this.#state(topic, partition).done
  }

  /** When a record was stored, epoch milliseconds; undefined when nobody was told that it was. */
  storedMs(topic: TrimmedTopic, partition: number, offset: number): number | undefined {
    return this.#state(topic, partition).storedMs.get(offset)
  }

  /** Somebody was told that the partition begins there. */
  reported(topic: TrimmedTopic, partition: number, logStart: number): void {
    const state = this.#state(topic, partition)
    const from = Math.max(state.reported, state.ordered)
    state.reported = Math.max(state.reported, logStart)
    for (let offset = from; offset < logStart; offset++) this.#mayBeGone(topic, state, offset)
  }

  /** Tells the histories what nobody has to have seen; returns what trimmed anything. */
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
        `nobody trims beyond ${state.ordered}, and no clock is beyond ${latestWallMs()}`,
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
