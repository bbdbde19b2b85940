import assert from 'node:assert/strict'
import { test } from 'node:test'

import { findPartition, TopicCreator } from '../../../../src/api/service/topics.ts'
import type { Topic } from '../../../../src/base/topic.ts'
import { contextOf } from '../support/context.ts'
import { openPorts } from '../support/test-ports.ts'

test('pending creations are bounded, and a failed one is not cached', async (t) => {
  const ports = await openPorts(t)
  const plain = contextOf(ports)
  const context = { ...plain, options: { ...plain.options, autoCreateTopics: true } }
  const creator = new TopicCreator()
  const failing: ((error: Error) => void)[] = []
  ports.topics.create = () =>
    new Promise<{ topic: Topic; created: boolean }>((_resolve, reject) => failing.push(reject))
  const under = Array.from({ length: 256 + 750 }, (_, index) => creator.findOrCreate(context, `t${index}`))
  const settled = Promise.allSettled(under)
  await new Promise((resolve) => setImmediate(resolve))
  await assert.rejects(creator.findOrCreate(context, 'one-more'), { code: 'overloaded' })
  while (failing.length > 0) {
    for (const fail of failing.splice(0)) fail(new Error('no controller'))
    await new Promise((resolve) => setImmediate(resolve))
  }
  assert.ok((await settled).every(({ status }) => status === 'rejected'))
  const again = creator.findOrCreate(context, 'one-more')
  await new Promise((resolve) => setImmediate(resolve))
  failing.at(-1)?.(new Error('still none'))
  await assert.rejects(again, { message: 'still none' })
})

test('a partition is named by its number within the topic', async (t) => {
  const topic = await (await openPorts(t)).topics.add('t', 3)
  assert.equal(findPartition(topic, '2'), 2)
  assert.throws(() => findPartition(topic, '3'), { code: 'partition-not-found' })
  for (const text of ['', '-1', '1.5', 'a', '1e1', '123456'])
    assert.throws(() => findPartition(topic, text), { code: 'invalid-parameter' }, text)
})
