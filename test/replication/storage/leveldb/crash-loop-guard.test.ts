import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { cp, readdir, readFile, stat, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { Level } from 'level'
import { findMalformedTables } from '../../../../src/replication/storage/leveldb/level-tables.ts'
import { verifyDatabase } from '../../../../src/replication/storage/leveldb/verify-database.ts'
import { CrashLoopGuard } from '../../../../src/replication/storage/leveldb/crash-loop-guard.ts'
import { openLevelStore } from '../../../../src/replication/storage/leveldb/level-log-store.ts'
import { NotesOnDisk } from '../../../../src/replication/storage/notes.ts'
import { DamagedStoreError } from '../../../../src/replication/storage/storage-errors.ts'
import { tempDir } from '../../../support/temp-dir.ts'
import { bodiesOf, GROUP, persist, SampleLog, TestHost } from '../samples.ts'
import { test } from '../../../support/runner/tiers.ts'

const RUNS = 3

/** A store as a kill leaves it, with several tables in its journal and the newest records in the database's own log. */
async function killedStore(t: TestContext): Promise<string> {
  const base = tempDir(t)
  const folder = join(base, 'running')
  const log = new SampleLog()
  for (let run = 0; run < RUNS; run++) {
    const store = await openLevelStore(folder, new TestHost().options())
    await store.recover()
    await persist(store, GROUP, [log.promise(run + 1)])
    for (let at = 1; at <= 10; at++) await persist(store, GROUP, log.write(run * 10 + at, [`body ${at}`]))
    if (run < RUNS - 1) await store.close()
    else {
      await cp(folder, join(base, 'killed'), { recursive: true })
      await store.close()
    }
  }
  return join(base, 'killed')
}

/** Simulates an early crash, without doing anything that could crash this process. */
async function noteShortRuns(folder: string, count: number): Promise<void> {
  const store = await openLevelStore(folder, new TestHost().options())
  await store.notes.write('short-runs', { count })
  const note = await readFile(join(folder, 'short-runs.json'))
  await store.close()
  await writeFile(join(folder, 'short-runs.json'), note)
}

test('counts startups until a clean shutdown', async (t) => {
  const folder = await killedStore(t)
  assert.ok(existsSync(join(folder, 'short-runs.json')))
  const store = await openLevelStore(folder, new TestHost().options())
  assert.deepEqual(await store.notes.read('short-runs'), { count: 2 })
  await store.close()
  assert.equal(existsSync(join(folder, 'short-runs.json')), false)
})

test('scans an intact journal after two early crashes, and then uses it', async (t) => {
  const folder = await killedStore(t)
  await noteShortRuns(folder, 7)
  const store = await openLevelStore(folder, new TestHost().options())
  assert.deepEqual(await store.notes.read('short-runs'), { count: 8 })
  await store.recover()
  assert.equal((await bodiesOf(store, 1, 99)).length, RUNS * 10)
  await store.close()
})

test('reports a damaged store instead of crashing on corrupt journal keys', async (t) => {
  const folder = await killedStore(t)
  await noteShortRuns(folder, 2)
  const journal = join(folder, 'journal')
  const tables = (await readdir(journal)).filter((name) => name.endsWith('.ldb'))
  assert.ok(tables.length >= 2, tables.join(' '))
  for (const name of tables) {
    const path = join(journal, name)
    const table = await readFile(path)
    // The first key of a block: nothing shared with one before, then its length. LevelDB's own part of it has eight bytes.
    assert.equal(table[0], 0)
    assert.ok((table[1] as number) > 8)
    table[1] = 4
    await writeFile(path, table)
  }
  await assert.rejects(openLevelStore(folder, new TestHost().options()), (error) => {
    assert.ok(error instanceof DamagedStoreError)
    assert.match(error.message, /damaged tables: \d+\.ldb/)
    return true
  })
})

test('reports a damaged store at the first startup if a journal table is truncated', async (t) => {
  const folder = await killedStore(t)
  const journal = join(folder, 'journal')
  const last = (await readdir(journal))
    .filter((name) => name.endsWith('.ldb'))
    .sort()
    .at(-1) as string
  await truncate(join(journal, last), (await stat(join(journal, last))).size - 100)
  await assert.rejects(openLevelStore(folder, new TestHost().options()), (error) => {
    assert.ok(error instanceof DamagedStoreError)
    assert.match(error.message, /damaged tables: \d+\.ldb/)
    return true
  })
})

test('a write that fails on a corrupt table triggers a scan at the next startup', async (t) => {
  const folder = tempDir(t)
  const notes = new NotesOnDisk(folder)
  const guard = new CrashLoopGuard(notes)
  assert.equal(await guard.begin(), false)
  await guard.failed(new Error('IO error: journal/000009.log: Input/output error'))
  assert.deepEqual(await notes.read('short-runs'), { count: 1 })
  await guard.failed(new Error('IO error: journal/000005.ldb: Invalid argument'))
  assert.deepEqual(await notes.read('short-runs'), { count: 2 })
})

test('LevelDB survives the compaction of each table with a flipped bit that the check of its keys accepts @long', async (t) => {
  const base = tempDir(t)
  const writeAndCompact = async (folder: string, keys: readonly string[]) => {
    const database = new Level(folder, { compression: false }) as Level & {
      compactRange(from: string, to: string): Promise<void>
    }
    for (const key of keys) await database.put(key, 'value')
    await database.compactRange('a', 'z')
    await database.close()
  }
  await writeAndCompact(join(base, 'intact'), ['key-a', 'key-c', 'key-e', 'key-g'])
  const name = (await readdir(join(base, 'intact'))).find((each) => each.endsWith('.ldb'))!
  const table = await readFile(join(base, 'intact', name))
  const accepted: number[] = []
  // The rows are followed by one restart point, their count, and the type of compression.
  for (let at = 0; at < table.lastIndexOf('value') + 'value'.length + 9; at++) {
    const folder = join(base, String(at))
    await cp(join(base, 'intact'), folder, { recursive: true })
    await writeFile(join(folder, name), table.with(at, table[at]! ^ 0x10))
    if ('damage' in (await verifyDatabase(folder, findMalformedTables))) continue
    accepted.push(at)
    await writeAndCompact(folder, ['key-d'])
  }
  assert.ok(accepted.includes(table.indexOf('value')), 'The check accepts a damaged value.')
  assert.ok(!accepted.includes(table.indexOf('key-a')))
})
