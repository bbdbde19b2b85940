import assert from 'node:assert/strict'
import { DetectedCluster } from '../../consensus/paxos/detected-cluster.ts'
import { seeded } from '../../support/random.ts'
import { test } from '../../support/runner/tiers.ts'

const GROUP_COUNT = 1_000
const STEP_MS = 20
/** Measured from the moment when the leader loses its last link. */
const LED_WITHIN_MS = 3_000

/*
 * tikv #16429, #16368, #18886; cockroach PR #104057: idle groups without their own heartbeats held no election, or kept
 * rejecting votes, when their leader lost its followers at different times.
 */
test('bug 12: a thousand idle groups elect new leaders within 3 s when their leader is cut off peer by peer @long', () => {
  const brokers = new DetectedCluster(3, seeded(12), GROUP_COUNT)
  brokers.run(3_000, STEP_MS)
  for (const group of brokers.groups) {
    assert.equal(group.leader?.id, 1)
    for (const { id } of group.replicas) assert.equal(group.paxos(id).deadlineMs, undefined, 'All sleep.')
  }
  brokers.reach = (from, to) => from === 3 || to === 3
  brokers.run(1_500, STEP_MS)
  // Broker 1 still reaches 3, and 2 sees that through 3, so no election starts.
  for (const group of brokers.groups) assert.equal(group.leader?.id, 1)
  brokers.reach = (from, to) => from !== 1 && to !== 1
  brokers.run(LED_WITHIN_MS, STEP_MS)
  const unled = brokers.groups.filter((group) => {
    const isLed = [2, 3].filter((id) => group.paxos(id).role === 'leader').length === 1
    return !isLed || group.paxos(1).role === 'leader'
  })
  assert.equal(unled.length, 0, `${unled.length} groups of ${GROUP_COUNT} have no leader.`)
})
