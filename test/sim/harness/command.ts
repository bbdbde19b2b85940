import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { parseArgs } from 'node:util'
import { NO_MUTANT, type SharedMutant } from './mutant.ts'
import type { RunOptions, RunResult } from './runner.ts'

interface SeedArguments {
  readonly first: number
  readonly count: number
  readonly mutant: SharedMutant
  readonly isTraced: boolean
  readonly processCount: number
  /** The file that the run is recorded in. */
  readonly recordPath: string | undefined
}

/** Runs one seed. The summary line shows the mean of each statistic. */
type Simulate = (
  seed: number,
  options: RunOptions<SharedMutant>,
) => Promise<
  RunResult & {
    readonly statistics: Record<string, number>
    readonly recording?: { save(path: string): void } | undefined
  }
>

/** The command line of a simulator. Prints a line for each failing seed and a summary, and returns the exit code. */
export async function runCommand(
  usage: string,
  simulate: Simulate,
  mutants: readonly SharedMutant[],
): Promise<number> {
  const given = seedArguments(usage, mutants)
  if (given.processCount > 1) return inProcesses(given)
  const { first, count, recordPath } = given
  const options = { ...given, isRecorded: recordPath !== undefined }
  const sums = new Map<string, number>()
  let failedCount = 0
  for (let seed = first; seed < first + count; seed++) {
    const startMs = performance.now()
    const { violation, lines, eventCount, statistics, recording } = await simulate(seed, options)
    if (recordPath !== undefined) {
      if (recording === undefined) throw new Error('Only the core simulator can record a run.')
      recording.save(recordPath)
    }
    for (const [name, value] of Object.entries({
      ms: performance.now() - startMs,
      events: eventCount,
      ...statistics,
    }))
      sums.set(name, (sums.get(name) ?? 0) + value)
    for (const line of lines) console.log(line)
    if (violation === undefined) continue
    failedCount++
    console.log(`seed ${seed}  ${violation.rule === 'exception' ? violation.stack : violation.message}`)
  }
  const means = [...sums].map(([name, sum]) => `${(sum / count).toFixed(1)} ${name}`)
  console.log(`${count} seeds, ${failedCount} failed; each: ${means.join(', ')}`)
  return failedCount > 0 ? 1 : 0
}

/** Parses the arguments. If they are invalid, prints the usage and exits. */
function seedArguments(usage: string, mutants: readonly SharedMutant[]): SeedArguments {
  try {
    const { values, positionals } = parseArgs({
      allowPositionals: true,
      options: {
        trace: { type: 'boolean', default: false },
        mutant: { type: 'string', default: NO_MUTANT.name },
        record: { type: 'string' },
        processes: { type: 'string', default: '1' },
      },
    })
    const [first, count = 1] = positionals.map(Number)
    const processCount = Number(values.processes)
    const mutant = [NO_MUTANT, ...mutants].find(({ name }) => name === values.mutant)
    const areWhole = [first, count, processCount].every((each) => Number.isSafeInteger(each))
    const fit =
      values.record === undefined ? count >= 1 && processCount >= 1 : count === 1 && processCount === 1
    if (first !== undefined && areWhole && fit && mutant !== undefined)
      return { first, count, mutant, isTraced: values.trace, processCount, recordPath: values.record }
  } catch {
    // An unknown option. The usage is printed below.
  }
  const names = mutants.map(({ name, about }) => `\n  ${name.padEnd(36)} ${about}`).join('')
  console.error(
    `${usage} -- SEED [COUNT [--processes N] | --record FILE] [--trace] [--mutant NAME]\nmutants: ${names}`,
  )
  process.exit(2)
}

/** GC threads compete with the other processes for cores. A larger young generation saves about 8 % of the time. */
const YOUNG_GENERATION = ['--min-semi-space-size=64', '--max-semi-space-size=64']

/** Splits the seeds among child processes. Returns a nonzero exit code if any of them fails. */
async function inProcesses({ first, count, mutant, isTraced, processCount }: SeedArguments): Promise<number> {
  const codes: number[] = []
  const ends: Promise<void>[] = []
  for (let index = 0; index < Math.min(processCount, count); index++) {
    const from = first + Math.floor((count * index) / processCount)
    const to = first + Math.floor((count * (index + 1)) / processCount)
    const options = ['--mutant', mutant.name, ...(isTraced ? ['--trace'] : [])]
    const seeds = [String(from), String(to - from), ...options]
    const child = spawn(process.execPath, [...YOUNG_GENERATION, process.argv[1]!, ...seeds], {
      stdio: 'inherit',
    })
    ends.push(once(child, 'exit').then(([code]) => void codes.push((code as number | null) ?? 1)))
  }
  await Promise.all(ends)
  return Math.max(...codes)
}
