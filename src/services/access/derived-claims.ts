import { invalidField, SynodError } from '../../base/errors.ts'
import { covers, type Grant } from './grants.ts'
import type { Issuer } from './issuers.ts'
import type { Principal, SubjectLimits } from './principal.ts'
import { refusal } from './requirements.ts'
import { neededValues } from './rules.ts'
import { LOGIN_MS, type TokenClaims } from './tokens.ts'

export interface TokenSpec {
  readonly grants: readonly Grant[] | undefined
  readonly subject: string | undefined
  readonly limits?: SubjectLimits | undefined
  readonly expiresInMs: number
}

/** The claims of a token that a key or a login asks for. Errors: 'forbidden', 'invalid-field'. */
export function tokenClaims(principal: Principal, spec: TokenSpec, nowMs: number): TokenClaims {
  const { identity } = principal
  const { grants, subject, limits, expiresInMs } = spec
  const missing = grants?.filter((grant) => !covers(principal.grants, grant)) ?? []
  if (missing.length > 0) throw refusal(principal, missing)
  if (identity.kind === 'key') {
    if (limits !== undefined && subject === undefined)
      throw invalidField(
        'The token has `limits`, but no `subject` to count them for.',
        'Set `subject` to the id of your user. All tokens of one subject share its limits.',
      )
    const expiresAtMs = expiryOf(principal, nowMs + expiresInMs)
    return { kind: 'token', keyId: identity.keyId, subject, grants, limits, expiresAtMs }
  }
  if (!('isLogin' in identity) || identity.isLogin !== true)
    throw new SynodError('forbidden', 'Only an API key or a login can create tokens.', {
      hint: 'Send an API key in the Authorization header. `synod api-key create` creates one.',
    })
  if (subject !== undefined && subject !== identity.subject)
    throw new SynodError('forbidden', 'A login cannot create a token for another subject.', {
      hint: 'Leave out `subject`.',
    })
  if (limits !== undefined)
    throw new SynodError('forbidden', 'A login cannot choose the limits of a token.', {
      hint: 'Leave out `limits`. The token gets those of the login.',
    })
  const expiresAtMs = expiryOf(principal, nowMs + Math.min(expiresInMs, LOGIN_MS.token))
  return { ...identity, isLogin: undefined, grants: grants ?? identity.grants, expiresAtMs }
}

/** The claims of the token in a login cookie. Errors: 'forbidden'. */
export function loginClaims(principal: Principal, issuers: readonly Issuer[], nowMs: number): TokenClaims {
  const { identity } = principal
  const login = { isLogin: true, expiresAtMs: expiryOf(principal, nowMs + LOGIN_MS.max) } as const
  if (identity.kind === 'key') return { kind: 'token', keyId: identity.keyId, ...login }
  if (identity.kind === 'token') return { ...identity, ...login }
  if (identity.kind === 'jwt') {
    const rules = issuers.find(({ name }) => name === identity.issuerName)?.rules ?? []
    return { ...identity, claims: {}, matched: neededValues(identity, rules), ...login }
  }
  throw new SynodError('forbidden', 'A login needs an API key, a token or a JWT.', {
    hint: 'Send one in the Authorization header.',
  })
}

function expiryOf({ expiresAtMs = Infinity }: Principal, wantedMs: number): number {
  return Math.min(Math.floor(wantedMs), expiresAtMs)
}
