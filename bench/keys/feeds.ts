import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { WebSocket } from 'ws'
import { inParts, mapConcurrently } from '../../src/base/collections.ts'
import { launchDev } from '../../test/support/dev-cluster.ts'
import { upTo } from '../../test/support/lists.ts'
import { call, json } from '../../test/system/api.ts'
import { spreadOf, spreadText } from '../compare/table.ts'
import { benchOptions } from '../support/options.ts'
import { cpuSeconds, MemoryWatch, mib, residentMiB } from '../support/processes.ts'
import { folderUntilExit } from '../support/run.ts'

/**
 * A feed for each user, at one broker with the default settings. First, each user has a token, a session and a key, and must get exactly
 * its records. Then feeds are opened on a large topic, and on one that holds nothing but those feeds. Each feed is opened
 * only once. The run fails if a median ratio of CPU time is above 2.
 * `npm run bench -- feeds [--users 10000 --partitions 24 --records 3 --mebibytes 1024 --opens 150 --rounds 5]`
 */
const { counts } = benchOptions({
  users: 10_000,
  partitions: 24,
  records: 3,
  mebibytes: 1_024,
  opens: 150,
  rounds: 5,
})
const DEFAULT_MEMORY_BYTES = 2 ** 30
const RATIO_MAX = 2
const WAIT_MS_MAX = 60_000
const STARTS = ['-50', 'earliest']

const cluster = await launchDev({ folder: folderUntilExit(), brokers: 1 })
const { url, pid } = cluster.brokers()[0]!
const headers: Record<string, string> = {}

async function send(method: string, path: string, body?: object): Promise<Record<string, unknown>> {
  const answer = await call(url, `/v1/${path}`, json(method, body, headers))
  assert.ok(answer.status < 300, JSON.stringify(answer.body))
  return answer.body
}

async function createTopic(name: string): Promise<void> {
  await send('PUT', `topics/${name}`, { partitions: counts.partitions, config: { keyIndex: true } })
}

async function store(topic: string, keys: readonly string[], textOf: (key: string) => string): Promise<void> {
  for (const some of inParts(keys, 1_000))
    await send('POST', `topics/${topic}/batches`, {
      records: some.map((key) => ({ key, text: textOf(key) })),
    })
}

async function waitUntil(what: string, isDone: () => boolean | Promise<boolean>): Promise<void> {
  for (const endMs = performance.now() + WAIT_MS_MAX; !(await isDone()); await sleep(50))
    assert.ok(performance.now() < endMs, `The time ran out before ${what}.`)
}

/** The broker's CPU time during the work, in microseconds for each of `count` things. */
async function cpuPer(count: number, work: () => Promise<unknown>): Promise<number> {
  const before = cpuSeconds([pid])
  await work()
  return ((cpuSeconds([pid]) - before) / count) * 1e6
}

/** Connects as a page does. The subscription names no key, so the token's grant selects it. */
async function connect(user: string, onRecord: () => void): Promise<WebSocket> {
  const { token } = await send('POST', 'tokens', { subject: user, grants: [`read:inbox/${user}`] })
  const socket = new WebSocket(`${url.replace('http', 'ws')}/v1/ws`, 'synod.v1.json')
  const subscribe = {
    type: 'subscribe',
    id: 's',
    sid: 's',
    topic: 'inbox',
    from: '-50',
    credit: { records: 1e6, bytes: 1e9 },
  }
  socket.on('open', () => socket.send(JSON.stringify({ type: 'auth', id: 'a', token })))
  let received = 0
  return new Promise((resolve, reject) => {
    socket.on('close', (code) => reject(new Error(`The session of ${user} was closed with ${code}.`)))
    socket.on('message', (data: Buffer) => {
      const { type, records = [] } = JSON.parse(String(data)) as {
        type: string
        records?: { text: string }[]
      }
      assert.notEqual(type, 'error', String(data))
      if (type === 'authenticated') socket.send(JSON.stringify(subscribe))
      if (type === 'subscribed') resolve(socket)
      for (const { text } of records) {
        assert.equal(text, `${user} ${received++}`)
        onRecord()
      }
    })
  })
}

