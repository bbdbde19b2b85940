import assert from 'node:assert/strict'
import { rm, symlink } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { call, json, topicOf } from '../../test/system/api.ts'
import { restartGently } from '../../test/system/rolling.ts'
import { launchDev, MAIN, type DevCluster } from '../../test/support/dev-cluster.ts'
import { eventually, within } from '../../test/support/eventually.ts'
import { quantile } from '../support/http-load.ts'
import { JobWorkers } from './job-workers.ts'
import { benchOptions } from '../support/options.ts'
import { folderUntilExit } from '../support/run.ts'

/**
 * Restarts each broker gracefully under load. Does a request to a live broker fail, and how long does the slowest one
 * take? Producers do not retry.
 * `npm run bench -- rolling-restart [--rounds 3] [--from CHECKOUT]`
 *
 * With `--from`, the cluster begins with the build of another checkout, so the first round is a rolling upgrade.
 * The feature level rises after it. A subscriber and the workers of three groups must then also finish every record.
 */
const TOPIC = 'rolling'
const PARTITIONS = 6
const PRODUCERS = 6
/** With workers, the producers pause after each request, so that the workers can keep up. */
const PAUSE_MS = 20
/** So few that some keys get a backlog. */
const KEYS = 12
/** The groups have retried and parked records before the first broker stops. */
const WARM_UP_MS = 4_000

interface Load {
  /** The broker that is being restarted: nothing is sent to it. */
  stopping: string | undefined
  isOver: boolean
  readonly latenciesMs: number[]
  readonly failures: string[]
  /** Each record is a number of its own. */
  sentCount: number
  readonly acknowledged: number[]
  readonly workers: JobWorkers | undefined
}

async function main(): Promise<void> {
  const { counts, paths } = benchOptions({ rounds: 3 }, [], ['from'])
  const folder = folderUntilExit()
  // `synod dev` restarts a broker through the path that it was started with, so this link selects the build.
  const build = join(folder, 'build')
  await symlink(paths.from === undefined ? dirname(MAIN) : resolve(paths.from, 'dist/synod'), build)
  const cluster = await launchDev({ folder: join(folder, 'data'), main: join(build, 'main.js') })
  await rm(build)
  await symlink(dirname(MAIN), build)
  const urls = cluster.brokers().map(({ url }) => url)
  const workers = paths.from === undefined ? undefined : new JobWorkers(urls, TOPIC)
  const load: Load = {
    stopping: undefined,
    isOver: false,
    latenciesMs: [],
    failures: [],
    sentCount: 0,
    acknowledged: [],
    workers,
  }
  try {
    await call(cluster.brokers()[0]!.url, `/v1/topics/${TOPIC}`, json('PUT', { partitions: PARTITIONS }))
    await workers?.start()
    const producers = Array.from({ length: PRODUCERS }, (_, turn) => produce(cluster, load, turn))
    if (workers !== undefined) await sleep(WARM_UP_MS)
    for (let round = 0; round < counts.rounds; round++) {
      for (const { id } of cluster.brokers()) await restartOne(cluster, load, id)
      if (round === 0 && workers !== undefined) await finishUpgrade(urls[0]!)
    }
    load.isOver = true
    await Promise.all(producers)
    report(load)
    await checkStored(cluster, load)
    if (workers !== undefined) console.log(await within(30_000, () => workers.check(load.acknowledged)))
  } finally {
    load.isOver = true
    await workers?.stop()
    await cluster.stop()
  }
}

async function restartOne(cluster: DevCluster, load: Load, id: string): Promise<void> {
  const before = load.latenciesMs.length
  const failed = load.failures.length
  const otherPids = () => cluster.brokers().flatMap((broker) => (broker.id === id ? [] : broker.pid))
  const pids = otherPids()
  load.stopping = id
  // Let its pending requests finish.
  await sleep(500)
  await restartGently(cluster, id, TOPIC)
  load.stopping = undefined
  await sleep(500)
  const slowest = Math.round(Math.max(...load.latenciesMs.slice(before)))
  console.log(`broker ${id}: ${load.failures.length - failed} failed, slowest request ${slowest} ms`)
  if (load.workers !== undefined) console.log(`  jobs repeated: ${load.workers.takeRepeats()}`)
  assert.deepEqual(otherPids(), pids, `Another broker has stopped:\n${cluster.lines.slice(-20).join('\n')}`)
}

async function finishUpgrade(url: string): Promise<void> {
  await eventually(async () => {
    const { status, body } = await call(url, '/v1/cluster/upgrade', { method: 'POST' })
    assert.ok(status < 300, JSON.stringify(body))
  })
  console.log(`feature level ${Number((await call(url, '/v1/cluster')).body['featureLevel'])}`)
}

async function produce(cluster: DevCluster, load: Load, first: number): Promise<void> {
  for (let turn = first; !load.isOver; turn++) {
    const live = cluster.brokers().filter((broker) => broker.id !== load.stopping)
    const { url } = live[turn % live.length]!
    const job = load.sentCount++
    const startMs = performance.now()
    try {
      const path = `${url}/v1/topics/${TOPIC}/records${load.workers === undefined ? '' : `?key=${job % KEYS}`}`
      const response = await fetch(path, {
        method: 'POST',
        body: `${job}`,
        headers: { 'content-type': 'text/plain' },
      })
      const text = await response.text()
      if (response.ok) load.acknowledged.push(job)
      else load.failures.push(`${response.status} ${text}`)
    } catch (error) {
      load.failures.push(String(error))
    }
    load.latenciesMs.push(performance.now() - startMs)
    if (load.workers !== undefined) await sleep(PAUSE_MS)
  }
}

/** A failed request may have been stored too. */
async function checkStored(cluster: DevCluster, load: Load): Promise<void> {
  const acknowledged = load.acknowledged.length
  await eventually(async () => {
    const { partitions } = await topicOf(cluster.brokers()[0]!.url, TOPIC)
    const stored = partitions.reduce((sum, { highWatermark }) => sum + highWatermark, 0)
    const counts = `${acknowledged} records were acknowledged, and ${stored} are stored`
    assert.ok(stored >= acknowledged && stored <= load.sentCount, counts)
    console.log(counts)
  })
}

function report({ latenciesMs, failures }: Load): void {
  const sorted = latenciesMs.toSorted((a, b) => a - b)
  const [p50, p99, longest] = [quantile(sorted, 0.5), quantile(sorted, 0.99), sorted.at(-1)!].map(Math.round)
  console.log(
    `${sorted.length} requests, ${failures.length} failed; p50 ${p50} ms, p99 ${p99} ms, longest ${longest} ms`,
  )
  for (const failure of failures.slice(0, 5)) console.log(failure)
}

await main()
