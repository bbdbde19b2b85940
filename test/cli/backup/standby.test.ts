import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { FolderStore } from '../../../src/base/object-store/folder-store.ts'
import { newBackupId, writeManifest } from '../../../src/cli/backup/format.ts'
import { readRole } from '../../../src/cli/backup/role.ts'
import { listTopics, getTopic, listTopicNames } from '../../../src/cli/client/calls.ts'
import { checkRole } from '../../../src/cli/doctor/cluster.ts'
import { pluck } from '../../support/lists.ts'
import { eventually } from '../../support/eventually.ts'
import { NO_QUORUM, type SeenRequest } from '../faulty-proxy.ts'
import { startSite } from './backup-scene.ts'
import { startStandbyScene } from './standby-scene.ts'
import { createQueue, kafkaProducer, take, textsOf, WITH_KAFKA } from './work-chain.ts'

const AUTO_CREATE = { autoCreateTopics: true }
const isCopy = ({ method, path }: SeenRequest): boolean => method === 'POST' && path.includes('/copy?')

test('a standby follows records, trims, partitions, settings and deletions, and its promotion needs no old block', async (t) => {
  const { source, standby, folder, first, follower, catchUp, backUpFrequently, promote, assertSame } =
    await startStandbyScene(t, { flags: AUTO_CREATE })
  assert.equal(await follower.follow(), undefined)
  for (const topic of ['orders', 'unknown'])
    await assert.rejects(standby.put(topic, { text: 'stray' }), /This cluster is a standby/)
  for (const name of ['gone', 'reborn', 'trimmed']) await source.topic(name, 4)
  await createQueue(source, 'orders')
  await catchUp()
  for (const name of ['gone', 'reborn']) await source.direct(`topic delete ${name} --yes`)
  await source.topic('reborn', 1)
  await source.direct('topic trim trimmed --partition 0 --before 3 --yes')
  await source.api.PATCH('/v1/topics/{topic}', {
    params: { path: { topic: 'orders' } },
    body: { partitions: 2, config: { transactions: false } },
  })
  await source.put('orders', { partition: 1, text: 'added' })
  await catchUp()
  assert.deepEqual(await listTopicNames(standby.cluster), ['orders', 'reborn', 'trimmed'])
  assert.deepEqual([await textsOf(standby, 'reborn'), await textsOf(standby, 'trimmed')], [['v0'], ['v3']])

  await source.put('orders', { partition: 0, text: 'last' })
  const { createdAt } = await backUpFrequently(true)
  rmSync(join(folder, 'blocks', first.id), { recursive: true })
  assert.ok((await promote()).includes(`what it has stored after ${createdAt} may be lost`))
  await assertSame()
  assert.equal((await take(standby, 'orders')).texts.length, 5)
  await standby.put('orders', { text: 'new' })
})

test('an erasure reaches the standby within an hour, and at once with a promotion', async (t) => {
  const { source, standby, backUp, catchUp, newFollower, promote, assertSame } = await startStandbyScene(t)
  await source.put('orders', { key: 'ada', text: 'of ada' }, { key: 'bob', text: 'of bob' })
  await catchUp()
  await source.direct('topic erase orders ada --yes')
  assert.deepEqual((await catchUp()).outdated, ['orders'])
  await catchUp(await newFollower({ name: 'an hour later', replaceAfterMs: 0 }))
  assert.deepEqual(await textsOf(standby, 'orders'), ['of bob', 'v0', 'v1', 'v2'])

  // This erasure comes after the backup has found the log unchanged.
  let erasing: Promise<unknown> | undefined
  source.proxy.fault = async ({ path }) =>
    void (path.includes('/copy?') && (await (erasing ??= source.direct('topic erase orders bob --yes'))))
  await backUp('--full')
  await promote()
  await assertSame()
})

