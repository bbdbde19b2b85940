import { z } from 'zod'
import { GROUP_ID_MAX } from '../../../../base/ids.ts'
import type { Member, PartitionPlacement } from '../../../../base/topic.ts'
import { rememberFactor } from '../../placement/placement-change.ts'
import { doneWith, IGNORED, rejectWith, type MetadataApplied, type MetadataEvent } from '../outcomes.ts'
import {
  isOnOtherStore,
  isReplacement,
  onOtherStores,
  type Replacement,
  type ReplaceOperation,
} from '../store-replacement.ts'
import type { MemberTable } from '../tables/member-table.ts'
import type { OperationEnd } from '../tables/operation-table.ts'
import type { OperationStart, Tables } from '../tables/tables.ts'
import { defineCommand, FIELD } from './definition.ts'
import { inProgress, noBroker } from './operation-checks.ts'

/** The most groups in one `recoverUnsafely` command. */
export const RECOVERED_GROUPS_MAX = 1_000

/**
 * Records that an operator made `broker` the only voter of these groups (docs/explanation/protocol-disks.md#unsafe-recovery). The groups
 * themselves have already changed. A recovery can take several commands with one `requestId`.
 */
const recoverUnsafely = defineCommand({
  kind: 'recoverUnsafely',
  effect: 'idempotent',
  fields: {
    requestId: FIELD.requestId,
    broker: FIELD.broker,
    store: FIELD.store,
    groups: z
      .array(z.strictObject({ group: FIELD.group, configuration: FIELD.whole }))
      .max(RECOVERED_GROUPS_MAX)
      .readonly(),
    groupCount: FIELD.whole,
    note: z.string().max(1_000),
    isLast: z.boolean(),
    atMs: FIELD.whole,
  },
  apply(command, tables) {
    const { topics, operations } = tables
    const { broker, store, atMs, requestId, groupCount } = command
    const subject = { kind: 'unsafe-recover', broker, store } as const
    const operation =
      operations.startedBy(requestId) ??
      tables.beginOperation({ requestId, startedAtMs: atMs }, subject, groupCount)
    if (operation.state !== 'running') return IGNORED
    const events: MetadataEvent[] = []
    for (const { group, configuration } of command.groups) {
      const placement = topics.partition(group)?.placement
      if (placement === undefined || placement.configuration >= configuration) continue
      const { change } = placement
      const moving = change === undefined ? undefined : operations.find(change.operation)
      if (moving?.subject.kind === 'move-replicas' && moving.state === 'running')
        operations.end(moving.id, { state: 'failed', atMs, problem: `Broker ${broker} goes on alone.` })
      const alone = {
        ...rememberFactor(placement),
        replicas: [broker],
        configuration,
        voters: [{ broker, store }],
        learners: [],
        change: undefined,
      }
      events.push(tables.changePlacement(alone))
    }
    operations.progress(operation.id, operation.stepsDone + command.groups.length)
    if (!command.isLast) return doneWith({}, events)
    // Lost entries of the metadata may have given clients higher epochs.
    tables.namedLeaders.forget([...tables.namedLeaders.values()])
    const ended = operations.end(operation.id, { state: 'done', atMs, problem: command.note })
    events.push({ kind: 'store-recovered', operation: ended })
    return doneWith({ operation: ended.id }, events)
  },
})

/**
 * Skips `count` Paxos group ids, as the first command after an unsafe recovery of the metadata. Lost entries may have assigned those ids,
 * and schedules or transactions may still refer to them. The skipped groups count as deleted, and no new topic gets their ids.
 * Each topic and API key skips as many revisions, because ETags and the seals of partitions may name lost ones. An issuer's ETag is a
 * hash of its content, and needs no such care.
 */
const skipLostIds = defineCommand({
  kind: 'skipLostIds',
  fields: { count: FIELD.whole },
  apply({ count }, tables) {
    tables.allocate('nextGroup', Math.min(count, GROUP_ID_MAX + 1 - tables.cluster.nextGroup))
    const events = [...tables.topics.all()].map((before): MetadataEvent => {
      const topic = { ...before, revision: before.revision + count }
      tables.topics.put({ ...tables.topics.get(topic.name)!, topic })
      return { kind: 'topic-altered', topic }
    })
    const { cluster, access } = tables
    tables.cluster = { ...cluster, skippedRevisions: (cluster.skippedRevisions ?? 0) + count }
    for (const key of access.keys()) access.keyTable.put({ ...key, revision: key.revision + count })
    return doneWith({}, [...events, { kind: 'access-changed' }])
  },
})

export const REPLACEMENT_COMMANDS = [recoverUnsafely, skipLostIds]

/** Starts the replacement of a broker's registered store. */
export function startReplacement(start: OperationStart, spec: Replacement, tables: Tables): MetadataApplied {
  const { topics, members, operations } = tables
  const member = members.present(spec.broker)
  if (member === undefined) return rejectWith(noBroker(spec.broker))
  if (member.pendingStore !== spec.store) return IGNORED
  const other = operations.runningOn(spec.broker)
  if (other !== undefined) return rejectWith(inProgress(`Broker ${spec.broker}`, other.id))
  const partitionCount = [...onOtherStores(topics.all(), member, spec.store)].length
  // The operation has one step for each partition, and one for the metadata group.
  const operation = tables.beginOperation(start, spec, partitionCount + 1)
  return doneWith({ operation: operation.id })
}

/** Counts a step of a running store replacement, if the partition's new configuration gave the vote to the new store. */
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

/** Whether the broker still runs on the new store of this replacement. If so, the replacement cannot be cancelled. */
export function isWanted({ subject }: ReplaceOperation, members: MemberTable): boolean {
  return members.present(subject.broker)?.pendingStore === subject.store
}

/**
 * Registers the new store once it votes in every group. Until then, new groups start with the old store as a voter, so
 * all brokers derive the same first configuration no matter when they create the group.
 */
export function endReplacement(
  { id, subject: { broker, store } }: ReplaceOperation,
  end: OperationEnd,
  { topics, members, operations }: Tables,
): MetadataApplied {
  if (end.state !== 'done') return doneWith({ operation: operations.end(id, end).id })
  const before = members.present(broker)
  if (before?.pendingStore !== store) return IGNORED
  // Do not finish while a partition uses the old store. One may have been placed on the broker after this command was proposed.
  if (!onOtherStores(topics.all(), before, store).next().done) return IGNORED
  const operation = operations.end(id, end)
  // Omit the field instead of setting it to undefined, so that the member equals one restored from its row.
  const { pendingStore: _, ...known } = before
  const member: Member = { ...known, store }
  members.put(member)
  return doneWith({ operation: id }, [
    { kind: 'broker-changed', broker: member },
    { kind: 'store-recovered', operation },
  ])
}
