import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startBackupScene } from '../../cli/backup/backup-scene.ts'
import { within } from '../../support/eventually.ts'

test('a topic whose compaction overtakes every pass fails alone', async (t) => {
  const { source, fresh, backUp, restore } = await startBackupScene(t)
  await source.topic('other', 2)
  await source.topic('table', 0, '--set cleanup=compact --set compactWithinMs=1s')
  await source.put('table', { key: 'ada', text: 'old' })
  source.proxy.fault = async ({ path }) => {
    if (path !== '/v1/copy/transactions') return
    await source.api.POST('/v1/transactions', {
      body: { records: [{ topic: 'table', key: 'ada', text: 'new' }] },
    })
    await within(60_000, async () => {
      const { copiedBelow, logEnd } = await source.bounds('table')
      assert.equal(copiedBelow, logEnd)
    })
  }
  await assert.rejects(backUp(), {
    exitCode: 1,
    message: /^table is NOT in the backup. It had no consistent cut/,
  })
  await assert.rejects(restore(), { exitCode: 1, message: /The backup lacks table/ })
  assert.equal(await fresh.exported('other'), await source.exported('other'))
})
