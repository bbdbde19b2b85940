import { claimNameOf, isWordList } from './claim-values.ts'
import { covers, GRANT } from './grants.ts'
import { CERTIFICATE_CLAIMS, type IssuerSpec, type Rule } from './issuers.ts'
import { PLACEHOLDER, subjectProblem } from './rules.ts'

/** What is wrong with a rule, as the rest of a sentence, and how to correct it. */
export type RuleProblem = readonly [what: string, hint: string]

/** Detects a nested claim written as JSONPath, or with dots as other products do for Keycloak. Other names may really contain dots. */
const DOTTED_PATH = /^(?:\$\.|(?=(?:realm|resource)_access\.))(.*)$/s
const BAD_POINTER = /\/\/|\/$|~(?![01])/

/** Finds a mistake that keeps a rule from ever granting anything. `rule-outcomes.ts` explains failures that depend on the caller. */
export function ruleProblem(rule: Rule, issuer: IssuerSpec): RuleProblem | undefined {
  const { grants = [], within = [], limits = {} } = rule
  if (grants.length + within.length + Object.keys(limits).length === 0)
    return ['has no effect', 'Give it `grants`, `within` or `limits`.']
  const problem = claimProblem(rule.claim, issuer) ?? valueProblem(rule, issuer)
  return problem && [`cannot match: ${problem[0]}`, problem[1]]
}

function claimProblem(claim: string, { kind }: IssuerSpec): RuleProblem | undefined {
  if (kind === 'certificate' && !CERTIFICATE_CLAIMS.some((known) => known === claim))
    return [`certificates have no claim '${claim}'`, 'Use cn, uri or dns.']
  const dotted = DOTTED_PATH.exec(claim)?.[1]
  if (dotted !== undefined)
    return ['dots do not lead into nested claims', `Write the claim as ${claimNameOf(dotted.split('.'))}`]
  if (claim.startsWith('/') && BAD_POINTER.test(claim))
    return [
      `'${claim}' is not a JSON pointer to a claim`,
      'Write a claim that is named by a URL without a slash in front. Within a pointer, write / as ~1 and ~ as ~0.',
    ]
  return undefined
}

function valueProblem(rule: Rule, issuer: IssuerSpec): RuleProblem | undefined {
  const { claim, value, within = [] } = rule
  if (value === undefined) return undefined
  const isPrefix = value.endsWith('*')
  const text = isPrefix ? value.slice(0, -1) : value
  const isWildcardCertificate = issuer.kind === 'certificate' && /^\*\.[^*]+$/.test(value)
  if (text.includes('*') && !isWildcardCertificate)
    return [
      'an asterisk works only at the end of `value`',
      'Use a prefix, or a claim that holds only the part that you want to compare.',
    ]
  if (text.includes(PLACEHOLDER))
    return ['{sub} works only in `grants` and `within`', 'Leave out `value` to match every subject.']
  if (isWordList(claim) && text.includes(' '))
    return [`the words of '${claim}' are compared one by one`, 'Write one rule for each word.']
  // The subject is not known here, so assume the widest case: treat everything from {sub} on as a wildcard.
  const widest = within.map((grant) => grant.replace(/\{sub\}.*/, '*'))
  if (within.length > 0 && !isPrefix && !(GRANT.test(value) && covers(widest, value)))
    return [`'${value}' is no grant that \`within\` covers`, 'Use `grants` instead, or leave out `value`.']
  if (issuer.kind === 'certificate') return undefined
  if (claim === 'iss' && !(isPrefix ? issuer.issuer.startsWith(text) : issuer.issuer === text))
    return ['`iss` always equals `issuer`', 'Leave out `value` to match every caller.']
  const why = claim === (issuer.subjectClaim ?? 'sub') && text !== '' ? subjectProblem(rule, text) : undefined
  if (why !== undefined)
    return [
      `a subject such as '${value}' cannot replace {sub}`,
      `It ${why}. Write the names out, or choose another \`subjectClaim\`.`,
    ]
  return undefined
}
