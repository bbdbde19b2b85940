import type { Replica } from '../../../../base/ids.ts'
import { invariant } from '../../../../base/invariant.ts'
import type { Member, PartitionPlacement } from '../../../../base/topic.ts'
import { rememberFactor } from '../../placement/placement-change.ts'
import { inProgress, noBroker } from './operation-checks.ts'
import type { CommandOf } from '../commands.ts'
import type { MemberTable } from '../tables/member-table.ts'
import { OUTDATED, refused, withoutEvents, type MetadataApplied, type MetadataEvent } from '../outcomes.ts'
import {
  isOnOtherStore,
  isReplacement,
  onOtherStores,
  type Replacement,
  type ReplaceOperation,
} from '../store-replacement.ts'
import type { Tables } from '../tables/tables.ts'

/** Starts the replacement of a broker's registered store. */
export function startReplacement(
  command: CommandOf<'startOperation'>,
  wish: Replacement,
  tables: Tables,
): MetadataApplied {
  const { topics, members, operations } = tables
  const member = members.present(wish.broker)
  if (member === undefined) return refused(noBroker(wish.broker))
  if (member.pendingStore !== wish.store) return OUTDATED
  const other = operations.runningOn(wish.broker)
  if (other !== undefined) return refused(inProgress(`Broker ${wish.broker}`, other.id))
  const partitionCount = [...onOtherStores(topics.all(), member, wish.store)].length
  // The metadata group is one more step.
  const operation = tables.beginOperation(command, wish, partitionCount + 1)
  return withoutEvents({ kind: 'operation', operation })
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
  return {
    outcome,
    events: [
      { kind: 'broker-changed', broker: member },
      { kind: 'store-recovered', operation: ended },
    ],
  }
}

/**
 * Records that an operator made one broker the only voter of its partitions (docs/protocol.md#unsafe-recovery). The
 * groups themselves have already changed.
 */
export function recoverUnsafely(command: CommandOf<'recoverUnsafely'>, tables: Tables): MetadataApplied {
  const { topics, operations } = tables
  const { broker, store, atMs, requestId, groupCount } = command
  const subject = { kind: 'unsafe-recover', broker, store } as const
  const operation =
    operations.startedBy(requestId) ??
    tables.beginOperation({ requestId, startedAtMs: atMs }, subject, groupCount)
  if (operation.state !== 'running') return OUTDATED
  const events: MetadataEvent[] = []
  for (const { group, configuration } of command.groups) {
    const placement = topics.partition(group)?.placement
    if (placement === undefined || placement.configuration >= configuration) continue
    const { change } = placement
    const moving = change === undefined ? undefined : operations.get(change.operation)
    if (moving?.subject.kind === 'move-replicas' && moving.state === 'running')
      operations.end(moving.id, { state: 'failed', atMs, problem: `Broker ${broker} goes on alone.` })
    const alone = {
      ...(command.keepsFactor === true ? rememberFactor(placement) : placement),
      replicas: [broker],
      configuration,
      voters: [{ broker, store }],
      learners: [],
      change: undefined,
    }
    events.push({ kind: 'placement-changed', topic: topics.replace(alone), placement: alone })
  }
  operations.progress(operation.id, operation.stepsDone + command.groups.length)
  if (!command.isLast) return { outcome: { kind: 'carried-out' }, events }
  const ended = operations.end(operation.id, { state: 'done', atMs, problem: command.note })
  events.push({ kind: 'store-recovered', operation: ended })
  return { outcome: { kind: 'operation', operation: ended }, events }
}
