import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { TIMESTAMP_BLOCK_BYTES } from '../../../../src/services/log/records/timestamp-index.ts'
import { leadBelow, offsetAtTimestamp } from '../../../../src/services/log/retention/timestamp-ages.ts'
import { partitionOn, withTopic } from '../../../replication/with-topic.ts'
import { textRecord } from '../../../support/cluster.ts'
import { test } from '../../../support/runner/tiers.ts'

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS

/** One broker whose clock has settled, and a topic that keeps records for a day. */
async function agingScene(t: TestContext, retentionFrom: 'append' | 'timestamp') {
  const { cluster, topic } = await withTopic(t, { size: 1 }, { retentionMs: DAY_MS, retentionFrom })
  const skip = async (ms: number) => {
    cluster.clock.standStill(ms)
    await cluster.pass(3_000)
  }
  await skip(HOUR_MS)
  return {
    skip,
    start: () => partitionOn(cluster, 1, topic).logStart,
    trim: (offset: number) => cluster.finish(cluster.services(1).trim(topic, 0, offset)),
    /** Appends a record whose timestamp is this far ahead. By default, it fills a range of the timestamp index. */
    async append(aheadMs: number | undefined, byteCount = TIMESTAMP_BLOCK_BYTES.min) {
      const timestampMs = aheadMs === undefined ? undefined : cluster.broker(1).node.wallMs() + aheadMs
      const records = [{ ...textRecord('x'.repeat(byteCount)), timestampMs }]
      const fields = {
        partition: 0,
        idempotency: undefined,
        expectedOffset: undefined,
        acks: 'majority',
      } as const
      await cluster.finish(cluster.services(1).log.append({ ...fields, topic, records }))
    },
  }
}

for (const [retentionFrom, starts] of [
  ['timestamp', [1, 2, 4]],
  ['append', [0, 4, 4]],
] as const)
  test(`records with old, present and future timestamps expire by their ${retentionFrom} @long`, async (t) => {
    const { append, skip, start } = await agingScene(t, retentionFrom)
    for (const aheadMs of [-3 * DAY_MS, -1, 3 * DAY_MS, -3 * DAY_MS]) await append(aheadMs)
    const seen = []
    for (const ms of [HOUR_MS, 2 * DAY_MS, 3 * DAY_MS]) seen.push(await skip(ms).then(start))
    assert.deepEqual(seen, starts)
  })

test('a timestamp far in the future holds back retention until its record is trimmed @long', async (t) => {
  const { append, skip, start, trim } = await agingScene(t, 'timestamp')
  await append(1_000 * DAY_MS, 1)
  await skip(3 * DAY_MS)
  assert.equal(start(), 0)
  await trim(1)
  await append(undefined, 1)
  await skip(3 * DAY_MS)
  assert.equal(start(), 2)
})

test('a broker clock that was far ahead at the append expires no record before its timestamp does', async () => {
  const block = { from: 5, end: 9, bytes: 1, highestMs: 100, leadMs: -9_000 }
  assert.equal(9_100 + leadBelow([block], { offset: 9, lastAppendedAtMs: 9_100 }), 100)
  // The search by append time has corrected the wrong times, so it finds no record that late.
  assert.equal(await offsetAtTimestamp([block], 100, async () => 9), 5)
  assert.equal(await offsetAtTimestamp([block], 101, async () => 9), 9)
})
