import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import type { TopicConfig } from '../../../../src/base/topic-settings.ts'
import type { Topic } from '../../../../src/base/topic.ts'
import { ENTRY_KIND } from '../../../../src/consensus/paxos/state.ts'
import { offsetsAt } from '../../../../src/services/insight/time-search.ts'
import { COPY_OFFSET_MAX, type CopyInput } from '../../../../src/services/log/port/copy.ts'
import { keyHash } from '../../../../src/services/log/port/key-hash.ts'
import type { AppendRequest, LogPosition } from '../../../../src/services/log/port/log.ts'
import type { RecordDraft } from '../../../../src/services/log/port/record.ts'
import { encodeStep } from '../../../../src/services/log/records/compaction-steps.ts'
import { partitionOn } from '../../../replication/with-topic.ts'
import { readAll, TestCluster, textRecord } from '../../../support/cluster.ts'
import { BY_OPERATOR } from '../../../support/operator.ts'
import { contentOf, copyRecords, EARLIER_MS, pagesOf, RESTORING, segment } from './copying.ts'
import { test } from '../../../support/runner/tiers.ts'

async function withTarget(t: TestContext, config: Partial<TopicConfig> = {}) {
  const cluster = await TestCluster.start(t)
  const topic = await cluster.topic('restored', { ...RESTORING, ...config })
  const follower = cluster.others(cluster.leaderOf(topic))[0]!
  const ports = cluster.ports(follower)
  const send = (body: Buffer | Buffer[], more: Omit<CopyInput, 'body'> = {}) =>
    ports.copies.append({ topic, partition: 0 }, { body: Buffer.concat([body].flat()), ...more })
  return {
    cluster,
    topic,
    ports,
    follower,
    send,
    restore: (...input: Parameters<typeof send>) => cluster.finish(send(...input)),
    content: (of = topic, at = follower) => cluster.finish(contentOf(cluster.ports(at), of)),
    resolve: (position: LogPosition) => cluster.finish(ports.log.resolve(topic, 0, position)),
    open: () =>
      cluster.finish(
        ports.topics.alter(
          topic.name,
          { config: { origin: null }, partitions: undefined },
          undefined,
          BY_OPERATOR,
        ),
      ),
  }
}

function write(
  cluster: TestCluster,
  topic: Topic,
  records: readonly Partial<RecordDraft>[],
  more: Partial<AppendRequest> = {},
) {
  const drafts = records.map((record) => ({ ...textRecord('x'), ...record }))
  const request = { topic, partition: 0, records: drafts, idempotency: undefined, expectedOffset: undefined }
  return cluster.finish(cluster.ports(1).log.append({ ...request, acks: 'majority', ...more }))
}

async function erase(cluster: TestCluster, topic: Topic, key: string): Promise<void> {
  const leader = cluster.leaderOf(topic)
  const partition = partitionOn(cluster, leader, topic)
  const keyHashes = [keyHash(cluster.broker(leader).store.identity.clusterId, key)]
  const erasure = { id: key, keyHashes, beforeOffset: partition.logEnd }
  await cluster.until(() => partition.erase(erasure) ?? assert.fail('It runs.'))
}

test('a copy keeps every field, time and gap, and has no aborted or undecided record @long', async (t) => {
  const { cluster, topic, ports, content } = await withTarget(t)
  const source = await cluster.topic('source')
  const mark = (serial: number, isCommit: boolean) =>
    cluster.finish(
      partitionOn(cluster, cluster.leaderOf(source), source).applyMarker(
        { producerId: 1, serial, isCommit, takesOffset: true },
        1_000,
      ),
    )
  await write(cluster, source, [{ key: 'trimmed' }, { key: Uint8Array.of(0xff, 0) }, { key: 'erased' }])
  await cluster.pass(50)
  await write(cluster, source, [
    {
      form: 'json',
      value: Buffer.from('{\n "n": 12345678901234567890 }'),
      contentType: 'application/x+json',
    },
    {
      form: 'bytes',
      value: Buffer.of(0, 0xfe),
      timestampMs: -5,
      headers: [
        ['a', '1'],
        ['a', null],
        ['B', Uint8Array.of(0xff)],
      ],
    },
    { form: 'tombstone', key: 'gone', value: Buffer.alloc(0) },
    { form: 'unknown', value: Buffer.from('[1]') },
  ])
  await cluster.finish(ports.topics.trim(source, 0, 1))
  await erase(cluster, source, 'erased')
  await write(cluster, source, [{ key: 'committed' }], { transaction: { producerId: 1, serial: 1 } })
  await mark(1, true)
  await write(cluster, source, [{ key: 'aborted' }], { transaction: { producerId: 1, serial: 2 } })
  await mark(2, false)
  await write(cluster, source, [{ key: 'undecided' }], { transaction: { producerId: 2, serial: 1 } })

  await cluster.finish(copyRecords(ports, source, topic))
  const expected = await content(source)
  assert.deepEqual([expected.start, expected.offsets, expected.end], [1, [1, 3, 4, 5, 6, 7], 11])
  assert.deepEqual(await content(), expected)
  // These reads come from the disks.
  for (const id of cluster.ids)
    await cluster
      .stop(id)
      .then(() => cluster.open(id))
      .then(() => cluster.allReady())
  for (const id of cluster.ids) assert.deepEqual(await content(topic, id), expected)
})

