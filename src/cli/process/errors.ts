import { codeOf, type ErrorCode } from '../../base/errors.ts'
import { IncompatibleVersionError } from '../../base/feature-level.ts'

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
  73   the data folder or a backup is locked, damaged or cannot be written
  75   temporary failure; a retry may succeed
  130  interrupted`

/** Ends a command with a message, an optional hint and an exit code. */
export class CommandError extends Error {
  override readonly name = 'CommandError'
  readonly exitCode: number
  readonly hint: string | undefined
  /** Set if the command refuses in advance what a broker would refuse with this code. */
  readonly code: ErrorCode | undefined

  constructor(
    exitCode: number,
    sentence: string,
    more: { hint?: string | undefined; code?: ErrorCode; cause?: unknown } = {},
  ) {
    super(sentence, more.cause === undefined ? undefined : { cause: more.cause })
    this.exitCode = exitCode
    this.hint = more.hint
    this.code = more.code
  }
}

/** The system calls that can fail when a broker opens a port. */
const LISTEN_CALLS = ['listen', 'getaddrinfo']

/** Maps any broker failure to a message and an exit code. */
export function asCommandError(error: unknown): CommandError {
  const chain = causes(error)
  const has = (...codes: string[]): boolean => chain.some((each) => codes.includes(codeOf(each)))
  const sentence = chain[0]?.message ?? String(error)
  if (error instanceof CommandError) return error
  if (has('invalid-config') || error instanceof IncompatibleVersionError)
    return failed(EXIT.usage, sentence, error)
  if (has('unsupported-platform')) return failed(EXIT.usage, sentence, error)
  const listening = chain.find((each) => 'syscall' in each && LISTEN_CALLS.includes(String(each.syscall)))
  if (listening !== undefined) return failed(EXIT.unavailable, listenSentence(listening), error)
  const isStoreError = chain.some(
    (each) => /Store|Folder/.test(each.name) || each.message.includes('data folder'),
  )
  if (isStoreError || has('ENOSPC', 'EROFS', 'EACCES', 'EPERM', 'EIO', 'disk-full', 'LEVEL_LOCKED')) {
    return failed(EXIT.dataFolder, sentence, error)
  }
  return failed(EXIT.internal, `The broker failed: ${sentence}`, error)
}

function failed(exitCode: number, sentence: string, cause: unknown): CommandError {
  const hint =
    cause instanceof Error && 'hint' in cause && typeof cause.hint === 'string' ? cause.hint : undefined
  return new CommandError(exitCode, sentence, { hint, cause })
}

function listenSentence(error: Error): string {
  const { address: host, port, hostname } = error as { address?: string; port?: number; hostname?: string }
  const address = port === undefined ? String(host) : `${String(host)}:${port}`
  if (codeOf(error) === 'EADDRINUSE') return `${address} is taken by another process.`
  if (codeOf(error) === 'EACCES') return `Listening on ${address} is not allowed.`
  if (codeOf(error) === 'EADDRNOTAVAIL') return `${String(host)} is not an address of this machine.`
  if (hostname !== undefined) return `Cannot resolve the listen host '${hostname}' (${codeOf(error)}).`
  return `Listening on ${address} failed: ${error.message}.`
}

/** The error and its causes, outermost first. */
function causes(error: unknown): Error[] {
  const chain: Error[] = []
  for (let each = error; each instanceof Error && chain.length < 8; each = each.cause) chain.push(each)
  return chain
}
