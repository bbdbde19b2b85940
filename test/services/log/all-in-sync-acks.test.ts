import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SynodError } from '../../../src/base/errors.ts'
import { ALL_ACKS_MAX, AllInSyncAcks } from '../../../src/services/log/replica/pending-appends.ts'
import { brokerId } from '../../../src/base/ids.ts'
import { turns, VirtualClock } from '../../support/virtual-clock.ts'
import { batch } from '../../replication/entries.ts'
import { accepted, OnePartition } from '../../replication/one-partition.ts'

function open() {
  const clock = new VirtualClock()
  return { clock, acks: new AllInSyncAcks(clock) }
}

const hasCode = (code: string) => (error: unknown) => error instanceof SynodError && error.code === code

test('an append waits until all in-sync replicas have its slot', async () => {
  const { clock, acks } = open()
  const [first, second] = [acks.wait(5, 1_000), acks.wait(6, 1_000)]
  acks.reached(4)
  assert.equal(acks.count, 2)
  acks.reached(5)
  await first
  assert.equal(acks.count, 1)
  acks.reached(6)
  await second
  assert.equal(clock.timerCount, 0)
})

test('a timeout or a leader change gives an unknown outcome', async () => {
  const { clock, acks } = open()
  const late = assert.rejects(acks.wait(5, 1_000), hasCode('outcome-unknown'))
  clock.advance(1_000)
  await late
  const left = assert.rejects(acks.wait(5, 1_000), hasCode('outcome-unknown'))
  acks.giveUp()
  await left
  assert.deepEqual([acks.count, clock.timerCount], [0, 0])
})

test(`at most ${ALL_ACKS_MAX} appends can reserve a wait`, () => {
  const { acks } = open()
  for (let count = 0; count < ALL_ACKS_MAX; count++) acks.reserve()
  assert.throws(() => acks.reserve(), hasCode('overloaded'))
  acks.release()
  acks.reserve()
})

test('acks=all is not confirmed by a broker that has just lost its leadership', async () => {
  const one = await OnePartition.open()
  const ballot = await one.lead()
  assert.ok(one.partition.replica.isLeader)
  let outcome: unknown = 'open'
  one.partition
    .append(batch({ values: ['a'] }), { acks: 'all', timeoutMs: 5_000 })
    .then((stored) => (outcome = stored))
    .catch((error: unknown) => (outcome = error))
  await turns(6)
  assert.equal(one.take('accept').length, 2)
  // A majority has it and the leadership ends in the same turn; the third replica, in sync, does not have it.
  const higher = { ...ballot, round: ballot.round + 1, broker: brokerId(3) }
  await one.receive([2, accepted(ballot, 1)], [3, { kind: 'nack', promised: higher }])
  assert.ok(!one.partition.replica.isLeader)
  await turns(4)
  assert.ok(hasCode('outcome-unknown')(outcome), String(outcome))
  assert.deepEqual(one.failures, [])
})
