import assert from 'node:assert/strict'
import fc from 'fast-check'
import { covers, may } from '../../../../src/services/access/grants.ts'
import type { Issuer, Rule } from '../../../../src/services/access/issuers.ts'
import { patternOfKey } from '../../../../src/services/access/key-patterns.ts'
import { authorOf, type Author } from '../../../../src/services/access/principal.ts'
import { principalOf, RULE_GRANT } from '../../../../src/services/access/rules.ts'
import type { Claims } from '../../../../src/services/access/statement.ts'
import { authorProblem } from '../../../../src/services/metadata/machine/commands.ts'
import { Tables } from '../../../../src/services/metadata/machine/tables/tables.ts'
import { formedMetadata, restoreFrom } from '../../metadata/command-arbitrary.ts'
import { scaled, test } from '../../../support/runner/tiers.ts'

const issuerWith = (rules: readonly Rule[]): Issuer => ({
  kind: 'certificate',
  name: 'corp',
  version: 'v1',
  rules,
  blocked: [],
})

function apply(rules: readonly Rule[], claims: Claims, subject = 'ada') {
  return principalOf(
    { kind: 'certificate', issuerName: 'corp', subject, claims, expiresAtMs: 1 },
    issuerWith(rules),
  )
}

test('a rule matches whole values, items of lists and words of scopes', () => {
  const cases: [claim: string, value: string | undefined, claims: Claims, isMatch: boolean][] = [
    ['groups', 'admins', { groups: ['staff', 'admins'] }, true],
    ['groups', 'admins', { groups: 'admins' }, true],
    ['groups', 'admins', { groups: 'not admins' }, false],
    ['groups', 'admins', { groups: ['admins-old', ['admins'], { admins: 1 }] }, false],
    ['scope', 'b', { scope: 'a b' }, true],
    ['sub', 'prod:*', { sub: 'prod:billing' }, true],
    ['sub', 'prod:*', { sub: 'test:prod:billing' }, false],
    ['verified', 'true', { verified: true }, true],
    ['admin', undefined, { admin: 'yes' }, true],
    ['admin', undefined, { admin: [false, 0, '', null] }, false],
    ['/scope', 'b', { scope: 'a b' }, true],
    ['level', '3', { level: 3 }, true],
    ['id', '252855702316398080', JSON.parse('{"id":252855702316398078}') as Claims, false],
    ['roles', 'admin', { roles: { admin: { org: 'example.org' } } }, true],
    ['roles', undefined, { roles: { admin: false, writer: {}, reader: [] } }, false],
    ['constructor', undefined, {}, false],
    ['/constructor/name', undefined, {}, false],
    ['/a~1b/roles', 'x', { 'a/b': { roles: ['x'] } }, true],
    ['https://example.org/roles', 'x', { 'https://example.org/roles': ['x'] }, true],
  ]
  for (const [claim, value, claims, isMatch] of cases)
    assert.equal(
      apply([{ claim, value, grants: ['observe'] }], claims).grants.length,
      Number(isMatch),
      JSON.stringify([claim, claims]),
    )
})

test('a grant that a caller names counts only if `within` covers it', () => {
  const scope =
    'admin read:* read:chat.1 read:chat.a* manage:chat.1 read:inbox.ada read:inbox.bob read:chat.{sub}'
  const { grants } = apply([{ claim: 'scope', within: ['read:chat.*', 'read:inbox.{sub}'] }], { scope })
  assert.deepEqual(grants, ['read:chat.1', 'read:chat.a*', 'read:inbox.ada'])
})

