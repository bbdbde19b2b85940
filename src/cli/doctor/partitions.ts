import { inSyncNeeded } from '../../base/majority.ts'
import type { ConditionName } from '../../base/observability/health.ts'
import { BROKERS_WANTED } from './cluster.ts'
import { examples, ok, problem, reported, warning, type Finding } from './finding.ts'
import type { HealthEntry, PartitionView } from './probe.ts'

interface Check {
  readonly level: typeof problem
  applies(partition: PartitionView, brokerCount: number): boolean
  /** Completes '2 of 6 partitions …'. */
  readonly text: string
  readonly todo: string
  /** The brokers' health condition for the same fault. Unlike this check, it also covers internal topics and each broker's own view. */
  readonly condition?: ConditionName
}

const CHECKS: readonly Check[] = [
  {
    level: problem,
    applies: (each) => !hasLeader(each),
    text: 'have no leader',
    condition: 'partitions-without-leader',
    todo: 'Start the brokers that hold their replicas. `synod topic show` lists them. If their disks are lost, see `synod cluster recover`.',
  },
  {
    level: warning,
    applies: (each) => hasLeader(each) && !isKnown(each),
    text: 'are in an unknown state, because their leader did not respond',
    todo: 'Run doctor again. If this lasts, check the links to their leaders, which `synod topic show` lists.',
  },
  {
    level: problem,
    applies: (each) => isKnown(each) && each.inSync.length < neededCount(each),
    condition: 'partitions-below-min-in-sync',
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
      isKnown(each) &&
      each.inSync.length >= neededCount(each) &&
      each.replicas.some((id) => !each.inSync.includes(id)),
    condition: 'partitions-under-replicated',
    text: 'have replicas that are not in sync',
    todo: 'Start any missing brokers and wait for the replicas to catch up.',
  },
  {
    // A topic that was created in a smaller cluster keeps its replication factor.
    level: warning,
    applies: ({ replicas }, brokerCount) => brokerCount >= BROKERS_WANTED && replicas.length < BROKERS_WANTED,
    text: 'have fewer than three replicas and tolerate no failure',
    todo: 'Unless that is intended, add replicas: synod partition move TOPIC PARTITION --replicas 1,2,3',
  },
]

/** Which partitions refuse writes, and which tolerate fewer failures than they should. */
export function checkPartitions(
  partitions: readonly PartitionView[],
  brokers: readonly HealthEntry[],
): readonly Finding[] {
  const findings = CHECKS.flatMap(({ level, applies, text, todo, condition }) => {
    const found = partitions.filter((each) => applies(each, brokers.length))
    if (found.length === 0) return reportsOf(condition, brokers)
    return level(
      'topics',
      `${found.length} of ${partitions.length} partitions ${text}: ${examples(found)}.`,
      todo,
    )
  })
  if (findings.length > 0) return findings
  if (partitions.length === 0) return [ok('topics', 'There are no topics yet.')]
  if (partitions.length === 1) return [ok('topics', 'The only partition has a leader and is in sync.')]
  return [ok('topics', `All ${partitions.length} partitions have a leader and are in sync.`)]
}

function reportsOf(condition: ConditionName | undefined, brokers: readonly HealthEntry[]): Finding[] {
  return brokers.flatMap(({ id, report }) =>
    (report?.conditions ?? []).flatMap(({ name, message }) =>
      name === condition ? reported('topics', id, name, message) : [],
    ),
  )
}

function hasLeader({ leader }: PartitionView): boolean {
  return leader !== undefined
}

/** Whether the partition's in-sync replicas are known, which requires a response from its leader. */
function isKnown(partition: PartitionView): partition is PartitionView & { inSync: string[] } {
  return hasLeader(partition) && Array.isArray(partition.inSync)
}

function neededCount({ config, replicas }: PartitionView): number {
  return inSyncNeeded(replicas.length, config?.minInSync)
}
