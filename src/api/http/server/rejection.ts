import { SynodError } from '../../../base/errors.ts'
import { auditError } from '../../service/audit.ts'
import { ClientGone } from '../../service/caller.ts'
import { chargeFailure } from '../../service/gate.ts'
import { toProblem, type Problem } from '../problem.ts'
import type { RequestContext } from './context.ts'
import { RESOURCE_METADATA_PATH, resourceUrl } from './credentials.ts'
import type { RequestHead } from './request.ts'

/** A request's error, with the callbacks that send it to the client or close the connection. */
export interface Rejection {
  readonly error: unknown
  readonly send: (problem: Problem) => void
  /** Ends the connection without a response. */
  readonly abort: () => void
}

/** Records the error of a request or a handshake in the audit log, and sends it as a problem. Never rejects. */
export async function rejectRequest(
  context: RequestContext,
  { headers }: RequestHead,
  { error, send, abort }: Rejection,
): Promise<void> {
  const reported = await chargeFailure(context, error)
  reportSafely(context, abort, () => {
    auditError(context, error)
    // Destroy the connection of a client that has left. After a TCP reset, the socket may emit only 'end', and would stay half open.
    if (error instanceof ClientGone) return abort()
    const isIdempotent = (headers['idempotency-key'] ?? headers['producer-id']) !== undefined
    const problem = describeError(context, reported, isIdempotent)
    context.options.traffic.responded(context.operationId, problem.status)
    // If the caller sent an Authorization header, add one to any curl command in the hint, so that the command works.
    const hint =
      headers.authorization === undefined
        ? problem.hint
        : problem.hint.replace('curl -X', 'curl -H "Authorization: Bearer $SYNOD_API_KEY" -X')
    send(withResourceMetadata({ ...problem, hint }, context))
  })
}

/** Adds the URL of the OAuth resource metadata to a 401 or 'forbidden' error, if the cluster accepts JWTs. */
function withResourceMetadata(problem: Problem, context: RequestContext): Problem {
  if (problem.status !== 401 && problem.code !== 'forbidden') return problem
  if (!context.ports.access.issuers().some(({ kind }) => kind === 'jwt')) return problem
  return { ...problem, resourceMetadata: resourceUrl(context) + RESOURCE_METADATA_PATH }
}

/** Converts an error to a problem document, and counts it. Unexpected errors are logged, because the document omits their details. */
export function describeError(
  { options, requestId, path, service }: RequestContext,
  error: unknown,
  isIdempotent = false,
): Problem {
  if (!(error instanceof SynodError)) options.log.error({ error, requestId, path }, 'A request failed')
  const problem = toProblem(service.isolation.qualify(error), requestId, path, isIdempotent)
  options.traffic.failed(problem.code)
  return problem
}

/** Runs `report`, and closes the connection if it throws. Errors quote untrusted input, so a bug here must not crash the process. */
export function reportSafely(
  { options, requestId }: RequestContext,
  abort: () => void,
  report: () => void,
): void {
  try {
    report()
  } catch (error) {
    options.log.error({ error, requestId }, 'An error could not be reported')
    abort()
  }
}
