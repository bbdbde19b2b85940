import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, statSync } from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import { readClusterFile } from '../../../src/cli/dev/cluster-file.ts'
import { runSynod } from '../../cli/run-synod.ts'
import { MAIN, startDev } from '../../support/dev-cluster.ts'
import { eventually, within } from '../../support/eventually.ts'
import { pluck } from '../../support/lists.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { call, json, produce } from '../api.ts'

test('Stops cleanly, leaves no process behind, finds its data on new ports, and takes its brokers with it when it is killed', async (t) => {
  const first = await startDev(t)
  assert.equal((await produce(first.brokers()[0]!.url, 'greetings', 'hello')).status, 201)
  const pids = first.brokers().map((broker) => broker.pid)
  assert.equal(await first.stop(), 0)
  for (const pid of pids) assert.throws(() => process.kill(pid, 0), { code: 'ESRCH' })
  assert.deepEqual(first.lines.slice(-2), ['{"event":"stopping"}', '{"event":"stopped"}'])
  assert.match(readFileSync(join(first.folder, 'broker-1.log'), 'utf8'), /"The broker has stopped\."/)

  const server = createServer().listen(readClusterFile(first.folder)!.brokers[0]!.internalPort, '127.0.0.1')
  t.after(() => server.close())
  await once(server, 'listening')
  const second = await startDev(t, { folder: first.folder })
  assert.match(second.lines.join('\n'), /the brokers get new ones/)
  for (const { url } of second.brokers()) {
    await eventually(async () => {
      const page = await call(url, '/v1/topics/greetings/partitions/0/records?from=earliest')
      assert.deepEqual(pluck((page.body as { records: { text: string }[] }).records, 'text'), ['hello'])
    })
  }
  await eventually(async () =>
    assert.equal((await produce(second.broker('3').url, 'greetings', 'again')).status, 201),
  )

  const brokers = second.brokers()
  second.killCommand()
  await within(15_000, () => {
    for (const { pid } of brokers) assert.throws(() => process.kill(pid, 0), { code: 'ESRCH' })
  })
})

test('Prints that it is stopping and where the data is', async (t) => {
  const folder = tempDir(t)
  const args = ['dev', '--brokers', '1', '--port', '0', '--data', folder]
  const child = spawn(process.execPath, [MAIN, ...args], { stdio: ['ignore', 'pipe', 'inherit'] })
  let said = ''
  for await (const data of child.stdout.setEncoding('utf8')) {
    const wasReady = said.includes('Ctrl-C stops the cluster')
    said += String(data)
    if (!wasReady && said.includes('Ctrl-C stops the cluster')) child.kill('SIGINT')
  }
  assert.ok(said.endsWith(`  stopped; the data stays in ${folder}\n`), said)
})

test('Says in one sentence that a port is taken', async (t) => {
  const server = createServer().listen(0, '127.0.0.1')
  t.after(() => server.close())
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const { code, err } = await runSynod([
    'dev',
    '--brokers',
    '1',
    '--port',
    String(port),
    '--data',
    tempDir(t),
  ])
  assert.equal(code, 69)
  assert.match(err, new RegExp(`${port}.*taken|taken.*${port}`))
  assert.doesNotMatch(err, /\n\s+at /, 'no stack')
})

test('Keeps the cluster secret readable by its owner only, and answers a Prepare typed by hand', async (t) => {
  const cluster = await startDev(t)
  assert.equal((await produce(cluster.brokers()[0]!.url, 'greetings', 'hello')).status, 201)
  const path = join(cluster.folder, 'cluster.json')
  assert.equal(statSync(path).mode & 0o777, 0o600)
  const file = readClusterFile(cluster.folder)!
  const message = { ballot: '1.1.2', accepted: '0', lastSlot: 0, commit: 0 }
  const prepare = { group: 1, from: 2, message }
  const internal = `http://127.0.0.1:${file.brokers[0]!.internalPort}`
  const refused = await fetch(`${internal}/internal/v1/paxos/prepare`, {
    method: 'POST',
    body: JSON.stringify(prepare),
  })
  assert.equal(refused.status, 401)
  const answer = await call(
    internal,
    '/internal/v1/paxos/prepare',
    json('POST', prepare, { authorization: `Bearer ${file.clusterSecret}` }),
  )
  assert.equal(answer.status, 200)
  assert.match(JSON.stringify(answer.body), /"(promise|nack)"/)
})
