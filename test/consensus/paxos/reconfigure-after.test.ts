import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Effect, Moment, PaxosEvent } from '../../../src/consensus/paxos/effects.ts'
import { Paxos } from '../../../src/consensus/paxos/paxos.ts'
import type { ReplicaId } from '../../../src/base/ids.ts'
import { clusterWithValue } from './fixtures.ts'
import { replicaOf, type VirtualCluster } from './virtual-cluster.ts'

const voters = (...ids: number[]): readonly ReplicaId[] => ids.map(replicaOf)

/** Sends the leader a request. Returns the new configuration number, or the reason for the rejection. */
function request(
  cluster: VirtualCluster,
  ids: readonly number[],
  after?: number,
): number | string | undefined {
  const answers: Effect[] = []
  const before = cluster.onEffect
  cluster.onEffect = (replica, effect) => {
    answers.push(effect)
    before(replica, effect)
  }
  cluster.step(cluster.leader!.id, { kind: 'reconfigure', token: 9, voters: voters(...ids), after })
  cluster.run(100)
  cluster.onEffect = before
  for (const answer of answers) {
    if (answer.kind === 'reconfigured') return answer.number
    if (answer.kind === 'reconfigureRefused') return answer.reason
  }
  return undefined
}

const numbers = (cluster: VirtualCluster) => [1, 2, 3].map((id) => cluster.paxos(id).configuration.number)

/** A mutant that ignores `after`, so a late request ends whichever configuration is current. */
class IgnoresAfter extends Paxos {
  override step(event: PaxosEvent, moment: Moment): readonly Effect[] {
    return super.step(event.kind === 'reconfigure' ? { ...event, after: undefined } : event, moment)
  }
}

function lateRequest(cluster: VirtualCluster): number | string | undefined {
  assert.equal(request(cluster, [1, 2], 1), 2)
  return request(cluster, [1], 1)
}

test('reconfigure: a request ends only the configuration that it names', () => {
  const cluster = clusterWithValue()
  assert.equal(lateRequest(cluster), 'outdated')
  assert.equal(request(cluster, [1], 3), 'outdated')
  assert.deepEqual(numbers(cluster), [2, 2, 2])
  assert.deepEqual(cluster.paxos(1).configuration.voters, voters(1, 2))
})

test('reconfigure: a mutant that ignores `after` executes a late request', () => {
  const cluster = clusterWithValue({ paxos: (...parts) => new IgnoresAfter(...parts) })
  assert.equal(lateRequest(cluster), 3)
})

test('reconfigure: repeating a completed request succeeds', () => {
  const cluster = clusterWithValue()
  assert.equal(request(cluster, [2, 1], 1), 2)
  assert.equal(request(cluster, [1, 2], 1), 2)
  assert.equal(request(cluster, [1, 2]), 2)
  assert.deepEqual(numbers(cluster), [2, 2, 2])
})

test('reconfigure: naming the current configuration creates a new one, even with the same voters', () => {
  const cluster = clusterWithValue()
  assert.equal(request(cluster, [1, 2, 3], 1), 2)
  assert.deepEqual(numbers(cluster), [2, 2, 2])
  assert.equal(request(cluster, [1, 2], 1), 'outdated')
  cluster.propose(cluster.leader!.id, 'b')
  cluster.run(100)
  for (const id of [1, 2, 3]) assert.ok(cluster.replica(id).applied.includes('b'))
})
