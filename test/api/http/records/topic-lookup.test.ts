import assert from 'node:assert/strict'

import type { Topic } from '../../../../src/base/topic.ts'
import { callerOf, contextOf } from '../support/context.ts'
import { openPorts } from '../support/test-ports.ts'
import { findOrCreateTopic } from '../../../../src/api/service/topics.ts'
import { test } from '../../../support/runner/tiers.ts'

test('pending creations are bounded, and a failed one is not cached @long', async (t) => {
  const ports = await openPorts(t)
  const caller = callerOf(contextOf(ports, { autoCreateTopics: true }))
  const failing: ((error: Error) => void)[] = []
  ports.topics.create = () =>
    new Promise<{ topic: Topic; created: boolean }>((_resolve, reject) => failing.push(reject))
  const under = Array.from({ length: 256 + 750 }, async (_, index) => findOrCreateTopic(caller, `t${index}`))
  const settled = Promise.allSettled(under)
  await new Promise((resolve) => setImmediate(resolve))
  await assert.rejects(async () => findOrCreateTopic(caller, 'one-more'), { code: 'overloaded' })
  while (failing.length > 0) {
    for (const fail of failing.splice(0)) fail(new Error('no controller'))
    await new Promise((resolve) => setImmediate(resolve))
  }
  assert.ok((await settled).every(({ status }) => status === 'rejected'))
  const again = Promise.resolve(findOrCreateTopic(caller, 'one-more'))
  await new Promise((resolve) => setImmediate(resolve))
  failing.at(-1)?.(new Error('still none'))
  await assert.rejects(again, { message: 'still none' })
})
