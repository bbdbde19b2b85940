import assert from 'node:assert/strict'
import type { TopicConfig } from '../../../../src/base/topic-settings.ts'
import type { Topic } from '../../../../src/base/topic.ts'
import type { WriteOperation } from '../../../../src/replication/storage/key-value.ts'
import { KeyDatabase } from '../../../../src/services/log/keys/key-database.ts'
import type { KeyIndex } from '../../../../src/services/log/keys/key-index.ts'
import { putKey, rowsOfGeneration, writeKey } from '../../../../src/services/log/keys/rows.ts'
import { keyHash } from '../../../../src/services/log/port/key-hash.ts'
import type { AppendRequest } from '../../../../src/services/log/port/log.ts'
import { hashPartition } from '../../../../src/services/log/port/partitioner.ts'
import { partitionOn, slotCount, withTopic } from '../../../replication/with-topic.ts'
import { readAll, TestCluster, textRecord } from '../../../support/cluster.ts'
import { BY_OPERATOR } from '../../../support/operator.ts'
import { test } from '../../../support/runner/tiers.ts'

const INDEXED = { keyIndex: true }
const ALONE = { size: 1 }

/** The calls of one broker to the first partition of a topic. */
function keysAt(cluster: TestCluster, topic: Topic, id = 1) {
  const index = () => partitionOn(cluster, id, topic).keys as KeyIndex
  const append = (keys: readonly string[], text: string, more: Partial<AppendRequest> = {}) =>
    cluster.ports(id).log.append({
      topic,
      partition: 0,
      records: keys.map((key) => ({ ...textRecord(text), key })),
      idempotency: undefined,
      expectedOffset: undefined,
      acks: 'majority',
      ...more,
    })
  const lookUp = (key: string) =>
    cluster.ports(id).latest.get({ topic, partition: 0, key, freshness: undefined })
  return {
    index,
    append,
    lookUp,
    put: (key: string, text: string) => cluster.finish(append([key], text)),
    get: async (key: string) => (await cluster.finish(lookUp(key)))?.records[0]!.value.toString(),
    covered: () =>
      cluster.until(() =>
        assert.equal(index().serving?.untilOffset, partitionOn(cluster, id, topic).highWatermark),
      ),
    rows: () =>
      cluster.disk(id).keys.rows!.scan({ ...rowsOfGeneration(index().serving!.generation), countMax: 100 }),
  }
}

function configure(cluster: TestCluster, { name }: Topic, config: Partial<TopicConfig>): Promise<Topic> {
  return cluster.finish(
    cluster.ports(1).topics.alter(name, { config, partitions: undefined }, undefined, BY_OPERATOR),
  )
}

async function restart(cluster: TestCluster, meanwhile?: () => unknown): Promise<void> {
  await cluster.stop(1)
  await meanwhile?.()
  await cluster.open(1)
  await cluster.allReady()
}

const wasRebuilt = (cluster: TestCluster) =>
  cluster.broker(1).warnings.some((text) => text.includes('key index'))

test('a topic gets its index later, and reads of a key then look only at the records of that key @long', async (t) => {
  const { cluster, topic: plain } = await withTopic(t, ALONE)
  for (let round = 0; round < 21; round++)
    await cluster.finish(
      keysAt(cluster, plain).append(
        Array.from({ length: 1_000 }, (_, at) => `k${at}`),
        `v${round}`,
      ),
    )
  assert.equal(cluster.disk(1).keys.rows, undefined)
  const topic = await configure(cluster, plain, INDEXED)
  const { lookUp, covered, get } = keysAt(cluster, topic)
  await assert.rejects(lookUp('k7'), { code: 'key-index-behind' })
  await covered()
  assert.deepEqual([await get('k7'), await get('k1000')], ['v20', undefined])

  const history = async (more: object) => {
    const request = { ...readAll(topic), selection: { keys: ['k7', 'k9'] }, ...more }
    const { batches, scanned } = await cluster.finish(cluster.ports(1).log.read(request))
    const offsets = batches.flatMap(({ records }) => records.map(({ offset }) => offset))
    assert.equal(scanned?.records, offsets.length)
    return offsets
  }
  const all = Array.from({ length: 21 }, (_, round) => [round * 1_000 + 7, round * 1_000 + 9]).flat()
  assert.deepEqual(await history({}), all)
  assert.deepEqual(await history({ fromOffset: 9, recordsMax: 20 }), all.slice(1, 21))
  assert.deepEqual(await history({ fromOffset: 21_000, isBackward: true, recordsMax: 19 }), all.slice(-19))
})

test('a restart keeps an index that fits the log, and no other', async (t) => {
  const { cluster, topic } = await withTopic(t, ALONE, INDEXED)
  const { put, get, covered, index, rows } = keysAt(cluster, topic)
  await put('ada', 'old')
  await put('ada', 'new')
  await covered()
  const first = index().serving!.generation
  await restart(cluster)
  await covered()
  assert.equal(index().serving!.generation, first)
  assert.ok((await rows()).every(({ key }) => !Buffer.from(key).includes('ada')))

  const other = await withTopic(t, ALONE, INDEXED)
  const theirs = keysAt(other.cluster, other.topic)
  await theirs.put('bob', 'x')
  await theirs.put('bob', 'y')
  await theirs.covered()
  await restart(cluster, () => (cluster.disk(1).keys.rows = other.cluster.disk(1).keys.rows!.copy()))
  await covered()
  assert.equal(await get('ada'), 'new')
})

