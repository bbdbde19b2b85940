import assert from 'node:assert/strict'
import { randomInt } from 'node:crypto'
import { test, type TestContext } from 'node:test'
import fc from 'fast-check'
import type { TopicConfig } from '../../../src/base/topic-settings.ts'
import type { KeyIndex } from '../../../src/services/log/keys/key-index.ts'
import { keyHash } from '../../../src/services/log/port/key-hash.ts'
import {
  NO_RECORD,
  type AppendRequest,
  type LogPosition,
  type ReadRequest,
  type ReadResult,
} from '../../../src/services/log/port/log.ts'
import { kafkaIdempotency } from '../../../src/services/log/port/record.ts'
import type { TransactionRef } from '../../../src/services/log/port/transaction.ts'
import { ABORTED_COUNT } from '../../../src/services/log/records/partition-transactions.ts'
import { partitionOn, withTopic } from '../../replication/with-topic.ts'
import { readAll, textRecord, type ClusterOptions } from '../../support/cluster.ts'
import { ModelPartition } from './transaction-model.ts'

const ONE = { producerId: 1, serial: 1 }
const TWO = { producerId: 2, serial: 1 }
const ALONE = { size: 1 }

const offsetsIn = ({ batches }: ReadResult, from = 0) =>
  batches.flatMap(({ records }) => records.map(({ offset }) => offset)).filter((offset) => offset >= from)

/** The test is the coordinator. Calls go through a follower, if there is one. */
async function open(t: TestContext, config: Partial<TopicConfig> = {}, options: ClusterOptions = {}) {
  const { cluster, topic, leader, followers } = await withTopic(t, options, config)
  const follower = followers[0] ?? leader
  const log = (at = follower) => cluster.ports(at).log
  const partition = (at = cluster.leaderOf(topic)) => partitionOn(cluster, at, topic)
  const append = (records: AppendRequest['records'], more: Partial<AppendRequest> = {}) =>
    log().append({
      topic,
      partition: 0,
      records,
      idempotency: undefined,
      expectedOffset: undefined,
      acks: 'majority',
      ...more,
    })
  const keyed = (keys: string) => keys.split('').map((key) => ({ ...textRecord(key), key }))
  const read = (more: Partial<ReadRequest> = {}, at = follower) =>
    log(at).read({ ...readAll(topic), ...more })
  return {
    ...{ cluster, topic, leader, follower, log, partition, append, keyed, read },
    /** Each letter is a record, and its own key. */
    write: (keys: string, transaction?: TransactionRef) =>
      cluster.finish(append(keyed(keys), { transaction })),
    end: (transaction: TransactionRef, isCommit: boolean, takesOffset = true) =>
      cluster.finish(partition().applyMarker({ ...transaction, isCommit, takesOffset }, 5_000)),
    resolve: (position: LogPosition) =>
      cluster.finish(log().resolve(topic, 0, position, { consistency: 'leader' })),
    latest: async (key: string) =>
      (
        await cluster.finish(
          cluster.ports(follower).latest.get({ topic, partition: 0, key, freshness: undefined }),
        )
      )?.baseOffset,
    /** Reads on until the log makes no progress. */
    async offsets(more: Partial<ReadRequest> = {}, at = follower): Promise<number[]> {
      const offsets: number[] = []
      for (let fromOffset = more.fromOffset ?? 0; ;) {
        const result = await cluster.finish(read({ ...more, fromOffset }, at))
        if (result.nextOffset === fromOffset) return offsets
        offsets.push(...offsetsIn(result, fromOffset))
        fromOffset = result.nextOffset
      }
    },
    erase(key: string, beforeOffset: number) {
      const keyHashes = [keyHash(cluster.broker(leader).store.identity.clusterId, key)]
      return partition().erase({ id: key, keyHashes, beforeOffset })
    },
  }
}

