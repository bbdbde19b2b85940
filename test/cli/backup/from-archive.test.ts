import assert from 'node:assert/strict'
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { FolderStore } from '../../../src/base/object-store/folder-store.ts'
import { listArchivedFiles } from '../../../src/cli/backup/archive/files.ts'
import { archiveManifest } from '../../../src/cli/backup/archive/manifest.ts'
import { readRecordBlock } from '../../../src/cli/backup/checks.ts'
import { BlockBuilder } from '../../../src/services/log/blocks/block.ts'
import { PARQUET } from '../../../src/services/log/blocks/parquet.ts'
import { encodeSegment } from '../../../src/services/log/records/segments.ts'
import { write } from '../../services/log/keyed-records.ts'
import { TestCluster } from '../../support/cluster.ts'
import { within } from '../../support/eventually.ts'
import { MemoryObjectStore } from '../../support/memory/object-store.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { copyOf } from '../../support/test-broker.ts'
import { NO_QUORUM } from '../faulty-proxy.ts'
import { runHere } from '../run-command.ts'
import { startSite, type Site } from './backup-scene.ts'

const ARCHIVED = '--set archive=true --set archiveWithinMs=1s'

/** Two clusters with the same archive target. */
async function startScene(t: TestContext, more = {}) {
  const target = tempDir(t)
  const flags = { 'archive.target': target, ...more }
  const [source, fresh] = await Promise.all([startSite(t, 1, flags), startSite(t, 1, flags)])
  return {
    target,
    source,
    fresh,
    restore: (options = '') => fresh.run(`backup restore ${target} ${options}`.trim()),
    filesOf: (topic: string) =>
      readdirSync(target, { recursive: true, encoding: 'utf8' })
        .filter((name) => name.includes(`/${topic}/`) && name.endsWith('.parquet'))
        .map((name) => join(target, name))
        .toSorted(),
  }
}

function archived({ broker: { ports } }: Site, name: string, end: number, partition = 0): Promise<void> {
  const ref = { topic: ports.topics.known(name)!, partition }
  return within(60_000, async () =>
    assert.ok((await ports.archive.files(ref, { from: 0, limit: 1 })).archivedBelow >= end),
  )
}

async function manifestOf(store: FolderStore | MemoryObjectStore) {
  const job = { store, codec: PARQUET, allowsGaps: false, warn() {} }
  return archiveManifest(job, await listArchivedFiles(store))
}

test('the archive alone restores records, partitions and settings, without replaced, trimmed and former records', async (t) => {
  const { target, source, fresh, restore, filesOf } = await startScene(t)
  await source.topic('orders', 30, ARCHIVED)
  await archived(source, 'orders', 30)
  await source.direct('topic delete orders --yes')
  await source.topic('orders', 10, `--partitions 2 --set partitioner=crc32 --set retentionMs=30d ${ARCHIVED}`)
  // A large last file is not written again, so it keeps its trimmed records.
  await source.putLarge('orders', 1)
  await source.put('orders', { partition: 1, key: 'k', text: 'first' })
  await Promise.all([archived(source, 'orders', 11), archived(source, 'orders', 1, 1)])
  await source.direct('topic trim orders --partition 0 --before 4 --yes')
  await source.api.PATCH('/v1/topics/{topic}', {
    params: { path: { topic: 'orders' } },
    body: { partitions: 3 },
  })
  await source.put('orders', { partition: 0, text: 'last' }, { partition: 1, text: 'second' })
  await Promise.all([archived(source, 'orders', 12), archived(source, 'orders', 2, 1)])
  const [exported, before] = [await source.exported('orders'), source.broker.ports.topics.known('orders')!]
  await source.broker.stop()
  const files = filesOf('orders')
  assert.equal(files.filter((name) => name.includes('partition=1')).length, 2)

  const { out: listed } = await runHere(['backup', 'list', target])
  assert.match(listed, /^orders +3 .* 10 /m)
  assert.match((await runHere(['backup', 'verify', target])).out, /is intact/)
  assert.match((await runHere(['backup', 'list', join(files[0]!, '../..')])).err, /only a part of an archive/)
  assert.match(await restore('--dry-run'), /Would restore 1 topic, 10 records/)
  await assert.rejects(restore('--topics users'), /users is not among the archived topics/)
  assert.equal(await fresh.direct('topic list'), '')
  const text = await restore()
  for (const said of [
    /no groups/,
    /no file of orders\/2/,
    /deleted and created again/,
    /erasures that had not finished/,
  ])
    assert.match(text, said)
  assert.ok((await fresh.exported('orders')) === exported)
  const { config, partitions, terms } = fresh.broker.ports.topics.known('orders')!
  assert.deepEqual([config, partitions.length, terms![0]!.id], [before.config, 3, before.id])

  await archived(fresh, 'orders', 12)
  const third = await startSite(t)
  await assert.rejects(third.run(`backup restore ${target}`), /archives of several clusters/)
  await fresh.direct(`backup create ${target}`)
  const id = /^archive-[\w-]+/.exec(listed)![0]
  await third.run(
    `backup restore ${target} --backup ${id} --topics orders --rename orders=old --no-archive --retention off`,
  )
  assert.ok((await third.exported('old')) === exported)
  assert.equal(third.broker.ports.topics.known('old')!.config.retentionMs, null)
  assert.deepEqual(
    filesOf(before.name).filter((name) => files.includes(name)),
    files,
  )
})

