import assert from 'node:assert/strict'
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { get } from 'node:http'
import { connect } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test, type TestContext } from 'node:test'
import { isPortFree } from '../../../src/cli/dev/ports.ts'
import { EXIT } from '../../../src/cli/process/errors.ts'
import { Authority } from '../../../src/cli/tls/authority.ts'
import { runSynod } from '../../cli/run-synod.ts'
import { within } from '../../support/eventually.ts'
import {
  launchMachine,
  machinePorts,
  portFlags,
  processIds,
  type MachinePorts,
} from '../../support/machine.ts'
import type { ServedBroker } from '../../support/served-broker.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { TestCertificates } from '../../support/tls/certificates.ts'
import { tlsCall } from '../../support/tls/tls-call.ts'
import { call, createTopic, json, produce, topicOf } from '../api.ts'

const soon = <T>(check: () => T | Promise<T>) => within(30_000, check)
const machineOf = (broker: string) => Number(broker) % 1_000

/** Call it before `tempDir`, so that the machines stop before their folder is removed. */
function launcher(t: TestContext): typeof launchMachine {
  const started: Promise<ServedBroker>[] = []
  t.after(() => Promise.allSettled(started.map(async (machine) => (await machine).stop())))
  return (...args) => started[started.push(launchMachine(...args)) - 1]!
}

/** A request on a connection of its own. */
function fresh(port: number, path: string): Promise<{ status: number; broker: string; body: string }> {
  return new Promise((resolve, reject) => {
    get({ host: '127.0.0.1', port, path, agent: false }, (response) => {
      const head = { status: response.statusCode ?? 0, broker: String(response.headers['synod-broker']) }
      text(response).then((body) => resolve({ ...head, body }), reject)
    }).on('error', reject)
  })
}

async function isReady(port: number): Promise<void> {
  const { status, body } = await fresh(port, '/readyz')
  assert.equal(status, 200, body)
}

async function recordCount(url: string, topic: string): Promise<number> {
  return (await topicOf(url, topic)).partitions.reduce((sum, { highWatermark }) => sum + highWatermark, 0)
}

test('three machines of two processes', async (t) => {
  const launch = launcher(t)
  const folder = tempDir(t)
  const ports = await machinePorts(3)
  const seeds = ports.map(({ internal }, at) => `${at + 1}=127.0.0.1:${internal}`).join(',')
  const start = (id: number) =>
    launch(join(folder, String(id)), ports[id - 1]!, 2, ['--broker-id', String(id), '--seeds', seeds])
  const [one, two, three] = await Promise.all([start(1), start(2), start(3)])
  const { public: shared, management } = ports[0]!
  for (const each of ports) await soon(() => isReady(each.public))

  async function assertApart(topic: string): Promise<void> {
    for (const { replicas } of (await topicOf(one.url, topic)).partitions)
      assert.deepEqual(replicas.map(machineOf).sort(), [1, 2, 3])
  }

  await t.test('form one cluster, with the replicas of a partition on different machines', async () => {
    await createTopic(one.url, 'orders', { partitions: 12 })
    await assertApart('orders')
    const { items: brokers } = (await call(one.url, '/v1/brokers')).body as {
      items: Record<string, string>[]
    }
    assert.deepEqual(
      brokers
        .filter(({ id }) => machineOf(id!) === 1)
        .map(({ id, url, failureDomain }) => [id, url, failureDomain]),
      [
        ['1', `http://127.0.0.1:${shared + 1}`, 'broker-1'],
        ['1001', `http://127.0.0.1:${shared + 2}`, 'broker-1'],
      ],
    )
    assert.doesNotMatch(one.stderr(), /no other machine/)
  })

  await t.test('the processes take turns at the shared port, and have their own for metrics', async () => {
    await soon(async () => {
      const answers = [await fresh(shared, '/livez'), await fresh(shared, '/livez')]
      assert.deepEqual(answers.map(({ broker }) => broker).sort(), ['1', '1001'])
    })
    const { status, body } = await fresh(shared, '/metrics')
    assert.equal(status, 404)
    assert.match(body, new RegExp(`each process: ${shared + 1} and up`))
    for (const port of [shared + 2, management + 1]) assert.equal((await fresh(port, '/metrics')).status, 200)
  })

  await t.test('a client that half-closes still gets its receipt', async () => {
    const head = 'POST /v1/topics/orders/records HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\n'
    assert.match(await text(connect(shared, '127.0.0.1').end(`${head}x`)), /^HTTP\/1.1 20/)
  })

  await t.test('/readyz answers for a process that hangs, which gets no connections', async () => {
    const pid = processIds(one).get(1001)!
    process.kill(pid, 'SIGSTOP')
    try {
      const reason = /Broker 1001 on this machine is not ready. Its process does not respond/
      await soon(async () => assert.match((await fresh(management, '/readyz')).body, reason))
      for (let turn = 0; turn < 3; turn++) assert.match((await fresh(shared, '/readyz')).body, reason)
      await isReady(shared + 1)
    } finally {
      process.kill(pid, 'SIGKILL')
    }
  })

  await t.test('a killed process is restarted, and SIGHUP changes nothing', async () => {
    const before = processIds(one)
    one.kill('SIGHUP')
    await soon(() => assert.notEqual(processIds(one).get(1001), before.get(1001)))
    await soon(() => isReady(shared))
    assert.equal(processIds(one).get(1), before.get(1))
    assert.match(one.stderr(), /"broker":1001.*killed by SIGKILL/)
  })

  await t.test('a machine hands over on SIGTERM, and keeps its share of new topics', async () => {
    const stopCheck = async (id: number) => (await call(one.url, `/v1/brokers/${id}/stop-check`)).body
    await soon(async () => {
      const { safe, partitions, metadata } = await stopCheck(3)
      assert.equal(metadata, 'no-spare', 'Three machines have three voters.')
      // Broker 3 itself has only half of them.
      assert.deepEqual([safe, partitions], [true, { spare: 0, noSpare: 12, unknown: 0, stops: 0 }])
    })
    const { code, stderr } = await three.stop()
    assert.equal(code, 0)
    assert.equal(stderr.match(/The broker has stopped/g)?.length, 2)
    for (let key = 0; key < 20; key++) {
      const { status } = await call(one.url, `/v1/topics/orders/records?key=${key}`, json('POST', key))
      assert.equal(status, 201)
    }
    await soon(async () => assert.equal((await stopCheck(1002))['safe'], false))
    await createTopic(one.url, 'later', { partitions: 4 })
    await assertApart('later')
  })

  await t.test('no process outlives a killed supervisor', async () => {
    two.kill('SIGKILL')
    // The brokers hold the supervisor's standard error open until they exit.
    assert.equal((await two.ended).stderr.match(/The broker has stopped/g)?.length, 2)
    for (const port of [0, 1, 2]) assert.ok(await isPortFree(ports[1]!.public + port, '127.0.0.1'))
  })
})

