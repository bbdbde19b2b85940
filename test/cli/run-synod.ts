import { execFile } from 'node:child_process'
import { BARE_ENV, MAIN } from '../support/dev-cluster.ts'

export interface Run {
  readonly code: number
  readonly out: string
  readonly err: string
}

/** Runs the built command as a child process, without inherited broker settings. */
export function runSynod(args: readonly string[], env: Readonly<Record<string, string>> = {}): Promise<Run> {
  return new Promise((resolve) => {
    execFile(
      process.execPath,
      [MAIN, ...args],
      { env: { ...BARE_ENV, ...env }, maxBuffer: 16 * 1024 * 1024 },
      (error, out, err) => resolve({ code: error === null ? 0 : Number(error.code), out, err }),
    )
  })
}
