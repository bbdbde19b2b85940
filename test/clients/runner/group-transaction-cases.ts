import assert from 'node:assert/strict'
import { SHORT_LEASE_MS, type GroupScene } from './group-scene.ts'

export async function ackedInput(scene: GroupScene): Promise<void> {
  await scene.createOutput()
  const ids = await scene.create(1, 5)
  const line = await scene.line()
  const worker = scene.start('work-batch', { urls: [line.url], concurrency: 1 })
  assert.equal(await worker.nextBatch(), ids.map((id) => `${id}:1`).join(' '))
  if (!scene.isQueue) assert.equal(await worker.produce('0@1', 'transact'), 'refused')

  // The reconnect gives an ordered partition a new fence. The ack of 0@0 shows that the worker has it.
  line.cut()
  line.repair()
  worker.tell('0@0', 'done')
  await scene.until(({ lag }) => lag === 4)
  assert.equal(await worker.produce('0@1', 'transact'), 'stored')
  assert.equal((await scene.status()).lag, 0)
  assert.equal(await worker.produce('0@1', 'transact'), 'refused')

  worker.tell('0@1', 'throw')
  const [next] = await scene.produce([{ value: 'next' }])
  assert.equal(await worker.nextBatch(), `${next}:1`)
  assert.deepEqual({ outputs: await scene.outputs(), lost: worker.lost }, { outputs: ids.slice(1), lost: [] })
}

export async function lostInput(scene: GroupScene): Promise<void> {
  await scene.createOutput()
  await scene.create(1, 1, { leaseMs: SHORT_LEASE_MS })
  const first = scene.start('work')
  await first.holds(1)
  first.signal('SIGSTOP')
  const second = scene.start('work')
  await second.holds(1)
  first.signal('SIGCONT')
  await first.loses('0@0')
  assert.equal(await first.produce('0@0', 'transact'), 'delivery-lost')
  assert.equal(await second.produce('0@0', 'transact'), 'stored')
  assert.deepEqual(await scene.outputs(), ['0@0'])
}
