import type { Topic } from '../../../base/topic.ts'
import { checkTopicName, findPartition, topicNotFound } from '../../service/topics.ts'
import type { Topics } from '../../../services/metadata/port/topics.ts'
import type { LookupContext } from '../server/context.ts'
import { decodeCursor, type Cursor } from '../../service/read/cursor.ts'
import { CURSOR_PREFIX, parseFrom, type StartPlan } from '../../service/read/start-position.ts'

/** The source of a page, a stream or a subscription. */
export interface ReadTarget {
  readonly topic: Topic
  readonly plan: StartPlan
  /** True if the request named no partition. Partitions that are added later are then read too. */
  readonly isWholeTopic: boolean
  /** See `Cursor.firstPartition`. */
  readonly firstPartition: number
}

export interface TargetRequest {
  readonly topicName: string
  /** A single partition, as written in the URL. Without it and `partitions`, all partitions are read. */
  readonly partition: string | undefined
  readonly partitions?: readonly number[] | undefined
  readonly from: string | undefined
  readonly fallback: 'earliest' | 'latest'
}

/** Errors: 'topic-not-found', 'partition-not-found', and those of `parseFrom`. */
export async function findTarget(context: LookupContext, request: TargetRequest): Promise<ReadTarget> {
  checkTopicName(request.topicName)
  const topic = await findFor(context.ports.topics, request)
  if (topic === undefined) throw topicNotFound(context, request.topicName)
  const named =
    request.partition === undefined
      ? request.partitions?.map((partition) => findPartition(topic, String(partition)))
      : [findPartition(topic, request.partition)]
  const partitions = named ?? topic.partitions.map(({ partition }) => partition)
  const plan = parseFrom(request.from, { topic, partitions, fallback: request.fallback })
  context.meter.payPartitions(plan.size)
  const firstPartition = cursorOf(request)?.firstPartition ?? 0
  return {
    topic,
    plan,
    isWholeTopic: named === undefined,
    firstPartition: firstPartition < topic.partitions.length ? firstPartition : 0,
  }
}

/**
 * A cursor from another broker may refer to a topic id or partitions that this broker has not learned yet. In that
 * case, ask the controller before interpreting the cursor.
 */
async function findFor(topics: Topics, request: TargetRequest): Promise<Topic | undefined> {
  const { topicName } = request
  const topic = await topics.find(topicName)
  const cursor = cursorOf(request)
  if (topic === undefined || cursor === undefined) return topic
  const isKnown =
    cursor.topicId === topic.id && Math.max(...cursor.positions.keys()) < topic.partitions.length
  return isKnown ? topic : topics.find(topicName, { linearizable: true })
}

function cursorOf({ from }: TargetRequest): Cursor | undefined {
  return from?.startsWith(CURSOR_PREFIX) === true ? decodeCursor(from.slice(CURSOR_PREFIX.length)) : undefined
}
