import { readFileSync } from 'node:fs'
import { upTo } from '../../test/support/lists.ts'
import { spreadOf } from '../compare/table.ts'
import { benchOptions } from '../support/options.ts'
import { MemoryWatch, mib } from '../support/processes.ts'
import { folderUntilExit } from '../support/run.ts'
import { Brokers, RECORD_BYTES } from './brokers.ts'
import { Bucket } from './bucket.ts'

/**
 * Compares a topic that has an archive with a plain one, in alternating rounds. Each request to the bucket takes 50 ms. `--mebibytes` is
 * the history that is read, and ten times the local part of a replaced broker. Without a switch, all scenarios run.
 * `npm run bench -- archive [--produce --outage --read --replace --memory] [--rounds 3 --seconds 2 --mebibytes 256]`
 */
const SCENARIOS = { produce, outage, read, replace, memory }
const MIB = 2 ** 20
/** An upload begins at a quarter of this, so that even a short round has several. */
const LIMIT_BYTES = 32 * MIB
const ARCHIVED = { archive: true, localRetentionBytes: LIMIT_BYTES }
/** All records leave the disks soon after the last write. */
const COLD = { archive: true, localRetentionMs: 4_000 }

const names = Object.keys(SCENARIOS) as (keyof typeof SCENARIOS)[]
const { counts, switches } = benchOptions({ rounds: 3, seconds: 2, mebibytes: 256 }, names)
const historyBytes = counts.mebibytes * MIB
const root = folderUntilExit()
const bucket = await Bucket.start(50)

type Topic = 'plain' | 'archived'
type Figures<Name extends string> = Record<Topic, Record<Name, number>>

/** The first round only warms up. The order alternates, because a topic's garbage is collected during the other one's turn. */
async function alternate<Name extends string>(
  measure: (topic: Topic) => Promise<Record<Name, number>>,
): Promise<Figures<Name>[]> {
  const rounds: Figures<Name>[] = []
  for (const round of upTo(counts.rounds + 1)) {
    const figures = {} as Figures<Name>
    for (const topic of round % 2 === 0 ? (['plain', 'archived'] as const) : (['archived', 'plain'] as const))
      figures[topic] = await measure(topic)
    rounds.push(figures)
  }
  return rounds.slice(1)
}

function report<Name extends string>(title: string, rounds: readonly Figures<Name>[], name: Name): void {
  const { median, least, most } = spreadOf(rounds.map(({ plain, archived }) => archived[name] / plain[name]))
  const usual = (topic: Topic) =>
    spreadOf(rounds.map((round) => round[topic][name])).median.toLocaleString('en', {
      maximumSignificantDigits: 3,
    })
  const ratio = `${median.toFixed(2)} (${least.toFixed(2)}–${most.toFixed(2)})`
  console.log(`${title.padEnd(58)}${ratio}  ${usual('archived')} against ${usual('plain')}`)
}

/** `work` returns a number of records. `finish` waits for what the brokers have left to do. */
async function timed(brokers: Brokers, work: () => Promise<number>, finish?: () => Promise<void>) {
  const [startMs, cpuSeconds] = [performance.now(), brokers.cpuSeconds]
  const count = await work()
  const rate = () => (1_000 * count) / (performance.now() - startMs)
  const perSecond = rate()
  await finish?.()
  return { perSecond, sustained: rate(), cpuMicros: (1e6 * (brokers.cpuSeconds - cpuSeconds)) / count }
}

async function withTraffic<Result>(work: () => Promise<Result>): Promise<[Result, traffic: string]> {
  const { requestCount, bytes } = bucket
  const result = await work()
  return [
    result,
    `  the bucket: ${bucket.requestCount - requestCount} requests, ${mib(bucket.bytes - bytes)}`,
  ]
}