test('a retry and an overlap store nothing twice, and a lost request leaves no gap', async (t) => {
  const { cluster, send, restore, content } = await withTarget(t)
  const first = segment(0, 5, [0, 3])
  for (let count = 0; count < 2; count++)
    assert.deepEqual(await restore(first), { nextOffset: 5, recordCount: 2, isCut: false })
  const { facts } = await cluster.refused(send(segment(6, 9, [7])), 'offset-mismatch')
  assert.deepEqual(facts, { highWatermark: 5 })
  // Both are proposed before either is applied.
  await cluster.finish(Promise.all([send(segment(2, 8, [3, 5, 7])), send(segment(4, 12, [5, 7, 9]))]))
  const { offsets, end } = await content()
  assert.deepEqual([offsets, end], [[0, 3, 5, 7, 9], 12])
})

test('`start` trims, also without records, and `beforeMs` ends the copy', async (t) => {
  const { restore, content } = await withTarget(t)
  await restore([], { start: 100 })
  assert.deepEqual(await content(), { start: 100, end: 100, records: [], offsets: [] })
  const body = [segment(90, 110, [95, 102, 105]), segment(110, 120, [110, 115, 119])]
  const receipt = await restore(body, { start: 103, beforeMs: EARLIER_MS + 115 })
  assert.deepEqual(receipt, { nextOffset: 115, recordCount: 2, isCut: true })
  const { start, offsets } = await content()
  assert.deepEqual([start, offsets], [103, [105, 110]])
})

test('searches by time find single restored records', async (t) => {
  const { cluster, topic, follower, restore, resolve } = await withTarget(t)
  await restore([
    segment(0, 30, [5, 10, 20]),
    segment(30, 40, []),
    segment(40, 60, [41, { offset: 50, timestampMs: 4e12 }, 55]),
  ])
  const firstFrom = (offset: number) => [5, 10, 20, 41, 50, 55, 60].find((each) => each >= offset)
  // At first the index lacks the entries.
  for (const pauseMs of [0, 5_000]) {
    await cluster.pass(pauseMs)
    const found: unknown[] = []
    for (const afterMs of [0, 6, 10, 11, 21, 42, 55, 56])
      found.push(firstFrom(await resolve({ kind: 'time', timeMs: EARLIER_MS + afterMs })))
    assert.deepEqual(found, [5, 10, 10, 20, 41, 50, 55, 60])
  }
  const buckets = await cluster.finish(
    offsetsAt(partitionOn(cluster, follower, topic), [EARLIER_MS + 7, EARLIER_MS + 45]),
  )
  assert.deepEqual(buckets, [10, 50])
  assert.equal(await resolve({ kind: 'timestamp', timestampMs: EARLIER_MS + 11 }), 20)
  assert.equal(await resolve({ kind: 'timestamp', timestampMs: 'highest' }), 50)
  assert.equal(await resolve({ kind: 'last', count: 2 }), 50)
})

