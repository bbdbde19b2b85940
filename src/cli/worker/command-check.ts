import {
  accessSync,
  closeSync,
  constants,
  existsSync,
  openSync,
  readSync,
  realpathSync,
  statSync,
} from 'node:fs'
import { delimiter, join } from 'node:path'
import { codeOf, messageOf } from '../../base/errors.ts'
import { sh } from '../../base/codec/shell-word.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import type { CommandExit } from './command-process.ts'

const SHELL_COMPLAINT = /: ([^\s:]+): (?:(?:command )?not found|Permission denied|No such file or directory)$/
const START_HINTS: Readonly<Record<string, string>> = {
  EMFILE: 'The worker has too many open files. Lower --concurrency, or raise ulimit -n.',
  ENFILE: 'The machine has too many open files.',
  EAGAIN: 'There are too many processes. Lower --concurrency, or raise the limit.',
  ENOMEM: 'There is not enough memory. Lower --concurrency.',
  E2BIG: "The worker's environment and the arguments are too large.",
  ETXTBSY: 'Another process is writing the file.',
}

/** Why the program cannot work on any record. Without this check, a typo would show only when the first record arrives. */
export function setupProblem(program: string): CommandError | undefined {
  const problem = (sentence: string, hint: string) => new CommandError(EXIT.usage, sentence, { hint })
  if (!hasWorkingFolder())
    return problem("The worker's folder was deleted.", 'Start the worker in a folder that exists.')
  const path = locate(program)
  if (path !== undefined) {
    const missing = interpretersOf(path).find((name) => locate(name) === undefined)
    if (missing === undefined) return undefined
    return problem(
      `The interpreter ${JSON.stringify(missing)} of '${program}' was not found.`,
      'Install it, or correct the first line of the file.',
    )
  }
  if (program.includes('/') && existsSync(program))
    return problem(`'${program}' is not an executable file.`, sh`If it is a script, run: chmod +x ${program}`)
  return problem(
    `The command '${program}' was not found.`,
    existsSync(program)
      ? `To run the file in this folder, write ./${program}`
      : "Check its name. For pipes and variables, use: -- sh -c '…'",
  )
}

/**
 * Explains why a shell could not start a program, as in `sh -c './send-mail "$KEY"'`. This error stops the worker, so it is returned only
 * if the program is named on the worker's command line. Otherwise a record that names a missing program could stop the worker.
 */
export function innerProblem(
  args: readonly string[],
  { code, stderr }: CommandExit,
): CommandError | undefined {
  const name = code === 126 || code === 127 ? SHELL_COMPLAINT.exec(stderr.trimEnd())?.[1] : undefined
  const isNamed = name !== undefined && args.some((arg) => arg.split(/[\s;|&()'"]/).includes(name))
  return isNamed ? setupProblem(name) : undefined
}

/** Explains an error of `spawn`. */
export function startProblem(program: string, cause: unknown): CommandError {
  const code = codeOf(cause)
  const hint = START_HINTS[code]
  return (
    (hint === undefined ? setupProblem(program) : undefined) ??
    new CommandError(EXIT.tryAgain, `Cannot start '${program}': ${code || messageOf(cause)}.`, {
      hint,
      cause,
    })
  )
}

function hasWorkingFolder(): boolean {
  try {
    // Ask the operating system, because `process.cwd` would answer from its cache.
    realpathSync.native('.')
    return true
  } catch (error) {
    return codeOf(error) !== 'ENOENT'
  }
}

function locate(program: string): string | undefined {
  const folders = program.includes('/') ? [''] : (process.env['PATH'] ?? '/usr/bin:/bin').split(delimiter)
  return folders.map((folder) => join(folder, program)).find(isExecutable)
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return statSync(path).isFile()
  } catch {
    return false
  }
}

/** The programs in a script's shebang line, such as `env` and `python3`. A missing `python3` would otherwise show only as an exit code. */
function interpretersOf(path: string): string[] {
  const head = Buffer.alloc(256)
  try {
    const fd = openSync(path, 'r')
    readSync(fd, head)
    closeSync(fd)
  } catch {
    // A program can be executable without being readable.
  }
  const [, first, second = ''] = /^#![ \t]*([^ \t\n\0]+)[ \t]*([^ \t\n\0]*)/.exec(head.toString()) ?? []
  if (first === undefined) return []
  return first.endsWith('/env') && /^\w[^=]*$/.test(second) ? [first, second] : [first]
}
