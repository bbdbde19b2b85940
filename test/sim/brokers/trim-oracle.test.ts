import assert from 'node:assert/strict'
import { test } from 'node:test'
import { topicId } from '../../../src/base/ids.ts'
import type { Topic } from '../../../src/base/topic.ts'
import { DEFAULT_TOPIC_CONFIG } from '../../../src/base/topic-settings.ts'
import { Judge, Violation } from '../harness/judge.ts'
import { TrimOracle } from './oracles/trim-oracle.ts'

const TOPIC: Topic = {
  id: topicId('t1'),
  name: 'orders',
  config: DEFAULT_TOPIC_CONFIG,
  partitions: [],
  createdAtMs: 0,
  revision: 1,
}

/** Records 0 to 2 were stored at 100, 200 and 300. */
function oracle(retentionMs: number | null, latestWallMs = 1_000): TrimOracle {
  const trims = new TrimOracle({
    judge: new Judge(),
    latestWallMs: () => latestWallMs,
    retentionMs: () => retentionMs,
  })
  for (const offset of [0, 1, 2]) trims.stored(TOPIC, 0, { offset, atMs: 100 * (offset + 1) })
  return trims
}

function isBroken(run: () => void): void {
  assert.throws(run, (error: unknown) => error instanceof Violation && error.rule === 'retention')
}

test('a trim without retention and without a request is a violation', () => {
  oracle(null).reported(TOPIC, 0, 0)
  isBroken(() => oracle(null).reported(TOPIC, 0, 1))
})

test('a trim may remove the requested records and no others', () => {
  const trims = oracle(null)
  trims.ordered(TOPIC, 0, 2)
  trims.reported(TOPIC, 0, 2)
  isBroken(() => trims.reported(TOPIC, 0, 3))
})

test('retention may remove only records that have expired according to the fastest clock', () => {
  const trims = oracle(800)
  trims.reported(TOPIC, 0, 2)
  isBroken(() => trims.reported(TOPIC, 0, 3))
})

test('a record that is acknowledged after it was trimmed must also have expired', () => {
  const trims = oracle(700)
  trims.reported(TOPIC, 0, 5)
  trims.stored(TOPIC, 0, { offset: 3, atMs: 300 })
  isBroken(() => trims.stored(TOPIC, 0, { offset: 4, atMs: 301 }))
})

test('an acknowledged trim must be visible to linearizable reads', () => {
  const trims = oracle(null)
  trims.ordered(TOPIC, 0, 2)
  assert.equal(trims.shownFrom(TOPIC, 0), 0)
  trims.done(TOPIC, 0, 1)
  assert.equal(trims.shownFrom(TOPIC, 0), 1)
})
