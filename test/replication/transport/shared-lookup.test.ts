import assert from 'node:assert/strict'
import type { LookupFunction } from 'node:net'
import { test, type TestContext } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { SharedLookup } from '../../../src/replication/transport/shared-lookup.ts'

test('concurrent lookups of a host share one query and do not delay other hosts', () => {
  const asked: { readonly host: string; readonly answer: Parameters<LookupFunction>[2] }[] = []
  const { lookup } = new SharedLookup((host, _options, answer) => asked.push({ host, answer }))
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

/** A resolver that responds only when the test tells it to. */
function scripted(t: TestContext) {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const pending: Parameters<LookupFunction>[2][] = []
  const names = new SharedLookup((_host, _options, respond) => pending.push(respond))
  const results: unknown[] = []
  const ask = (all = false) =>
    names.lookup('broker', { all }, (error, address) => results.push(error?.code ?? address))
  const respond = (address: string) => pending.shift()!(null, address, 4)
  const fail = (code: string) => pending.shift()!(Object.assign(new Error(code), { code }), '')
  return { names, results, ask, respond, fail }
}

test('the last known address outlives a failed lookup, and a new one replaces it', (t) => {
  const { results, ask, respond, fail } = scripted(t)
  for (const outcome of ['EAI_AGAIN', '10.0.0.1', 'EAI_AGAIN', 'ENOTFOUND', '10.0.0.2', 'ENOTFOUND']) {
    ask()
    if (outcome.startsWith('E')) fail(outcome)
    else respond(outcome)
  }
  assert.deepEqual(results, ['EAI_AGAIN', '10.0.0.1', '10.0.0.1', '10.0.0.1', '10.0.0.2', '10.0.0.2'])
})

test('a lookup that hangs yields the known address, and its late result serves the next one', async (t) => {
  const { results, ask, respond, fail } = scripted(t)
  ask()
  respond('10.0.0.1')
  ask()
  assert.equal(results.length, 1)
  t.mock.timers.tick(200)
  ask()
  await setImmediate()
  respond('10.0.0.2')
  ask()
  fail('EAI_AGAIN')
  assert.deepEqual(results, ['10.0.0.1', '10.0.0.1', '10.0.0.1', '10.0.0.2'])
})

test('the address that a peer connects from is used only until its name has been resolved', (t) => {
  const { names, results, ask, respond, fail } = scripted(t)
  names.heardFrom('broker', '::ffff:10.0.0.9')
  ask(true)
  fail('EAI_AGAIN')
  ask()
  respond('10.0.0.1')
  names.heardFrom('broker', '10.0.0.9')
  ask()
  fail('EAI_AGAIN')
  assert.deepEqual(results, [[{ address: '10.0.0.9', family: 4 }], '10.0.0.1', '10.0.0.1'])
})
