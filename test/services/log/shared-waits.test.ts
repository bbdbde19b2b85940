import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { GroupId } from '../../../src/base/ids.ts'
import type { Topic } from '../../../src/base/topic.ts'
import type { ReadResult } from '../../../src/services/log/port/log.ts'
import { SharedWaits } from '../../../src/services/log/shared-waits.ts'
import { countedBatch, storedRecord } from '../../api/http/support/batches.ts'
import { readAll } from '../../support/cluster.ts'
import { VirtualClock } from '../../support/virtual-clock.ts'

function waitFor(
  shared: Pick<ReadResult, 'batches' | 'nextOffset'>,
  recordsMax: number,
): Promise<ReadResult> {
  const waits = new SharedWaits(new VirtualClock(), () =>
    Promise.resolve({ ...shared, logStart: 0, highWatermark: 9 }),
  )
  return waits.read(1 as GroupId, { ...readAll({} as Topic), recordsMax, waitMs: 1_000, isFollowing: true })
}

test('a reader that takes only a part of a shared read continues after that part', async () => {
  const batches = [0, 1, 2].map((offset) => countedBatch([storedRecord(offset)]))
  const result = await waitFor({ batches, nextOffset: 9 }, 2)
  assert.deepEqual([result.batches.length, result.nextOffset], [2, 2])
})

test('a shared read that covers only a gap ends the wait', async () => {
  assert.equal((await waitFor({ batches: [], nextOffset: 9 }, 2)).nextOffset, 9)
})
