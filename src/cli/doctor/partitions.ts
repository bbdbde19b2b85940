import { inSyncNeeded } from '../../types/majority.ts'
import type { PartitionJson } from '../topic-api.ts'
import { BROKERS_WANTED } from './cluster.ts'
import { ok, problem, warning, type Finding } from './finding.ts'

/** The settings of a topic that can make it refuse writes. */
export interface TopicRules {
  readonly minInSync?: number | null
  readonly retentionBytes?: number | null
  readonly onFull?: string
  readonly closed?: boolean
}

export interface PartitionView extends PartitionJson {
  readonly topic: string
  readonly config?: TopicRules
}

interface Check {
  readonly level: typeof problem
  applies(partition: PartitionView, brokerCount: number): boolean
  /** Completes '2 of 6 partitions …'. */
  readonly text: string
  readonly todo: string
}

const EXAMPLES_MAX = 3

const CHECKS: readonly Check[] = [
  {
    level: problem,
    applies: (each) => !hasLeader(each),
    text: 'have no leader',
    todo: 'Start the brokers that hold their replicas. `synod topic show` lists them.',
  },
  {
    level: problem,
    applies: (each) => hasLeader(each) && inSyncCount(each) < neededCount(each),
    text: 'refuse writes because too few replicas are in sync',
    todo: 'Start the missing brokers, add replicas, or lower minInSync of the topic.',
  },
  {
    level: problem,
    applies: ({ config, sizeBytes }) =>
      config?.onFull === 'reject' && (sizeBytes ?? 0) >= (config.retentionBytes ?? Infinity),
    text: 'are full and refuse writes',
    todo: 'Trim them (synod topic trim), raise retentionBytes, or set onFull to "trim".',
  },
  {
    level: warning,
    applies: ({ config }) => config?.closed === true,
    text: 'refuse writes because their topic is closed',
    todo: 'Unless that is intended, PATCH the topic with {"config":{"closed":false}}.',
  },
  {
    level: warning,
    applies: (each) =>
      hasLeader(each) && inSyncCount(each) >= neededCount(each) && inSyncCount(each) < each.replicas.length,
    text: 'have replicas that are not in sync',
    todo: 'Start any missing brokers and wait for the replicas to catch up.',
  },
  {
    // A forced removal or a recovery leaves these behind: replicas are not added automatically when brokers return.
    level: warning,
    applies: ({ replicas }, brokerCount) => brokerCount >= BROKERS_WANTED && replicas.length < BROKERS_WANTED,
    text: 'have fewer than three replicas and tolerate no failure',
    todo: 'Unless that is intended, add replicas: synod partition move TOPIC PARTITION --replicas 1,2,3',
  },
]

/** Which partitions refuse writes, and which tolerate fewer failures than they should. */
export function checkPartitions(
  partitions: readonly PartitionView[],
  brokerCount: number,
): readonly Finding[] {
  if (partitions.length === 0) return [ok('topics', 'There are no topics yet.')]
  const findings = CHECKS.flatMap(({ level, applies, text, todo }) => {
    const found = partitions.filter((each) => applies(each, brokerCount))
    if (found.length === 0) return []
    return level(
      'topics',
      `${found.length} of ${partitions.length} partitions ${text}: ${examples(found)}.`,
      todo,
    )
  })
  return findings.length > 0
    ? findings
    : [ok('topics', `All ${partitions.length} partitions have a leader and are in sync.`)]
}

function hasLeader({ leader }: PartitionView): boolean {
  return leader !== undefined && leader !== null
}

function inSyncCount({ inSync, replicas }: PartitionView): number {
  return (inSync ?? replicas).length
}

function neededCount({ config, replicas }: PartitionView): number {
  return inSyncNeeded(replicas.length, config?.minInSync)
}

function examples(partitions: readonly PartitionView[]): string {
  const named = partitions.slice(0, EXAMPLES_MAX).map(({ topic, partition }) => `${topic}/${partition}`)
  return partitions.length > EXAMPLES_MAX ? `${named.join(', ')}, …` : named.join(', ')
}
