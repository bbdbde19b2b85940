import assert from 'node:assert/strict'
import { test } from 'node:test'
import { writeManifest } from '../../../src/cli/backup/format.ts'
import { FolderStore } from '../../../src/base/object-store/folder-store.ts'
import { getGroup, getTopic } from '../../../src/cli/client/calls.ts'
import { dataOf } from '../../../src/cli/client/cluster-client.ts'
import { eventually } from '../../support/eventually.ts'
import { pluck } from '../../support/lists.ts'
import { NO_QUORUM } from '../faulty-proxy.ts'
import { startBackupScene, timeBetween, type Site } from './backup-scene.ts'

const GROUP = '/v1/topics/{topic}/groups/{group}'
const DAY_MS = 86_400_000

function fetchJobs({ api }: Site, topic: string, limit: number) {
  const params = { path: { topic, group: 'mailer' }, query: { limit, wait: '20s' } }
  return dataOf(api.POST(`${GROUP}/fetch`, { params }))
}

async function createQueue({ api }: Site, topic: string, config = {}): Promise<void> {
  const body = { mode: 'queue', from: 'earliest', config } as const
  await api.PUT(GROUP, { params: { path: { topic, group: 'mailer' } }, body })
}

test('a restore brings back records, settings and groups, and workers continue where they were', async (t) => {
  const { source, fresh, backUp, restore } = await startBackupScene(t)
  await source.topic('jobs', 4, '--partitions 2 --set retentionMs=7d')
  await source.topic('table', 0, '--set cleanup=compact')
  await source.put('table', { key: 'ada', base64: '/wD+', headers: { a: 'b' } }, { key: 'bob' })
  await source.direct('topic set table closed=true')
  await source.topic('emptied', 3)
  await source.direct('topic trim emptied --partition 0 --before 3 --yes')
  await createQueue(source, 'jobs', { maxAttempts: 3 })
  const { delivery } = await fetchJobs(source, 'jobs', 2)
  await source.api.POST(`${GROUP}/settle`, {
    params: { path: { topic: 'jobs', group: 'mailer' } },
    body: {
      delivery: delivery!,
      done: ['0@1'],
      failed: [{ record: '0@0', park: true, reason: 'no address' }],
    },
  })
  await backUp()

  assert.match(await restore('--dry-run'), /Would restore 3 topics, 6 records, 1 group\./)
  assert.equal(await fresh.direct('topic list'), '')
  assert.match(await restore(), /\njobs +2 +1 +4 +1\n.*Restored 3 topics, 6 records, 1 group in/s)
  for (const name of ['jobs', 'table', 'emptied']) {
    assert.equal(await fresh.exported(name), await source.exported(name))
    assert.deepEqual(
      (await getTopic(fresh.cluster, name)).config,
      (await getTopic(source.cluster, name)).config,
    )
  }
  assert.equal((await fresh.put('emptied', { text: 'next' }))[0]!.offset, 3)
  assert.deepEqual(pluck((await fetchJobs(fresh, 'jobs', 10)).records, 'offset'), [2, 3])
  assert.match(await fresh.direct('group records jobs mailer --state parked'), /0@0 v0\n.*no address/)
})

test('a restore checks names and dead-letter topics before it writes anything', async (t) => {
  const { source, fresh, backUp, restore } = await startBackupScene(t)
  for (const name of ['dead', 'jobs', 'other']) await source.topic(name, 1)
  await createQueue(source, 'jobs', { deadLetterTopic: 'dead' })
  await fresh.topic('other', 0)
  await backUp()
  await assert.rejects(restore('--topics other'), {
    exitCode: 1,
    message: /already has other/,
    hint: /--rename/,
  })
  await assert.rejects(restore('--dry-run'), { exitCode: 1, message: /^other is NOT restored/ })
  assert.match(await restore('--topics jobs --dry-run'), /dead-letter topic dead of jobs is missing/)
  await assert.rejects(restore('--topics jobs,missing'), /no backup that has jobs and missing/)
  await assert.rejects(restore('--rename other=jobs'), /Two topics would get the name jobs/)
  await assert.rejects(restore('--rename other=..'), /not a valid name/)
  await assert.rejects(restore('--topics dead --rename other=x'), /not among the topics/)
  await assert.rejects(restore('--topics dead --replication-factor 3'), /only 1 broker/)
  assert.deepEqual(new Set(pluck(fresh.proxy.requests, 'method')), new Set(['GET']))

  assert.match(
    await restore('--topics j*,dead --rename jobs=jobs2 --rename dead=dead2', source),
    /jobs2 \(was jobs\)/,
  )
  assert.equal(await source.exported('jobs2'), await source.exported('jobs'))
  assert.equal(
    (await getGroup(source.cluster, { topic: 'jobs2', name: 'mailer' })).config.deadLetterTopic,
    'dead2',
  )
  // A copy beside its original must not write into the live dead-letter topic.
  assert.match(
    await restore('--topics jobs --rename jobs=trial', source),
    /groups of trial keep their parked/,
  )
  assert.equal(
    (await getGroup(source.cluster, { topic: 'trial', name: 'mailer' })).config.deadLetterTopic,
    null,
  )
})