test('every way to read agrees with a list of records, also after trims, rounds and restarts', async (t) => {
  const scene = await open(t, { keyIndex: true }, ALONE)
  const { cluster, topic, partition } = scene
  const model = new ModelPartition()
  const serials = [1, 1, 1]
  const seed = Number(process.env['SEED'] ?? randomInt(2 ** 31))
  t.diagnostic(`SEED=${seed}`)
  const dice = fc.sample(fc.nat(), { numRuns: 5_000, unbiased: true, seed })
  const below = (limit: number) => dice.pop()! % limit
  for (let step = 0; step < 120; step++) {
    const producer = below(3)
    const transaction = { producerId: producer + 1, serial: serials[producer]! }
    const kind = below(20)
    if (kind < 10) {
      const own = kind < 3 ? undefined : transaction
      // Large values make several stretches.
      const drafts = Array.from({ length: 1 + below(3) }, () => ({
        ...textRecord('x'.repeat(below(3) === 0 ? 100_000 : 1)),
        key: 'abcd'[below(4)]!,
        timestampMs: below(4) === 0 ? undefined : 1_700_000_000_000 + below(20_000) - 5_000,
      }))
      const { appendedAtMs } = await cluster.finish(scene.append(drafts, { transaction: own }))
      model.write(
        drafts.map(({ key, timestampMs = appendedAtMs }) => ({ key, timestampMs })),
        own,
      )
    } else if (kind < 18) {
      const marker = { ...transaction, isCommit: below(2) === 0, takesOffset: below(2) === 0 }
      await scene.end(marker, marker.isCommit, marker.takesOffset)
      model.mark(marker)
      serials[producer]!++
    } else if (kind === 18) {
      model.logStart = Math.min(model.stableOffset, model.logStart + below(6))
      assert.equal(
        await cluster.finish(cluster.ports(1).topics.trim(topic, 0, model.logStart)),
        model.logStart,
      )
    } else {
      await cluster.stop(1)
      await cluster.open(1)
      await cluster.allReady()
      await cluster.until(() => assert.ok(partition().isCurrent))
    }
    if (step % 30 === 29) await rewrite()
    await compare()
  }

  /** Erases one key. The round must wait for the open transactions. */
  async function rewrite(): Promise<void> {
    const key = `erased ${model.logEnd}`
    const drafts = [{ ...textRecord(''), key, timestampMs: 2e12 }]
    await cluster.finish(scene.append(drafts))
    model.write(drafts)
    const beforeOffset = model.logEnd
    scene.erase(key, beforeOffset)
    await cluster.pass(300)
    if (model.stableOffset < model.logEnd) await compare()
    for (const producer of serials.keys()) {
      const marker = {
        producerId: producer + 1,
        serial: serials[producer]!++,
        isCommit: below(2) === 0,
        takesOffset: true,
      }
      await scene.end(marker, marker.isCommit)
      model.mark(marker)
    }
    await cluster.until(() => assert.ok(scene.erase(key, beforeOffset)))
    const stay = model.records.filter((record) => record.key !== key && record.state !== 'aborted')
    model.records.splice(0, Infinity, ...stay)
  }

  async function compare(): Promise<void> {
    const { logStart: fromOffset, stableOffset, logEnd } = model
    const shown = model.shown()
    const offsetsOf = (records: typeof shown) => records.map(({ offset }) => offset)
    const key = 'abcd'[below(4)]!
    const ofKey = offsetsOf(shown.filter((record) => record.key === key))
    assert.deepEqual(
      [await scene.resolve({ kind: 'latest' }), await scene.resolve({ kind: 'end' })],
      [stableOffset, logEnd],
    )
    assert.deepEqual(await scene.offsets({ fromOffset, recordsMax: 1 + below(30) }), offsetsOf(shown))
    assert.deepEqual(await scene.offsets({ fromOffset, isUncommitted: true }), offsetsOf(model.shown(true)))
    assert.deepEqual(await scene.offsets({ fromOffset, selection: { keys: [key] } }), ofKey)
    const newest = await cluster.finish(scene.read({ fromOffset: logEnd, isBackward: true, recordsMax: 2 }))
    assert.deepEqual(offsetsIn(newest), offsetsOf(shown).slice(-2))
    assert.equal(await scene.latest(key), ofKey.at(-1))
    const isUncommitted = below(2) === 0
    const timed = model.shown(isUncommitted)
    const highestMs = Math.max(...timed.map(({ timestampMs }) => timestampMs))
    for (const timestampMs of ['highest', 1_700_000_000_000 + below(22_000) - 6_000] as const) {
      const expected = timed.find(
        (record) => record.timestampMs >= (timestampMs === 'highest' ? highestMs : timestampMs),
      )
      assert.equal(
        await scene.resolve({ kind: 'timestamp', timestampMs, isUncommitted }),
        expected?.offset ?? NO_RECORD,
      )
    }
  }
})

test('a marker wakes the readers at the high watermark, and a write wakes only those that read uncommitted', async (t) => {
  const { cluster, read, write, end, follower, partition } = await open(t)
  const woken: string[] = []
  const waitFor = (name: string, more: Partial<ReadRequest>) =>
    read({ waitMs: 60_000, isFollowing: true, ...more }).then((result) => (woken.push(name), result))
  const all = [waitFor('plain', {}), waitFor('key', { selection: { keys: ['a'] } })]
  const uncommitted = waitFor('uncommitted', { isUncommitted: true })
  await write('a', ONE)
  const { highWatermark, logEnd } = await cluster.finish(uncommitted)
  assert.deepEqual([highWatermark, logEnd], [0, 1])
  assert.equal((await write('b')).isHeldBack, true)
  await cluster.until(() => assert.equal(partition(follower).logEnd, 2))
  await cluster.pass(300)
  assert.deepEqual(woken, ['uncommitted'])
  await end(ONE, true)
  assert.deepEqual(
    (await cluster.finish(Promise.all(all))).map((result) => offsetsIn(result)),
    [[0, 1], [0]],
  )
})

