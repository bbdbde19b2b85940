/** The error format of brokers (RFC 9457). */
export interface Problem {
  readonly code: string
  readonly status: number
  readonly title: string
  readonly detail: string
  readonly hint: string
  readonly retryable: boolean
  /** 'possible': something may have been stored although the request failed. */
  readonly sideEffects: 'none' | 'possible'
  readonly requestId: string
  readonly retryAfterMs?: number
  readonly [fact: string]: unknown
}

/** A broker answered with an error. */
export class SynodProblem extends Error {
  override readonly name = 'SynodProblem'
  readonly problem: Problem

  constructor(problem: Problem) {
    super(`${problem.code}: ${problem.detail} ${problem.hint}`)
    this.problem = problem
  }

  get code(): string {
    return this.problem.code
  }
}

/** There was no response. */
export class NoResponse extends Error {
  override readonly name = 'NoResponse'
  /** The broker of the last attempt, if there was one. */
  readonly url: string | undefined
  /** False only if no attempt got a connection, so that no broker can have executed the request. */
  readonly mayHaveArrived: boolean

  constructor(
    message: string,
    facts: { cause?: unknown; url?: string | undefined; mayHaveArrived?: boolean } = {},
  ) {
    super(message, facts)
    this.url = facts.url
    this.mayHaveArrived = facts.mayHaveArrived ?? true
  }
}

/** The token function threw, took too long, or returned something that cannot be a token. */
export class NoToken extends NoResponse {}

/** Parses an error response from a broker or a proxy. */
export async function problemOf(response: Response): Promise<SynodProblem> {
  const body = await response.text().catch(() => '')
  try {
    const parsed = JSON.parse(body) as unknown
    if (isProblem(parsed)) return new SynodProblem(parsed)
  } catch {
    // A proxy's error page is not a problem document, so only its status is used.
  }
  return new SynodProblem({
    code: 'unexpected-response',
    status: response.status,
    title: 'The response is not from a broker',
    detail: `${response.url} answered ${response.status}.`,
    hint: 'Check the address of the broker.',
    retryable: response.status === 502 || response.status === 503 || response.status === 504,
    sideEffects: 'possible',
    requestId: '',
  })
}

export function isProblem(value: unknown): value is Problem {
  return typeof value === 'object' && value !== null && 'code' in value && typeof value.code === 'string'
}

export function isExpired(error: unknown): boolean {
  return error instanceof SynodProblem && error.code === 'token-expired'
}

/** The broker does not accept the credential at all: it is wrong, revoked or expired. */
export function isBadCredential(error: unknown): boolean {
  return isExpired(error) || (error instanceof SynodProblem && error.code === 'unauthenticated')
}

export function isForbidden(error: unknown): boolean {
  return error instanceof SynodProblem && error.code === 'forbidden'
}

/** Nothing answered, or only a proxy in front of the broker did. */
export function isUnreachable(error: unknown): error is Error {
  return (
    error instanceof NoResponse || (error instanceof SynodProblem && error.code === 'unexpected-response')
  )
}
