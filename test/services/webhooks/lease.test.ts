import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { SynodError } from '../../../src/base/errors.ts'
import { RenewedLease } from '../../../src/services/webhooks/lease.ts'
import { VirtualClock } from '../../support/virtual-clock.ts'

test('a lease lasts as long as it can be renewed, and cancels its requests when it runs out', async () => {
  const clock = new VirtualClock()
  let isReachable = true
  const { signal } = new RenewedLease(clock, 9_000, () =>
    isReachable
      ? Promise.resolve({ settled: 0, lost: [], leaseMs: 9_000 })
      : Promise.reject(new SynodError('no-quorum', 'There is no majority.')),
  )
  const isOverAfter = async (seconds: number) => {
    for (let second = 0; second < seconds; second++) await setImmediate(clock.advance(1_000))
    return signal.aborted
  }
  assert.equal(await isOverAfter(60), false)
  isReachable = false
  assert.equal(await isOverAfter(8), false)
  assert.equal(await isOverAfter(1), true)
})
