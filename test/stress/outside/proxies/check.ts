import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { request, type IncomingMessage } from 'node:http'
import { connect } from 'node:http2'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { WebSocket } from 'ws'

import { freePorts } from '../../../../src/cli/dev/ports.ts'
import { launchDev } from '../../../support/dev-cluster.ts'
import { eventually } from '../../../support/eventually.ts'
import { TestCertificates } from '../../../support/tls/certificates.ts'
import { call, produce } from '../../../system/api.ts'
import { installedProgram, run, type CheckOutcome } from '../prepare.ts'
import { documentedProxies, type Proxy } from './proxies.ts'
import { checkSmuggling } from './smuggling.ts'

const ROUNDS = 20
const README_LINES = 100_000
const LARGE_LINES = 40_000
const CURL_PARTIAL_FILE = 18

/** Runs each documented proxy in front of three brokers. */
export async function checkWithProxies(): Promise<CheckOutcome> {
  const folder = mkdtempSync(join(tmpdir(), 'synod-outside-'))
  writeFileSync(
    join(folder, 'readme'),
    Array.from({ length: README_LINES }, (_, at) => `{"text":"${at + 1}"}\n`).join(''),
  )
  writeFileSync(join(folder, 'large'), `{"text":"${'x'.repeat(1_000)}"}\n`.repeat(LARGE_LINES))
  writeFileSync(join(folder, 'broken'), '{"text":"a"}\nrubbish\n')
  const cluster = await launchDev({ folder: join(folder, 'data') })
  const ports = cluster.brokers().map(({ url }) => new URL(url).port)
  const proxies = documentedProxies()
  try {
    await checkSmuggling(cluster.brokers()[0]!.url, 'smuggled')
    for (const proxy of proxies) await checkProxy(proxy, ports, folder)
  } finally {
    await cluster.stop()
    rmSync(folder, { recursive: true, force: true })
  }
  const names = proxies.map(({ program }) => program).join(', ')
  return { kind: 'passed', sentence: `${ROUNDS} of ${ROUNDS} ingests complete through each of ${names}` }
}

async function checkProxy(proxy: Proxy, brokerPorts: readonly string[], folder: string): Promise<void> {
  const program = installedProgram(proxy.program)
  const [port, tlsPort] = await freePorts(2, '127.0.0.1', new Set())
  const configuration = proxy.configuration
    .replaceAll(/:808(\d)\b/g, (_, index) => `:${brokerPorts[Number(index)]}`)
    .replaceAll(':8000', `:${port}`)
    .replaceAll(':8443', `:${tlsPort}`)
  const { ca } = await TestCertificates.create(folder)
  writeFileSync(join(folder, proxy.file), configuration)
  const child = spawn(program, proxy.args, { cwd: folder, env: { HOME: folder } })
  const closed = once(child, 'close')
  const stop = (): void => void child.kill('SIGKILL')
  process.once('exit', stop)
  let log = ''
  for (const output of [child.stdout, child.stderr])
    output.on('data', (data: Buffer) => (log += data.toString()))
  try {
    const url = `http://127.0.0.1:${port}`
    await eventually(async () => assert.equal((await call(url, '/writez')).status, 200), {
      timeoutMs: 30_000,
    })
    await checkLive(url, `${proxy.program}-live`)
    if (proxy.program === 'nginx') await checkHttp2(`https://localhost:${tlsPort}`, ca, 'nginx-live')
    // Proxies written in Go parse the hidden request themselves, as a second one on the connection.
    if (['nginx', 'haproxy'].includes(proxy.program)) await checkSmuggling(url, `${proxy.program}-smuggled`)
    await checkIngests(`${url}/v1/topics/${proxy.program}`, proxy, folder)
    console.log(`${proxy.program}: passed`)
  } catch (error) {
    console.log(`${proxy.program} failed. Its log:\n${log}`)
    throw error
  } finally {
    stop()
    await closed
  }
}

