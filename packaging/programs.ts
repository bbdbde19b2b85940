import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'

/** A failure whose message says everything. It is printed without a stack trace. */
export class PackagingError extends Error {}

/** Runs a program to its end and returns its standard output. */
export function runProgram(program: string, args: readonly string[], cwd = '.'): string {
  const { error, status, stdout, stderr } = spawnSync(program, args, { cwd, encoding: 'utf8' })
  if (error !== undefined)
    throw new PackagingError(`This step needs ${program} on the PATH (${error.message}).`)
  if (status !== 0)
    throw new PackagingError(`'${program} ${args.join(' ')}' failed:\n${(stderr + stdout).trim()}`)
  return stdout.trim()
}

/** Runs a command's main function, and turns a PackagingError into a message and exit code 1. */
export function runCommand(main: () => void): void {
  try {
    main()
  } catch (error) {
    const isUsage =
      error instanceof Error && 'code' in error && String(error.code).startsWith('ERR_PARSE_ARGS')
    if (!(error instanceof PackagingError) && !isUsage) throw error
    process.stderr.write(`${error.message}\n`)
    process.exitCode = 1
  }
}

export interface PinnedPackage {
  readonly name: string
  readonly version: string
  /** As in a lockfile: `sha512-…`. */
  readonly integrity: string
}

/** Downloads an npm package of any platform, and unpacks these of its files into the folder. */
export function fetchNpmFiles(pinned: PinnedPackage, files: readonly string[], folder: string): void {
  const spec = `${pinned.name}@${pinned.version}`
  mkdirSync(folder, { recursive: true })
  const tarball = join(
    folder,
    runProgram('npm', ['pack', '--prefer-offline', '--loglevel=error', spec], folder).trim(),
  )
  if (`sha512-${createHash('sha512').update(readFileSync(tarball)).digest('base64')}` !== pinned.integrity)
    throw new PackagingError(`${spec} does not have the pinned hash.`)
  const members = files.map((file) => `package/${file}`)
  runProgram('tar', ['-xzf', tarball, '-C', folder, '--strip-components=1', ...members])
  rmSync(tarball)
}
