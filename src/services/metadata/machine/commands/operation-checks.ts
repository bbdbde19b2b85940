import { sh } from '../../../../base/codec/shell-word.ts'
import type { BrokerId } from '../../../../base/ids.ts'
import { isInternalTopic, type PartitionPlacement, type Topic } from '../../../../base/topic.ts'
import type { MemberTable } from '../tables/member-table.ts'
import type { CommandProblem } from '../outcomes.ts'
import { configProblem } from '../topic-config.ts'
import type { TopicTable } from '../tables/topic-table.ts'
import { invalidConfig } from './topic-checks.ts'

/** Validates the target brokers of a move. */
export function targetProblem(
  target: readonly BrokerId[],
  topic: Topic,
  members: MemberTable,
): CommandProblem | undefined {
  if (new Set(target).size < target.length) {
    const detail = 'A broker would hold two replicas of one partition.'
    return { code: 'not-enough-brokers', detail, hint: 'Name different brokers.' }
  }
  for (const broker of target) {
    const membership = members.get(broker)?.membership
    if (membership === 'active') continue
    const detail =
      membership === 'draining'
        ? `Broker ${broker} is being drained and cannot receive replicas.`
        : `There is no broker ${broker}.`
    return { code: 'not-enough-brokers', detail, hint: 'List the brokers with GET /v1/brokers.' }
  }
  return invalidConfig(configProblem(topic.config, target.length))
}

export function inProgress(subject: string, operation: string): CommandProblem {
  return {
    code: 'reassignment-in-progress',
    detail: `${subject} is being changed by operation ${operation}.`,
    hint: `Wait for it: GET /v1/operations/${operation}; or cancel it: POST /v1/operations/${operation}/cancel.`,
  }
}

export function noBroker(broker: BrokerId): CommandProblem {
  return {
    code: 'not-found',
    detail: `There is no broker '${broker}'.`,
    hint: 'List them with GET /v1/brokers.',
  }
}

/** Checks that other brokers can take over all replicas of this one. */
export function leavingProblem(
  broker: BrokerId,
  isForced: boolean,
  tables: { readonly topics: TopicTable; readonly members: MemberTable },
): CommandProblem | undefined {
  const others = tables.members.active().filter(({ id }) => id !== broker).length
  if (others === 0) {
    const detail = `Broker ${broker} is the only one that can hold replicas.`
    return { code: 'not-enough-brokers', detail, hint: 'Add another broker first.' }
  }
  for (const topic of tables.topics.all()) {
    for (const placement of topic.partitions) {
      if (!placement.replicas.includes(broker)) continue
      const problem = leavingOne(topic, placement, { others, isForced, broker })
      if (problem !== undefined) return problem
    }
  }
  return undefined
}

function leavingOne(
  topic: Topic,
  { partition, replicas }: PartitionPlacement,
  about: { readonly others: number; readonly isForced: boolean; readonly broker: BrokerId },
): CommandProblem | undefined {
  const where = `Partition ${partition} of '${topic.name}'`
  if (about.isForced) {
    if (replicas.length > 1) return undefined
    const detail = `${where} has its only copy on broker ${about.broker}.`
    const hint = `Bring that broker back${isInternalTopic(topic.name) ? '' : ', or delete the topic'}.`
    return { code: 'would-lose-quorum', detail, hint }
  }
  if (replicas.length <= about.others || isInternalTopic(topic.name)) return undefined
  const detail = `${where} has ${replicas.length} replicas; without broker ${about.broker} there are ${about.others} brokers to hold them.`
  const others = replicas.filter((id) => id !== about.broker).join(',')
  const hint = sh`Add a broker first, or give each such partition fewer replicas: synod partition move ${topic.name} ${partition} --replicas ${others}`
  return { code: 'not-enough-brokers', detail, hint }
}
