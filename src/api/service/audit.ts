import { invalidParameter, SynodError, type ErrorCode } from '../../base/errors.ts'
import { redact } from '../../base/redact.ts'
import type { AuditEvent } from '../../services/access/audit/events.ts'
import { UNKNOWN_CALLER, UnknownCredentials } from '../../services/access/principal.ts'
import { Refusal } from '../../services/access/requirements.ts'
import { ClientGone, type AccessRule, type Caller } from './caller.ts'

/** The access rules whose operations are not audited as changes: they only move records, or create credentials that are not stored. */
const ROUTINE_RULES: readonly AccessRule[] = [
  'produce',
  'produce-keys',
  'consume',
  'writer',
  'credentials',
  'anyone',
  'public',
]
const REFUSAL_CODES: readonly ErrorCode[] = ['unauthenticated', 'token-expired', 'forbidden', 'rate-limited']
/** Matches the error codes for invalid input. Such input stays out of the audit log, as it may hold anything, even a private key. */
const INVALID_INPUT = /^(?:malformed|unknown|invalid|unsupported)-|-too-large$|^not-enough-brokers$/

/** The subject of an audit log entry. By default it is the caller's request. */
export type AuditSubject = Pick<Caller, 'operationId' | 'path'> & { readonly changes?: Caller['changes'] }

/** Whether the audit log records every request of this operation. That is the default for all methods but GET. */
export function isChange(route: {
  readonly method: string
  readonly access: AccessRule
  readonly isAudited?: boolean
}): boolean {
  return route.isAudited ?? (route.method !== 'get' && !ROUTINE_RULES.includes(route.access))
}

/** Whether the error denies the caller something because of its credentials or rights. */
export function isDenial(error: unknown): error is SynodError {
  return error instanceof SynodError && REFUSAL_CODES.includes(error.code)
}

export function auditSuccess(caller: Caller, subject: AuditSubject = caller): void {
  caller.ports.audit.record({ ...eventOf(caller, subject, 'done'), changes: changesOf(subject) })
}

/** Audits an admitted request if it used the cluster secret. That should be rare, so even reads are audited. */
export function auditSecretUse(caller: Caller, subject: AuditSubject = caller): void {
  if (caller.principal.identity.kind === 'cluster-secret') auditSuccess(caller, subject)
}

/** Records wrong credentials, missing grants, exceeded limits, and every error of a change. */
export function auditError(caller: Caller, error: unknown, subject: AuditSubject = caller): void {
  const code = error instanceof SynodError ? error.code : 'internal'
  // A broker that has not caught up answers unknown credentials with a retryable error, which is still a refusal.
  if (isDenial(error) || (error instanceof Error && error.cause instanceof UnknownCredentials)) {
    const refusal = error instanceof Refusal ? error : undefined
    caller.ports.audit.recordRefusal({
      ...eventOf(caller, subject, 'refused', refusal?.principal),
      code,
      scope: refusal?.missing.join(' ') || undefined,
      detail: error.message,
    })
  } else if (subject.changes !== undefined && !(error instanceof ClientGone)) {
    const changes = INVALID_INPUT.test(code) ? undefined : changesOf(subject)
    caller.ports.audit.record({ ...eventOf(caller, subject, 'failed'), code, changes })
  }
}

/** Runs `create` for a topic or group that is created automatically on first use, and audits it like an explicit creation. */
export async function auditFirstUse<Result extends { readonly created: boolean }>(
  caller: Caller,
  { fields, ...operation }: AuditSubject & { readonly fields?: object },
  create: () => Promise<Result>,
): Promise<Result> {
  checkRecordable(operation.path)
  const subject = { ...operation, changes: new Map(Object.entries({ ...fields, autoCreated: true })) }
  try {
    const result = await create()
    if (result.created) auditSuccess(caller, subject)
    return result
  } catch (error) {
    auditError(caller, error, subject)
    throw error
  }
}

/** Throws 'invalid-parameter' if the value has text like a credential. The audit log would redact it, and so hide what was changed. */
export function checkRecordable(value: unknown): void {
  const text = JSON.stringify(value)
  if (redact(text) === text) return
  throw invalidParameter(
    'A name or a field looks like an API key, a token or a JWT.',
    'Choose another one, because the audit log would hide it. If it is a real credential, consider revoking it.',
  )
}

function changesOf({ changes = new Map() }: AuditSubject): AuditEvent['changes'] {
  return changes.size === 0 ? undefined : Object.fromEntries(changes)
}

function eventOf(
  caller: Caller,
  { operationId: event, path }: AuditSubject,
  outcome: AuditEvent['outcome'],
  principal = caller.principal,
): AuditEvent {
  const { address, peer, requestId } = caller
  const names = principal === UNKNOWN_CALLER ? {} : { principal: principal.id, name: principal.name }
  const proxy = peer === address ? undefined : peer
  return { event, outcome, target: plainPath(path), ...names, address, proxy, requestId }
}

/** Percent-decodes the characters allowed in names, so that a search of the audit log for `orders` also finds `%6frders`. */
function plainPath(path: string): string {
  return path.replaceAll(/%(?:2[de]|3\d|[46][1-9a-f]|[57][\da]|5f)/gi, decodeURIComponent)
}
