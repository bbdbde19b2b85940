import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LightAbortController } from '../../../src/base/time/light-abort.ts'
import { REQUEST_BYTES, RequestQuota } from '../../../src/services/webhooks/quota.ts'

function fill(quota: RequestQuota, owner: string, webhookOf: (index: number) => string) {
  const taken = Array.from({ length: 1_000 }, (_, index) =>
    quota.take({ owner, webhook: webhookOf(index) }, REQUEST_BYTES),
  )
  return taken.filter((giveBack) => giveBack !== undefined)
}

test('one webhook gets a third of the room, and 1,000 webhooks of one owner get half of what is left', () => {
  assert.equal(fill(new RequestQuota(300 * REQUEST_BYTES), 'a', () => 'only').length, 100)
  const quota = new RequestQuota(512 * REQUEST_BYTES)
  const counts = ['a', 'b', 'c'].map((owner) => fill(quota, owner, (index) => `${owner}${index}`).length)
  assert.deepEqual(counts, [256, 128, 64])
})

test('the webhooks of an owner take turns, and one that stops waiting takes nothing', async () => {
  const quota = new RequestQuota(4 * REQUEST_BYTES)
  const held = fill(quota, 'a', String)
  const stopped = new LightAbortController()
  const wait = (webhook: string, signal = new LightAbortController()) =>
    quota.wait({ owner: 'a', webhook }, REQUEST_BYTES, signal)
  const [gone, first, second] = [wait('gone', stopped), wait('first'), wait('second')]
  stopped.abort()
  assert.equal(await gone, undefined)
  held.pop()!()
  assert.equal(quota.waitingCount, 1)
  ;(await first)!()
  ;(await second)!()
  held.pop()!()
  assert.deepEqual([quota.used, quota.waitingCount], [0, 0])
})