test('a broker that has acknowledged a write shows it after the commit, even if its replica lacks the marker', async (t) => {
  const { cluster, topic, read, write, end, log, follower, partition } = await open(t)
  await write('a', ONE)
  const before = await cluster.finish(read())
  assert.deepEqual([offsetsIn(before), before.highWatermark, before.logEnd], [[], 0, 1])
  await cluster.until(() => assert.equal(partition(follower).logEnd, 1))
  cluster.isolate(follower)
  await end(ONE, true, false)
  cluster.network.healAll()
  assert.equal(partition(follower).highWatermark, 0)
  const [after, latest] = await cluster.finish(
    Promise.all([read(), log().resolve(topic, 0, { kind: 'latest' })]),
  )
  assert.deepEqual([offsetsIn(after), latest], [[0], 1])
})

test('positions end at the high watermark and count only records, but Expected-Offset uses the end of the log', async (t) => {
  const { cluster, topic, write, end, resolve, append, keyed, read, log } = await open(t)
  await write('ab')
  await write('xx', ONE)
  await end(ONE, false)
  await cluster.finish(append(keyed('y'), { transaction: TWO, idempotency: kafkaIdempotency(2, 4, 0) }))
  await cluster.pass(10)
  const { appendedAtMs: timeMs } = await write('c')
  assert.deepEqual(
    [await resolve({ kind: 'last', count: 1 }), await resolve({ kind: 'time', timeMs })],
    [1, 5],
  )
  assert.equal((await cluster.finish(read({ fromOffset: 7 }))).nextOffset, 7)
  await cluster.refused(read({ fromOffset: 8 }), 'offset-out-of-range')
  await cluster.refused(cluster.ports(1).topics.trim(topic, 0, 6), 'offset-out-of-range')
  await cluster.refused(append(keyed('d'), { expectedOffset: 5 }), 'offset-mismatch')
  await cluster.finish(append(keyed('d'), { expectedOffset: 7 }))
  await cluster.refused(append(keyed('x'), { transaction: ONE }), 'transaction-ended')
  const [{ producerId, epoch, openFrom } = assert.fail()] = await cluster.finish(log().producers(topic, 0))
  assert.deepEqual([producerId, epoch, openFrom], [2, 4, 5])
})

test('a topic can refuse transactions, and then gets no gap from a marker', async (t) => {
  const { cluster, append, keyed, end, partition } = await open(t, { transactions: false }, ALONE)
  await cluster.refused(append(keyed('a'), { transaction: ONE }), 'transactions-disabled')
  await end(ONE, false)
  assert.equal(partition().logEnd, 0)
})

test('a conditional write waits for open transactions, and counts only committed records', async (t) => {
  const { cluster, append, keyed, write, end, partition, latest } = await open(t, { keyIndex: true })
  const putIf = (expected: number) => append(keyed('a'), { conditions: [{ key: 'a', expected }] })
  await write('a')
  await write('a', ONE)
  assert.match(
    (await cluster.refused(putIf(0), 'overloaded')).message,
    /nothing was stored\. Transaction 1-1 has been open .* from offset 1 on/,
  )
  const waiting = putIf(0)
  await cluster.pass(300)
  await end(ONE, false)
  assert.equal((await cluster.finish(waiting)).baseOffset, 3)
  await write('a', TWO)
  const overtaken = cluster.refused(
    Promise.all([putIf(3), partition().applyMarker({ ...TWO, isCommit: true, takesOffset: false }, 5_000)]),
    'key-changed',
  )
  assert.equal((await overtaken).facts.keyOffset, 4)
  await cluster.until(() => assert.equal((partition().keys as KeyIndex).serving?.untilOffset, 5))
  assert.equal(await latest('a'), 4)
})

