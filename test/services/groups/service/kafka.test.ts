import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { isKafkaRejection, type ClassicJoin } from '../../../../src/services/groups/port/kafka.ts'
import { groupScene } from './scene.ts'
import { test } from '../../../support/runner/tiers.ts'

const SESSION_MS = 6_000
/** Version 0 of a consumer's assignment: partition 0 of 'orders'. */
const ASSIGNMENT = Buffer.from('\0\0\0\0\0\x01\0\x06orders\0\0\0\x01\0\0\0\0').toString('base64')

/** The member 'a' is alone in the Kafka group of the scene, at a broker that does not coordinate it. */
async function kafkaScene(t: TestContext, more: Partial<ClassicJoin> = {}) {
  const scene = await groupScene(t, { mode: 'ordered' })
  const { cluster, ref, topic } = scene
  const kafka = cluster.ports(scene.gateway).kafkaGroups
  const leaving = new AbortController()
  const wait = { signal: leaving.signal, pay() {} }
  const profile = {
    clientId: '',
    clientHost: '',
    sessionMs: SESSION_MS,
    rebalanceMs: 600_000,
    mayCreate: true,
  }
  const consumer = { protocolType: 'consumer', protocols: [['range', '']], topicIds: [topic.id] } as const
  const join = (member: string, isNew = true, own = {}) =>
    kafka.join(ref, { ...profile, ...consumer, member, isNew, ...own }, wait)
  const claim = { member: 'a', generation: 1 }
  await cluster.finish(join('a', true, more))
  await cluster.finish(kafka.sync(ref, { ...claim, assignments: [['a', ASSIGNMENT]] }, wait))
  return {
    ...scene,
    kafka,
    join,
    leaving,
    heartbeat: () => cluster.finish(kafka.heartbeat(ref, claim)),
    commit: (offset: number) =>
      cluster.finish(
        kafka.commit(ref, {
          ...claim,
          mayCreate: true,
          topics: [{ topic, offsets: [{ partition: 0, offset }] }],
        }),
      ),
    members: () => [...scene.shard().machine.kafka.groups.get(ref.name)!.members.keys()],
  }
}

for (const fault of ['kill', 'isolate'] as const)
  test(`losing the coordinator causes no rebalance, and loses no offset (${fault}) @long`, async (t) => {
    const { cluster, kafka, ref, coordinator, heartbeat, commit } = await kafkaScene(t)
    await commit(4)
    await cluster.pass(SESSION_MS - 1_000)
    const lost = coordinator()
    await cluster[fault](lost)
    await cluster.pass(4_000)
    assert.deepEqual(await heartbeat(), {})
    const fetched = await cluster.finish(kafka.offsets(ref, undefined))
    assert.equal(!isKafkaRejection(fetched) && fetched.topics[0]!.offsets[0]!.offset, 4)
    if (fault === 'isolate')
      await assert.rejects(cluster.finish(cluster.ports(lost).kafkaGroups.offsets(ref, undefined)))
  })

test('a join waits through a failover and for minutes, while its session is far shorter @long', async (t) => {
  const { cluster, coordinator, join, members } = await kafkaScene(t, { sessionMs: 600_000 })
  const joining = join('b')
  await cluster.until(() => assert.deepEqual(members(), ['a', 'b']))
  await cluster.kill(coordinator())
  await cluster.pass(120_000)
  const answers = await cluster.finish(Promise.all([join('a', false), joining]))
  assert.deepEqual(
    answers.map((answer) => !isKafkaRejection(answer) && answer.generation),
    [2, 2],
  )
})

test('a member stays while it sends heartbeats, and goes when it falls silent or its waiting client leaves @long', async (t) => {
  const { cluster, join, leaving, heartbeat, members } = await kafkaScene(t)
  const joining = assert.rejects(join('b'), /gone/)
  await cluster.until(() => assert.deepEqual(members(), ['a', 'b']))
  leaving.abort(new Error('gone'))
  await cluster.finish(joining)
  for (let beat = 0; beat < 2; beat++) {
    await cluster.pass(SESSION_MS - 1_000)
    assert.deepEqual(await heartbeat(), { rejected: 'REBALANCE_IN_PROGRESS' })
  }
  assert.deepEqual(members(), ['a'])
  await cluster.pass(SESSION_MS + 1_000)
  assert.deepEqual(await heartbeat(), { rejected: 'UNKNOWN_MEMBER_ID' })
})

test('the status shows Kafka’s members, and allows for the time between their commits @long', async (t) => {
  const scene = await kafkaScene(t, { sessionMs: 600_000 })
  const { cluster, describe } = scene
  await scene.produce('abc')
  assert.equal((await scene.fetch()).why, 'owned-by-members')
  await describe()
  await cluster.pass(30_000)
  const { members, partitions, lag, verdict } = await describe()
  assert.deepEqual([members[0]!.member, members[0]!.partitions, partitions[0]!.owner], ['a', [0], 'a'])
  assert.deepEqual([lag, verdict.state], [3, 'working'])
  await cluster.pass(70_000)
  assert.match((await describe()).verdict.message, /have not committed an offset lately/)
  await scene.commit(2)
  await cluster.finish(scene.groups().removeMember(scene.ref, 'a'))
  assert.deepEqual(await scene.heartbeat(), { rejected: 'UNKNOWN_MEMBER_ID' })
  assert.deepEqual(
    (await scene.fetch()).records.map(({ record }) => String(record.value)),
    ['c'],
  )
})
