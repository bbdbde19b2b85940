import assert from 'node:assert/strict'
import { COMMAND_SHAPES } from '../../../src/services/groups/machine/command-checks.ts'
import { encodeProgress } from '../../../src/services/groups/machine/progress.ts'
import { ShardMachine, type AppliedEntry } from '../../../src/services/groups/machine/shard-machine.ts'
import type { ConsumerGroup, GroupPartition } from '../../../src/services/groups/machine/state.ts'
import { KAFKA_GROUP_LIMITS } from '../../../src/services/groups/port/kafka.ts'
import { GROUP_LIMITS } from '../../../src/services/groups/port/settings.ts'
import type { Subject } from './contract.ts'
import { GroupCommands } from './group-commands.ts'
import { kafkaMakers } from './kafka-commands.ts'
import { shardGenerators } from './shard-entries.ts'

export const GROUPS: Subject<ShardMachine, AppliedEntry> = {
  kinds: Object.keys(COMMAND_SHAPES),
  create: () => new ShardMachine(),
  generators(draw, machine) {
    const commands = new GroupCommands(draw, machine)
    const all = shardGenerators(draw, machine, {
      ...commands.makers(),
      ...kafkaMakers(draw, machine, commands),
    })
    // Most commands need a group, also in a run that has drawn no `create`.
    const orCreate = (kind: string) => () =>
      all[machine.groups().length === 0 && draw.chance(0.5) ? 'create' : kind]!()
    return Object.fromEntries(Object.keys(all).map((kind) => [kind, orCreate(kind)]))
  },
  observe: (machine, { results }) => [results, machine.nextDeadline],
  checkBounds(machine) {
    const groups = machine.groups()
    assert.equal(
      machine.partitionCount,
      sum(groups, ({ partitions }) => partitions.length),
    )
    assert.ok(sum(groups, ({ open }) => open) <= GROUP_LIMITS.openPerShard)
    for (const group of groups) checkGroup(machine, group)
  },
}

function checkGroup(machine: ShardMachine, group: ConsumerGroup): void {
  const { partitions, deliveries } = group
  const records = partitions.flatMap((each) => [...(each.records?.byOffset.values() ?? [])])
  const countOf = (wanted: string) => records.filter(({ state }) => state === wanted).length
  assert.deepEqual(
    [group.open, group.running, group.parked, group.backlogCount],
    [
      records.length,
      countOf('running'),
      countOf('parked'),
      sum(partitions, ({ backlogs }) => backlogs?.size ?? 0),
    ],
  )
  assert.ok(Number.isSafeInteger(group.lost) && group.backlogCount <= GROUP_LIMITS.backlogsPerGroup)
  for (const { state, delivery, time, attempts } of records) {
    assert.ok(state !== 'running' || machine.delivery(group, delivery), 'A running record has its delivery.')
    assert.ok(state !== 'parked' || !Number.isNaN(new Date(time).getTime()), 'A record was parked at a date.')
    assert.ok(attempts >= 0)
  }
  for (const { runs } of deliveries.values())
    assert.ok(sum(runs, ([, , count]) => count) <= GROUP_LIMITS.recordsPerDelivery)
  for (const partition of partitions) checkPartition(partition)
  // A backup must be able to read any state.
  encodeProgress(group, machine.now)
}

function checkPartition({
  group,
  next,
  start,
  owner,
  records,
  backlogs,
  cancellations,
  metadata = '',
  stagedCount,
}: GroupPartition): void {
  assert.ok(Number.isSafeInteger(next) && Number.isSafeInteger(start) && stagedCount >= 0)
  assert.ok(owner === undefined || group.members.has(owner))
  assert.ok(metadata.length <= KAFKA_GROUP_LIMITS.offsetMetadataChars)
  for (const { count } of backlogs?.values() ?? []) assert.ok(count > 0)
  if (records === undefined) return
  const open = [...records.byOffset].sort(([a], [b]) => a - b)
  assert.ok(
    group.mode === 'ordered' ||
      open.every(([offset, { state }]) => (cancellations?.has(offset) ? state === 'parked' : offset < next)),
    'The open records of a queue are below its position, or cancelled and parked.',
  )
  const { concurrencyPerKey, order } = group.config
  const limit = concurrencyPerKey ?? (order === 'key' ? 1 : Infinity)
  const counted = concurrencyPerKey !== null || group.hasPriorities ? group.partitions : [{ records }]
  const leasedKeys = counted
    .flatMap((partition) => [...(partition.records?.byOffset.values() ?? [])])
    .flatMap(({ state, key }) => (state === 'running' ? (key ?? []) : []))
  const runningOf = (key: number) => leasedKeys.filter((other) => other === key).length
  // A change may have lowered concurrencyPerKey below what is running.
  if (concurrencyPerKey === null || group.revision === 1)
    assert.ok(
      leasedKeys.every((key) => runningOf(key) <= limit),
      'A key has one running record at most, or concurrencyPerKey.',
    )
  const busyKeys = new Set(leasedKeys.filter((key) => runningOf(key) >= limit))
  const ready = open.filter(
    ([, { state, key }]) =>
      state === 'delayed' && (key === undefined || (!busyKeys.has(key) && busyKeys.add(key))),
  )
  assert.equal(records.ready.size, ready.length, 'The first delayed record of each free key is ready.')
}

function sum<Item>(items: readonly Item[], countOf: (item: Item) => number): number {
  return items.reduce((total, item) => total + countOf(item), 0)
}
