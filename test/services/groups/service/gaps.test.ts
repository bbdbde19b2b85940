import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { CLUSTER_OWNER } from '../../../support/operator.ts'
import type { Fetched } from '../../../../src/services/groups/port/groups.ts'
import { FOREIGN_MS_MAX } from '../../../../src/services/log/batches/page-cache.ts'
import { keyHash } from '../../../../src/services/log/port/key-hash.ts'
import { partitionOn } from '../../../replication/with-topic.ts'
import { textRecord } from '../../../support/cluster.ts'
import { write } from '../../log/keyed-records.ts'
import { all, groupScene, valuesOf } from './scene.ts'
import { test } from '../../../support/runner/tiers.ts'

const offsetsOf = ({ records }: Fetched) => records.map(({ record }) => record.offset)

/** Each letter is a record, and its own key. */
async function keyedScene(t: TestContext, options: Parameters<typeof groupScene>[1] = {}) {
  const scene = await groupScene(t, options)
  const { cluster, topic, gateway } = scene
  const { log } = cluster.services(gateway)
  const produce = async (letters: string) => {
    const records = letters.split('').map((key) => ({ ...textRecord(key), key }))
    const terms = { partition: 0, idempotency: undefined, expectedOffset: undefined, acks: 'all' } as const
    while (records.length > 0)
      await cluster.finish(log.append({ topic, records: records.splice(0, 1_000), ...terms }))
  }
  /** Resolves when no broker serves the records of these keys. */
  const erase = async (letters: string, partition = 0) => {
    const { clusterId } = cluster.ports(gateway).cluster
    const keyHashes = letters.split('').map((key) => keyHash(clusterId, key))
    const beforeOffset = await cluster.finish(log.resolve(topic, partition, { kind: 'latest' }))
    while (
      (await cluster.finish(log.erase(topic, partition, { id: letters, keyHashes, beforeOffset }))) ===
      undefined
    )
      await cluster.pass(100)
    await cluster.pass(FOREIGN_MS_MAX + 1)
  }
  const progress = async () => {
    const { lag, open, lost, partitions } = await scene.describe()
    return { lag, open, lost, positions: partitions.map(({ nextOffset }) => nextOffset) }
  }
  const drain = async () => {
    let values = ''
    for (let fetched; (fetched = await scene.fetch({ limit: 100 })).delivery !== undefined;) {
      values += valuesOf(fetched)
      assert.deepEqual((await scene.settle(all(fetched, 'done'))).lost, [])
    }
    return values
  }
  return { ...scene, produce, erase, progress, drain }
}

const finishedAt = (...positions: number[]) => ({ lag: 0, open: 0, lost: 0, positions })

/** The group as the shard stores it, without a call that could look at it. */
const stored = (scene: Awaited<ReturnType<typeof keyedScene>>) => scene.shard().machine.groups()[0]!

const OFTEN = { cleanup: 'compact', compactWithinMs: 1_000, tombstoneMs: 4_000 } as const

const KINDS = {
  'a queue': {},
  'a queue by key': { group: { order: 'key' } },
  'an ordered group': { mode: 'ordered' },
} as const

