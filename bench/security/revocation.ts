import assert from 'node:assert/strict'
import { once } from 'node:events'
import { request, type IncomingMessage } from 'node:http'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { WebSocket } from 'ws'
import { bearer } from '../../test/system/access/secured-cluster.ts'
import { eventually } from '../../test/support/eventually.ts'
import { upTo } from '../../test/support/lists.ts'
import { call, json } from '../../test/system/api.ts'
import { benchOptions } from '../support/options.ts'
import { withCluster } from '../support/run.ts'

/**
 * Revokes a key that is producing and reading at all three brokers. Each record holds the time at which it was sent.
 * The table shows the latest such time among the records that a broker accepted from the key, or delivered to it,
 * relative to the response to the revocation. A positive number fails the run. `--idle` adds that many sessions of the
 * key to each broker.
 * `npm run bench -- revocation [--times 10] [--seconds 2] [--idle 5000]`
 */
const IN_FLIGHT = 4
/** Another key keeps producing for this long after the revocation, so that there is something to leak. */
const AFTERWARDS_MS = 500
const PLENTY = { records: 1e9, bytes: 1e12 }

interface Place {
  readonly url: string
  readonly topic: string
  readonly headers: Record<string, string>
}

interface Sent {
  readonly by: string
  readonly atMs: number
}

type Deliver = (text: string) => void

const value = (by: string): Sent => ({ by, atMs: performance.now() })

/** Each one produces until the broker rejects it. */
const PRODUCERS: Record<string, (place: Place, by: string) => Promise<unknown>> = {
  'HTTP produce': (place, by) => Promise.all(upTo(IN_FLIGHT).map(() => post(place, by, () => true))),
  async 'session produce'(place, by) {
    const { socket, closed } = await connect(place, '/v1/ws')
    const send = () =>
      socket.send(
        JSON.stringify({ type: 'produce', id: 'p', topic: place.topic, records: [{ value: value(by) }] }),
      )
    // It does not wait for responses, so it keeps sending until the socket is closed.
    const timer = setInterval(send, 2)
    await closed
    clearInterval(timer)
  },
  async ingest({ url, topic, headers }, by) {
    const upload = request(`${url}/v1/topics/${topic}/ingest`, { method: 'POST', headers }).on(
      'error',
      () => {},
    )
    upload.on('response', (response) => response.on('error', () => {}).resume())
    const timer = setInterval(() => upload.write(`${JSON.stringify({ value: value(by) })}\n`), 2)
    await new Promise((resolve) => upload.on('close', resolve))
    clearInterval(timer)
  },
}

/** Each one reads until the broker ends it. */
const READERS: Record<string, (place: Place, deliver: Deliver) => Promise<unknown>> = {
  async session(place, deliver) {
    const { socket, closed } = await connect(place, '/v1/ws', deliver)
    socket.send(JSON.stringify({ type: 'subscribe', id: '1', sid: 'a', topic: place.topic, credit: PLENTY }))
    await closed
  },
  WebSocket: async (place, deliver) =>
    (await connect(place, `/v1/topics/${place.topic}/subscribe`, deliver)).closed,
  stream: (place, deliver) => readLines(place, 'stream', deliver),
  events: (place, deliver) => readLines(place, 'events', deliver),
}

async function post({ url, topic, headers }: Place, by: string, goesOn: () => boolean): Promise<void> {
  while (goesOn()) {
    const body = Buffer.from(JSON.stringify(value(by)))
    if ((await call(url, `/v1/topics/${topic}/records`, { method: 'POST', headers, body })).status === 401)
      return
  }
}

async function connect({ url, headers }: Place, path: string, deliver?: Deliver) {
  const socket = new WebSocket(url.replace('http', 'ws') + path, { headers })
  const closed = once(socket, 'close')
  if (deliver !== undefined) socket.on('message', (data: Buffer) => deliver(data.toString()))
  await once(socket, 'open')
  return { socket, closed }
}

async function readLines({ url, topic, headers }: Place, path: string, deliver: Deliver): Promise<void> {
  const outgoing = request(`${url}/v1/topics/${topic}/${path}`, { headers }).end()
  const [response] = (await once(outgoing, 'response')) as [IncomingMessage]
  createInterface({ input: response })
    .on('line', deliver)
    .on('error', () => {})
  await new Promise((resolve) => response.on('close', resolve))
}

