import assert from 'node:assert/strict'
import type { ShardCommand, Lease, ResultOf } from '../../../../src/services/groups/machine/commands.ts'
import { ShardMachine } from '../../../../src/services/groups/machine/shard-machine.ts'
import { GROUP_LIMITS } from '../../../../src/services/groups/port/settings.ts'
import { upTo } from '../../../support/lists.ts'
import { createCommand, entryOf, errorOf, LEASE_MS, rowTexts, TestGroup } from './test-shard.ts'
import { test } from '../../../support/runner/tiers.ts'

const FLOOD = 100_000
const logs = [{ partition: 0, start: 0, end: 1e9 }]

function flood(
  machine: ShardMachine,
  count: number,
  command: (index: number) => ShardCommand,
): readonly ResultOf[] {
  return machine.apply(entryOf(upTo(count).map(command))).results
}

function lease(group: number, request: string | number, limit: number): ShardCommand {
  return { kind: 'lease', group, request: String(request), limit, logs }
}

test('group names are bounded by topic and by shard, and a command writes only the rows of its group @long', () => {
  const machine = new ShardMachine()
  const results = flood(machine, FLOOD, (index) => createCommand(`g${index}`, { topicId: `t${index >> 11}` }))
  assert.equal(errorOf(results.at(-1)!), 'too-many-groups')
  assert.equal(machine.groups('t0').length, GROUP_LIMITS.groupsPerTopic)
  assert.equal(machine.groups().length, GROUP_LIMITS.groupsPerShard)
  assert.equal(machine.nextDeadline, undefined)
  assert.ok(rowTexts(machine.takeRows()).join('').length < 400 * GROUP_LIMITS.groupsPerShard)
  machine.apply(entryOf([lease(1, 'a', 10)]))
  assert.equal(machine.takeRows().length, 3)

  flood(machine, GROUP_LIMITS.groupsPerShard, (index) => ({ kind: 'delete', group: index + 1 }))
  assert.ok(rowTexts(machine.allRows()).join('').length < 2_000)
})

test('groups of wide topics are bounded by their positions @long', () => {
  const machine = new ShardMachine()
  flood(machine, 300, (index) => createCommand(`g${index}`, { partitions: 1_000 }))
  assert.equal(machine.groups().length * 1_000, GROUP_LIMITS.partitionsPerShard)
  flood(machine, 1, () => createCommand('small', { partitions: GROUP_LIMITS.partitionsOfSmallGroup }))
  assert.equal(machine.groups().at(-1)!.name, 'small')
})

test('positions stay bounded when topics grow, and a small group can still follow its topic @long', () => {
  const machine = new ShardMachine()
  flood(machine, 500, (index) => createCommand(`g${index}`))
  const results = flood(machine, 500, (index) => ({ kind: 'grow', group: index + 1, partitions: 1_000 }))
  const wide = {
    kind: 'lease',
    group: 500,
    request: 'a',
    limit: 1,
    logs: [{ partition: 999, start: 0, end: 1 }],
  } as const
  assert.deepEqual([results.at(-1)!, ...flood(machine, 1, () => wide)].map(errorOf), [
    'too-many-groups',
    'too-many-groups',
  ])
  assert.ok(machine.partitionCount <= GROUP_LIMITS.grownPartitionsPerShard)
  flood(machine, 1, () => ({ kind: 'grow', group: 500, partitions: GROUP_LIMITS.partitionsOfSmallGroup }))
  assert.equal(machine.group(500)!.partitions.length, GROUP_LIMITS.partitionsOfSmallGroup)
})

test('members and their former instances are bounded @long', () => {
  const machine = new ShardMachine()
  machine.apply(entryOf([createCommand('g', { partitions: 4 })]))
  const results = flood(machine, FLOOD, (index) => ({
    kind: 'join',
    group: 1,
    member: `m${index % 10_000}`,
    instance: `i${index}`,
  }))
  assert.equal(errorOf(results.at(-1)!), 'too-many-members')
  assert.equal(machine.group(1)!.members.size, GROUP_LIMITS.membersPerGroup)
  assert.equal(machine.group(1)!.members.get('m0')!.former.length, 4)
})

test('a worker that never settles stops at maxOpen, and its deliveries vanish with their leases @long', () => {
  const machine = new ShardMachine()
  machine.apply(entryOf([createCommand('g', { mode: 'queue' })]))
  const group = machine.group(1)!
  assert.deepEqual(flood(machine, 20_000, (index) => lease(1, index, 1)).at(-1), { why: 'open-full' })
  assert.equal(group.deliveries.size, group.config.maxOpen)
  machine.apply(entryOf([{ kind: 'tick' }], LEASE_MS))
  assert.deepEqual(
    [group.deliveries.size, group.open, machine.nextDeadline],
    [0, group.config.maxOpen, undefined],
  )
})

test('large backlogs leave room for other groups, up to the limit of the shard @long', () => {
  const machine = new ShardMachine()
  flood(machine, 300, (index) => createCommand(`g${index}`, { mode: 'queue', config: { maxOpen: 100_000 } }))
  flood(machine, 200, (index) => lease(1 + (index % 2), index, 1_000))
  assert.equal(machine.blockedBy(machine.group(1)!), 'shard')
  assert.equal(machine.availability(machine.group(1)!, logs, 0).retryAt, 1_000)
  const [third] = flood(machine, 298, (index) => lease(3 + index, 'a', 1_000))
  assert.deepEqual((third as Lease).runs, [[0, 0, 100]])
  assert.equal(
    machine.groups().reduce((sum, { open }) => sum + open, 0),
    GROUP_LIMITS.openPerShard,
  )
})

for (const mode of ['queue', 'ordered'] as const)
  test(`acks of records that were never leased change nothing, even with a forged token (${mode})`, () => {
    const group = new TestGroup(mode, [9])
    const real = group.lease(1)
    const ack = [
      [0, 1, 500],
      [7, 0, 500],
    ] as const
    for (const runs of [real.runs, ack]) {
      assert.equal(group.settle({ ...real, runs }, { ack }).lost.length, 1_000)
      assert.equal(group.shard.last.changed.size, 0)
    }
  })
