import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Snapshots } from '../../../src/replication/replica/snapshots.ts'
import { decodeRows } from '../../../src/replication/storage/index/checkpoint-rows.ts'
import type { Row } from '../../../src/replication/storage/log-store.ts'
import { slot } from '../../../src/base/ids.ts'

const MEBIBYTE = 1024 * 1024
const MACHINE = { offset: 1, lastAppendedAtMs: 2, logBytes: 3 }
const row = (at: number): Row => ({ key: Buffer.of(at), value: Buffer.alloc(100 * 1024, at) })

function* rows(count: number): Generator<Row> {
  for (let at = 0; at < count; at++) yield row(at)
}

/** Runs turns until none is requested. `pendingBytes` is the disk's backlog. */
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

test('snapshots are encoded in order, one part per turn, and delivered when complete', () => {
  const { snapshots, run } = scene()
  const delivered: number[] = []
  for (const at of [7, 8])
    snapshots.take({}, { slot: slot(at), machine: MACHINE, rows: rows(10) }, (whole) => {
      delivered.push(whole.slot)
      assert.deepEqual(whole.machine, MACHINE)
      assert.deepEqual(decodeRows(whole.parts), [...rows(10)])
    })
  assert.equal(run(), 12, 'Five parts and a word of each.')
  assert.deepEqual(delivered, [7, 8])
})

test('no snapshot starts while the disk is busy, or after its owner was dropped', () => {
  const { usage, snapshots, turn, run } = scene()
  const delivered: number[] = []
  const [one, other] = [{}, {}]
  for (const [owner, at] of [
    [one, 1],
    [other, 2],
  ] as const)
    snapshots.take(owner, { slot: slot(at), machine: MACHINE, rows: rows(1) }, () => delivered.push(at))
  usage.pendingBytes = 33 * MEBIBYTE
  assert.equal(turn(), 17, 'It looks again a little later.')
  snapshots.drop(one)
  usage.pendingBytes = 0
  turn()
  run()
  assert.deepEqual(delivered, [2])
})
