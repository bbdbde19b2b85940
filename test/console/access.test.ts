import assert from 'node:assert/strict'
import { test } from 'node:test'
import { effectOf, grantsOf, matchesNoTopic, permissionsOf } from '../../console/access/rights.ts'
import { firstCommand, keysText, lockoutText } from '../../console/access/sentences.ts'

const keyOf = (id: string, grants: string[], expiresAtMs?: number) => ({
  id,
  name: id,
  grants,
  limits: {},
  ...(expiresAtMs !== undefined && { expiresAt: new Date(expiresAtMs).toISOString() }),
})

test('the form of a key keeps all of its grants, and adds none', () => {
  for (const grants of [
    [],
    ['admin'],
    ['observe', 'read:*', 'manage:tmp-*'],
    ['join:a', 'read:orders', 'join:b*', 'read:stock', 'produce:orders'],
    ['read:orders/ada', 'read:orders', 'join:a', 'produce:orders-*/eu%2F*'],
  ])
    assert.deepEqual(grantsOf(permissionsOf(grants)).sort(), grants.toSorted())
})

test('a pattern says which topics it covers, but only if all topics are known', () => {
  const effect = (topics: string, existing?: string[]) =>
    effectOf({ purpose: 'read', topics, groups: '' }, existing)
  assert.equal(effect('o*', ['orders', 'offers', 'stock']), 'Covers orders and offers, and later ones.')
  assert.equal(effect('order', ['orders']), 'No topic has this name yet.')
  assert.equal(effect('order'), '')
})

test('a line says which record keys it covers, and how to write one', () => {
  const effect = (keys: string) => effectOf({ purpose: 'read', topics: 't', groups: '', keys }, undefined)
  assert.equal(effect('eu.*'), 'Only records whose key begins with “eu.”.')
  assert.equal(effect('ada@example.com'), 'Write this key as “ada%40example.com”.')
})

test('the summary counts expired and expiring keys, and mentions public topics', () => {
  const keys = [keyOf('a', [], 5), keyOf('b', [], 20), keyOf('c', []), keyOf('anonymous', ['read:news'])]
  assert.equal(
    keysText(keys, 10),
    'The cluster has 3 API keys. 1 has expired. 1 expires within a week. Some topics are open to callers without credentials.',
  )
})

test('a change warns before it takes the last working administrator or the last API key', () => {
  const [ops, expired, app] = [keyOf('ops', ['admin']), keyOf('old', ['admin'], 5), keyOf('app', ['read:a'])]
  assert.match(lockoutText(ops, [ops, expired], 10)!, /last API key that may do everything/)
  assert.match(lockoutText(ops, [ops], 10, ['observe'])!, /last API key that may do everything/)
  assert.match(lockoutText(ops, [ops], 10)!, /^This is the last API key\./)
  assert.equal(lockoutText(ops, [ops, expired], 1), undefined)
  assert.equal(lockoutText(app, [ops, app], 10), undefined)
})

test('the first command of a key stores nothing', () => {
  assert.match(firstCommand(['produce:orders', 'read:stock-*'], 'http://a').command, /\/v1\/whoami/)
})

test('a grant is marked only if it names topics, and none of them exists', () => {
  const fine = [
    'read:orders',
    'produce:ord*',
    'read:orders/ada*',
    'manage:*',
    'join:x',
    'transact:x',
    'read:_synod.audit',
    'admin',
  ]
  const unmatched = ['read:order', 'manage:orders.*', 'produce:order/ada']
  assert.deepEqual(
    [...fine, ...unmatched].filter((grant) => matchesNoTopic(grant, ['orders'])),
    unmatched,
  )
})
