import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SynodError } from '../../../src/base/errors.ts'
import {
  LeaderRequests,
  RECONFIGURATIONS_MAX,
  TRANSFERS_MAX,
} from '../../../src/replication/replica/leader-requests.ts'
import { brokerId } from '../../../src/base/ids.ts'
import { VirtualClock } from '../../support/virtual-clock.ts'

function open() {
  const clock = new VirtualClock()
  const tokens: number[] = []
  const requests = new LeaderRequests(clock, (event) => 'token' in event && tokens.push(event.token))
  const transfer = () => requests.transfer(brokerId(2))
  return { clock, tokens, requests, transfer, reconfigure: () => requests.reconfigure([], 1_000) }
}

test('a transfer ends with the response of the core', async () => {
  const { tokens, requests, transfer } = open()
  const started = transfer()
  requests.settle({ kind: 'transferStarted', token: tokens.pop()! })
  await started
  for (const [reason, code] of [
    ['not-leader', 'no-leader'],
    ['under-way', 'overloaded'],
    ['target-not-ready', 'not-enough-in-sync'],
  ] as const) {
    const refused = transfer()
    requests.settle({ kind: 'transferRefused', token: tokens.pop()!, reason })
    await assert.rejects(refused, { code })
  }
})

test('a reconfiguration ends with the response of the core, or with its timeout', async () => {
  const { clock, tokens, requests, reconfigure } = open()
  const done = reconfigure()
  requests.settle({ kind: 'reconfigured', token: tokens.pop()!, number: 7 })
  assert.deepEqual(await done, { number: 7 })
  for (const [reason, code] of [
    ['not-leader', 'no-leader'],
    ['under-way', 'overloaded'],
    ['learner-behind', 'not-enough-in-sync'],
    ['not-enough-in-sync', 'not-enough-in-sync'],
    ['invalid', 'malformed-request'],
  ] as const) {
    const refused = reconfigure()
    requests.settle({ kind: 'reconfigureRefused', token: tokens.pop()!, reason })
    await assert.rejects(refused, { code })
  }
  const late = reconfigure()
  clock.advance(1_001)
  await assert.rejects(late, { code: 'outcome-unknown' })
  requests.settle({ kind: 'reconfigured', token: tokens.pop()!, number: 8 })
})

for (const [kind, max] of [
  ['transfer', TRANSFERS_MAX],
  ['reconfigure', RECONFIGURATIONS_MAX],
] as const) {
  test(`a ${kind} request above the limit never reaches the core, and stop rejects the pending ones`, async () => {
    const { tokens, requests, [kind]: request } = open()
    const waiting = Array.from({ length: max }, () => assert.rejects(request(), { code: 'draining' }))
    await assert.rejects(request(), { code: 'overloaded' })
    assert.equal(tokens.length, max)
    requests.stop(new SynodError('draining', 'The broker is shutting down.'))
    await Promise.all(waiting)
  })
}
