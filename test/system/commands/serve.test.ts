import assert from 'node:assert/strict'
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { Agent, request } from 'node:http'
import { connect } from 'node:net'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { freePorts } from '../../../src/cli/dev/ports.ts'
import { brokerProcess } from '../../../src/cli/process/broker-process.ts'
import { MAIN } from '../../support/dev-cluster.ts'
import { eventually, within } from '../../support/eventually.ts'
import { tempDir } from '../../support/temp-dir.ts'

interface Serving {
  readonly port: number
  readonly child: ChildProcess
}

/** Starts `synod serve` from a shell that runs `before` first. Kills it after the test. */
async function serve(t: TestContext, before = 'true', flags = '', nodeFlags = ''): Promise<Serving> {
  const [port = 0] = await freePorts(1, '127.0.0.1', new Set())
  const settings = `--broker-id 1 --public-port ${port} --internal-port 0 --auto-create-topics --data-folder "$0"`
  const command = `${before} && exec "${process.execPath}" ${nodeFlags} "${MAIN}" serve ${settings} ${flags}`
  const child = spawn('sh', ['-c', command, tempDir(t)], { stdio: ['ignore', 'pipe', 'ignore'] })
  t.after(() => child.kill('SIGKILL'))
  return { port, child }
}

async function isReady(port: number): Promise<void> {
  await within(30_000, async () => assert.equal((await fetch(`http://127.0.0.1:${port}/readyz`)).status, 200))
}

test('A broker survives a closed standard output and stops cleanly', async (t) => {
  const { port, child } = await serve(t)
  child.stdout?.destroy()
  await isReady(port)
  assert.equal(await post(port, new Agent()), 201)
  // By the time this succeeds, the broker has written its ready line to the closed pipe.
  const path = '/v1/topics/large/partitions/0/records?from=latest&wait=1s'
  assert.equal((await fetch(`http://127.0.0.1:${port}${path}`)).status, 200)
  child.kill('SIGTERM')
  assert.deepEqual(await once(child, 'exit'), [0, null])
})

/** Makes a process describe itself at SIGUSR2, which a broker ignores. */
const REPORTER = `process.on('SIGUSR2', () => {
  const young = require('node:v8').getHeapSpaceStatistics().find((each) => each.space_name === 'new_space')
  const youngMib = Math.ceil(young.space_size / 2 ** 20)
  console.log(JSON.stringify({ pid: process.pid, hasProto: '__proto__' in {}, youngMib }))
})`

test('A broker that is started without options has no __proto__, and a small young generation', async (t) => {
  const reporter = join(tempDir(t), 'reporter.cjs')
  writeFileSync(reporter, REPORTER)
  const { port, child } = await serve(t, `export SYNOD_MEMORY=128MiB NODE_OPTIONS='--require ${reporter}'`)
  let output = ''
  child.stdout?.on('data', (data: Buffer) => (output += data.toString()))
  await isReady(port)
  child.kill('SIGUSR2')
  const [line] = await eventually(() => /^\{"pid".*\}$/m.exec(output) ?? assert.fail(output))
  const { youngMib, ...facts } = JSON.parse(line) as { readonly youngMib: number }
  assert.deepEqual(facts, { pid: child.pid, hasProto: false })
  assert.ok(youngMib <= ('execve' in process ? 4 : 8), line)
})

for (const [source, before] of [
  ['settings from a named pipe', 'mkfifo settings && { echo "memory: 256MiB" >settings & }'],
  ['a secret from an inherited descriptor', 'exec 7<secret && echo "clusterSecretFile: /dev/fd/7" >settings'],
])
  test(`A broker starts with ${source}`, async (t) => {
    const folder = tempDir(t)
    writeFileSync(join(folder, 'secret'), '0123456789abcdef'.repeat(4), { mode: 0o600 })
    await isReady((await serve(t, `cd "${folder}" && ${before}`, '--config settings')).port)
  })

const withoutLimits = process.platform === 'win32' ? 'Windows has no such limit.' : false