test('a restore reads a large file in parts, and resumes although the new cluster has archived there', async (t) => {
  const { target, source, fresh, restore, filesOf } = await startScene(t)
  await source.topic('orders', 0, '--partitions 1')
  await source.putLarge('orders', 19)
  await source.direct('topic set orders archive=true archiveWithinMs=1s')
  await archived(source, 'orders', 19)
  const { blocks } = (await manifestOf(new FolderStore(target))).topics[0]!.partitions[0]!
  assert.deepEqual([filesOf('orders').length, blocks.length], [1, 2])
  let count = 0
  fresh.proxy.fault = ({ method }) => (method === 'POST' && ++count > 17 ? NO_QUORUM : undefined)
  await assert.rejects(restore('--retry-for 0'), /orders is NOT restored/)
  await archived(fresh, 'orders', 1)
  fresh.proxy.fault = () => {}
  assert.match(await restore(), /19 records[^]*Continuing an interrupted restore/)
  assert.ok((await fresh.exported('orders')) === (await source.exported('orders')))
})

test('no erased record returns, even if its file does and the replacement is damaged', async (t) => {
  const { target, source, fresh, restore, filesOf } = await startScene(t, { 'archive.graceMs': '1000' })
  await source.topic('users', 0, `--partitions 2 ${ARCHIVED}`)
  await source.put('users', ...['ada', 'bob', 'ada'].map((key) => ({ partition: 0, key, text: key })), {
    partition: 1,
    key: 'ada',
    text: 'ada',
  })
  await Promise.all([archived(source, 'users', 3), archived(source, 'users', 1, 1)])
  const old = filesOf('users').map((name) => [name, readFileSync(name)] as const)
  await source.direct('topic erase users ada --yes')
  const exported = await source.exported('users')
  assert.doesNotMatch(exported, /"ada"/)
  await source.broker.stop()
  const [replacement] = filesOf('users')
  for (const [name, bytes] of old) writeFileSync(name, bytes)
  await restore('--no-archive')
  assert.equal(await fresh.exported('users'), exported)
  assert.deepEqual(fresh.broker.ports.topics.known('users')!.terms![1]!.starts, [3, 1])

  // A clone that has not erased the key may upload it again, with a higher slot.
  const ofClone = old[0]![0].replace(/-\d+(?=-\w+\.parquet$)/, '-99999')
  cpSync(old[0]![0], ofClone)
  await assert.rejects(restore('--rename users=again'), /two histories/)
  rmSync(ofClone)

  writeFileSync(old[1]![0], 'A replaced file may be damaged.')
  assert.equal((await runHere(['backup', 'verify', target])).code, 0)
  writeFileSync(replacement!, '')
  await assert.rejects(
    restore('--rename users=again --allow-gaps'),
    new RegExp(`${basename(replacement!)} has no footer`),
  )
})

