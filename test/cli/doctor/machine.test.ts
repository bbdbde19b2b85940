import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import {
  checkDisk,
  checkFolder,
  checkNode,
  checkPort,
  checkFreeSpace,
} from '../../../src/cli/doctor/machine.ts'
import { pluck } from '../../support/lists.ts'
import { tempDir } from '../../support/temp-dir.ts'

const GIB = 1024 ** 3

describe('doctor on this machine', () => {
  test('detects unsupported and outdated Node versions', () => {
    const levels = ['v18.20.0', '20.18.9', '20.19.0', '21.0.0', '22.0.0', '26.1.0'].map(
      (each) => checkNode(each).level,
    )
    assert.deepEqual(levels, ['problem', 'problem', 'warning', 'warning', 'ok', 'ok'])
  })

  test('recognizes a missing folder, an empty one, and one with several stores', async (t) => {
    const folder = tempDir(t)
    const sentence = async (path: string): Promise<string | undefined> =>
      (await checkFolder(path))[0]?.sentence
    assert.match((await sentence(join(folder, 'a', 'b'))) ?? '', /does not exist yet/)
    assert.match((await sentence(folder)) ?? '', /holds no store yet/)
    for (const name of ['broker-1', 'broker-2']) {
      mkdirSync(join(folder, name, 'journal'), { recursive: true })
      writeFileSync(join(folder, name, 'store.json'), '{}')
    }
    writeFileSync(join(folder, 'broker-2', 'outsider.json'), '{}')
    assert.deepEqual(pluck(await checkFolder(folder), 'level'), ['ok', 'warning'])
  })

  test('detects an incomplete or damaged store', async (t) => {
    const folder = tempDir(t)
    mkdirSync(join(folder, 'journal'))
    assert.match((await checkFolder(folder))[0]?.sentence ?? '', /lost its store\.json/)
    writeFileSync(join(folder, 'store.json'), '{"stor')
    assert.match((await checkFolder(folder))[0]?.sentence ?? '', /is damaged/)
    const other = tempDir(t)
    writeFileSync(join(other, 'store.json'), '{}')
    assert.match((await checkFolder(other))[0]?.sentence ?? '', /lost its journal/)
  })

  test('detects the store of another broker, and a path that is not a folder', async (t) => {
    const folder = tempDir(t)
    mkdirSync(join(folder, 'journal'))
    const file = join(folder, 'store.json')
    writeFileSync(file, '{"brokerId":1}')
    assert.equal((await checkFolder(folder, 1))[0]?.level, 'ok')
    assert.match((await checkFolder(folder, 2))[0]?.sentence ?? '', /of broker 1, not of broker 2\.$/)
    assert.match(
      (await checkFolder(join(file, 'below')))[0]?.sentence ?? '',
      /store\.json is not a folder\.$/,
    )
    assert.deepEqual(await checkDisk(file), [])
  })

  test('uses the same free space threshold as a broker', () => {
    const level = (freeBytes: number, totalBytes: number): string =>
      checkFreeSpace('/d', { freeBytes, totalBytes }).level
    assert.equal(level(0.4 * GIB, 2 * GIB), 'problem')
    assert.equal(level(4 * GIB, 100 * GIB), 'problem')
    assert.equal(level(8 * GIB, 100 * GIB), 'warning')
    assert.equal(level(20 * GIB, 100 * GIB), 'ok')
    assert.equal(level(15 * GIB, 4_000 * GIB), 'warning')
  })

  test('measures a sync and leaves nothing behind', async (t) => {
    const folder = tempDir(t)
    const [, sync] = await checkDisk(join(folder, 'not-there'))
    assert.match(sync?.sentence ?? '', /Syncing 4096 bytes at .* takes \d+\.\d\d ms \(median\)/)
    assert.deepEqual(readdirSync(folder), [])
  })

  test('detects a taken port, a port used by this broker, and a foreign address', async (t) => {
    const server = createServer().listen(0, '127.0.0.1')
    await once(server, 'listening')
    t.after(() => server.close())
    const { port } = server.address() as AddressInfo
    const taken = { name: 'public.port', host: '127.0.0.1', port }
    assert.equal((await checkPort(taken, undefined)).level, 'problem')
    assert.equal((await checkPort(taken, '1')).level, 'ok')
    assert.equal((await checkPort({ ...taken, port: 0 }, undefined)).level, 'ok')
    assert.equal((await checkPort({ ...taken, host: '192.0.2.1' }, undefined)).level, 'problem')
  })
})
