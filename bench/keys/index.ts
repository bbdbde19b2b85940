import { randomBytes, randomInt } from 'node:crypto'
import { Agent, request } from 'node:http'
import { within } from '../../test/support/eventually.ts'
import { busiestLeader, call, json } from '../../test/system/api.ts'
import { quantile } from '../support/http-load.ts'
import { Inspector } from '../support/inspector.ts'
import { benchOptions } from '../support/options.ts'
import { mib } from '../support/processes.ts'
import { folderUntilExit, withCluster } from '../support/run.ts'

/**
 * What the key index costs and gives, in one partition on three brokers: the heap, a latest value, the history of a key, and W3 with
 * random keys. `npm run bench -- keys [--keys 10000000 --reads 2000 --seconds 5 --rounds 3]`
 */
const { keys, reads, seconds, rounds } = benchOptions({
  keys: 1_000_000,
  reads: 2_000,
  seconds: 5,
  rounds: 3,
}).counts
const BATCH_RECORDS = 1_000
/** Each of a few keys has this many records, spread over the whole log. */
const HISTORY = { keys: 5, records: 100 }
const W3 = { records: 100, inFlight: 16, text: 'x'.repeat(1024) }
const INDEXED_MS_MAX = 1_800_000
const agent = new Agent({ keepAlive: true })

function send(url: string, body?: string): Promise<{ readonly status: number; readonly text: string }> {
  return new Promise((resolve, reject) => {
    const options = { agent, method: body === undefined ? 'GET' : 'POST' }
    const sent = request(url, options, (response) => {
      let text = ''
      response
        .on('data', (part) => (text += part))
        .on('end', () => resolve({ status: response.statusCode!, text }))
    })
    sent.on('error', reject).end(body)
  })
}

async function textOf(url: string, body?: string): Promise<string> {
  const { status, text } = await send(url, body)
  if (status >= 300) throw new Error(`${url}: ${text}`)
  return text
}

function batchOf(names: readonly string[], text: string): string {
  return `{"records":[${names.map((key) => `{"key":"${key}","text":"${text}"}`).join()}]}`
}

function median(values: readonly number[]): number {
  return quantile(
    values.toSorted((one, other) => one - other),
    0.5,
  )
}

async function timeMs(run: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now()
  await run()
  return performance.now() - startMs
}

/** A read of a key that does not exist scans only the records that the index lacks. */
function untilIndexed(topicUrl: string): Promise<void> {
  return within(INDEXED_MS_MAX, async () => {
    const page = JSON.parse(await textOf(`${topicUrl}/records?key=absent&order=newest`)) as {
      scanned: { records: number }
    }
    if (page.scanned.records > 0) throw new Error('The index is behind.')
  })
}

/** Returns the number of records. */
async function fill(topicUrl: string): Promise<number> {
  const histories = Array.from({ length: HISTORY.keys }, (_, at) => `history-${at}`)
  let historyCount = 0
  for (let from = 0; from < keys; from += BATCH_RECORDS) {
    const names = Array.from({ length: Math.min(BATCH_RECORDS, keys - from) }, (_, at) => `key-${from + at}`)
    await textOf(`${topicUrl}/batches`, batchOf(names, 'x'.repeat(100)))
    for (; historyCount < (HISTORY.records * (from + names.length)) / keys; historyCount++)
      await textOf(`${topicUrl}/batches`, batchOf(histories, 'x'.repeat(100)))
  }
  return keys + historyCount * HISTORY.keys
}

async function measureReads(topicUrl: string, recordCount: number): Promise<void> {
  const [byKey, byOffset, history] = [[], [], []] as [number[], number[], number[]]
  for (let count = 0; count < reads; count++) {
    byKey.push(await timeMs(() => textOf(`${topicUrl}/values/key-${randomInt(keys)}`)))
    byOffset.push(await timeMs(() => textOf(`${topicUrl}/partitions/0/records/${randomInt(recordCount)}`)))
  }
  const [keyMs, offsetMs] = [median(byKey), median(byOffset)]
  console.log(
    `latest value: p50 ${keyMs.toFixed(2)} ms, ${(keyMs / offsetMs).toFixed(2)} times a read by offset (goal: 2 at most)`,
  )
  for (let at = 0; at < HISTORY.keys; at++)
    history.push(
      await timeMs(async () => {
        for (let [count, from] = [0, 'from=earliest']; count < HISTORY.records;) {
          const page = JSON.parse(await textOf(`${topicUrl}/records?key=history-${at}&${from}`)) as {
            records: unknown[]
            cursor: string
          }
          count += page.records.length
          from = `from=cursor:${page.cursor}`
        }
      }),
    )
  console.log(
    `history of ${HISTORY.records} records: ${history.map((ms) => ms.toFixed(0)).join(', ')} ms (goal: under 50)`,
  )
}

/** Records per second. The time includes the wait for the index, which may lag behind. */
async function w3(topicUrl: string, isIndexed: boolean): Promise<number> {
  let recordCount = 0
  const endMs = performance.now() + seconds * 1_000
  const produce = async () => {
    for (; performance.now() < endMs; recordCount += W3.records)
      await textOf(
        `${topicUrl}/batches`,
        batchOf(
          randomBytes(8 * W3.records)
            .toString('hex')
            .match(/.{16}/g)!,
          W3.text,
        ),
      )
  }
  const durationMs = await timeMs(async () => {
    await Promise.all(Array.from({ length: W3.inFlight }, produce))
    if (isIndexed) await untilIndexed(topicUrl)
  })
  return (recordCount * 1_000) / durationMs
}

const inspectors = folderUntilExit()
Inspector.allow(inspectors)
await withCluster(async (cluster) => {
  const { url } = cluster.brokers()[0]!
  const create = async (name: string, keyIndex: boolean) => {
    await call(url, `/v1/topics/${name}`, json('PUT', { config: { keyIndex } }))
    const leader = cluster.broker(await within(30_000, () => busiestLeader(url, name)))
    return { topicUrl: `${leader.url}/v1/topics/${name}`, pid: leader.pid }
  }
  const { topicUrl, pid } = await create('values', true)
  const inspector = await Inspector.open(inspectors, pid)
  const heapBytes = async () => {
    await inspector.ask('HeapProfiler.collectGarbage')
    return ((await inspector.ask('Runtime.getHeapUsage')) as { usedSize: number }).usedSize
  }
  await textOf(
    `${topicUrl}/batches`,
    batchOf(
      Array.from({ length: 10 }, (_, at) => `first-${at}`),
      'x',
    ),
  )
  await untilIndexed(topicUrl)
  const before = await heapBytes()
  const recordCount = await fill(topicUrl)
  await untilIndexed(topicUrl)
  console.log(
    `heap: ${mib(before)} with 10 keys, ${mib(await heapBytes())} with ${keys.toLocaleString('en')} (goal: no more)`,
  )
  inspector.close()
  await measureReads(topicUrl, recordCount)

  const [plain, indexed] = [await create('plain', false), await create('indexed', true)]
  const rates: (readonly [number, number])[] = []
  for (let round = 0; round <= rounds; round++)
    rates.push([await w3(plain.topicUrl, false), await w3(indexed.topicUrl, true)])
  // The first round warms up.
  const ratios = rates.slice(1).map(([without, withIndex]) => withIndex / without)
  const perSecond = Math.round(median(rates.slice(1).map(([, withIndex]) => withIndex))).toLocaleString('en')
  console.log(
    `W3 with the index: ${perSecond} records/s, ${ratios.map((ratio) => ratio.toFixed(2)).join(', ')} of W3 without (goal: 0.7)`,
  )
})
agent.destroy()
