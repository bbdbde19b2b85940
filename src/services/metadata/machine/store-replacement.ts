import type { Operation, OperationSubject } from '../port/operation.ts'
import type { Member, PartitionPlacement, Topic } from '../../../base/topic.ts'
import { recordedStore } from '../placement/placement-change.ts'

export type Replacement = Extract<OperationSubject, { kind: 'replace-store' }>

/** An operation that moves a broker's votes to its new store. */
export type ReplaceOperation = Operation & { readonly subject: Replacement }

export function isReplacement(operation: Operation): operation is ReplaceOperation {
  return operation.subject.kind === 'replace-store'
}

/** The store that the broker runs on. It may still be waiting to replace the registered one. */
export function currentStore({ store, pendingStore }: Member): string {
  return pendingStore ?? store
}

/** Whether the metadata records a store other than `store` as this broker's voter in the partition. */
export function isOnOtherStore(placement: PartitionPlacement, member: Member, store: string): boolean {
  const { replicas } = placement
  return replicas.includes(member.id) && (recordedStore(placement, member.id) ?? member.store) !== store
}

/** The partitions in which this broker's vote belongs to a store other than `store`, in the order of topic names. */
export function* onOtherStores(
  topics: Iterable<Topic>,
  member: Member,
  store: string,
): IterableIterator<PartitionPlacement> {
  for (const topic of topics)
    for (const placement of topic.partitions) if (isOnOtherStore(placement, member, store)) yield placement
}
