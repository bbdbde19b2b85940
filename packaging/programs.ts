import { spawnSync } from 'node:child_process'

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
