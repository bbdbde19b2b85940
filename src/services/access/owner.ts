import { SynodError } from '../../base/errors.ts'
import type { Issuer } from './issuers.ts'
import { groupOf, type Principal } from './principal.ts'
import { missingGrants, type Requirement, type Target } from './requirements.ts'
import { namesOf, neededValues } from './rules.ts'
import type { Statement } from './statement.ts'

/** Limits the size of an owner, because each schedule, webhook and transactional id stores one. */
const OWNER_LENGTH_MAX = 4_096

/**
 * The caller on whose behalf the brokers do work that outlives its request: a transaction, a schedule, a webhook or the copying of dead
 * letters. It is plain JSON, and holds no rights, because those are looked up whenever the work happens. It outlives the token, JWT or
 * certificate of the request.
 */
export interface Owner {
  /** The id of the principal. */
  readonly id: string
  /** Its key or issuer: `api-key:ID`, `issuer:NAME`, `anonymous` or `cluster-secret`. */
  readonly group: string
  /** The subject of a token, a JWT or a certificate. */
  readonly subject?: string | undefined
  /** For a JWT or certificate: the claim values that matched the issuer's rules. `names` are checked against its `blocked` list. */
  readonly matched?: Statement['matched']
  readonly names?: readonly string[] | undefined
  readonly issuedAtMs?: number | undefined
}

export function keyOwner(keyId: string): Owner {
  return { id: `api-key:${keyId}`, group: `api-key:${keyId}` }
}

export type OwnerRights = Pick<Principal, 'grants' | 'limits' | 'share'>

/** The part of access control that services need to work on an owner's behalf. */
export interface Owners {
  /** The owner's rights according to this broker's metadata. A string says why the owner has no rights at all. */
  rightsOf(owner: Owner): OwnerRights | string
  /** Calls `listener` whenever rights may have changed, except by expiry. Returns a function that unsubscribes. */
  onChange(listener: () => Promise<void> | undefined): () => void
}

/** The `Owner` to store with work that outlives this caller's request. Throws 'invalid-config' if it would be too large. */
export function ownerOf(principal: Principal, issuers: readonly Issuer[]): Owner {
  const { id, identity } = principal
  const owner = {
    id,
    group: groupOf(principal),
    subject: 'subject' in identity ? identity.subject : undefined,
  }
  if (identity.kind !== 'jwt' && identity.kind !== 'certificate') return owner
  const rules = issuers.find(({ name }) => name === identity.issuerName)?.rules ?? []
  const { issuedAtMs } = identity
  const issued = { ...owner, matched: neededValues(identity, rules), names: namesOf(identity), issuedAtMs }
  if (JSON.stringify(issued).length <= OWNER_LENGTH_MAX) return issued
  throw new SynodError(
    'invalid-config',
    'These credentials have too many grants or claims to own a transaction, a schedule or a webhook.',
    { hint: 'Use an API key, or fewer grants, for example one with a prefix: produce:orders-*.' },
  )
}

/** A string that identifies an owner. Tokens of one key are different owners if their subjects differ. */
export function ownerKey({ id, subject = '' }: Pick<Owner, 'id' | 'subject'>): string {
  return `${id}\n${subject}`
}

/** Why background work must stop because its owner does not meet `requirement`. Undefined if the owner has the rights. */
export function whyStopped(
  owner: Owner,
  rights: OwnerRights | string,
  requirement: Requirement,
  target: Target,
): string | undefined {
  if (typeof rights === 'string') return `Its owner ${owner.id} has lost all rights. ${rights}`
  const missing = missingGrants(rights.grants, requirement, target)
  return missing.length === 0 ? undefined : `Its owner ${owner.id} no longer has ${missing.join(' and ')}.`
}
