import assert from 'node:assert/strict'
import { LAYOUTS } from '../../../../src/api/kafka/wire/generated/layouts.ts'
import { eventually } from '../../../support/eventually.ts'
import { client, cluster, orders } from '../support/group-cluster.ts'
import { errorName, subscription, WireMember } from './wire-member.ts'
import { test } from '../../../support/runner/tiers.ts'

let connectionCount = 0
/** Members take turns at the brokers, so most of them are not at their coordinator. */
const member = async (group: string, join?: ConstructorParameters<typeof WireMember>[2]) =>
  new WireMember(await cluster.connect(connectionCount++ % 3), group, join)

async function describe(groupId: string) {
  return (await client.call('DescribeGroups', { groups: [groupId] })).groups[0]!
}

test('members at different brokers go through a rebalance, and the old generation commits nothing afterwards', async () => {
  const first = await (await member('round')).start()
  const second = await member('round')
  const joining = second.join()
  await eventually(async () => assert.equal(await first.heartbeat(), 'REBALANCE_IN_PROGRESS'))
  assert.equal(await first.commit(3), 'NONE')
  const [led, followed] = await Promise.all([first.join(), joining])
  assert.deepEqual([led.leader, followed.leader], [first.memberId, first.memberId])
  assert.deepEqual([led.generationId, followed.generationId, followed.members], [2, 2, []])
  assert.deepEqual(
    led.members.map(({ memberId, metadata }) => [memberId, metadata]),
    [first, second].map(({ memberId }) => [memberId, subscription('orders')]),
  )
  assert.equal(await first.commit(4), 'REBALANCE_IN_PROGRESS')

  const syncing = second.sync()
  await first.sync({ [first.memberId]: 'one', [second.memberId]: 'two' })
  assert.equal(String((await syncing).assignment), 'two')
  first.generationId = 1
  assert.equal(await first.commit(5), 'ILLEGAL_GENERATION')
  assert.deepEqual(await second.offsets(), [3])
  assert.deepEqual([await second.leave(), await second.leave()], ['NONE', 'UNKNOWN_MEMBER_ID'])
  assert.equal(errorName(await second.join()), 'UNKNOWN_MEMBER_ID')
})

test('every version of JoinGroup works, with any protocol type @long', async () => {
  const join = { protocolType: 'connect', protocols: [{ name: 'eager', metadata: Buffer.from([255]) }] }
  const versions = Array.from({ length: LAYOUTS.JoinGroup.versions[1] + 1 }, (_, version) => version)
  const joins = versions.map(async (version) => (await member(`v${version}`, join)).join(version))
  for (const { errorCode, protocolName, members } of await Promise.all(joins))
    assert.deepEqual([errorCode, protocolName, [...members[0]!.metadata]], [0, 'eager', [255]])
})

test('the restart of a static member causes no rebalance, and fences its former self @long', async () => {
  const join = { groupInstanceId: 'pod-1' }
  let former = await (await member('static', join)).start('mine')
  for (const version of [9, 5]) {
    const next = await member('static', join)
    const { generationId, skipAssignment, leader } = await next.join(version)
    assert.deepEqual([generationId, skipAssignment, leader === next.memberId], [1, version > 5, version > 5])
    assert.equal(String((await next.sync()).assignment), 'mine')
    assert.deepEqual(
      [await former.heartbeat(), await former.commit(1), await next.heartbeat()],
      ['FENCED_INSTANCE_ID', 'FENCED_INSTANCE_ID', 'NONE'],
    )
    former = next
  }
})

test('offsets keep their metadata, may be anywhere, and are the positions of the topic’s group @long', async () => {
  const tool = await member('plain')
  assert.deepEqual(await tool.offsets('orders', [0, 1]), [-1, -1])
  assert.equal(await tool.commit(900, 'orders', { committedMetadata: 'é', committedLeaderEpoch: 7 }), 'NONE')
  const { groups } = await client.call('OffsetFetch', { groups: [{ groupId: 'plain', topics: null }] })
  const stored = {
    partitionIndex: 0,
    committedOffset: 900,
    committedLeaderEpoch: 7,
    metadata: 'é',
    errorCode: 0,
  }
  assert.deepEqual(groups[0]!.topics, [{ name: '', topicId: orders.kafkaId, partitions: [stored] }])
  assert.equal(await tool.commit(2), 'NONE')
  assert.deepEqual(await tool.offsets('orders', [0, 1, 0, 9]), [2, -1, -1])
  const found = await cluster.ports.groups.find({ topic: orders, name: 'plain' })
  assert.deepEqual([found!.mode, found!.positions[0]!.nextOffset], ['ordered', 2])

  assert.equal(await tool.commit(1, 'missing'), 'UNKNOWN_TOPIC_OR_PARTITION')
  assert.equal(await tool.commit(1, 'orders', { partitionIndex: 2 }), 'UNKNOWN_TOPIC_OR_PARTITION')
  assert.equal(
    await tool.commit(1, 'orders', { committedMetadata: 'x'.repeat(4_097) }),
    'OFFSET_METADATA_TOO_LARGE',
  )
  assert.deepEqual(await tool.offsets('missing'), [-1])
})

