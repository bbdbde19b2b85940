import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { editDistance, suggestName, unknownNameHint } from '../../src/base/did-you-mean.ts'

test('suggests a name for a typo, but not for a different word', () => {
  const names = ['orders', 'payments', 'greetings', 'log']
  assert.equal(suggestName('order', names), 'orders')
  assert.equal(suggestName('oredrs', names), 'orders')
  assert.equal(suggestName('ORDERS', names), 'orders')
  assert.equal(suggestName('greetigns', names), 'greetings')
  assert.equal(suggestName('lag', names), 'log')
  assert.equal(suggestName('customers', names), undefined)
  assert.equal(suggestName('x', []), undefined)
  assert.equal(suggestName('ab', ['xy']), undefined)
  assert.equal(suggestName('a', ['b']), undefined)
})

test('the hint lists the valid names if none is similar', () => {
  assert.equal(unknownNameHint('akcs', ['key', 'acks']), "Did you mean 'acks'?")
  assert.equal(unknownNameHint('colour', ['key', 'acks']), 'Valid names: key, acks.')
  assert.match(unknownNameHint('x', []), /Remove it/)
})

test('suggests the most similar name', () => {
  assert.equal(suggestName('texts', ['test', 'text']), 'text')
  assert.equal(suggestName('order', ['borders', 'orders']), 'orders')
})

test('the distance is that of the plain definition, and cut off above its limit', () => {
  const word = fc.string({ unit: fc.constantFrom('a', 'b', 'c'), maxLength: 6 })
  const plain = (a: string, b: string): number => {
    if (a === '' || b === '') return a.length + b.length
    const swapped = a.length > 1 && b.length > 1 && a.at(-1) === b.at(-2) && a.at(-2) === b.at(-1)
    return Math.min(
      plain(a.slice(0, -1), b) + 1,
      plain(a, b.slice(0, -1)) + 1,
      plain(a.slice(0, -1), b.slice(0, -1)) + (a.at(-1) === b.at(-1) ? 0 : 1),
      swapped ? plain(a.slice(0, -2), b.slice(0, -2)) + 1 : Infinity,
    )
  }
  fc.assert(
    fc.property(word, word, fc.nat(6), (a, b, limit) => {
      assert.equal(editDistance(a, b, limit), Math.min(plain(a, b), limit + 1))
    }),
    { numRuns: 50 },
  )
})

test('a very long name costs little CPU time', () => {
  const letters = 'x'.repeat(10_000)
  const before = process.cpuUsage()
  assert.equal(editDistance(`${letters}abc`, `${letters}acb`, 3), 1)
  const { user } = process.cpuUsage(before)
  assert.ok(user < 500_000, `It took ${user / 1_000} ms of CPU time.`)
})
