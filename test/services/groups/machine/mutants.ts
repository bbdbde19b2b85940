// Deliberate bugs, planted from outside. The random scenarios must detect each of them.
import { ConsumerGroupAdmin } from '../../../../src/services/groups/machine/group-admin.ts'
import { KeyBacklogs } from '../../../../src/services/groups/machine/key-backlogs.ts'
import { KeyLimit } from '../../../../src/services/groups/machine/key-limit.ts'
import { GroupMembership } from '../../../../src/services/groups/machine/membership.ts'
import { OpenRecords } from '../../../../src/services/groups/machine/open-records.ts'
import { OrderedDeliveries } from '../../../../src/services/groups/machine/ordered-deliveries.ts'
import { OrderedPartitions } from '../../../../src/services/groups/machine/ordered-partitions.ts'
import { unreadCount } from '../../../../src/services/groups/machine/policy.ts'
import { QueueLeases } from '../../../../src/services/groups/machine/queue-leases.ts'
import { QueueRecords } from '../../../../src/services/groups/machine/queue-records.ts'
import { RecordActions } from '../../../../src/services/groups/machine/record-actions.ts'
import { ShardMachine } from '../../../../src/services/groups/machine/shard-machine.ts'
import { ShardState } from '../../../../src/services/groups/machine/shard-state.ts'
import { replaced } from '../../../sim/harness/mutant.ts'

type Method<T> = Extract<T, (...args: never[]) => unknown>
type Install = () => () => void

/** Replaces a method with `body`, which gets the bound original before the arguments. */
function around<Owner extends object, Name extends keyof Owner>(
  { prototype }: { prototype: Owner },
  name: Name,
  body: (this: Owner, original: Owner[Name], ...args: Parameters<Method<Owner[Name]>>) => unknown,
): Install {
  const wrap = (original: Owner[Name]) =>
    function (this: Owner, ...args: Parameters<Method<Owner[Name]>>) {
      return body.call(this, (original as () => unknown).bind(this) as Owner[Name], ...args)
    } as Owner[Name]
  return () => replaced(prototype, name, wrap)
}

/** Bugs in priorities, limits per key, slow rates and holds. */
export const LIMIT_MUTANTS: Record<string, Install> = {
  'leases ignore priorities': around(QueueLeases, 'lease', (lease, group, command) => {
    const { hasPriorities } = group
    const delivery = lease(Object.assign(group, { hasPriorities: undefined }), command)
    Object.assign(group, { hasPriorities })
    return delivery
  }),
  'less urgent records fill maxOpen': around(ShardState, 'headroom', (headroom, group) => headroom(group)),
  'each partition counts a key for itself': around(KeyLimit, 'count', () => {}),
  'a changed concurrencyPerKey is ignored': around(ShardState, 'applyKeyLimit', () => {}),
  'a changed rate waits for the old interval': around(
    ConsumerGroupAdmin,
    'alter',
    (alter, group, command) => {
      const { rateAt } = group
      const result = alter(group, command)
      group.rateAt = rateAt
      return result
    },
  ),
  'a resume does not end a hold': around(ConsumerGroupAdmin, 'alter', (alter, group, command) =>
    alter(group, { ...command, paused: undefined }),
  ),
  'a restore forgets a hold': around(ShardMachine, 'restore', function (restore, rows) {
    restore(rows)
    for (const group of this.groups()) group.holdEndsAt = undefined
  }),
}

