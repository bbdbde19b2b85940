import { mapConcurrently } from '../../../base/collections.ts'
import { AUDIT_TOPIC, isInternalTopic, type Topic } from '../../../base/topic.ts'
import type { Requirement } from '../../../services/access/requirements.ts'
import { PARTITION_BYTES, READER_SCHEDULER } from '../../service/read/scheduler.ts'
import type { KafkaCall } from '../handler.ts'
import { topicOfKafkaId } from '../topic-ids.ts'
import { KAFKA_ERROR, type KafkaFailure } from '../wire/errors.ts'

const CONCURRENT_CALLS_MAX = 32

const UNKNOWN_NAME = {
  errorCode: KAFKA_ERROR.UNKNOWN_TOPIC_OR_PARTITION,
  errorMessage: 'There is no such topic or partition.',
}
const UNKNOWN_ID = { errorCode: KAFKA_ERROR.UNKNOWN_TOPIC_ID, errorMessage: 'No topic has this id.' }
const REPEATED = {
  errorCode: KAFKA_ERROR.INVALID_REQUEST,
  errorMessage: 'The request names this partition twice.',
}

/** A topic as a request names it. Newer versions have an id instead of a name. */
interface NamedTopic<Entry> {
  readonly name: string
  readonly topicId?: string | undefined
  readonly entries: readonly Entry[]
}

/** One partition entry of a request, with its topic if the partition exists and the caller is authorized, and otherwise with an error. */
export type NamedPartition<Entry> = { readonly entry: Entry; readonly partition: number } & (
  | { readonly topic: Topic; readonly failure?: undefined }
  | { readonly topic?: undefined; readonly failure: KafkaFailure }
)

/**
 * Looks up and authorizes a request's partitions, in order. Repeated partitions get an error, so later work is bounded by the partitions
 * that exist. It asks the controller about unknown topics at most once.
 */
export async function findPartitions<Entry>(
  call: KafkaCall,
  rule: Requirement,
  named: readonly NamedTopic<Entry>[],
  partitionOf: (entry: Entry) => number,
): Promise<NamedPartition<Entry>[][]> {
  const seen = new Set<number>()
  const found: NamedPartition<Entry>[][] = []
  let hasCaughtUp = false
  let whyBehind: KafkaFailure | undefined
  for (const one of named) {
    let topic = lookUp(call, rule, one)
    if (isUnknown(topic) && !hasCaughtUp) {
      hasCaughtUp = true
      whyBehind = await call.caller.ports.topics.catchUp().then(() => undefined, call.failure)
      topic = lookUp(call, rule, one)
    }
    const known = isUnknown(topic) ? (whyBehind ?? topic) : topic
    if ('errorCode' in known) await partitionTurn(call)
    found.push(
      one.entries.map((entry) => {
        const partition = partitionOf(entry)
        if ('errorCode' in known) return { entry, partition, failure: known }
        const group = known.partitions[partition]?.group
        if (group === undefined) return { entry, partition, failure: UNKNOWN_NAME }
        if (seen.has(group)) return { entry, partition, failure: REPEATED }
        seen.add(group)
        return { entry, partition, topic: known }
      }),
    )
  }
  return found
}

function isUnknown(topic: Topic | KafkaFailure): boolean {
  return topic === UNKNOWN_NAME || topic === UNKNOWN_ID
}

function lookUp(
  call: KafkaCall,
  rule: Requirement,
  { name, topicId }: NamedTopic<unknown>,
): Topic | KafkaFailure {
  const { caller } = call
  const topic = topicId === undefined ? caller.ports.topics.known(name) : topicOfKafkaId(caller, topicId)
  if (topic === undefined && topicId !== undefined) return UNKNOWN_ID
  try {
    caller.authorize({ rule, topic: topic?.name ?? name })
  } catch (error) {
    const failure = call.failure(error)
    // Use a generic message for a lookup by id. The usual one would reveal the topic's name to anyone who guesses its id.
    return topicId === undefined
      ? failure
      : { ...failure, errorMessage: `The request needs the right '${rule}'.` }
  }
  return topic === undefined || (isInternalTopic(topic.name) && topic.name !== AUDIT_TOPIC)
    ? UNKNOWN_NAME
    : topic
}

/** Yields to the event loop as needed between partitions. Even an error takes microseconds, and a request can have thousands. */
export function partitionTurn({ caller }: KafkaCall): Promise<void> | undefined {
  return READER_SCHEDULER.enter(PARTITION_BYTES, caller.account.turn)
}

/** Runs `ask` for each partition that was found, a few at a time. Returns a function that gives each entry's result or error. */
export async function askPartitions<Entry, Result extends object>(
  call: KafkaCall,
  found: readonly (readonly NamedPartition<Entry>[])[],
  ask: (topic: Topic, partition: number, entry: Entry) => Promise<Result>,
): Promise<(named: NamedPartition<Entry>) => Result | KafkaFailure> {
  const waiting = found.flat().filter((named) => named.topic !== undefined)
  const results = new Map<NamedPartition<Entry>, Result | KafkaFailure>()
  call.caller.meter.payPartitions(waiting.length)
  await mapConcurrently(waiting, CONCURRENT_CALLS_MAX, async (named) => {
    await partitionTurn(call)
    call.caller.checkConnected()
    results.set(named, await ask(named.topic, named.partition, named.entry).catch(call.failure))
  })
  return (named) => named.failure ?? results.get(named)!
}
