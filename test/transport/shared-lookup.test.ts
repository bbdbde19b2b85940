import assert from 'node:assert/strict'
import type { LookupFunction } from 'node:net'
import { test } from 'node:test'
import { sharedLookup } from '../../src/transport/shared-lookup.ts'

test('concurrent lookups of a host share one query and do not delay other hosts', () => {
  const asked: { readonly host: string; readonly answer: Parameters<LookupFunction>[2] }[] = []
  const lookup = sharedLookup((host, _options, answer) => asked.push({ host, answer }))
  const answers: unknown[] = []
  const ask = (host: string): void =>
    lookup(host, { all: false }, (_error, address) => answers.push([host, address]))
  for (const host of ['slow', 'slow', 'quick', 'slow']) ask(host)
  assert.deepEqual(
    asked.map(({ host }) => host),
    ['slow', 'quick'],
  )
  asked[1]?.answer(null, '10.0.0.2', 4)
  assert.deepEqual(answers, [['quick', '10.0.0.2']])
  asked[0]?.answer(null, '10.0.0.1', 4)
  assert.deepEqual(answers.slice(1), [
    ['slow', '10.0.0.1'],
    ['slow', '10.0.0.1'],
    ['slow', '10.0.0.1'],
  ])
  ask('slow')
  assert.equal(asked.length, 3)
})
