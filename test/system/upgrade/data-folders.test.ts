import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'

import { eventually } from '../../support/eventually.ts'
import { launchBroker } from '../../support/served-broker.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { call } from '../api.ts'
import { contents, produceNumbered, RECORDINGS } from './recording.ts'

const archives = readdirSync(RECORDINGS).filter((file) => file.endsWith('.tgz'))
assert.ok(archives.length > 0)

for (const archive of archives) {
  // Without its index a broker applies every command and batch again, as a broker that joins does.
  for (const index of ['with', 'without']) {
    test(`the data folder ${archive} has the same topics, ids and records, ${index} its index`, async (t) => {
      const folder = tempDir(t)
      execFileSync('tar', ['-xzf', join(RECORDINGS, archive), '-C', folder])
      // The broker would otherwise take the folder for a copy that was put back, and end the leases.
      rmSync(join(folder, 'folder.json'))
      if (index === 'without') rmSync(join(folder, 'index'), { recursive: true })
      const recorded = JSON.parse(
        readFileSync(join(RECORDINGS, archive.replace(/tgz$/, 'json')), 'utf8'),
      ) as object[]
      const broker = await launchBroker(folder)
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
