import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Effect } from '../../../src/consensus/paxos/effects.ts'
import type { LinkView, PeerView } from '../../../src/consensus/paxos/link-view.ts'
import type { Message, TransferNow } from '../../../src/consensus/paxos/messages.ts'
import { Paxos } from '../../../src/consensus/paxos/paxos.ts'
import { Rules } from '../../../src/consensus/paxos/rules.ts'
import { ENTRY_KIND } from '../../../src/consensus/paxos/state.ts'
import { brokerId, slot } from '../../../src/base/ids.ts'
import { acceptAfter, clusterWithValue, viewOf } from './fixtures.ts'
import { ballot, LoneReplica, logOf } from './lone-replica.ts'
import type { VirtualCluster } from './virtual-cluster.ts'

const A = ballot(1, 1)

function transfer(cluster: VirtualCluster, to: number, at = 1): readonly Effect[] {
  return cluster.step(at, { kind: 'transfer', token: 7, to: brokerId(to) })
}

function kinds(effects: readonly Effect[]): readonly string[] {
  return effects.map((effect) => (effect.kind === 'send' ? effect.message.kind : effect.kind))
}

function onTheWire(cluster: VirtualCluster, kind: Message['kind']) {
  return cluster.wire.filter((letter) => letter.message.kind === kind)
}

/** Takes the TransferNow off the wire, to be handed over later. */
function catchTransferNow(cluster: VirtualCluster) {
  const letter = onTheWire(cluster, 'transferNow')[0]
  assert.ok(letter !== undefined, 'A TransferNow is on its way.')
  cluster.wire.splice(cluster.wire.indexOf(letter), 1)
  return letter
}

function refusal(effects: readonly Effect[]): string | undefined {
  const effect = effects.find(({ kind }) => kind === 'transferRefused')
  return effect?.kind === 'transferRefused' ? effect.reason : undefined
}

test('transfer: the target leads after one round, without a pre-vote', () => {
  const cluster = clusterWithValue()
  assert.deepEqual(kinds(transfer(cluster, 3)), ['transferStarted', 'transferNow'])
  let preVoteCount = 0
  cluster.onEffect = (_replica, effect) => {
    if (effect.kind === 'send' && effect.message.kind === 'preVote') preVoteCount++
  }
  cluster.stabilize()
  assert.equal(cluster.leader?.id, 3)
  assert.equal(cluster.paxos(1).role, 'follower')
  assert.equal(cluster.paxos(1).leader, 3)
  assert.equal(preVoteCount, 0)
  cluster.propose(3, 'b')
  cluster.run(100)
  assert.deepEqual(cluster.replica(1).applied.filter(Boolean), ['a', 'b'])
})

test('transfer: only a leader hands over, and only to one voter at a time', () => {
  const cluster = clusterWithValue()
  assert.equal(refusal(transfer(cluster, 3, 2)), 'not-leader')
  transfer(cluster, 3)
  assert.equal(refusal(transfer(cluster, 2)), 'under-way')
})

test('transfer: a target that is unknown, unreachable, draining, stalled or nearly full is rejected', () => {
  const cluster = clusterWithValue()
  assert.equal(refusal(transfer(cluster, 9)), 'target-not-ready')
  for (const wrong of [{ alive: false }, { draining: true }, { stalled: true }, { full: true }]) {
    cluster.step(1, { kind: 'links', links: linksOf(1, 3, wrong) })
    assert.equal(refusal(transfer(cluster, 3)), 'target-not-ready', JSON.stringify(wrong))
  }
})

test('transfer: a target beyond MaxLag is rejected until it has caught up', () => {
  const cluster = clusterWithValue({ tuning: { maxLagSlots: 2 } })
  for (const text of ['b', 'c', 'd', 'e']) {
    cluster.propose(1, text)
    for (let round = 0; round < 3; round++) {
      for (const id of [1, 2]) cluster.makeDurable(id)
      for (const letter of cluster.wire.slice()) if (letter.to !== 3) cluster.deliver(letter)
    }
  }
  assert.equal(refusal(transfer(cluster, 3)), 'target-not-ready')
  cluster.run(2_000)
  assert.equal(refusal(transfer(cluster, 3)), undefined)
})

