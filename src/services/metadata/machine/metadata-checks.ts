import { GROUP_ID_MAX, type BrokerId } from '../../../base/ids.ts'
import type { Difference } from '../../../base/settings.ts'
import { topicSettings } from '../../../base/topic-settings.ts'
import {
  PARTITIONS_PER_TOPIC_MAX,
  replicationFactorOf,
  type BrokerInfo,
  type Topic,
} from '../../../base/topic.ts'
import { PARTITIONS_PER_CLUSTER_MAX, type CommandOf, type Replicas } from './commands.ts'
import type { Problem } from './outcomes.ts'

/** Validates the replicas of new partitions. */
export function placementProblem(
  partitions: Replicas,
  replicationFactor: number,
  brokers: { present(broker: BrokerId): BrokerInfo | undefined },
): Problem | undefined {
  for (const replicas of partitions) {
    if (replicas.length !== replicationFactor) {
      const detail = `A partition has ${replicas.length} replicas, the others have ${replicationFactor}.`
      return { code: 'invalid-config', detail, hint: 'All partitions need the same number of replicas.' }
    }
    if (new Set(replicas).size < replicas.length) {
      const hint = 'The replicas of a partition must be on different brokers.'
      return {
        code: 'not-enough-brokers',
        detail: 'A broker would hold two replicas of one partition.',
        hint,
      }
    }
    const unknown = replicas.find((broker) => brokers.present(broker) === undefined)
    if (unknown !== undefined) return unknownBroker(unknown)
  }
  return undefined
}

export function unknownBroker(broker: BrokerId): Problem {
  const hint = 'List the brokers with GET /v1/brokers.'
  return { code: 'not-enough-brokers', detail: `Broker ${broker} is not registered.`, hint }
}

/** Checks the partition limits of the topic and of the cluster. */
export function groupCountProblem(count: {
  readonly before: number
  readonly added: number
  readonly inCluster: number
  /** Group ids are never reused, so they can run out. */
  readonly nextGroup: number
}): Problem | undefined {
  if (count.before + count.added > PARTITIONS_PER_TOPIC_MAX) {
    const detail = `The topic would have ${count.before + count.added} partitions.`
    const hint = `A topic has at most ${PARTITIONS_PER_TOPIC_MAX} partitions.`
    return { code: 'invalid-config', detail, hint }
  }
  if (count.inCluster + count.added > PARTITIONS_PER_CLUSTER_MAX) {
    const detail = `The cluster would have ${count.inCluster + count.added} partitions.`
    const hint = `A cluster has at most ${PARTITIONS_PER_CLUSTER_MAX} partitions.`
    return { code: 'invalid-config', detail, hint }
  }
  if (count.nextGroup + count.added > GROUP_ID_MAX + 1) {
    return {
      code: 'invalid-config',
      detail: `The cluster has created ${count.nextGroup} partitions in total.`,
      hint: `A cluster can create at most ${GROUP_ID_MAX} partitions, including deleted ones.`,
    }
  }
  return undefined
}

/** Compares an existing topic with the values that a request specifies. */
export function topicDifferences(topic: Topic, asked: CommandOf<'createTopic'>['asked']): Difference[] {
  const shape = [
    { field: 'partitions', asked: asked.partitions, actual: topic.partitions.length },
    {
      field: 'replicationFactor',
      asked: asked.replicationFactor,
      actual: replicationFactorOf(topic.partitions[0]!),
    },
  ]
  const differing = shape.filter((part) => part.asked !== undefined && part.asked !== part.actual)
  return [...differing, ...topicSettings.differences(asked.config, topic.config)]
}

/** Compares the fields that a registration may change. The store is not one of them. */
export function sameBroker(a: BrokerInfo, b: BrokerInfo): boolean {
  return (
    a.publicUrl === b.publicUrl &&
    a.internalHost === b.internalHost &&
    a.internalPort === b.internalPort &&
    a.failureDomain === b.failureDomain &&
    a.levels?.min === b.levels?.min &&
    a.levels?.max === b.levels?.max &&
    a.version === b.version &&
    a.pendingStore === b.pendingStore
  )
}
