import assert from 'node:assert/strict'
import { mkdir, readdir, readFile, rename, rm, rmdir, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { openBrokerStore } from '../../src/broker/open-store.ts'
import { DamagedStoreError, DataFolderError } from '../../src/replication/storage/storage-errors.ts'
import { brokerId } from '../../src/base/ids.ts'
import { bodiesOf, GROUP, persist, SampleLog } from '../replication/storage/samples.ts'
import { tempDir } from '../support/temp-dir.ts'
import { test } from '../support/runner/tiers.ts'

function opener(t: TestContext, { hasPeers = true, isClusterUp = true } = {}) {
  const folder = tempDir(t)
  const warnings: string[] = []
  const open = async () => {
    const store = await openBrokerStore(folder, {
      brokerId: brokerId(1),
      hasPeers,
      canBeRebuilt: async () => isClusterUp,
      onFailure: assert.ifError,
      warn: (sentence) => void warnings.push(sentence),
    })
    t.after(() => store.close())
    await store.recover()
    return store
  }
  return { folder, warnings, open }
}

test('a fenced store is set aside unchanged and replaced by an empty one', async (t) => {
  const { folder, warnings, open } = opener(t)
  const old = await open()
  const { storeId } = old.identity
  await old.notes.write('seen', ['what was seen of others stays'])
  await old.notes.write('fenced', { storeId, reason: 'It has forgotten.' })
  await old.close()
  const next = await open()
  assert.notEqual(next.identity.storeId, storeId)
  assert.deepEqual(warnings, [
    `It has forgotten. The store is set aside as ${join(folder, `damaged-${storeId}`)}.`,
  ])
  const kept = await readdir(join(folder, `damaged-${storeId}`))
  for (const part of ['journal', 'index', 'store.json', 'outsider.json']) assert.ok(kept.includes(part), part)
  assert.deepEqual(await next.notes.read('replaces'), { storeId })
  assert.deepEqual(await next.notes.read('seen'), ['what was seen of others stays'])
  await next.close()
  const again = await open()
  assert.equal(again.identity.storeId, next.identity.storeId, 'The new one is kept.')
})

test('a store stays fenced or salvaged if the file that says so is damaged', async (t) => {
  const { folder, open } = opener(t)
  const old = await open()
  await old.close()
  await writeFile(join(folder, 'salvaged.json'), 'garbage')
  await assert.rejects(open(), /was salvaged, and cannot rejoin/)
  await rename(join(folder, 'salvaged.json'), join(folder, 'outsider.json'))
  assert.notEqual((await open()).identity.storeId, old.identity.storeId)
})

test('setting aside goes on where a crash stopped it', async (t) => {
  const { folder, open } = opener(t)
  const old = await open()
  const { storeId } = old.identity
  await old.close()
  // The journal has moved already, store.json has not.
  await rm(join(folder, 'journal'), { recursive: true })
  const next = await open()
  assert.notEqual(next.identity.storeId, storeId)
  assert.ok((await readdir(join(folder, `damaged-${storeId}`))).includes('store.json'))
})

const PARTS = ['journal', 'index', 'clean.json', 'outsider.json']

for (const [what, parts] of [
  ['a store that has forgotten', [...PARTS, 'short-runs.json', 'store.json']],
  ['a store without store.json', PARTS],
] as const) {
  for (const part of ['replaces.json', ...parts]) {
    test(`setting aside ${what} goes on after a crash before ${part} was written or moved`, async (t) => {
      const { folder, open } = opener(t)
      const old = await open()
      const { storeId } = old.identity
      await persist(old, GROUP, [new SampleLog().promise(1)])
      await old.close()
      await old.notes.write('short-runs', { count: 1 })
      await old.notes.write('fenced', { storeId, reason: 'It has forgotten.' })
      const isNamed = parts.includes('store.json')
      if (!isNamed) await rm(join(folder, 'store.json'))
      const replaced = isNamed ? storeId : 'unknown'

      // A symlink loop at the destination, or a folder in place of a temporary file, makes the start fail exactly at this step.
      const place = join(folder, `damaged-${replaced}`)
      await mkdir(place)
      const blocker = part === 'replaces.json' ? join(folder, `${part}.new`) : join(place, part)
      await (part === 'replaces.json' ? mkdir(blocker) : symlink(blocker, blocker))
      await assert.rejects(open(), { code: /ELOOP|EISDIR/ })
      await rm(blocker, { recursive: true })

      const next = await open()
      assert.notEqual(next.identity.storeId, storeId)
      assert.deepEqual(await next.notes.read('replaces'), { storeId: replaced })
      assert.equal(await next.notes.read('fenced'), undefined)
      const kept = await readdir(place)
      for (const each of parts) assert.ok(kept.includes(each), each)
    })
  }
}

for (const [what, damage] of Object.entries<(text: string) => string | undefined>({
  missing: () => undefined,
  empty: () => '',
  'cut short': (text) => text.slice(0, 20),
  'wrong about the store': (text) => text.replace(/[0-9a-f]{32}/, '0'.repeat(32)),
  'wrong about the cluster': (text) => text.replace('ours', 'other'),
})) {
  test(`a store.json that is ${what} is restored from the journal`, async (t) => {
    const { folder, open } = opener(t)
    const old = await open()
    const log = new SampleLog()
    await persist(old, GROUP, [log.promise(1), ...log.write(1, ['a'])])
    await old.adoptCluster('ours')
    await old.notes.write('starts', { storeId: old.identity.storeId, starts: [] })
    await old.close()
    const path = join(folder, 'store.json')
    const text = await readFile(path, 'utf8')
    const damaged = damage(text)
    await (damaged === undefined ? rm(path) : writeFile(path, damaged))
    assert.deepEqual(await bodiesOf(await open(), 1, 9), ['a'])
    assert.equal(await readFile(path, 'utf8'), text)
  })
}

test('a damaged store stays in place while no majority could rebuild it, and works again once repaired', async (t) => {
  const { folder, open } = opener(t, { isClusterUp: false })
  const old = await open()
  await old.close()
  await rename(join(folder, 'journal'), join(folder, 'unmounted'))
  await assert.rejects(open(), /left in place/)
  await rename(join(folder, 'unmounted'), join(folder, 'journal'))
  assert.deepEqual((await open()).identity, old.identity)
})

for (const [what, file] of [
  ['names no manifest', 'CURRENT'],
  ['does not hold what LevelDB wrote there', 'MANIFEST'],
] as const) {
  test(`a store whose journal cannot be opened, because ${file} ${what}, is set aside and not tried again and again`, async (t) => {
    const { folder, warnings, open } = opener(t)
    const old = await open()
    const { storeId } = old.identity
    await old.close()
    const names = await readdir(join(folder, 'journal'))
    const name = names.find((found) => found.startsWith(file.slice(0, 7)))
    assert.ok(name !== undefined)
    await writeFile(join(folder, 'journal', name), 'MANIFEST-777777\n')
    const next = await open()
    assert.notEqual(next.identity.storeId, storeId)
    assert.equal(warnings.length, 1)
    assert.match(
      warnings[0] ?? '',
      /^The journal in .* cannot be opened .*\. The store is set aside as .*\.$/,
    )
    assert.ok((await readdir(join(folder, `damaged-${storeId}`))).includes('journal'))
  })
}

for (const [database, file] of [
  ['journal', /\.log$/],
  ['journal', /^MANIFEST/],
  ['journal', /^CURRENT$/],
  ['index', /\.log$/],
  ['.', /^store\.json$/],
] as const) {
  test(`a read error at startup loses no data: ${database} ${file.source}`, async (t) => {
    const { folder, warnings, open } = opener(t)
    const old = await open()
    const log = new SampleLog()
    await persist(old, GROUP, [log.promise(1), ...log.write(1, ['a', 'b', 'c'])])
    await old.close()
    const name = (await readdir(join(folder, database))).find((found) => file.test(found))
    assert.ok(name !== undefined)
    const path = join(folder, database, name)
    // A folder can be opened as a file can, and every read of it fails.
    await rename(path, join(folder, 'held'))
    await mkdir(path)
    await assert.rejects(open(), (error) => {
      assert.ok(error instanceof DataFolderError, String(error))
      // Some versions of Node name the file once more behind 'read'.
      assert.equal(
        error.message.replace(` '${path}')`, ')'),
        `${path} cannot be read (EISDIR: illegal operation on a directory, read); nothing was changed, so start the broker again when its disk can be read.`,
      )
      return true
    })
    await rmdir(path)
    await rename(join(folder, 'held'), path)
    const again = await open()
    assert.equal(again.identity.storeId, old.identity.storeId)
    assert.deepEqual(await bodiesOf(again, 1, 9), ['a', 'b', 'c'])
    assert.deepEqual(warnings, [])
  })
}

test('a single broker keeps its damaged store and does not start', async (t) => {
  const { folder, open } = opener(t, { hasPeers: false })
  await (await open()).close()
  await rm(join(folder, 'journal'), { recursive: true })
  await assert.rejects(open(), DamagedStoreError)
  assert.deepEqual(
    (await readdir(folder)).filter((name) => name.startsWith('damaged')),
    [],
  )
})
