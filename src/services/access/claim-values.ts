import { isJsonObject } from '../../base/json.ts'
import type { Claims, Scalar, Statement } from './statement.ts'

/** The claims that are split at spaces: only OAuth scopes. Splitting others would put the group `not admins` into `admins`. */
const WORD_LIST = /^\/?(?:scope|scp)$/

/** The values that a rule compares. `claim` is a name or a JSON pointer. */
export function valuesOf({ claims, matched }: Statement, claim: string): readonly Scalar[] {
  if (matched !== undefined) return matched.find(([name]) => name === claim)?.slice(1) ?? []
  const found = claimAt(claims, claim)
  if (typeof found === 'string' && isWordList(claim)) return found.split(' ')
  // For an object, use its property names, because the identity provider Zitadel lists roles that way.
  if (isJsonObject(found)) return Object.keys(found).filter((name) => isSet(found[name]))
  return [found].flat().filter((item) => isScalar(item))
}

/** Follows a JSON pointer (RFC 6901). Inherited members such as `constructor` are not claims. */
export function claimAt(claims: Claims, claim: string): unknown {
  let found: unknown = claims
  for (const step of pathOf(claim)) {
    if (typeof found !== 'object' || found === null || !Object.hasOwn(found, step)) return undefined
    found = (found as Claims)[step]
  }
  return found
}

export function pathOf(claim: string): string[] {
  const unescape = (step: string) => step.replaceAll('~1', '/').replaceAll('~0', '~')
  return claim.startsWith('/') ? claim.slice(1).split('/').map(unescape) : [claim]
}

/** How a rule names the claim at this path. */
export function claimNameOf(path: readonly string[]): string {
  if (path.length === 1) return path[0]!
  return path.map((step) => `/${step.replaceAll('~', '~0').replaceAll('/', '~1')}`).join('')
}

export function isWordList(claim: string): boolean {
  return WORD_LIST.test(claim)
}

function isScalar(value: unknown): value is Scalar {
  // Ignore numbers beyond the safe range. Parsing has rounded them, so one could equal the id of another caller.
  if (typeof value === 'number') return Math.abs(value) <= Number.MAX_SAFE_INTEGER
  return typeof value === 'string' || typeof value === 'boolean'
}

function isSet(value: unknown): boolean {
  return typeof value === 'object' && value !== null ? Object.keys(value).length > 0 : Boolean(value)
}