export const MUTANTS: Record<string, Install> = {
  'a repeated seek is applied again': around(ConsumerGroupAdmin, 'alter', (alter, group, command) => {
    group.alterRequests = []
    return alter(group, { ...command, ifRevision: undefined })
  }),
  'an added partition skips its first records': around(ConsumerGroupAdmin, 'grow', (grow, group, count) => {
    const { length } = group.partitions
    grow(group, count)
    for (const partition of group.partitions.slice(length)) partition.next = 8
  }),
  'a repeated action is applied again': around(RecordActions, 'act', (act, group, command) => {
    group.actRequests = []
    return act(group, command)
  }),
  'a record that an operator parks keeps its fence': around(OrderedPartitions, 'park', (park, partition) => {
    const { fence } = partition
    const isParked = park(partition)
    partition.fence = fence
    return isParked
  }),
  'an operator cannot end the delay of an ordered record': around(OrderedPartitions, 'retryNow', () => true),
  'a worker does not learn that an operator has parked its record': around(
    QueueRecords,
    'park',
    (park, group, ids) => {
      const count = park(group, ids)
      for (const delivery of group.deliveries.values()) delivery.taken = undefined
      return count
    },
  ),
  'a dismissal forgets that a waiting record was cancelled': around(
    ShardState,
    'setRecord',
    function (set, partition, offset, record) {
      const cancellation = partition.cancellations?.get(offset)
      if (cancellation !== undefined && record === undefined) this.removeCancellation(cancellation)
      set(partition, offset, record)
    },
  ),
  'a lease neither ends a cancellation nor counts it': around(KeyBacklogs, 'passCancelled', () => {}),
  'a restore forgets cancellations': around(ShardMachine, 'restore', function (restore, rows) {
    restore(rows)
    for (const partition of this.groups().flatMap(({ partitions }) => partitions))
      partition.cancellations = undefined
  }),
  'trims are ignored': around(ConsumerGroupAdmin, 'trim', () => {}),
  'a restore forgets attempts': around(ShardMachine, 'restore', function (restore, rows) {
    restore(rows)
    for (const { records } of this.groups().flatMap(({ partitions }) => partitions))
      for (const [offset, record] of records?.byOffset ?? []) records!.set(offset, { ...record, attempts: 0 })
  }),
  'a checkpoint sees later entries': around(ShardMachine, 'allRows', function* (allRows) {
    yield* allRows()
  }),
  'an extension is not stored': around(ShardState, 'extend', function (extend, delivery) {
    const expiresAt = extend(delivery)
    this.dirty.delete(delivery)
    return expiresAt
  }),

  'a repeated lease gets other records': around(QueueLeases, 'lease', (lease, group, command) =>
    lease(group, { ...command, request: `other ${command.request}` }),
  ),
  'a seek does not wait for leases': around(QueueRecords, 'seek', function (seek, partition, offset) {
    seek(partition, offset)
    this.finishSeek(partition)
  }),
  'a new record overtakes the backlog of its key': around(
    KeyBacklogs,
    'isBusy',
    (_, { records }, key) => records?.isKeyBusy(key) === true,
  ),
  'a refill skips the records that find no room': around(KeyBacklogs, 'refill', (refill, group, command) =>
    refill(group, { ...command, offsets: command.offsets.slice(0, 1) }),
  ),
  'a seek keeps the backlogs': around(KeyBacklogs, 'seek', () => {}),
  'a trim keeps the backlogs': around(KeyBacklogs, 'trim', () => {}),
  'retries starve new records': around(QueueLeases, 'lease', (lease, group, command) => {
    group.isNewFirst = false
    return lease(group, command)
  }),
  'extensions pass the time limit': around(ShardState, 'extend', function (extend, delivery) {
    return extend(Object.assign(delivery, { leasedAt: this.now }))
  }),
  'key hashes are read from the position': around(QueueLeases, 'lease', (lease, group, command) => {
    const logs = command.logs.map((log) => ({
      ...log,
      keys: { ...log.keys!, from: group.partitions[log.partition]!.next },
    }))
    return lease(group, { ...command, logs })
  }),
  'records of one key overlap': around(OpenRecords, 'isKeyBusy', () => false),
  'maxOpen is ignored': around(ShardState, 'headroom', () => 1_000),
  'expiries never isolate a record': around(
    QueueRecords,
    'retry',
    (retry, partition, offset, record, outcome) =>
      retry(partition, offset, { ...record, expiries: 0 }, outcome),
  ),
  'any delivery can settle a record': around(
    QueueRecords,
    'settleRecord',
    (settle, group, delivery, id, outcome) =>
      settle(
        group,
        group.partitions[id.partition]!.records?.get(id.offset)?.delivery ?? delivery,
        id,
        outcome,
      ),
  ),
  'a nacked record can still be acknowledged': around(
    QueueRecords,
    'retry',
    (retry, partition, offset, record, outcome) =>
      retry(partition, offset, { ...record, isReturned: false }, outcome),
  ),
  'a queue never parks': around(QueueRecords, 'retry', (retry, partition, ...rest) => {
    const { config } = partition.group
    partition.group.config = { ...config, maxAttempts: null }
    retry(partition, ...rest)
    partition.group.config = config
  }),
  'the delay of a nack is ignored': around(
    QueueRecords,
    'retry',
    (retry, partition, offset, record, outcome) =>
      retry(partition, offset, record, { ...outcome, delayMs: 0 }),
  ),
  'a record is dropped when its last lease expires': around(
    ShardState,
    'setRecord',
    (set, partition, offset, record) => {
      const isDropped = partition.group.mode === 'queue' && record?.state === 'parked' && !record.isReturned
      set(partition, offset, isDropped ? undefined : record)
    },
  ),

  'the silence of a member is not counted': around(OrderedPartitions, 'countSilence', () => {}),
  'silence parks a record that was not alone': around(
    OrderedPartitions,
    'countSilence',
    (count, partition) => {
      partition.silence &&= { ...partition.silence, isAlone: true }
      count(partition)
    },
  ),
  'a reconnect costs an attempt': around(GroupMembership, 'join', (join, group, joining) =>
    join(group, { ...joining, isResumed: false }),
  ),
  'a seek keeps the fence': around(OrderedPartitions, 'raiseFence', (raise, partition, cause) => {
    if (cause !== 'seek') raise(partition, cause)
  }),
  'a failure keeps the fence': around(OrderedPartitions, 'raiseFence', (raise, partition, cause) => {
    if (cause !== 'failed' || partition.owner === undefined) raise(partition, cause)
  }),
  'a new instance keeps the fences': around(GroupMembership, 'join', (join, group, joining) => {
    const before = Array.from(
      group.members.get(joining.member)?.partitions ?? [],
      (each) => [each, each.fence] as const,
    )
    const result = join(group, joining)
    for (const [partition, fence] of before) partition.fence = fence
    return result
  }),
  'a worker gets a partition that has a holder': around(OrderedDeliveries, 'leasableCount', (_, group, log) =>
    unreadCount(group, log),
  ),
  'a late leave removes the next instance': around(GroupMembership, 'leave', (leave, group, command) => {
    const members = command.members.map(({ member, instance }) => ({
      member,
      instance: group.members.get(member)?.instance ?? instance,
    }))
    return leave(group, { ...command, members })
  }),
  'commits are not fenced': around(
    GroupMembership,
    'owned',
    (_, group, _member, claim) => group.partitions[claim.partition],
  ),
  'a commit moves the position back': around(OrderedPartitions, 'commit', (commit, partition, next) => {
    if (next < partition.next) partition.next = next - 1
    commit(partition, next)
  }),
  'an ordered group skips a record instead of parking it': around(
    ShardState,
    'setRecord',
    (set, partition, ...rest) => {
      if (partition.group.mode === 'queue') set(partition, ...rest)
    },
  ),
  'a handover takes a tenth of a lease': around(GroupMembership, 'leaseEndsAt', (endsAt, group) =>
    endsAt(group, group.config.leaseMs * 0.9),
  ),
  'a handover does not wait for the owner': around(
    OrderedPartitions,
    'setReleaseBy',
    function (_, partition, releaseBy) {
      if (releaseBy !== undefined) this.free(partition)
    },
  ),
  'a lowered leaseMs applies at once': around(GroupMembership, 'leaseEndsAt', (endsAt, group) =>
    endsAt({ ...group, longLeaseEndsAt: 0 }),
  ),
  "a removed member's partitions are free at once": around(
    GroupMembership,
    'leave',
    (leave, group, command) => leave(group, { ...command, why: 'left' }),
  ),
}