test('a planned switch waits for open transactions, can be called off, and opens only the topics that it has closed', async (t) => {
  const { source, standby, backUp, catchUp, promote } = await startStandbyScene(t, {
    flags: { ...WITH_KAFKA.flags, ...AUTO_CREATE },
  })
  await source.topic('finished', 1)
  await source.direct('topic set finished closed=true')
  const open = await (await kafkaProducer(t, source, 'slow'))('undecided', 'orders')
  await source.put('orders', { text: 'behind it' })
  await catchUp()
  assert.deepEqual(await textsOf(standby, 'orders'), ['v0', 'v1', 'v2'])

  await assert.rejects(backUp('--close --retry-for 0'), {
    message: /is still open in orders/,
    hint: /--reopen/,
  })
  await assert.rejects(source.put('orders', { text: 'refused' }), /is closed/)
  await source.direct('topic set orders closed=false')
  await source.topic('created-meanwhile', 0)
  for (const topic of ['orders', 'created-meanwhile', 'unknown'])
    await assert.rejects(source.put(topic, { text: 'refused' }), /another cluster is taking over/)
  assert.ok(!(await listTopicNames(source.cluster)).includes('unknown'))
  await assert.rejects(promote(), /A planned switch has begun/)
  await assert.rejects(backUp('--close', standby), /This cluster is a standby/)
  const early = await backUp()
  await backUp('--reopen')
  await source.put('orders', { text: 'after all' })
  await assert.rejects(backUp('--close --retry-for 0'))
  await open.commit()
  await backUp('--close')
  await backUp()
  assert.match(await promote(`--dry-run --backup ${early.id}`), /The source was not closed/)
  assert.match(await promote(), /no record is lost/)
  assert.equal(await standby.exported('orders'), await source.exported('orders'))
  await standby.put('orders', { text: 'new' })
  await assert.rejects(standby.put('finished', { text: 'refused' }), /is closed/)
  await assert.rejects(backUp('--reopen'), /was promoted/)
})

test('a cluster with topics of its own is no standby, and a second follower yields to a live one', async (t) => {
  const { source, standby, folder, follower, backUp, newFollower, promote, assertRefused } =
    await startStandbyScene(t)
  await assert.rejects(source.direct(`backup restore ${folder} --promote`), /topics of its own.*: orders\./)
  assert.deepEqual(await listTopicNames(source.cluster), ['orders'])
  await assertRefused(() => standby.direct(`backup restore ${folder}`), /The cluster is a standby/)
  for (const site of [source, standby]) await site.topic('both', site === source ? 1 : 2)
  await backUp()
  assert.deepEqual(pluck((await follower.follow())!.failed, 'name'), ['both'])
  await assertRefused(promote, /topics of its own.*: both\./)
  assert.deepEqual(await textsOf(standby, 'both'), ['v0', 'v1'])

  await assert.rejects(
    newFollower({ name: 'second' }, () => follower.renew()),
    /Another follower, first, has this standby/,
  )
  await follower.renew()
  await newFollower({ name: 'third' })
  await assertRefused(() => follower.follow(), /Another follower, third/)
})

test('records that the follower sends after the promotion has pinned an older backup do not arrive', async (t) => {
  const { source, standby, folder, first, follower, backUp } = await startStandbyScene(t)
  await source.put('orders', { text: 'too new' })
  await backUp()
  let promoting: Promise<unknown> | undefined
  // The follower's request waits until the promotion is about to open the topic, which in turn waits for the follower's end.
  standby.proxy.fault = async (request) => {
    if (!isCopy(request)) return
    await new Promise<void>((resolve, reject) => {
      standby.proxy.fault = async ({ path }) => {
        if (!path.endsWith('/terms')) return
        resolve()
        await following
      }
      promoting = standby.run(`backup restore ${folder} --promote --backup ${first.id}`)
      promoting.catch(reject)
    })
  }
  const following: Promise<void> = assert.rejects(follower.follow(), /is being promoted/)
  await following
  await promoting
  assert.deepEqual(await textsOf(standby, 'orders'), ['v0', 'v1', 'v2'])
})

