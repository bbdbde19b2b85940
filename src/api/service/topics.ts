import { authorOf } from '../../services/access/principal.ts'
import { permits } from '../../services/access/requirements.ts'
import { rejectInternalTopic, SynodError } from '../../base/errors.ts'
import { hashPartition } from '../../services/log/port/partitioner.ts'
import { invariant } from '../../base/invariant.ts'
import type { TextOrBytes } from '../../services/log/port/record.ts'
import { TOPIC_NAME, TOPIC_NAME_HINT, type Topic } from '../../base/topic.ts'
import { hintUrl, type LookupContext, type RequestContext } from '../http/server/context.ts'
import { auditFirstUse } from './audit.ts'

/** Errors: 'invalid-parameter'. */
export function checkTopicName(name: string): void {
  if (TOPIC_NAME.test(name)) return
  throw new SynodError('invalid-parameter', `'${name.slice(0, 260)}' is not a valid topic name.`, {
    hint: TOPIC_NAME_HINT,
  })
}

/** Errors: 'invalid-parameter', 'topic-not-found'. */
export async function findTopic(
  context: LookupContext,
  name: string,
  options?: { readonly linearizable: boolean },
): Promise<Topic> {
  checkTopicName(name)
  const topic = await context.ports.topics.find(name, options)
  if (topic !== undefined) return topic
  throw topicNotFound(context, name)
}

/** The hint suggests a similar name that the caller may see, and the command that creates the topic. */
export function topicNotFound({ ports, principal, host }: LookupContext, name: string): SynodError {
  const near = ports.topics.suggest(name, (topic) => permits(principal.grants, 'see-topic', { topic }))
  const create = `curl -X PUT ${hintUrl({ ports, host })}/v1/topics/${name}`
  return new SynodError('topic-not-found', `There is no topic '${name}'.`, {
    hint:
      near === undefined ? `Create it: ${create}` : `Did you mean '${near}'? If not, create it: ${create}`,
    facts: near === undefined ? {} : { suggestion: near },
  })
}

/** Errors: 'invalid-parameter', 'partition-not-found'. */
export function findPartition(topic: Topic, text: string): number {
  const partition = /^\d{1,5}$/.test(text) ? Number(text) : Number.NaN
  if (Number.isNaN(partition))
    throw new SynodError('invalid-parameter', `'${text}' is not a partition number.`, {
      hint: `Topic '${topic.name}' has the partitions 0 to ${topic.partitions.length - 1}.`,
    })
  return namedPartition(topic, partition)
}

/** Creates topics on first use if `autoCreateTopics` is on and the caller may manage them. Concurrent requests share one creation. */
export class TopicCreator {
  readonly #creating = new Map<string, Promise<Topic>>()

  /** Errors: 'overloaded', and those of `findTopic` and `Topics.create`. */
  async findOrCreate(context: RequestContext, name: string): Promise<Topic> {
    const { ports, options, principal } = context
    rejectInternalTopic(name)
    if (!options.autoCreateTopics || !permits(principal.grants, 'manage', { topic: name }))
      return findTopic(context, name)
    checkTopicName(name)
    return (await ports.topics.find(name)) ?? (await this.#create(context, name))
  }

  #create(context: RequestContext, name: string): Promise<Topic> {
    const pending = this.#creating.get(name)
    if (pending !== undefined) return pending
    const spec = { partitions: undefined, replicationFactor: undefined, config: {} }
    const { ports, queues, meter, principal } = context
    const create = () =>
      queues.topicCreations.run(meter.holder, () => ports.topics.create(name, spec, authorOf(principal)))
    const created = auditFirstUse(context, { event: 'createTopic', path: `/v1/topics/${name}` }, create)
      .then(({ topic }) => topic)
      .finally(() => {
        invariant(this.#creating.delete(name), 'A pending creation is registered under its name.')
      })
    this.#creating.set(name, created)
    return created
  }
}

/** Under load, dozens of requests arrive within this time. */
const STICKY_MS = 4

/**
 * Chooses the partition for records without a key. Concurrent requests within a few milliseconds get the same
 * partition, so they share log entries, messages and fsyncs. Sequential requests rotate through all partitions.
 * Each topic has its own turn: with a shared one, a producer that alternates between two topics would skip partitions.
 */
export class StickyPartitioner {
  readonly #isIdle: () => boolean
  readonly #afterWindow: (run: () => void) => void
  readonly #turns = new WeakMap<Topic, { count: number; window: number }>()
  #window = 0
  #isWindowOpen = false

  /** `isIdle` returns true if no other request is being stored. */
  constructor(
    isIdle: () => boolean,
    afterWindow: (run: () => void) => void = (run) => setTimeout(run, STICKY_MS).unref(),
  ) {
    this.#isIdle = isIdle
    this.#afterWindow = afterWindow
  }

  next(topic: Topic): number {
    if (!this.#isWindowOpen) {
      this.#isWindowOpen = true
      this.#afterWindow(() => (this.#isWindowOpen = false))
      this.#window++
    }
    let turn = this.#turns.get(topic)
    if (turn === undefined) this.#turns.set(topic, (turn = { count: this.#window, window: this.#window }))
    else if (turn.window !== this.#window || this.#isIdle()) turn.count++
    turn.window = this.#window
    return turn.count % topic.partitions.length
  }
}

export function partitionOfKey(topic: Topic, key: TextOrBytes): number {
  return hashPartition(topic.config.partitioner, key, topic.partitions.length)
}

/** Errors: 'partition-not-found'. */
export function namedPartition(topic: Topic, partition: number): number {
  if (partition < topic.partitions.length) return partition
  throw new SynodError('partition-not-found', `Topic '${topic.name}' has no partition ${partition}.`, {
    hint: `It has the partitions 0 to ${topic.partitions.length - 1}.`,
  })
}
