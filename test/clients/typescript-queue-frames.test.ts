import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LEASE_MS, scriptedGroup } from './scripted-group.ts'

const DELIVERY = { delivery: 'D', leaseMs: LEASE_MS }

test('handlers that end together share one ack, which does not wait for the others', async (t) => {
  const group = await scriptedGroup(t, 'queue', {}, 3)
  await group.records([0, 1, 2], DELIVERY)
  await group.finish(2)
  assert.deepEqual(group.sent('ack', 'delivery'), ['D'])
  assert.deepEqual(group.sent('ack', 'done'), ['0@0', '0@1'])
})

test('an explicit `done` is sent before its handler goes on', async (t) => {
  const group = await scriptedGroup(t, 'queue')
  await group.records([0, 1], DELIVERY)
  group.started[0]!.done()
  assert.deepEqual(group.sent('ack', 'done'), ['0@0'])
})

test('a delivery causes a credit frame only if the bytes run low', async (t) => {
  const group = await scriptedGroup(t, 'queue', {}, 3)
  const deliver = (offset: number, length: number) =>
    group.records([], { ...DELIVERY, records: [{ partition: 0, offset, key: 'x'.repeat(length) }] })
  await deliver(0, 1_000)
  assert.deepEqual(group.sent('credit', 'records'), [3])
  await deliver(1, 600_000)
  assert.deepEqual(group.sent('credit', 'records'), [3, 0])
})

test('after a hold, records that wait or are on their way start only if the broker says that it is over', async (t) => {
  const group = await scriptedGroup(t, 'queue', {}, 1)
  const reply = (paused?: true) =>
    group.receive({ type: 'acked', id: group.sent('ack', 'id').at(-1), lost: [], paused })
  await group.records([0, 1], DELIVERY)
  group.started[0]!.release({ delayMs: 60_000, holdGroup: true })
  await group.finish()
  await reply()
  await group.records([2], DELIVERY)
  await reply(true)
  assert.deepEqual([group.offsets(), group.sent('ack', 'released')], [[0], ['0@0', '0@1', '0@2']])
  await reply()
  await group.records([3], DELIVERY)
  await reply()
  assert.deepEqual(group.offsets(), [0, 3])
})
