import type { BrokerId } from '../../../../base/ids.ts'
import type { Operation, OperationSubject } from '../../port/operation.ts'
import { AccessTable } from './access-table.ts'
import { MemberTable } from './member-table.ts'
import { operationId, OperationTable } from './operation-table.ts'
import { FormerRequests } from './request-history.ts'
import { TopicTable } from './topic-table.ts'

export interface ClusterEntry {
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

/** The state that commands change. Entries are immutable: a change replaces them. */
export class Tables {
  cluster: ClusterEntry = {
    clusterId: '',
    level: 1,
    awaitedFounders: [],
    nextGroup: 1,
    nextTopic: 1,
    nextOperation: 1,
  }
  readonly topics = new TopicTable()
  readonly members = new MemberTable()
  readonly operations = new OperationTable()
  readonly formerRequests = new FormerRequests()
  readonly access = new AccessTable()

  /** Reserves `count` ids and returns the first. Ids are never reused. */
  allocate(counter: 'nextGroup' | 'nextTopic' | 'nextOperation', count = 1): number {
    const first = this.cluster[counter]
    if (count > 0) this.cluster = { ...this.cluster, [counter]: first + count }
    return first
  }

  beginOperation(
    { requestId, startedAtMs }: { readonly requestId: string; readonly startedAtMs: number },
    subject: OperationSubject,
    stepsTotal: number,
  ): Operation {
    const operation: Operation = {
      id: operationId(this.allocate('nextOperation')),
      subject,
      state: 'running',
      stepsDone: 0,
      stepsTotal,
      startedAtMs,
      endedAtMs: undefined,
      problem: undefined,
    }
    this.operations.start({ operation, startedBy: requestId })
    return operation
  }
}
