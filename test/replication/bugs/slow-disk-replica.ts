import assert from 'node:assert/strict'
import { crc32 } from 'node:zlib'
import { NO_BALLOT } from '../../../src/consensus/paxos/ballot.ts'
import type { PaxosEvent } from '../../../src/consensus/paxos/effects.ts'
import type { LinkView } from '../../../src/consensus/paxos/link-view.ts'
import type { Message } from '../../../src/consensus/paxos/messages.ts'
import { ENTRY_KIND, type Entry } from '../../../src/consensus/paxos/state.ts'
import { brokerId, slot } from '../../../src/base/ids.ts'
import { LoneReplica } from '../../consensus/paxos/lone-replica.ts'

const ALL_BROKERS = [1, 2, 3].map(brokerId)

/** Replica 1 of three with a disk that finishes a write when the test says so; the test plays the other two. */
export class SlowDiskReplica {
  readonly replica = new LoneReplica({ self: 1 })
  readonly applied: string[] = []
  /** The id of the last requested persist. */
  lastPersist = 0

  get paxos(): LoneReplica['paxos'] {
    return this.replica.paxos
  }

  step(event: PaxosEvent): void {
    this.replica.step(event)
    this.lastPersist = Math.max(this.lastPersist, this.replica.persistId)
    for (const { body } of this.replica.applied) this.applied.push(Buffer.from(body).toString())
  }

  hear(from: number, message: Message): readonly Message[] {
    this.step({ kind: 'message', from: brokerId(from), message })
    return this.replica.sentTo(from)
  }

  /** The write with this id, and every one before it, is on the disk. */
  synced(id = this.lastPersist): void {
    this.step({ kind: 'persisted', id })
  }

  /** Appends a value and returns the id of its write. */
  propose(text: string): number {
    const body = new TextEncoder().encode(text)
    const proposal = { token: 1, kind: ENTRY_KIND.DATA, recordCount: 1, body, crc: crc32(body) }
    this.step({ kind: 'propose', proposals: [proposal] })
    assert.ok(this.replica.persistId > 0, 'It leads and appends.')
    return this.replica.persistId
  }

  /** Wins an election with the vote of replica 3, whose log is `theirs`. Also syncs this replica's promise. */
  lead(theirs: readonly Entry[] = []): void {
    this.step({ kind: 'links', links: linksTo([]) })
    this.step({ kind: 'links', links: linksTo([2]) })
    this.replica.nowMs = Math.max(this.replica.nowMs, this.paxos.deadlineMs ?? 0)
    this.step({ kind: 'tick' })
    const [preVote] = this.replica.sentTo(3)
    // A group that has never had a leader skips the pre-vote.
    if (preVote?.kind === 'preVote') {
      const { attempt } = preVote
      this.hear(3, { kind: 'preVoteGranted', configNumber: 1, attempt, commit: slot(0) })
    }
    assert.equal(this.paxos.role, 'candidate')
    this.synced()
    const lastSlot = slot(theirs.length)
    const accepted = theirs.at(-1)?.origin ?? NO_BALLOT
    const { promised: ballot } = this.paxos
    const log = { accepted, lastSlot, commit: slot(0), base: lastSlot, suffix: [] }
    this.hear(3, { kind: 'promise', ballot, ...log, nonVoting: false, tooFar: false })
    assert.equal(this.paxos.role, 'leader')
  }
}

/** A view in which all brokers except `dead` are connected. */
function linksTo(dead: readonly number[]): LinkView {
  const links = new Set(ALL_BROKERS.filter((id) => !dead.includes(id)))
  const peers = new Map(
    ALL_BROKERS.filter((id) => id !== 1).map((id) => {
      const alive = !dead.includes(id)
      return [id, { alive, bootId: `${id}`, stalled: false, draining: false, full: false, links }]
    }),
  )
  return { selfStalled: false, selfDraining: false, selfFull: false, peers }
}
