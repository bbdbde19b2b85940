import assert from 'node:assert/strict'
import type { ReadResult } from '../../../../src/services/log/port/log.ts'
import type { Selection } from '../../../../src/services/log/port/selection.ts'
import { KEY_LINGER_MS, KeyWatch } from '../../../../src/services/log/scan/key-watch.ts'
import { partitionOn } from '../../../replication/with-topic.ts'
import { VirtualClock } from '../../../support/virtual-clock.ts'
import { offsetsIn, withFourBrokers } from './support.ts'
import { test } from '../../../support/runner/tiers.ts'

const many = (count: number, key: string) => Array<string>(count).fill(key)

test('live readers with a selection @long', async (t) => {
  const { cluster, topic, leader, follower, followers, outside, put, read } = await withFourBrokers(t)
  const replicas = [leader, ...followers].map((id) => partitionOn(cluster, id, topic))
  const end = () => Math.max(...replicas.map(({ highWatermark }) => highWatermark))
  const wait = (at: number, selection: Selection | undefined, fromOffset = end(), waitMs = 5_000) =>
    read(at, { selection, fromOffset, waitMs, isFollowing: true })
  const spies = replicas.map((replica) => t.mock.method(replica, 'read'))
  const readCount = (some = spies) => some.reduce((sum, spy) => sum + spy.mock.callCount(), 0)

  for (const [where, at] of [
    ['at a replica', follower],
    ['at a broker without a replica', outside],
  ] as const) {
    await t.test(
      `${where}, 1,000 readers of keys cost one read of each batch, and scan only their own records`,
      async () => {
        const start = end()
        const reads = Array.from({ length: 1_000 }, (_, n) => wait(at, { keys: [`k${n}`] }))
        await cluster.pass(200)
        // The leader serves the broker without a replica.
        const serving = [spies[at === outside ? 0 : 1]!]
        const before = readCount(serving)
        for (let batch = 0; batch < 10; batch++) await put([...many(99, 'other'), `k${batch}`])
        const count = readCount(serving) - before
        assert.ok(count >= 9 && count <= 11, `${count} reads`)
        for (const [n, result] of (await cluster.finish(Promise.all(reads))).entries()) {
          const expected =
            n < 10 ? [[start + n * 100 + 99], start + n * 100 + 100, 1] : [[], start + 1_000, 0]
          assert.deepEqual([offsetsIn(result), result.nextOffset, result.scanned?.records], expected)
        }
      },
    )

    await t.test(
      `${where}, a reader of a key stops at its end, although no record has that key`,
      async () => {
        const fromOffset = end()
        const request = {
          selection: { keys: ['none'] },
          fromOffset,
          untilOffset: fromOffset + 1,
          waitMs: 20_000,
        }
        const reading = read(at, { ...request, isFollowing: true })
        await cluster.pass(200)
        await put(['other', 'other'])
        assert.equal((await cluster.finish(reading, { withinMs: 1_000 })).nextOffset, fromOffset + 1)
      },
    )

    await t.test(
      `${where}, a reader that comes back late does not scan what was ruled out meanwhile`,
      async () => {
        const selection = { keys: ['ada', 'bob'], filter: '-skip' }
        const start = (await cluster.finish(wait(at, selection, end(), 100))).nextOffset
        await put(['ada', ...many(500, 'other'), 'bob'])
        await put(['ada'], 'skip')
        await cluster.pass(200)
        const late = await cluster.finish(wait(at, selection, start))
        assert.deepEqual(
          [offsetsIn(late), late.nextOffset, late.scanned?.records],
          [[start, start + 501], end(), 3],
        )
      },
    )

    await t.test(
      `${where}, readers with different selections wait at one offset, and get their own records`,
      async () => {
        const start = end()
        const selections = [
          { keys: ['a1'] },
          { keyPrefixes: ['a'] },
          { filter: 'key:b' },
          { keys: ['a1'], filter: 'y' },
        ]
        const reads = [...selections, undefined].map((selection) => wait(at, selection))
        await cluster.pass(200)
        await put(['c'])
        await put(['a2', 'b', 'a1'])
        const results = await cluster.finish(Promise.all(reads))
        const found = results.map((result) => offsetsIn(result).map((offset) => offset - start))
        assert.deepEqual(found, [[3], [1, 3], [2], [], [0]])
        assert.deepEqual(
          results.map(({ scanned }) => scanned?.records),
          [1, 4, 4, 1, undefined],
        )
      },
    )
  }

  await t.test('a watch stops reading some time after its last reader has left', async () => {
    await cluster.pass(3 * KEY_LINGER_MS + 1_000)
    const before = readCount()
    await put(['ada'])
    await cluster.pass(200)
    assert.equal(readCount(), before)
  })

  await t.test('slow and fast readers get each record once, also when the leader dies', async () => {
    const expected: number[] = []
    const stop = new AbortController()
    const readers = [outside, follower].flatMap((at) =>
      [0, 30, 700].flatMap((pauseMs) =>
        [{ keys: ['hot', 'warm'] }, { keyPrefixes: ['hot', 'warm'] }].map((selection) => {
          const got: number[] = []
          const follow = async (fromOffset: number) => {
            while (!stop.signal.aborted) {
              const how = { selection, fromOffset, recordsMax: 25, waitMs: 400, isFollowing: true }
              const result = await read(at, how).catch(() => undefined)
              got.push(...(result === undefined ? [] : offsetsIn(result)))
              fromOffset = result?.nextOffset ?? fromOffset
              if (pauseMs > 0 || result === undefined)
                await new Promise<void>((resolve) => void cluster.clock.later(resolve, pauseMs + 1))
            }
          }
          return { got, ended: follow(end()) }
        }),
      ),
    )
    for (let round = 0; round < 12; round++) {
      if (round === 6) await cluster.kill(leader)
      if (round === 6) await cluster.until(() => cluster.leaderOf(topic))
      const keys = ['warm', 'other', ...many(round % 3 === 0 ? 40 : 1, 'hot'), 'other']
      const { baseOffset } = await put(keys, 'x', cluster.leaderOf(topic))
      expected.push(...keys.flatMap((key, index) => (key === 'other' ? [] : [baseOffset! + index])))
    }
    await cluster.until(() => readers.forEach(({ got }) => assert.deepEqual(got, expected)))
    stop.abort()
    await cluster.finish(Promise.all(readers.map(({ ended }) => ended)))
  })
})

test('a broker remembers a bounded number of keys whose readers have left @long', () => {
  const commons = { timers: new VirtualClock(), seed: 1, idleKeyCount: 0 }
  const start: ReadResult = { batches: [], nextOffset: 0, logStart: 0, highWatermark: 0 }
  const watch = new KeyWatch(commons, start, () => new Promise(() => {}))
  for (let first = 0; first < 100_000; first += 100) {
    const selection = { keys: Array.from({ length: 100 }, (_, n) => `customer-${first + n}`) }
    watch.leave(watch.enter(selection), selection)
  }
  assert.equal(commons.idleKeyCount, 50_000)
  watch.stop(new Error('over'))
  assert.equal(commons.idleKeyCount, 0)
})