test('producers and compaction wait until the origin is cleared @long', async (t) => {
  const config = { cleanup: 'compact', compactWithinMs: 1_000 } as const
  const { cluster, topic, ports, restore, content, open, send } = await withTarget(t, config)
  const recent = (offset: number, key: string) => ({ offset, key, appendedAtMs: EARLIER_MS + 3_599_000 })
  await restore(segment(0, 2, [{ offset: 0, key: 'old' }]))
  const marker = { producerId: 1, serial: 1, isCommit: false, takesOffset: true }
  await cluster.finish(partitionOn(cluster, cluster.leaderOf(topic), topic).applyMarker(marker, 1_000))
  await restore(segment(2, 9, [recent(2, 'a'), recent(4, 'a'), recent(5, 'b')]))
  await cluster.refused(write(cluster, topic, [{ key: 'a' }]), 'topic-read-only')
  await cluster.pass(5_000)
  assert.deepEqual((await content()).offsets, [0, 2, 4, 5])

  const opened = await open()
  const latest = await cluster.finish(
    ports.latest.get({ topic: opened, partition: 0, key: 'a', freshness: undefined }),
  )
  assert.equal(latest?.baseOffset, 4)
  const conditions = [{ key: 'b', expected: 5 }]
  assert.equal((await write(cluster, opened, [{ key: 'b' }], { conditions })).baseOffset, 9)
  // This broker still believes in the origin, but the leader does not.
  await cluster.refused(send(segment(10, 11, [10])), 'topic-not-restoring')
  await cluster.pass(10_000)
  assert.deepEqual((await content()).offsets, [0, 4, 9])
  await cluster.refused(
    ports.topics.alter(topic.name, { config: RESTORING, partitions: undefined }, undefined, BY_OPERATOR),
    'invalid-config',
  )
})

test('the log takes no copy behind a new record, even if its leader has not heard that the restore has ended', async (t) => {
  const { cluster, topic, restore, send, content } = await withTarget(t)
  await restore(segment(0, 2, [0, 1]))
  // Only the producer's broker knows that the origin was cleared.
  const receipt = await write(cluster, { ...topic, config: { ...topic.config, origin: null } }, [{}])
  assert.ok(receipt.appendedAtMs > EARLIER_MS + 60_000, 'The new record has the time of the restored ones.')
  await cluster.refused(send(segment(2, 5, [2, 3, 4])), 'topic-not-restoring')
  await cluster.refused(send([], { start: 3 }), 'topic-not-restoring')
  // The leader may have proposed a copy before it applied the record.
  const body = encodeStep({ kind: 'restore', segment: segment(3, 5, [3, 4]) })
  const { replica } = partitionOn(cluster, cluster.leaderOf(topic), topic)
  await cluster.finish(replica.propose({ kind: ENTRY_KIND.DATA, recordCount: 0, body, timeoutMs: 1_000 }))
  await cluster.pass(1_000)
  assert.deepEqual((await content()).offsets, [0, 1, 2])
})

test('retention waits until the origin is cleared, and then goes by the times of the source', async (t) => {
  const { cluster, restore, content, open } = await withTarget(t, { retentionMs: 2_000 })
  await restore(segment(0, 9, [1, 2]))
  await restore(segment(9, 20, [{ offset: 10, appendedAtMs: EARLIER_MS + 3_630_000 }]))
  await cluster.pass(6_000)
  assert.deepEqual((await content()).offsets, [1, 2, 10])
  await open()
  await cluster.pass(500)
  assert.deepEqual((await content()).offsets, [10])
})

test('each erasure raises `rewrite` and keeps its key out of later copies, also if it is restored or trimmed', async (t) => {
  const { cluster, topic, ports, restore } = await withTarget(t)
  const rewrite = async () => (await cluster.finish(ports.copies.bounds({ topic, partition: 0 }))).rewrite
  await restore([
    segment(0, 2, [{ offset: 0, key: 'grace' }]),
    segment(2, 9, [{ offset: 3, key: 'alan' }, 5]),
  ])
  await cluster.finish(ports.topics.trim(topic, 0, 2))
  assert.equal(await rewrite(), 0)
  await erase(cluster, topic, 'grace')
  const first = await rewrite()
  assert.ok(first > 0)
  const copy = async () => Buffer.concat((await cluster.finish(pagesOf(ports, topic))).pages)
  assert.ok((await copy()).includes('alan'))
  await erase(cluster, topic, 'alan')
  assert.ok((await rewrite()) > first)
  await restore(segment(9, 11, [10]))
  assert.deepEqual(await copy(), segment(2, 11, [5, 10]))
})

