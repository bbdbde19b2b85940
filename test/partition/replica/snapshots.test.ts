import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Snapshots } from '../../../src/partition/replica/snapshots.ts'
import { decodeRows } from '../../../src/storage/index/checkpoint-rows.ts'
import type { Row } from '../../../src/storage/log-store.ts'
import { slot } from '../../../src/types/ids.ts'

const MEBIBYTE = 1024 * 1024
const MACHINE = { offset: 1, lastAppendedAtMs: 2, logBytes: 3 }
const row = (at: number): Row => ({ key: Buffer.of(at), value: Buffer.alloc(100 * 1024, at) })

function* rows(count: number): Generator<Row> {
  for (let at = 0; at < count; at++) yield row(at)
}

/** Takes turns until nobody wants another; `pendingBytes` wait for the disk. */
function scene() {
  const usage = { journalBytes: 0, syncCount: 0, syncedWriteCount: 0, oldestPendingMs: 0, pendingBytes: 0 }
  let isAwake = false
  const snapshots = new Snapshots({ usage: () => usage }, { wake: () => (isAwake = true) })
  const turn = (): number | undefined => {
    isAwake = false
    return snapshots.takeTurn({ nowMs: 7, random: 0 })
  }
  const run = (): number => {
    let count = 0
    while (isAwake) {
      count++
      turn()
    }
    return count
  }
  return { usage, snapshots, turn, run }
}

test('tables are encoded one after the other and one part a turn, and told when they are whole', () => {
  const { snapshots, run } = scene()
  const told: number[] = []
  for (const at of [7, 8])
    snapshots.take({}, { slot: slot(at), machine: MACHINE, rows: rows(10) }, (whole) => {
      told.push(whole.slot)
      assert.deepEqual(whole.machine, MACHINE)
      assert.deepEqual(decodeRows(whole.parts), [...rows(10)])
    })
  assert.equal(run(), 12, 'Five parts and a word of each.')
  assert.deepEqual(told, [7, 8])
})

test('none is begun while much waits for the disk, and none of an owner that is gone', () => {
  const { usage, snapshots, turn, run } = scene()
  const told: number[] = []
  const [one, other] = [{}, {}]
  for (const [owner, at] of [
    [one, 1],
    [other, 2],
  ] as const)
    snapshots.take(owner, { slot: slot(at), machine: MACHINE, rows: rows(1) }, () => told.push(at))
  usage.pendingBytes = 33 * MEBIBYTE
  assert.equal(turn(), 17, 'It looks again a little later.')
  snapshots.drop(one)
  usage.pendingBytes = 0
  turn()
  run()
  assert.deepEqual(told, [2])
})