test(
  'Client connections cannot exhaust the file descriptors of the store',
  { skip: withoutLimits },
  async (t) => {
    const { port, child } = await serve(t, 'ulimit -n 160')
    await isReady(port)
    const agent = new Agent({ keepAlive: true, maxSockets: 1 })
    t.after(() => agent.destroy())
    assert.equal(await post(port, agent), 201)
    const sockets = Array.from({ length: 200 }, () => connect(port, '127.0.0.1').on('error', () => undefined))
    t.after(() => sockets.forEach((socket) => socket.destroy()))
    await eventually(() => assert.ok(sockets.some((socket) => socket.closed)))
    // The journal begins a new file after 4 MiB, and again.
    for (let turn = 0; turn < 20; turn++) assert.equal(await post(port, agent), 201)
    assert.equal(child.exitCode, null)
  },
)

function post(port: number, agent: Agent): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    const options = { port, agent, method: 'POST', path: '/v1/topics/large/records' }
    request(options, (response) => response.resume().on('end', () => resolve(response.statusCode)))
      .on('error', reject)
      .end(Buffer.alloc(700_000, 'x'))
  })
}

for (const command of [
  'serve --broker-id 1 --internal-port 0 --auto-create-topics --data-folder . --public-port',
  'dev --brokers 1 --port',
]) {
  const args = command.split(' ')
  test(
    `${args[0]} ignores the signals of log rotation and opens no debugger`,
    { skip: process.platform === 'win32' },
    async (t) => {
      const [port = 0] = await freePorts(1, '127.0.0.1', new Set())
      const child = spawn(process.execPath, ['--inspect-port=0', MAIN, ...args, String(port)], {
        cwd: tempDir(t),
      })
      t.after(() => child.kill('SIGKILL'))
      const closed = once(child, 'close')
      let stderr = ''
      child.stderr.on('data', (data: Buffer) => (stderr += data.toString()))
      await isReady(port)
      for (const signal of ['SIGHUP', 'SIGUSR1', 'SIGUSR2'] as const) {
        child.kill(signal)
        assert.equal(await post(port, new Agent()), 201)
      }
      assert.equal((await fetch(`http://127.0.0.1:${port}/readyz`)).status, 200)
      child.kill('SIGTERM')
      assert.deepEqual(await closed, [0, null])
      assert.doesNotMatch(stderr, /debugger/i)
    },
  )
}

test('with the budget of a small container, large records cause few full collections, and the budget is kept', async (t) => {
  const { execArgv, env } = brokerProcess({ execArgv: [], env: {} }, 204 * 2 ** 20, 256 * 2 ** 20)
  const variables = Object.entries(env).map((pair) => pair.join('='))
  const { port, child } = await serve(
    t,
    `export ${variables.join(' ')}`,
    '--memory 204MiB',
    execArgv.join(' '),
  )
  await isReady(port)
  const url = `http://127.0.0.1:${port}`
  const collections = async () => {
    const metrics = await (await fetch(`${url}/metrics`)).text()
    return Number(/gc_duration_seconds_count\{kind="major"\} (\d+)/.exec(metrics)?.[1] ?? 0)
  }
  const before = await collections()
  const record = {
    method: 'POST',
    headers: { 'content-type': 'application/octet-stream' },
    body: Buffer.alloc(1e6),
  }
  for (let sent = 0; sent < 60; sent++) {
    await within(30_000, async () => {
      const response = await fetch(`${url}/v1/topics/large/records`, record)
      assert.ok(response.ok, await response.text())
    })
    if (process.platform !== 'linux') continue
    const ownKib = Number(/RssAnon:\s*(\d+)/.exec(readFileSync(`/proc/${child.pid}/status`, 'utf8'))![1])
    assert.ok(ownKib < 204 * 1024, `${ownKib} KiB`)
  }
  // About 8 are usual, and 21 without room for the buffers.
  const count = (await collections()) - before
  assert.ok(count <= 14, `${count} full collections`)
})
