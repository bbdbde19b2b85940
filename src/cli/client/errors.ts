// Turns the errors of the client library into messages, hints and exit codes.
import { codeOf } from '../../base/errors.ts'
import { sh } from '../../base/codec/shell-word.ts'
import { NoResponse, SynodProblem, type Problem } from 'synod-client'
import { reasonOf } from 'synod-client/internal/reachability'
import { ERRORS } from '../../base/error-codes.ts'
import { isLoopbackUrl } from '../../base/loopback.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { variable } from './credentials.ts'

/** An error response from the cluster. */
export class ProblemError extends CommandError {
  readonly problem: Problem

  constructor(problem: Problem) {
    const { code, status, detail, retryable } = problem
    const sentence =
      code === 'unexpected-response' ? `The response has status ${status} and is not from Synod.` : detail
    super(retryable ? EXIT.tryAgain : EXIT.refused, sentence, { hint: hintOf(problem) })
    this.problem = problem
  }
}

/** No broker sent a complete response. */
export class UnreachableError extends CommandError {
  /** False if no connection was established. */
  readonly mayHaveArrived: boolean

  /** `failures` are those of the last attempts, the latest at the end. */
  constructor(failures: readonly NoResponse[]) {
    const last = failures.at(-1)!
    const reasons = new Map(failures.map((each) => [each.url, silenceReason(each)]))
    const details = [...reasons].map(([url, reason]) => `${url}: ${reason}`).join('; ')
    super(EXIT.unavailable, `No broker responds at ${details}.`, { hint: silenceHint(last), cause: last })
    this.mayHaveArrived = last.mayHaveArrived
  }
}

/** Converts an error of the client library to a CommandError; others pass through. `earlier` holds the call's previous failures. */
export function explainFailure(
  error: unknown,
  earlier: readonly (SynodProblem | NoResponse)[] = [],
): unknown {
  if (error instanceof SynodProblem) return new ProblemError(error.problem)
  if (!(error instanceof NoResponse)) return error
  // One broker's error response is more informative than the next broker's failure to respond.
  const rejection = earlier.findLast((each) => each instanceof SynodProblem)
  if (rejection !== undefined && !error.mayHaveArrived) return new ProblemError(rejection.problem)
  const failures = [...earlier.filter((each) => each instanceof NoResponse), error]
  const handshakes = failures.map((each) => handshakeError(each.url ?? '', each))
  return handshakes.includes(undefined) || error.mayHaveArrived
    ? new UnreachableError(failures)
    : handshakes[0]
}

export function isProblemWith(error: unknown, ...codes: readonly string[]): error is ProblemError {
  return error instanceof ProblemError && codes.includes(error.problem.code)
}

export function isAuthFailure(error: unknown): boolean {
  return isProblemWith(error, 'unauthenticated', 'token-expired')
}

/** Whether an idempotent request may succeed when it is repeated. */
export function isWorthRetrying(error: unknown): error is CommandError {
  if (error instanceof UnreachableError || isProblemWith(error, 'outcome-unknown')) return true
  return error instanceof CommandError && error.exitCode === EXIT.tryAgain
}

/** Whether the failed request may have been executed. */
export function isOutcomeUnknown(error: unknown): error is CommandError {
  if (error instanceof UnreachableError) return error.mayHaveArrived
  return error instanceof ProblemError && error.problem.sideEffects === 'possible'
}

/** Replaces an error's hint with the one in `hints` for its code. The broker's own hints name HTTP calls instead of commands. */
export function withHint(error: unknown, hints: Readonly<Record<string, string>>): unknown {
  if (!(error instanceof ProblemError)) return error
  return new ProblemError({ ...error.problem, hint: hints[error.problem.code] ?? error.problem.hint })
}

/** Rewords the broker's hint for the command line, where the original is written for HTTP clients. */
function hintOf({ code, status, scope, hint, cursor, retryAfterMs = 1_000 }: Problem): string {
  if (code === 'history-lost' && typeof cursor === 'string')
    return `${hint}\nThat is: --from cursor:${cursor}`
  if (code === 'forbidden' && typeof scope === 'string' && scope !== '' && hint === ERRORS.forbidden.hint)
    return sh`See your grants with \`synod whoami\`. An administrator can run: synod api-key set KEY --add-grant ${scope}`
  if (code === 'rate-limited')
    return `Try again in ${Math.ceil(retryAfterMs / 1_000)} s. \`synod whoami\` shows your limits.`
  if (code === 'unexpected-response' && status === 400)
    return `${hint} This command needs its HTTP port, not the one for Kafka clients.`
  if (code === 'key-required') return 'Give each record a key, as with `synod produce --key`.'
  if (code === 'token-expired') return 'Put a new token into SYNOD_API_KEY or SYNOD_API_KEY_FILE.'
  if (code === 'unauthenticated' && hint.includes('Authorization'))
    return 'Set SYNOD_API_KEY to an API key, or SYNOD_API_KEY_FILE to a file that holds one. `synod api-key create` creates keys.'
  return hint
}

function silenceReason({ cause }: NoResponse): string {
  return cause === undefined ? 'the stream ended early' : reasonOf(cause)
}

function silenceHint(failure: NoResponse): string {
  if (!isLoopbackUrl(failure.url ?? ''))
    return 'Check that the broker runs and that its port is open, or choose another broker with --url.'
  return silenceReason(failure) === 'timed out'
    ? 'A process listens there, but it is paused or overloaded. Check it, or choose another broker with --url.'
    : 'Start the broker (`synod dev` runs a local cluster), or choose another broker with --url or SYNOD_URL.'
}

/** Explains a failed TLS handshake, which no retry can fix. Undefined for other failures. */
export function handshakeError(url: string, error: unknown): CommandError | undefined {
  const cause = innermost(error)
  const code = codeOf(cause)
  const failed = (sentence: string, hint: string) =>
    new CommandError(EXIT.unavailable, sentence, { hint, cause })
  if (code === 'ERR_SSL_WRONG_VERSION_NUMBER' || code === 'ERR_SSL_PACKET_LENGTH_TOO_LONG')
    return failed(`${url} does not use TLS.`, 'Use http://, or set public.tls on the broker.')
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') {
    const names = (cause as { cert?: { subjectaltname?: string } }).cert?.subjectaltname ?? 'other names'
    return failed(
      `The certificate of ${url} is valid only for ${names.replaceAll(/(?:DNS|IP Address):/g, '')}.`,
      'Use one of these names in --url, or give the broker a certificate for this one.',
    )
  }
  if (code === 'CERT_HAS_EXPIRED' || code === 'CERT_NOT_YET_VALID')
    return failed(
      `The certificate of ${url} ${code === 'CERT_HAS_EXPIRED' ? 'has expired' : 'is not valid yet'}.`,
      'Check the clock of this machine, and renew the certificate.',
    )
  if (!/^(UNABLE_TO_|CERT_|INVALID_CA|INVALID_PURPOSE)|SELF_SIGNED/.test(code)) return undefined
  const file = variable('SYNOD_CA_FILE')
  return failed(
    `The certificate of ${url} is not signed by ${file === undefined ? 'a public CA' : `a CA in ${file}`}.`,
    'Set SYNOD_CA_FILE to the certificate of the cluster’s CA, such as ca.pem of `synod tls init`.',
  )
}

function innermost(error: unknown): unknown {
  return error instanceof Error && error.cause !== undefined ? innermost(error.cause) : error
}
