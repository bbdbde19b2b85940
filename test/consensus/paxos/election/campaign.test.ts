import assert from 'node:assert/strict'
import { test } from 'node:test'
import { brokerId, slot } from '../../../../src/base/ids.ts'
import type { Message } from '../../../../src/consensus/paxos/messages.ts'
import { VirtualCluster, type Letter } from '../virtual-cluster.ts'

/** Five voters, whose messages are lost unless a step delivers them. */
class Scene extends VirtualCluster {
  latest(from: number, to: number, kind: Message['kind']): Letter | undefined {
    return this.wire.findLast((each) => each.from === from && each.to === to && each.message.kind === kind)
  }

  hand(from: number, to: number, kind: Message['kind']): void {
    this.deliver(this.latest(from, to, kind)!)
    this.makeDurable(to)
  }

  nextTick(id: number): void {
    this.nowMs = Math.max(this.nowMs, this.paxos(id).deadlineMs ?? 0)
    this.step(id, { kind: 'tick' })
  }

  resign(id: number): void {
    this.wire = []
    this.step(id, { kind: 'resign' })
    for (const letter of this.wire.slice()) this.deliver(letter)
  }

  /** Returns the promises, which are still on their way. */
  runFor(id: number, ...voters: number[]): Letter[] {
    while (this.paxos(id).role !== 'candidate') {
      this.nextTick(id)
      for (const voter of voters.filter((each) => this.latest(id, each, 'preVote'))) {
        this.hand(id, voter, 'preVote')
        this.hand(voter, id, 'preVoteGranted')
      }
    }
    this.makeDurable(id)
    for (const voter of voters) this.hand(id, voter, 'prepare')
    return voters.map((voter) => this.latest(voter, id, 'promise')!)
  }

  win(id: number, ...voters: number[]): void {
    for (const promise of this.runFor(id, ...voters)) this.deliver(promise)
    this.makeDurable(id)
  }

  replicate(id: number, voter: number, kind: Message['kind'] = 'acceptSync'): void {
    this.hand(id, voter, kind)
    this.hand(voter, id, 'accepted')
  }

  /** An aborted transfer appends a no-op, even without a majority in sync. */
  appendNoOp(id: number, to: number): void {
    const before = this.paxos(id).lastSlot
    this.step(id, { kind: 'transfer', token: 1, to: brokerId(to) })
    while (this.paxos(id).lastSlot === before) this.nextTick(id)
    this.makeDurable(id)
  }
}

// The model checker found this schedule.
test('a candidate gives up if its best promise contradicts what a higher ballot has chosen since', () => {
  const scene = new Scene({ size: 5 })
  scene.link()
  // Only 1 accepts y.
  scene.win(1, 2, 3)
  for (const voter of [2, 3]) scene.replicate(1, voter)
  scene.propose(1, 'y')
  scene.makeDurable(1)
  scene.resign(1)
  // 2 gets a longer log without y.
  scene.win(2, 4, 5)
  scene.replicate(2, 4)
  scene.appendNoOp(2, 4)
  scene.replicate(2, 4, 'accept')
  scene.appendNoOp(2, 4)
  scene.resign(2)
  // 3 adopts y, and gets it chosen while the promises for 1 are delayed.
  scene.win(3, 1, 5)
  scene.resign(3)
  const delayed = scene.runFor(1, 2, 4)
  scene.win(3, 2, 5)
  for (const voter of [2, 5]) scene.replicate(3, voter)
  const message = { kind: 'syncRequest', fromSlot: slot(1), resetSlot: slot(0), part: 0 } as const
  scene.step(3, { kind: 'message', from: brokerId(1), message })
  scene.hand(3, 1, 'syncChunk')
  assert.deepEqual([scene.paxos(1).role, scene.paxos(1).commit], ['candidate', 1])

  for (const promise of delayed) scene.deliver(promise)
  assert.deepEqual([scene.paxos(1).role, scene.paxos(1).lastSlot], ['follower', 1])
})
