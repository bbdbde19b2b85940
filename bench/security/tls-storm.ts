// Starts 2,000 TLS handshakes at once at one of three brokers, in each of the ways that a client can time them. Reports
// the longest gap between heartbeats, whether a broker was suspected, and how long an ordinary new client waited.
// npm run bench -- tls-storm [--handshakes 2000] [--internal]
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { createSecureContext } from 'node:tls'
import { ANSWER_BYTES_MIN } from '../../src/base/listener/tls-front.ts'
import { table } from '../../src/cli/process/text.ts'
import { tlsCall } from '../../test/support/tls/tls-call.ts'
import { launchTlsCluster } from '../../test/support/tls/tls-cluster.ts'
import { recordOpenings, type Opening } from './client-hellos.ts'
import { benchOptions } from '../support/options.ts'
import { folderUntilExit, saveResult } from '../support/run.ts'

const GAP_GOAL_MS = 250
/** Shorter than the second after which the broker drops a stalled handshake. */
const PAUSE_MS = 700
/** Connections are opened in groups that fit into the kernel's backlog. */
const CONNECTS_AT_ONCE = 250

const { counts, switches } = benchOptions({ handshakes: 2_000 }, ['internal'])
const folder = folderUntilExit()
const cluster = await launchTlsCluster({ folder })
const ca = cluster.authority.pair.cert
const port = cluster.brokers[0]![switches.internal ? 'internalPort' : 'publicPort']
// The key exchange is fixed, because the default depends on the machine's OpenSSL configuration.
const trust = { secureContext: createSecureContext({ ca, ecdhCurve: 'X25519' }) }
const visit = () => tlsCall(`https://127.0.0.1:${port}/livez`, { ...trust, agent: false })

try {
  const storms: [name: string, run: () => Promise<number>][] = [
    ['no storm', () => sleep(3_000, 0)],
    ['real clients', realClients],
  ]
  for (const [name, opening] of Object.entries(await recordOpenings(port, ca)))
    storms.push([name, () => replay(opening)])
  await sleep(2_000)
  const results = []
  for (const [name, run] of storms) results.push({ name, ...(await measure(run)) })
  const rows = results.map(({ name, answered, seconds, gapMs, suspicions, visitMs }) => [
    name,
    `${answered.toLocaleString('en')} in ${seconds.toFixed(1)} s`,
    `at most ${gapMs} ms`,
    suspicions === 0 ? 'none' : `${suspicions} times`,
    visitMs === undefined ? 'was refused' : `${Math.round(visitMs)} ms`,
  ])
  console.log(table(['handshakes', 'answered', 'longest heartbeat gap', 'suspected', 'a new client'], rows))
  console.log(
    `Heartbeats are sent every 100 ms. The goal: no gap above ${GAP_GOAL_MS} ms, and no broker suspected.`,
  )
  await saveResult('tls-storm.json', results)
  if (results.some(({ suspicions }) => suspicions > 0)) process.exitCode = 1
} finally {
  await cluster.stop()
}

async function measure(storm: () => Promise<number>) {
  const before = await readMetrics()
  const beganAtMs = performance.now()
  const visits: Promise<number>[] = []
  const visitor = setInterval(() => {
    const atMs = performance.now()
    visits.push(
      visit().then(
        () => performance.now() - atMs,
        () => Infinity,
      ),
    )
  }, 250)
  const answered = await storm()
  const seconds = (performance.now() - beganAtMs) / 1_000
  clearInterval(visitor)
  const visitMs = Math.max(0, ...(await Promise.all(visits)))
  // A gap is counted only when the heartbeat that ends it has arrived.
  await sleep(1_000)
  const after = await readMetrics()
  const grown = (series: string) => (after.get(series) ?? NaN) - (before.get(series) ?? NaN)
  const bound = [...after.keys()]
    .filter((series) => series.startsWith('heartbeat_gap_seconds_bucket'))
    .find((series) => grown(series) === grown('heartbeat_gap_seconds_count'))
  const gapMs = 1_000 * parseFloat(bound?.split('"')[1]?.replace('+Inf', 'Infinity') ?? '')
  const suspicions = grown('peer_suspicions_total')
  return { answered, seconds, gapMs, suspicions, visitMs: visitMs === Infinity ? undefined : visitMs }
}

/** Each series, added up over all brokers. */
async function readMetrics(): Promise<Map<string, number>> {
  const sums = new Map<string, number>()
  for (const { url } of cluster.brokers) {
    const { text } = await tlsCall(`${url}/metrics`, { ca })
    for (const [, series = '', value] of text.matchAll(/^synod_(\S+) (\S+)$/gm))
      sums.set(series, (sums.get(series) ?? 0) + Number(value))
  }
  return sums
}

async function realClients(): Promise<number> {
  const outcomes = await Promise.allSettled(Array.from({ length: counts.handshakes }, visit))
  return outcomes.filter(({ status }) => status === 'fulfilled').length
}

/** Returns how many connections got the server's certificate. */
async function replay({ first, later }: Opening): Promise<number> {
  const sockets: Socket[] = []
  const outcomes: Promise<boolean>[] = []
  while (sockets.length < counts.handshakes) {
    const length = Math.min(CONNECTS_AT_ONCE, counts.handshakes - sockets.length)
    const group = Array.from({ length }, () => connect(port, '127.0.0.1'))
    sockets.push(...group)
    outcomes.push(...group.map(isAnswered))
    await Promise.allSettled(group.map((socket) => once(socket, 'connect')))
  }
  for (const socket of sockets) socket.write(first)
  if (later !== undefined) {
    await sleep(PAUSE_MS)
    for (const socket of sockets) socket.write(later)
  }
  return (await Promise.all(outcomes)).filter(Boolean).length
}

function isAnswered(socket: Socket): Promise<boolean> {
  let bytes = 0
  socket.on('error', () => {})
  socket.on('data', (chunk) => {
    bytes += chunk.length
    if (bytes >= ANSWER_BYTES_MIN) socket.destroy()
  })
  return new Promise((resolve) => socket.once('close', () => resolve(bytes >= ANSWER_BYTES_MIN)))
}