test('a queue is not taken for a group without offsets, in any version @long', async () => {
  await cluster.ports.groups.create(
    { topic: orders, name: 'jobs' },
    { mode: 'queue', config: {}, starts: [] },
  )
  const consumer = await member('jobs')
  for (const version of [1, 7])
    assert.deepEqual(await consumer.offsets('orders', [0], version), ['INCONSISTENT_GROUP_PROTOCOL'])
  assert.equal(await consumer.commit(1), 'INCONSISTENT_GROUP_PROTOCOL')
  assert.equal(errorName(await consumer.join()), 'INCONSISTENT_GROUP_PROTOCOL')
})

test('tools see each group once, and change it only while it has no members @long', async () => {
  const consumer = await (await member('managed')).start()
  await consumer.commit(1)
  const asking = [0, 1, 2].map(async (index) =>
    (await cluster.connect(index)).call('ListGroups', { statesFilter: ['stable'] }),
  )
  assert.deepEqual(
    (await Promise.all(asking))
      .flatMap(({ groups }) => groups)
      .filter(({ groupId }) => groupId === 'managed'),
    [{ groupId: 'managed', protocolType: 'consumer', groupState: 'Stable', groupType: 'classic' }],
  )
  const { protocolData, members } = await describe('managed')
  assert.deepEqual(
    [protocolData, members[0]!.clientId, String(members[0]!.memberAssignment)],
    ['range', 'test', 'all'],
  )

  const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0 }] }]
  const deleteOffset = async () =>
    errorName((await client.call('OffsetDelete', { groupId: 'managed', topics })).topics[0]!.partitions[0]!)
  const deleteGroup = async () =>
    errorName((await client.call('DeleteGroups', { groupsNames: ['managed'] })).results[0]!)
  assert.deepEqual(
    [await new WireMember(client, 'managed').commit(0), await deleteOffset(), await deleteGroup()],
    ['UNKNOWN_MEMBER_ID', 'GROUP_SUBSCRIBED_TO_TOPIC', 'NON_EMPTY_GROUP'],
  )
  await consumer.leave()
  assert.equal((await describe('managed')).groupState, 'Empty')
  assert.deepEqual([await deleteOffset(), await consumer.offsets()], ['NONE', [-1]])
  assert.deepEqual([await deleteGroup(), await deleteGroup()], ['NONE', 'GROUP_ID_NOT_FOUND'])
  for (const version of [5, 6]) {
    const { groups } = await client.call('DescribeGroups', { groups: ['managed'] }, version)
    assert.equal(groups[0]!.groupState, 'Dead')
  }
})

test('FindCoordinator names a broker for every type of key', async () => {
  const ports = cluster.brokers.map(({ kafkaPort }) => kafkaPort)
  for (const keyType of [0, 1, 2]) {
    const { coordinators } = await client.call('FindCoordinator', { keyType, coordinatorKeys: ['a', 'b'] })
    assert.deepEqual(
      coordinators.map(({ errorCode, port }) => [errorCode, ports.includes(port)]),
      [
        [0, true],
        [0, true],
      ],
    )
  }
  assert.ok(ports.includes((await client.call('FindCoordinator', { key: 'a' }, 0)).port))
  assert.equal(
    errorName(await client.call('FindCoordinator', { key: 'a', keyType: 9 }, 3)),
    'INVALID_REQUEST',
  )
})

test('requests beyond the limits are rejected, and a repeated name is answered once @long', async () => {
  const joinError = async (group: string, join = {}) => errorName(await (await member(group, join)).join())
  assert.equal(await joinError(''), 'INVALID_GROUP_ID')
  assert.equal((await client.call('JoinGroup', { groupId: '' })).protocolName, null)
  assert.equal(await joinError('é'.repeat(128)), 'INVALID_GROUP_ID')
  assert.equal(await joinError('g', { sessionTimeoutMs: 10 }), 'INVALID_SESSION_TIMEOUT')
  assert.equal(await joinError('g', { protocols: [] }), 'INCONSISTENT_GROUP_PROTOCOL')
  assert.equal(
    await joinError('g', { protocols: [{ metadata: Buffer.alloc(1_000_000) }] }),
    'INVALID_REQUEST',
  )
  assert.equal(await joinError('g', { groupInstanceId: 'i'.repeat(600) }), 'INVALID_REQUEST')
  const { groups } = await client.call('DescribeGroups', { groups: Array<string>(50_000).fill('g') })
  assert.deepEqual(groups.map(errorName), ['GROUP_ID_NOT_FOUND'])
})
