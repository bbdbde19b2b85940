import type { BrokerId } from '../../../../base/ids.ts'
import type { PartitionPlacement } from '../../../../base/topic.ts'
import type { MetadataEvent } from '../outcomes.ts'
import type { Operation, OperationSubject } from '../../port/operation.ts'
import { webhookKey, type Webhook } from '../../port/webhook.ts'
import { AccessTable } from './access-table.ts'
import { JsonTable } from './json-table.ts'
import { MemberTable } from './member-table.ts'
import { OperationTable } from './operation-table.ts'
import { FormerRequests } from './request-history.ts'
import { TopicTable } from './topic-table.ts'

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
  readonly nextTopic: number
  readonly nextOperation: number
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
  nextTopic: 1,
  nextOperation: 1,
}

/** The state that commands change. */
export class Tables {
  /** One row, whose key is just the tag. */
  readonly #cluster = new JsonTable<'', ClusterEntry>({ tag: 1, keyOf: () => '' })
  readonly members = new MemberTable()
  readonly topics = new TopicTable()
  readonly operations = new OperationTable()
  readonly formerRequests = new FormerRequests()
  readonly access = new AccessTable()
  readonly webhooks = new JsonTable<string, Webhook>({ tag: 8, keyOf: webhookKey })
  /** Tags 1 to 8 are taken. The cluster comes first, because its row holds the feature level. */
  readonly all = [
    this.#cluster,
    this.members,
    this.operations,
    this.formerRequests,
    this.topics,
    this.access.keyTable,
    this.access.issuerTable,
    this.webhooks,
  ]

  get cluster(): ClusterEntry {
    return this.#cluster.get('') ?? UNFORMED
  }

  set cluster(entry: ClusterEntry) {
    this.#cluster.put(entry)
  }

  /** Reserves `count` ids and returns the first. Ids are never reused. */
  allocate(counter: 'nextGroup' | 'nextTopic' | 'nextOperation', count = 1): number {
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
