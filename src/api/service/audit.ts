import { UNKNOWN_CALLER } from '../../services/access/principal.ts'
import { Refusal } from '../../services/access/requirements.ts'
import type { AuditEvent } from '../../services/access/audit/events.ts'
import { SynodError, type ErrorCode } from '../../base/errors.ts'
import { redact } from '../../base/redact.ts'
import { HTTP_STATUS } from '../http/problem.ts'
import type { AccessRule } from '../http/server/credentials.ts'
import type { RequestContext } from '../http/server/context.ts'
import { ClientGone } from '../http/server/request.ts'

/** The sender and the target of a request or a frame. */
export type AuditContext = Pick<
  RequestContext,
  'ports' | 'principal' | 'address' | 'peer' | 'requestId' | 'path' | 'changes'
>

/** Operations with these rules only move records, or create credentials that are not stored. */
const ROUTINE_RULES: readonly AccessRule[] = ['produce', 'consume', 'credentials', 'anyone', 'public']
const REFUSAL_CODES: readonly ErrorCode[] = ['unauthenticated', 'token-expired', 'forbidden', 'rate-limited']
/** Input that was rejected may contain anything, such as a private key, so it is not copied. */
const INVALID_INPUT_STATUSES = [400, 413, 415, 422]

/** Whether the audit log records every request of this operation. That is the default for all methods but GET. */
export function isChange(route: { readonly method: string; readonly access: AccessRule }): boolean {
  return route.method !== 'get' && !ROUTINE_RULES.includes(route.access)
}

export function auditSuccess(context: AuditContext, event: string): void {
  context.ports.audit.record({ ...eventOf(context, event, 'done'), changes: changesOf(context) })
}

/**
 * The audit log hides text that looks like a credential, so a change must not contain any: it could hide what it does.
 * Errors: 'invalid-parameter'.
 */
export function checkRecordable(value: unknown): void {
  const text = JSON.stringify(value)
  if (redact(text) === text) return
  throw new SynodError('invalid-parameter', 'A name or a field looks like a key, a token or a JWT.', {
    hint: 'Choose another one, because the audit log would hide it. If it is a real credential, consider revoking it.',
  })
}

/** Records a topic or a group that is created by its first use, like one that is created explicitly. */
export async function auditFirstUse<Result extends { readonly created: boolean }>(
  context: AuditContext,
  { event, path, fields }: { readonly event: string; readonly path: string; readonly fields?: object },
  create: () => Promise<Result>,
): Promise<Result> {
  checkRecordable(path)
  const audited = { ...context, path, changes: new Map(Object.entries({ ...fields, autoCreated: true })) }
  try {
    const result = await create()
    if (result.created) auditSuccess(audited, event)
    return result
  } catch (error) {
    auditError(audited, event, error)
    throw error
  }
}

/** Records that the caller was admitted, if it used the cluster secret. That should be rare, so even reads count. */
export function auditSecretUse(context: AuditContext, event: string): void {
  if (context.principal.identity.kind === 'cluster-secret') auditSuccess(context, event)
}

/** Records wrong credentials, missing grants, exceeded limits, and every error of a change. */
export function auditError(context: AuditContext, event: string, error: unknown): void {
  const code = error instanceof SynodError ? error.code : 'internal'
  if (error instanceof SynodError && REFUSAL_CODES.includes(code)) {
    const refusal = error instanceof Refusal ? error : undefined
    context.ports.audit.recordRefusal({
      ...eventOf({ ...context, principal: refusal?.principal ?? context.principal }, event, 'refused'),
      code,
      scope: refusal?.missing.join(' ') || undefined,
      detail: error.message,
    })
  } else if (context.changes !== undefined && !(error instanceof ClientGone)) {
    const changes = INVALID_INPUT_STATUSES.includes(HTTP_STATUS[code]) ? undefined : changesOf(context)
    context.ports.audit.record({ ...eventOf(context, event, 'failed'), code, changes })
  }
}

function changesOf({ changes = new Map() }: AuditContext): AuditEvent['changes'] {
  return changes.size === 0 ? undefined : Object.fromEntries(changes)
}

function eventOf(context: AuditContext, event: string, outcome: AuditEvent['outcome']): AuditEvent {
  const { principal, address, peer, requestId, path } = context
  const caller = principal === UNKNOWN_CALLER ? {} : { principal: principal.id, name: principal.name }
  const proxy = peer === address ? undefined : peer
  return { event, outcome, target: plainPath(path), ...caller, address, proxy, requestId }
}

/** Decodes the characters that names consist of, so that a search for `orders` also finds `%6frders`. */
function plainPath(path: string): string {
  return path.replaceAll(/%(?:2[de]|3\d|[46][1-9a-f]|[57][\da]|5f)/gi, decodeURIComponent)
}