test('a broker gets a second process and loses it again, and keeps its records', async (t) => {
  const launch = launcher(t)
  const folder = tempDir(t)
  const [ports, otherPorts] = (await machinePorts(2)) as [MachinePorts, MachinePorts]
  const settings = ['--broker-id', '1', '--data-folder', folder, ...portFlags(ports)]
  const single = await launch(folder, ports, 1)
  await createTopic(single.url, 'old')
  await produce(single.url, 'old', 'first')
  await single.stop()

  const double = await launch(folder, ports, 2)
  assert.match(double.stderr(), /"level":"warn".*The seeds name no other machine/)
  await createTopic(double.url, 'new', { partitions: 2, replicationFactor: 1 })
  for (const partition of [0, 1])
    await call(double.url, `/v1/topics/new/records?partition=${partition}`, json('POST', partition))
  // A broker's report of itself arrives with its heartbeats, so the one from before the election may still be the latest.
  await soon(async () => {
    const { out } = await runSynod(['doctor', ...settings, '--processes', '2', '--url', double.url])
    assert.match(out, /The 2 brokers run on 1 machine/)
    assert.match(out, /internal.port \S+ is in use, and broker 1001 runs here/)
    assert.doesNotMatch(out, /^problem/m)
  })
  await double.stop()

  const fewer = await runSynod(['serve', ...settings])
  assert.equal(fewer.code, EXIT.usage)
  assert.match(fewer.err, /broker-1001 would be left without a broker.*\n.*Start with processes 2/)
  const recovery = await runSynod(['unsafe-recover', ...settings, '--processes', '2', '--json'])
  assert.deepEqual((JSON.parse(recovery.out) as { lost: string[] }).lost, [])

  // This budget suits one process, on any machine.
  const automatic = await launch(folder, ports, 'auto', ['--memory', '256MiB'])
  assert.match(automatic.stderr(), /suits 1 of the 2 processes that have data here/)
  await soon(async () =>
    assert.equal((await call(automatic.url, '/v1/brokers/1001', { method: 'DELETE' })).status, 202),
  )
  await soon(() => assert.match(automatic.stderr(), /"broker":1001.*The broker has stopped/))
  await soon(() => isReady(ports.public))
  await automatic.stop()

  rmSync(join(folder, 'broker-1001'), { recursive: true })
  const { url } = await launch(folder, ports, 1)
  await soon(async () =>
    assert.deepEqual([await recordCount(url, 'old'), await recordCount(url, 'new')], [1, 2]),
  )

  await t.test('a machine joins, and exits when all its brokers are removed', async () => {
    const flags = ['--broker-id', '2', '--seeds', `1=127.0.0.1:${ports.internal}`]
    const other = await launch(join(folder, 'other'), otherPorts, 2, flags)
    for (const id of [2, 1002])
      await soon(async () =>
        assert.equal((await call(url, `/v1/brokers/${id}`, { method: 'DELETE' })).status, 202),
      )
    assert.equal((await other.ended).code, 0)
  })
})

test('the shared port serves TLS, and the broker sees the address of the client', async (t) => {
  const launch = launcher(t)
  const folder = tempDir(t)
  const ports = (await machinePorts(1))[0]!
  const authority = await Authority.create()
  const certificates = await TestCertificates.create(folder, authority)
  const machine = await launch(join(folder, 'data'), ports, 2, certificates.flags('public'))
  const { status } = await tlsCall(`${machine.url}/v1/api-keys`, {
    ca: authority.pair.cert,
    // Only Linux routes all of 127.0.0.0/8.
    ...(process.platform === 'linux' && { localAddress: '127.0.0.7' }),
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ name: 'ops', grants: ['admin'] }),
  })
  assert.equal(status, 201)
  const address = process.platform === 'linux' ? '127.0.0.7' : '127.0.0.1'
  await soon(() => assert.ok(machine.stderr().includes(`"address":"${address}"`), machine.stderr()))

  await t.test('and a second machine on its ports fails, and leaves no process', async () => {
    const other = { ...ports, public: ports.public + 8 }
    const settings = ['--broker-id', '1', '--data-folder', join(folder, 'other'), ...portFlags(other)]
    const { code, err } = await runSynod(['serve', '--processes', '2', ...settings])
    assert.equal(code, EXIT.unavailable)
    assert.match(err, /Broker 1(001)?: 127.0.0.1:\d+ is taken by another process/)
  })

  const idle = connect(ports.public, '127.0.0.1').resume()
  await once(idle, 'connect')
  idle.on('error', () => {})
  assert.equal((await machine.stop()).code, 0)
})