test('a damaged database is built again, and gives no old value', async (t) => {
  const { cluster, topic } = await withTopic(t, ALONE, INDEXED)
  const { put, get, covered, index, rows, lookUp } = keysAt(cluster, topic)
  const tamper = (...operations: WriteOperation[]) =>
    cluster.disk(1).keys.rows!.batch(operations, { sync: true })
  await put('ada', 'old')
  await put('ada', 'new')
  await covered()

  // A lost write leaves the numbered row that it would have replaced.
  const [newest] = await rows()
  await restart(cluster, () => tamper({ type: 'del', key: newest!.key }, putKey(writeKey(0))))
  await covered()
  assert.deepEqual([await get('ada'), wasRebuilt(cluster)], ['new', true])

  await tamper({ type: 'put', key: (await rows())[0]!.key, value: Buffer.alloc(4) })
  await assert.rejects(cluster.finish(lookUp('ada')), { code: 'key-index-behind' })
  await covered()
  assert.equal(await get('ada'), 'new')

  const verify = async () => {
    for await (const _ of (await KeyDatabase.open(cluster.disk(1).keys.copy())).verify(index().serving!));
  }
  await verify()
  await tamper({ type: 'del', key: (await rows())[0]!.key })
  await assert.rejects(verify(), /1 rows instead of 2/)
})

test('the rows of trimmed records are swept, and all rows when the index is turned off', async (t) => {
  const { cluster, topic } = await withTopic(t, ALONE, INDEXED)
  const { put, get, covered } = keysAt(cluster, topic)
  // The database also holds the number of its last write, and a head for each generation.
  const untilRows = (count: number) =>
    cluster.until(() => assert.equal(cluster.disk(1).keys.rows?.pairCount, count))
  for (const key of ['ada', 'bob', 'bob']) await put(key, 'x')
  await covered()
  await untilRows(2 + 3)
  await cluster.finish(cluster.ports(1).topics.trim(topic, 0, 2))
  assert.deepEqual([await get('ada'), await get('bob')], [undefined, 'x'])
  await untilRows(2 + 1)
  await configure(cluster, topic, { keyIndex: false })
  await untilRows(1)
  await restart(cluster)
  await cluster.until(() => assert.equal(cluster.disk(1).keys.rows, undefined))
})

test('an erased key has no value, and its rows are swept', async (t) => {
  const { cluster, topic } = await withTopic(t, ALONE, INDEXED)
  const { put, get, covered, index } = keysAt(cluster, topic)
  for (const key of ['ada', 'bob', 'ada']) await put(key, 'x')
  await covered()
  const keyHashes = [keyHash(cluster.ports(1).cluster.clusterId, 'ada')]
  const partition = partitionOn(cluster, 1, topic)
  await cluster.until(() => assert.ok(partition.erase({ id: 'e', keyHashes, beforeOffset: 3 })))
  assert.deepEqual([await get('ada'), await get('bob')], [undefined, 'x'])
  await cluster.until(() => assert.equal(cluster.disk(1).keys.rows?.pairCount, 2 + 1))
  assert.deepEqual([await get('bob'), index().serving?.rowCount], ['x', 1])
})

test('a leader refuses a misplaced key from a broker that does not know of the index yet', async (t) => {
  const cluster = await TestCluster.start(t, ALONE)
  const stale = await cluster.topic('orders', {}, 2)
  await configure(cluster, stale, INDEXED)
  const partition = 1 - hashPartition('murmur2', 'ada', 2)
  await assert.rejects(cluster.finish(keysAt(cluster, stale).append(['ada'], 'x', { partition })), {
    code: 'key-misplaced',
  })
})

test('a follower serves what it has acknowledged, and a condition that fails takes no slot', async (t) => {
  const { cluster, topic, leader, follower } = await withTopic(t, {}, INDEXED)
  const { append, lookUp } = keysAt(cluster, topic, follower)
  const create = () => append(['ada'], 'x', { conditions: [{ key: 'ada', expected: -1 }] })
  assert.equal((await cluster.finish(create().then(() => lookUp('ada'))))?.baseOffset, 0)
  const slots = slotCount(cluster, leader, topic)
  await assert.rejects(cluster.finish(create()), { code: 'key-changed', facts: { keyOffset: 0 } })
  assert.equal(slotCount(cluster, leader, topic), slots)
})

test('conditions load no record after the first that fails', async (t) => {
  const { cluster, topic } = await withTopic(t, ALONE, INDEXED)
  const { append, covered } = keysAt(cluster, topic)
  const keys = ['a', 'b', 'c', 'd']
  await cluster.finish(append(keys, 'first'))
  await covered()
  const partition = partitionOn(cluster, 1, topic)
  const read = t.mock.method(partition, 'read')
  const conditions = keys.map((key) => ({ key, expected: 0 }))
  await cluster.refused(append(keys, 'second', { conditions }), 'key-changed')
  assert.equal(read.mock.callCount(), 2)
})
