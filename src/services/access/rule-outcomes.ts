import { cutShort } from '../../base/display/words.ts'
import { matchesPattern } from './key-patterns.ts'
import { isJsonObject } from '../../base/json.ts'
import { suggestName } from '../../base/did-you-mean.ts'
import { claimAt, claimNameOf, pathOf, valuesOf } from './claim-values.ts'
import type { Issuer, Rule } from './issuers.ts'
import type { Principal } from './principal.ts'
import { grantsOf, matchingValues, subjectProblem } from './rules.ts'
import type { Claims, Scalar, Statement } from './statement.ts'

export const RULE_OUTCOMES = [
  'matched',
  'claim-missing',
  'wrong-type',
  'value-differs',
  'not-within',
  'subject-unfit',
  'not-in-login',
] as const

/** The result of applying one rule to one caller. */
export interface RuleOutcome {
  readonly claim: string
  readonly outcome: (typeof RULE_OUTCOMES)[number]
  readonly detail: string
}

type Finding = readonly [RuleOutcome['outcome'], detail: string]

const SHOWN = { values: 3, characters: 80 }
/** Limits the search for a "did you mean" suggestion when a rule names a claim that the caller does not have. */
const SEARCHED = { claims: 100, depth: 3 }

/**
 * Explains why each rule of the caller's issuer did or did not match. Anyone can get a JWT from Google or GitHub, so the rules stay
 * private: for a rule that does not match, this reveals the claim's name, but neither the required value nor the grants.
 */
export function explainRules({ identity }: Principal, issuers: readonly Issuer[]): RuleOutcome[] | undefined {
  if (identity.kind !== 'jwt' && identity.kind !== 'certificate') return undefined
  // Explain nothing for a token with narrowed grants. Its bearer must not learn the other grants of the login that created it.
  if (identity.kind === 'jwt' && identity.grants !== undefined) return undefined
  const paths = pathsIn(identity.claims)
  return issuers
    .find(({ name }) => name === identity.issuerName)
    ?.rules.map((rule) => {
      const values = matchingValues(rule, identity)
      const [outcome, detail] =
        values.length > 0 ? whatItGives(rule, values, identity) : whyUnmatched(rule, identity, paths)
      return { claim: rule.claim, outcome, detail }
    })
}

function whatItGives(rule: Rule, values: readonly Scalar[], { subject }: Statement): Finding {
  const grants = grantsOf(rule, values, subject)
  const gives = grants.length === 0 ? '' : `It gives ${listed(grants)}.`
  const why = subjectProblem(rule, subject)
  if (why !== undefined)
    return [
      'subject-unfit',
      `Its grants with {sub} are left out, because your subject ${listed([subject])} ${why}. ${gives}`.trim(),
    ]
  if (grants.length === 0 && rule.within !== undefined)
    return ['not-within', `Your claim has ${listed(values)}, but no grant that the rule allows.`]
  return ['matched', gives || 'It sets limits.']
}

function whyUnmatched(rule: Rule, statement: Statement, paths: readonly string[][]): Finding {
  if (statement.matched !== undefined)
    return [
      'not-in-login',
      'It did not match when you logged in. To see why, call whoami with the JWT itself.',
    ]
  const found = claimAt(statement.claims, rule.claim)
  if (found === undefined || found === null)
    return ['claim-missing', `You have no such claim. ${missingHint(rule.claim, statement, paths)}`.trim()]
  const values = valuesOf(statement, rule.claim)
  if (values.length === 0 && typeof found === 'number')
    return ['wrong-type', 'Your claim is a number that is too large to compare. The issuer must send text.']
  if (values.length === 0 && Array.isArray(found) && found.length > 0)
    return ['wrong-type', 'Your claim is a list, but rules compare only texts, numbers and booleans in it.']
  if (values.length === 0) return ['value-differs', 'Your claim is empty.']
  const inner = isJsonObject(found)
    ? Object.keys(found).find((name) => Array.isArray(found[name]))
    : undefined
  if (inner !== undefined)
    return [
      'wrong-type',
      `Your claim is an object. Does the rule mean ${listed([claimNameOf([...pathOf(rule.claim), inner])])}?`,
    ]
  return ['value-differs', `Your claim has ${listed(values)}. ${differenceOf(rule, values)}`]
}

function differenceOf({ value: pattern }: Rule, values: readonly Scalar[]): string {
  if (pattern === undefined) return 'That counts as not set.'
  const texts = values.map(String)
  const lowerCase = pattern.toLowerCase()
  if (texts.some((text) => matchesPattern(lowerCase, text.toLowerCase())))
    return 'The rule differs in upper and lower case.'
  if (texts.some((text) => text.startsWith('/') && matchesPattern(pattern, text.slice(1))))
    return 'The rule lacks the slash in front.'
  if (texts.length === 1 && texts[0]!.split(/[\s,"[\]]+/).some((word) => matchesPattern(pattern, word)))
    return 'That is one text. The issuer must send a list.'
  return 'The rule asks for another value.'
}

function missingHint(claim: string, { claims }: Statement, paths: readonly string[][]): string {
  if (claim === 'groups' && (claimAt(claims, '/_claim_names/groups') ?? claims['hasgroups']) !== undefined)
    return 'You are in more groups than the issuer puts into a JWT. Let it send only the groups of this application, or use roles.'
  if (claim === 'sub') return 'For a JWT without `sub`, name the claim that is its subject.'
  // `roles` may mean `/realm_access/roles` or `https://example.org/roles`, and `a.b` may mean `/a/b`.
  const wordsOf = (name: string) => name.split(/~1|[/.:]/).filter((word) => word !== '')
  const [names, words] = [paths.map(claimNameOf), wordsOf(claim)]
  const meant =
    names.find((name) => wordsOf(name).join() === words.join()) ??
    names.find((name) => wordsOf(name).at(-1) === words.at(-1)) ??
    names.find((name) => [name, claim].toSorted().join() === 'scope,scp') ??
    // Suggest a typo only for longer names. The standard claims have three letters, and would pass for typos of each other.
    (claim.length > 3 ? suggestName(claim, names) : undefined)
  return meant === undefined ? '' : `Does the rule mean ${listed([meant])}?`
}

/** The paths of the claims, the outer ones first. */
function pathsIn(claims: Claims): string[][] {
  const found: [path: string[], value: unknown][] = [[[], claims]]
  for (const [path, value] of found) {
    if (!isJsonObject(value) || path.length === SEARCHED.depth) continue
    for (const name of Object.keys(value))
      if (found.length <= SEARCHED.claims && name.length <= SHOWN.characters)
        found.push([[...path, name], value[name]])
  }
  return found.slice(1).map(([path]) => path)
}

function listed(values: readonly Scalar[]): string {
  const shown = values.slice(0, SHOWN.values).map((value) => {
    if (typeof value !== 'string') return String(value)
    return `'${cutShort(value, SHOWN.characters).replaceAll(/\p{C}/gu, '?')}'`
  })
  return shown.join(', ') + (values.length > shown.length ? ` and ${values.length - shown.length} more` : '')
}
