import assert from 'node:assert/strict'
import { DuplicateIdDetector } from '../../../src/broker/membership/registration.ts'
import { TestCluster } from '../../support/cluster.ts'
import { test } from '../../support/runner/tiers.ts'

const DIAL_MS = 250

test('a duplicate is certain only after more rejections than a restart can explain', () => {
  const watch = new DuplicateIdDetector()
  for (let atMs = 0; atMs < 15_000; atMs += DIAL_MS) assert.equal(watch.refused(atMs), false)
  assert.equal(watch.refused(15_000), true)
  // A peer accepted it in between.
  assert.equal(watch.refused(20_000), false)
})

test('a second broker with the id of another one ends; one that is part of the cluster goes on @long', async (t) => {
  const cluster = await TestCluster.start(t)
  const { clock } = cluster
  const refuse = (id: number): void => {
    for (let atMs = 0; atMs <= 15_000; atMs += DIAL_MS) {
      cluster.broker(id).transport.handlers.onDuplicateBrokerId('Another process runs as broker 1.')
      clock.advance(DIAL_MS)
    }
  }
  refuse(1)
  assert.deepEqual(cluster.broker(1).failures, [])
  await cluster.kill(1)
  cluster.wipe(1)
  cluster.isolate(1)
  const twin = await cluster.open(1)
  refuse(1)
  assert.match(String(twin.failures[0]), /Another process runs as broker 1/)
})
