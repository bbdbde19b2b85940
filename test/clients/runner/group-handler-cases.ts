/** The group cases about what a handler can say and do. */
import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import { SHORT_LEASE_MS, type GroupScene } from './group-scene.ts'

const HOUR_MS = 3_600_000

export async function loop(scene: GroupScene): Promise<void> {
  await scene.create(1, 3)
  const first = scene.start('loop')
  await first.holds(1)
  first.finish('0@0')
  await first.holds(1)
  first.finish('0@1', 'throw')
  await first.ends('error')
  assert.equal((await scene.status()).lag, 2)
  const second = scene.start('loop')
  second.finishAll()
  await scene.until(({ lag }) => lag === 0)
  assert.deepEqual(second.started.toSorted(), ['0@1 2', '0@2 1'])
  await scene.call('POST', '/seek', { to: 'earliest' })
  await scene.until(({ lag }) => lag === 0 && second.started.length === 5)
  second.stop()
  await second.ends()
}

export async function manual(scene: GroupScene): Promise<void> {
  await scene.create(2, 1)
  const worker = scene.start('manual')
  for (const ending of ['release', 'fail', 'done'] as const) {
    await worker.holds(2)
    worker.finish('0@0', ending)
  }
  await scene.until(({ lag }) => lag === 1)
  assert.deepEqual(worker.started.toSorted(), ['0@0 1', '0@0 1', '0@0 2', '1@0 1'])
}

export async function collect(scene: GroupScene): Promise<void> {
  const ids = await scene.create(1, 100, { leaseMs: SHORT_LEASE_MS })
  const worker = scene.start('manual')
  await worker.holds(100)
  await worker.warns(/0@0.*batches/i)
  for (const id of ids.toReversed()) if (id !== '0@40') worker.finish(id, 'done')
  await scene.until(({ lag }) => lag === (scene.isQueue ? 1 : 60))
  worker.finish('0@40', 'done')
  await scene.until(({ lag }) => lag === 0)
  assert.equal(worker.started.length, 100)
}

export async function poison(scene: GroupScene): Promise<void> {
  await scene.create(1, 4, { maxAttempts: 3 })
  const worker = scene.start('work')
  worker.finishAll((id) => (id === '0@1' ? 'throw' : 'return'))
  await scene.until(({ lag, parked }) => lag === 0 && parked === 1)
  const started = scene.isQueue ? worker.started.toSorted() : worker.started
  assert.deepEqual(started, ['0@0 1', '0@1 1', '0@1 2', '0@1 3', '0@2 1', '0@3 1'])
  assert.match((await scene.parked())[0]!.reason, /boom/)
  await worker.warns(/0@1.*boom/)
}

export async function permanent(scene: GroupScene): Promise<void> {
  const ids = await scene.create(1, 3)
  scene.start('work').finishAll((id) => (id === '0@0' ? 'park' : id === '0@1' ? 'throw permanent' : 'return'))
  await scene.handledOnce(ids)
  assert.deepEqual(
    (await scene.parked()).map(({ offset, reason }) => [offset, /boom/.test(reason)]),
    [
      [0, true],
      [1, true],
    ],
  )
}

export async function reasons(scene: GroupScene): Promise<void> {
  const expected = {
    cause: /outer.*boom/,
    several: /boom.*bang/,
    empty: /BoomError/i,
    odd: /boom/,
    null: /null|nil|None/i,
  }
  const kinds = Object.keys(expected)
  const endings = [
    ...kinds.map((kind) => `throw ${kind}` as const),
    'report cause',
    'report several',
  ] as const
  const patterns = [...Object.values(expected), expected.cause, expected.several]
  await scene.create(1, endings.length, { maxAttempts: 1 })
  scene.start('work').finishAll((id) => endings[Number(id.slice(2))])
  await scene.until(({ parked }) => parked === endings.length)
  for (const { offset, reason } of await scene.parked()) assert.match(reason, patterns[offset]!)
}

export async function postpone(scene: GroupScene): Promise<void> {
  await scene.create(3, 1, { maxAttempts: 2 })
  const worker = scene.start('work')
  await worker.holds(3)
  worker.finish('0@0', `release ${HOUR_MS}`)
  worker.finish('1@0', `fail ${HOUR_MS}`)
  // The other two would have come again by now, if their delays were ignored.
  for (const ending of ['release 0', 'release', 'release 500', 'return'] as const) {
    assert.deepEqual(await worker.holds(1), ['2@0'])
    worker.finish('2@0', ending)
  }
  await scene.until(({ lag }) => lag === 2)
  assert.deepEqual(worker.started.toSorted(), ['0@0 1', '1@0 1', '2@0 1', '2@0 1', '2@0 1', '2@0 1'])
}

export async function timeLimit(scene: GroupScene): Promise<void> {
  await scene.create(1, 2, { timeoutMs: 2_000, maxAttempts: 1 })
  const worker = scene.start('work', { concurrency: 1 })
  // The first handler never ends, and the second one needs its place.
  worker.finishAll((id) => (id === '0@0' ? undefined : 'return'))
  await worker.loses('0@0')
  await worker.warns(/0@0.*time limit/)
  await scene.until(({ lag, parked }) => lag === 0 && parked === 1)
  assert.match((await scene.parked())[0]!.reason, /time limit.*2000/)
  assert.deepEqual(worker.started, ['0@0 1', '0@1 1'])
  worker.stop()
  await worker.ends()
}