test('a damaged or missing backup changes nothing, unless the operator chooses one', async (t) => {
  const { source, standby, folder, first, follower, backUp, manifest, flipBit, promote, assertRefused } =
    await startStandbyScene(t)
  const assertBothRefuse = async (message: RegExp) => {
    await assertRefused(() => follower.follow(), message)
    await assertRefused(promote, message)
  }
  await source.put('orders', { text: 'later' })
  const whole = await manifest((await backUp()).id)
  const [file, block] = [`backups/${whole.id}.json`, `blocks/${whole.id}/1.parquet`]
  flipBit(file)
  await assertBothRefuse(/json is damaged/)
  await writeManifest(new FolderStore(folder), whole)
  flipBit(block)
  await assertRefused(promote, /orders cannot be restored.*does not match its checksum/)
  flipBit(block)
  await follower.follow()
  rmSync(join(folder, file))
  await assertBothRefuse(/a manifest is missing/)
  await promote(`--backup ${first.id}`)
  assert.deepEqual(await textsOf(standby, 'orders'), ['v0', 'v1', 'v2'])
})

test('an interrupted promotion keeps to its backup, and nothing of the old source changes the result', async (t) => {
  const {
    source,
    standby,
    folder,
    first,
    follower,
    backUp,
    newFollower,
    restore,
    promote,
    assertSame,
    assertRefused,
  } = await startStandbyScene(t)
  await source.topic('users', 1)
  await backUp()
  standby.proxy.fault = ({ path }) => (path.endsWith('/users/terms') ? NO_QUORUM : undefined)
  await assert.rejects(restore('--promote --retry-for 0'), /is NOT restored/)
  await assertRefused(() => promote(`--backup ${first.id}`), /has begun with the backup/)
  await assertRefused(() => backUp('--keep 1'), /was promoted from/)
  await promote()
  await assertSame()

  await assertRefused(() => follower.follow(), /no longer a standby/)
  await assertRefused(() => newFollower({ name: 'restarted' }), /was promoted from/)
  await assertRefused(promote, /was promoted from/)
  await assert.rejects(restore('--promote', await startSite(t)), { hint: /Two promoted clusters/ })
  rmSync(join(folder, 'switch'), { recursive: true })
  await assertRefused(() => newFollower({ name: 'restarted' }), /topics of its own/)
  assert.equal((await getTopic(standby.cluster, 'users')).config.origin, null)
})

test('frequent backups spare the daily ones, share requests, and put off the rewrite of a trimmed block', async (t) => {
  const { source, folder, first, backUp, backUpFrequently, manifest, restore } = await startStandbyScene(t)
  await source.topic('wide', 0, '--partitions 5')
  const earlier = await backUpFrequently(false)
  await source.direct('topic trim orders --partition 0 --before 2 --yes')
  source.proxy.requests.length = 0
  const quick = await backUpFrequently(true)
  assert.deepEqual([earlier.deletedBackups, quick.deletedBackups, quick.writtenBytes], [[], [earlier.id], 0])
  assert.equal(source.proxy.requests.filter(({ path }) => /wide.*bounds/.test(path)).length, 2)
  assert.match(await restore('--topics orders --rename orders=again', source), /Restored 1 topic, 1 record /)
  assert.deepEqual(await textsOf(source, 'again'), ['v2'])
  const { topics } = await manifest((await backUpFrequently(false)).id)
  assert.equal(topics.find(({ name }) => name === 'orders')!.partitions[0]!.blocks[0]!.from, 2)

  assert.deepEqual(
    (await backUpFrequently(true, 1_000)).deletedBackups,
    [],
    'Each interval has its own count.',
  )

  const createdAt = new Date(Date.now() + 30 * 60_000).toISOString()
  await writeManifest(new FolderStore(folder), {
    ...(await manifest(first.id)),
    id: newBackupId(createdAt),
    createdAt,
  })
  assert.ok(
    (await backUp()).createdAt > createdAt,
    'A backup from a machine whose clock is behind is still the newest.',
  )
})

