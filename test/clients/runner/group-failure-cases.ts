/** The group cases about leases, and about workers and brokers that fail. */
import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import { within } from '../../support/eventually.ts'
import type { ConformanceCluster } from './conformance-cluster.ts'
import { SHORT_LEASE_MS, type GroupCase, type GroupScene } from './group-scene.ts'
import { PATIENCE_MS } from './group-worker.ts'

export async function extend(scene: GroupScene): Promise<void> {
  const ids = await scene.create(1, 2, { leaseMs: SHORT_LEASE_MS })
  const worker = scene.start('loop')
  await worker.holds(1)
  worker.stop()
  await delay(SHORT_LEASE_MS * 1.2)
  const { open, members: joined } = await scene.status()
  assert.equal(scene.isQueue ? open : joined.length, 1)
  worker.finish('0@0')
  await worker.ends()
  assert.equal((await scene.status()).lag, 1)
  scene.start('loop').finishAll()
  await scene.handledOnce(ids)
}

export async function frozen(scene: GroupScene): Promise<void> {
  await scene.createOutput()
  await scene.create(2, 1, { leaseMs: SHORT_LEASE_MS })
  const first = scene.start('work')
  await first.holds(2)
  assert.deepEqual([await first.produce('0@0'), await first.produce('0@0')], ['stored', 'refused'])
  first.signal('SIGSTOP')
  const second = scene.start('work')
  await second.holds(2)
  assert.deepEqual([await second.produce('0@0'), await second.produce('1@0')], ['duplicate', 'stored'])
  first.signal('SIGCONT')
  await first.loses('0@0')
  await first.loses('1@0')
  await first.warns(/lost.*1@0.*group-frozen.*was blocked/i)
  assert.notEqual(await first.produce('1@0'), 'stored')
  for (const worker of scene.workers) worker.finishAll()
  await scene.until(({ lag }) => lag === 0)
  assert.deepEqual(await scene.outputs(), ['0@0', '1@0'])
}

export async function late(scene: GroupScene): Promise<void> {
  await scene.create(1, 1, { leaseMs: SHORT_LEASE_MS })
  const line = await scene.line()
  const first = scene.start('work', { urls: [line.url] })
  await first.holds(1)
  line.cut()
  first.finish('0@0')
  const second = scene.start('work')
  await second.holds(1)
  line.repair()
  await first.warns(/0@0.*group-late.*too late/)
}

/** No other worker wants the records, so they are done once, although their leases have expired. */
export async function stall(scene: GroupScene): Promise<void> {
  const ids = await scene.create(2, 1, { leaseMs: SHORT_LEASE_MS })
  const worker = scene.start('work')
  await worker.holds(2)
  worker.signal('SIGSTOP')
  worker.finish('0@0')
  await delay(SHORT_LEASE_MS * 1.7)
  worker.signal('SIGCONT')
  await worker.warns(/was blocked for \d.*1@0/)
  await scene.until(({ lag }) => lag === 1)
  worker.finish('1@0')
  await scene.handledOnce(ids)
}

export async function blocked(scene: GroupScene): Promise<void> {
  const ids = await scene.create(1, 1, { leaseMs: SHORT_LEASE_MS })
  const worker = scene.start('work')
  await worker.holds(1)
  worker.tell('0@0', `block ${SHORT_LEASE_MS * 1.7}`)
  worker.finishAll()
  await scene.handledOnce(ids)
}

export async function busy(scene: GroupScene): Promise<void> {
  const concurrency = 16
  const ids = await scene.create(concurrency, 1, { leaseMs: SHORT_LEASE_MS })
  const first = scene.start('work', { concurrency, blockMs: SHORT_LEASE_MS / 10 })
  await scene.until(({ open }) => (scene.isQueue ? open === concurrency : first.started.length > 0))
  // It gets the records whose leases expire.
  if (scene.isQueue) scene.start('work').finishAll()
  await first.holds(concurrency)
  assert.deepEqual(first.warnings, [])
  first.finishAll()
  await scene.handledOnce(ids)
}