function sentIn(text: string): Sent[] {
  return Array.from(text.matchAll(/\{"by":[^}]*\}/g), ([each]) => JSON.parse(each) as Sent)
}

/** Returns the latest time of each kind of connection at each broker, relative to the response. */
async function revokeOnce(
  admin: Place,
  urls: readonly string[],
  { seconds, idle }: { seconds: number; idle: number },
) {
  const { url, topic, headers } = admin
  await call(url, `/v1/topics/${topic}`, json('PUT', { partitions: 3 }, headers))
  const spec = { name: 'leaked', grants: [`read:${topic}`, `produce:${topic}`] }
  const { body: key } = await call(url, '/v1/api-keys', json('POST', spec, headers))
  const places = urls.map((each) => ({ url: each, topic, headers: bearer(String(key['secret'])) }))
  for (let count = 1; count < idle; count++)
    await Promise.all(places.map((place) => connect(place, '/v1/ws')))
  const latest = new Map<string, number>()
  const note = (name: string, atMs: number) => latest.set(name, Math.max(atMs, latest.get(name) ?? 0))
  const load = places.flatMap((place, index) => [
    ...Object.entries(PRODUCERS).map(([kind, run]) => run(place, `${kind}@${index}`)),
    ...Object.entries(READERS).map(([kind, run]) =>
      run(place, (text) => sentIn(text).forEach(({ atMs }) => note(`${kind}@${index}`, atMs))),
    ),
  ])
  let endMs = Infinity
  const bystander = post(admin, 'admin', () => performance.now() < endMs)
  await eventually(() => assert.equal(latest.size, urls.length * Object.keys(READERS).length))
  await sleep(seconds * 1_000)
  const askedAtMs = performance.now()
  const { body } = await call(url, `/v1/api-keys/${String(key['id'])}`, { method: 'DELETE', headers })
  const answeredAtMs = performance.now()
  assert.deepEqual(body['brokersBehind'], [])
  endMs = answeredAtMs + AFTERWARDS_MS
  await Promise.all([...load, bystander])
  // The log shows what was accepted, also if the receipt never reached the client.
  await readLines(admin, 'stream?until=latest&consistency=linearizable', (line) =>
    sentIn(line).forEach(({ by, atMs }) => note(by, atMs)),
  )
  const relative = new Map([...latest].map(([name, atMs]) => [name, atMs - answeredAtMs]))
  return { relative, tookMs: answeredAtMs - askedAtMs }
}

const { counts } = benchOptions({ times: 10, seconds: 2, idle: 1 })
await withCluster(async (cluster) => {
  const urls = cluster.brokers().map(({ url }) => url)
  const { body } = await call(urls[0]!, '/v1/api-keys', json('POST', { name: 'ops', grants: ['admin'] }))
  const rounds: Awaited<ReturnType<typeof revokeOnce>>[] = []
  for (const round of upTo(counts.times)) {
    const admin = {
      url: urls[round % urls.length]!,
      topic: `round-${round}`,
      headers: bearer(String(body['secret'])),
    }
    rounds.push(await revokeOnce(admin, urls, counts))
  }
  const row = (name: string, cells: readonly string[]) =>
    console.log(name.padEnd(34) + cells.map((cell) => cell.padStart(11)).join(''))
  const took = rounds.map(({ tookMs }) => tookMs)
  console.log(
    `${rounds.length} revocations took ${Math.min(...took).toFixed(0)} to ${Math.max(...took).toFixed(0)} ms.`,
  )
  console.log(
    'When the last record was sent, in ms after the response to the revocation (the worst round):\n',
  )
  row(
    '',
    urls.map((_, index) => `broker ${index + 1}`),
  )
  for (const kind of [...Object.keys(PRODUCERS), ...Object.keys(READERS)]) {
    const worst = urls.map((_, index) =>
      Math.max(...rounds.map(({ relative }) => relative.get(`${kind}@${index}`) ?? NaN)),
    )
    row(
      `${kind in PRODUCERS ? 'accepted from' : 'delivered to'} ${kind}`,
      worst.map((ms) => ms.toFixed(1)),
    )
    if (!worst.every((ms) => ms < 0)) process.exitCode = 1
  }
})
