import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  AHEAD,
  POSITIONS_MAX,
  ReadAhead,
  type ReadLimits,
} from '../../../src/services/log/batches/batch-source.ts'
import { groupId } from '../../../src/base/ids.ts'
import type { CommittedBatch } from '../../../src/services/log/port/record.ts'
import { eventually } from '../../support/eventually.ts'

const [A, B] = [groupId(1), groupId(2)]
const BATCH_BYTES = 100
const PIECE: ReadLimits = { recordsMax: 10, bytesMax: 2 * BATCH_BYTES }

function batchesFrom(offset: number, count: number): CommittedBatch[] {
  return Array.from({ length: count }, (_, index) => ({
    baseOffset: offset + index,
    recordCount: 1,
    appendedAtMs: 0,
    byteLength: BATCH_BYTES,
    idempotency: undefined,
    records: [],
  }))
}

/** Reads two batches at a time. `loads` records the disk reads; a read-ahead returns ten batches. */
function open(bytesMax: number) {
  const clock = { nowMs: 1_000 }
  const ahead = new ReadAhead(bytesMax, () => clock.nowMs)
  const loads: ReadLimits[] = []
  const read = async (group: typeof A, offset: number) => {
    const batches = await ahead.read({ group, offset }, PIECE, (piece) => {
      loads.push(piece)
      return Promise.resolve(batchesFrom(offset, piece === AHEAD ? 10 : 2))
    })
    return batches.map(({ baseOffset }) => baseOffset)
  }
  return { clock, ahead, loads, read }
}

test('a sequential reader triggers a read-ahead and is then served from memory', async () => {
  const { ahead, loads, read } = open(2 * AHEAD.bytesMax)
  assert.deepEqual(await read(A, 0), [0, 1])
  assert.deepEqual(await read(B, 2), [2, 3], 'Of another group.')
  assert.deepEqual(loads, [PIECE, PIECE])
  for (let offset = 2; offset < 12; offset += 2) assert.deepEqual(await read(A, offset), [offset, offset + 1])
  assert.deepEqual(loads, [PIECE, PIECE, AHEAD])
  assert.equal(ahead.bytes, 0)
  await read(A, 12)
  assert.deepEqual(loads.at(-1), AHEAD)
  assert.equal(ahead.bytes, 8 * BATCH_BYTES)
})

test('with a full budget, nothing is read ahead until old entries expire', async () => {
  const { clock, ahead, loads, read } = open(AHEAD.bytesMax + BATCH_BYTES)
  await read(A, 0)
  await read(A, 2)
  await read(B, 0)
  await read(B, 2)
  assert.deepEqual(loads, [PIECE, AHEAD, PIECE, PIECE])
  assert.equal(ahead.bytes, 8 * BATCH_BYTES)
  clock.nowMs += 10_000
  await read(A, 100)
  await read(A, 102)
  assert.deepEqual(loads.slice(4), [PIECE, AHEAD])
  assert.equal(ahead.bytes, 8 * BATCH_BYTES)
})

test('the number of tracked positions is bounded', async () => {
  const { loads, read } = open(2 * AHEAD.bytesMax)
  for (let reader = 0; reader <= POSITIONS_MAX; reader++) await read(A, reader * 10)
  loads.length = 0
  await read(A, 12)
  await read(A, 2)
  assert.deepEqual(loads, [AHEAD, PIECE])
})

test('while loads wait, the next one starts only when the pace allows it', async () => {
  const turns: (() => void)[] = []
  const pace = (byteCount: number) => {
    assert.equal(byteCount, 2 * BATCH_BYTES)
    return new Promise<void>((resolve) => turns.push(resolve))
  }
  const ahead = new ReadAhead(0, () => 0, pace)
  let loadCount = 0
  const read = (offset: number) =>
    ahead.read({ group: A, offset }, PIECE, async () => (loadCount++, batchesFrom(offset, 2)))
  await read(0)
  assert.equal(turns.length, 0, 'A single reader is not paced.')
  const reads = Promise.all([10, 20, 30, 40, 50].map(read))
  await eventually(() => assert.equal(turns.length, 4))
  assert.equal(loadCount, 5)
  for (const turn of turns) turn()
  await reads
  assert.equal(loadCount, 6)
})