export async function crash(scene: GroupScene): Promise<void> {
  await scene.create(1, 2, { leaseMs: SHORT_LEASE_MS, maxAttempts: 2 })
  for (const attempt of [1, 2]) {
    const worker = scene.start('work', { member: 'named', concurrency: 1 })
    worker.finishAll((id) => (id === '0@0' ? undefined : 'return'))
    await scene.until(() => worker.running.has('0@0'))
    assert.equal(worker.started.at(-1), `0@0 ${attempt}`)
    worker.signal('SIGKILL')
  }
  scene.start('work', { member: 'named' }).finishAll()
  await scene.until(({ lag, parked }) => lag === 0 && parked === 1)
  assert.equal((await scene.parked())[0]!.offset, 0)
}

/** Calls `act` once all scenes have arrived, and resolves for them when it has ended. */
function together(sceneCount: number, act: () => Promise<void> | void): (scene: GroupScene) => Promise<void> {
  const ready = new Set<GroupScene>()
  let acting: Promise<void> | undefined
  return async (scene) => {
    ready.add(scene)
    await within(PATIENCE_MS, () =>
      assert.equal(ready.size, sceneCount, 'Another mode or language has not come this far.'),
    )
    await (acting ??= Promise.resolve(act()))
  }
}

export function outage(cluster: ConformanceCluster, sceneCount: number): GroupCase {
  const begin = together(sceneCount, () => cluster.freezeMajority())
  const end = together(sceneCount, () => cluster.thaw())
  // After the outage, the workers of all languages must reconnect within one lease, also on a busy machine.
  const leaseMs = 2 * SHORT_LEASE_MS
  return async (scene) => {
    await scene.create(8, 0, { leaseMs })
    // The broker of one worker runs on without a majority. That of the other one is silent.
    const workers = cluster.urls.slice(0, 2).map((url) => scene.start('work', { urls: [url] }))
    if (!scene.isQueue)
      await scene.until(
        ({ members }) => members.filter(({ partitions }) => partitions.length === 4).length === 2,
      )
    const ids = await scene.produce(Array.from({ length: 8 }, (_, partition) => ({ partition, text: 'a' })))
    const held = await Promise.all(workers.map((worker) => worker.holds(4)))
    await begin(scene)
    const released = held.map((each) => each[2]!)
    try {
      await Promise.all([delay(leaseMs * 1.3), ...workers.map((worker) => worker.warns(/goes on/))])
      for (const [index, worker] of workers.entries())
        for (const [place, ending] of (['return', 'park', 'release 0'] as const).entries())
          worker.finish(held[index]![place]!, ending)
    } finally {
      await end(scene)
    }
    for (const worker of workers)
      worker.finishAll((id) => (held.some((each) => each[3] === id) ? undefined : 'return'))
    await scene.until(({ lag, parked }) => lag === 2 && parked === 2)
    for (const worker of workers) worker.finishAll()
    await scene.handledOnce([...ids, ...released])
  }
}

export function failover(cluster: ConformanceCluster, sceneCount: number): GroupCase {
  const freeze = together(sceneCount, () => cluster.freezeFirst())
  return async (scene) => {
    const ids = await scene.create(4, 10)
    const worker = scene.start('work')
    const held = await worker.holds(4)
    // A lease that the dying broker took for a free handler would cost its record an attempt.
    await scene.call('PATCH', '', { paused: true })
    // The frozen broker swallows the acks of two records. The other two outlive the connection.
    await freeze(scene)
    for (const id of held.slice(2)) worker.finish(id)
    await delay(200)
    await cluster.killFirst()
    await scene.until(({ lag }) => lag === ids.length - 2)
    await scene.call('PATCH', '', { paused: false })
    worker.finishAll()
    await scene.handledOnce(ids)
  }
}
