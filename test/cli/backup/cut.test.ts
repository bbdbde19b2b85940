// If a backup has an ack, a firing or a part of a transaction, it has all that this caused.
import assert from 'node:assert/strict'
import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { dataOf } from '../../../src/cli/client/cluster-client.ts'
import { freePorts } from '../../../src/cli/dev/ports.ts'
import { eventually } from '../../support/eventually.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { runHere } from '../run-command.ts'
import { startBackupScene, startSite, type Site } from './backup-scene.ts'
import {
  beforeMarkers,
  createQueue,
  finishJob,
  kafkaProducer,
  take,
  textsOf,
  WITH_KAFKA,
} from './work-chain.ts'

const SCHEDULE = '/v1/topics/{topic}/schedules/{schedule}'

/** Holds back the requests that match until the change is made, which happens once. */
function before({ proxy }: Site, request: RegExp, change: () => Promise<unknown>): void {
  let changing: Promise<unknown> | undefined
  proxy.fault = async ({ path }) => void (request.test(path) && (await (changing ??= change())))
}

function transact({ api }: Site, key: string, text: string, ...topics: readonly string[]) {
  return api.POST('/v1/transactions', { body: { records: topics.map((topic) => ({ topic, key, text })) } })
}

/** Waits for a round that has seen all records of the topic. */
async function compacted(site: Site, topic: string): Promise<void> {
  await eventually(async () => {
    const { copiedBelow, logEnd } = await site.bounds(topic)
    assert.equal(copiedBelow, logEnd)
  })
}

test('a backup reads past an open transaction, and the next one has it', async (t) => {
  const { source, fresh, backUp, restore } = await startBackupScene(t, WITH_KAFKA)
  await source.topic('jobs', 2)
  await source.topic('results', 0)
  await createQueue(source, 'jobs')
  const open = await (await kafkaProducer(t, source, 'slow'))('undecided', 'results')
  await (await (await kafkaProducer(t, source, 'failing'))('aborted', 'results')).abort()
  await finishJob(source, ['results'])
  await backUp()
  await restore()
  assert.deepEqual([await textsOf(fresh, 'results'), (await take(fresh, 'jobs')).texts], [['v0'], ['v1']])

  await open.commit()
  await backUp()
  await restore('--topics results --rename results=later')
  assert.equal(await fresh.exported('later'), await source.exported('results'))
})

test('a backup waits for the marker of a committed transaction, or names it and fails', async (t) => {
  const { source, fresh, folder, backUp, restore } = await startBackupScene(t)
  await source.topic('jobs', 1)
  for (const name of ['near', 'far']) await source.topic(name, 0)
  await createQueue(source, 'jobs')
  const { group } = source.broker.ports.topics.known('far')!.partitions[0]!
  let release!: () => void
  const released = new Promise<void>((resolve) => (release = resolve))
  beforeMarkers(t, (each) => (each === group ? released : undefined))
  const finishing = finishJob(source, ['near', 'far'])
  await eventually(async () => assert.deepEqual(await textsOf(source, 'near'), ['v0']))
  await assert.rejects(backUp('--retry-for 0'), {
    exitCode: 75,
    message: /The transaction \S+ .*far\/0 has not learned/,
  })
  assert.match((await runHere(['backup', 'list', folder])).err, /holds no backup/)

  let lookCount = 0
  source.proxy.fault = ({ path }) => void (path.includes('far/copy/bounds') && ++lookCount === 3 && release())
  await backUp()
  await finishing
  await restore()
  assert.deepEqual([await textsOf(fresh, 'near'), await textsOf(fresh, 'far')], [['v0'], ['v0']])
})

