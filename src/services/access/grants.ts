import { RESERVED_TOPIC_PREFIX } from '../../base/topic.ts'
import {
  ENCODED_BYTE,
  matchesPattern,
  KEY_PATTERN_BYTES_MAX,
  patternOfKey,
  type KeyPattern,
} from './key-patterns.ts'

/** These rights apply to the names that a pattern covers: `join` to consumer groups, `transact` to transactional ids, the others to topics. */
export const NAMED_RIGHTS = ['read', 'produce', 'manage', 'join', 'transact'] as const
/** These rights apply to the whole cluster. Each includes the ones before it, and `admin` includes all rights. */
export const CLUSTER_RIGHTS = ['observe', 'operate', 'admin'] as const

export type NamedRight = (typeof NAMED_RIGHTS)[number]
export type Right = NamedRight | (typeof CLUSTER_RIGHTS)[number]

export function isNamedRight(right: Right): right is NamedRight {
  return (NAMED_RIGHTS as readonly Right[]).includes(right)
}

/**
 * A right as text: `admin`, `read:orders` or `read:orders-*`. A key grant, such as `read:orders/ada`, gives `read` or
 * `produce` for some record keys only. Commands, JSON, `scope` claims and errors all use this form. Grants only allow, so
 * their order has no meaning, and one more grant never takes anything away.
 */
export type Grant = string

export const GRANTS_MAX = 100
const NAME_PATTERN = '(?:[\\w.-]{1,249}\\*?|\\*)'
/** The regular expression source for the start of a grant on record keys, such as `read:orders/`. */
export const KEY_GRANT_START = `(?:read|produce):${NAME_PATTERN}/`
export const GRANT = new RegExp(
  `^(?:observe|operate|admin|(?:read|produce|manage):${NAME_PATTERN}|(?:join|transact):(?:${ENCODED_BYTE}{1,255}\\*?|\\*)|` +
    `${KEY_GRANT_START}${ENCODED_BYTE}{1,${KEY_PATTERN_BYTES_MAX}}\\*?)$`,
)
export const GRANT_HINT =
  'A grant is admin, operate, observe, or one of read, produce, manage, join and transact with a name or a prefix, ' +
  'such as read:orders or produce:orders-*. For some record keys only, write read:orders/ada or produce:orders/eu.*, ' +
  'with every byte of the key, as of a group’s name, as %XX in capitals, except letters, digits and ._~-, which stay as they are.'

/** The grant that this text would be if its key were percent-encoded. Undefined if it has another mistake. */
export function withEncodedKey(text: string): Grant | undefined {
  const [, start, key = '', wildcard] = /^([^/]+\/)([^%]+?)(\*?)$/.exec(text) ?? []
  const grant = `${start}${patternOfKey(key)}${wildcard}`
  return GRANT.test(grant) ? grant : undefined
}

export function isKeyGrant(grant: Grant): boolean {
  return grant.includes('/')
}

export function partsOfGrant(grant: Grant): { right: Right; name?: string; keys?: KeyPattern } {
  const [right, name, keys] = grant.split(/[:/]/)
  return { right: right as Right, ...(name !== undefined && { name }), ...(keys !== undefined && { keys }) }
}

/** Whether the grants give `right`, on the whole topic or group `name` if it takes one. Grants on record keys never count here. */
export function may(grants: readonly Grant[], right: Right, name = ''): boolean {
  for (const grant of grants) {
    if (grant === 'admin') return true
    if (right === 'observe' && grant === 'operate') return true
    if (!grant.startsWith(right)) continue
    if (grant.length === right.length) return true
    if (matches(grant.slice(right.length + 1), name) && !grant.includes('/')) return true
  }
  return false
}

/** The record key patterns on which the grants give `right`. Grants on the whole topic are not listed: check those with `may`. */
export function grantedKeys(grants: readonly Grant[], right: Right, topic: string): KeyPattern[] {
  const patterns: KeyPattern[] = []
  for (const grant of grants) {
    const slash = grant.indexOf('/')
    if (slash !== -1 && grant.startsWith(right) && matches(grant.slice(right.length + 1, slash), topic))
      patterns.push(grant.slice(slash + 1))
  }
  return patterns
}

/** A pattern covers an internal topic only if it spells out the reserved prefix, so `read:*` excludes the audit log. */
function matches(pattern: string, name: string): boolean {
  if (!pattern.endsWith('*')) return pattern === name
  if (name.startsWith(RESERVED_TOPIC_PREFIX) && !pattern.startsWith(RESERVED_TOPIC_PREFIX)) return false
  return name.startsWith(pattern.slice(0, -1))
}

/** Whether the grants allow everything that `grant` allows. */
export function covers(grants: readonly Grant[], grant: Grant): boolean {
  // Test the grant's pattern as if it were a name. That works because only a pattern that is at least as wide matches its asterisk.
  const { right, name = '', keys } = partsOfGrant(grant)
  if (may(grants, right, name)) return true
  return keys !== undefined && grantedKeys(grants, right, name).some((own) => matchesPattern(own, keys))
}

/** The grants that allow exactly what both lists allow. */
export function intersect(one: readonly Grant[], other: readonly Grant[]): Grant[] {
  const common = new Set([
    ...one.filter((grant) => covers(other, grant)),
    ...other.filter((grant) => covers(one, grant)),
  ])
  // Intersect the remaining grants pairwise, which takes quadratic time. A caller cannot exploit that with a large token: a new token's
  // grants are all covered by its key's, so none of them remains here.
  const [oneRest, otherRest] = [one, other].map((grants) => grants.filter((grant) => !common.has(grant)))
  for (const grant of [...overlaps(oneRest!, otherRest!), ...overlaps(otherRest!, oneRest!)])
    common.add(grant)
  return [...common]
}

/**
 * The intersections of grants that overlap only partly. Patterns are either nested or disjoint, so this happens only if one grant has fewer
 * record keys and the other fewer topics, like `read:orders-*` for the key `ada`, and `read:orders-eu`.
 */
function overlaps(withFewerKeys: readonly Grant[], withFewerTopics: readonly Grant[]): Grant[] {
  return withFewerKeys.filter(isKeyGrant).flatMap((grant) => {
    const { right, name, keys } = partsOfGrant(grant)
    return withFewerTopics
      .map(partsOfGrant)
      .filter(
        (each) =>
          each.right === right && matches(name!, each.name!) && matchesPattern(each.keys ?? '*', keys!),
      )
      .map((each) => `${right}:${each.name}/${keys}`)
  })
}

/** The patterns of the grants that give one of these rights on whole topics or groups. */
export function patternsOf(grants: readonly Grant[], rights: readonly Right[]): string[] {
  return grants.flatMap((grant) => {
    const { right, name, keys } = partsOfGrant(grant)
    return name !== undefined && keys === undefined && rights.includes(right) ? [name] : []
  })
}
