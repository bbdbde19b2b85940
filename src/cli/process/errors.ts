/** Exit codes follow sysexits(3) where possible. `EXIT_CODES_TEXT` explains them. */
export const EXIT = {
  ok: 0,
  refused: 1,
  usage: 64,
  unavailable: 69,
  internal: 70,
  dataFolder: 73,
  tryAgain: 75,
  interrupted: 130,
} as const

/** For `--help`. */
export const EXIT_CODES_TEXT = `Exit codes:
  0    success, including Ctrl-C for serve, dev, work and tail --group
  1    the cluster rejected the request, or doctor found a problem
  64   invalid usage or configuration
  69   no broker responds, or a port is taken
  70   internal error
  73   the data folder is locked, damaged or cannot be written
  75   temporary failure; a retry may succeed
  130  interrupted`

/** Ends a command with a message, an optional hint and an exit code. */
export class CommandError extends Error {
  override readonly name = 'CommandError'
  readonly exitCode: number
  readonly hint: string | undefined

  constructor(exitCode: number, sentence: string, more: { hint?: string | undefined; cause?: unknown } = {}) {
    super(sentence, more.cause === undefined ? undefined : { cause: more.cause })
    this.exitCode = exitCode
    this.hint = more.hint
  }
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

/** A code such as 'ENOENT', or '' if the error has none. */
export function codeOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : ''
}
