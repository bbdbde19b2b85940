import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { GroupScene } from '../../api/http/ws/groups/group-scene.ts'
import { launchDev } from '../../support/dev-cluster.ts'
import { eventually, within } from '../../support/eventually.ts'
import { pluck } from '../../support/lists.ts'
import { launchBroker } from '../../support/served-broker.ts'
import { mountSmallDisk } from './small-disk.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { call, createTopic, json, produce, topicOf } from '../api.ts'
import { assertStored } from '../assert-stored.ts'
import { acknowledgedBeyond, acknowledgedMore, LoadProducer } from '../producers.ts'
import { readAll } from '../read-all.ts'

const MIB = 1024 * 1024
/** Slightly more than the free space that writes require. */
const DISK_MIB = 800
const CREATE = ['--auto-create-topics']

test('Refuses writes on a disk that is nearly full, goes on reading, and takes writes again when there is room', async (t) => {
  const disk = mountSmallDisk(DISK_MIB)
  if (typeof disk === 'string') return t.skip(disk)
  try {
    const broker = await launchBroker(disk.folder, CREATE)
    t.after(() => broker.stop())
    assert.equal((await produce(broker.url, 'orders', 'before')).status, 201)
    disk.fill(300 * MIB)
    let attempt = 0
    await within(10_000, async () => {
      const refused = await produce(broker.url, 'orders', 'during', { 'idempotency-key': `${attempt++}` })
      assert.equal(refused.status, 507)
      assert.equal(refused.body['code'], 'disk-full')
      assert.equal(refused.body['sideEffects'], 'none')
      assert.equal(refused.body['retryable'], true)
    })
    const values = async (): Promise<readonly string[]> =>
      (await readAll(broker.url, 'orders', 1)).map(({ value }) => value)
    const kept = await values()
    assert.equal(kept[0], 'before', 'what is stored can still be read')
    assert.equal((await call(broker.url, '/readyz')).status, 200)
    disk.relieve()
    await within(10_000, async () => assert.equal((await produce(broker.url, 'orders', 'after')).status, 201))
    assert.deepEqual(await values(), [...kept, 'after'])
    assert.equal((await broker.stop()).code, 0)
  } finally {
    disk.remove()
  }
})

test('Retention, a trim and a deletion each free space on a disk that refuses writes', async (t) => {
  const disk = mountSmallDisk(DISK_MIB)
  if (typeof disk === 'string') return t.skip(disk)
  try {
    const broker = await launchBroker(disk.folder, CREATE)
    t.after(() => broker.stop())
    const remedies: Record<string, readonly [path: string, request: RequestInit]> = {
      sized: ['', json('PATCH', { config: { retentionBytes: 4 * MIB } })],
      aged: ['', json('PATCH', { config: { retentionMs: 1_000 } })],
      trimmed: ['/partitions/0/trim', json('POST', { beforeOffset: 76 })],
      deleted: ['', { method: 'DELETE' }],
    }
    // 40 MiB per topic, which compress to no less than 30.
    const value = randomBytes((3 * MIB) / 8).toString('base64')
    for (const topic of Object.keys(remedies))
      for (let count = 0; count < 80; count++)
        assert.equal((await produce(broker.url, topic, value)).status, 201)
    disk.fill(300 * MIB)
    await within(10_000, async () => assert.equal((await produce(broker.url, 'sized', 'x')).status, 507))
    for (const [topic, [path, request]] of Object.entries(remedies)) {
      const before = disk.freeBytes()
      const { status } = await call(broker.url, `/v1/topics/${topic}${path}`, request)
      assert.ok(status < 300, `${topic}: ${status}`)
      await within(30_000, () => assert.ok(disk.freeBytes() > before + 20 * MIB, topic))
    }
    assert.equal((await broker.stop()).code, 0)
  } finally {
    disk.remove()
  }
})

test('Exits with a clear message on a full disk, and keeps all acknowledged records', async (t) => {
  const disk = mountSmallDisk(DISK_MIB)
  if (typeof disk === 'string') return t.skip(disk)
  try {
    const first = await launchBroker(disk.folder, CREATE)
    const acknowledged = new Map<number, string>()
    const load = Promise.all(
      [0, 1, 2, 3].map((each) => produceUntilRefused(first.url, `p${each}`, acknowledged)),
    )
    await eventually(() => assert.ok(acknowledged.size > 50))
    disk.fill(0)
    await createTopicsUntilGone(first.url)
    const { code, stderr } = await first.ended
    await load
    assert.equal(code, 73, stderr)
    const last = stderr.trimEnd().split('\n').at(-1) ?? ''
    assert.match(last, /^synod: .*No space left on device/)
    assert.doesNotMatch(stderr, /\n\s+at /, 'no stack')

    disk.relieve()
    const second = await launchBroker(disk.folder, CREATE)
    const stored = await readAll(second.url, 'orders', 1)
    for (const [offset, value] of acknowledged) assert.equal(stored[offset]?.value, value)
    assert.equal((await produce(second.url, 'orders', 'again')).status, 201)
    assert.equal((await second.stop()).code, 0)
    t.diagnostic(`${acknowledged.size} acknowledged, ${stored.length} stored`)
  } finally {
    disk.remove()
  }
})

