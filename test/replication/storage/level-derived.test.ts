import assert from 'node:assert/strict'
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { LevelDerivedDatabase } from '../../../src/replication/storage/leveldb/level-derived.ts'
import { tablesIn } from './samples.ts'

test('a derived database is replaced if a bit has flipped in a table, even after a clean shutdown', async (t) => {
  const parent = await mkdtemp(join(tmpdir(), 'synod-derived-'))
  t.after(() => rm(parent, { recursive: true }))
  const folder = join(parent, 'keys')
  const key = Buffer.from('the only row')
  const warnings: string[] = []
  const start = () => new LevelDerivedDatabase(folder, (sentence) => warnings.push(sentence))
  const all = { from: Buffer.of(0), below: Buffer.of(255) }
  const countRows = async () => {
    const files = start()
    const rows = await (await files.open()).scan({ ...all, countMax: 9 })
    await files.close()
    return rows.length
  }
  const first = start()
  assert.equal(await first.exists(), false)
  await (await first.open()).batch([{ type: 'put', key, value: key }], { sync: false })
  await first.close()
  assert.deepEqual([await countRows(), warnings], [1, []])

  const table = join(folder, (await tablesIn(folder))[0]!)
  const bytes = await readFile(table)
  bytes[bytes.indexOf(key)]! ^= 1
  await writeFile(table, bytes)
  assert.deepEqual([await countRows(), warnings.length], [0, 1])
  await start().destroy()
  assert.deepEqual(await readdir(parent), [])
})
