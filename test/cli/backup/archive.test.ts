import assert from 'node:assert/strict'
import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { dataOf } from '../../../src/cli/client/cluster-client.ts'
import { within } from '../../support/eventually.ts'
import { released } from '../../support/released.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { startBackupScene, startSite } from './backup-scene.ts'

test('a backup reads through the archive, and a restore archives again or does without', async (t) => {
  const { source, fresh, backUp, restore } = await startBackupScene(t, {
    flags: { 'archive.target': tempDir(t) },
  })
  await source.topic('orders', 20, '--set archive=true --set localRetentionMs=1s --set retentionMs=1h')
  await source.topic('plain', 1)
  await released(source.broker.ports, 'orders', 20)
  await backUp()
  const exported = await source.exported('orders')

  await restore('--retention off')
  await released(fresh.broker.ports, 'orders', 20)
  assert.equal(await fresh.exported('orders'), exported)
  const { retentionMs, localRetentionMs } = fresh.broker.ports.topics.known('orders')!.config
  assert.deepEqual([retentionMs, localRetentionMs], [null, 1_000])
  // Both clusters have the same target, and each its own folder in it.
  for (const site of [source, fresh])
    assert.match(await site.direct('topic files orders --verify'), /^Checked 1 file/)

  const bare = await startSite(t)
  await assert.rejects(restore('', bare), {
    message: /^Broker 1 has no archive target/,
    hint: /--no-archive/,
  })
  assert.equal(await bare.direct('topic list'), '')
  await restore('--no-archive', bare)
  assert.equal(await bare.exported('orders'), exported)
})

test('a topic whose archive is out of reach, or lacks a file, fails alone', async (t) => {
  const target = tempDir(t)
  const { source, fresh, backUp, restore } = await startBackupScene(t, {
    flags: { 'archive.target': target },
  })
  await source.topic('clicks', 5, '--set archive=true --set localRetentionMs=1s')
  await source.topic('payments', 5)
  await released(source.broker.ports, 'clicks', 5)
  for (const lost of ['parquet', 'synod-archive']) {
    for (const name of readdirSync(target, { recursive: true, encoding: 'utf8' }))
      if (name.endsWith(lost)) rmSync(join(target, name))
    await assert.rejects(backUp('--retry-for 0'), { exitCode: 1, message: /clicks\/0 could not be read/ })
    await restore(`--topics payments --rename payments=${lost}`)
    assert.equal(await fresh.exported(lost), await source.exported('payments'))
  }
})

test('a backup reuses blocks whose history only the archive can still confirm', async (t) => {
  const { source, fresh, backUp, restore, manifest } = await startBackupScene(t, {
    flags: { 'archive.target': tempDir(t) },
  })
  const savedBy = async ({ id }: { id: string }) => (await manifest(id)).topics[0]!.partitions[0]!
  const bounds = (query: { history?: string } = {}) =>
    dataOf(
      source.api.GET('/v1/topics/{topic}/partitions/{partition}/copy/bounds', {
        params: { path: { topic: 'orders', partition: 0 }, query },
      }),
    )
  await source.topic('orders', 0, '--partitions 1 --set archive=true --set localRetentionBytes=8MiB')
  await source.putLarge('orders', 4)
  const [first] = (await savedBy(await backUp())).blocks
  const { topics } = source.broker.ports
  await within(60_000, async () => {
    // An upload begins at a quarter of the local limit. More records would only pile up while it runs.
    const [state] = await topics.describe(topics.known('orders')!)
    if (state!.archive!.backlogBytes < 2 * 2 ** 20) await source.putLarge('orders', 1)
    assert.ok(((await bounds()).archived?.below ?? 0) >= 4)
  })
  const { history, blocks } = await savedBy(await backUp())
  assert.deepEqual(blocks[0], first)

  await source.direct('topic set orders localRetentionMs=1s')
  await source.put('orders', { text: 'last' })
  await within(30_000, async () => assert.equal((await bounds({ history: history! })).hasHistory, undefined))
  assert.deepEqual((await savedBy(await backUp())).blocks[0], first)
  await restore()
  assert.ok((await fresh.exported('orders')) === (await source.exported('orders')))
})