test('Workers continue on a nearly full disk, and a full disk loses no ack or record of their group', async (t) => {
  const disk = mountSmallDisk(DISK_MIB)
  if (typeof disk === 'string') return t.skip(disk)
  try {
    const first = await launchBroker(disk.folder)
    t.after(() => first.stop())
    const scene = await GroupScene.create(first.url, {
      mode: 'queue',
      records: 1_000,
      config: { leaseMs: 5_000 },
    })
    const acknowledged = new Set<number>()
    /** The records of the last ack, which may be stored without a response. */
    let inDoubt: number[] = []
    const workOnce = async (limit: number): Promise<void> => {
      const { delivery, records } = await scene.call('POST', `/groups/g/fetch?limit=${limit}&wait=10s`)
      const offsets = pluck(records as { offset: number }[], 'offset')
      assert.deepEqual(
        offsets.filter((offset) => acknowledged.has(offset)),
        [],
        'An acknowledged record came again.',
      )
      inDoubt = offsets
      await scene.call('POST', '/groups/g/settle', { delivery, rest: 'done' })
      for (const offset of offsets) acknowledged.add(offset)
    }
    disk.fill(300 * MIB)
    await within(10_000, async () =>
      assert.equal(
        (await call(first.url, `/v1/topics/${scene.topic}/batches`, json('POST', { records: [{}] }))).status,
        507,
      ),
    )
    await workOnce(10)
    assert.equal(acknowledged.size, 10)

    disk.fill(0)
    await assert.rejects(async () => {
      for (;;) await workOnce(1)
    })
    assert.equal((await first.ended).code, 73)
    const lastAck = inDoubt
    disk.relieve()
    const second = await launchBroker(disk.folder)
    t.after(() => second.stop())
    scene.url = second.url
    while ((await scene.status()).lag > 0) await workOnce(1_000)
    const stored = pluck(await readAll(second.url, scene.topic, 1), 'offset')
    assert.deepEqual(
      stored.filter((offset) => !acknowledged.has(offset) && !lastAck.includes(offset)),
      [],
    )
    assert.equal((await second.stop()).code, 0)
  } finally {
    disk.remove()
  }
})

test('Keeps serving when one disk is full, and the broker rejoins when it has space', async (t) => {
  const folder = tempDir(t)
  const full = join(folder, 'broker-2')
  mkdirSync(full)
  const disk = mountSmallDisk(DISK_MIB, full)
  if (typeof disk === 'string') return t.skip(disk)
  try {
    const cluster = await launchDev({ folder })
    try {
      const { url } = cluster.broker('1')
      const topic = await topicLedElsewhere(url, '2')
      const { pid } = cluster.broker('2')
      const producers = ['a', 'b'].map(
        (name) => new LoadProducer({ urls: () => [url, cluster.broker('3').url], topic, name, pauseMs: 20 }),
      )
      await acknowledgedBeyond(producers, 50)
      disk.fill(0)
      await within(15_000, () => assert.throws(() => process.kill(pid, 0), { code: 'ESRCH' }))
      await acknowledgedMore(producers, 100)
      disk.relieve()
      await within(30_000, async () =>
        assert.equal((await topicOf(url, topic)).partitions[0]?.inSync?.length, 3),
      )
      await Promise.all(producers.map((producer) => producer.stop()))
      await assertStored(cluster, topic, 1, producers)
    } finally {
      await cluster.stop()
    }
  } finally {
    disk.remove()
  }
})

async function topicLedElsewhere(url: string, broker: string): Promise<string> {
  for (const topic of ['one', 'two', 'three', 'four', 'five', 'six']) {
    await createTopic(url, topic)
    const leader = await eventually(async () => {
      const found = (await topicOf(url, topic)).partitions[0]?.leader
      assert.ok(found)
      return found
    })
    if (leader !== broker) return topic
  }
  throw new Error(`Broker ${broker} leads every topic.`)
}

/** Records may already be rejected, but the broker's internal writes still hit the full disk. */
async function createTopicsUntilGone(url: string): Promise<void> {
  for (let number = 0; number < 200; number++) {
    try {
      await call(url, `/v1/topics/extra-${number}`, json('PUT', {}))
    } catch {
      return
    }
  }
}

/** Ends when the broker refuses or is gone. */
async function produceUntilRefused(
  url: string,
  name: string,
  acknowledged: Map<number, string>,
): Promise<void> {
  for (let number = 0; ; number++) {
    const value = `${name}-${number}-${'x'.repeat(20_000)}`
    try {
      const { status, body } = await produce(url, 'orders', value)
      if (status !== 201) return
      acknowledged.set(body['offset'] as number, value)
    } catch {
      return
    }
  }
}
