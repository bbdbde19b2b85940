import assert from 'node:assert/strict'
import { existsSync, mkdirSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { readRecordBlock } from '../../../src/cli/backup/checks.ts'
import { BlockWriter, writeManifest, type RecordBlock } from '../../../src/cli/backup/format.ts'
import { FolderStore } from '../../../src/base/object-store/folder-store.ts'
import { BlockBuilder } from '../../../src/services/log/blocks/block.ts'
import { PARQUET } from '../../../src/services/log/blocks/parquet.ts'
import { segmentsOf } from '../../../src/services/log/port/copy.ts'
import { pluck } from '../../support/lists.ts'
import { NO_QUORUM, type SeenRequest } from '../faulty-proxy.ts'
import { commandsAt, runHere } from '../run-command.ts'
import { startBackupScene } from './backup-scene.ts'

const isRecordRead = ({ path }: SeenRequest): boolean => path.includes('/copy?')
const isBoundsRead = ({ path }: SeenRequest): boolean => path.includes('/copy/bounds')

async function segmentBytesOf(store: FolderStore, block: RecordBlock): Promise<Buffer> {
  return Buffer.concat(pluck(await readRecordBlock({ store, codec: PARQUET }, block), 'bytes'))
}

test('a backup writes only new records, and none that were trimmed', async (t) => {
  const { source, fresh, folder, backUp, restore, manifest } = await startBackupScene(t)
  const rangesOf = async ({ id }: { id: string }) =>
    (await manifest(id)).topics[0]!.partitions[0]!.blocks.map(
      ({ from, next, file }) => `${from}-${next} ${file.includes(id) ? 'new' : 'old'}`,
    )
  await source.topic('orders', 0)
  await source.putLarge('orders', 4)
  const first = await backUp()
  assert.equal(statSync(join(folder, 'backups', `${first.id}.json`)).mode & 0o777, 0o600)
  assert.equal((await backUp()).writtenBytes, 0)
  await source.put('orders', { text: 'a' })
  assert.deepEqual(await rangesOf(await backUp()), ['0-4 old', '4-5 new'])
  for (let offset = 5; offset < 12; offset++) {
    await source.put('orders', { text: 'b' })
    assert.equal((await rangesOf(await backUp())).at(-1), `${offset}-${offset + 1} new`)
  }
  await source.put('orders', { text: 'c' })
  assert.deepEqual(await rangesOf(await backUp()), ['0-4 old', '4-13 new'], 'Eight short blocks are merged.')
  await source.direct('topic trim orders --partition 0 --before 3 --yes')
  assert.deepEqual(await rangesOf(await backUp()), ['3-4 new', '4-13 old'])
  await restore()
  assert.equal(await fresh.exported('orders'), await source.exported('orders'))
  assert.deepEqual(await rangesOf(await backUp('--full')), ['3-13 new'])
})

test('blocks are not reused after an erasure, or if they are gone', async (t) => {
  const { source, folder, backUp, manifest } = await startBackupScene(t)
  const store = new FolderStore(folder)
  const blockOf = async ({ id }: { id: string }) => (await manifest(id)).topics[0]!.partitions[0]!.blocks[0]!
  await source.topic('users', 0)
  await source.put('users', { key: 'ada', text: 'a secret' }, { key: 'bob', text: 'harmless' })
  assert.ok((await segmentBytesOf(store, await blockOf(await backUp()))).includes('a secret'))
  await source.direct('topic erase users ada --yes')
  const erased = await backUp()
  assert.ok(!(await segmentBytesOf(store, await blockOf(erased))).includes('a secret'))

  rmSync(join(folder, (await blockOf(erased)).file))
  const repaired = await backUp()
  assert.ok(repaired.writtenBytes > 0)
})

test('a backup follows the changes that happen while it runs', async (t) => {
  const { source, fresh, backUp, restore } = await startBackupScene(t)
  const atFirstRead = (change: () => Promise<unknown>) => {
    let changing: Promise<unknown> | undefined
    source.proxy.fault = async (request) => void (isRecordRead(request) && (await (changing ??= change())))
  }
  await source.topic('gone', 2)
  await source.topic('reborn', 2)
  await source.topic('trimmed', 5)
  await source.topic('table', 0)
  await source.put('table', { key: 'ada', text: 'old' }, { key: 'bob', text: 'kept' })
  atFirstRead(async () => {
    await source.direct('topic delete gone --yes')
    await source.direct('topic delete reborn --yes')
    await source.topic('reborn', 1)
    await source.direct('topic trim trimmed --partition 0 --before 3 --yes')
    // Like compaction, this replaces the key's record with one beyond the end that the backup has chosen.
    await source.direct('topic erase table ada --yes')
    await source.put('table', { key: 'ada', text: 'new' })
  })
  const { topics, warnings } = await backUp()
  assert.deepEqual(pluck(topics, 'name'), ['reborn', 'table', 'trimmed'])
  assert.match(
    warnings.join('\n'),
    /trimmed\/0 was trimmed.* offset 3.*gone was deleted.*reborn was deleted and created again/s,
  )
  await restore()
  for (const name of ['reborn', 'table', 'trimmed'])
    assert.equal(await fresh.exported(name), await source.exported(name))
})

test('a response that breaks is read again at another broker, and a failed backup does not exist', async (t) => {
  const { source, fresh, folder, backUp, restore } = await startBackupScene(t)
  await source.topic('orders', 0)
  await source.put('orders', { text: 'one' })
  source.proxy.fault = (request) => (isRecordRead(request) ? NO_QUORUM : undefined)
  await assert.rejects(backUp('--retry-for 0'), { exitCode: 75 })
  assert.match((await runHere(['backup', 'list', folder])).err, /holds no backup/)
  assert.deepEqual(await new FolderStore(folder).list('running'), [])

  source.proxy.fault = (request) => (isRecordRead(request) ? { breakAfterBytes: 30 } : undefined)
  assert.match(
    await commandsAt(source.proxy.url, source.url)(`backup create ${folder}`),
    /1 topic, 1 record\n/,
  )
  await restore()
  assert.equal(await fresh.exported('orders'), await source.exported('orders'))
})

test('--keep counts per cluster and selection, and deletes only blocks that no backup needs', async (t) => {
  const { source, fresh, folder, backUp, blockFiles } = await startBackupScene(t)
  await source.topic('orders', 3)
  await fresh.topic('orders', 1)
  const [other, partial, oldest] = [
    await backUp('', fresh),
    await backUp('--topics ord*'),
    await backUp('--full'),
  ]
  const older = await backUp('--full')
  writeFileSync(join(folder, 'blocks', 'notes.txt'), 'mine')
  const newest = await backUp('--keep 2')
  assert.deepEqual(newest.deletedBackups, [oldest.id])
  assert.equal(newest.freedBytes, oldest.writtenBytes)
  assert.deepEqual((await backUp('--keep 1')).deletedBackups, [newest.id, older.id])
  assert.deepEqual(blockFiles(), [other, partial, older].map(({ id }) => `blocks/${id}/1.parquet`).toSorted())
  assert.ok(existsSync(join(folder, 'blocks', 'notes.txt')))
  assert.equal((await runHere(['backup', 'verify', folder, '--all'])).out.match(/is intact/g)?.length, 3)
  assert.match((await runHere(['backup', 'verify', folder])).err, /backups of several clusters/)
  await assert.rejects(backUp('--keep 0'), /at least 1/)
  await assert.rejects(backUp('--topics orders,odrers'), /No topic matches odrers/)
})

test('--keep never deletes a backup that began later, so two runs cannot delete each other', async (t) => {
  const { source, folder, backUp, manifest } = await startBackupScene(t)
  await source.topic('orders', 3)
  let later: Promise<string> | undefined
  source.proxy.fault = async (request) =>
    void (isRecordRead(request) && (await (later ??= source.direct(`backup create ${folder} --json`))))
  assert.deepEqual((await backUp('--keep 1')).deletedBackups, [])
  await manifest((JSON.parse(await later!) as { id: string }).id)
})

test('--keep spares the blocks of a backup that is running, until its mark has expired', async (t) => {
  const { source, folder, backUp, blockFiles } = await startBackupScene(t)
  const pruneAll = () => source.direct(`backup create ${folder} --full --keep 1`)
  await source.topic('orders', 3)
  await backUp()
  let pruning: Promise<string> | undefined
  source.proxy.fault = async (request) => void (isBoundsRead(request) && (await (pruning ??= pruneAll())))
  const slow = await backUp()
  assert.equal(slow.writtenBytes, 0)
  assert.match(await pruning!, /No space was freed, because another backup is running/)
  assert.equal((await runHere(['backup', 'verify', folder, '--all'])).code, 0)

  const mark = join(folder, 'running', slow.id)
  mkdirSync(join(folder, 'running'), { recursive: true })
  writeFileSync(mark, '')
  utimesSync(mark, new Date(0), new Date(0))
  await pruneAll()
  assert.equal(blockFiles().length, 1)
  assert.ok(!existsSync(mark))

  source.proxy.fault = (request) =>
    void (isBoundsRead(request) && rmSync(join(folder, 'blocks'), { recursive: true, force: true }))
  await assert.rejects(backUp(), /Blocks were deleted/)
})

test('verify and restore find a flipped bit, a missing block and a name outside the target', async (t) => {
  const { source, fresh, folder, backUp, restore, manifest, flipBit } = await startBackupScene(t)
  const verify = (...more: string[]) => runHere(['backup', 'verify', folder, ...more])
  await source.topic('orders', 3)
  const { id } = await backUp()
  const block = `blocks/${id}/1.parquet`
  assert.match((await verify()).out, /is intact: 1 block/)

  flipBit(block)
  assert.equal((await verify()).code, 73)
  assert.match((await verify()).out, /is damaged in orders:\n.*1\.parquet does not match its checksum/)
  assert.equal(JSON.parse((await verify('--json')).out).backups[0].damage[0].topic, 'orders')
  await assert.rejects(restore(), { exitCode: 73, message: /does not match its checksum/ })
  assert.equal(await fresh.exported('orders'), '')
  await fresh.direct('topic delete orders --yes')

  rmSync(join(folder, block))
  assert.match((await verify()).out, /1\.parquet is missing/)
  await assert.rejects(restore(), { exitCode: 73, message: /is missing/ })
  assert.equal(await fresh.direct('topic list'), '')

  const next = await backUp()
  flipBit(`backups/${next.id}.json`)
  assert.match((await verify('--all')).out, /json does not match its checksum/)
  assert.match((await runHere(['backup', 'list', folder])).err, /manifest of .* is damaged/)
  await assert.rejects(restore(`--backup ${next.id}`), { exitCode: 73, message: /json is damaged/ })
  rmSync(join(folder, 'backups', `${next.id}.json`))

  const hostile = JSON.stringify(await manifest(id)).replace(block, `blocks/${id}/../../../1.parquet`)
  await writeManifest(new FolderStore(folder), JSON.parse(hostile))
  assert.match((await verify('--all')).out, /names a file that is not a block/)
})

test('verify rejects a record that a broker would refuse, although its checksums are right', async (t) => {
  const { source, folder, backUp, manifest } = await startBackupScene(t)
  const store = new FolderStore(folder)
  await source.topic('orders', 0)
  await source.put('orders', { value: { total: 1 } })
  const saved = await manifest((await backUp()).id)
  const block = saved.topics[0]!.partitions[0]!.blocks[0]!
  const bytes = await segmentBytesOf(store, block)
  bytes.write('!', bytes.indexOf('{"total"'))
  const builder = new BlockBuilder(PARQUET, 0)
  await builder.add(segmentsOf(bytes))
  Object.assign(block, await new BlockWriter(store, saved.id).writeRecords(builder))
  await writeManifest(store, saved)
  const { code, out } = await runHere(['backup', 'verify', folder])
  assert.equal(code, 73)
  assert.match(out, /The record at offset 0 /)

  Object.assign(block, await new BlockWriter(store, saved.id).write(bytes, 1))
  await writeManifest(store, saved)
  assert.match(
    (await runHere(['backup', 'verify', folder])).out,
    /is damaged in orders:\n.*is not a valid block/,
  )
})

test('list shows the backups, and the contents of one', async (t) => {
  const { source, folder, backUp } = await startBackupScene(t)
  const list = async (...more: string[]) => (await runHere(['backup', 'list', folder, ...more])).out
  await source.topic('orders', 3, '--partitions 2')
  const ids = [(await backUp()).id, (await backUp('--topics orders')).id]
  assert.match(
    await list(),
    /^backup +taken +cluster +topics +records.*\n.* 1 +3 +0 .*\n.* 1 \(orders\) +3 +- /,
  )
  assert.match(await list('--backup', ids[0]!), /\norders +2 +[\d.]+ KiB +3\n/)
  assert.deepEqual(pluck(JSON.parse(await list('--json')).backups as { id: string }[], 'id'), ids)
})

test('a target that cannot be used is explained', async (t) => {
  const { folder, backUp } = await startBackupScene(t)
  for (const target of ['', 'gs://bucket', 's3:/bucket', 's3://', 's3://bucket/../other'])
    assert.equal((await runHere(['backup', 'list', target])).code, 64, target)
  mkdirSync(folder)
  writeFileSync(join(folder, 'running'), '')
  await assert.rejects(backUp(), { exitCode: 73, message: /cannot be written/ })
})
