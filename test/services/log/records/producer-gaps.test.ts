import assert from 'node:assert/strict'
import fc from 'fast-check'
import { brokerId } from '../../../../src/base/ids.ts'
import { outcomeOf } from '../../../../src/services/log/replica/append-outcome.ts'
import { RecordMachine } from '../../../../src/services/log/records/record-machine.ts'
import { DEFAULT_TOPIC_CONFIG } from '../../../../src/base/topic-settings.ts'
import { batch, dataAt } from '../../../replication/entries.ts'
import { withTopic } from '../../../replication/with-topic.ts'
import { test } from '../../../support/runner/tiers.ts'

/** Restores the machine after each batch, in turn from its changed rows and from a checkpoint. */
function openPartition() {
  const machine = new RecordMachine(DEFAULT_TOPIC_CONFIG)
  let stored = machine.takeRows()
  return (epoch: number, seq: number, values = ['a'], gaps = true) => {
    const idempotency = { kind: 'producer', id: 'p', epoch, seq, gaps } as const
    const result = machine.apply(dataAt(machine.appliedSlot + 1, batch({ values, idempotency })))
    const changed = machine.takeRows()
    if (changed.length > 0) stored = changed
    const { appliedSlot: slot, nextOffset, lastAppendedAtMs } = machine
    machine.restore(slot % 2 === 0 ? stored : [...machine.allRows()], { slot, nextOffset, lastAppendedAtMs })
    const { duplicate, baseOffset } = outcomeOf(result, brokerId(1))
    return `${duplicate ? 'duplicate' : 'stored'} ${baseOffset ?? '?'}`
  }
}

test('a batch uses one number, so it does not hide the output of the next input', () => {
  const send = openPartition()
  assert.equal(send(1, 7, ['a', 'b', 'c']), 'stored 0')
  assert.equal(send(1, 8), 'stored 3')
  assert.equal(send(1, 7, ['a', 'b', 'c']), 'duplicate 0')
})

test('repeated work is a duplicate whatever its content, and fences the former owner', () => {
  const send = openPartition()
  send(1, 7)
  assert.equal(send(2, 7, ['b', 'c']), 'duplicate ?')
  assert.equal(send(2, 7, ['b', 'c']), 'duplicate ?')
  assert.throws(() => send(1, 8), { code: 'producer-fenced' })
  assert.equal(send(2, 8), 'stored 1')
})

test('a second or an overtaken output is rejected on every attempt, not lost silently', () => {
  const send = openPartition()
  for (const epoch of [1, 2]) {
    send(epoch, 7)
    assert.throws(() => send(epoch, 7, ['second']), { code: 'sequence-gap', facts: { expectedSeq: 8 } })
    assert.throws(() => send(epoch, 6), { code: 'sequence-gap' })
  }
})

test('a retry of a batch that is no longer remembered is a duplicate', () => {
  const send = openPartition()
  for (let seq = 0; seq < 6; seq++) send(1, seq)
  assert.equal(send(1, 0), 'duplicate ?')
})

test('one id cannot be used with and without gaps', () => {
  for (const gaps of [true, false]) {
    const send = openPartition()
    send(1, 0, ['a'], gaps)
    for (const epoch of [1, 2])
      assert.throws(() => send(epoch, 0, ['b'], !gaps), { code: 'invalid-parameter' })
  }
})

test('each output is stored once and in order, wherever successive owners restart', () => {
  const owners = fc.array(fc.record({ back: fc.nat(12), count: fc.nat(12) }))
  fc.assert(
    fc.property(owners, (runs) => {
      const send = openPartition()
      let end = 0
      for (const [epoch, { back, count }] of runs.entries()) {
        const start = Math.max(0, end - back)
        for (let input = start; input < start + count; input++) {
          const expected = input === end ? `stored ${2 * end++}` : 'duplicate ?'
          assert.equal(send(epoch, 3 * input, ['a', `${epoch}`]), expected)
        }
      }
    }),
  )
})

test('an output is not coalesced with plain batches, and the next leader remembers it', async (t) => {
  const { cluster, topic, leader, follower } = await withTopic(t)
  const output = (epoch: number) =>
    cluster.append(follower, topic, 'output', {
      idempotency: { kind: 'producer', id: 'p', epoch, seq: 40, gaps: true },
    })
  await cluster.finish(
    Promise.all([cluster.append(follower, topic, 'a'), output(1), cluster.append(follower, topic, 'b')]),
  )
  await cluster.kill(leader)
  await cluster.until(() => cluster.leaderOf(topic))
  assert.equal((await cluster.finish(output(2))).duplicate, true)
  assert.deepEqual(await cluster.finish(cluster.read(follower, topic)), ['a', 'output', 'b'])
})