for (const [kind, options] of Object.entries(KINDS)) {
  test(`${kind} gets neither open nor aborted records, and passes markers @long`, async (t) => {
    const scene = await keyedScene(t, options)
    const { cluster, topic, gateway } = scene
    const write = (letters: string, producerId: number) =>
      cluster.finish(
        cluster.append(gateway, topic, letters.split(''), {
          transaction: { producerId, serial: 1 },
          acks: 'all',
        }),
      )
    const end = (producerId: number, isCommit: boolean) =>
      cluster.finish(
        partitionOn(cluster, cluster.leaderOf(topic), topic).applyMarker(
          { producerId, serial: 1, isCommit, takesOffset: true },
          5_000,
        ),
      )
    await scene.produce('a')
    await write('x'.repeat(1_500), 1)
    await write('b', 2)
    await scene.produce('c')
    await write('x', 1)
    assert.equal(await scene.drain(), 'a')
    const waiting = scene.startFetch()
    await end(2, true)
    await end(1, false)
    const fetched = await cluster.finish(waiting)
    assert.deepEqual(offsetsOf(fetched), [1_501, 1_502])
    await scene.settle(all(fetched, 'done'))
    assert.equal(await scene.drain(), '')
    assert.deepEqual(await scene.progress(), finishedAt(1_506))
    const found = await cluster.finish(cluster.services(gateway).log.batchAt(topic, 0, 1_503))
    assert.equal(found, 1_506)
  })

  test(`${kind} passes gaps at the start, in the middle and at the end of a log @long`, async (t) => {
    const scene = await keyedScene(t, { ...options, replicationFactor: 1 })
    await scene.produce(`${'x'.repeat(3_000)}abxcxxd${'x'.repeat(3_000)}`)
    await scene.erase('x')
    const fetched = await scene.fetch({ limit: 3 })
    assert.deepEqual(offsetsOf(fetched), [3_000, 3_001, 3_003])
    const { lag, partitions } = await scene.describe()
    assert.deepEqual([lag, partitions[0]!.running], [4, 3])
    assert.equal((await scene.settle(all(fetched, 'done'))).settled, 3)
    assert.equal(await scene.drain(), 'd')
    assert.deepEqual(await scene.progress(), finishedAt(6_007))
  })

  test(`${kind} loses a record that is erased while it waits for a retry @long`, async (t) => {
    const scene = await keyedScene(t, options)
    await scene.produce('xa')
    await scene.settle(all(await scene.fetch({ limit: 1 }), 'failed', { delayMs: 1_000 }))
    await scene.erase('x')
    const fetched = await scene.fetch({ limit: 1 })
    assert.deepEqual([valuesOf(fetched), fetched.records[0]!.attempt], ['a', 1])
    await scene.settle(all(fetched, 'done'))
    assert.deepEqual(await scene.progress(), { ...finishedAt(2), lost: 1 })
  })

  test(`${kind} goes on when compaction replaces a record that waits for an hour, and loses nothing @long`, async (t) => {
    const scene = await keyedScene(t, { ...options, topic: OFTEN })
    await scene.produce('x')
    await scene.settle(all(await scene.fetch(), 'failed', { delayMs: 3_600_000 }))
    await scene.produce('x')
    await scene.cluster.until(() => assert.equal(stored(scene).counters.skipped, 1))
    assert.equal(await scene.drain(), 'x')
    assert.deepEqual(await scene.progress(), finishedAt(2))
  })

  test(`${kind} loses a parked tombstone that expires, but not a record that the same round replaces @long`, async (t) => {
    const scene = await keyedScene(t, { ...options, topic: OFTEN })
    const { cluster, topic } = scene
    await write(cluster, topic, 'a=1', 'b')
    for (let count = 0; count < 2; count++)
      await scene.settle(all(await scene.fetch({ limit: 1 }), 'failed', { park: true }))
    await cluster.pass(3_500)
    assert.equal(stored(scene).parked, 2)
    await write(cluster, topic, 'a=2')
    await cluster.until(() => assert.equal(stored(scene).parked, 0))
    const { lost, verdict } = await scene.describe()
    assert.equal(lost, 1)
    assert.match(JSON.stringify(verdict), /expiry of tombstones deleted 1 record/)
  })

  test(`${kind} without workers counts trimmed records as lost, although no caller looks at it @long`, async (t) => {
    const scene = await keyedScene(t, options)
    const { cluster, topic } = scene
    await scene.produce('abc')
    await cluster.finish(partitionOn(cluster, cluster.leaderOf(topic), topic).trim(2, 5_000))
    await cluster.until(() => assert.equal(stored(scene).lost, 2))
  })

  test(`${kind} with a selection counts and delivers only its records @long`, async (t) => {
    const scene = await keyedScene(t, { ...options, selection: { keys: ['a', 'b'] } })
    await scene.produce('x'.repeat(500))
    assert.deepEqual(await scene.progress(), finishedAt(500))
    await scene.produce('axbx'.repeat(15))
    assert.equal((await scene.progress()).lag, 30)
    assert.equal(await scene.drain(), 'ab'.repeat(15))
    const waiting = scene.startFetch()
    await scene.waiting(1)
    await scene.produce('xx')
    await scene.produce('xbx')
    await scene.settle(all(await scene.cluster.finish(waiting), 'done'))
    assert.deepEqual(offsetsOf(await waiting), [563])
    assert.deepEqual(await scene.progress(), finishedAt(565))
  })
}

