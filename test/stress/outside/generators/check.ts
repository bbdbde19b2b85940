// Each check generates a client from a broker's document as a stranger does, with no option but the input and the output.
// A small program then makes the first calls with that client.
import assert from 'node:assert/strict'
import { copyFileSync, mkdirSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { build } from 'esbuild'

import { withCluster } from '../cluster.ts'
import {
  installedFolder,
  nodePackages,
  OUTSIDE,
  pythonEnvironment,
  run,
  type CheckOutcome,
} from '../prepare.ts'

const HERE = join(OUTSIDE, 'generators')
const TSC = join(OUTSIDE, '../../../node_modules/.bin/tsc')
/** hey-api and orval need a newer Node than Synod does. */
const NEWER_NODE = ['npx', '--yes', 'node@22.24.0'] as const
/** The JVM's second compiler doubles the CPU time of a short run. */
const QUICK_JVM = '-XX:TieredStopAtLevel=1'

/** What each program prints. The amounts are read from `value`, so a record that has arrived as text fails. */
const EXPECTED = `created 1
changed 3600000
produced 0
scheduled auto-
lines 2
ingested {"end":true,"accepted":1}
put 4
got {"amount":5}
read 1 2 3 4 5
fetched 5
acknowledged 5
fetched 0
problem topic-not-found
`

type Command = readonly [program: string, ...args: string[]]
/** Generates and builds a client in an empty folder. Returns the command of its program, which takes a broker's URL. */
type Generator = (document: string, folder: string) => Promise<Command>

const GENERATORS: Readonly<Record<string, Generator>> = {
  async 'hey-api'(document, folder) {
    await output(folder, ...NEWER_NODE, npmProgram('openapi-ts'), '-i', document, '-o', './client')
    return typescriptProgram('hey-api', folder)
  },
  async orval(document, folder) {
    await output(folder, ...NEWER_NODE, npmProgram('orval'), '-i', document, '-o', './client.ts')
    return typescriptProgram('orval', folder)
  },
  async 'typescript-fetch'(document, folder) {
    await openapiGenerator('typescript-fetch', document, folder)
    return typescriptProgram('typescript-fetch', folder)
  },
  async python(document, folder) {
    const python = join(pythonEnvironment('generators-python', join(HERE, 'requirements.txt')), 'python')
    await openapiGenerator('python', document, folder)
    return [python, copy('first_calls.py', join(folder, 'first_calls.py'))]
  },
  async go(document, folder) {
    await openapiGenerator('go', document, folder)
    copy('first_calls.go', join(folder, 'first/main.go'))
    await output(folder, 'go', 'build', '-mod=mod', '-buildvcs=false', '-o', 'first-calls', './first')
    return [join(folder, 'first-calls')]
  },
  async java(document, folder) {
    await openapiGenerator('java', document, folder)
    await output(folder, 'mvn', '-q', '-B', 'compile', 'dependency:copy-dependencies')
    return ['java', QUICK_JVM, '-cp', 'target/classes:target/dependency/*', join(HERE, 'FirstCalls.java')]
  },
}

export const GENERATOR_CHECKS = Object.fromEntries(
  Object.keys(GENERATORS).map((name) => [`generator-${name}`, () => check(name)]),
)

function check(name: string): Promise<CheckOutcome> {
  // Below the installed packages, so that generated TypeScript can import them. The folder stays, for a look at the code.
  const folder = join(nodePackages('generators'), name)
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder)
  return withCluster(
    async (cluster) => {
      const url = cluster.urls[0]!
      const program = await GENERATORS[name]!(`${url}/openapi.yaml`, folder)
      assert.equal((await output(folder, ...program, url)).replace(/auto-\S+/, 'auto-'), EXPECTED)
      return { kind: 'passed', sentence: 'The generated client builds, and each of its calls works.' }
    },
    { brokers: 1 },
  )
}

function openapiGenerator(language: string, document: string, folder: string): Promise<string> {
  const jar = join(installedFolder('generators', { name: 'openapi-generator' }), 'openapi-generator-cli.jar')
  return output(folder, 'java', QUICK_JVM, '-jar', jar, 'generate', '-i', document, '-g', language, '-o', '.')
}

function npmProgram(name: string): string {
  return join(nodePackages('generators'), 'node_modules/.bin', name)
}

/** Checks the types of a program and its client, and bundles them. */
async function typescriptProgram(name: string, folder: string): Promise<Command> {
  const source = copy(`${name}.ts.in`, join(folder, 'first-calls.ts'))
  const options = ['--ignoreConfig', '--noEmit', '--strict', '--skipLibCheck', '--types', 'node']
  await output(folder, TSC, ...options, source)
  const outfile = join(folder, 'first-calls.mjs')
  await build({ entryPoints: [source], outfile, bundle: true, format: 'esm', packages: 'external' })
  return [process.execPath, outfile]
}

function copy(name: string, target: string): string {
  mkdirSync(dirname(target), { recursive: true })
  copyFileSync(join(HERE, name), target)
  return target
}

/** Runs a command, which must succeed. */
async function output(cwd: string, ...[program, ...args]: Command): Promise<string> {
  let text = ''
  const status = await run(program, args, { cwd, onText: (more) => (text += more) })
  assert.equal(status, 0, `${[program, ...args].join(' ')} ended with ${status}:\n${text.slice(-4_000)}`)
  return text
}