test('a restore continues after an interruption at any of its writes', async (t) => {
  const { source, fresh, backUp, restore } = await startBackupScene(t)
  await source.topic('a', 2)
  await source.topic('b', 0)
  await source.putLarge('b', 2)
  await createQueue(source, 'a')
  await backUp()
  const expected = { a: await source.exported('a'), b: await source.exported('b') }
  let stopCount = 0
  for (let isWhole = false; !isWhole; stopCount++) {
    let writesLeft = stopCount
    fresh.proxy.fault = ({ method }) => (method !== 'GET' && writesLeft-- <= 0 ? NO_QUORUM : undefined)
    isWhole = await restore('--retry-for 0').then(
      () => true,
      (error: { hint: string }) => (assert.match(error.hint, /run the command again with --backup/), false),
    )
    fresh.proxy.fault = () => {}
    if (stopCount === 2) {
      await assert.rejects(fresh.put('a', { text: 'too early' }), /origin|restor/)
      await assert.rejects(restore('--topics a --until 1s'), {
        message: /^a is NOT restored. Another restore has begun/,
        hint: /with --backup [\w-]+\. /,
      })
    }
    if (!isWhole) assert.match(await restore(), /\n[ab] +1 +1 +2/)
    for (const [name, records] of Object.entries(expected)) {
      assert.equal(await fresh.exported(name), records)
      await fresh.put(name, { text: 'open' })
    }
    assert.match(await fresh.direct('group list a'), /mailer/)
    for (const name of ['a', 'b']) await fresh.direct(`topic delete ${name} --yes`)
  }
  assert.ok(stopCount > 6)

  const lost = new Set<string>()
  fresh.proxy.fault = ({ method, path }) =>
    method !== 'GET' && lost.size < lost.add(method + path).size ? 'lost-response' : undefined
  assert.match(await restore(), /Restored 2 topics, 4 records/)
  assert.equal(await fresh.exported('b'), expected.b)
})

test('--until cuts the records, moves groups back, and uses the first backup after that time', async (t) => {
  const { source, fresh, backUp, restore } = await startBackupScene(t)
  await source.topic('jobs', 2)
  await source.topic('deleted', 1)
  await backUp()
  await source.put('jobs', { text: 'good' })
  const expected = await source.exported('jobs')
  const time = await timeBetween()
  await source.put('jobs', { text: 'bad' })
  await source.direct('topic delete deleted --yes')
  await source.direct('group create jobs mailer --from latest')
  const { id } = await backUp()
  await source.direct('topic trim jobs --partition 0 --before 2 --yes')
  await backUp()

  const text = await restore(`--until ${time}`)
  assert.ok(text.includes(`Backup ${id}`))
  assert.match(text, /Restored 1 topic, 3 records.*This backup lacks records of deleted/s)
  assert.equal(await fresh.exported('jobs'), expected)
  assert.equal(
    (await getGroup(fresh.cluster, { topic: 'jobs', name: 'mailer' })).partitions[0]!.nextOffset,
    3,
  )
  assert.match(await restore(`--topics deleted --until ${time}`), /1 record.*lacks the records in between/s)
  assert.match(
    await restore('--topics jobs --until 2h --rename jobs=early'),
    /1 topic, 0 records.*early is empty/s,
  )
  await assert.rejects(restore('--until 2026-01-31T12:00'), /with its zone/)
})

