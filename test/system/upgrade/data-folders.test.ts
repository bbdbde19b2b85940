import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'

import { commandsAt } from '../../cli/run-command.ts'
import { eventually } from '../../support/eventually.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { call } from '../api.ts'
import { contents, launchRecorded, produceNumbered, RECORDINGS } from './recording.ts'

const archives = readdirSync(RECORDINGS).filter((file) => file.endsWith('.tgz'))
assert.ok(archives.length > 0)

function unpack(t: TestContext, archive: string) {
  const folder = tempDir(t)
  execFileSync('tar', ['-xzf', join(RECORDINGS, archive), '-C', folder])
  const recorded = JSON.parse(
    readFileSync(join(RECORDINGS, archive.replace(/tgz$/, 'json')), 'utf8'),
  ) as unknown[]
  return { folder, recorded }
}

/** A restore gives topics and groups new ids, and ends the leases. */
const recordsOf = (all: readonly unknown[]) =>
  JSON.stringify(
    all.flatMap((each) => (each as { records?: object }).records ?? []),
    ['partition', 'offset', 'key', 'value', 'text', 'base64', 'headers', 'trace', 'amount'],
  )

for (const archive of archives) {
  test(`the backup in ${archive} restores the same records`, async (t) => {
    const { folder, recorded } = unpack(t, archive)
    const broker = await launchRecorded(tempDir(t))
    try {
      await commandsAt(broker.url)('backup restore', join(folder, 'backup'))
      assert.equal(recordsOf(await contents(broker.url)), recordsOf(recorded))
    } finally {
      await broker.stop()
    }
  })

  // Without its index a broker applies every command and batch again, as a broker that joins does.
  for (const index of ['with', 'without']) {
    test(`the data folder ${archive} has the same topics, ids and records, ${index} its index`, async (t) => {
      const { folder, recorded } = unpack(t, archive)
      // The broker would otherwise take the folder for a copy that was put back, and end the leases.
      rmSync(join(folder, 'data/folder.json'))
      if (index === 'without') rmSync(join(folder, 'data/index'), { recursive: true })
      const broker = await launchRecorded(folder)
      try {
        await eventually(async () => assert.deepEqual(await contents(broker.url), recorded))
        assert.equal((await produceNumbered(broker.url)).body['duplicate'], true)
        assert.equal((await call(broker.url, '/v1/topics/next', { method: 'PUT' })).status, 201)
      } finally {
        await broker.stop()
      }
    })
  }
}