test('transfer: proposals are rejected from its start', () => {
  const cluster = clusterWithValue()
  transfer(cluster, 3)
  assert.equal(cluster.paxos(1).transferTarget, 3)
  const effects = cluster.propose(1, 'b')
  assert.ok(effects.length === 1 && effects[0]?.kind === 'refused')
  assert.equal(effects[0].reason, 'transferring')
})

test('transfer: TransferNow leaves only when the target has everything on disk', () => {
  const cluster = clusterWithValue()
  cluster.propose(1, 'b')
  cluster.makeDurable(1)
  assert.deepEqual(kinds(transfer(cluster, 3)), ['transferStarted'])
  for (const letter of onTheWire(cluster, 'accept')) cluster.deliver(letter)
  cluster.makeDurable(2)
  for (const letter of onTheWire(cluster, 'accepted')) cluster.deliver(letter)
  assert.equal(onTheWire(cluster, 'transferNow').length, 0)
  cluster.makeDurable(3)
  for (const letter of onTheWire(cluster, 'accepted')) cluster.deliver(letter)
  const { message } = catchTransferNow(cluster)
  assert.equal((message as TransferNow).lastSlot, 2)
})

test('transfer: the other replicas in sync are waited for as well, but not for long', () => {
  const cluster = clusterWithValue()
  cluster.propose(1, 'b')
  cluster.makeDurable(1)
  transfer(cluster, 3)
  for (const letter of onTheWire(cluster, 'accept')) if (letter.to === 3) cluster.deliver(letter)
  cluster.makeDurable(3)
  for (const letter of onTheWire(cluster, 'accepted')) cluster.deliver(letter)
  assert.equal(onTheWire(cluster, 'transferNow').length, 0)
  cluster.pass(200)
  assert.equal(onTheWire(cluster, 'transferNow').length, 1)
})

test('transfer: the leader resumes after a second, and a late TransferNow is ignored', () => {
  const cluster = clusterWithValue()
  transfer(cluster, 3)
  const late = catchTransferNow(cluster)
  cluster.run(1_100)
  assert.equal(cluster.paxos(1).transferTarget, undefined)
  assert.equal(cluster.paxos(3).lastSlot, 2)
  assert.equal(cluster.replica(3).entries.get(2)?.kind, ENTRY_KIND.NOOP)
  cluster.step(3, { kind: 'message', from: brokerId(1), message: late.message })
  cluster.run(100)
  assert.equal(cluster.leader?.id, 1)
  cluster.propose(1, 'b')
  cluster.run(100)
  assert.deepEqual(cluster.replica(1).applied, ['a', '', 'b'])
})

test('transfer: a leader that resumes before it sent TransferNow leaves its log as it is', () => {
  const cluster = clusterWithValue()
  cluster.propose(1, 'b')
  transfer(cluster, 3)
  cluster.wire = cluster.wire.filter((letter) => letter.to !== 3)
  cluster.pass(400)
  cluster.wire = cluster.wire.filter((letter) => letter.to !== 3)
  cluster.step(1, { kind: 'links', links: linksOf(1, 3, { draining: true }) })
  assert.equal(cluster.paxos(1).transferTarget, undefined)
  assert.equal(cluster.paxos(1).lastSlot, 2)
})

test('transfer: a target that begins to drain, runs out of room, or is lost, ends it at once', () => {
  for (const wrong of [{ draining: true }, { full: true }, { alive: false }]) {
    const cluster = clusterWithValue()
    transfer(cluster, 3)
    cluster.step(1, { kind: 'links', links: linksOf(1, 3, wrong) })
    assert.equal(cluster.paxos(1).transferTarget, undefined)
    assert.equal(kinds(cluster.propose(1, 'b')).includes('appended'), true)
  }
})

test('transfer: what the leader had appended before is chosen under the new one', () => {
  const cluster = clusterWithValue()
  cluster.propose(1, 'b')
  transfer(cluster, 3)
  cluster.run(50)
  assert.equal(cluster.leader?.id, 3)
  assert.deepEqual(cluster.replica(3).applied, ['a', 'b'])
})

test('transfer: linearizable reads go on until another leads', () => {
  const cluster = clusterWithValue()
  transfer(cluster, 3)
  catchTransferNow(cluster)
  assert.deepEqual(kinds(cluster.step(1, { kind: 'readIndex', token: 1 })), ['readProbe', 'readProbe'])
  const answers: Effect[] = []
  cluster.onEffect = (_replica, effect) => void answers.push(effect)
  cluster.stabilize()
  assert.ok(kinds(answers).includes('readReady'))
})