test('a transaction that commits between the reads of two ends is whole, or absent', async (t) => {
  const { source, fresh, backUp, restore } = await startBackupScene(t)
  for (const name of ['a', 'b']) await source.topic(name, 0)
  let count = 0
  source.proxy.fault = async ({ path }) => {
    if (
      path.includes('/b/partitions/') ||
      path.includes('/b/copy/bounds') ||
      path.includes('/copy/transactions')
    )
      await transact(source, 'k', `t${++count}`, 'a', 'b')
  }
  await backUp()
  await restore()
  assert.deepEqual(
    [await textsOf(fresh, 'a'), await textsOf(fresh, 'b')],
    [
      ['t1', 't2'],
      ['t1', 't2'],
    ],
  )
})

test('a backup has the outputs in topics, partitions and schedules that appear while it runs', async (t) => {
  const { source, fresh, backUp, restore } = await startBackupScene(t)
  await source.topic('jobs', 1)
  await source.topic('grown', 0)
  await createQueue(source, 'jobs')
  before(source, /jobs\/copy\/groups/, async () => {
    await source.topic('new', 0)
    await source.api.PATCH('/v1/topics/{topic}', {
      params: { path: { topic: 'grown' } },
      body: { partitions: 2 },
    })
    await source.put('grown', { partition: 1, text: 'output' })
    for (const topic of ['grown', 'new'])
      await source.direct(`schedule set ${topic} reminder text --delay 1h`)
    await finishJob(source, ['new'])
  })
  await backUp()
  assert.match(await restore(), /3 topics, 3 records, 1 group, 2 schedules/)
  assert.deepEqual((await take(fresh, 'jobs')).texts, [])
})

test('a complete list has the schedules that move, are replaced or are created between its pages', async (t) => {
  const { source, fresh, backUp, restore } = await startBackupScene(t)
  const params = (schedule: string) => ({ path: { topic: 'mails', schedule } })
  const put = (name: string, delay: string, text = name) =>
    source.api.PUT(SCHEDULE, { params: params(name), body: { delay, text } })
  const listed = async ({ api }: Site) => {
    const { items } = await dataOf(
      api.GET('/v1/topics/{topic}/schedules', { params: { path: { topic: 'mails' } } }),
    )
    return items.map(({ name, at, text }) => [name, at, text])
  }
  await source.topic('mails', 0)
  for (const name of ['first', 'second', 'moved', 'replaced', 'fired']) await put(name, '3d')
  const changes = [
    async () => {
      await source.api.PATCH(SCHEDULE, { params: params('moved'), body: { delay: '1d' } })
      await put('replaced', '2d', 'new text')
      await put('created', '1h')
      await source.api.POST(`${SCHEDULE}/run`, { params: params('fired') })
      await eventually(async () => assert.deepEqual(await textsOf(source, 'mails'), ['fired']))
    },
    () => source.api.PATCH(SCHEDULE, { params: params('replaced'), body: { delay: '2h' } }),
    () => source.api.PATCH(SCHEDULE, { params: params('moved'), body: { delay: '3h' } }),
  ]
  source.proxy.fault = async ({ path }) => {
    if (!path.includes('/schedules?')) return undefined
    if (path.includes('pageToken')) await changes.shift()?.()
    return { path: path.replace('limit=1000', 'limit=1') }
  }
  await backUp()
  await restore()
  assert.equal(changes.length, 0)
  assert.deepEqual(await listed(fresh), await listed(source))
  assert.deepEqual(await textsOf(fresh, 'mails'), ['fired'])
})

test('compaction during a backup loses no key, and splits no transaction', async (t) => {
  const { source, fresh, backUp, restore } = await startBackupScene(t)
  await source.topic('table', 0, '--set cleanup=compact --set compactWithinMs=1s')
  await source.topic('ledger', 0)
  const writes = {
    plain: () => source.put('table', { key: 'ada', text: 'plain' }),
    transaction: () => transact(source, 'ada', 'transaction', 'table', 'ledger'),
  }
  for (const [name, write] of Object.entries(writes)) {
    await source.put('table', { key: 'ada', text: 'old' })
    before(source, /table\/partitions\/0\/copy\?/, () => write().then(() => compacted(source, 'table')))
    await backUp('--full')
    await restore(`--rename table=table-${name} --rename ledger=ledger-${name}`)
    assert.deepEqual(await textsOf(fresh, `table-${name}`), [name])
    assert.equal(await fresh.exported(`ledger-${name}`), await source.exported('ledger'))
  }
})

