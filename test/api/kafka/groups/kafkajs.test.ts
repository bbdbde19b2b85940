import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { eventually } from '../../../support/eventually.ts'
import { cluster } from '../support/group-cluster.ts'
import { test } from '../../../support/runner/tiers.ts'

async function produce(topic: string, partition: number, values: readonly string[]): Promise<void> {
  for (const value of values) {
    const url = `${cluster.url}/v1/topics/${topic}/records?partition=${partition}`
    const response = await fetch(url, {
      method: 'POST',
      body: value,
      headers: { 'content-type': 'text/plain' },
    })
    assert.ok(response.ok, await response.text())
  }
}

async function startConsumer(t: TestContext, groupId: string, topic: string) {
  const options = { groupId, heartbeatInterval: 100, maxWaitTimeInMs: 50 }
  const consumer = cluster.kafka().consumer(options)
  const seen = { values: [] as string[], partitions: [] as number[], consumer }
  consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => {
    seen.partitions = payload.memberAssignment[topic] ?? []
  })
  t.after(() => consumer.disconnect())
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message }) => void seen.values.push(String(message.value)) })
  return seen
}

test('two kafkajs consumers share a topic, and one continues where the other has stopped @long', async (t) => {
  const topic = await cluster.topic('shared', 2)
  const first = await startConsumer(t, 'billing', 'shared')
  const second = await startConsumer(t, 'billing', 'shared')
  await eventually(() => assert.deepEqual([...first.partitions, ...second.partitions].sort(), [0, 1]))
  await produce('shared', first.partitions[0]!, ['a', 'b'])
  await produce('shared', second.partitions[0]!, ['c'])
  await eventually(async () =>
    assert.equal((await cluster.ports.groups.describe({ topic, name: 'billing' })).lag, 0),
  )
  await eventually(() => assert.deepEqual([first.values, second.values], [['a', 'b'], ['c']]))

  await second.consumer.disconnect()
  await produce('shared', second.partitions[0]!, ['d'])
  await eventually(() => assert.deepEqual(first.values, ['a', 'b', 'd']))
})

test('the admin client of kafkajs lists, describes and deletes a group @long', async (t) => {
  await cluster.topic('managed')
  await produce('managed', 0, ['a', 'b'])
  const admin = cluster.kafka().admin()
  t.after(() => admin.disconnect())
  const id = 'my group/1'
  const offset = async () =>
    (await admin.fetchOffsets({ groupId: id, topics: ['managed'] }))[0]!.partitions[0]!.offset
  const { consumer } = await startConsumer(t, id, 'managed')
  await eventually(async () => assert.equal(await offset(), '2'))

  const listed = (await admin.listGroups()).groups.filter(({ groupId }) => groupId === id)
  assert.deepEqual(listed, [{ groupId: id, protocolType: 'consumer' }])
  const [described] = (await admin.describeGroups([id])).groups
  assert.deepEqual([described!.state, described!.members.length], ['Stable', 1])

  await consumer.disconnect()
  await admin.deleteGroups([id])
  assert.equal(await offset(), '-1')
})
