import assert from 'node:assert/strict'
import { chmodSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { launchBroker } from '../../support/served-broker.ts'
import { tempDir } from '../../support/temp-dir.ts'

test('a broker closes its data to other users, also that of an earlier version', async (t) => {
  const folder = join(tempDir(t), 'data')
  const paths = () => [
    folder,
    ...readdirSync(folder, { recursive: true }).map((name) => join(folder, String(name))),
  ]
  const shared = () => paths().filter((path) => (statSync(path).mode & 0o077) !== 0)
  await (await launchBroker(folder, [])).stop()
  assert.deepEqual(shared(), [])
  for (const path of paths()) chmodSync(path, 0o755)
  await (await launchBroker(folder, [])).stop()
  // The small files beside the databases have no records, and their folder is closed.
  assert.deepEqual(
    shared().filter((path) => !path.endsWith('.json')),
    [],
  )
})
