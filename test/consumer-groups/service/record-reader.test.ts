import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RecordReader } from '../../../src/consumer-groups/consumed/record-reader.ts'
import { committedBatch, encodeBatch } from '../../../src/partition/records/record-batch.ts'
import type { Topic } from '../../../src/types/topic.ts'
import { textRecord } from '../../support/cluster.ts'
import { VirtualClock } from '../../support/virtual-clock.ts'

const TOPIC = { partitions: [{ partition: 0, group: 1 }] } as unknown as Topic
const DRAFT = {
  records: [textRecord('job')],
  appendedAtMs: 0,
  idempotency: undefined,
  expectedOffset: undefined,
}
const BATCH = committedBatch(encodeBatch(DRAFT), 0)

/** The log has committed the batch, but returns it only after the delay. Timers skip ahead. */
function readIndexedAfter(indexedMs: number) {
  let nowMs = 0
  const after = (delayMs: number, run: () => void): void => {
    nowMs += delayMs
    run()
  }
  const clock = new VirtualClock({ nowMs: () => nowMs, random: () => 0, soon: setImmediate, after })
  const read = async () => ({ batches: nowMs < indexedMs ? [] : [BATCH], logStart: 0, highWatermark: 1 })
  return new RecordReader({ read }, clock).batchAt(TOPIC, 0, 0)
}

test('a leased record is read although the index lags behind the high watermark', async () => {
  assert.equal(await readIndexedAfter(50), BATCH)
})

test('the reader gives up on a stalled disk after a second', async () => {
  await assert.rejects(readIndexedAfter(1_001), { code: 'replica-behind' })
})
