import assert from 'node:assert/strict'
import { readdir, readFile, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { LevelKeyValue } from '../../../../src/replication/storage/leveldb/level-key-value.ts'
import {
  findTruncatedTables,
  findDamagedTables,
  isIntactTable,
} from '../../../../src/replication/storage/leveldb/level-tables.ts'
import { tempDir } from '../../../support/temp-dir.ts'
import { tablesIn } from '../samples.ts'
import { test } from '../../../support/runner/tiers.ts'

/** A folder with one table of several blocks. */
async function writeTable(t: TestContext): Promise<{ folder: string; name: string }> {
  const folder = join(tempDir(t), 'database')
  const database = await LevelKeyValue.open(folder, {
    writeBufferBytes: 1024 * 1024,
    cacheBytes: 65_536,
    mayCreate: true,
    damaged: (reason) => new Error(reason),
  })
  for (let at = 0; at < 40; at++) {
    const key = Buffer.from([1, at])
    await database.batch([{ type: 'put', key, value: Buffer.alloc(300, at) }], { sync: false })
  }
  await database.compact({ from: Buffer.from([1]), below: Buffer.from([2]) })
  await database.close()
  const [name] = (await readdir(folder)).filter((file) => file.endsWith('.ldb'))
  assert.ok(name !== undefined)
  return { folder, name }
}

test('finds every flipped bit of what LevelDB reads of a table @long', async (t) => {
  const { folder, name } = await writeTable(t)
  const table = await readFile(join(folder, name))
  assert.equal(isIntactTable(table), true)
  let unseenCount = 0
  for (let at = 0; at < table.length; at++) {
    const flipped = Buffer.from(table)
    flipped[at] = (flipped[at] as number) ^ (1 << (at % 8))
    if (!isIntactTable(flipped)) continue
    unseenCount++
    // The footer has unused padding between the two handles and the magic number.
    assert.ok(at >= table.length - 48 && at < table.length - 8, `${at}`)
  }
  assert.ok(unseenCount < 40, `${unseenCount} of ${table.length}`)
})

test('detects a truncated or invalid table', async (t) => {
  const { folder, name } = await writeTable(t)
  assert.deepEqual(await findDamagedTables(folder, await tablesIn(folder)), [])
  const path = join(folder, name)
  const table = await readFile(path)
  for (const bytes of [table.length - 1, table.length / 2, 60, 8, 0]) {
    await writeFile(path, table)
    await truncate(path, Math.floor(bytes))
    assert.deepEqual(await findDamagedTables(folder, await tablesIn(folder)), [name], `${bytes} bytes`)
    assert.deepEqual(await findTruncatedTables(folder, [name]), [name], `${bytes} bytes`)
  }
  await writeFile(path, Buffer.alloc(table.length, 0xff))
  assert.deepEqual(await findDamagedTables(folder, await tablesIn(folder)), [name])
  assert.deepEqual(await findTruncatedTables(folder, [name]), [name])
})

test('the footer check accepts intact and deleted tables, and detects a corrupt index block', async (t) => {
  const { folder, name } = await writeTable(t)
  assert.deepEqual(await tablesIn(folder), [name])
  assert.deepEqual(await findTruncatedTables(folder, [name, '999999.ldb']), [])
  const path = join(folder, name)
  const table = await readFile(path)
  const at = table.length - 48 - 20
  table[at] = (table[at] as number) ^ 1
  await writeFile(path, table)
  assert.deepEqual(await findTruncatedTables(folder, [name]), [name])
})
