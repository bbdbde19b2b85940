import assert from 'node:assert/strict'
import fs, { readdirSync, readFileSync, realpathSync, statSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join, relative } from 'node:path'
import { test } from 'node:test'
import { createFolderDurably, removeDurably, renameDurably, writeFileDurably } from '../../src/base/files.ts'
import { tempDir } from '../support/temp-dir.ts'

test('each change syncs the folders that it has changed', async (t) => {
  const root = realpathSync(tempDir(t))
  const synced: string[] = []
  const { open } = fs.promises
  const mocked = t.mock.method(fs.promises, 'open', async (...args: Parameters<typeof open>) => {
    const [file, path] = [await open(...args), String(args[0])]
    if (path.startsWith(root))
      file.sync = async () => void synced.push(`/${relative(root, path)} has ${readdirSync(path).join()}`)
    return file
  })
  syncBuiltinESMExports()
  t.after(() => {
    mocked.mock.restore()
    syncBuiltinESMExports()
  })
  await createFolderDurably(join(root, 'a/b'))
  assert.deepEqual(synced.splice(0), ['/a has b', '/ has a'])
  await writeFileDurably(join(root, 'a/b/c'), 'text')
  assert.deepEqual(synced.splice(0), ['/a/b has c'])
  await renameDurably(join(root, 'a/b/c'), join(root, 'c'))
  assert.deepEqual(synced.splice(0), ['/ has a,c', '/a/b has '])
  await removeDurably(join(root, 'a'), { recursive: true })
  assert.deepEqual(synced.splice(0), ['/ has c'])
  await writeFileDurably(join(root, 'd/e'), 'text', { createsFolder: true })
  assert.deepEqual(synced.splice(0), ['/d has e', '/ has c,d'])
})

test('the last of overlapping writes wins, and a leftover does not make the file public', async (t) => {
  const path = join(tempDir(t), 'key')
  await Promise.all(['first', 'second', 'third'].map((text) => writeFileDurably(path, text)))
  assert.equal(readFileSync(path, 'utf8'), 'third')
  writeFileSync(`${path}.new`, '', { mode: 0o644 })
  await writeFileDurably(path, 'secret')
  assert.equal(statSync(path).mode & 0o777, 0o600)
})
