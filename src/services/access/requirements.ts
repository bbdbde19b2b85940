import { sh } from '../../base/codec/shell-word.ts'
import { SynodError } from '../../base/errors.ts'
import { GRANT, grantedKeys, isNamedRight, may, type Grant, type Right } from './grants.ts'
import { matchesPattern, patternOfKey, type KeyPattern } from './key-patterns.ts'
import { ANONYMOUS, type Principal } from './principal.ts'

/**
 * The rights that an operation can require. Each requirement lists alternatives, and an alternative lists rights that are all needed.
 * Errors suggest the first alternative, so it is the narrowest.
 */
export const REQUIREMENTS = {
  'see-topic': [['read'], ['produce'], ['manage'], ['observe']],
  read: [['read']],
  produce: [['produce']],
  'read-keys': [['read']],
  'produce-keys': [['produce']],
  manage: [['manage']],
  join: [['join']],
  consume: [['read', 'join']],
  'create-group': [['read', 'join'], ['manage']],
  'see-group': [['read', 'join'], ['manage'], ['observe']],
  'copy-groups': [
    ['read', 'observe'],
    ['read', 'manage'],
  ],
  'send-out': [['read', 'manage']],
  transact: [['transact']],
  'see-transaction': [['transact'], ['observe']],
  observe: [['observe']],
  operate: [['operate']],
  admin: [['admin']],
} as const satisfies Record<string, readonly (readonly Right[])[]>

export type Requirement = keyof typeof REQUIREMENTS

/** Whether a grant on some record keys can meet the requirement. Such an operation must restrict the caller to those keys. */
export function acceptsKeyGrants(requirement: string): requirement is 'read-keys' | 'produce-keys' {
  return requirement === 'read-keys' || requirement === 'produce-keys'
}

/** The names that a request refers to. They need not exist, and they are not validated yet. */
export interface Target {
  readonly topic?: string | undefined
  /** A consumer group, or a transactional id. */
  readonly group?: string | undefined
  /** The record keys that the caller must be granted, for 'read-keys' and 'produce-keys'. If omitted, a grant on any key will do. */
  readonly keys?: readonly KeyPattern[] | undefined
}

export function permits(grants: readonly Grant[], requirement: Requirement, target: Target = {}): boolean {
  const alternatives: readonly (readonly Right[])[] = REQUIREMENTS[requirement]
  if (alternatives.some((rights) => rights.every((right) => may(grants, right, spelled(right, target)))))
    return true
  if (!acceptsKeyGrants(requirement)) return false
  const own = grantedKeys(grants, REQUIREMENTS[requirement][0][0], target.topic ?? '')
  return own.length > 0 && firstBeyond(own, target) === undefined
}

/**
 * Whether the grants allow a transactional id that no other caller owns. That takes `transact` on the id, or any `produce` grant plus
 * `join` on a consumer group of the same name. The latter still keeps tenants apart, and suits Kafka Streams, whose transactional ids begin
 * with its group's name.
 */
export function mayUseTransactionalId(grants: readonly Grant[], id: string): boolean {
  const isProducer = grants.some((grant) => grant.startsWith('produce:'))
  return permits(grants, 'transact', { group: id }) || (isProducer && permits(grants, 'join', { group: id }))
}

function firstBeyond(own: readonly KeyPattern[], { keys = [] }: Target): KeyPattern | undefined {
  return keys.find((wanted) => !own.some((pattern) => matchesPattern(pattern, wanted)))
}

/**
 * Call this before looking anything up, so that the error does not reveal whether the target exists.
 * Errors: 'unauthenticated' for an anonymous caller, otherwise 'forbidden'. Both list the missing grants in `scope`.
 */
export function authorize(principal: Principal, requirement: Requirement, target: Target = {}): void {
  if (!permits(principal.grants, requirement, target))
    throw refusal(principal, missingGrants(principal.grants, requirement, target))
}

