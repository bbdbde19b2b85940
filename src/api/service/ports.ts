import type { Audit } from '../../services/access/audit/events.ts'
import type { Access } from '../../services/access/port.ts'
import type { ConsumerGroups } from '../../services/groups/port/groups.ts'
import type { KafkaConsumers } from '../../services/groups/port/kafka-consumers.ts'
import type { KafkaGroups } from '../../services/groups/port/kafka.ts'
import type { Cluster } from '../../services/insight/port/cluster.ts'
import type { Statistics } from '../../services/insight/port/statistics.ts'
import type { ArchiveFiles } from '../../services/log/port/archive.ts'
import type { ArchiveAdmin } from '../../services/metadata/port/archive.ts'
import type { LogCopies } from '../../services/log/port/copy.ts'
import type { LatestValues } from '../../services/log/port/keys.ts'
import type { Log } from '../../services/log/port/log.ts'
import type { NamedLeaders } from '../../services/metadata/port/named-leaders.ts'
import type { OperationsPort } from '../../services/metadata/port/operation.ts'
import type { Topics } from '../../services/metadata/port/topics.ts'
import type { Inventories } from '../../services/metadata/port/inventory.ts'
import type { Schedules } from '../../services/schedules/port/schedules.ts'
import type { Transactions } from '../../services/transactions/port/transactions.ts'
import type { Webhooks } from '../../services/webhooks/port/webhooks.ts'

/**
 * Everything that the gateway needs from the broker. Each call works at any broker, which forwards it
 * to the leader if necessary. Errors are SynodErrors. A change with an author `by` can also fail with 'forbidden' or
 * 'unauthenticated', because the metadata checks the author again when it applies the change.
 */
export interface Ports {
  readonly log: Log
  readonly latest: LatestValues
  readonly copies: LogCopies
  readonly archive: ArchiveFiles & ArchiveAdmin
  readonly topics: Topics
  readonly inventories: Inventories
  readonly namedLeaders: NamedLeaders
  readonly cluster: Cluster
  readonly operations: OperationsPort
  readonly groups: ConsumerGroups
  readonly webhooks: Webhooks
  readonly kafkaGroups: KafkaGroups
  readonly kafkaConsumers: KafkaConsumers
  readonly transactions: Transactions
  readonly schedules: Schedules
  /** Reading `access` or `statistics` throws 'no-leader' until the broker belongs to a cluster. */
  readonly access: Access
  readonly statistics: Statistics
  readonly audit: Audit
}

/**
 * The calls that an HTTP route may make itself, because the `access` that it declares is their only rule. A call that needs a
 * further right, a charge or a second step is left out here, and has a function in this folder.
 */
export interface DirectPorts {
  readonly access: Access
  readonly copies: LogCopies
  readonly cluster: Omit<Cluster, 'checkStop' | 'watch'>
  readonly operations: Omit<OperationsPort, 'erase' | 'find'>
  readonly topics: Pick<
    Topics,
    'delete' | 'find' | 'catchUp' | 'describe' | 'paxos' | 'trim' | 'moveLeader' | 'resetPartition' | 'role'
  >
  readonly namedLeaders: Pick<NamedLeaders, 'commonLeader'>
  readonly inventories: Pick<Inventories, 'put'>
  readonly groups: Pick<ConsumerGroups, 'find' | 'delete' | 'removeMember' | 'lagSamples'>
  readonly webhooks: Pick<Webhooks, 'get' | 'test'>
  readonly statistics: Pick<Statistics, 'brokers'>
}