// What the target checks.

function target(options: Partial<ConstructorParameters<typeof LoneReplica>[0]> = {}): LoneReplica {
  const log = logOf(['a', A])
  const replica = new LoneReplica({ state: { promised: A, acceptedBallot: A }, log, commit: 1, ...options })
  replica.step({ kind: 'links', links: linksOf(2, 3, {}) })
  return replica
}

function now(changes: Partial<TransferNow> = {}): TransferNow {
  return { kind: 'transferNow', ballot: A, lastSlot: slot(1), transferId: 1, ...changes }
}

test('transfer: a follower with exactly the log of the leader campaigns', () => {
  const replica = target()
  replica.receive(1, now())
  assert.equal(replica.paxos.role, 'candidate')
})

test('transfer: TransferNow of another ballot, of another sender or for another slot is ignored', () => {
  for (const [from, message] of [
    [3, now({ ballot: ballot(2, 3) })],
    [3, now()],
    [1, now({ lastSlot: slot(2) })],
    [1, now({ lastSlot: slot(0) })],
  ] as const) {
    const replica = target()
    replica.receive(from, message)
    assert.equal(replica.paxos.role, 'follower')
  }
})

test('transfer: a target with a newer promise or a different log does not campaign', () => {
  for (const state of [
    { promised: ballot(2, 3), acceptedBallot: A },
    { promised: A, acceptedBallot: ballot(0, 1) },
  ]) {
    const replica = target({ state })
    replica.receive(1, now())
    assert.equal(replica.paxos.role, 'follower')
  }
})

test('transfer: a target that is draining, nearly full or not quorum-connected does not campaign', () => {
  const draining = target()
  draining.step({ kind: 'links', links: { ...linksOf(2, 3, {}), selfDraining: true } })
  const full = target()
  full.step({ kind: 'links', links: { ...linksOf(2, 3, {}), selfFull: true } })
  const alone = new LoneReplica({
    state: { promised: A, acceptedBallot: A },
    log: logOf(['a', A]),
    commit: 1,
  })
  for (const replica of [draining, full, alone]) {
    replica.receive(1, now())
    assert.equal(replica.paxos.role, 'follower')
  }
})

test('transfer: a target with pending writes does not campaign', () => {
  const replica = target()
  const [, entry] = logOf(['a', A], ['b', A])
  assert.ok(entry !== undefined)
  replica.receive(1, acceptAfter(1, A, [entry], 1))
  const { persistId } = replica
  replica.receive(1, now({ lastSlot: slot(2) }))
  assert.equal(replica.paxos.role, 'follower')
  replica.step({ kind: 'persisted', id: persistId })
  replica.receive(1, now({ lastSlot: slot(2) }))
  assert.equal(replica.paxos.role, 'candidate')
})

// Without either guard, a late TransferNow deposes the leader that has resumed.

class AnySlot extends Rules {
  override matchesTransfer(): boolean {
    return true
  }
}

class SilentResume extends Rules {
  override mustOutdateTransfer(): boolean {
    return false
  }
}

for (const [name, MutantRules] of [
  ['that ignores the slot of a TransferNow', AnySlot],
  ['that resumes without a new entry', SilentResume],
] as const) {
  test(`transfer: the schedule of a late TransferNow catches the mutant ${name}`, () => {
    class MutantPaxos extends Paxos {
      protected override rules(): Rules {
        return new MutantRules()
      }
    }
    const cluster = clusterWithValue({ paxos: (options, recovered) => new MutantPaxos(options, recovered) })
    transfer(cluster, 3)
    const late = catchTransferNow(cluster)
    cluster.run(1_100)
    assert.equal(cluster.leader?.id, 1)
    cluster.step(3, { kind: 'message', from: brokerId(1), message: late.message })
    cluster.run(100)
    assert.equal(cluster.leader?.id, 3, 'Without the guard the late message takes leadership away.')
  })
}

/** A fully connected view, with the overrides in `wrong` for one peer. */
function linksOf(self: number, peer: number, wrong: Partial<PeerView>): LinkView {
  const peers = [1, 2, 3].filter((id) => id !== self)
  return viewOf(peers, [1, 2, 3], (id) => (id === peer ? wrong : {}))
}