function produce(): Promise<void> {
  return Brokers.with(root, '1GiB', async (brokers) => {
    await brokers.create('plain', { retentionBytes: LIMIT_BYTES })
    await brokers.create('archived', ARCHIVED)
    const caughtUp = () => brokers.until('archived', ({ backlogBytes }) => backlogBytes < LIMIT_BYTES / 4)
    for (const isBatched of [false, true]) {
      const [rounds, traffic] = await withTraffic(() =>
        alternate((topic) =>
          timed(
            brokers,
            () => brokers.produce(topic, isBatched, counts.seconds * 1_000),
            topic === 'archived' ? caughtUp : undefined,
          ),
        ),
      )
      report(`${isBatched ? 'batches of 100' : 'single records'}, records/s`, rounds, 'perSecond')
      report('  until the archive has caught up (goal: 0.8)', rounds, 'sustained')
      report('  µs of CPU time per record', rounds, 'cpuMicros')
      console.log(traffic)
    }
  })
}

function outage(): Promise<void> {
  return Brokers.with(root, '1GiB', async (brokers) => {
    // Neither topic frees anything.
    await brokers.create('plain', {})
    await brokers.create('archived', ARCHIVED)
    bucket.isDown = true
    const [rounds, traffic] = await withTraffic(() =>
      alternate((topic) => timed(brokers, () => brokers.produce(topic, true, counts.seconds * 1_000))),
    )
    bucket.isDown = false
    report('batches during an outage, records/s (goal: 0.95)', rounds, 'perSecond')
    console.log(traffic)
  })
}

async function createHistory(brokers: Brokers, topic: Topic, bytes: number): Promise<void> {
  await brokers.create(topic, topic === 'archived' ? COLD : {})
  await brokers.fill(topic, bytes)
  if (topic === 'archived') await brokers.until(topic, ({ localFrom }, end) => localFrom === end)
}

function read(): Promise<void> {
  return Brokers.with(root, '1GiB', async (brokers) => {
    for (const topic of ['plain', 'archived'] as const) await createHistory(brokers, topic, historyBytes)
    const [rounds, traffic] = await withTraffic(() =>
      alternate((topic) => timed(brokers, () => brokers.read(topic))),
    )
    report('cold reads against reads from disk, records/s (goal: 0.4)', rounds, 'perSecond')
    report('  µs of CPU time per record', rounds, 'cpuMicros')
    console.log(traffic)
  })
}

/** A broker copies all its topics, so each one has its own cluster. The plain topic has as many records as the other has on disk. */
function replace(): Promise<void> {
  const localRetentionBytes = Math.floor(historyBytes / 10)
  return Brokers.with(root, '1GiB', (archived) =>
    Brokers.with(root, '1GiB', async (plain) => {
      await archived.create('orders', { archive: true, localRetentionBytes })
      await archived.fill('orders', historyBytes)
      let localBytes = 0
      await archived.until('orders', ({ localFrom, backlogBytes }, end) => {
        localBytes = (end - localFrom) * RECORD_BYTES
        return backlogBytes < localRetentionBytes / 4 && localBytes < 2 * localRetentionBytes
      })
      await plain.create('orders', {})
      await plain.fill('orders', localBytes)
      const rounds = await alternate(async (topic) => ({
        seconds: await { archived, plain }[topic].replaceFollower('orders'),
      }))
      report(
        `a replaced broker, ${mib(localBytes)} of ${mib(historyBytes)}, s (goal: 1.2)`,
        rounds,
        'seconds',
      )
    }),
  )
}

/** The setting excludes mapped files, such as the program and LevelDB's tables, which the kernel can drop. */
async function memory(): Promise<void> {
  for (const [setting, topic] of [
    ['1GiB', 'archived'],
    ['256MiB', 'archived'],
    ['128MiB', 'archived'],
    ['128MiB', 'plain'],
  ] as const)
    await Brokers.with(root, setting, async (brokers) => {
      const watches = brokers.pids.map((pid) => new MemoryWatch(pid))
      await createHistory(brokers, topic, historyBytes / 2)
      await Promise.all([brokers.fill(topic, historyBytes / 8), brokers.read(topic), brokers.read(topic)])
      const own = Math.max(...watches.map((watch) => watch.stop().most))
      const peaks = brokers.pids.map(
        (pid) => /VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]!,
      )
      const resident = 1024 * Math.max(...peaks.map(Number))
      console.log(
        `writes and reads, ${topic}, --memory ${setting}: at most ${mib(own)}, or ${mib(resident)} with mapped files`,
      )
    })
}

const chosen = names.filter((name) => switches[name])
for (const name of chosen.length > 0 ? chosen : names) await SCENARIOS[name]()
