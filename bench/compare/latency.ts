// Latency against throughput for Synod and NATS, as the OpenMessaging Benchmark draws it: single records of 1 KiB at fixed rates.
// Usage: npm run bench -- latency [--rounds 3] [--seconds 4] [--cloud]
import { enterCloud } from '../support/cloud.ts'
import { benchOptions } from '../support/options.ts'
import { folderUntilExit, saveResult } from '../support/run.ts'
import { warmUp } from '../support/warm-up.ts'
import { Bodies } from './bodies.ts'
import { PERCENTILES, type Curves } from './latency-chart.ts'
import type { System } from './system.ts'
import { startNats } from './systems/nats.ts'
import { startSynod } from './systems/synod.ts'
import { aligned, spreadOf } from './table.ts'

const RATES = [250, 1_000, 2_000, 4_000, 6_000, 8_000, 12_000, 16_000, 24_000, 32_000]
/** A system with a higher median is building up a backlog, and gets no higher rate. */
const SATURATED_MS = 100

const { counts, switches } = benchOptions({ rounds: 3, seconds: 4 }, ['cloud'])
const work = { inFlight: 1_024, records: 1, bytes: 1_024, seconds: counts.seconds }

async function measure(systems: readonly System[]): Promise<Curves> {
  for (const { name, load } of systems)
    await warmUp(name, () => load({ ...work, inFlight: 64 }).then(({ ok, seconds }) => ok / seconds))
  const curves: Curves = Object.fromEntries(systems.map(({ name }) => [name, []]))
  let keepingUp = systems
  for (const rate of RATES) {
    for (const { name } of keepingUp) curves[name]!.push({ rate, rounds: [] })
    const roundsOf = ({ name }: System) => curves[name]!.at(-1)!.rounds
    for (let round = 0; round < counts.rounds; round++)
      for (const system of round % 2 === 0 ? keepingUp : keepingUp.toReversed())
        roundsOf(system).push(await system.atRate!(work, rate))
    keepingUp = keepingUp.filter(
      (system) => spreadOf(roundsOf(system).map(({ p50Ms }) => p50Ms)).median < SATURATED_MS,
    )
  }
  return curves
}

function report(curves: Curves): string[] {
  const rows = Object.entries(curves).flatMap(([name, points]) =>
    points.map(({ rate, rounds }) => [
      name,
      rate.toLocaleString('en'),
      ...Object.values(PERCENTILES).map((field) => {
        const { median, least, most } = spreadOf(rounds.map((round) => round[field]))
        return `${median.toFixed(1)} (${least.toFixed(1)}–${most.toFixed(1)})`
      }),
      String(rounds.reduce((sum, { failed }) => sum + failed, 0)),
    ]),
  )
  return aligned([
    ['', 'records/s', ...Object.keys(PERCENTILES).map((name) => `${name} ms`), 'failed'],
    ...rows,
  ])
}

if (switches.cloud) await enterCloud()
const folder = folderUntilExit()
const bodies = new Bodies(folder)
const nats = await startNats(folder, bodies)
if (nats === undefined) throw new Error('NATS and the load generator are missing: sh bench/peers/install.sh')
const systems = [await startSynod(folder, bodies), nats]
try {
  const curves = await measure(systems)
  console.log(report(curves).join('\n'))
  await saveResult(switches.cloud ? 'latency-cloud.json' : 'latency.json', curves)
} finally {
  for (const system of systems) await system.stop()
}
