import { spawnSync } from 'node:child_process'
import {
  closeSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { delimiter, join, resolve } from 'node:path'

export const NO_TOOLS = `The TLA+ tools were not found, so nothing was checked.
Install Java 11 or later, and download tla2tools.jar from https://github.com/tlaplus/tlaplus/releases. Then run
  TLA2TOOLS_JAR=/path/to/tla2tools.jar npm run spec
A command named tlc on the PATH works too.`

/** One run of TLC. */
export interface Job {
  /** Names the folder that keeps the run's files, so that they can be opened in other TLA+ tools. */
  readonly name: string
  readonly module: 'Model' | 'Trace'
  readonly constants: Readonly<Record<string, unknown>>
  /** The rest of TLC's configuration file. */
  readonly settings: readonly string[]
}

export interface Report {
  readonly output: string
  readonly outputPath: string
  /** Whether TLC has visited every state and found no error. */
  readonly isComplete: boolean
  readonly stateCount: number
  readonly seconds: number
}

export type Tlc = (job: Job) => Report

/** Returns the TLC that `TLA2TOOLS_JAR` names, or else the one on the PATH. Undefined if there is none. */
export function findTlc(): Tlc | undefined {
  const { TLA2TOOLS_JAR: jar = '', PATH = '' } = process.env
  const onPath = (name: string) =>
    PATH.split(delimiter).some((folder) =>
      ['', '.exe'].some((ending) => existsSync(join(folder, name + ending))),
    )
  if (jar === '') return onPath('tlc') ? (job) => run(['tlc'], job) : undefined
  if (!existsSync(jar) || !onPath('java')) return undefined
  return (job) => run(['java', '-XX:+UseSerialGC', '-cp', resolve(jar), 'tlc2.TLC'], job)
}

function run([program = '', ...options]: readonly string[], job: Job): Report {
  const folder = join('dist/spec/runs', job.name)
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  for (const name of readdirSync('spec'))
    if (name.endsWith('.tla')) copyFileSync(join('spec', name), join(folder, name))
  const constants = Object.entries(job.constants)
  // TLC evaluates the definition that replaces a constant at each use, but any other definition only once.
  const definitions = constants.map(
    ([name, value]) => `Given${name} == ${toTla(value)}\nThe${name} == Given${name}`,
  )
  const overrides = constants.map(([name]) => `CONSTANT ${name} <- The${name}`)
  writeFileSync(
    join(folder, 'Run.tla'),
    ['---- MODULE Run ----', `EXTENDS ${job.module}`, ...definitions, '====\n'].join('\n'),
  )
  writeFileSync(join(folder, 'Run.cfg'), `${[...overrides, ...job.settings].join('\n')}\n`)
  const outputPath = join(folder, 'output.txt')
  const file = openSync(outputPath, 'w')
  const startMs = performance.now()
  // The modules keep notes in TLC's registers, which each worker has for itself. A bounded run may end in any state.
  const flags = ['-workers', '1', '-deadlock', '-cleanup', 'Run']
  const { error } = spawnSync(program, [...options, ...flags], { cwd: folder, stdio: ['ignore', file, file] })
  closeSync(file)
  if (error !== undefined) throw error
  const output = readFileSync(outputPath, 'utf8')
  return {
    output,
    outputPath,
    isComplete: output.includes('No error has been found'),
    stateCount: Number(/^\d+ states generated, (\d+) distinct/m.exec(output)?.[1] ?? 0),
    seconds: Math.round((performance.now() - startMs) / 1_000),
  }
}

/** An array becomes a sequence, a Set a set, and an object a record. */
function toTla(value: unknown): string {
  if (value instanceof Set) return `{${[...value].map(toTla).join(', ')}}`
  if (Array.isArray(value)) return `<<${value.map(toTla).join(value.length > 20 ? ',\n' : ', ')}>>`
  if (typeof value !== 'object' || value === null) return JSON.stringify(value)
  return `[${Object.entries(value)
    .map(([name, field]) => `${name} |-> ${toTla(field)}`)
    .join(', ')}]`
}
