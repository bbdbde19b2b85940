import assert from 'node:assert/strict'
import fc from 'fast-check'
import { loginClaims } from '../../../../src/services/access/derived-claims.ts'
import type { Issuer, Rule } from '../../../../src/services/access/issuers.ts'
import { explainRules } from '../../../../src/services/access/rule-outcomes.ts'
import { principalOf } from '../../../../src/services/access/rules.ts'
import type { Claims, JwtIdentity } from '../../../../src/services/access/statement.ts'
import { scaled, test } from '../../../support/runner/tiers.ts'

function callerWith(rules: readonly Rule[], claims: Claims, subject = 'ada') {
  const trust = { issuer: 'corp', audience: 'synod', algorithms: [] }
  const issuer: Issuer = { kind: 'jwt', name: 'corp', version: 'v1', ...trust, rules, blocked: [] }
  const proof = { algorithm: '', source: '', key: '', publishedAtMs: 0, audience: 'synod' }
  const principal = principalOf(
    { kind: 'jwt', issuerName: 'corp', subject, claims, expiresAtMs: 1, proof },
    issuer,
  )
  const login = JSON.parse(JSON.stringify(loginClaims(principal, [issuer], 0))) as JwtIdentity
  return { issuer, principal, login, outcomes: explainRules(principal, [issuer])! }
}

test('whoami says why a rule gives nothing, and reveals neither its value nor its grants', () => {
  const keycloak = { realm_access: { roles: ['staff'] } }
  const cases: [claim: string, claims: Claims, outcome: string, detail: RegExp][] = [
    ['groups', { sub: 'ada' }, 'claim-missing', /no such claim\.$/],
    ['group', { groups: [] }, 'claim-missing', /mean 'groups'/],
    ['scope', { scp: 'a' }, 'claim-missing', /mean 'scp'/],
    ['oid', { sid: 'a' }, 'claim-missing', /no such claim\.$/],
    ['roles', keycloak, 'claim-missing', /mean '\/realm_access\/roles'/],
    ['roles', { 'https://example.org/roles': [] }, 'claim-missing', /mean 'https:\/\/example.org\/roles'/],
    [
      'kubernetes.io.pod.name',
      { name: 'x', 'kubernetes.io': { pod: { name: 'a' } } },
      'claim-missing',
      /mean '\/kubernetes.io\/pod\/name'/,
    ],
    ['groups', { _claim_names: { groups: 'src1' } }, 'claim-missing', /more groups than/],
    ['realm_access', keycloak, 'wrong-type', /mean '\/realm_access\/roles'/],
    ['groups', { groups: [{ name: 'x' }] }, 'wrong-type', /only texts, numbers and booleans/],
    ['id', { id: 2 ** 60 }, 'wrong-type', /too large/],
    ['groups', { groups: [] }, 'value-differs', /empty/],
    [
      'groups',
      { groups: ['a', 1, true, 'd', 'e'] },
      'value-differs',
      /has 'a', 1, true and 2 more\. .* another value/,
    ],
    ['groups', { groups: ['HIDDEN'] }, 'value-differs', /upper and lower case/],
    ['groups', { groups: ['\u001b[2J'] }, 'value-differs', /has '\?\[2J'/],
  ]
  for (const [claim, claims, outcome, detail] of cases) {
    const { outcomes } = callerWith([{ claim, value: 'hidden', grants: ['read:hidden'] }], claims)
    assert.equal(outcomes[0]!.outcome, outcome, claim)
    assert.match(outcomes[0]!.detail, detail)
    assert.doesNotMatch(JSON.stringify(outcomes), /hidden/)
  }
})

test('whoami says what a matching rule gives and leaves out', () => {
  const rules = [
    { claim: 'sub', grants: ['observe', 'read:hidden.{sub}'] },
    { claim: 'scope', within: ['read:hidden.*'] },
    { claim: 'sub', limits: { streams: 1 } },
    { claim: 'admin', grants: ['admin'] },
    { claim: 'groups', value: 'b', grants: ['admin'] },
  ]
  const claims = { sub: 'auth0|1', scope: 'openid', admin: false, groups: 'a,b' }
  const { outcomes, login, issuer } = callerWith(rules, claims, 'auth0|1')
  assert.deepEqual(
    outcomes.map(({ outcome, detail }) => `${outcome}: ${detail}`),
    [
      "subject-unfit: Its grants with {sub} are left out, because your subject 'auth0|1' is not 1 to 64 letters, digits, _ or -. It gives 'observe'.",
      "not-within: Your claim has 'openid', but no grant that the rule allows.",
      'matched: It sets limits.',
      'value-differs: Your claim has false. That counts as not set.',
      "value-differs: Your claim has 'a,b'. That is one text. The issuer must send a list.",
    ],
  )
  assert.equal(explainRules(principalOf(login, issuer), [issuer])![3]!.outcome, 'not-in-login')
  assert.equal(explainRules(principalOf({ ...login, grants: [] }, issuer), [issuer]), undefined)
})

test('a login has the rights of its JWT, and never more under other rules @scaled', () => {
  const scalar = fc.constantFrom('a', 'ab', 'read:a', 'read:a read:b', '', 'false', false, true, 0, 1)
  const member = fc.constantFrom('a', '0', 'scope')
  const flat = fc.oneof(scalar, fc.array(scalar, { maxLength: 3 }))
  const claims = fc.dictionary(member, fc.oneof(flat, fc.dictionary(member, flat)))
  const rules = fc.array(
    fc.record(
      {
        claim: fc.constantFrom('a', 'scope', '/a', '/a/0', '/a/a', '/scope'),
        value: fc.constantFrom('a', 'a*', '*', 'false', '0', 'read:*'),
        grants: fc.constantFrom(['observe'], ['join:a'], ['manage:a']),
        within: fc.constantFrom(['read:a'], ['read:*']),
      },
      { requiredKeys: ['claim'] },
    ),
  )
  fc.assert(
    fc.property(claims, rules, rules, (given, before, after) => {
      const { issuer, principal, login } = callerWith(before, given)
      assert.deepEqual(new Set(principalOf(login, issuer).grants), new Set(principal.grants))
      const later = callerWith(after, given)
      for (const grant of principalOf(login, later.issuer).grants)
        assert.ok(later.principal.grants.includes(grant))
    }),
    { numRuns: scaled(1_000) },
  )
})
