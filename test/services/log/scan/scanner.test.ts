import assert from 'node:assert/strict'
import type { ReadRequest, ReadResult } from '../../../../src/services/log/port/log.ts'
import { SCAN_LIMITS, type Selection } from '../../../../src/services/log/port/selection.ts'
import type { KeyOffsets } from '../../../../src/services/log/scan/key-offsets.ts'
import { Scanner } from '../../../../src/services/log/scan/scanner.ts'
import { highWatermark, partitionOn } from '../../../replication/with-topic.ts'
import { readAll } from '../../../support/cluster.ts'
import { offsetsIn, withFourBrokers } from './support.ts'
import { test } from '../../../support/runner/tiers.ts'

const KEYS = Array.from({ length: 1_500 }, (_, n) => (n % 7 === 0 ? undefined : `k${(n * n) % 23}`))
const BATCH_SIZES = [1, 1, 40, 3, 1_000, 1, 200, 254]

const CASES: [Selection | undefined, (key: string | undefined) => boolean][] = [
  [{ keys: ['k1', 'k4'] }, (key) => key === 'k1' || key === 'k4'],
  [{ keys: ['absent'] }, () => false],
  [{ keyPrefixes: ['k1'], filter: '-key:k12' }, (key) => key?.startsWith('k1') === true && key !== 'k12'],
  [undefined, () => true],
]

test('scans @long', async (t) => {
  const { cluster, topic, leader, follower, outside, put, read } = await withFourBrokers(t)
  let count = 0
  for (const size of BATCH_SIZES) await put(KEYS.slice(count, (count += size)), 'x'.repeat(300))
  await cluster.until(() => assert.equal(highWatermark(cluster, follower, topic), KEYS.length))
  const partition = partitionOn(cluster, leader, topic)
  const all = [...KEYS.keys()]

  /** Pages from offset 20 to 1,400 or back, and compares the result with the keys. */
  const check = async (page: (more: Partial<ReadRequest>) => Promise<ReadResult>) => {
    for (const [selection, matches] of CASES)
      for (const isBackward of selection === undefined ? [true] : [false, true])
        for (const limits of [{ recordsMax: 90 }, { scanBytesMax: 50_000 }, { bytesMax: 40_000 }]) {
          const [start, untilOffset] = isBackward ? [1_400, 20] : [20, 1_400]
          const pages: number[][] = []
          for (let fromOffset = start; fromOffset !== untilOffset;) {
            const result = await cluster.finish(
              page({ selection, isBackward, fromOffset, untilOffset, ...limits }),
            )
            assert.notEqual(result.nextOffset, fromOffset)
            assert.ok(offsetsIn(result).length <= (limits.recordsMax ?? 1_000))
            pages.push(offsetsIn(result))
            fromOffset = result.nextOffset
          }
          const expected = all.slice(20, 1_400).filter((offset) => matches(KEYS[offset]))
          assert.deepEqual((isBackward ? pages.reverse() : pages).flat(), expected)
        }
  }

  await t.test('return each match once in both directions, at a replica', () =>
    check((more) => read(follower, more)),
  )

  await t.test('do the same at a broker without a replica', () => check((more) => read(outside, more)))

  await t.test('take candidates from an index as far as it goes, and check them', async () => {
    const index: KeyOffsets = {
      coveredEnd: () => 1_300,
      find(_, { keys, low, high, isBackward, countMax }) {
        assert.ok(high <= 1_300)
        const isListed = (offset: number) =>
          offset % 100 === 0 || keys.some((key) => String(key) === KEYS[offset])
        const offsets = all.slice(low, high).filter(isListed)
        return Promise.resolve((isBackward ? offsets.reverse() : offsets).slice(0, countMax))
      },
    }
    const scanner = new Scanner({ nowMs: () => 0 }, index)
    await check((more) => scanner.scan(partition, { ...readAll(topic), ...more }))
    const { scanned } = await scanner.scan(partition, { ...readAll(topic), selection: { keys: ['absent'] } })
    assert.equal(scanned?.records, 13 + 200)
  })

  await t.test('pay for each slice before they look at it, and end when their time is up', async () => {
    let nowMs = 0
    const pace = (cost: number, turn: string) => {
      assert.deepEqual([cost <= 32 * 1024, turn], [true, 'key:a'])
      nowMs++
      return undefined
    }
    const holder = { group: 'key:a', caller: '', isAdmin: false }
    const request = { ...readAll(topic), holder, selection: { filter: 'absent' } }
    const { scanned, nextOffset } = await new Scanner({ nowMs: () => nowMs, pace }).scan(partition, request)
    assert.ok(scanned!.bytes >= SCAN_LIMITS.bytesInAnyTime && nextOffset < KEYS.length, `${nextOffset}`)
    assert.equal(scanned!.records, nextOffset)
  })

  await t.test(
    'go backwards through records that are larger than their steps, and end at a trim',
    async () => {
      for (let n = 0; n < 5; n++) await put(['large'], 'x'.repeat(400_000))
      await cluster.finish(cluster.services(leader).log.trim(topic, 0, 1_246))
      const result = await cluster.finish(
        read(leader, { isBackward: true, fromOffset: 1_505, bytesMax: 4e6 }),
      )
      assert.deepEqual([result.nextOffset, offsetsIn(result).length], [1_246, 259])
      await cluster.refused(read(leader, { selection: { keys: ['k1'] } }), 'offset-trimmed')
    },
  )

  await t.test('count a record as larger if it is built to make a filter slow', async () => {
    const fromOffset = partition.highWatermark
    for (const item of ['"xx"', '"\\x"'])
      await put(['a', 'b', 'c'], `{"a":[${Array(100).fill(item).join()}]}`)
    const request = { ...readAll(topic), fromOffset, selection: { filter: 'a:b' }, scanBytesMax: 3_000 }
    const { scanned } = await new Scanner({ nowMs: () => 0 }).scan(partition, request)
    assert.equal(scanned?.records, 4)
  })
})