test('a worker keeps a record that vanishes, and with it the key @long', async (t) => {
  const scene = await keyedScene(t, { group: { order: 'key', leaseMs: 60_000 } })
  await scene.produce('x')
  const held = await scene.fetch()
  await scene.erase('x')
  await scene.produce('x')
  assert.equal((await scene.progress()).open, 1)
  assert.equal(valuesOf(await scene.fetch()), '')
  assert.deepEqual((await scene.settle(all(held, 'done'))).lost, [])
  assert.deepEqual(offsetsOf(await scene.fetch()), [1])
})

test('a record that keeps failing does not hide the new ones behind a gap @long', async (t) => {
  const scene = await keyedScene(t, { group: { maxAttempts: null } })
  await scene.produce('p')
  await scene.settle(all(await scene.fetch(), 'failed', { delayMs: 0 }))
  await scene.produce('xa')
  await scene.erase('x')
  let values = ''
  for (let count = 0; count < 5; count++) {
    const fetched = await scene.fetch({ limit: 1 })
    values += valuesOf(fetched)
    await scene.settle(all(fetched, 'failed', { delayMs: 0 }))
  }
  assert.match(values, /a/)
})

test('the backlog of a key can vanish without being lost @long', async (t) => {
  const scene = await keyedScene(t, { group: { order: 'key', leaseMs: 60_000 } })
  await scene.produce(`${'x'.repeat(200)}a`)
  const held = await scene.fetch({ limit: 200 })
  assert.equal(valuesOf(held), 'xa')
  await scene.erase('x')
  await scene.produce('x')
  await scene.settle(all(held, 'done'))
  const last = await scene.fetch({ waitMs: 10_000 })
  assert.deepEqual(offsetsOf(last), [201])
  await scene.settle(all(last, 'done'))
  assert.deepEqual(await scene.progress(), finishedAt(202))
})

test('parked records that vanish make room, and get no dead letter @long', async (t) => {
  const scene = await keyedScene(t, { group: { maxAttempts: 1, maxOpen: 3 } })
  const { cluster, ref, gateway } = scene
  await scene.produce('xyab')
  await scene.settle(all(await scene.fetch(), 'failed'))
  assert.equal((await scene.fetch()).why, 'open-full')
  await scene.erase('x')
  assert.equal(await scene.drain(), 'b')
  await scene.erase('y')
  const spec = { partitions: 1, replicationFactor: undefined, config: {} }
  const { topic: dead } = await cluster.finish(cluster.services(gateway).directory.create('dead', spec))
  const change = { config: { deadLetterTopic: 'dead' }, deadLetterOwner: CLUSTER_OWNER }
  await cluster.finish(scene.groups().alter(ref, change, undefined))
  await cluster.until(() => assert.equal(scene.shard().machine.groups()[0]!.parked, 0))
  assert.deepEqual(
    await cluster.finish(cluster.read(gateway, dead, { freshness: { consistency: 'linearizable' } })),
    ['a'],
  )
  assert.deepEqual(await scene.progress(), { ...finishedAt(4), lost: 2 })
})

test('a selection moves on without workers or status calls, and what it leaves out uses no rate @long', async (t) => {
  const scene = await keyedScene(t, { selection: { keyPrefixes: ['a'] }, group: { ratePerSecond: 1 } })
  await scene.produce(`${'x'.repeat(1_000)}a`)
  await scene.cluster.pass(6_000)
  assert.equal(scene.shard().machine.groups()[0]!.partitions[0]!.next, 1_000)
  assert.equal(await scene.drain(), 'a')
})

test('a fetch reports what was scanned for it, and the backlog of a key respects the filter @long', async (t) => {
  const scene = await keyedScene(t, { selection: { filter: 'yes' }, group: { order: 'key', maxOpen: 100 } })
  const { cluster, topic, gateway } = scene
  await cluster.pass(100)
  const records = Array.from({ length: 12 }, (_, index) => ({
    ...textRecord(index % 2 ? 'no' : 'yes'),
    key: 'k',
  }))
  const terms = { idempotency: undefined, expectedOffset: undefined, acks: 'all' } as const
  await cluster.finish(cluster.services(gateway).log.append({ topic, partition: 0, records, ...terms }))
  for (let offset = 0; offset < 12; offset += 2) {
    const fetched = await scene.fetch({ waitMs: 1_000 })
    assert.deepEqual([offsetsOf(fetched), fetched.scannedBytes !== undefined], [[offset], offset === 0])
    await scene.settle(all(fetched, 'done'))
  }
  assert.deepEqual(await scene.progress(), finishedAt(12))
})
