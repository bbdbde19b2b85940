import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { within } from '../../../../support/eventually.ts'
import { startLocalBroker } from '../../../../support/local-broker.ts'
import { test } from '../../../../support/runner/tiers.ts'
import { PATIENCE_MS } from './group-clients.ts'
import { GroupScene } from './group-scene.ts'

/** Joins a queue, and notes for each ack whether it may be deferred. Acks reach the coordinator only after `gate`. */
async function worker(t: TestContext, { records, credit }: { records: number; credit: number }) {
  const { publicUrl, ports } = await startLocalBroker(t)
  const acks = { mayWait: [] as boolean[], gate: Promise.resolve<unknown>(undefined) }
  const settle = ports.groups.settle.bind(ports.groups)
  ports.groups.settle = async (ref, settlement) => {
    acks.mayWait.push(settlement.idleUntil !== undefined)
    await acks.gate
    return settle(ref, settlement)
  }
  const scene = await GroupScene.create(publicUrl, { mode: 'queue', records }, t)
  return { scene, client: await scene.join({ credit }), acks }
}

test('with credit left, only the ack of the last record waits @long', async (t) => {
  const { client, acks } = await worker(t, { records: 2, credit: 10 })
  for (const { id } of await client.received(2)) await client.ack({ done: [id] })
  assert.deepEqual(acks.mayWait, [false, true])
})

test('acks stop waiting if the next job comes only after `acked` @long', async (t) => {
  const { scene, client, acks } = await worker(t, { records: 1, credit: 10 })
  for (const offset of [0, 1, 2]) {
    await client.received(offset + 1)
    await client.ack({ done: [`0@${offset}`] })
    await scene.produce(1)
  }
  assert.deepEqual(acks.mayWait, [true, false, false])
})

test('no ack waits if the worker grants credit only after `acked` @long', async (t) => {
  const { client, acks } = await worker(t, { records: 3, credit: 1 })
  for (const offset of [0, 1, 2]) {
    await client.received(offset + 1)
    await client.ack({ done: [`0@${offset}`] })
    client.grant(1)
  }
  assert.deepEqual(acks.mayWait, [false, false, false])
})

test('acks wait once credit has overtaken one, until the worker awaits one @long', async (t) => {
  const { client, acks } = await worker(t, { records: 4, credit: 1 })
  for (const [offset, awaits] of [false, true, false, true].entries()) {
    await client.received(offset + 1)
    if (!awaits) acks.gate = client.received(offset + 2)
    const acking = client.ack({ done: [`0@${offset}`] })
    await (awaits ? acking : within(PATIENCE_MS, () => assert.equal(acks.mayWait.length, offset + 1)))
    client.grant(1)
    await acking
  }
  assert.deepEqual(acks.mayWait, [false, true, false, false])
})
