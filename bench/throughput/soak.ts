// What does the steady state cost, and does a broker stay as fast as a fresh one? One cluster works under a mixed load with retention and
// groups. At intervals, it and a cluster that only rests in between take the same two workloads, so that a change in the machine's speed
// affects both. With --against, the two checkouts take the mixed load in turn instead, each for that many minutes.
// Usage: npm run bench -- soak [--minutes 60] [--interval 5] [--rate 1000] [--against CHECKOUT]
import { join, resolve } from 'node:path'
import { Bodies } from '../compare/bodies.ts'
import type { System } from '../compare/system.ts'
import { startSynod } from '../compare/systems/synod.ts'
import { aligned, spreadText } from '../compare/table.ts'
import { benchOptions } from '../support/options.ts'
import { folderUntilExit, saveResult } from '../support/run.ts'
import { warmUp } from '../support/warm-up.ts'
import { MixedLoad } from './mixed-load.ts'

const PROBES = { W1: { inFlight: 64 }, W4: { inFlight: 1 } }
const PROBE = { records: 1, bytes: 1_024, seconds: 1 }
const PROBE_ROUNDS = 5
/** At the default rate, retention has begun by then. */
const WARM_UP_SECONDS = 120
const COMPARED = ['CPU µs per record', 'p50 ms', 'p99 ms', 'written per byte', 'MiB', 'disk MiB']

const { counts, paths } = benchOptions({ minutes: 60, interval: 5, rate: 1_000 }, [], ['against'])
const minutes = Array.from(
  { length: counts.minutes / counts.interval },
  (_, at) => (at + 1) * counts.interval,
)
const rows: string[][] = []

function printRow(cells: Record<string, number | string>): void {
  const textOf = (cell: number | string) =>
    typeof cell === 'string' ? cell : cell.toLocaleString('en', { maximumFractionDigits: cell < 20 ? 1 : 0 })
  if (rows.length === 0) rows.push(Object.keys(cells))
  rows.push(Object.values(cells).map(textOf))
  console.log(
    aligned(rows)
      .slice(rows.length === 2 ? 0 : -1)
      .join('\n'),
  )
}

async function rateOf(system: System, inFlight: number, seconds = PROBE.seconds): Promise<number> {
  const result = await system.load({ ...PROBE, inFlight, seconds })
  return result.ok / result.seconds
}

async function compareWithRested(load: MixedLoad, worked: System, rested: System): Promise<void> {
  for (const system of [worked, rested])
    for (const { inFlight } of Object.values(PROBES))
      await warmUp(system.name, () => rateOf(system, inFlight, 3))
  for (const minute of minutes) {
    const row: Record<string, number | string> = {
      minute,
      ...(await load.measure(counts.rate, 60 * counts.interval)),
    }
    for (const [name, { inFlight }] of Object.entries(PROBES)) {
      const ratios: number[] = []
      while (ratios.length < PROBE_ROUNDS)
        ratios.push((await rateOf(worked, inFlight)) / (await rateOf(rested, inFlight)))
      row[`${name}, of rested`] = spreadText(ratios, 2)
    }
    printRow(row)
  }
}

async function compareCheckouts(own: MixedLoad, other: MixedLoad): Promise<void> {
  const turn = async (load: MixedLoad, minute: number) => {
    const figures = await load.measure(counts.rate, 60 * counts.interval)
    printRow({ checkout: load === own ? 'this' : 'other', minute, ...figures })
    return figures
  }
  await other.start()
  for (const load of [own, other]) await load.measure(counts.rate, WARM_UP_SECONDS)
  const rounds = []
  for (const minute of minutes) rounds.push([await turn(own, minute), await turn(other, minute)] as const)
  await other.stop()
  for (const name of COMPARED) {
    const ratios = rounds.map(([ours, theirs]) => ours[name]! / theirs[name]!)
    console.log(`${name}, this / other: ${spreadText(ratios, 2)}`)
  }
}

async function main(folder: string): Promise<void> {
  const bodies = new Bodies(folder)
  const [ownFolder, otherFolder] = [join(folder, 'own'), join(folder, 'other')]
  const own = await startSynod(ownFolder, bodies)
  const other = await startSynod(
    otherFolder,
    bodies,
    paths.against && resolve(paths.against, 'dist/synod/main.js'),
  )
  const startLineCount = own.lines.length
  // An election or a warning can explain a bad row, or the error that has ended the run.
  process.once('exit', () => own.lines.slice(startLineCount).forEach((line) => console.log(line)))
  const load = new MixedLoad(own, ownFolder)
  await load.start()
  if (paths.against === undefined) await compareWithRested(load, own, other)
  else await compareCheckouts(load, new MixedLoad(other, otherFolder))
  await load.stop()
  await Promise.all([own.stop(), other.stop()])
  await saveResult('soak.json', rows)
}

await main(folderUntilExit())