export async function batches(scene: GroupScene): Promise<void> {
  await scene.createOutput()
  await scene.create(1, 12)
  const worker = scene.start('work-batch', { concurrency: 1 })
  assert.equal(await worker.nextBatch(), '0@0:1 0@1:1 0@2:1 0@3:1 0@4:1')
  // Outputs are only stored once if they come in the order of their records.
  assert.equal(await worker.produce('0@1'), scene.isQueue ? 'stored' : 'refused')
  worker.tell('0@0', 'return')
  assert.equal(await worker.nextBatch(), '0@5:1 0@6:1 0@7:1 0@8:1 0@9:1')
  await scene.until(({ lag }) => lag === 7)
  worker.tell('0@7', 'park')
  worker.tell('0@5', 'return')
  // In ordered mode, the failure has ended the rest of the batch.
  const rest = scene.isQueue ? ['0@10', '0@11'] : ['0@8', '0@9', '0@10', '0@11']
  assert.equal(await worker.nextBatch(), rest.map((id) => `${id}:1`).join(' '))
  worker.tell(rest[0]!, 'done')
  worker.tell(rest[0]!, 'throw')
  assert.equal(await worker.nextBatch(), `${rest[1]}:2`)
  worker.tell(rest[1]!, 'return')
  if (!scene.isQueue) {
    assert.equal(await worker.nextBatch(), '0@10:1 0@11:1')
    worker.tell('0@10', 'return')
  }
  await scene.until(({ lag, parked }) => lag === 0 && parked === 1)
}

export async function failedBatch(scene: GroupScene): Promise<void> {
  await scene.create(1, 3, { retryMs: 0 })
  const worker = scene.start('work-batch', { concurrency: 1 })
  assert.equal(await worker.nextBatch(), '0@0:1 0@1:1 0@2:1')
  worker.tell('0@0', 'throw')
  assert.equal(await worker.nextBatch(), '0@0:2')
}

export async function batchLoop(scene: GroupScene): Promise<void> {
  await scene.create(1, 7)
  const worker = scene.start('loop-batch')
  assert.equal(await worker.nextBatch(), '0@0:1 0@1:1 0@2:1 0@3:1 0@4:1')
  assert.equal((await scene.status()).lag, 7)
  worker.tell('0@0', 'return')
  assert.equal(await worker.nextBatch(), '0@5:1 0@6:1')
  worker.tell('0@5', 'done')
  worker.tell('0@5', 'throw')
  await worker.ends('error')
  assert.equal((await scene.status()).lag, 1)
  assert.equal(await scene.start('loop-batch').nextBatch(), '0@6:2')
}

export async function limits(scene: GroupScene): Promise<void> {
  const ids = await scene.create(1, 12, { maxConcurrency: 3 })
  const workers = [scene.start('work'), scene.start('work')]
  const runningCount = (): number => workers.flatMap(({ running }) => [...running]).length
  await scene.until(() => runningCount() >= 3)
  await delay(1_000)
  assert.equal(runningCount(), 3)
  await scene.call('PATCH', '', { config: { maxConcurrency: null, ratePerSecond: 3 } })
  for (const worker of workers) worker.finishAll()
  await scene.handledOnce(ids)
}

export async function combinedAcks(scene: GroupScene): Promise<void> {
  const ids = await scene.create(1, 41)
  const line = await scene.line()
  const worker = scene.start('work', { urls: [line.url], concurrency: ids.length })
  await worker.holds(ids.length)
  // The jobs then end within one round trip, however slow the worker is.
  line.holdReplies()
  for (const id of ids.slice(0, 30)) worker.finish(id)
  await scene.until(({ lag }) => lag === 11 && line.ackCount() > 0)
  assert.ok(line.ackCount() <= 15, `30 jobs took ${line.ackCount()} acks.`)
  for (const id of ids.slice(30, 40)) worker.finish(id)
  line.cut()
  worker.stop()
  worker.finishAll()
  line.repair()
  await worker.ends()
  await scene.handledOnce(ids)
}

export async function keyOrder(scene: GroupScene): Promise<void> {
  await scene.create(1, 0, { order: 'key' })
  await scene.produce(['a', 'a', 'b', 'a'].map((key) => ({ key, text: key })))
  const worker = scene.start('work')
  assert.deepEqual(await worker.holds(2), ['0@0', '0@2'])
  worker.finish('0@0', 'throw')
  assert.deepEqual(await worker.holds(2), ['0@0', '0@2'])
  worker.finishAll()
  await scene.until(({ lag }) => lag === 0)
  assert.deepEqual(worker.started.slice(2), ['0@0 2', '0@1 1', '0@3 1'])
}

export async function slowPartition(scene: GroupScene): Promise<void> {
  await scene.create(2, 0)
  // More bytes than a worker buffers.
  for (let round = 0; round < 20; round++)
    await scene.produce(Array.from({ length: 10 }, () => ({ partition: 0, text: 'x'.repeat(60_000) })))
  const worker = scene.start('work')
  await worker.holds(1)
  await scene.until(({ members }) => members[0]!.running >= 140)
  await scene.produce(Array.from({ length: 60 }, () => ({ partition: 1, text: 'quick' })))
  worker.finishAll((id) => (id === '0@0' ? undefined : 'return'))
  await scene.until(({ lag }) => lag === 200)
  // The worker has not buffered the whole partition. The count is as of a heartbeat, so it can still include the quick records.
  await scene.until(({ members }) => members[0]!.running < 200)
  worker.finish('0@0')
  await scene.until(({ lag }) => lag === 0)
  assert.equal(worker.started.length, 260)
}
