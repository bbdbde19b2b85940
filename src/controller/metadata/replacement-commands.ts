import type { Replica } from '../../types/ids.ts'
import { invariant } from '../../types/invariant.ts'
import type { Operation } from '../../types/operation.ts'
import type { Member, PartitionPlacement } from '../../types/topic.ts'
import { inProgress, noBroker } from './operation-checks.ts'
import type { CommandOf, OperationSpec } from './commands.ts'
import type { MemberTable } from './member-table.ts'
import { OUTDATED, refused, withoutEvents, type MetadataApplied } from './outcomes.ts'
import { isOnOtherStore, isReplacement, onOtherStores, type ReplaceOperation } from './store-replacement.ts'
import type { Tables } from './tables.ts'

/** Starts the replacement of a broker's registered store. `begin` creates the operation. */
export function startReplacement(
  {
    wish,
  }: CommandOf<'startOperation'> & { readonly wish: Extract<OperationSpec, { kind: 'replace-store' }> },
  { topics, members, operations }: Tables,
  begin: (stepsTotal: number) => Operation,
): MetadataApplied {
  const member = members.present(wish.broker)
  if (member === undefined) return refused(noBroker(wish.broker))
  if (member.pendingStore !== wish.store) return OUTDATED
  const other = operations.runningOn(wish.broker)
  if (other !== undefined) return refused(inProgress(`Broker ${wish.broker}`, other.id))
  const partitionCount = [...onOtherStores(topics.all(), member, wish.store)].length
  // The metadata group is one more step.
  return withoutEvents({ kind: 'operation', operation: begin(partitionCount + 1) })
}

/** Pairs each voter with its store. Older commands have no stores. */
export function votersOf({
  replicas,
  stores,
}: CommandOf<'recordConfiguration'>): readonly Replica[] | undefined {
  if (stores?.length !== replicas.length) return undefined
  return replicas.map((broker, place) => {
    const store = stores[place]
    invariant(store !== undefined, 'Each replica comes with its store.')
    return { broker, store }
  })
}

/** Advances a replacement if this configuration gave the vote to the new store. */
export function countReplaced(
  before: PartitionPlacement,
  after: PartitionPlacement,
  { members, operations }: Tables,
): void {
  for (const operation of operations.running()) {
    if (!isReplacement(operation)) continue
    const { broker, store } = operation.subject
    const member = members.present(broker)
    if (member === undefined) continue
    const isStep = isOnOtherStore(before, member, store) && !isOnOtherStore(after, member, store)
    if (isStep) operations.progress(operation.id, operation.stepsDone + 1)
  }
}

/** A replacement cannot be cancelled while the broker still runs on the new store. */
export function isWanted({ subject }: ReplaceOperation, members: MemberTable): boolean {
  return members.present(subject.broker)?.pendingStore === subject.store
}

/**
 * Registers the new store once it votes in every group. Until then, new groups start with the old store as a voter, so
 * all brokers derive the same first configuration no matter when they create the group.
 */
export function endReplacement(
  { state, atMs, problem }: CommandOf<'endOperation'>,
  operation: ReplaceOperation,
  { topics, members, operations }: Tables,
): MetadataApplied {
  const { broker, store } = operation.subject
  const before = members.present(broker)
  const isDone = state === 'done'
  if (isDone && (before === undefined || before.pendingStore !== store)) return OUTDATED
  // Partitions may have been placed on the broker after this command was proposed.
  if (isDone && before !== undefined && !onOtherStores(topics.all(), before, store).next().done)
    return OUTDATED
  const ended = operations.end(operation.id, { state, atMs, problem })
  const outcome = { kind: 'operation', operation: ended } as const
  if (!isDone || before === undefined) return withoutEvents(outcome)
  // Omit the field instead of setting it to undefined, so that the member equals one restored from its row.
  const { pendingStore: _, ...known } = before
  const member: Member = { ...known, store }
  members.put(member)
  return { outcome, events: [{ kind: 'broker-changed', broker: member }] }
}
