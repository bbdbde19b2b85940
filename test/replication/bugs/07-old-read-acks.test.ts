import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Message } from '../../../src/consensus/paxos/messages.ts'
import { brokerId } from '../../../src/base/ids.ts'
import { VirtualCluster } from '../../consensus/paxos/virtual-cluster.ts'

/** Extracts the results of reads from the effects, by token. */
function answers(effects: ReturnType<VirtualCluster['step']>): readonly string[] {
  return effects.flatMap((effect) =>
    effect.kind === 'readReady' || effect.kind === 'readRefused' ? [`${effect.kind} ${effect.token}`] : [],
  )
}

/*
 * etcd #20418: a duplicated response to a read probe was counted for a later probe, so a deposed leader continued to
 * serve reads.
 */
test('bug 7: duplicated and late read acknowledgements do not confirm a later read on a deposed leader', () => {
  const cluster = new VirtualCluster({ size: 3 })
  cluster.link()
  cluster.run(300)
  assert.equal(cluster.leader?.id, 1)
  const acks: { readonly from: number; readonly message: Message }[] = []
  for (const token of [1, 2, 3]) {
    cluster.step(1, { kind: 'readIndex', token })
    for (const letter of cluster.wire.slice()) cluster.deliver(letter)
    for (const { from, message } of cluster.wire) if (message.kind === 'readAck') acks.push({ from, message })
    cluster.stabilize()
  }
  assert.equal(acks.length, 6)
  // Replica 1 is isolated. Its detector has not noticed, so it still considers itself the leader.
  cluster.link((from, to) => from !== 1 && to !== 1, [1])
  for (let passed = 0; passed < 5_000 && cluster.leader?.id === 1; passed += 5) {
    for (const id of [2, 3])
      if ((cluster.paxos(id).deadlineMs ?? Infinity) <= cluster.nowMs) cluster.step(id, { kind: 'tick' })
    cluster.nowMs += 5
    settleWithout(cluster, 1)
  }
  const next = cluster.leader?.id ?? 0
  assert.notEqual(next, 1)
  cluster.propose(next, 'newer')
  settleWithout(cluster, 1)
  assert.deepEqual(cluster.replica(next).applied, ['newer'])
  assert.equal(cluster.paxos(1).role, 'leader')
  cluster.step(1, { kind: 'readIndex', token: 4 })
  for (let copy = 0; copy < 3; copy++) {
    for (const { from, message } of acks) {
      const effects = cluster.step(1, { kind: 'message', from: brokerId(from), message })
      assert.deepEqual(answers(effects), [], 'An old acknowledgement confirms nothing.')
    }
  }
})

function settleWithout(cluster: VirtualCluster, away: number): void {
  for (let hasMoved = true; hasMoved;) {
    hasMoved = cluster.replicas.some(({ id }) => id !== away && cluster.makeDurable(id))
    for (const letter of cluster.wire.slice()) {
      if (letter.from === away || letter.to === away) cluster.wire.splice(cluster.wire.indexOf(letter), 1)
      else cluster.deliver(letter)
      hasMoved = true
    }
  }
}