test('a damaged or missing file fails only its topic, until the operator accepts the gap', async (t) => {
  const { target, source, fresh, restore, filesOf } = await startScene(t)
  await source.topic('intact', 3, ARCHIVED)
  await source.topic('orders', 0, `--partitions 1 ${ARCHIVED}`)
  for (const end of [1, 2, 3]) {
    await source.put('orders', { text: String(end).repeat(20_000) })
    await archived(source, 'orders', end)
  }
  await archived(source, 'intact', 3)
  await source.broker.stop()
  const [first, middle] = filesOf('orders') as [string, string]
  const bytes = readFileSync(middle)
  bytes[20]! ^= 1
  writeFileSync(middle, bytes)
  const message = new RegExp(`${basename(middle)} does not match its checksum`)
  const { code, out } = await runHere(['backup', 'verify', target])
  assert.deepEqual([code, message.test(out)], [73, true])
  await assert.rejects(restore(), { exitCode: 73, message, hint: /--allow-gaps/ })
  assert.match(await fresh.exported('intact'), /v2/)
  cpSync(first, middle)
  await assert.rejects(restore(), /was written under another name/)
  rmSync(middle)
  await assert.rejects(restore(), /no file for the offsets 1 to 1/)
  assert.match(await restore('--allow-gaps'), /offsets 1 to 1. Their records are NOT restored/)
  assert.deepEqual((await fresh.exported('orders')).match(/(?<="offset":)\d+/g), ['0', '2'])
  rmSync(first)
  assert.match(await restore('--topics orders --rename orders=rest'), /orders\/0 begins at offset 2/)
})

/** One broker in virtual time, whose topic has one archived file. */
async function startOriginal(t: TestContext) {
  const store = new MemoryObjectStore()
  const options = {
    size: 1,
    archive: () => store,
    config: { archive: { requestsPerSecond: 1_000, graceMs: 60_000 } },
  }
  const cluster = await TestCluster.start(t, options)
  const topic = await cluster.topic('orders', { archive: true, archiveWithinMs: 1_000 })
  await write(cluster, topic, 'a=1')
  await cluster.pass(3_000)
  const problem = async () => (await manifestOf(store)).topics[0]!.fromArchive!.error?.message ?? 'none'
  return { store, options, cluster, topic, problem }
}

test('the files of a clone are never mixed with those of its original', async (t) => {
  const { store, options, cluster, topic, problem } = await startOriginal(t)
  const clone = new TestCluster(t, options)
  clone.putBack(1, copyOf(cluster.disk(1)))
  clone.wallOffsetMs.set(1, cluster.clock.nowMs())
  await clone.open(1)
  await clone.allReady()
  for (const [side, text] of [
    [cluster, 'b=original'],
    [clone, 'b=clone'],
  ] as const) {
    await write(side, topic, text)
    await side.pass(3_000)
  }
  const ofClone = (await listArchivedFiles(store)).at(-1)!.name
  assert.match(await problem(), new RegExp(`two histories.*${basename(ofClone)}`))
  await store.remove(ofClone)
  const [block] = (await manifestOf(store)).topics[0]!.partitions[0]!.blocks
  assert.match(String((await readRecordBlock({ store, codec: PARQUET }, block!)).at(-1)!.bytes), /original/)
})

test('a changed or forged label fails its topic', async (t) => {
  const { store, problem } = await startOriginal(t)
  const { name } = (await listArchivedFiles(store))[0]!
  const file = (await store.get(name))!
  const { label } = await PARQUET.decodeLabelledFooter(file.subarray(-8 - file.readUInt32LE(file.length - 8)))
  await store.put(
    name,
    Buffer.from(file.toString('latin1').replace('"partitionCount":1', '"partitionCount":3'), 'latin1'),
  )
  assert.match(await problem(), /does not match its checksum/)
  for (const [forged, expected] of [
    [label, /^none$/],
    [undefined, /has no label/],
    ['{', /invalid label/],
    [label.replace('"partitionCount":1', '"partitionCount":1e9'), /invalid label/],
    [label.replace('"start":0', '"start":7'), /does not match its label/],
    [label.replace('"end":1', '"end":9'), /no file for the offsets 1 to 8/],
  ] as const) {
    const builder = new BlockBuilder(PARQUET, 0)
    await builder.add([encodeSegment(0, 1, [])])
    await store.put(name, (await builder.finish(forged)).file)
    assert.match(await problem(), expected)
  }
})
