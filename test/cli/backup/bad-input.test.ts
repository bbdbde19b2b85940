import assert from 'node:assert/strict'
import { rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import {
  backupIds,
  BlockWriter,
  readBlock,
  writeManifest,
  type Manifest,
  type SavedTopic,
} from '../../../src/cli/backup/format.ts'
import { FolderStore } from '../../../src/base/object-store/folder-store.ts'
import { getGroup, getTopic } from '../../../src/cli/client/calls.ts'
import { COPY_OFFSET_MAX } from '../../../src/services/log/port/copy.ts'
import { pluck } from '../../support/lists.ts'
import { NO_QUORUM } from '../faulty-proxy.ts'
import { runHere } from '../run-command.ts'
import { startBackupScene } from './backup-scene.ts'

const OTHER_ID = '2026-01-31-020000-abcdef'

test('whatever the live cluster has allowed is restored, although it would now be refused', async (t) => {
  const { source, fresh, backUp, restore } = await startBackupScene(t)
  for (const name of ['jobs', 'compacted', 'deleted']) await source.topic(name, 0)
  for (const name of ['compacted', 'deleted'])
    await source.direct(`group create jobs ${name} --mode queue --set deadLetterTopic=${name}`)
  await source.direct(`schedule set compacted long ${'x'.repeat(999)} --delay 1h`)
  const body = { config: { cleanup: 'compact', maxRecordBytes: 500 } } as const
  await source.api.PATCH('/v1/topics/{topic}', { params: { path: { topic: 'compacted' } }, body })
  await source.direct('topic delete deleted --yes')
  await backUp()
  assert.match(await restore(), /Restored 2 topics, 0 records, 2 groups, 1 schedule in/)
  for (const name of ['compacted', 'deleted'])
    assert.equal((await getGroup(fresh.cluster, { topic: 'jobs', name })).config.deadLetterTopic, name)
})

test('each topic fails alone, a temporary error drops nothing, and the same command finishes the rest', async (t) => {
  const { source, fresh, folder, backUp, restore, manifest, flipBit } = await startBackupScene(t)
  for (const name of ['busy', 'damaged', 'good']) await source.topic(name, 2)
  await source.direct('group create busy mailer')
  await source.topic('far', 0, '--set origin=x')
  await fetch(`${source.url}/v1/topics/far/partitions/0/copy?start=${COPY_OFFSET_MAX}`, { method: 'POST' })
  await source.direct('topic set far origin=null')
  const lastWithFar = await backUp()
  await source.put('far', { text: 'beyond' })
  const omission = /far is NOT in the backup. It has offsets beyond 2\^47/
  await assert.rejects(backUp(), { exitCode: 1, message: omission })
  await assert.rejects(backUp('--keep 1'), { exitCode: 1 })
  const kept = await backupIds(new FolderStore(folder))
  assert.deepEqual([kept.length, kept.includes(lastWithFar.id)], [2, true])
  const verified = await runHere(['backup', 'verify', folder, '--json'])
  const planned = await runHere(['backup', 'restore', folder, '--url', fresh.url, '--dry-run'])
  assert.deepEqual([verified.code, planned.code], [1, 1])
  assert.match((await runHere(['backup', 'verify', folder])).out, omission)
  assert.match(planned.err, omission)
  const saved = { ...(await manifest(JSON.parse(verified.out).backups[0].id)), omitted: undefined }
  const [partition] = saved.topics[1]!.partitions
  const beyond = { ...partition!, start: COPY_OFFSET_MAX + 1, end: COPY_OFFSET_MAX + 1, blocks: [] }
  const far = { ...saved.topics[1]!, name: 'far', partitions: [beyond] }
  await writeManifest(new FolderStore(folder), { ...saved, topics: saved.topics.toSpliced(2, 0, far) })
  const { file } = partition!.blocks[0]!
  assert.match((await runHere(['backup', 'verify', folder])).out, /far has offsets beyond/)
  await assert.rejects(restore('--dry-run'), { exitCode: 73, message: /^far is NOT restored/ })

  flipBit(file)
  fresh.proxy.fault = ({ path }) => (path.includes('/copy/groups') ? NO_QUORUM : undefined)
  const run = await runHere([
    'backup',
    'restore',
    folder,
    '--url',
    fresh.proxy.url,
    '--retry-for',
    '0',
    '--json',
  ])
  const { topics, failed, leftOut } = JSON.parse(run.out) as Record<string, { name: string }[]>
  assert.deepEqual(
    [run.code, pluck(topics!, 'name'), pluck(failed!, 'name'), leftOut],
    [73, ['good'], ['busy', 'damaged', 'far'], []],
  )
  await fresh.put('good', { text: 'open' })
  await assert.rejects(fresh.put('busy', { text: 'early' }), /being restored/)

  flipBit(file)
  fresh.proxy.fault = () => {}
  assert.match(await restore('--topics busy'), /1 topic, 2 records, 1 group/)
  await assert.rejects(restore(), { message: /^far is NOT restored. It has offsets beyond 2\^47.$/ })
  assert.equal(await fresh.exported('damaged'), await source.exported('damaged'))
  assert.equal((await getTopic(fresh.cluster, 'damaged')).config.origin, null)
})

test('a group that the cluster refuses is named and left out, and so is its webhook', async (t) => {
  const flags = { 'webhooks.allow': '127.0.0.1' }
  const { source, fresh, folder, backUp, restore, manifest } = await startBackupScene(t, { flags })
  await source.topic('jobs', 1)
  await source.direct('group create jobs mailer')
  await source.direct('webhook set jobs shop http://127.0.0.1:9/')
  const saved = await manifest((await backUp()).id)
  const [store, topic] = [new FolderStore(folder), saved.topics[0]!]
  const [hook, mailer] = JSON.parse(String(await readBlock(store, topic.lists.groups[0]!))) as object[]
  const items = [{ ...hook, positions: [{ partition: 7, nextOffset: 0 }] }, mailer]
  const groups = [await new BlockWriter(store, OTHER_ID).write(Buffer.from(JSON.stringify(items)), 2)]
  await writeManifest(store, { ...saved, topics: [{ ...topic, lists: { ...topic.lists, groups } }] })
  assert.match(
    await restore(),
    /1 record, 1 group in .*NOT restored: 1 group, 1 webhook.*group _synod.webhook.shop of jobs is NOT restored/s,
  )
  await fresh.put('jobs', { text: 'open' })
})

test('verify, a dry run and a restore all refuse a forged backup, and the restore writes nothing', async (t) => {
  const { source, fresh, folder, backUp, restore, manifest } = await startBackupScene(t)
  await source.topic('jobs', 3)
  const saved = await manifest((await backUp()).id)
  const [store, topic] = [new FolderStore(folder), saved.topics[0]!]
  const partition = topic.partitions[0]!
  const writer = new BlockWriter(store, OTHER_ID)
  const withTopic = (change: Partial<Record<keyof SavedTopic, unknown>>) => ({
    topics: [{ ...topic, ...change }],
  })
  const withGroups = async (content: string | Buffer, count = 1, change = {}) => {
    const groups = [{ ...(await writer.write(Buffer.from(content), count)), ...change }]
    return withTopic({ lists: { ...topic.lists, groups } })
  }
  const forgeries = [
    { keys: [{ id: 'anonymous', name: 'x' }] },
    { issuers: [{ name: '../keys', kind: 'jwt' }] },
    { createdAt: 'yesterday' },
    { topics: [topic, topic] },
    withTopic({ name: '../keys' }),
    withTopic({ name: '_synod.audit' }),
    withTopic({ config: { ...topic.config, cleanup: '\u001b[2J' } }),
    withTopic({ partitions: [] }),
    withTopic({ partitions: [{ ...partition, end: 9 }] }),
    await withGroups('{'),
    await withGroups('[null]'),
    await withGroups('[{"name":"..","mode":"queue","positions":[]}]'),
    await withGroups('[]', 5),
    await withGroups('[]', 0, { file: '../../etc/passwd' }),
    await withGroups(Buffer.alloc(65 * 2 ** 20, ' '), 0, { plainBytes: 2 }),
  ]
  const verify = () => runHere(['backup', 'verify', folder])
  for (const forgery of forgeries) {
    await writeManifest(store, { ...saved, ...forgery } as Manifest)
    assert.equal((await verify()).code, 73, JSON.stringify(forgery))
    for (const options of ['--dry-run', '']) await assert.rejects(restore(options), { exitCode: 73 })
  }
  assert.deepEqual(new Set(pluck(fresh.proxy.requests, 'method')), new Set(['GET']))

  // Only the content of the block shows that it ends early.
  const blocks = [{ ...partition.blocks[0]!, next: 9 }]
  await writeManifest(store, {
    ...saved,
    topics: [{ ...topic, partitions: [{ ...partition, end: 9, blocks }] }],
  })
  assert.match((await verify()).out, /does not have the records/)
  await assert.rejects(restore(), /does not have the records/)
  rmSync(join(folder, blocks[0]!.file))
  symlinkSync('/dev/zero', join(folder, blocks[0]!.file))
  assert.match((await verify()).err, /not a regular file/)
})
