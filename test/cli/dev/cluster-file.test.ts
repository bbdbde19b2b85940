import assert from 'node:assert/strict'
import { chmodSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import {
  clusterFilePath,
  lockFolder,
  newClusterSecret,
  readClusterFile,
  writeClusterFile,
  type DevClusterFile,
} from '../../../src/cli/dev/cluster-file.ts'
import { CommandError, EXIT } from '../../../src/cli/process/errors.ts'
import { errorOf } from '../../support/errors.ts'
import { tempDir } from '../../support/temp-dir.ts'

function example(): DevClusterFile {
  return {
    version: 1,
    clusterSecret: newClusterSecret(),
    brokers: [{ id: 1, publicPort: 8080, internalPort: 20_001 }],
  }
}

function mode(path: string): number {
  return statSync(path).mode & 0o777
}

describe('the cluster file', () => {
  test('is read as it was written, and only its owner can read it', async (t) => {
    const folder = join(tempDir(t), 'new', 'folder')
    const content = example()
    assert.equal(readClusterFile(folder), undefined)
    await writeClusterFile(folder, content)
    assert.deepEqual(readClusterFile(folder), content)
    assert.equal(mode(clusterFilePath(folder)), 0o600)
    assert.deepEqual(readdirSync(folder), ['cluster.json'])
  })

  test('gets its mode back when a copy has lost it', async (t) => {
    const folder = tempDir(t)
    await writeClusterFile(folder, example())
    chmodSync(clusterFilePath(folder), 0o644)
    readClusterFile(folder)
    assert.equal(mode(clusterFilePath(folder)), 0o600)
  })

  test('is refused when it is damaged', (t) => {
    const folder = tempDir(t)
    const good = example()
    const damaged = [
      '{"version":1',
      '[]',
      'null',
      JSON.stringify({ ...good, version: 2 }),
      JSON.stringify({ ...good, clusterSecret: 'short' }),
      JSON.stringify({ ...good, brokers: [] }),
      JSON.stringify({ ...good, brokers: [{ id: 1, publicPort: 0, internalPort: 1 }] }),
    ]
    for (const text of damaged) {
      writeFileSync(clusterFilePath(folder), text)
      assert.throws(
        () => readClusterFile(folder),
        errorOf(CommandError, { exitCode: EXIT.dataFolder, message: /cluster\.json/ }),
      )
    }
  })

  test('has a key of 32 random bytes', () => {
    assert.match(newClusterSecret(), /^[0-9a-f]{64}$/)
    assert.notEqual(newClusterSecret(), newClusterSecret())
  })
})

describe('lockFolder', () => {
  test('refuses a second holder with one sentence, and frees the folder at release', async (t) => {
    const folder = join(tempDir(t), 'data')
    const lock = await lockFolder(folder)
    await assert.rejects(
      lockFolder(folder),
      errorOf(CommandError, { exitCode: EXIT.dataFolder, message: /^Another synod dev is using/ }),
    )
    await lock.release()
    await (await lockFolder(folder)).release()
  })

  test('locks a folder whose path is too long for a socket', async (t) => {
    const folder = join(tempDir(t), 'x'.repeat(120))
    const lock = await lockFolder(folder)
    await assert.rejects(lockFolder(folder), CommandError)
    await lock.release()
  })

  test('says in one sentence that a path cannot be a data folder', async (t) => {
    const file = join(tempDir(t), 'file')
    writeFileSync(file, '')
    for (const path of [file, join(file, 'below')])
      await assert.rejects(lockFolder(path), {
        exitCode: EXIT.dataFolder,
        message: /^The data folder .* cannot be written/,
      })
  })
})
