import { setTimeout as sleep } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import type { GroupId } from '../../src/base/ids.ts'
import { ScheduleTable } from '../../src/services/schedules/schedule-table.ts'
import { within } from '../../test/support/eventually.ts'
import { upTo } from '../../test/support/lists.ts'
import { call, createTopic, produce } from '../../test/system/api.ts'
import { httpLoad, produceLoad, quantile } from '../support/http-load.ts'
import { quantities } from '../support/options.ts'
import { withCluster } from '../support/run.ts'

/**
 * How late are scheduled records on an idle cluster, how fast does a burst arrive, and what does a leader hold in memory?
 * `npm run bench -- schedules [--idle 300 --burst 100000 --held 1000000]`
 */
const { idle, burst, held } = quantities({ idle: '300', burst: '100000', held: '1000000' })
const IDLE_GAP_MS = 100
const IN_FLIGHT = 128
const VALUE = 'x'.repeat(100)

measureMemory()
await withCluster(async (cluster) => {
  const { url } = cluster.brokers()[0]!
  for (const topic of ['warm', 'idle', 'burst', 'other']) await createTopic(url, topic, { partitions: 3 })
  await within(30_000, () => schedule(url, 'warm', Date.now()))
  await measureIdle(url)
  await measureBurst(url)
})

async function schedule(url: string, topic: string, dueMs: number): Promise<void> {
  const path = `/v1/topics/${topic}/records?at=${new Date(dueMs).toISOString()}`
  const { status, body } = await call(url, path, { method: 'POST', body: `${dueMs} ${VALUE}` })
  if (status !== 202) throw new Error(`A schedule was refused: ${JSON.stringify(body)}`)
}

/** Follows a topic until it has this many records. Resolves with how late each one arrived, sorted. */
async function latenessOf(url: string, topic: string, count: number): Promise<number[]> {
  const { body } = await fetch(`${url}/v1/topics/${topic}/stream?from=earliest`)
  const lateMs: number[] = []
  let rest = ''
  for await (const chunk of body!.pipeThrough(new TextDecoderStream())) {
    const lines = (rest + chunk).split('\n')
    rest = lines.pop()!
    for (const [, dueMs] of lines.join().matchAll(/"text":"(\d+) /g)) lateMs.push(Date.now() - Number(dueMs))
    if (lateMs.length >= count) break
  }
  if (lateMs.length !== count) throw new Error(`${lateMs.length} records arrived, not ${count}.`)
  return lateMs.sort((a, b) => a - b)
}

async function measureIdle(url: string): Promise<void> {
  const arriving = latenessOf(url, 'idle', idle)
  const firstMs = Date.now() + 2_000
  await Promise.all(upTo(idle).map((at) => schedule(url, 'idle', firstMs + at * IDLE_GAP_MS)))
  const lateMs = await arriving
  console.log(
    `Idle, ${idle} records: late by ${lateMs[0]} ms at least, ${quantile(lateMs, 0.5)} ms at p50, ${quantile(lateMs, 0.99)} ms at p99.`,
  )
}

/** Returns how many it has stored per second. */
async function scheduleMany(url: string, topic: string, count: number, dueMs: number): Promise<number> {
  const startMs = Date.now()
  let left = count
  const work = async () => {
    while (left-- > 0) await schedule(url, topic, dueMs)
  }
  await Promise.all(upTo(IN_FLIGHT).map(work))
  return (1_000 * count) / (Date.now() - startMs)
}

async function measureBurst(url: string): Promise<void> {
  const expectedRate = await scheduleMany(url, 'warm', Math.min(burst, 5_000), Date.now() + 86_400_000)
  const dueMs = Date.now() + 2_000 + Math.ceil((1_300 * burst) / expectedRate)
  const rate = await scheduleMany(url, 'burst', burst, dueMs)
  if (Date.now() > dueMs)
    throw new Error('The records were due before all were scheduled. Run it on a quiet machine.')
  await produce(url, 'other', VALUE)
  await sleep(dueMs - Date.now())
  const [lateMs, others] = await Promise.all([
    latenessOf(url, 'burst', burst),
    httpLoad({
      ...produceLoad(`${url}/v1/topics/other`, 1),
      inFlight: 4,
      durationMs: Math.max(1_000, burst / 20),
    }),
  ])
  console.log(
    `Burst, ${burst} records, scheduled at ${Math.round(rate)} per second: the last one arrived after ${lateMs.at(-1)} ms.`,
  )
  console.log(
    `Produces meanwhile: ${Math.round(others.perSecond)} per second, p99 ${Math.round(others.p99Ms)} ms, ${others.failedCount} failed.`,
  )
}

/** Measures the table alone, because a broker's caches and garbage would hide it. */
function measureMemory(): void {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc') as () => void
  const usedBytes = () => (collect(), process.memoryUsage().heapUsed)
  const [table, topic, record] = [new ScheduleTable(), 1 as GroupId, Buffer.from(VALUE)]
  const fields = {
    state: 'pending',
    topic,
    requestId: '',
    fingerprint: '',
    group: 'bench',
    caller: 0,
    owner: '{}',
    recurrence: undefined,
    record,
  } as const
  const [before, startMs] = [usedBytes(), Date.now()]
  for (let offset = 0; offset < held; offset++)
    table.apply(
      { ...fields, name: `s${offset}`, dueMs: startMs + Math.floor(Math.random() * 1e9), offset },
      0,
    )
  const [tookMs, mib] = [Date.now() - startMs, (usedBytes() - before) / 2 ** 20]
  console.log(
    `Memory, ${table.pendingCount(topic)} schedules: ${mib.toFixed(1)} MiB at their leader, indexed in ${tookMs} ms.`,
  )
}
