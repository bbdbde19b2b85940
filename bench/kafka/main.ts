// Three Apache Kafka brokers against three of Synod, with Kafka's own load generators. README.md explains each figure.
// Usage: npm run bench -- kafka [--rounds 3] [--seconds 4] [--partitions 6] [--zstd] [--cloud] [--no-kafka | --against CHECKOUT | --processes COUNT]
import { mkdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { aligned, spreadOf } from '../compare/table.ts'
import { enterCloud } from '../support/cloud.ts'
import { benchOptions } from '../support/options.ts'
import { folderUntilExit, saveResult } from '../support/run.ts'
import { warmUp } from '../support/warm-up.ts'
import { Client, LoadedTopic, type Figures } from './loads.ts'
import { createTopic, firstRecordMs, pauseMs } from './measures.ts'
import { startApacheKafka, startMachine, startSynod, type Brokers } from './systems.ts'

interface System {
  readonly start: (folder: string) => Promise<Brokers>
  /** The topic's settings for each column of the tables. */
  readonly columns: Readonly<Record<string, Readonly<Record<string, string>>>>
}

/** The rounds of each column. */
type Columns = Record<string, Readonly<Record<string, number>>[]>

const SYNOD: System = { start: startSynod, columns: { Synod: {} } }
const KAFKA: System = {
  start: startApacheKafka,
  columns: { 'Kafka, defaults': {}, 'Kafka, synced': { 'flush.messages': '1' } },
}
/** What guides to Kafka's throughput recommend. The client's defaults are 16 KiB and 5 ms. */
const TUNING = ['batch.size=131072', 'linger.ms=10']

/** Kafka's rate keeps rising for about this long, in steps that are smaller than the noise of a shared machine. */
const FIRST_RECORDS = 1_000_000

const { counts, switches, paths } = benchOptions(
  { rounds: 3, seconds: 4, partitions: 6, processes: 1 },
  ['zstd', 'cloud', 'no-kafka'],
  ['against'],
)
const compression = `compression.type=${switches.zstd ? 'zstd' : 'none'}`
const LOADS: Readonly<Record<string, (topic: LoadedTopic) => Promise<Figures>>> = {
  "The producer, with the client's defaults": (topic) => topic.produce([compression], counts.seconds),
  'The consumer': (topic) => topic.consume(),
  'The producer, tuned': (topic) => topic.produce([compression, ...TUNING], counts.seconds),
}
const results: Record<string, Columns> = {}

function systemsToCompare(): System[] {
  if (paths.against !== undefined) {
    const program = resolve(paths.against, 'dist/synod/main.js')
    return [SYNOD, { start: (folder) => startSynod(folder, program), columns: { 'other checkout': {} } }]
  }
  if (counts.processes === 1) return switches['no-kafka'] ? [SYNOD] : [SYNOD, KAFKA]
  return [counts.processes, 1].map((count) => ({
    start: (folder) => startMachine(folder, count),
    columns: { [count === 1 ? '1 process' : `${count} processes`]: {} },
  }))
}

/** The topics alternate within each round, so that changes in the machine's load affect all of them. */
async function compare(
  topics: ReadonlyMap<string, LoadedTopic>,
  load: (topic: LoadedTopic) => Promise<Figures>,
): Promise<Columns> {
  for (const [column, topic] of topics) await warmUp(column, async () => (await load(topic))['records/s'])
  const columns: Columns = {}
  for (let round = 0; round < counts.rounds; round++)
    for (const [column, topic] of round % 2 === 0 ? topics : [...topics].toReversed())
      (columns[column] ??= []).push(await load(topic))
  return columns
}

function shown(values: readonly number[], digits: number): string {
  const text = (value: number) =>
    value.toLocaleString('en', { minimumFractionDigits: digits, maximumFractionDigits: digits })
  const { median, least, most } = spreadOf(values)
  return values.length === 1 ? text(median) : `${text(median)} (${text(least)}–${text(most)})`
}

/** Prints medians with their range, and the ratios of the first column to the others, which are computed per round. */
function report(title: string, columns: Columns): void {
  results[title] = columns
  const [first, ...others] = Object.keys(columns) as [string, ...string[]]
  const rows = Object.keys(columns[first]![0]!).map((row) => {
    const values = (column: string) => columns[column]!.map((round) => round[row]!)
    const ratios = (other: string) => values(first).map((value, round) => value / values(other)[round]!)
    return [
      row,
      ...[first, ...others].map((column) => shown(values(column), values(first)[0]! < 100 ? 1 : 0)),
      ...others.map((other) => shown(ratios(other), 2)),
    ]
  })
  const head = ['', first, ...others, ...others.map((other) => `of ${other}`)]
  console.log(['', title, ...aligned([head, ...rows])].join('\n'))
}

async function main(folder: string): Promise<void> {
  const clusters: { name: string; brokers: Brokers; startMs: number }[] = []
  const topics = new Map<string, LoadedTopic>()
  const client = await Client.start(folder)
  try {
    for (const { start, columns } of systemsToCompare()) {
      const own = join(folder, `system-${clusters.length}`)
      mkdirSync(own)
      const cluster = { name: Object.keys(columns)[0]!, brokers: await start(own), startMs: 0 }
      clusters.push(cluster)
      cluster.startMs = await firstRecordMs(cluster.brokers)
      for (const [column, settings] of Object.entries(columns)) {
        const name = `load-${topics.size}`
        await createTopic(cluster.brokers, name, counts.partitions, settings)
        topics.set(column, new LoadedTopic(client, cluster.brokers, name))
      }
    }
    for (const { name } of clusters) {
      const topic = topics.get(name)!
      while (topic.recordCount < FIRST_RECORDS) await topic.produce([compression], 2 * counts.seconds)
    }
    for (const [title, load] of Object.entries(LOADS)) report(title, await compare(topics, load))
    if (counts.processes > 1 || paths.against !== undefined) return
    const once: Columns = {}
    for (const { name, brokers, startMs } of clusters)
      once[name] = [
        { 'ms from start to first record': startMs, 'ms of pause after kill -9': await pauseMs(brokers) },
      ]
    report('Measured once', once)
  } finally {
    await client.stop()
    for (const { brokers } of clusters) await brokers.stop()
  }
}

if (switches.cloud) await enterCloud()
await main(folderUntilExit())
const variants = (['zstd', 'cloud'] as const).filter((name) => switches[name])
await saveResult(`${['kafka', ...variants].join('-')}.json`, { options: counts, results })