test('a backup has the outputs of the jobs that are trimmed before it can read them', async (t) => {
  const { source, fresh, backUp, restore } = await startBackupScene(t)
  await source.topic('jobs', 2)
  await source.topic('results', 0)
  await createQueue(source, 'jobs')
  before(source, /\/copy\?/, async () => {
    await finishJob(source, ['results'])
    await source.direct('topic trim jobs --partition 0 --before 1 --yes')
  })
  await backUp()
  await restore()
  assert.deepEqual([await textsOf(fresh, 'results'), (await take(fresh, 'jobs')).texts], [['v0'], ['v1']])
})

test('a backup of some topics says that it lacks the outputs in the others', async (t) => {
  const { source, backUp } = await startBackupScene(t)
  for (const name of ['jobs', 'plain', 'dead']) await source.topic(name, 1)
  await createQueue(source, 'jobs', { deadLetterTopic: 'dead' })
  const warning = /the groups and transactions of jobs, but not the outputs .* to dead and plain\./
  assert.match(String((await backUp('--topics jobs')).warnings), warning)
  for (const options of ['--topics plain', '--topics *', ''])
    assert.deepEqual((await backUp(options)).warnings, [])
})

test('blocks are not reused after a copy of the data folder was put back', async (t) => {
  const { fresh, backUp, restore } = await startBackupScene(t)
  const [dataFolder, copy] = [join(tempDir(t), 'data'), join(tempDir(t), 'copy')]
  const [port] = await freePorts(1, '127.0.0.1', new Set())
  const start = () => startSite(t, 1, { dataFolder, 'internal.port': String(port) })
  let site = await start()
  const whileStopped = async (work: () => void) => {
    await site.broker.stop()
    work()
    site = await start()
  }
  /** Both histories have the same number of entries, and end with the same gap. */
  const write = async (text: string) => {
    await site.put('log', { text }, { key: 'gone', text: 'erased' })
    await site.direct('topic erase log gone --yes')
  }
  await site.topic('log', 1)
  await whileStopped(() => cpSync(dataFolder, copy, { recursive: true }))
  await write('lost')
  await backUp('', site)
  await whileStopped(() => {})
  assert.equal((await backUp('', site)).writtenBytes, 0, 'A restart keeps the history.')
  await whileStopped(() => {
    rmSync(dataFolder, { recursive: true })
    cpSync(copy, dataFolder, { recursive: true })
  })
  await write('real')
  await whileStopped(() => {})
  await backUp('', site)
  await restore()
  assert.deepEqual(await textsOf(fresh, 'log'), ['real', 'v0'])
  await site.broker.stop()
})

test('a topic that is created again just before its records are read does not fail the backup', async (t) => {
  const { source, backUp } = await startBackupScene(t)
  for (const name of ['other', 'own']) await source.topic(name, 2)
  source.proxy.fault = async ({ path }) => {
    if (!/own\/partitions\/0\/copy\?.*until=2/.test(path)) return
    await source.direct('topic delete own --yes')
    await source.topic('own', 0)
  }
  const { topics } = await backUp()
  assert.deepEqual(
    topics.map(({ recordCount }) => recordCount),
    [2, 0],
  )
})

test('a record that arrives during a backup is not saved without its schema', async (t) => {
  const { source, fresh, backUp, restore } = await startBackupScene(t)
  for (const topic of ['_schemas', 'orders']) await source.topic(topic, 1)
  // A transaction that ends just before the cut extends `orders` beyond the first look at both topics.
  before(source, /copy\/transactions/, async () => {
    await source.put('_schemas', { text: 'new' })
    await transact(source, 'k', 'new', 'orders', 'other')
  })
  await source.topic('other', 0)
  await backUp()
  await restore()
  for (const topic of ['_schemas', 'orders']) assert.deepEqual(await textsOf(fresh, topic), ['new', 'v0'])
})
