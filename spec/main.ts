// Checks the specification with TLC. README.md explains the arguments.
import { existsSync } from 'node:fs'
import { MUTANTS } from '../test/sim/core/mutants/mutants.ts'
import { explore, stepsOf } from './explore.ts'
import { MODELS, type Bounds, type Model } from './models.ts'
import { PLANTED, SWITCHES } from './mutants.ts'
import { findTlc, NO_TOOLS, type Tlc } from './tlc.ts'
import {
  isFailedAssertion,
  readRun,
  recordMutant,
  recordSeed,
  validate,
  type RecordedRun,
  type Rejection,
} from './traces.ts'

const EVERYTHING = ['models', 'mutants', '1-100', 'planted']
const SEEDS = /^(\d+)(?:-(\d+))?$/
const USAGE = `npm run spec [-- WHAT ...]
  models, or some of: ${MODELS.map(({ name }) => name).join(' ')}
  mutants, or some of: ${Object.keys(SWITCHES).join(' ')}
  SEED or FIRST-LAST   records these seeds of the simulator, and validates their traces
  FILE                 validates the trace that "npm run sim -- SEED --record FILE" wrote
  planted              records the simulator's mutants, whose traces must be rejected; planted:NAME for one
Without an argument: ${EVERYTHING.join(' ')}`

let failureCount = 0

function print(isOk: boolean, name: string, result: string, ...details: string[]): void {
  if (!isOk) failureCount++
  console.log(`${isOk ? 'ok    ' : 'FAILED'}  ${name.padEnd(34)}${result}`)
  for (const detail of details) console.log(`${' '.repeat(10)}${detail}`)
}

function describeBounds(bounds: Bounds): string {
  const text = (value: unknown): string =>
    Array.isArray(value) ? `[${value.map(text).join(', ')}]` : String(value)
  return Object.entries(bounds)
    .map(([name, value]): string => `${name} ${text(value)}`)
    .join('; ')
}

function checkModel(tlc: Tlc, { name, bounds, landmarks }: Model): void {
  const { output, outputPath, isComplete, stateCount, seconds } = explore(tlc, name, bounds, { landmarks })
  const missed = landmarks.filter((landmark) => !output.includes(`"${landmark}"`))
  const details = isComplete
    ? landmarks.map((landmark) => `${missed.includes(landmark) ? 'NEVER REACHED' : 'reached'}: ${landmark}`)
    : [/^Error: (.*)/m.exec(output)?.[1] ?? 'TLC did not finish.', stepsOf(output).join(', '), outputPath]
  const result = `${stateCount.toLocaleString('en')} states, ${seconds} s`
  print(isComplete && missed.length === 0, name, result, describeBounds(bounds), ...details)
}

function findCounterexample(tlc: Tlc, name: string): void {
  const { violates, bounds } = SWITCHES[name]!
  const mutant = name in SWITCHES ? name : 'none'
  const { output, outputPath } = explore(tlc, name, bounds, { mutant, properties: [violates] })
  const steps = stepsOf(output)
  if (/^Error: (Invariant|Action property) .* is violated/m.test(output))
    print(true, name, `violates ${violates} at step ${steps.length}`, steps.join(', '))
  else print(false, name, `no counterexample to ${violates}`, outputPath)
}

function describeRejection({ event, detail }: Rejection): string[] {
  if (event === undefined) return [`The trace violates ${detail}.`]
  return [`No step explains: ${JSON.stringify(event)}`, `Before it, the replica is: ${detail}`]
}

function checkRuns(tlc: Tlc, runs: readonly RecordedRun[]): void {
  const rejections = validate(tlc, runs)
  for (const [{ name }, rejection] of rejections)
    print(false, name, 'rejected', ...describeRejection(rejection))
  const explained = runs.filter((run) => !rejections.has(run))
  if (explained.length === 0) return
  const counts = new Map<string, number>()
  const events = explained.flatMap((run) => run.events)
  for (const event of events) {
    const step = event.step === 'Start' ? kindOfStart(event) : event.step
    counts.set(step, (counts.get(step) ?? 0) + 1)
  }
  const name = explained.length === 1 ? explained[0]!.name : `${explained.length} runs`
  const steps = [...counts].map(([step, count]) => `${step} ${count}`).join(', ')
  print(true, name, `${events.length.toLocaleString('en')} events explained`, steps)
}

/** Tells the rare starts apart, so that the counts show what the seeds have covered. */
function kindOfStart({ store, tail, damaged, state }: RecordedRun['events'][number]): string {
  if ((store as number) > 10) return 'Start on a replacement store'
  if (tail !== undefined) return 'Start after lost writes'
  if ((damaged as number[]).length > 0) return 'Start with damage'
  return (state as { minConfiguration: number }).minConfiguration > 0
    ? 'Start of a recreated replica'
    : 'Start'
}

function checkPlanted(tlc: Tlc, runs: readonly RecordedRun[]): void {
  const rejections = validate(tlc, runs)
  for (const run of runs) {
    const rejection = rejections.get(run)
    if (rejection === undefined || isFailedAssertion(rejection.event)) print(false, run.name, 'not rejected')
    else print(true, run.name, 'rejected', describeRejection(rejection)[0]!)
  }
}

function expand(word: string): string[] {
  if (word === 'models') return MODELS.map(({ name }) => name)
  if (word === 'mutants') return Object.keys(SWITCHES)
  if (word === 'planted') return PLANTED.map((name) => `planted:${name}`)
  const [, first, last = first] = SEEDS.exec(word) ?? []
  if (first === undefined || Number(last) < Number(first)) return [word]
  return Array.from({ length: Number(last) - Number(first) + 1 }, (_, index) => String(Number(first) + index))
}

async function main(words: readonly string[]): Promise<number> {
  const names = new Set(words.flatMap(expand))
  const models = MODELS.filter(({ name }) => names.delete(name))
  const switches = Object.keys(SWITCHES).filter((name) => names.delete(name))
  const planted = MUTANTS.filter(({ name }) => names.delete(`planted:${name}`))
  const seeds = [...names].filter((name) => /^\d+$/.test(name) && names.delete(name)).map(Number)
  const unknown = [...names].find((name) => !existsSync(name))
  const tlc = findTlc()
  if (unknown !== undefined || tlc === undefined) {
    console.error(
      unknown === undefined ? NO_TOOLS : `There is no model, mutant or file "${unknown}".\n${USAGE}`,
    )
    return 2
  }
  if (models.length > 0) console.log('\nModels: all invariants must hold in every state')
  for (const model of models) checkModel(tlc, model)
  if (switches.length > 0) console.log('\nMutants: each must have a counterexample')
  for (const name of switches) findCounterexample(tlc, name)
  if (seeds.length + names.size > 0)
    console.log('\nTraces of the code: the specification must explain every event')
  const runs = [...names].map(readRun)
  for (const seed of seeds) runs.push(await recordSeed(seed))
  checkRuns(tlc, runs)
  if (planted.length > 0) console.log('\nTraces of mutants, with the oracles off: each must be rejected')
  const plantedRuns: RecordedRun[] = []
  for (const mutant of planted) plantedRuns.push(await recordMutant(mutant))
  checkPlanted(tlc, plantedRuns)
  return failureCount > 0 ? 1 : 0
}

process.exitCode = await main(process.argv.length > 2 ? process.argv.slice(2) : EVERYTHING)