/** The narrowest grants that would meet the requirement. Empty if it is met. */
export function missingGrants(
  grants: readonly Grant[],
  requirement: Requirement,
  target: Target = {},
): Grant[] {
  if (permits(grants, requirement, target)) return []
  const rights: readonly Right[] = REQUIREMENTS[requirement][0]
  if (acceptsKeyGrants(requirement) && target.keys !== undefined) {
    const [right] = REQUIREMENTS[requirement][0]
    // Suggest a grant for only the first forbidden record key, because the result goes into an HTTP header. If that key is empty or too
    // long to appear in a grant, fall through and suggest a grant on the whole topic.
    const grant = `${grantOf(right, target)}/${firstBeyond(grantedKeys(grants, right, target.topic ?? ''), target) ?? ''}`
    if (GRANT.test(grant)) return [grant]
  }
  return rights
    .filter((right) => !may(grants, right, spelled(right, target)))
    .map((right) => grantOf(right, target))
}

/** Errors: 'unauthenticated', unless the caller has credentials or the cluster is open. */
export function requireCredentials(principal: Principal): void {
  if (principal.id === ANONYMOUS && !principal.isOpen) throw refusal(principal, [])
}

/** Keeps a caller that can only read from filling the write queue. Errors: 'unauthenticated', 'forbidden'. */
export function requireWriter(principal: Principal): void {
  if (principal.grants.some((grant) => /^(?:admin|produce|join)\b/.test(grant))) return
  throw new Refusal(
    principal,
    ['produce:*'],
    'Grants for the topics and groups that the request names are enough.',
  )
}

/** The error for a principal that lacks grants. It carries the principal and the missing grants for the audit log. */
export class Refusal extends SynodError {
  readonly principal: Principal
  readonly missing: readonly Grant[]

  constructor(principal: Principal, missing: readonly Grant[], hint?: string) {
    const grants = `the grant${missing.length === 1 ? '' : 's'} ${missing.join(' and ')}`
    const who = `${isNarrowedToken(principal) ? 'this token of ' : ''}'${principal.name}'`
    const [code, detail] =
      principal.id === ANONYMOUS
        ? (['unauthenticated', 'The request needs credentials, but has none.'] as const)
        : (['forbidden', `The request needs ${grants}, which ${who} does not have.`] as const)
    super(code, detail, {
      hint: hint ?? principal.whyClosed ?? rulesHint(principal),
      facts: { scope: missing.join(' ') },
    })
    this.principal = principal
    this.missing = missing
  }
}

export function refusal(principal: Principal, missing: readonly Grant[]): SynodError {
  return new Refusal(principal, missing)
}

function isNarrowedToken({ identity }: Principal): boolean {
  return identity.kind === 'token' && identity.grants !== undefined
}

/** The hint in a permission error, if the caller's grants come from a narrowed token or an issuer's rules. Otherwise undefined. */
function rulesHint(principal: Principal): string | undefined {
  const { issuer, grants } = principal
  if (isNarrowedToken(principal))
    return 'A token has only the grants that it was created with. Create another one, from an API key that has the grant.'
  if (issuer === undefined) return undefined
  const what = grants.length === 0 ? 'any grant' : 'this'
  return `No rule of the issuer gives you ${what}. To see why: synod whoami, or GET /v1/whoami. An administrator finds the rules with: ${sh`synod issuer show ${issuer.name}`}`
}

/** The name in the target that a named right applies to. */
export function nameFor(right: Right, { topic, group }: Target): string | undefined {
  return isForAnyText(right) ? group : topic
}

/** Whether the right applies to group names or transactional ids. Kafka's clients choose those freely, so grants percent-encode them. */
function isForAnyText(right: Right): boolean {
  return right === 'join' || right === 'transact'
}

/** The topic, group or transactional id that the right applies to, encoded as it appears in a grant. */
function spelled(right: Right, target: Target): string | undefined {
  const name = nameFor(right, target)
  return isForAnyText(right) && name !== undefined && /[^\w.-]/.test(name) ? patternOfKey(name) : name
}

function grantOf(right: Right, target: Target): Grant {
  if (!isNamedRight(right)) return right
  const grant = `${right}:${spelled(right, target)}`
  if (isForAnyText(right) && target.group !== undefined && GRANT.test(grant)) return grant
  // Sanitize the name, because it comes from the request and the grant goes into a header.
  return `${right}:${(nameFor(right, target) ?? '').slice(0, 249).replaceAll(/[^\w.-]/g, '?')}`
}
