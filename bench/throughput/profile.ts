import { MAIN_IN_MODULES } from '../../test/support/dev-cluster.ts'
import { Bodies } from '../compare/bodies.ts'
import { startSynod } from '../compare/systems/synod.ts'
import { Inspector } from '../support/inspector.ts'
import { benchOptions } from '../support/options.ts'
import { cpuSeconds } from '../support/processes.ts'
import { folderUntilExit, saveResult } from '../support/run.ts'

/**
 * Profiles the leader's main thread under W1. Prints CPU time by folder and function, and writes
 * `bench/results/leader.cpuprofile` for the browser's developer tools or https://www.speedscope.app.
 * `npm run bench -- profile [--seconds 5 --records 1 --in-flight 64 --partitions 1 --warm-up 3 --jobs]`
 * With `--jobs`, the load is that of a queue, and the profile is that of the busiest broker.
 */
const SAMPLE_US = 500
const SHOWN_MAX = 30

interface Profile {
  readonly nodes: readonly { id: number; callFrame: CallFrame; children?: readonly number[] }[]
  readonly samples: readonly number[]
  readonly timeDeltas: readonly number[]
}

interface CallFrame {
  readonly functionName: string
  readonly url: string
  readonly lineNumber: number
}

async function main(): Promise<void> {
  const { counts, switches } = benchOptions(
    { seconds: 5, records: 1, 'in-flight': 64, partitions: 1, 'warm-up': 3 },
    ['jobs'],
  )
  const { seconds, records, 'in-flight': inFlight, partitions } = counts
  const folder = folderUntilExit()
  Inspector.allow(folder)
  const synod = await startSynod(folder, new Bodies(folder), MAIN_IN_MODULES)
  try {
    const topic = await synod.on(partitions)
    const load = (forSeconds: number) => {
      const work = { inFlight, records, bytes: 1024, seconds: forSeconds }
      return switches.jobs ? synod.jobs!(work) : topic.load(work)
    }
    const before = synod.pids.map((pid) => cpuSeconds([pid]))
    await load(counts['warm-up'])
    const used = synod.pids.map((pid, index) => cpuSeconds([pid]) - before[index]!)
    const leader = synod.pids[used.indexOf(Math.max(...used))]!
    const inspector = await Inspector.open(folder, leader)
    await inspector.ask('Profiler.enable')
    await inspector.ask('Profiler.setSamplingInterval', { interval: SAMPLE_US })
    await inspector.ask('Profiler.start')
    const { ok } = await load(seconds)
    const { profile } = (await inspector.ask('Profiler.stop')) as { profile: Profile }
    inspector.close()
    await saveResult('leader.cpuprofile', profile)
    report(profile, ok * records)
  } finally {
    await synod.stop()
  }
}

/** Prints microseconds per record. Each sample is attributed to its innermost frame in `src`, if it has one. */
function report({ nodes, samples, timeDeltas }: Profile, records: number): void {
  const frames = new Map(nodes.map(({ id, callFrame }) => [id, callFrame]))
  const callers = new Map(nodes.flatMap(({ id, children }) => (children ?? []).map((child) => [child, id])))
  const byPart = new Map<string, number>()
  const byFunction = new Map<string, number>()
  let busy = 0
  samples.forEach((id, index) => {
    const { functionName } = frames.get(id)!
    if (functionName === '(idle)') return
    const took = timeDeltas[index]!
    busy += took
    let location = functionName.startsWith('(') ? functionName : `node: ${functionName}`
    for (let at: number | undefined = id; at !== undefined; at = callers.get(at)) {
      const { url, functionName: name, lineNumber } = frames.get(at)!
      const file = url.split('/dist/src/')[1]
      if (file === undefined) continue
      location = `${file} ${name}:${lineNumber}`
      break
    }
    byFunction.set(location, (byFunction.get(location) ?? 0) + took)
    const part = /^(?:node:|\()/.test(location) ? location.split(' ')[0]! : location.split('/')[0]!
    byPart.set(part, (byPart.get(part) ?? 0) + took)
  })
  const print = (title: string, times: ReadonlyMap<string, number>) => {
    console.log(`\n${title}`)
    for (const [name, took] of [...times].sort((one, other) => other[1] - one[1]).slice(0, SHOWN_MAX))
      console.log(`${(took / records).toFixed(2).padStart(8)}  ${name}`)
  }
  console.log(
    `${records} records; the leader's main thread was busy for ${(busy / records).toFixed(1)} µs per record.`,
  )
  print('µs per record, by folder', byPart)
  print('µs per record, by function (including its calls into Node and LevelDB)', byFunction)
}

await main()
