import assert from 'node:assert/strict'
import { assertStored, electedAmong, openFixture, paxosOf } from './fixture.ts'
import { test } from '../../support/runner/tiers.ts'

/*
 * hashicorp/raft #503, #612, #666: a leader with a hung disk kept sending heartbeats, so it was never replaced and the
 * cluster stalled. SIGSTOP is a different fault, because it also stops the heartbeats.
 */
test('bug 5: a leader with a hung disk is replaced within 5 s although it still sends heartbeats', async (t) => {
  const fixture = await openFixture(t)
  const { cluster, topic, leader, followers } = fixture
  await cluster.finish(cluster.append(leader, topic, 'before'))
  cluster.disk(leader).journal.pause()
  const startedMs = cluster.clock.nowMs()
  // A stall is visible only while a write is pending. The followers store this write without the leader.
  const hung = cluster.append(followers[0], topic, 'while it hangs')
  const next = await electedAmong(fixture, followers, 5_000)
  assert.ok(cluster.clock.nowMs() - startedMs <= 5_000)
  await cluster.finish(hung)
  const receipt = await cluster.finish(cluster.append(followers[0], topic, 'after'))
  assert.equal(receipt.leader, next)
  cluster.disk(leader).journal.resume()
  await cluster.until(() => assert.equal(paxosOf(fixture, leader).role, 'follower'))
  await assertStored(fixture, ['before', 'while it hangs', 'after'])
})