async function measureUsers(): Promise<void> {
  await createTopic('inbox')
  const users = upTo(counts.users).map((number) => `user-${number}`)
  const memory = new MemoryWatch(pid)
  let delivered = 0
  const sockets = await mapConcurrently(users, 50, (user) => connect(user, () => delivered++))
  const perRecord = await cpuPer(users.length * counts.records, async () => {
    for (const round of upTo(counts.records)) {
      await store('inbox', users, (user) => `${user} ${round}`)
      await waitUntil('all users had their records', () => delivered === users.length * (round + 1))
    }
  })
  const strangers = users.map((user) => `no-${user}`)
  const perUnread = await cpuPer(strangers.length, () => store('inbox', strangers, String))
  const { first, most } = memory.stop()
  console.log(
    `${users.length} users on ${counts.partitions} partitions got all ${delivered} records.\n` +
      `  RSS ${residentMiB([pid]).toFixed(0)} MiB; without mapped files, it rose from ${mib(first)} to at most ${mib(most)}\n` +
      `  ${perRecord.toFixed(0)} µs of CPU per record stored and delivered, ${perUnread.toFixed(0)} µs per record without a reader`,
  )
  if (most > DEFAULT_MEMORY_BYTES) process.exitCode = 1
  for (const socket of sockets) socket.terminate()
}

/** The keys that one round opens. Round 0 warms up. */
function keysOf(kind: string, from: string, round: number): string[] {
  return upTo(counts.opens).map((number) => `${kind}.${from}.${round}.${number}`)
}

/** Gives both topics the same feeds. In the large one, records of 4 KiB with other keys lie between a feed's records. */
async function fillTopics(): Promise<void> {
  const feeds = upTo(counts.rounds + 1).flatMap((round) =>
    STARTS.flatMap((from) => keysOf('old', from, round)),
  )
  for (const topic of ['empty', 'large']) await createTopic(topic)
  for (let record = 0; record < counts.records; record++) {
    for (const topic of ['empty', 'large']) await store(topic, feeds, String)
    await mapConcurrently(upTo(Math.ceil(counts.mebibytes / counts.records)), 2, (mebibyte) => {
      const others = upTo(256).map((number) => `other-${(mebibyte * 256 + number) % 10_000}`)
      return store('large', others, () => randomBytes(3_072).toString('base64'))
    })
  }
  await waitUntil(
    'the broker had finished indexing',
    async () => (await cpuPer(1, () => sleep(1_000))) < 100_000,
  )
}

function openFeeds(
  topic: string,
  keys: readonly string[],
  from: string,
  recordCount: number,
): Promise<number> {
  return cpuPer(keys.length, () =>
    mapConcurrently(keys, 8, async (key) => {
      const { text } = await send('GET', `topics/${topic}/events?key=${key}&from=${from}&until=latest`)
      assert.equal(String(text).split(`"key":"${key}"`).length - 1, recordCount)
      assert.match(String(text), /^event: end$/m)
    }),
  )
}

async function measureOpening(kind: 'new' | 'old', from: string): Promise<void> {
  const recordCount =
    kind === 'new' ? 0 : Math.min(counts.records, from === 'earliest' ? Infinity : -Number(from))
  const costs = { empty: [] as number[], large: [] as number[] }
  const topics = ['empty', 'large'] as const
  for (const round of upTo(counts.rounds + 1))
    for (const topic of round % 2 === 0 ? topics : topics.toReversed()) {
      const cost = await openFeeds(topic, keysOf(kind, from, round), from, recordCount)
      if (round > 0) costs[topic].push(cost)
    }
  const ratios = costs.large.map((cost, round) => cost / costs.empty[round]!)
  console.log(
    `Opening a feed of ${recordCount} records with from=${from}: ${spreadText(costs.large)} µs of CPU among ${counts.mebibytes} MiB, ` +
      `${spreadText(costs.empty)} µs without them, ratio ${spreadText(ratios, 2)}`,
  )
  if (spreadOf(ratios).median > RATIO_MAX) process.exitCode = 1
}

try {
  // Tokens come from the second key, as they would from an application's. An administrator has more room in the pools.
  for (const grants of [['admin'], ['manage:*', 'produce:*', 'read:*']]) {
    const { secret } = await send('POST', 'api-keys', { name: `bench-${grants.length}`, grants })
    headers['authorization'] = `Bearer ${String(secret)}`
  }
  await measureUsers()
  await fillTopics()
  for (const kind of ['new', 'old'] as const) for (const from of STARTS) await measureOpening(kind, from)
} finally {
  await cluster.stop()
}