test('readers pass the largest gap, and a time far ahead does not stay', async (t) => {
  const { cluster, topic, ports, restore, content, open, resolve } = await withTarget(t, { keyIndex: true })
  const far = COPY_OFFSET_MAX - 2
  await restore([
    segment(0, far, [{ offset: 0, key: 'a' }]),
    segment(far, far + 2, [{ offset: far, appendedAtMs: Date.UTC(9999, 0) }]),
  ])
  const opened = await open()
  const { baseOffset, appendedAtMs } = await write(cluster, opened, [{ key: 'b' }])
  assert.equal(baseOffset, COPY_OFFSET_MAX)
  assert.ok(appendedAtMs < EARLIER_MS + 2 * 3_600_000)
  assert.deepEqual((await content(topic, 1)).offsets, [0, far, far + 2])
  assert.equal(await resolve({ kind: 'last', count: 3 }), 0)
  const newest = await cluster.finish(
    ports.log.read({ ...readAll(topic), fromOffset: far, isBackward: true }),
  )
  assert.equal(newest.batches[0]?.baseOffset, 0)
  await cluster.pass(500)
  assert.equal(
    (await cluster.finish(ports.latest.get({ topic: opened, partition: 0, key: 'a', freshness: undefined })))
      ?.baseOffset,
    0,
  )
  const ref = { topic: opened, name: 'workers' }
  await cluster.finish(ports.groups.create(ref, { mode: 'queue', config: {}, starts: [] }))
  const request = { mode: 'queue', limit: 10, bytesMax: 1_000, waitMs: 1_000, signal: undefined } as const
  const leased: number[] = []
  for (let count = 0; count < 3; count++)
    leased.push(
      ...(await cluster.finish(ports.groups.fetch(ref, request))).records.map(({ record }) => record.offset),
    )
  assert.deepEqual(leased, [0, far, far + 2])
})

test('a copy is complete and has no duplicate, whenever its leader is killed or cut off @long', async (t) => {
  const cluster = await TestCluster.start(t)
  const topic = await cluster.topic('restored', RESTORING)
  const expected: number[] = []
  for (let round = 0; round < 8; round++) {
    const from = round * 300
    const offsets = Array.from({ length: 100 }, (_, index) => from + 3 * index + 1)
    expected.push(...offsets)
    // Each attempt cuts the same records into other segments.
    const bodyOf = (size: number) =>
      Buffer.concat(
        Array.from({ length: 100 / size }, (_, at) =>
          segment(
            from + 3 * size * at,
            from + 3 * size * (at + 1),
            offsets.slice(size * at, size * (at + 1)),
          ),
        ),
      )
    const leader = await cluster.until(() => cluster.leaderOf(topic))
    const { copies } = cluster.ports(cluster.others(leader)[0]!)
    const send = (size: number) => copies.append({ topic, partition: 0 }, { body: bodyOf(size) })
    const interrupted = send(1).catch(() => undefined)
    const { paxos } = partitionOn(cluster, leader, topic).replica
    const goal = paxos.lastSlot + 1 + 12 * round
    for (let turn = 0; turn < 10_000 && paxos.lastSlot < goal; turn++) await new Promise(setImmediate)
    assert.ok(partitionOn(cluster, leader, topic).logEnd < from + 300, 'The copy is still running.')
    if (round % 2 === 0) await cluster.kill(leader)
    else cluster.isolate(leader)
    await cluster.pass(3_000)
    await cluster.finish(Promise.all([interrupted, send(20)]))
    if (round % 2 === 0) await cluster.open(leader)
    else cluster.network.healAll()
    await cluster.allReady()
    await cluster.until(() => assert.equal(partitionOn(cluster, leader, topic).logEnd, from + 300))
  }
  for (const id of cluster.ids)
    assert.deepEqual((await cluster.finish(contentOf(cluster.ports(id), topic, 100))).offsets, expected)
})

test('the largest record passes between brokers in both directions @long', async (t) => {
  const { cluster, topic, ports, restore } = await withTarget(t)
  const body = segment(0, 1, [{ offset: 0, value: Buffer.alloc(10 * 1024 * 1024, 'x') }])
  await restore(body)
  assert.ok((await cluster.finish(pagesOf(ports, topic))).pages[0]!.equals(body))
})
