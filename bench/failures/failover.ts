import { setTimeout as sleep } from 'node:timers/promises'
import { assertStored } from '../../test/system/assert-stored.ts'
import { acknowledgedBeyond, LoadProducer } from '../../test/system/producers.ts'
import { busiestLeader, call, json, topicOf } from '../../test/system/api.ts'
import type { DevCluster } from '../../test/support/dev-cluster.ts'
import { eventually } from '../../test/support/eventually.ts'
import { quantile } from '../support/http-load.ts'
import { ledBy } from '../support/metrics.ts'
import { benchOptions } from '../support/options.ts'
import { acknowledged } from '../support/partition-load.ts'
import { withCluster } from '../support/run.ts'

/**
 * Kills a topic's leader repeatedly under load. How long do acknowledgements pause, and are records lost, duplicated or
 * reordered? `--silent` uses SIGSTOP, so that only a timeout detects the failure. `--led` adds that many idle
 * partitions per broker.
 * `npm run bench -- failover [--times 20] [--silent] [--led 1000]`
 */
const TOPIC = 'failover'
const BROKERS = 3
/** Long enough for all partitions to fail over. */
const SILENCE_MS = 5_000

interface Scene {
  readonly cluster: DevCluster
  readonly producers: readonly LoadProducer[]
  readonly isSilent: boolean
  readonly partitionCount: number
  /** The paused broker. Producers avoid it, because they would only measure their own timeout. */
  absent: string | undefined
}

async function main(): Promise<void> {
  const { counts, switches } = benchOptions({ times: 20, led: 1 }, ['silent'])
  await withCluster(async (cluster) => {
    const rounds: Round[] = []
    const first = cluster.brokers()[0]!.url
    await call(first, `/v1/topics/${TOPIC}`, json('PUT', { partitions: 1 }))
    const idleCount = counts.led > 1 ? counts.led : 0
    for (const name of idleCount > 0 ? ['idle-a', 'idle-b', 'idle-c'] : [])
      await call(first, `/v1/topics/${name}`, json('PUT', { partitions: idleCount }))
    const scene = startScene(cluster, switches.silent, 1 + 3 * idleCount)
    await acknowledgedBeyond(scene.producers, 100)
    for (let i = 0; i < counts.times; i++) rounds.push(await failLeader(scene))
    await Promise.all(scene.producers.map((producer) => producer.stop()))
    await assertStored(cluster, TOPIC, 1, scene.producers)
    report(rounds, scene.producers)
  })
}

function startScene(cluster: DevCluster, isSilent: boolean, partitionCount: number): Scene {
  const scene: Scene & { producers: LoadProducer[] } = {
    cluster,
    producers: [],
    isSilent,
    partitionCount,
    absent: undefined,
  }
  const urls = () =>
    cluster
      .brokers()
      .filter((broker) => broker.id !== scene.absent)
      .map((broker) => broker.url)
  for (const name of ['a', 'b', 'c', 'd'])
    scene.producers.push(new LoadProducer({ urls, topic: TOPIC, name }))
  return scene
}

interface Round {
  readonly gapMs: number
  /** The number of partitions that the failed broker led. */
  readonly led: number
  readonly allLedMs: number
}

/** Fails the leader and waits until it is back in sync. */
async function failLeader(scene: Scene): Promise<Round> {
  const { cluster, producers, isSilent, partitionCount } = scene
  const leader = await busiestLeader(cluster.brokers()[0]!.url, TOPIC)
  const others = cluster.brokers().filter((broker) => broker.id !== leader)
  const led = await ledBy([cluster.broker(leader)])
  if (isSilent) {
    scene.absent = leader
    // Let its pending requests finish.
    await sleep(200)
  }
  for (const producer of producers) producer.longestGapMs = 0
  const startMs = performance.now()
  if (isSilent) cluster.signal(leader, 'SIGSTOP')
  else cluster.kill(leader)
  const count = acknowledged(producers)
  const isServed = acknowledgedBeyond(producers, count + 200)
  while ((await ledBy(others)) < partitionCount && performance.now() < startMs + 60_000) await sleep(20)
  const allLedMs = performance.now() - startMs
  await isServed
  const gapMs = Math.max(...producers.map((producer) => producer.longestGapMs))
  if (isSilent) {
    await sleep(Math.max(0, startMs + SILENCE_MS - performance.now()))
    cluster.signal(leader, 'SIGCONT')
    scene.absent = undefined
  }
  await eventually(
    async () => {
      const inSync = (await topicOf(others[0]!.url, TOPIC)).partitions[0]?.inSync
      if (inSync?.length !== BROKERS) throw new Error(`In sync: ${inSync?.join()}`)
    },
    { timeoutMs: 60_000 },
  )
  console.log(
    `${isSilent ? 'silenced' : 'killed'} broker ${leader}, which led ${led}: nothing acknowledged for ` +
      `${Math.round(gapMs)} ms, all led again after ${Math.round(allLedMs)} ms`,
  )
  return { gapMs, led, allLedMs }
}

function report(rounds: readonly Round[], producers: readonly LoadProducer[]): void {
  const line = (name: string, values: readonly number[]) => {
    const sorted = values.toSorted((a, b) => a - b)
    const [p50, p99, worst] = [quantile(sorted, 0.5), quantile(sorted, 0.99), sorted.at(-1)!].map(Math.round)
    return `${name} p50 ${p50} ms, p99 ${p99} ms, longest ${worst} ms`
  }
  const led = rounds.map((round) => round.led)
  console.log(`${rounds.length} times, ${Math.min(...led)} to ${Math.max(...led)} partitions led`)
  console.log(
    line(
      'gap',
      rounds.map((round) => round.gapMs),
    ),
  )
  console.log(
    line(
      'all led again',
      rounds.map((round) => round.allLedMs),
    ),
  )
  console.log(`${acknowledged(producers)} acknowledged: lost 0, repeated 0, out of order 0 on every broker`)
}

await main()
