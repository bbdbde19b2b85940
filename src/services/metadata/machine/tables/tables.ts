import type { BrokerId } from '../../../../base/ids.ts'
import { invariant } from '../../../../base/invariant.ts'
import type { PartitionPlacement } from '../../../../base/topic.ts'
import type { ClusterRole } from '../../port/role.ts'
import { StoredState } from '../../../../replication/replica/row-machine.ts'
import type { MetadataEvent } from '../outcomes.ts'
import type { Operation, OperationSubject } from '../../port/operation.ts'
import { webhookKey, type Webhook } from '../../port/webhook.ts'
import type { ScopedInventories } from '../../port/inventory.ts'
import { AccessTable } from './access-table.ts'
import { JsonTable } from './json-table.ts'
import { LeaderTable } from './leader-table.ts'
import { MemberTable } from './member-table.ts'
import { OperationTable } from './operation-table.ts'
import { RequestHistory } from './request-history.ts'
import { TopicTable } from './topic-table.ts'
import type { ClaimState } from '../../../log/port/archive.ts'

/** The id of a formed cluster never changes. Each group and operation has an id below its counter here. */
interface ClusterEntry {
  /** Empty until the cluster is formed. */
  readonly clusterId: string
  /** Absent until an operator sets it. */
  readonly name?: string
  /** The active feature level. It never falls. */
  readonly level: number
  /** The founding brokers that have not registered yet. */
  readonly awaitedFounders: readonly BrokerId[]
  readonly nextGroup: number
  readonly nextOperation: number
  /** The highest epoch of any named leader so far. */
  readonly leaderEpoch?: number
  /** The sum that recoveries have skipped. A restored API key and the anonymous entry start above it, because lost entries had their ids. */
  readonly skippedRevisions?: number
  /** No broker may delete files from the archive. */
  readonly areDeletionsPaused?: boolean
  /** Absent until the cluster first uses an archive. */
  readonly claims?: ClaimState
  /** Absent until the cluster first is a standby, or is closed for a switch. */
  readonly role?: ClusterRole
}

/** A deleted topic that may still have files in the archive. */
export interface DeletedArchive {
  readonly id: string
  readonly name: string
  readonly partitionCount: number
  /** See `archivePayerOf`. Omitted for the operator. */
  readonly payer?: string
}

export interface OperationStart {
  readonly requestId: string
  readonly startedAtMs: number
}

const UNFORMED: ClusterEntry = {
  clusterId: '',
  level: 1,
  awaitedFounders: [],
  nextGroup: 1,
  nextOperation: 1,
}

/** The state that commands change. */
export class Tables {
  readonly stored = new StoredState()
  /** The cluster-wide values. The table has one row, whose key is just the table's tag byte. */
  readonly #cluster = new JsonTable<'', ClusterEntry>(this.stored, { tag: 1, keyOf: () => '' })
  readonly members: MemberTable
  readonly topics: TopicTable
  readonly operations: OperationTable
  readonly formerRequests: RequestHistory
  readonly access: AccessTable
  readonly webhooks: JsonTable<string, Webhook>
  readonly namedLeaders: LeaderTable
  readonly deletedArchives: JsonTable<string, DeletedArchive>
  readonly inventories: JsonTable<string, ScopedInventories>

  /** Restoring the state calls `checkLevel` before it reads rows that only a newer version may understand. */
  constructor(checkLevel: () => void = () => {}) {
    const { stored } = this
    stored.onRestore(checkLevel)
    this.members = new MemberTable(stored)
    this.topics = new TopicTable(stored, () => this.cluster.level)
    this.operations = new OperationTable(stored)
    this.formerRequests = new RequestHistory(stored)
    this.access = new AccessTable(stored)
    this.webhooks = new JsonTable<string, Webhook>(stored, { tag: 8, keyOf: webhookKey })
    this.namedLeaders = new LeaderTable(stored)
    this.deletedArchives = new JsonTable<string, DeletedArchive>(stored, { tag: 10, keyOf: ({ id }) => id })
    this.inventories = new JsonTable<string, ScopedInventories>(stored, {
      tag: 11,
      keyOf: ({ topic }) => topic,
    })
  }

  get cluster(): ClusterEntry {
    return this.#cluster.get('') ?? UNFORMED
  }

  set cluster(entry: ClusterEntry) {
    const { clusterId, nextGroup, nextOperation } = this.cluster
    invariant(clusterId === '' || entry.clusterId === clusterId, 'A cluster keeps its id.')
    invariant(entry.nextGroup >= nextGroup && entry.nextOperation >= nextOperation, 'Ids are never reused.')
    this.#cluster.put(entry)
  }

  /** Reserves `count` ids and returns the first. Ids are never reused. */
  allocate(counter: 'nextGroup' | 'nextOperation', count = 1): number {
    const first = this.cluster[counter]
    if (count > 0) this.cluster = { ...this.cluster, [counter]: first + count }
    return first
  }

  changePlacement(placement: PartitionPlacement): MetadataEvent {
    return { kind: 'placement-changed', topic: this.topics.replace(placement), placement }
  }

  beginOperation(
    { requestId, startedAtMs }: OperationStart,
    subject: OperationSubject,
    stepsTotal: number,
  ): Operation {
    const operation: Operation = {
      id: `op${this.allocate('nextOperation')}`,
      subject,
      state: 'running',
      stepsDone: 0,
      stepsTotal,
      startedAtMs,
      endedAtMs: undefined,
      problem: undefined,
    }
    this.operations.put({ operation, startedBy: requestId })
    return operation
  }
}
