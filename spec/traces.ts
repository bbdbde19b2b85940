import { readFileSync } from 'node:fs'
import type { Mutant } from '../test/sim/core/mutants/mutant.ts'
import type { RecordedEvent, RecordedHeader } from '../test/sim/core/recording.ts'
import { runSeed } from '../test/sim/core/world.ts'
import type { Tlc } from './tlc.ts'

/** A recorded run of the core simulator. */
export interface RecordedRun {
  readonly name: string
  readonly header: RecordedHeader
  readonly events: readonly RecordedEvent[]
}

/** Where the specification stops following a run. */
export interface Rejection {
  /** The event that no step explains. Undefined if an invariant is violated instead. */
  readonly event: RecordedEvent | undefined
  /** The state of the event's replica in the specification, or the names of the violated invariants. */
  readonly detail: string
}

/** The simulator's own test finds every mutant within this many seeds. */
const SEEDS_MAX = 2_000
/** TLC reads all traces of a job into memory. */
const RUNS_PER_JOB = 200

/** The core itself has stopped the run. Rejecting that says nothing about the specification. */
export function isFailedAssertion(event: RecordedEvent | undefined): boolean {
  return event?.step === 'Throws'
}

export async function recordSeed(seed: number, mutant?: Mutant): Promise<RecordedRun> {
  const { recording } = await runSeed(seed, { isRecorded: true, ...(mutant && { mutant }) })
  return { name: mutant?.name ?? `seed ${seed}`, header: recording!.header, events: recording!.events }
}

/** Finds a seed that provokes the bug, and records it with all oracles off, so that only the specification judges. */
export async function recordMutant(mutant: Mutant): Promise<RecordedRun> {
  const provokes = async (seed: number): Promise<boolean> => {
    const { violation, recording } = await runSeed(seed, { mutant, isRecorded: true })
    // A store that refuses to open stops the run, before the trace can show the bug.
    if (violation === undefined || violation.message.includes('DamagedStoreError')) return false
    return !recording!.events.some(isFailedAssertion)
  }
  let seed = 1
  while (seed < SEEDS_MAX && !(await provokes(seed))) seed++
  const run = await recordSeed(seed, { ...mutant, ignored: { has: () => true } })
  return { ...run, name: `${mutant.name}, seed ${seed}` }
}

/** Reads a file that `npm run sim -- SEED --record FILE` wrote. */
export function readRun(path: string): RecordedRun {
  const [header, ...events] = readFileSync(path, 'utf8')
    .trimEnd()
    .split('\n')
    .map((line): unknown => JSON.parse(line))
  return { name: path, header: header as RecordedHeader, events: events as RecordedEvent[] }
}

/** Returns the runs that the specification rejects. Starting TLC is slow, so runs with the same voters share a job. */
export function validate(tlc: Tlc, runs: readonly RecordedRun[]): Map<RecordedRun, Rejection> {
  if (runs.length > RUNS_PER_JOB)
    return new Map([
      ...validate(tlc, runs.slice(0, RUNS_PER_JOB)),
      ...validate(tlc, runs.slice(RUNS_PER_JOB)),
    ])
  const rejections = new Map<RecordedRun, Rejection>()
  const upTo = (count: number) => new Set(Array.from({ length: count }, (_, index) => index + 1))
  for (const voterCount of new Set(runs.map(({ header }) => header.voterCount))) {
    const traces = runs.filter(({ header }) => header.voterCount === voterCount).flatMap(tracesOf)
    const { output, outputPath } = tlc({
      name: `traces-of-${voterCount}-voters`,
      module: 'Trace',
      constants: {
        Mutant: 'none',
        FirstVoters: upTo(voterCount),
        Brokers: upTo(Math.max(...traces.map(({ run }) => run.header.brokerCount))),
        InstantDisks: new Set(),
        Traces: traces.map(({ events }) => events.map(({ atMs: _atMs, group: _group, ...step }) => step)),
      },
      settings: ['CONSTANT SameChain <- SameLastValue', 'INIT TraceInit', 'NEXT TraceNext', 'VIEW TraceView'],
    })
    const verdicts = [...output.matchAll(/^"verdict (\d+) (.*)"$/gm)]
    if (verdicts.length !== traces.length)
      throw new Error(`TLC did not finish. Its output is in ${outputPath}.`)
    for (const [index, { run, events }] of traces.entries()) {
      const [, at, verdict = ''] = verdicts[index]!
      const detail = verdict.replaceAll('\\"', '').replaceAll(' |->', ':')
      if (detail === 'explained' || rejections.has(run)) continue
      rejections.set(run, { event: detail.startsWith('{') ? undefined : events[Number(at) - 1], detail })
    }
  }
  return rejections
}

/** Each group runs the protocol independently. */
function tracesOf(run: RecordedRun) {
  const groups = new Set(run.events.map(({ group }) => group))
  return [...groups].map((group) => ({ run, events: run.events.filter((event) => event.group === group) }))
}
