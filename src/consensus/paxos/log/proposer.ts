import type { BrokerId, Slot } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'
import { sameBallot, type Ballot } from '../ballot.ts'
import { NEVER, type Core } from '../core.ts'
import type { Proposal, RefusalReason, Write } from '../effects.ts'
import { chainEntry } from '../entry.ts'
import { countInSync, findPeer } from './progress.ts'
import { countAccepted, noteCaughtUp, cancelRedundantLearn, pump, rewind } from './replication.ts'
import type { Accepted } from '../messages.ts'
import { ENTRY_KIND, type Entry, type EntryKind } from '../state.ts'
import type { Leadership } from '../volatile.ts'

/** Appends as many proposals as fit, in one persist, and rejects the rest (docs/explanation/protocol.md#accept). */
export function onPropose(core: Core, proposals: readonly Proposal[]): void {
  const { leadership, log } = core
  if (leadership === undefined) return reject(core, proposals, 'not-leader')
  if (leadership.transfer !== undefined) return reject(core, proposals, 'transferring')
  if (log.endsWithStopSign) return reject(core, proposals, 'reconfiguring')
  const inSyncMin = Math.max(core.tuning.minInSync ?? 0, core.majority)
  if (countInSync(core, leadership) < inSyncMin) return reject(core, proposals, 'not-enough-in-sync')
  const writes: Write[] = []
  let count = 0
  for (; count < proposals.length; count++) {
    const proposal = proposals[count]
    if (proposal === undefined || !hasCapacity(core, proposal)) break
    invariant(
      proposal.kind !== ENTRY_KIND.STOPSIGN,
      'A stop-sign comes from a reconfigure event, never from a proposal.',
    )
    const entry = nextEntry(core, leadership.ballot, proposal)
    log.append(entry)
    writes.push({ kind: 'entry', entry })
  }
  if (count > 0) {
    persistOwn(core, leadership, writes)
    for (let taken = 0; taken < count; taken++) {
      const token = proposals[taken]?.token
      invariant(token !== undefined, 'Each appended entry has its proposal.')
      core.effects.push({ kind: 'appended', token, slot: (log.lastSlot - count + 1 + taken) as Slot })
    }
    sendOwn(core, leadership)
  }
  if (count < proposals.length) reject(core, proposals.slice(count), 'full')
}

export function proposeNoop(core: Core, leadership: Leadership): void {
  appendControl(core, leadership, ENTRY_KIND.NOOP, new Uint8Array(0))
}

/** Appends a control entry, ignoring the limits on uncommitted entries. */
export function appendControl(core: Core, leadership: Leadership, kind: EntryKind, body: Uint8Array): void {
  invariant(!core.log.endsWithStopSign, 'Nothing is proposed after a stop-sign.')
  const value = { kind, recordCount: 0, body, crc: core.checksum(body, 0) }
  const entry = nextEntry(core, leadership.ballot, value)
  persistOwn(core, leadership, core.append([entry]))
  sendOwn(core, leadership)
}

function persistOwn(core: Core, leadership: Leadership, writes: readonly Write[]): void {
  const persistId = core.persist(writes)
  leadership.ownWrites.push({ persistId, lastSlot: core.log.lastSlot })
}

function sendOwn(core: Core, leadership: Leadership): void {
  leadership.idleAtMs = NEVER
  if (leadership.undecidedAtMs === NEVER) leadership.undecidedAtMs = core.nowMs + core.tuning.undecidedMs
  for (const peer of leadership.peers) pump(core, leadership, peer)
  cancelRedundantLearn(core, leadership)
}

function reject(core: Core, proposals: readonly Proposal[], reason: RefusalReason): void {
  for (const { token } of proposals) core.effects.push({ kind: 'refused', token, reason })
}

/** Whether the proposal fits the limits on uncommitted entries, which bound an AcceptSync's size. A single entry always fits. */
function hasCapacity(core: Core, proposal: Proposal): boolean {
  const { log, tuning } = core
  const count = log.lastSlot - log.commit
  if (count === 0) return true
  return (
    count < tuning.uncommittedSlotsMax &&
    log.uncommittedBytes + proposal.body.length <= tuning.uncommittedBytesMax
  )
}

function nextEntry(core: Core, origin: Ballot, proposal: Omit<Proposal, 'token'>): Entry {
  const { log } = core
  const { kind, recordCount, crc, body } = proposal
  const slot = (log.lastSlot + 1) as Slot
  return chainEntry(log.chainAt(log.lastSlot), { slot, origin, kind, recordCount, crc }, body, core.checksum)
}

export function onAccepted(core: Core, from: BrokerId, message: Accepted): void {
  const { leadership, log } = core
  core.noteCommit(from, message.commit)
  if (leadership === undefined || !sameBallot(message.ballot, leadership.ballot)) return
  const peer = findPeer(leadership, from)
  if (peer === undefined) return
  invariant(message.lastSlot <= log.lastSlot, 'A follower accepts only entries that its leader sent.')
  const moved = message.lastSlot > peer.accepted
  if (moved) {
    peer.accepted = message.lastSlot
    peer.activeAtMs = core.nowMs
  }
  if (
    peer.state === 'pulling' &&
    (peer.accepted < log.start || log.commit - peer.accepted > core.tuning.maxLagSlots / 2)
  ) {
    // A late Accepted, sent before the follower fell behind. It counts towards commits, but the follower must keep catching up.
  } else if (peer.state !== 'synced') {
    peer.state = 'synced'
    peer.lastSent = peer.accepted
    peer.inflight.length = 0
    peer.inflightBytes = 0
  } else if (moved) {
    settleInflight(peer)
  } else if (
    message.lastSlot === peer.accepted &&
    peer.inflight.length > 0 &&
    peer.accepted > peer.resentSlot
  ) {
    // A repeated Accepted means that the follower found a gap: an earlier Accept was lost. Resent slots are exempt,
    // because each of their copies is acknowledged, and one resend would cause the next (as in TCP, RFC 6582).
    rewind(peer)
  }
  if (moved) countAccepted(core, leadership)
  // Committing a stop-sign ends this leadership.
  if (core.leadership !== leadership) return
  noteCaughtUp(core, leadership, peer)
  pump(core, leadership, peer)
}

function settleInflight(peer: Leadership['peers'][number]): void {
  while (peer.inflight[0] !== undefined && peer.inflight[0].end <= peer.accepted) {
    peer.inflightBytes -= peer.inflight[0].bytes
    peer.inflight.shift()
  }
  if (peer.lastSent < peer.accepted) peer.lastSent = peer.accepted
}

/** The leader counts towards the majority only once its own write is durable (docs/explanation/protocol.md#accept). */
export function onOwnDurable(core: Core, persistId: number): void {
  const { leadership } = core
  if (leadership === undefined) return
  const { ownWrites } = leadership
  let moved = false
  for (let first = ownWrites[0]; first !== undefined && first.persistId <= persistId; first = ownWrites[0]) {
    leadership.ownAccepted = first.lastSlot
    ownWrites.shift()
    moved = true
  }
  if (moved) countAccepted(core, leadership)
}
