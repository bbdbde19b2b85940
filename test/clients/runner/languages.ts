import { execFile } from 'node:child_process'
import { resolve } from 'node:path'

/** In the order in which they are run. Java comes last, because it takes longest to build. */
export const LANGUAGES = ['typescript', 'python', 'go', 'java'] as const

export type Language = (typeof LANGUAGES)[number]

/** The exit code of clients/toolchain.sh if a tool is missing that it cannot install. */
export const TOOLCHAIN_MISSING = 69

export function isLanguage(name: string): name is Language {
  return LANGUAGES.some((language) => language === name)
}

/** A script of a language, as clients/CONFORMANCE.md describes them. */
export function scriptOf(
  language: Language,
  script: 'conformance/prepare' | 'conformance/run' | 'check',
): string {
  return resolve('clients', language, `${script}.sh`)
}

/**
 * Runs a command to its end. Its output is collected, because several commands run at once. Its priority is low, so that a
 * compiler does not delay the cases, whose leases and tokens last only seconds. A still lower one would starve the tests among
 * the commands.
 */
export function execute(
  program: string,
  args: readonly string[],
  env = {},
): Promise<{ status: unknown; output: string }> {
  return new Promise((done) => {
    execFile(
      'nice',
      ['-n', '5', program, ...args],
      { env: { ...process.env, ...env }, maxBuffer: Infinity },
      (error, stdout, stderr) =>
        done({
          status: error === null ? 0 : (error.code ?? error.signal),
          output: `${stdout}${stderr}`.trim(),
        }),
    )
  })
}