test('--until names the earlier backup if a topic was replaced or trimmed after that time', async (t) => {
  const { source, backUp, restore } = await startBackupScene(t)
  for (const name of ['kept', 'replaced', 'trimmed']) await source.topic(name, 3)
  const { id } = await backUp()
  const time = await timeBetween()
  await source.direct('topic trim trimmed --partition 0 --before 1 --yes')
  await source.direct('topic delete replaced --yes')
  await source.topic('replaced', 1)
  await backUp()
  assert.match(
    await restore(`--until ${time} --dry-run`),
    new RegExp(`lacks records of replaced and trimmed, .* --backup ${id}`),
  )
})

test('a topic whose name someone has taken meanwhile fails alone', async (t) => {
  const { source, fresh, backUp, restore } = await startBackupScene(t)
  for (const name of ['a', 'b']) await source.topic(name, 2)
  await backUp()
  fresh.proxy.fault = ({ method }) => (method === 'POST' ? NO_QUORUM : undefined)
  await assert.rejects(restore('--retry-for 0'), { exitCode: 75 })
  fresh.proxy.fault = () => {}
  await fresh.direct('topic delete a --yes')
  await fresh.topic('a', 5)
  const before = await fresh.exported('a')
  await assert.rejects(restore(), {
    exitCode: 1,
    message: /^a is NOT restored. The cluster already has/,
    hint: /--rename OLD=NEW\.$/,
  })
  assert.equal(await fresh.exported('a'), before)
  assert.equal(await fresh.exported('b'), await source.exported('b'))
  await fresh.put('b', { text: 'open' })
})

test('--backup takes a day or yesterday, and records that have expired need --retention', async (t) => {
  const { source, fresh, folder, backUp, restore, manifest } = await startBackupScene(t)
  await source.topic('logs', 2, '--set retentionMs=1h')
  const today = await manifest((await backUp()).id)
  await assert.rejects(restore('--backup 2020-01-31'), /holds no backup of 2020-01-31/)
  // The second one is yesterday's if the test runs over midnight.
  for (const createdAt of [DAY_MS, DAY_MS - 600_000].map((ms) => new Date(Date.now() - ms).toISOString()))
    await writeManifest(new FolderStore(folder), {
      ...today,
      createdAt,
      id: `${createdAt.slice(0, 10)}-000000-abcdef`,
    })
  await assert.rejects(restore('--backup yesterday'), /Retention would delete all restored records of logs/)
  assert.match(await restore('--backup yesterday --retention off'), /Backup \S+-abcdef/)
  assert.equal((await getTopic(fresh.cluster, 'logs')).config.retentionMs, null)

  const { id } = await backUp()
  const saved = await manifest(id)
  const topics = saved.topics.map((topic) => ({ ...topic, config: { ...topic.config, retentionMs: 1_000 } }))
  await writeManifest(new FolderStore(folder), { ...saved, topics })
  await eventually(() => assert.ok(Date.now() > Date.parse(today.createdAt) + 1_100))
  assert.match(
    await restore(`--backup ${id} --retention keep --rename logs=short`),
    /deletes up to 2 records of short/,
  )
})

test('replicas fit a cluster of another size', async (t) => {
  const { source: three, fresh: one, folder, backUp, restore } = await startBackupScene(t, { sourceSize: 3 })
  const replicasOf = async (name: string) =>
    (await getTopic(three.cluster, name)).partitions[0]!.replicas.length
  await three.topic(
    'strict',
    1,
    '--replication-factor 2 --set minInSync=2 --set leaderDomains=broker-2,broker-1',
  )
  await backUp()
  assert.match(
    await restore(),
    /too few brokers .* of strict.*minInSync of strict is adjusted.*leaderDomains of strict loses/s,
  )
  assert.equal((await getTopic(one.cluster, 'strict')).config.leaderDomains, 'broker-1')
  await restore('--rename strict=same', three)
  await restore('--rename strict=chosen --replication-factor 1', three)
  await one.direct(`backup create ${folder}-export --topics strict`)
  assert.match(
    await three.direct(`backup restore ${folder}-export --topics strict --rename strict=grown`),
    /grown \(was strict\)/,
  )
  assert.deepEqual(
    [await replicasOf('same'), await replicasOf('chosen'), await replicasOf('grown')],
    [2, 1, 3],
  )
  assert.equal(await three.exported('grown'), await three.exported('strict'))
})
