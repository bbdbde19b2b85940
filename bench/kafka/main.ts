// Three Apache Kafka brokers against three of Synod, with Kafka's own load generators. Each round starts new clusters, in turn.
// Usage: npm run bench -- kafka [--rounds 3] [--records 200000] [--warm-up 200000] [--partitions 6] [--zstd] [--no-kafka]
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { aligned, spreadOf } from '../compare/table.ts'
import { benchOptions } from '../support/options.ts'
import { saveResult } from '../support/run.ts'
import { firstRecordMs, pauseMs, throughput, type Throughput } from './measures.ts'
import { startApacheKafka, startSynod, type Brokers } from './systems.ts'

type Figures = Throughput & { readonly firstRecordMs: number; readonly pauseMs: number }

interface System {
  readonly start: (folder: string) => Promise<Brokers>
  /** The topic's settings for each column of the table. */
  readonly columns: Readonly<Record<string, Readonly<Record<string, string>>>>
}

const SYNOD: System = { start: startSynod, columns: { Synod: {} } }
/** The load with defaults comes first, so the brokers are warmest in the column that the goal is about. */
const KAFKA: System = {
  start: startApacheKafka,
  columns: { 'Kafka, defaults': {}, 'Kafka, synced': { 'flush.messages': '1' } },
}
const ROWS: Readonly<Record<keyof Figures, string>> = {
  producedPerSecond: 'produced records/s',
  consumedPerSecond: 'consumed records/s',
  cpuMicrosPerRecord: 'broker CPU µs per produced record',
  diskPercent: 'bytes on a disk, % of sent',
  followerPercent: 'bytes to a follower, % of sent',
  consumerPercent: 'bytes to a consumer, % of sent',
  ownMiB: 'MiB of three brokers',
  firstRecordMs: 'ms from start to first record',
  pauseMs: 'ms of pause after kill -9',
}

const { counts, switches } = benchOptions(
  { rounds: 3, records: 200_000, 'warm-up': 200_000, partitions: 6 },
  ['zstd', 'no-kafka'],
)
const compression = switches.zstd ? 'zstd' : 'none'
/** The rounds of each column. */
const results: Record<string, Figures[]> = {}

async function measure({ start, columns }: System): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'synod-bench-'))
  const brokers = await start(folder)
  try {
    const first = await firstRecordMs(brokers)
    const loads = new Map<string, Throughput>()
    for (const [column, settings] of Object.entries(columns)) {
      const topic = { name: `load-${loads.size}`, settings }
      loads.set(
        column,
        await throughput(brokers, folder, topic, {
          ...counts,
          warmUpRecords: counts['warm-up'],
          compression,
        }),
      )
    }
    const pause = await pauseMs(brokers, folder)
    for (const [column, load] of loads)
      (results[column] ??= []).push({ ...load, firstRecordMs: first, pauseMs: pause })
  } finally {
    await brokers.stop()
    rmSync(folder, { recursive: true, force: true })
  }
}

function shown(values: readonly number[], digits: number): string {
  const text = (value: number) =>
    value.toLocaleString('en', { minimumFractionDigits: digits, maximumFractionDigits: digits })
  const { median, least, most } = spreadOf(values)
  return `${text(median)} (${text(least)}–${text(most)})`
}

/** Medians with their range. The ratios are computed per round. */
function report(): string {
  const columns = Object.keys(results)
  const others = columns.filter((column) => column !== 'Synod')
  const table = (titles: readonly string[], cells: (figure: keyof Figures) => readonly string[]) =>
    aligned([
      ['', ...titles],
      ...Object.entries(ROWS).map(([figure, title]) => [title, ...cells(figure as keyof Figures)]),
    ]).join('\n')
  const absolute = table(columns, (figure) =>
    columns.map((column) =>
      shown(
        results[column]!.map((round) => round[figure]),
        0,
      ),
    ),
  )
  const relative = table(
    others.map((other) => `Synod / ${other}`),
    (figure) =>
      others.map((other) =>
        shown(
          results['Synod']!.map((round, at) => round[figure] / results[other]![at]![figure]),
          2,
        ),
      ),
  )
  return others.length === 0 ? absolute : `${absolute}\n\n${relative}`
}

// Exit normally on a signal, so that the exit handlers stop all child processes.
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130))
for (let round = 1; round <= counts.rounds; round++) {
  console.log(`Round ${round} of ${counts.rounds}`)
  const systems = switches['no-kafka'] ? [SYNOD] : [SYNOD, KAFKA]
  for (const system of round % 2 === 1 ? systems : systems.toReversed()) await measure(system)
}
console.log(`\n${report()}`)
await saveResult(switches.zstd ? 'kafka-zstd.json' : 'kafka.json', { options: counts, results })
