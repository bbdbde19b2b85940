import { outOfRange } from '../../../replication/errors.ts'
import type { Clock } from '../../../base/time/clock.ts'
import type { GroupPosition } from '../port/status.ts'
import type { Log } from '../../log/port/log.ts'
import type { Topic } from '../../../base/topic.ts'
import { SynodError } from '../../../base/errors.ts'
import type { ConsumedTopics } from './consumed-topics.ts'
import type { RangeSources } from './range-sources.ts'
import { TopicRanges } from './topic-ranges.ts'

/** How many topics, groups or partitions one task of a coordinator asks other brokers about at a time. */
export const CONCURRENT_CALLS_MAX = 16

interface Parts {
  readonly topics: ConsumedTopics
  readonly sources: RangeSources
  readonly log: Pick<Log, 'resolve'>
  readonly clock: Clock
}

/** What this broker knows about the ends of the consumed logs. All its coordinators share it. */
export class LogEnds {
  readonly #parts: Parts
  readonly #byTopic = new Map<string, TopicRanges>()

  constructor(parts: Parts) {
    this.#parts = parts
  }

  of(topicId: string): TopicRanges {
    const { topics, sources, clock } = this.#parts
    let ranges = this.#byTopic.get(topicId)
    if (ranges === undefined) {
      ranges = new TopicRanges(() => topics.byId(topicId), sources, clock)
      if (topics.byId(topicId) !== undefined) this.#byTopic.set(topicId, ranges)
    }
    return ranges
  }

  /** Checks that no position is beyond the end of its log. Errors: 'offset-out-of-range', 'partition-not-found'. */
  async check(topic: Topic, positions: readonly GroupPosition[]): Promise<void> {
    const ranges = this.of(topic.id)
    const checkOne = async ({ partition, nextOffset }: GroupPosition) => {
      if (topic.partitions[partition] === undefined)
        throw new SynodError('partition-not-found', `Topic '${topic.name}' has no partition ${partition}.`)
      if (nextOffset <= (ranges.of(partition)?.end ?? 0)) return
      const freshness = { consistency: 'local', afterOffset: nextOffset - 1 } as const
      const end = await this.#parts.log.resolve(topic, partition, { kind: 'latest' }, freshness)
      if (nextOffset > end) throw outOfRange(nextOffset, end)
    }
    await Promise.all(positions.map(checkOne))
  }

  /** Drops the topic's cached log ends. Call it when a recovery or restore opens a new term, as the logs may now be shorter. */
  forgetEnds(topicId: string): void {
    this.#byTopic.get(topicId)?.forgetEnds()
  }

  forgetDeleted(): void {
    for (const id of this.#byTopic.keys())
      if (this.#parts.topics.byId(id) === undefined) this.#byTopic.delete(id)
  }
}
