import { SynodError } from '../../base/errors.ts'
import { ANONYMOUS_GROUP, networkOf, anonymousHolder, type Holder } from '../../base/pools/holder.ts'
import type { Grant } from './grants.ts'
import type { CertificateIdentity, JwtIdentity } from './statement.ts'

/** The id of the principal without credentials, and of the key entry that holds its grants. */
export const ANONYMOUS = 'anonymous'
export const CLUSTER_SECRET = 'cluster-secret'

/** The credentials are well formed, but their key or issuer is not in this broker's metadata. */
export class UnknownCredentials extends SynodError {
  constructor(detail: string, hint = 'Ask an administrator for a new API key.') {
    super('unauthenticated', detail, { hint })
  }
}

/** Quotas of one principal. An omitted one is unlimited. Rates and streams count at each broker. */
export interface Limits {
  readonly requestsPerSecond?: number | undefined
  readonly produceBytesPerSecond?: number | undefined
  readonly readBytesPerSecond?: number | undefined
  /** Open WebSockets, streams and ingests. */
  readonly streams?: number | undefined
  /** The most partitions that the principal may have created, counted over all existing topics. */
  readonly partitions?: number | undefined
}

/** The limits that a token can set for its subject. */
export type SubjectLimits = Omit<Limits, 'partitions'>

/**
 * The facts that a verified credential has established. It is plain JSON and contains no secret, so it can be kept for the life of a
 * connection, or sent to another broker. The grants follow from it and the current metadata.
 */
export type Identity =
  | {
      readonly kind: 'anonymous'
      /** A proxy relayed the request for another machine. */ readonly isRemote: boolean
    }
  | { readonly kind: 'key'; readonly keyId: string }
  | {
      readonly kind: 'token'
      readonly keyId: string
      readonly subject?: string | undefined
      /** Narrows the grants of the key. */
      readonly grants?: readonly Grant[] | undefined
      readonly limits?: SubjectLimits | undefined
      readonly expiresAtMs: number
      /** The token is the content of a login cookie. */
      readonly isLogin?: true | undefined
    }
  | { readonly kind: 'cluster-secret'; readonly expiresAtMs: number }
  | JwtIdentity
  | CertificateIdentity

/** The caller of a request, with its rights at one moment. Long requests renew it with `Authenticator.resolve`. */
export interface Principal {
  /** `api-key:ID`, `jwt:ISSUER/SUBJECT`, `certificate:SUBJECT`, `anonymous` or `cluster-secret`. A token has the id of its key. */
  readonly id: string
  /** A display name: the name of the key, followed by the subject of a token. For other principals, the end of the id. */
  readonly name: string
  readonly identity: Identity
  readonly grants: readonly Grant[]
  readonly limits: Limits
  /** For the subject of a token: `limits` are its own, and are counted under `id`. Those of its API key apply as well. */
  readonly share?: { readonly id: string; readonly keyLimits: Limits } | undefined
  readonly expiresAtMs?: number | undefined
  /** The version of the issuer whose rules gave these grants. */
  readonly issuer?: { readonly name: string; readonly version: string }
  /** The cluster has no credentials and asks for none, so the anonymous principal may do everything. */
  readonly isOpen?: true
  /** For an anonymous caller of a cluster that has no key yet: how to create one. */
  readonly whyClosed?: string
}

/** The caller of a public endpoint whose credentials are wrong or cannot be checked yet. */
export const UNKNOWN_CALLER: Principal = {
  id: ANONYMOUS,
  name: ANONYMOUS,
  identity: { kind: 'anonymous', isRemote: true },
  grants: [],
  limits: {},
}

/** Whether the caller has neither credentials nor grants. Anyone can be such a caller, so it must be cheap to serve. */
export function isUnauthenticated({ id, grants }: Principal): boolean {
  return id === ANONYMOUS && grants.length === 0
}

/** The identity that a principal's use of shared resources is accounted to. `address` separates callers that have no subject. */
export function holderOf(principal: Principal, address: string): Holder {
  const { id, identity, issuer, grants } = principal
  if (id === ANONYMOUS) return anonymousHolder(address)
  const isAdmin = grants.includes('admin')
  if (issuer !== undefined) return { group: groupOf(principal), caller: id, isAdmin }
  const subject = identity.kind === 'token' ? identity.subject : undefined
  return { group: id, caller: subject ?? networkOf(address), isAdmin }
}

/** The group in which a principal competes for shared resources: its key, its issuer, or all anonymous callers. */
export function groupOf({ id, issuer }: Principal): string {
  if (id === ANONYMOUS) return ANONYMOUS_GROUP
  return issuer === undefined ? id : `issuer:${issuer.name}`
}

/** Names the client that requested a change of the metadata, so that its rights can be checked again on apply. */
export interface Author extends Pick<Holder, 'checkAwaited'> {
  readonly principal: string
  readonly keyId?: string | undefined
  readonly issuer?: Principal['issuer'] | undefined
  /** How many partitions a JWT or certificate caller may create. For a key, the state machine looks this limit up itself. */
  readonly partitionsMax?: number | undefined
}

export function authorOf({ id, identity, issuer, limits }: Principal): Author {
  if (issuer !== undefined) return { principal: id, issuer, partitionsMax: limits.partitions }
  return 'keyId' in identity ? { principal: id, keyId: identity.keyId } : { principal: id }
}

/** The name of a key, which is also that of its principal. */
export const KEY_NAME = /^[A-Za-z0-9][\w.@-]{0,63}$/
