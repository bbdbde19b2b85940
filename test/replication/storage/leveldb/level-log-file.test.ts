import assert from 'node:assert/strict'
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { Level } from 'level'
import { crc32c } from '../../../../src/base/codec/crc32c.ts'
import { numberOf, recordKey } from '../../../../src/replication/storage/keys.ts'
import { keysPutBy, maskChecksum } from '../../../../src/replication/storage/leveldb/level-encoding.ts'
import {
  doubtOfLogs,
  encodeLogFile,
  isFlawless,
  LOG_BLOCK_BYTES,
  readWriteAheadLog,
} from '../../../../src/replication/storage/leveldb/level-log-file.ts'
import { readAsLevelDb } from '../../../sim/harness/level-log.ts'
import { Random } from '../../../support/random.ts'
import { scaled, test } from '../../../support/runner/tiers.ts'
import { tempDir } from '../../../support/temp-dir.ts'

const open = (folder: string) =>
  new Level<Buffer, Buffer>(folder, { keyEncoding: 'buffer', valueEncoding: 'buffer' })
const lsnsOf = (records: readonly Buffer[]) => records.flatMap((record) => keysPutBy(record)!.map(numberOf))
const valuesOf = (...sizes: number[]) => sizes.map((size) => Buffer.alloc(size, 'value'))
/** The bytes of a log that are not the value, for one put of at least 16 KiB. */
const OVERHEAD = 33

/** Has the real LevelDB write the values as the journal records 1, 2, and so on. */
async function written(t: TestContext, values: readonly Buffer[]) {
  const folder = tempDir(t)
  const database = open(folder)
  for (const [at, value] of values.entries()) await database.put(recordKey(at + 1), value)
  await database.close()
  const name = readdirSync(folder).find((each) => each.endsWith('.log'))!
  return { folder, name, bytes: readFileSync(join(folder, name)) }
}

function changed(bytes: Buffer, at: number, mask: number): Buffer {
  const copy = Buffer.from(bytes)
  copy[at]! ^= mask
  return copy
}

test("reads and writes exactly LevelDB's bytes, wherever a record ends in its block", async (t) => {
  for (const left of [0, 3, 7, 8]) {
    const { bytes } = await written(t, valuesOf(LOG_BLOCK_BYTES - OVERHEAD - left, 70_000, 0))
    const file = readWriteAheadLog(bytes)
    assert.ok(isFlawless(file))
    assert.deepEqual(lsnsOf(file.records), [1, 2, 3])
    assert.ok(encodeLogFile(file.records).equals(bytes))
  }
})

test('corrects any one flipped bit, also in the last record and its length', async (t) => {
  const { bytes } = await written(t, [...valuesOf(20, 20), Buffer.alloc(20)])
  for (let bit = 0; bit < 8 * bytes.length; bit++) {
    const file = readWriteAheadLog(changed(bytes, bit >> 3, 1 << (bit & 7)))
    assert.deepEqual([file.correctedCount, doubtOfLogs([file])], [1, undefined], `bit ${bit}`)
    assert.ok(encodeLogFile(file.records).equals(bytes), `bit ${bit}`)
  }
})

test('a wrong byte costs at most its own record, and is never taken for a torn write', async (t) => {
  const { bytes } = await written(t, valuesOf(20, 20, 20))
  for (let at = 0; at < bytes.length; at++) {
    const file = readWriteAheadLog(changed(bytes, at, 0xff))
    const hit = file.correctedCount > 0 ? undefined : 1 + Math.floor((3 * at) / bytes.length)
    assert.deepEqual(
      lsnsOf(file.records),
      [1, 2, 3].filter((lsn) => lsn !== hit),
      `byte ${at}`,
    )
    assert.equal(doubtOfLogs([file]), hit === 3 ? 'damaged' : undefined, `byte ${at}`)
  }
})

test('a header with a wrong checksum and a length beyond the file is damage', async (t) => {
  const { bytes } = await written(t, valuesOf(20, 20))
  assert.equal(doubtOfLogs([readWriteAheadLog(bytes.fill(0x11, 0, 6))]), 'damaged')
})

test('a write that breaks off is torn, whether the file ends there or continues with zeros', async (t) => {
  const { bytes } = await written(t, valuesOf(20, 40_000))
  const ended = [52, 57, 58, 100, LOG_BLOCK_BYTES, LOG_BLOCK_BYTES + 3, bytes.length - 1].map((end) =>
    bytes.subarray(0, end),
  )
  const zeroed = [51, 512, LOG_BLOCK_BYTES, 36_864].map((from) => Buffer.from(bytes).fill(0, from))
  for (const file of [...ended, ...zeroed].map(readWriteAheadLog))
    assert.deepEqual([lsnsOf(file.records), doubtOfLogs([file])], [[1], 'torn'])
})

test('a record that contains a log file is not read as one', async (t) => {
  const inner = (await written(t, valuesOf(20, 20, 20))).bytes
  const { bytes } = await written(t, [inner])
  const torn = readWriteAheadLog(bytes.subarray(0, -1))
  assert.deepEqual([torn.records, doubtOfLogs([torn])], [[], 'torn'])
  assert.deepEqual(readWriteAheadLog(bytes.fill(0, 0, 10)).records, [])
})

test('a torn record does not end where a producer has made its checksum match', async (t) => {
  const inner = (await written(t, valuesOf(20))).bytes
  const { bytes } = await written(t, [Buffer.concat([inner, ...valuesOf(100)])])
  bytes.writeUInt32LE(maskChecksum(crc32c(bytes, 6, bytes.indexOf(inner))))
  const torn = readWriteAheadLog(bytes.subarray(0, -1))
  assert.deepEqual([torn.records, doubtOfLogs([torn])], [[], 'torn'])
})

test("the simulators' model of a damaged log loses what the real LevelDB loses @scaled", async (t) => {
  const random = new Random(1)
  const { folder, name, bytes } = await written(
    t,
    valuesOf(...Array.from({ length: 40 }, () => random.integer(4_000))),
  )
  for (let count = 0; count < scaled(30); count++) {
    const damaged = changed(bytes, random.integer(bytes.length), 1)
    const copy = tempDir(t)
    cpSync(folder, copy, { recursive: true })
    writeFileSync(join(copy, name), damaged)
    const database = open(copy)
    const kept = (await database.keys().all()).map(numberOf)
    await database.close()
    assert.ok(kept.length < 40)
    assert.deepEqual(lsnsOf(readAsLevelDb(damaged)), kept)
  }
})
