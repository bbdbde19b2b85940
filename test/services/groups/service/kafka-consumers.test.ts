import assert from 'node:assert/strict'
import { CONSUMER_LIMITS } from '../../../../src/services/groups/port/kafka-consumers.ts'
import { isKafkaRejection } from '../../../../src/services/groups/port/kafka.ts'
import { groupScene } from './scene.ts'
import { test } from '../../../support/runner/tiers.ts'

test('a killed coordinator causes no rebalance, and only the session of a silent member ends @long', async (t) => {
  const { cluster, topic, ref, gateway, third, coordinator, describe } = await groupScene(t, {
    mode: 'ordered',
    partitions: 2,
  })
  const port = (at = gateway) => cluster.services(at).kafkaConsumers
  await cluster.finish(port().configure(ref, { 'consumer.session.timeout.ms': '12000' }))
  const profile = { clientId: 'c', clientHost: 'h', topicNames: [topic.name], rebalanceMs: 60_000 }
  const states = new Map<
    string,
    { epoch: number; assignment: readonly { topicId: string; partitions: readonly number[] }[] }
  >()
  const beat = async (member: string, at = gateway) => {
    const { epoch = 0, assignment: owned = [] } = states.get(member) ?? {}
    const fields = { protocol: 'consumer', member, epoch, profile, owned, mayCreate: true } as const
    const state = await cluster.finish(port(at).heartbeat(ref, fields, [topic]))
    if (isKafkaRejection(state)) return state.rejected
    states.set(member, state)
    return `${state.epoch}: ${state.assignment[0]?.partitions.join()}`
  }
  for (const member of ['x', 'y', 'x', 'x']) await beat(member)
  const before = [await beat('x'), await beat('y')]
  assert.deepEqual(
    before.map((each) => each.slice(-2)),
    [' 0', ' 1'],
  )

  await cluster.pass(10_000)
  await cluster.kill(coordinator())
  await cluster.pass(8_000)
  assert.deepEqual([await beat('x', third), await beat('y')], before)
  // The group's own lease of 5 s does not apply to these members.
  await cluster.pass(11_000)
  assert.equal(await beat('x'), before[0])
  await cluster.pass(2_000)
  assert.deepEqual([await beat('y'), (await beat('x')).slice(-4)], ['UNKNOWN_MEMBER_ID', ' 0,1'])
  const { members } = await describe()
  assert.deepEqual(
    members.map(({ member, heardMs }) => [member, heardMs < 1_000]),
    [['kafka:x', true]],
  )
})

test('a topic does not grow beyond the partitions that a group with members may have', async (t) => {
  const { cluster, topic, ref, gateway } = await groupScene(t, { mode: 'ordered' })
  const { groups, kafkaConsumers } = cluster.services(gateway)
  const grow = (partitions: number) =>
    groups.withRoom(topic, partitions, { group: 'test', caller: '', isAdmin: true }, async () => topic)
  const { partitionsPerGroup } = CONSUMER_LIMITS
  await cluster.finish(grow(partitionsPerGroup + 1))
  const profile = { clientId: 'c', clientHost: 'h', topicNames: [topic.name], rebalanceMs: 60_000 }
  const fields = { protocol: 'consumer', member: 'x', epoch: 0, profile, owned: [], mayCreate: true } as const
  await cluster.finish(kafkaConsumers.heartbeat(ref, fields, [topic]))
  assert.match((await cluster.refused(grow(partitionsPerGroup + 1), 'too-many-groups')).message, /KIP-848/)
  await cluster.finish(grow(partitionsPerGroup))
})
