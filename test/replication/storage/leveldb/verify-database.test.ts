import assert from 'node:assert/strict'
import {
  appendFileSync,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { basename, join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { Level } from 'level'
import { openLevelStore } from '../../../../src/replication/storage/leveldb/level-log-store.ts'
import { DamagedEntryError, DamagedStoreError } from '../../../../src/replication/storage/storage-errors.ts'
import { tempDir } from '../../../support/temp-dir.ts'
import { bodiesOf, GROUP, persist, SampleLog, TestHost } from '../samples.ts'

const BODIES = ['first body', 'second body', 'third body']

/** A store after a crash, with one write for each body in its log file. */
async function crashed(t: TestContext) {
  const folder = tempDir(t)
  const journal = join(folder, 'journal')
  const open = async () => {
    const store = await openLevelStore(folder, new TestHost().options())
    t.after(() => store.close())
    await store.recover()
    return store
  }
  const fileOf = (pattern: RegExp) =>
    join(
      journal,
      readdirSync(journal).find((name) => pattern.test(name))!,
    )
  const spoil = (body: string, mask: number) => {
    const path = fileOf(/\.log$/)
    const bytes = readFileSync(path)
    bytes[bytes.indexOf(body)]! ^= mask
    writeFileSync(path, bytes)
    return { bytes, copy: join(folder, 'damaged-logs', basename(path)) }
  }
  const [store, log] = [await open(), new SampleLog()]
  await persist(store, GROUP, [log.promise(1)])
  for (const [at, body] of BODIES.entries()) await persist(store, GROUP, log.write(at + 1, [body]))
  await store.close()
  rmSync(join(folder, 'clean.json'))
  return {
    folder,
    journal,
    open,
    fileOf,
    spoil,
    loseIndex: () => rmSync(join(folder, 'index'), { recursive: true }),
  }
}

test('one flipped bit in the log loses nothing', async (t) => {
  const { open, spoil, loseIndex } = await crashed(t)
  spoil('first', 1)
  loseIndex()
  const store = await open()
  assert.deepEqual([await bodiesOf(store, 1, 9), store.doubt], [BODIES, undefined])
})

test('the writes after a damaged one survive the start, and so does the damaged file', async (t) => {
  const { open, spoil } = await crashed(t)
  const { bytes, copy } = spoil('first', 0xff)
  const store = await open()
  await assert.rejects(bodiesOf(store, 1, 1), DamagedEntryError)
  assert.deepEqual(await bodiesOf(store, 2, 9), BODIES.slice(1))
  assert.deepEqual(readFileSync(copy), bytes)
  await assert.rejects(store.purge(), /Delete the subfolder damaged-logs/)
})

test('a damaged last write leaves the store in doubt, across restarts, until that is ended', async (t) => {
  const { open, spoil, loseIndex } = await crashed(t)
  spoil('third', 0xff)
  loseIndex()
  await (await open()).close()
  const store = await open()
  assert.equal(store.doubt, 'damaged')
  await store.endDoubt()
  await store.close()
  assert.equal((await open()).doubt, undefined)
})

test('the index shows that a truncated log was not torn', async (t) => {
  const { open, fileOf } = await crashed(t)
  truncateSync(fileOf(/\.log$/), readFileSync(fileOf(/\.log$/)).length - 3)
  await assert.rejects(open(), /but the index has seen 4/)
})

test('a torn end of the log and of the manifest needs no operator', async (t) => {
  const { folder, open, fileOf } = await crashed(t)
  const headerThenZeros = Buffer.concat([Buffer.of(1, 2, 3, 4, 0, 8, 1), Buffer.alloc(2_048)])
  for (const pattern of [/\.log$/, /^MANIFEST/]) appendFileSync(fileOf(pattern), headerThenZeros)
  const store = await open()
  assert.deepEqual([await bodiesOf(store, 1, 9), store.doubt], [BODIES, 'torn'])
  assert.ok(!existsSync(join(folder, 'damaged-logs')))
})

test('a missing log is damage', async (t) => {
  const { open, fileOf } = await crashed(t)
  rmSync(fileOf(/\.log$/))
  await assert.rejects(open(), /\.log is missing/)
})

test('a manifest that has lost its end does not make LevelDB delete the tables that it named there', async (t) => {
  const { journal, open, fileOf } = await crashed(t)
  const database = new Level(journal) as Level & { compactRange(from: string, below: string): Promise<void> }
  await database.put('z', 'only in the newest table')
  const { length } = readFileSync(fileOf(/^MANIFEST/))
  await database.compactRange('y', 'y')
  await database.close()
  truncateSync(fileOf(/^MANIFEST/), length)
  const before = readdirSync(journal)
  await assert.rejects(open(), DamagedStoreError)
  assert.deepEqual(readdirSync(journal), before)
})

test("a running broker's unfinished write is left alone", async (t) => {
  const { open, fileOf } = await crashed(t)
  await open()
  appendFileSync(fileOf(/\.log$/), 'abc')
  await assert.rejects(open(), /in use by another broker/)
  assert.ok(readFileSync(fileOf(/\.log$/), 'latin1').endsWith('abc'))
})
