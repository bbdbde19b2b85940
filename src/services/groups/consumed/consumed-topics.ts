import { SynodError } from '../../../base/errors.ts'
import { topicDeleted } from '../../../replication/errors.ts'
import type { Topic } from '../../../base/topic.ts'

/** A topic as the calling broker knows it. */
export interface TopicKey {
  readonly topic: string
  readonly topicId: string
  readonly partitions: number
}

interface Metadata {
  readonly appliedSlot: number
  topic(name: string): Topic | undefined
  topics(): Iterable<Topic>
}

/** Looks up the topics that groups consume, allowing for this broker's metadata not yet having a recently added topic or partition. */
export class ConsumedTopics {
  readonly #metadata: Metadata
  readonly #catchUp: () => Promise<void>
  #namesById = new Map<string, string>()
  #indexedSlot = -1

  /** `catchUp` resolves when the metadata includes everything that was committed before the call. */
  constructor(metadata: Metadata, catchUp: () => Promise<void>) {
    this.#metadata = metadata
    this.#catchUp = catchUp
  }

  /** Undefined if the topic was deleted, but also if this broker does not know it yet. */
  byId(id: string): Topic | undefined {
    const metadata = this.#metadata
    if (!this.#namesById.has(id) && this.#indexedSlot !== metadata.appliedSlot) {
      this.#namesById = new Map(Array.from(metadata.topics(), (topic) => [topic.id, topic.name]))
      this.#indexedSlot = metadata.appliedSlot
    }
    const topic = metadata.topic(this.#namesById.get(id) ?? '')
    return topic?.id === id ? topic : undefined
  }

  /** Looks only at this broker's metadata, so it suits background work that retries. Error: 'topic-not-found'. */
  withPartitions(id: string, count: number): Topic {
    const topic = this.byId(id)
    if (topic !== undefined && topic.partitions.length >= count) return topic
    throw new SynodError('topic-not-found', 'This broker does not know all partitions of the group.')
  }

  /** Asks the controller before it reports that a topic is missing. */
  async byName(name: string): Promise<Topic | undefined> {
    if (this.#metadata.topic(name) === undefined) await this.#catchUp()
    return this.#metadata.topic(name)
  }

  /** The topic according to this broker's metadata, which may be stale. */
  known(name: string): Topic | undefined {
    return this.#metadata.topic(name)
  }

  /** Returns the topic, first updating the metadata if it lacks the topic or partitions that the caller knows. Error: 'topic-deleted'. */
  async current(key: TopicKey): Promise<Topic> {
    const known = this.#metadata.topic(key.topic)
    if (known?.id === key.topicId && known.partitions.length >= key.partitions) return known
    await this.#catchUp()
    const topic = this.#metadata.topic(key.topic)
    if (topic?.id !== key.topicId) throw topicDeleted(key.topic)
    return topic
  }

  /** Which of these topics are certainly deleted. Each must have existed before the call. */
  async deletedAmong(ids: Iterable<string>): Promise<string[]> {
    const isMissing = (id: string) => this.byId(id) === undefined
    const missing = [...ids].filter(isMissing)
    if (missing.length > 0) await this.#catchUp()
    return missing.filter(isMissing)
  }
}
