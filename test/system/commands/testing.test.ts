// `synod/testing`, as the package ships it. test/stress/packages runs the example of docs/guides/testing.md.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readdirSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { test, type TestContext } from 'node:test'
import { Kafka, logLevel } from 'kafkajs'
import { createSynodClient } from 'synod-client'
import type * as Testing from '../../../src/cli/testing.ts'
import { within } from '../../support/eventually.ts'
import { pluck } from '../../support/lists.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { call, json } from '../api.ts'

const { startCluster } = createRequire(import.meta.url)('synod/testing') as typeof Testing

async function assertDown(urls: readonly string[]): Promise<void> {
  for (const url of urls) await assert.rejects(fetch(`${url}/readyz`))
}

test('a cluster starts with what its file declares, or not at all', async (t) => {
  const apply = `${tempDir(t)}/synod.yaml`
  writeFileSync(
    apply,
    "topics: { orders: { partitions: 2 } }\napiKeys: { shop: { grants: ['produce:orders'] } }",
  )
  const cluster = await startCluster({ brokers: 1, apply })
  t.after(cluster.stop)
  assert.equal(await cluster.leaderOf('orders', 1), '1')
  await createSynodClient(cluster.urls, { apiKey: cluster.apiKeys['shop']! }).produce('orders', [
    { value: 1 },
  ])
  await assert.rejects(createSynodClient(cluster.urls).readPage('orders'), { code: 'unauthenticated' })
  writeFileSync(apply, 'topic:')
  await assert.rejects(startCluster({ brokers: 1, apply }), /synod.yaml:1:1: There is no field 'topic'/)
})

test('records survive the death of the leader and of all brokers, and Kafka clients see them', async (t) => {
  const cluster = await startCluster()
  t.after(cluster.stop)
  const client = createSynodClient(cluster.urls)
  await client.createTopic('orders', { partitions: 1 })
  await client.produce('orders', [{ value: 1 }])

  const first = await cluster.leaderOf('orders')
  await cluster.kill(first)
  await assertDown([cluster.brokers.find(({ id }) => id === first)!.url])
  assert.notEqual(await cluster.leaderOf('orders'), first)
  const readAfter = await client.produce('orders', [{ value: 2 }])

  await Promise.all(cluster.brokers.filter(({ id }) => id !== first).map(({ id }) => cluster.kill(id)))
  await assert.rejects(cluster.leaderOf('orders'), /No broker is running/)
  await cluster.restart()
  for (const url of cluster.urls) {
    const { records } = await createSynodClient(url).readPage('orders', { readAfter })
    assert.deepEqual(pluck(records, 'value'), [1, 2])
  }

  const admin = new Kafka({ brokers: cluster.kafka.split(','), logLevel: logLevel.NOTHING }).admin()
  t.after(() => admin.disconnect())
  await admin.connect()
  assert.deepEqual(await admin.listTopics(), ['orders'])

  await cluster.stop()
  await assertDown(cluster.urls)
  assert.ok(!existsSync(cluster.folder))
  await assert.rejects(cluster.restart(), /The cluster has stopped/)
})

test('a wrong call says what is wrong, and the cluster goes on, also once it asks for a key', async (t) => {
  await assert.rejects(startCluster({ brokers: 8 }), /--brokers must be 1 to 7, not 8/)
  const cluster = await startCluster({ brokers: 1 })
  t.after(cluster.stop)
  await assert.rejects(cluster.kill(2), /Broker 2 is not running\. Running brokers: 1\./)
  await assert.rejects(cluster.kill(undefined as never), /Give the id of a broker/)
  await assert.rejects(cluster.leaderOf('orders', NaN), /number of a partition/)
  await assert.rejects(cluster.leaderOf('orders'), /no topic 'orders'/)
  // An archive needs no setup.
  await createSynodClient(cluster.urls).createTopic('orders', { partitions: 2, config: { archive: true } })
  assert.ok(existsSync(`${cluster.folder}/archive`))
  await assert.rejects(cluster.leaderOf('orders', 2), /has no partition 2/)
  const key = await call(cluster.urls[0]!, '/v1/api-keys', json('POST', { name: 'test', grants: ['admin'] }))
  assert.equal(key.status, 201)
  assert.equal(await cluster.leaderOf('orders', 1), '1')
  await cluster.kill(1)
  await Promise.all([assert.rejects(cluster.restart(), /The cluster has stopped/), cluster.stop()])
})

/** Runs a program with its own temporary folder, and waits until that is empty again. Returns what the program has printed. */
async function runAndAwaitCleanup(t: TestContext, code: string): Promise<string> {
  const folder = tempDir(t)
  const program = `import { startCluster } from 'synod/testing'\n${code}`
  const child = spawn(process.execPath, ['--input-type=module', '--eval', program], {
    env: { ...process.env, TMPDIR: folder },
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  t.after(() => child.kill('SIGKILL'))
  let printed = ''
  child.stdout.on('data', (data: Buffer) => (printed += data.toString()))
  await once(child, 'close')
  await within(20_000, () => assert.deepEqual(readdirSync(folder), []))
  return printed.trim()
}

const START = 'console.log((await startCluster({ brokers: 1 })).urls[0])'

for (const [ending, code] of Object.entries({
  'forgets to stop its cluster': START,
  'is killed': `${START}; process.kill(process.pid, 'SIGKILL')`,
}))
  test(`a test that ${ending} leaves no broker and no folder`, async (t) => {
    const url = await runAndAwaitCleanup(t, code)
    assert.match(url, /^http:/)
    await assertDown([url])
  })

test('a test that is killed while its cluster starts leaves no folder', async (t) => {
  const code = `import { readdirSync } from 'node:fs'
    startCluster()
    while (!readdirSync(process.env.TMPDIR, { recursive: true }).some((name) => name.endsWith('broker-3.log')));
    console.log('starting')
    process.kill(process.pid, 'SIGKILL')`
  assert.equal(await runAndAwaitCleanup(t, code), 'starting')
})
