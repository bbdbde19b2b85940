import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { networkInterfaces, tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { startBroker, type RunningBroker } from '../../src/broker/broker.ts'
import { Composition } from '../../src/broker/composition.ts'
import { freePorts } from '../../src/cli/dev/ports.ts'
import { loadConfig } from '../../src/broker/config/config.ts'
import { eventually } from '../support/eventually.ts'
import { test } from '../support/runner/tiers.ts'

/** A broker's settings as its command line would give them. */
function configOf(folder: string, flags: Record<string, string | boolean> = {}) {
  const defaults = {
    brokerId: '1',
    dataFolder: folder,
    'public.port': '0',
    'internal.port': '0',
    logLevel: 'error',
    autoCreateTopics: true,
  }
  return loadConfig({ file: undefined, env: {}, flags: { ...defaults, ...flags } }).config
}

/** The folders and brokers of one test. The brokers are stopped before their folders are removed. */
function scene(t: TestContext) {
  const folders: string[] = []
  const brokers: RunningBroker[] = []
  t.after(async () => {
    await Promise.all(brokers.map((broker) => broker.stop()))
    for (const folder of folders) rmSync(folder, { recursive: true, force: true })
  })
  const folder = () => {
    const path = mkdtempSync(join(tmpdir(), 'synod-test-'))
    folders.push(path)
    return path
  }
  const start = async (dataFolder: string, flags: Record<string, string | boolean> = {}) => {
    const broker = await startBroker(configOf(dataFolder, flags))
    brokers.push(broker)
    return broker
  }
  return { folder, start }
}

async function json(response: Response): Promise<Record<string, unknown>> {
  return (await response.json()) as Record<string, unknown>
}

test('a broker alone is a cluster: it stores, serves, stops, and comes back with everything @long', async (t) => {
  const { folder, start } = scene(t)
  const home = folder()
  const first = await start(home)
  await first.ready
  const posted = await fetch(`${first.publicUrl}/v1/topics/orders/records`, { method: 'POST', body: 'hello' })
  assert.equal(posted.status, 201)
  assert.equal((await json(posted))['offset'], 0)
  const metrics = await (await fetch(`${first.publicUrl}/metrics`)).text()
  assert.match(metrics, /^synod_consistency_checks_total 0$/m, 'A single broker has no peers.')
  assert.match(metrics, /^synod_consistency_check_failures_total 0$/m)
  await first.stop()
  await first.done
  await assert.rejects(fetch(`${first.publicUrl}/readyz`))
  const second = await start(home)
  await second.ready
  const read = await fetch(`${second.publicUrl}/v1/topics/orders/partitions/0/records?from=0`)
  const { records } = await json(read)
  assert.deepEqual(
    (records as { text: string }[]).map(({ text }) => text),
    ['hello'],
  )
})

test('a broker that waits for its founders listens, says why it is not ready, and stops at once @long', async (t) => {
  const { folder, start } = scene(t)
  const [own, other] = await freePorts(2, '127.0.0.1', new Set())
  const seeds = `1=127.0.0.1:${own},2=127.0.0.1:${other}`
  const broker = await start(folder(), { seeds, 'internal.port': String(own) })
  const probe = await fetch(`${broker.publicUrl}/readyz`)
  assert.equal(probe.status, 503)
  assert.match(JSON.stringify(await json(probe)), /not part of a cluster yet/)
  assert.equal((await fetch(`${broker.publicUrl}/livez`)).status, 200)
  const posted = await fetch(`${broker.publicUrl}/v1/topics/orders/records`, { method: 'POST', body: 'x' })
  assert.equal(posted.status, 503)
  assert.equal((await json(posted))['sideEffects'], 'none')
  await broker.stop()
  await broker.done
})

test('two founders find each other over HTTP and agree @long', async (t) => {
  const { folder, start } = scene(t)
  const ports = await freePorts(2, '127.0.0.1', new Set())
  const seeds = ports.map((port, place) => `${place + 1}=127.0.0.1:${port}`).join(',')
  const brokers: RunningBroker[] = []
  for (const [place, port] of ports.entries())
    brokers.push(await start(folder(), { brokerId: String(place + 1), seeds, 'internal.port': String(port) }))
  await Promise.all(brokers.map((broker) => broker.ready))
  const [one, two] = brokers as [RunningBroker, RunningBroker]
  const posted = await fetch(`${one.publicUrl}/v1/topics/orders/records`, { method: 'POST', body: 'hello' })
  assert.equal(posted.status, 201)
  const read = await fetch(`${two.publicUrl}/v1/topics/orders/partitions/0/records?from=0&wait=5s`)
  assert.equal(((await json(read))['records'] as unknown[]).length, 1)
})

const hasIpv6 = Object.values(networkInterfaces()).some((each) =>
  each?.some(({ address }) => address === '::1'),
)

test('a broker on an IPv6 address advertises a valid URL @long', { skip: !hasIpv6 }, async (t) => {
  const { folder, start } = scene(t)
  const broker = await start(folder(), { 'public.host': '::1' })
  await broker.ready
  const { items } = (await json(await fetch(`${broker.publicUrl}/v1/brokers`))) as {
    items: { url: string }[]
  }
  assert.equal(items[0]?.url, `http://[::1]:${broker.publicPort}`)
})

test('a broker whose disk fails confirms nothing more and ends with the reason', async (t) => {
  const listen = t.mock.method(Composition.prototype, 'listen')
  const { folder, start } = scene(t)
  const broker = await start(folder())
  await broker.ready
  const reason = new Error('The disk is gone.')
  const composition = listen.mock.calls[0]!.this as Composition
  // The store reports a failed write this way.
  composition.fail(reason)
  await assert.rejects(broker.done, reason)
  const probe = await fetch(`${broker.publicUrl}/readyz`)
  assert.equal(probe.status, 503)
})

test('a broker that cannot start says why in one sentence and leaves nothing behind @long', async (t) => {
  const { folder, start } = scene(t)
  const home = folder()
  const first = await start(home)
  await first.ready
  await assert.rejects(startBroker(configOf(home)), /is in use by another broker/)
  const taken = configOf(folder(), { 'public.port': String(first.publicPort) })
  await assert.rejects(startBroker(taken), /EADDRINUSE|in use|taken/)
  await first.stop()
  await assert.rejects(startBroker(configOf(home, { brokerId: '2' })), /belongs to broker 1/)
  const file = join(home, 'store.json')
  for (const path of [file, join(file, 'below')])
    await assert.rejects(startBroker(configOf(path)), {
      name: 'DataFolderError',
      message: /cannot be created/,
    })
  // Every failed start has released the folder.
  const again = await start(home)
  await eventually(async () => assert.equal((await fetch(`${again.publicUrl}/readyz`)).status, 200))
})

const PATIENT = { timeoutMs: 60_000 }

/** Brokers 1 to 3 with folders and internal ports that outlast a restart. Both are indexed by id. */
async function trio(t: TestContext) {
  const { folder, start } = scene(t)
  const ports = [...(await freePorts(4, '127.0.0.1', new Set()))]
  const folders = ports.map(folder)
  const run = (id: number, seeds = [1, 2, 3]) =>
    start(folders[id]!, {
      brokerId: String(id),
      'internal.port': String(ports[id]),
      seeds: seeds.map((seed) => `${seed}=127.0.0.1:${ports[seed]}`).join(','),
    })
  return { ports, folders, run }
}

function produce({ publicUrl }: RunningBroker): Promise<Response> {
  return fetch(`${publicUrl}/v1/topics/orders/records`, { method: 'POST', body: 'x' })
}

async function acceptsRecords(...brokers: readonly RunningBroker[]): Promise<void> {
  for (const broker of brokers)
    await eventually(async () => assert.equal((await produce(broker)).status, 201), PATIENT)
}

function reports({ publicUrl }: RunningBroker, readiness: RegExp): Promise<void> {
  return eventually(
    async () => assert.match(await (await fetch(`${publicUrl}/readyz`)).text(), readiness),
    PATIENT,
  )
}

test('brokers that were first started alone refuse writes under common seeds, until one gives way @long', async (t) => {
  const { folders, run } = await trio(t)
  for (const id of [1, 2]) {
    const alone = await run(id, [id])
    await acceptsRecords(alone)
    await alone.stop()
  }
  const [one, two] = await Promise.all([run(1), run(2)])
  for (const broker of [one, two]) {
    await reports(broker, /another cluster/)
    assert.equal((await produce(broker)).status, 503)
    await eventually(
      async () =>
        assert.ok((await fetch(`${broker.publicUrl}/v1/topics/orders/partitions/0/records?from=0`)).ok),
      PATIENT,
    )
  }
  const three = await run(3)
  await reports(three, /different clusters/)
  await two.stop()
  await acceptsRecords(one, three)
  // One stray seed does not stop the larger cluster.
  const stray = await run(2)
  await reports(stray, /another cluster/)
  await acceptsRecords(one)
  await stray.stop()
  rmSync(folders[2]!, { recursive: true })
  await acceptsRecords(await run(2))
})

test('a founder missing from one seed list is waited for, and all brokers form one cluster @long', async (t) => {
  const { run } = await trio(t)
  const [two, three] = await Promise.all([run(2, [2, 3]), run(3)])
  await reports(two, /Waiting for broker 1 to form/)
  await reports(three, /Waiting for broker 1:/)
  for (const broker of [await run(1), two, three]) await reports(broker, /"ok"/)
  await eventually(
    async () => assert.equal((await json(await fetch(`${two.publicUrl}/v1/cluster`)))['aliveCount'], 3),
    PATIENT,
  )
})

test('a broker that returns at another address restores the majority while a second one is down @long', async (t) => {
  const { ports, run } = await trio(t)
  const [one, two, three] = await Promise.all([run(1), run(2), run(3)])
  await Promise.all([one.ready, two.ready, three.ready])
  await acceptsRecords(one, two)
  await three.stop()
  await one.stop()
  ports[1] = (await freePorts(1, '127.0.0.1', new Set(ports)))[0]!
  await acceptsRecords(await run(1), two)
})

async function clusterIdOf(broker: RunningBroker): Promise<string> {
  await broker.ready
  return (await json(await fetch(`${broker.publicUrl}/v1/cluster`)))['id'] as string
}

test('with clusterId, a single broker refuses an empty folder and the folder of another cluster @long', async (t) => {
  const { folder, start } = scene(t)
  const [home, empty] = [folder(), folder()]
  const first = await start(home)
  const clusterId = await clusterIdOf(first)
  await first.stop()
  await assert.rejects(start(empty, { clusterId }), /holds no data of cluster .* Mount the volume/)
  assert.deepEqual(readdirSync(empty), [])
  const foreign = new RegExp(`belongs to cluster ${clusterId}, but the setting clusterId is`)
  await assert.rejects(start(home, { clusterId: randomUUID() }), foreign)
  rmSync(join(home, 'store.json'))
  await assert.rejects(start(home, { clusterId: randomUUID() }), foreign)
  assert.equal(await clusterIdOf(await start(home, { clusterId })), clusterId)
})

test('with clusterId, an empty broker forms no cluster and joins only its own @long', async (t) => {
  const { folder, start } = scene(t)
  const ports = await freePorts(2, '127.0.0.1', new Set())
  const seeds = `1=127.0.0.1:${ports[0]},2=127.0.0.1:${ports[1]}`
  const startAs = (id: number, data: string, flags = {}) =>
    start(data, { brokerId: String(id), 'internal.port': String(ports[id - 1]), seeds, ...flags })
  const waits = (broker: RunningBroker, reason: RegExp) =>
    eventually(async () => assert.match(await (await fetch(`${broker.publicUrl}/readyz`)).text(), reason))
  const home = folder()
  const founder = await startAs(1, home, { seeds: '' })
  const clusterId = await clusterIdOf(founder)
  const stranger = await startAs(2, folder(), { clusterId: randomUUID() })
  await waits(stranger, /but broker 1 belongs to cluster .* does not join it/)
  await Promise.all([founder.stop(), stranger.stop()])

  // One broker with the setting is enough to keep the others from forming a cluster.
  const second = await startAs(2, folder(), { clusterId })
  await waits(second, /Waiting for a member of cluster .* check that the volumes are mounted/)
  const withoutVolume = await startAs(1, folder())
  await waits(withoutVolume, /Waiting for broker 2, which .* expects an existing cluster/)
  await withoutVolume.stop()

  await startAs(1, home, { clusterId })
  assert.equal(await clusterIdOf(second), clusterId)
})
