import { RESERVED_TOPIC_PREFIX } from '../../base/topic.ts'

/** These rights apply to the names that a pattern covers: `join` to consumer groups, the others to topics. */
export const NAMED_RIGHTS = ['read', 'produce', 'manage', 'join'] as const
/** These rights apply to the whole cluster. Each includes the ones before it, and `admin` includes all rights. */
export const CLUSTER_RIGHTS = ['observe', 'operate', 'admin'] as const

export type NamedRight = (typeof NAMED_RIGHTS)[number]
export type Right = NamedRight | (typeof CLUSTER_RIGHTS)[number]

export function isNamedRight(right: Right): right is NamedRight {
  return (NAMED_RIGHTS as readonly Right[]).includes(right)
}

/**
 * A right as text: `admin`, `read:orders` or `read:orders-*`. Commands, JSON, `scope` claims and errors all use this
 * form. Grants only allow, so their order has no meaning, and one more grant never takes anything away.
 */
export type Grant = string

export const GRANTS_MAX = 100
export const GRANT = /^(?:observe|operate|admin|(?:read|produce|manage|join):(?:[\w.-]{1,249}\*?|\*))$/
export const GRANT_HINT =
  'A grant is admin, operate, observe, or one of read, produce, manage and join with a name or a prefix, ' +
  'such as read:orders or produce:orders-*.'

/** Whether the grants give `right`, on `name` if the right needs one. Every access decision comes down to this function. */
export function may(grants: readonly Grant[], right: Right, name = ''): boolean {
  for (const grant of grants) {
    if (grant === 'admin') return true
    if (right === 'observe' && grant === 'operate') return true
    if (!grant.startsWith(right)) continue
    if (grant.length === right.length || matches(grant.slice(right.length + 1), name)) return true
  }
  return false
}

/** A pattern covers an internal topic only if it spells out the reserved prefix, so `read:*` excludes the audit log. */
function matches(pattern: string, name: string): boolean {
  if (!pattern.endsWith('*')) return pattern === name
  if (name.startsWith(RESERVED_TOPIC_PREFIX) && !pattern.startsWith(RESERVED_TOPIC_PREFIX)) return false
  return name.startsWith(pattern.slice(0, -1))
}

/** Whether the grants allow everything that `grant` allows. */
export function covers(grants: readonly Grant[], grant: Grant): boolean {
  // A pattern can be tested like a name: only a pattern that is at least as wide matches its asterisk.
  const [right, pattern] = grant.split(':')
  return may(grants, right as Right, pattern)
}

/** The grants that allow only what both lists allow. Two patterns overlap only if one covers the other. */
export function intersect(one: readonly Grant[], other: readonly Grant[]): Grant[] {
  const common = [
    ...one.filter((grant) => covers(other, grant)),
    ...other.filter((grant) => covers(one, grant)),
  ]
  return [...new Set(common)]
}

/** The patterns of the grants that give one of these rights. */
export function patternsOf(grants: readonly Grant[], rights: readonly Right[]): string[] {
  return grants.flatMap((grant) => {
    const [right, pattern] = grant.split(':')
    return pattern !== undefined && rights.includes(right as Right) ? [pattern] : []
  })
}
