import assert from 'node:assert/strict'
import { test } from 'node:test'
import { WorkQueue } from '../../../../src/base/pools/work-queue.ts'
import {
  OpenedBatches,
  type Found,
  type WorkPace,
} from '../../../../src/services/log/batches/opened-batches.ts'
import { PageCache } from '../../../../src/services/log/batches/page-cache.ts'
import { committedBatch } from '../../../../src/services/log/records/committed-batch.ts'
import { gzipped } from '../../../../src/services/log/records/packing.ts'
import { encodeBatch } from '../../../../src/services/log/records/record-batch.ts'
import { textRecord } from '../../../support/cluster.ts'
import { pluck, upTo } from '../../../support/lists.ts'

const holderOf = (group: string) => ({ group, caller: '', isAdmin: false })
const plain = encodeBatch({
  records: upTo(10).map(() => textRecord('a'.repeat(1_000))),
  appendedAtMs: 1,
  idempotency: undefined,
  expectedOffset: undefined,
})
const packed = gzipped(plain)
const limits = { recordsMax: 1_000, bytesMax: 2.5 * plain.length, holder: holderOf('ada') }

/** Five packed batches of ten records. */
function stored(firstSlot = 1): Found {
  return {
    batches: upTo(5).map((at) => committedBatch(packed, 10 * at, { slot: firstSlot + at })),
    nextOffset: 50,
  }
}

function open(pace: WorkPace) {
  const openings = new WorkQueue({ name: 'openings', unit: 'places', capacity: 100, runningMax: 1 })
  return new OpenedBatches({ pages: new PageCache(1e6, () => 0), openings, pace }, () => holderOf('own'))
}

test('a reader pays for the opened size before the work, opens no more than its limits allow, and shares the result', async () => {
  const paid: unknown[] = []
  const opened = open(
    (byteCount, turn) => void paid.push([byteCount, /ada/.test(turn), opened.inMemory(stored(), 0, limits)]),
  )
  const { batches, nextOffset } = await opened.open(stored(), () => assert.fail(), 0, limits)
  assert.deepEqual(
    [pluck(batches, 'baseOffset'), nextOffset, paid],
    [[0, 10], 20, [[2 * plain.length, true, undefined]]],
  )
  assert.equal(opened.partAt(stored().batches[1]!, 15), batches[1])
  assert.equal((await opened.open(stored(), () => assert.fail(), 0, limits)).batches[0], batches[0])
  assert.equal(paid.length, 1)
  // A round of compaction has put other records at these offsets.
  assert.equal(opened.partAt(stored(100).batches[1]!, 15), undefined)
})

test('waiting readers take turns by caller, and hold no batches meanwhile', async () => {
  const turns: string[] = []
  const opened = open((_, turn) => void turns.push(/ada/.test(turn) ? 'ada' : 'bob'))
  let findCount = 0
  await Promise.all(
    ['ada', 'ada', 'ada', 'ada', 'bob'].map((name, index) => {
      const find = async () => (findCount++, stored(10 * index))
      return opened.open(stored(10 * index), find, 0, { ...limits, holder: holderOf(name) })
    }),
  )
  assert.deepEqual([turns, findCount], [['ada', 'ada', 'bob', 'ada', 'ada'], 3])
})
