import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isFull, spaceOf } from '../../../src/replication/storage/folder.ts'
import { tempDir } from '../../support/temp-dir.ts'

const GIB = 1024 ** 3

test('a disk is full below 5% free space, with a threshold between 512 MiB and 10 GiB', () => {
  const fullBelow = (totalBytes: number, bound: number): readonly boolean[] => [
    isFull(bound - 1, totalBytes, false),
    isFull(bound, totalBytes, false),
  ]
  assert.deepEqual(fullBelow(2 * GIB, 0.5 * GIB), [true, false])
  assert.deepEqual(fullBelow(100 * GIB, 5 * GIB), [true, false])
  assert.deepEqual(fullBelow(4_000 * GIB, 10 * GIB), [true, false])
})

test('a full disk recovers only at 20% above the threshold', () => {
  assert.equal(isFull(6 * GIB - 1, 100 * GIB, true), true)
  assert.equal(isFull(6 * GIB, 100 * GIB, true), false)
})

test('the space of a folder is that of its disk', async (t) => {
  assert.ok((await spaceOf(tempDir(t))()).freeBytes > 0)
})
