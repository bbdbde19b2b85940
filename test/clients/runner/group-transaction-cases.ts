import assert from 'node:assert/strict'
import { within } from '../../support/eventually.ts'
import { SHORT_LEASE_MS, type GroupScene } from './group-scene.ts'
import { PATIENCE_MS } from './group-worker.ts'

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
  // On a busy machine, the second worker could lose a short lease too.
  await scene.call('PATCH', '', { config: { leaseMs: PATIENCE_MS } })
  first.signal('SIGCONT')
  await first.loses('0@0')
  assert.equal(await first.produce('0@0', 'transact'), 'delivery-lost')
  assert.equal(await second.produce('0@0', 'transact'), 'stored')
  assert.deepEqual(await scene.outputs(), ['0@0'])
}

/** Whatever the handler does after a transaction that the brokers never saw, its input comes again, and costs no attempt. */
export async function unsentInput(scene: GroupScene): Promise<void> {
  await scene.createOutput()
  const ids = await scene.create(1, 3, { maxAttempts: 1, ...(scene.isQueue && { maxConcurrency: 1 }) })
  const line = await scene.line()
  const worker = scene.start('work', { urls: [line.url] })
  for (const ending of ['return', 'done', 'throw'] as const) {
    const [id] = (await worker.holds(1)) as [string]
    line.loseTransaction('request')
    assert.equal(await worker.produce(id, 'transact'), 'delivery-lost')
    worker.finish(id, ending)
  }
  await worker.warns(/No transaction has committed record 0@0/)
  for (const _ of ids) {
    const [id] = (await worker.holds(1)) as [string]
    assert.equal(await worker.produce(id, 'transact'), 'stored')
    worker.finish(id)
  }
  await scene.until(({ lag }) => lag === 0)
  assert.deepEqual(
    { outputs: await scene.outputs(), parked: await scene.parked() },
    { outputs: ids, parked: [] },
  )
}

/** The worker gives back records that are finished, and must go on with the next one. */
export async function unconfirmedInput(scene: GroupScene): Promise<void> {
  await scene.createOutput()
  const ids = await scene.create(1, 5)
  const line = await scene.line()
  const worker = scene.start('work-batch', { urls: [line.url], concurrency: 1 })
  await worker.nextBatch()
  line.loseTransaction('response')
  assert.equal(await worker.produce('0@0', 'transact'), 'delivery-lost')
  worker.tell('0@0', 'return')
  const [next] = await scene.produce([{ value: 'next' }])
  assert.equal(await worker.nextBatch(), `${next}:1`)
  assert.deepEqual(await scene.outputs(), ids)
}

/** The topic of the outputs takes no transactions, so each attempt would fail in the same way. */
export async function rejectedInput(scene: GroupScene): Promise<void> {
  await scene.create(1, 5, { maxAttempts: 1 })
  await scene.createOutput({ transactions: false })
  const worker = scene.start('work-batch', { concurrency: 1 })
  await worker.nextBatch()
  worker.tell('0@0', 'done')
  assert.equal(await worker.produce('0@1', 'transact'), 'transactions-disabled')
  worker.tell('0@1', 'return')
  await scene.until(({ parked }) => parked === (scene.isQueue ? 4 : 1))
  const [first] = await scene.parked()
  assert.equal(first?.offset, 1)
  assert.match(first.reason, /transactions-disabled/)
}

/** With manual acks, the application may never mention the record again, and finishes the later ones. */
export async function forgottenInput(scene: GroupScene): Promise<void> {
  await scene.createOutput()
  await scene.create(1, 2)
  const line = await scene.line()
  const worker = scene.start('manual', { urls: [line.url] })
  await worker.holds(2)
  line.loseTransaction('request')
  assert.equal(await worker.produce('0@0', 'transact'), 'delivery-lost')
  worker.finish('0@1', 'done')
  await within(PATIENCE_MS, () =>
    assert.ok(worker.started.slice(2).includes('0@0 1'), '0@0 did not come again.'),
  )
  assert.equal(await worker.produce('0@0', 'transact'), 'stored')
  assert.deepEqual(await scene.outputs(), ['0@0'])
}