test('no subject reaches the topics of another @scaled', () => {
  for (const grant of [
    'read:{sub}',
    'read:{sub}.*',
    'read:a.{sub}*',
    'read:a-{sub}.*',
    'read:a.{sub}-b',
    'read:a.{sub}.{sub}',
  ])
    assert.doesNotMatch(grant, RULE_GRANT)
  const name = fc.string({ unit: fc.constantFrom('a', 'b', '.', '*', '$&', '-'), minLength: 1, maxLength: 3 })
  const rules = [{ claim: 'cn', grants: ['read:in.{sub}', 'read:in.{sub}.*'] }]
  fc.assert(
    fc.property(name, name, (subject, topic) => {
      const isOwn = /^[ab-]+$/.test(subject) && topic.split('.')[0] === subject
      assert.equal(may(apply(rules, { cn: subject }, subject).grants, 'read', `in.${topic}`), isOwn)
    }),
    { numRuns: scaled(2_000) },
  )
})

test('no subject reaches the keys of another, whatever characters it has @scaled', () => {
  for (const grant of ['read:t/{sub}*', 'read:t/{sub}{sub}', 'manage:t/{sub}', 'read:t/{sub}/a'])
    assert.doesNotMatch(grant, RULE_GRANT)
  const unit = fc.constantFrom('a', 'A', '2', '.', '*', '/', '%', ':', '$&', 'é')
  const name = fc.string({ unit, minLength: 1, maxLength: 3 })
  const mayRead = (grants: string[], subject: string, key: string) =>
    covers(apply([{ claim: 'cn', grants }], { cn: subject }, subject).grants, `read:t/${patternOfKey(key)}`)
  const nested = ['read:t/{sub}', 'read:t/{sub}%2F*']
  for (const grant of nested) assert.match(grant, RULE_GRANT)
  fc.assert(
    fc.property(name, name, (subject, rest) => {
      for (const key of [subject, rest, subject + rest, subject.slice(0, -1) + rest, `${subject}/${rest}`]) {
        assert.equal(mayRead(['read:t/{sub}'], subject, key), key === subject)
        assert.equal(mayRead(nested, subject, key), key.split('/')[0] === subject)
      }
    }),
    { numRuns: scaled(500) },
  )
  const long = 'é'.repeat(200)
  assert.deepEqual(apply([{ claim: 'cn', grants: nested }], { cn: long }, long).grants, [])
})

test('a caller may name a key grant that `within` covers, but no wider one', () => {
  const scope = 'read:chat.1/ada read:orders/ada read:orders/ada* read:orders/bob read:orders'
  const { grants } = apply([{ claim: 'scope', within: ['read:chat.*', 'read:orders/{sub}'] }], { scope })
  assert.deepEqual(grants, ['read:chat.1/ada', 'read:orders/ada'])
})

test('each limit is the highest that a matching rule sets', () => {
  const rules = [
    { claim: 'cn', limits: { streams: 5, requestsPerSecond: 10 } },
    { claim: 'cn', value: 'ada', limits: { streams: 50 } },
    { claim: 'cn', value: 'ada', grants: ['admin'] },
    { claim: 'cn', value: 'bob', limits: { requestsPerSecond: 1_000 } },
  ]
  assert.deepEqual(apply(rules, { cn: 'ada' }).limits, { streams: 50, requestsPerSecond: 10 })
})

test('a command applies only while the issuer of its author is unchanged', () => {
  const { access } = new Tables()
  const codeFor = (by: Author) => authorProblem({ kind: 'deleteIssuer', name: 'x', by }, access)?.code
  const author = authorOf(apply([], {}))
  access.issuerTable.put(issuerWith([]))
  assert.deepEqual([codeFor(author), codeFor({ principal: 'anonymous' })], [undefined, 'unauthenticated'])
  access.issuerTable.put({ ...issuerWith([]), version: 'v2', blocked: ['ada'] })
  assert.equal(codeFor(author), 'replica-behind')
  access.issuerTable.delete('corp')
  assert.equal(codeFor(author), 'forbidden')
})

test('a checkpoint holds the issuers, and a reset to it announces them', () => {
  const { metadata, run } = formedMetadata(0)
  run({ kind: 'putIssuer', issuer: issuerWith([]) })
  const reset = restoreFrom([...metadata.allRows()])
  assert.deepEqual(reset.access.issuers(), [issuerWith([])])
  assert.deepEqual(reset.takeResetEvents(), [{ kind: 'access-changed' }])
})
