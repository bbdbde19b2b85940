import assert from 'node:assert/strict'
import fs, { existsSync, readdirSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { openObjectStore } from '../../../src/base/object-store/open-store.ts'
import { eventually } from '../../support/eventually.ts'
import { pluck, upTo } from '../../support/lists.ts'
import { tempDir } from '../../support/temp-dir.ts'

const { writeFile } = fs.promises
const BYTES = Buffer.from('0123456789')

function replaceWriteFile(t: TestContext, replacement: typeof writeFile): void {
  const use = (each: typeof writeFile): void => {
    fs.promises.writeFile = each
    syncBuiltinESMExports()
  }
  use(replacement)
  t.after(() => use(writeFile))
}

test('a folder gives ranges, lists temporary files, and removes them with their empty folders', async (t) => {
  const folder = join(tempDir(t), 'target')
  const store = openObjectStore(folder)
  await store.put('a/b/c', BYTES)
  const part = async (position: number, bytes: number) =>
    String(await store.get('a/b/c', { position, bytes }))
  assert.deepEqual([await part(2, 3), await part(8, 5), await part(20, 5)], ['234', '89', ''])
  assert.equal(await store.get('a/b/d'), undefined)
  writeFileSync(join(folder, 'a/b/c.new'), '')
  assert.deepEqual(pluck(await store.list('a'), 'name').toSorted(), ['a/b/c', 'a/b/c.new'])
  await store.remove('a/b/c')
  await store.remove('a/b/c')
  assert.deepEqual(readdirSync(folder), [])
})

test('a put succeeds although a concurrent removal deletes its new folder', async (t) => {
  const folder = tempDir(t)
  let removalsLeft = 2
  replaceWriteFile(t, async (...args) => {
    if (removalsLeft-- > 0) await openObjectStore(folder).remove('a/b/other')
    await writeFile(...args)
  })
  await openObjectStore(folder).put('a/b/c', BYTES)
  assert.deepEqual([removalsLeft, existsSync(join(folder, 'a/b/c'))], [-1, true])
})

test('a folder that hangs gets two operations, and creates no file after its time limit', async (t) => {
  const folder = tempDir(t)
  const store = openObjectStore(folder)
  const hung: (() => void)[] = []
  replaceWriteFile(t, async (path, bytes) => {
    await writeFile(path, bytes)
    await new Promise<void>((resolve) => hung.push(resolve))
  })
  // The time passes only when the test says so.
  const timers = t.mock.method(globalThis, 'setTimeout')
  const calls = [...upTo(5).map((index) => store.put(`f${index}`, BYTES)), store.get('f0')]
  const expiries = timers.mock.calls.map(({ arguments: [expire] }) => expire as () => void)
  timers.mock.restore()
  await eventually(() => assert.equal(hung.length, 2))
  for (const expire of expiries) expire()
  await Promise.all(
    calls.map((call) => assert.rejects(call, { kind: 'temporary', message: /has not responded/ })),
  )
  await assert.rejects(store.get('f0', undefined, 5), { kind: 'temporary' })
  assert.deepEqual(readdirSync(folder).toSorted(), ['f0.new', 'f1.new'])
  for (const resume of hung) resume()
  await eventually(async () => assert.deepEqual(await store.list(''), []))
})

test('a full or read-only folder is explained', async (t) => {
  const store = openObjectStore(tempDir(t))
  for (const [code, hint] of Object.entries({ ENOSPC: /is full/, EROFS: /is read-only/ })) {
    replaceWriteFile(t, () => Promise.reject(Object.assign(new Error(code), { code })))
    await assert.rejects(store.put('a', BYTES), { kind: 'refused', message: /cannot be written/, hint })
  }
})
