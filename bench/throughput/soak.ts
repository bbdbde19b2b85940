// Does a broker stay as fast and as small as a fresh one? One cluster works under a mixed load with retention and groups. At intervals,
// it and a cluster that only rests in between take the same two workloads, so that a change in the machine's speed affects both.
// Usage: npm run bench -- soak [--minutes 60] [--interval 5] [--rate 1000]
import { readdirSync } from 'node:fs'
import { cpus } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { createSynodClient, type SynodClient } from 'synod-client'
import { WebSocket } from 'ws'
import { Bodies } from '../compare/bodies.ts'
import { resultOf } from '../compare/closed-loop.ts'
import type { LoadResult, System } from '../compare/system.ts'
import { startSynod } from '../compare/systems/synod.ts'
import { aligned, spreadOf } from '../compare/table.ts'
import { sizedRecords } from '../support/json-records.ts'
import { benchOptions } from '../support/options.ts'
import { cpuSeconds, ownMiB } from '../support/processes.ts'
import { folderUntilExit, saveResult } from '../support/run.ts'
import { warmUp } from '../support/warm-up.ts'

const RETENTION = { partitions: 3, config: { retentionBytes: 16 * 2 ** 20 } }
/** Each topic has one kind of reader, and gets this many records per call. */
const TOPICS = { ordered: 20, queue: 5, subscribed: 50 } as const
const PROBES = { W1: { inFlight: 64 }, W4: { inFlight: 1 } }
const PROBE = { records: 1, bytes: 1_024, seconds: 1 }
const PROBE_ROUNDS = 5

const { counts } = benchOptions({ minutes: 60, interval: 5, rate: 1_000 })
const values = sizedRecords(PROBE.bytes).map((text): unknown => JSON.parse(text))
const totals = { produced: 0, delivered: 0 }

/** Resolves when `signal` has aborted, and rejects if a reader fails. */
async function readAll(client: SynodClient, signal: AbortSignal): Promise<void> {
  const count = (): void => void totals.delivered++
  const subscribe = async (): Promise<void> => {
    for await (const _ of client.subscribe('subscribed', { signal })) count()
  }
  await Promise.all([
    client.work('ordered', { group: 'soak', mode: 'ordered', concurrency: 3, signal }, count),
    client.work('queue', { group: 'soak', mode: 'queue', concurrency: 50, signal }, count),
    subscribe().catch((error: unknown) => signal.aborted || Promise.reject(error as Error)),
  ])
}

/** Produces to the topics in turn, at a fixed rate. A latency counts from the time at which its call was due. */
async function produce(client: SynodClient, seconds: number): Promise<LoadResult> {
  const topics = Object.entries(TOPICS)
  const latencies: number[] = []
  const running = new Set<Promise<unknown>>()
  let failed = 0
  const startMs = performance.now()
  for (let [call, sent] = [0, 0]; sent < counts.rate * seconds; call++) {
    const dueMs = startMs + (1_000 * sent) / counts.rate
    if (dueMs > performance.now()) await sleep(dueMs - performance.now())
    const [topic, length] = topics[call % topics.length]!
    const records = Array.from({ length }, () => ({
      key: `customer-${sent % 10_000}`,
      value: values[sent++ % values.length],
    }))
    const stored = (): void => {
      totals.produced += length
      latencies.push(performance.now() - dueMs)
    }
    const calling = client.produce(topic, records).then(stored, () => failed++)
    running.add(calling)
    void calling.then(() => running.delete(calling))
  }
  await Promise.all(running)
  return resultOf(latencies, failed, startMs)
}

/** The mean of all CPUs. On a machine without idle time, latencies show its backlog, and say little about the brokers. */
function idleSeconds(): number {
  return cpus().reduce((sum, { times }) => sum + times.idle, 0) / cpus().length / 1_000
}

async function rateOf(system: System, inFlight: number, seconds = PROBE.seconds): Promise<number> {
  const result = await system.load({ ...PROBE, inFlight, seconds })
  return result.ok / result.seconds
}

/** The rate of the worked cluster, relative to the rested one. */
async function probe(worked: System, rested: System, inFlight: number): Promise<string> {
  const ratios: number[] = []
  while (ratios.length < PROBE_ROUNDS)
    ratios.push((await rateOf(worked, inFlight)) / (await rateOf(rested, inFlight)))
  const { median, least, most } = spreadOf(ratios)
  return `${median.toFixed(2)} (${least.toFixed(2)}–${most.toFixed(2)})`
}

async function main(folder: string): Promise<void> {
  const bodies = new Bodies(folder)
  const worked = await startSynod(join(folder, 'worked'), bodies)
  const rested = await startSynod(join(folder, 'rested'), bodies)
  const startLineCount = worked.lines.length
  // An election or a warning can explain a bad row, or the error that has ended the run.
  process.once('exit', () => worked.lines.slice(startLineCount).forEach((line) => console.log(line)))
  const client = createSynodClient(worked.urls, { WebSocket })
  const stopping = new AbortController()
  for (const topic of Object.keys(TOPICS)) await client.createTopic(topic, RETENTION)
  const reading = readAll(client, stopping.signal)
  for (const system of [worked, rested])
    for (const { inFlight } of Object.values(PROBES))
      await warmUp(system.name, () => rateOf(system, inFlight, 3))
  const rows = [
    [
      'minute',
      'records/s',
      'p50 ms',
      'p99 ms',
      'CPU µs per record',
      'idle CPU %',
      'failed',
      'not read',
      'MiB',
      'descriptors',
      ...Object.keys(PROBES).map((name) => `${name}, of rested`),
    ],
  ]
  for (let minute = counts.interval; minute <= counts.minutes; minute += counts.interval) {
    const [before, cpuBefore, idleBefore] = [totals.produced, cpuSeconds(worked.pids), idleSeconds()]
    const { seconds, p50Ms, p99Ms, failed } = await produce(client, 60 * counts.interval)
    const descriptors = worked.pids.reduce((sum, pid) => sum + readdirSync(`/proc/${pid}/fd`).length, 0)
    const figures = [
      minute,
      (totals.produced - before) / seconds,
      p50Ms,
      p99Ms,
      (1e6 * (cpuSeconds(worked.pids) - cpuBefore)) / (totals.produced - before),
      (100 * (idleSeconds() - idleBefore)) / seconds,
      failed,
      totals.produced - totals.delivered,
      ownMiB(worked.pids),
      descriptors,
    ]
    const row = figures.map((figure) => Math.round(figure).toLocaleString('en'))
    for (const { inFlight } of Object.values(PROBES)) row.push(await probe(worked, rested, inFlight))
    rows.push(row)
    console.log(
      aligned(rows)
        .slice(rows.length === 2 ? 0 : -1)
        .join('\n'),
    )
  }
  stopping.abort()
  await reading
  await Promise.all([worked.stop(), rested.stop()])
  await saveResult('soak.json', rows)
}

await main(folderUntilExit())