test('compaction waits for open transactions without delaying other topics, and an aborted record replaces nothing', async (t) => {
  const config = { cleanup: 'compact', compactWithinMs: 1_000 } as const
  const { cluster, write, end, offsets, partition, log } = await open(t, config, ALONE)
  await write('abb')
  await write('a', ONE)
  await write('b', TWO)
  await cluster.pass(2_000)
  const other = await cluster.topic('other', config)
  const records = [{ ...textRecord(''), key: 'k' }]
  await cluster.finish(
    log().append({
      topic: other,
      partition: 0,
      records,
      idempotency: undefined,
      expectedOffset: undefined,
      acks: 'majority',
    }),
  )
  await cluster.until(() => assert.ok(partitionOn(cluster, 1, other).compactionSlot > 0))
  assert.deepEqual(await offsets({ isUncommitted: true }), [0, 1, 2, 3, 4])
  // This transaction has records on both sides of the round's start.
  await write('a', ONE)
  await end(ONE, false)
  await end(TWO, true)
  await cluster.until(() => assert.ok(partition().compactionSlot > 0))
  assert.deepEqual(await offsets(), [0, 4])
})

test('the leader removes aborted records when there are many', async (t) => {
  const limits: { round: number } = ABORTED_COUNT
  const { round } = limits
  t.after(() => (limits.round = round))
  limits.round = 3
  const { cluster, write, end, offsets, partition } = await open(t, {}, ALONE)
  await write('a')
  for (const serial of [1, 2, 3]) {
    await cluster.pass(100)
    assert.equal(partition().compactionSlot, 0)
    await write('x', { producerId: 1, serial })
    await end({ producerId: 1, serial }, false)
  }
  await cluster.until(() => assert.ok(partition().compactionSlot > 0))
  const { compactionSlot } = partition()
  await cluster.pass(2_000)
  assert.deepEqual(
    [await offsets({ isUncommitted: true }), partition().compactionSlot],
    [[0], compactionSlot],
  )
})

test('retention waits at an open transaction, and a replica that is reset learns what was aborted', async (t) => {
  const { cluster, topic, write, end, offsets, partition, leader, follower } = await open(t, {
    retentionMs: 3_000,
    maxLagMs: 500,
  })
  const [absent] = cluster.others(leader, follower) as [number]
  await cluster.kill(absent)
  await write('a')
  await cluster.pass(1_500)
  await write('x', ONE)
  await write('b')
  await cluster.pass(12_000)
  assert.deepEqual([partition().logStart, partition().replica.paxos.logStart.offset], [1, 1])
  await cluster.finish(
    cluster
      .services(leader)
      .directory.alter(topic.name, { config: { retentionMs: null }, partitions: undefined }, undefined),
  )
  await end(ONE, false)
  await cluster.open(absent)
  await cluster.until(() => assert.ok(partition(absent).isCurrent && partition(absent).logEnd === 4))
  assert.deepEqual(await offsets({ fromOffset: 1 }, absent), [2])
})

test('a long batch takes one slot, is read in parts from memory and from disk, and can be trimmed anywhere', async (t) => {
  const { cluster, topic, append, read, offsets, partition, follower } = await open(t)
  const records = Array.from({ length: 4_500 }, (_, n) => textRecord(String(n)))
  const slots = partition().replica.paxos.lastSlot
  assert.equal((await cluster.finish(append(records))).recordCount, 4_500)
  assert.equal(partition().replica.paxos.lastSlot, slots + 1)
  assert.equal(await cluster.finish(cluster.ports(follower).topics.trim(topic, 0, 2_500)), 2_500)
  await cluster.pass(2_000)
  for (const _ of ['memory', 'disk']) {
    const { batches, logStart } = await cluster.finish(read({ fromOffset: 2_500, recordsMax: 1 }))
    assert.deepEqual(
      [logStart, batches.length, batches[0]!.recordCount, String(batches[0]!.records[500]!.value)],
      [2_500, 1, 1_000, '2500'],
    )
    assert.equal((await offsets({ fromOffset: 2_500 })).length, 2_000)
    await cluster.refused(read({ fromOffset: 2_499 }), 'offset-trimmed')
    await cluster.stop(follower)
    await cluster.open(follower)
    await cluster.until(() => assert.ok(partition(follower).isCurrent))
  }
  await cluster.finish(cluster.ports(follower).topics.trim(topic, 0, 4_500))
  await cluster.until(() => assert.equal(partition(follower).replica.paxos.logStart.offset, 4_500))
})

test('any erasure frees the records that a trim inside a batch has hidden', async (t) => {
  const { cluster, topic, write, erase, offsets, partition } = await open(t, {}, ALONE)
  const { slot: batchSlot } = await write('abc')
  await cluster.finish(cluster.ports(1).topics.trim(topic, 0, 2))
  await cluster.until(() => assert.ok(erase('other', 3)))
  await cluster.until(() => assert.ok(partition().replica.paxos.logStart.slot > batchSlot!))
  assert.deepEqual([partition().logStart, await offsets({ fromOffset: 2 })], [2, [2]])
})