async function checkIngests(topicUrl: string, proxy: Proxy, folder: string): Promise<void> {
  const ingest = async (file: string, query = '') => {
    let text = ''
    const args = ['-sN', '--max-time', '120', '--data-binary', `@${file}`, `${topicUrl}/ingest${query}`]
    const code = await run('curl', args, { cwd: folder, onText: (piece) => (text += piece) })
    const lines = text.trimEnd().split('\n')
    return { code, receipts: lines.length - 1, last: lines.at(-1) }
  }
  const complete = (count: number, receipts = count) => ({
    code: 0,
    receipts,
    last: `{"end":true,"accepted":${count}}`,
  })
  for (let round = 0; round < ROUNDS; round++)
    assert.deepEqual(await ingest('readme'), complete(README_LINES))
  const { body } = await call(topicUrl, '/partitions/0/offsets?consistency=linearizable')
  assert.equal(body['highWatermark'], ROUNDS * README_LINES)
  assert.deepEqual(await ingest('large', '?receipts=false'), complete(LARGE_LINES, 0))
  if (proxy.isFullDuplex) assert.deepEqual(await ingest('large'), complete(LARGE_LINES))
  const broken = await ingest('broken')
  assert.deepEqual([broken.code, broken.receipts], [CURL_PARTIAL_FILE, 1])
}

/** One connection carries more event streams than a browser has connections, and a write beside them. */
async function checkHttp2(url: string, ca: string, topic: string): Promise<void> {
  const connection = connect(url, { ca })
  try {
    await once(connection, 'connect')
    const feeds = Array.from({ length: 9 }, () => {
      const stream = connection.request({ ':path': `/v1/topics/${topic}/events?from=0` })
      const feed = { text: '' }
      stream.on('data', (data: Buffer) => (feed.text += data.toString())).on('error', () => undefined)
      return feed
    })
    const allShow = (wanted: RegExp) =>
      eventually(() => {
        for (const { text } of feeds) assert.match(text, wanted)
      })
    await allShow(/"offset":0/)
    const write = { ':method': 'POST', ':path': `/v1/topics/${topic}/records`, 'content-type': 'text/plain' }
    await once(connection.request(write).end('multiplexed').resume(), 'close')
    await allShow(/multiplexed/)
  } finally {
    connection.destroy()
  }
}

/** Records and receipts pass one by one while their requests stay open, and no record header is lost. */
async function checkLive(url: string, topic: string): Promise<void> {
  const topicUrl = `${url}/v1/topics/${topic}`
  await produce(url, topic, 'first', {
    'Record-Header-trace_id': '1',
    'Record-Header-app.version': '2',
    'Record-Headers-Base64': 'spanID=Mw==',
  })
  const seen = { stream: '', events: '', subscribe: '', ingest: '' }
  const collect = (name: keyof typeof seen) => (data: Buffer) => (seen[name] += data.toString())
  const open = (name: keyof typeof seen, method: string, query: string) =>
    request(`${topicUrl}/${name}${query}`, { method }, (response: IncomingMessage) =>
      response.on('data', collect(name)),
    ).on('error', () => undefined)
  const readers = [open('stream', 'GET', '?from=0').end(), open('events', 'GET', '?from=0').end()]
  const socket = new WebSocket(`${topicUrl}/subscribe?from=0`).on('message', collect('subscribe'))
  const ingest = open('ingest', 'POST', '')
  try {
    for (const offset of [1, 2]) {
      ingest.write('\n{"text":"next"}\n')
      for (const name of ['ingest', 'stream', 'events', 'subscribe'] as const)
        await eventually(() => assert.ok(seen[name].includes(`"offset":${offset}`), `${name} is held back.`))
    }
    // Proxies may change the case of Record-Header-* names.
    for (const header of [/"trace_id":"1"/i, /"app.version":"2"/i, /"spanID":"3"/])
      assert.match(seen.stream, header)
  } finally {
    for (const sent of [...readers, ingest]) sent.destroy()
    socket.terminate()
  }
}