test('a topic that the source cannot save holds up no other, and keeps its copy', async (t) => {
  const { source, standby, follower, backUp, catchUp, promote, assertRefused } = await startStandbyScene(t)
  await source.topic('clicks', 1)
  const { createdAt } = await catchUp()
  await source.put('orders', { text: 'later' })
  source.proxy.fault = ({ path }) => (path.includes('clicks/copy/bounds') ? NO_QUORUM : undefined)
  await assert.rejects(backUp('--retry-for 0 --close'), /clicks is NOT in the backup/)
  assert.equal((await readRole(source.cluster)).closedTopics, undefined)
  const { id, failed } = (await follower.follow())!
  assert.deepEqual(pluck(failed, 'name'), ['clicks'])
  assert.equal(await standby.exported('orders'), await source.exported('orders'))
  assert.equal((await readRole(standby.cluster)).standby!.copiedMs, Date.parse(createdAt))
  await assertRefused(promote, /the newest backup is incomplete/)
  await assert.rejects(promote(`--backup ${id}`), /The backup lacks clicks/)
  await standby.put('orders', { text: 'new' })
  assert.deepEqual(await textsOf(standby, 'clicks'), ['v0'])
})

test('a promotion with a damaged topic ends once the operator has opened its copy', async (t) => {
  const { source, standby, backUp, flipBit, promote } = await startStandbyScene(t)
  await source.put('orders', { text: 'later' })
  const { id } = await backUp()
  flipBit(`blocks/${id}/1.parquet`)
  await assert.rejects(promote(`--backup ${id}`), { hint: /origin=null/ })
  assert.equal((await readRole(standby.cluster)).standby!.pinned, id)
  await standby.direct('topic set orders origin=null --yes')
  await assert.rejects(promote(), /orders is NOT restored/)
  assert.equal((await readRole(standby.cluster)).standby, undefined)
  assert.deepEqual(await textsOf(standby, 'orders'), ['v0', 'v1', 'v2'])
})

test('frequent backups keep the last one from before the source went back in time', async (t) => {
  const { folder, backUpFrequently, manifest } = await startStandbyScene(t)
  const saved = await manifest((await backUpFrequently(true)).id)
  Object.assign(saved.topics[0]!.partitions[0]!, { history: '999-1' })
  await writeManifest(new FolderStore(folder), saved)
  const [forked, next] = [await backUpFrequently(true), await backUpFrequently(true)]
  assert.deepEqual([forked.deletedBackups, next.deletedBackups], [[], [forked.id]])
  assert.notEqual((await manifest(next.id)).topics[0]!.lineage, saved.topics[0]!.lineage)
})

test('a standby frees trimmed records, and a promotion raises a size limit that would delete others', async (t) => {
  const { source, standby, folder, backUp, catchUp, manifest, promote } = await startStandbyScene(t)
  await source.topic('large', 0)
  for (const topic of ['orders', 'large']) await source.putLarge(topic, 8)
  await catchUp()
  await source.direct('topic trim orders --partition 0 --before 10 --yes')
  await catchUp()
  await eventually(async () =>
    assert.ok((await getTopic(standby.cluster, 'orders')).partitions[0]!.sizeBytes! < 2 ** 20),
  )
  // This is the backup of a source whose producers had compressed their records to fit.
  const saved = await manifest((await backUp()).id)
  for (const { config } of saved.topics) Object.assign(config, { retentionBytes: 2 ** 20 })
  await writeManifest(new FolderStore(folder), saved)
  assert.match(await promote(), /retentionBytes of large is raised/)
  const limits = (await listTopics(standby.cluster)).map(({ config }) => config.retentionBytes! / 2 ** 20)
  assert.deepEqual(limits, [3, 1], 'The 4 MiB of hex digits are stored with gzip.')
})

test('doctor calls a standby fine only if it has copied a recent backup', () => {
  const levelOf = (state: { copiedMs: number; pinned?: string }) =>
    pluck([...checkRole({ standby: { series: 'a', backup: 'b', ...state } })], 'level').join()
  const nowMs = Date.now()
  const times = [nowMs, 0, nowMs - 3_600_000, nowMs + 3_600_000]
  assert.deepEqual(
    times.map((copiedMs) => levelOf({ copiedMs })),
    ['ok', 'warning', 'problem', 'problem'],
  )
  assert.equal(levelOf({ copiedMs: nowMs, pinned: 'b' }), 'problem')
})
