import assert from 'node:assert/strict'

import { partitionOfKey } from '../../../../src/api/service/produce/plan.ts'
import { StickyPartitioner } from '../../../../src/api/service/resources/sticky-partitioner.ts'
import { openPorts } from '../support/test-ports.ts'
import { findPartition } from '../../../../src/api/service/topics.ts'
import { test } from '../../../support/runner/tiers.ts'

test('the default partitioner is Kafka’s murmur2 of the key’s UTF-8 @long', async (t) => {
  const topic = await (await openPorts(t)).topics.add('t', 7)
  // A known answer from Kafka's own tests.
  assert.equal(partitionOfKey(topic, 'abc'), 479_470_107 % 7)
  assert.equal(partitionOfKey(topic, 'é'), partitionOfKey(topic, Buffer.of(0xc3, 0xa9)))
})

test('concurrent requests share a partition, and sequential ones rotate @long', async (t) => {
  const topic = await (await openPorts(t)).topics.add('t', 3)
  const waiting: (() => void)[] = []
  let isIdle = false
  const sticky = new StickyPartitioner(
    () => isIdle,
    (run) => void waiting.push(run),
  )
  const seen = [1, 2, 3].map(() => {
    const together = new Set([sticky.next(topic), sticky.next(topic), sticky.next(topic)])
    assert.equal(together.size, 1)
    assert.equal(waiting.length, 1)
    waiting.pop()!()
    return [...together][0]
  })
  assert.deepEqual(new Set(seen), new Set([0, 1, 2]))
  isIdle = true
  assert.equal(new Set([sticky.next(topic), sticky.next(topic), sticky.next(topic)]).size, 3)
})

test('topics that are written in turn each use all their partitions @long', async (t) => {
  const ports = await openPorts(t)
  const topics = [await ports.topics.add('a', 4), await ports.topics.add('b', 4)]
  for (const isIdle of [true, false]) {
    // Busy: each request opens a window of its own.
    const sticky = new StickyPartitioner(
      () => isIdle,
      (run) => (isIdle ? undefined : run()),
    )
    const rounds = [1, 2, 3, 4].map(() => topics.map((topic) => sticky.next(topic)))
    for (const index of [0, 1]) assert.equal(new Set(rounds.map((round) => round[index])).size, 4)
  }
})

test('a named partition has to exist', async (t) => {
  const topic = await (await openPorts(t)).topics.add('t', 2)
  assert.equal(findPartition(topic, 1), 1)
  assert.throws(() => findPartition(topic, 2), { code: 'partition-not-found' })
})
