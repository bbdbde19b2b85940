import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** A script exits with this code if a tool is missing and cannot be installed. */
const TOOL_MISSING_EXIT_CODE = 69

/** The source folder, which holds the configurations and scripts. */
export const OUTSIDE = fileURLToPath(new URL('../../../../test/stress/outside', import.meta.url))
const CACHE = join(OUTSIDE, '.cache')

export interface CheckOutcome {
  /** Missing: the machine lacks what the check needs. Skipped: the same, for a program that only a person can install. */
  readonly kind: 'passed' | 'failed' | 'missing' | 'skipped'
  readonly sentence: string
}

/** Ends a check that cannot be run here, with what to install. */
export class ToolMissing extends Error {}

/** Returns the bin folder of a Python environment with these requirements, creating it if needed. */
export function pythonEnvironment(name: string, requirements: string): string {
  const folder = join(CACHE, name)
  runScript('python.sh', requirements, folder)
  return join(folder, 'bin')
}

/** The folder with the npm packages that a source folder pins, after installing them if needed. */
export function nodePackages(sources: string): string {
  const folder = join(CACHE, sources)
  runScript('packages.sh', join(OUTSIDE, sources), folder)
  return folder
}

/** Loads one of the npm packages in `packages`. */
export function nodePackage(name: string): unknown {
  return createRequire(join(nodePackages('packages'), 'package.json'))(name)
}

/** The path of a Go program, after building it if needed. */
export function goProgram(name: string, versionedPackage: string): string {
  const program = join(CACHE, name, name)
  runScript('go.sh', versionedPackage, program)
  return program
}

/** The folder that the script `install.sh` of a source folder fills. A script that can fill several gets `args` too. */
export function installedFolder(
  sources: string,
  { name = sources.replaceAll('/', '-'), args = [] as readonly string[] } = {},
): string {
  const folder = join(CACHE, name)
  runScript(join(sources, 'install.sh'), folder, ...args)
  return folder
}

/** Does nothing if Chromium is there. */
export function installChromium(): void {
  runScript('chromium.sh')
}

/** The path of a program from Debian or conda-forge. */
export function installedProgram(name: string): string {
  return runScript('program.sh', name, join(CACHE, name))
}

/** The path of testssl.sh. */
export function testsslProgram(): string {
  return runScript('testssl.sh')
}

/** Returns the script's output. */
function runScript(name: string, ...args: readonly string[]): string {
  const { status, stdout } = spawnSync('sh', [join(OUTSIDE, name), ...args], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  if (status === TOOL_MISSING_EXIT_CODE) throw new ToolMissing(stdout.trim())
  if (status !== 0) throw new Error(`${name} ${args.join(' ')} ended with ${status}.`)
  return stdout.trim()
}

/** Runs a program and forwards its output line by line. It never outlives this process. */
export async function run(
  program: string,
  args: readonly string[],
  options: { readonly cwd: string; readonly onText: (text: string) => void },
): Promise<number> {
  const child = spawn(program, args, { cwd: options.cwd, stdio: ['ignore', 'pipe', 'pipe'] })
  const onExit = (): void => void child.kill('SIGKILL')
  process.once('exit', onExit)
  child.stdout.setEncoding('utf8').on('data', options.onText)
  child.stderr.setEncoding('utf8').on('data', options.onText)
  const [code] = (await once(child, 'close')) as [number | null]
  process.off('exit', onExit)
  return code ?? 1
}
