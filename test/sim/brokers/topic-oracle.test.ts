import assert from 'node:assert/strict'
import { test } from 'node:test'
import { topicId } from '../../../src/base/ids.ts'
import type { Topic } from '../../../src/base/topic.ts'
import { DEFAULT_TOPIC_CONFIG } from '../../../src/base/topic-settings.ts'
import { Judge, Violation } from '../harness/judge.ts'
import { TopicOracle } from './oracles/topic-oracle.ts'

const HERE = { broker: 1, incarnation: 1 }
const ELSEWHERE = { broker: 2, incarnation: 1 }

function topic(id: string, name = 'orders'): Topic {
  return { id: topicId(id), name, config: DEFAULT_TOPIC_CONFIG, partitions: [], createdAtMs: 0, revision: 1 }
}

function at(startMs: number, endMs = startMs + 1) {
  return { startMs, endMs }
}

function oracle(): TopicOracle {
  return new TopicOracle(new Judge())
}

function isBroken(rule: string, run: () => void): void {
  assert.throws(run, (error: unknown) => error instanceof Violation && error.rule === rule)
}

test('a created topic that is not found afterwards is a violation', () => {
  const known = oracle()
  known.created(topic('t1'), true, at(0))
  isBroken('metadata', () => known.found('orders', undefined, at(5), ELSEWHERE))
})

test('a topic may be missing during its creation or deletion, and after a deletion with an unknown outcome', () => {
  const known = oracle()
  known.found('orders', undefined, at(0), HERE)
  known.created(topic('t1'), true, at(0, 10))
  known.found('orders', undefined, at(5), HERE)
  const settle = known.beginsToDelete('orders', 20)
  known.found('orders', undefined, at(21), HERE)
  settle(undefined)
  isBroken('metadata', () => known.found('orders', undefined, at(30), HERE))
})

test('a deleted topic must be gone at once on the responding broker, and eventually on the others', () => {
  const known = oracle()
  known.created(topic('t1'), true, at(0))
  known.beginsToDelete('orders', 5)({ endMs: 6, by: HERE })
  known.found('orders', topic('t1'), at(10), ELSEWHERE)
  known.found('orders', topic('t1'), at(10), { ...HERE, incarnation: 2 })
  isBroken('metadata', () => known.found('orders', topic('t1'), at(10), HERE))
  isBroken('metadata', () => known.found('orders', topic('t1'), at(10), undefined))
})

test('a topic that two requests claim to have created is a violation', () => {
  const known = oracle()
  known.created(topic('t1'), true, at(0))
  known.created(topic('t1'), false, at(5))
  isBroken('metadata', () => known.created(topic('t1'), true, at(10)))
})

test('a topic that no request can have created is a violation', () => {
  const known = oracle()
  known.maybeCreated('orders')
  known.found('orders', topic('t1'), at(0), HERE)
  known.finish()
  known.found('orders', topic('t2'), at(5), HERE)
  isBroken('rejection', () => known.finish())
})

test('a topic counts as kept only if no request can have deleted it', () => {
  const known = oracle()
  known.created(topic('t1'), true, at(0))
  assert.ok(known.isKept(topicId('t1')))
  known.beginsToDelete('orders', 5)
  assert.ok(!known.isKept(topicId('t1')))
})

test('more revisions than alter requests are a violation', () => {
  const known = oracle()
  known.created(topic('t1'), true, at(0))
  known.maybeAltered('orders')
  known.found('orders', { ...topic('t1'), revision: 2 }, at(5), HERE)
  known.finish()
  known.found('orders', { ...topic('t1'), revision: 3 }, at(10), HERE)
  isBroken('rejection', () => known.finish())
})
