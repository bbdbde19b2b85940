import assert from 'node:assert/strict'
import { crc32 } from 'node:zlib'
import { test } from 'node:test'
import { chainEntry, FIRST_CHAIN } from '../../../../src/consensus/paxos/entry.ts'
import type { Message, SyncReset } from '../../../../src/consensus/paxos/messages.ts'
import { DEFAULT_TUNING } from '../../../../src/consensus/paxos/options.ts'
import { ENTRY_KIND, type Checkpoint, type Entry } from '../../../../src/consensus/paxos/state.ts'
import {
  CHECKPOINT_PARTS_MAX,
  CHECKPOINTS_MAX,
  OPEN_MARKS_MAX,
} from '../../../../src/consensus/paxos/trim/trim.ts'
import { decodeTrim, encodeTrim } from '../../../../src/consensus/paxos/trim/trim-body.ts'
import { slot } from '../../../../src/base/ids.ts'
import { pluck } from '../../../support/lists.ts'
import { acceptAfter, chunkFrom, pullFrom, viewOf } from '../fixtures.ts'
import { ballot, damagedIn, LoneReplica } from '../lone-replica.ts'
import { configurationOf } from '../virtual-cluster.ts'

const A = ballot(1, 1)
const HOLDS_A = { promised: A, acceptedBallot: A }
const ROWS = Buffer.from('rows')

/** A log in which a number is a TRIM up to that slot and a text is data. */
function logWithMarks(...values: readonly (string | number)[]): readonly Entry[] {
  const entries: Entry[] = []
  for (const value of values) {
    const isTrim = typeof value === 'number'
    const body = isTrim ? encodeTrim({ upTo: value, beforeOffset: 0 }) : Buffer.from(value)
    const kind = isTrim ? ENTRY_KIND.TRIM : ENTRY_KIND.DATA
    const facts = { slot: slot(entries.length + 1), origin: A, kind, recordCount: 0, crc: crc32(body) }
    entries.push(chainEntry(entries.at(-1)?.chain ?? FIRST_CHAIN, facts, body, crc32))
  }
  return entries
}

/** A follower that has learned that all of this log is chosen. */
function followerOf(log: readonly Entry[], options: ConstructorParameters<typeof LoneReplica>[0] = {}) {
  const replica = new LoneReplica({ state: HOLDS_A, ...options })
  replica.receive(1, chunkFrom(1, log, log.length))
  return replica
}

function reportCheckpoint(replica: LoneReplica, at: number, parts: readonly Uint8Array[] = [ROWS]): void {
  const machine = { offset: at * 10, lastAppendedAtMs: at, logBytes: at * 100 }
  replica.step({ kind: 'checkpointed', slot: slot(at), machine, parts })
}

function checkpointOf(log: readonly Entry[], last: number, partCount = 1): Checkpoint {
  const chain = log[last - 1]?.chain ?? FIRST_CHAIN
  const machine = { offset: last * 10, lastAppendedAtMs: last, logBytes: last * 100 }
  return { slot: slot(last + 1), chain, configuration: configurationOf(3), partCount, ...machine }
}

function reset(checkpoint: Checkpoint, part = 0, rows: Uint8Array = ROWS): SyncReset {
  return { kind: 'syncReset', checkpoint, part, rows, crc: crc32(rows) }
}

/** A follower that asks broker 1 for what it lacks. */
function pulling(options: ConstructorParameters<typeof LoneReplica>[0] = {}): LoneReplica {
  const replica = new LoneReplica({ state: HOLDS_A, ...options })
  replica.receive(1, { kind: 'syncRequired', ballot: A, commit: slot(5_000) })
  return replica
}

const slotsOf = (checkpoints: readonly Checkpoint[]): readonly number[] => checkpoints.map((one) => one.slot)

function requestIn(messages: readonly Message[]): readonly number[] {
  return messages.flatMap((message) =>
    message.kind === 'syncRequest' ? [message.fromSlot, message.resetSlot, message.part] : [],
  )
}

test('a mark becomes a checkpoint, its rows durable before the state record that names it', () => {
  const log = logWithMarks('a', 0)
  const replica = followerOf(log)
  reportCheckpoint(replica, 2, [ROWS, ROWS])
  const persists = replica.effects.flatMap((effect) => (effect.kind === 'persist' ? [effect] : []))
  assert.deepEqual(
    persists.map(({ writes }) => writes.map((write) => (write.kind === 'rows' ? write.part : write.kind))),
    [[0], [1], ['state']],
  )
  assert.deepEqual(replica.paxos.checkpoints, [checkpointOf(log, 2, 2)])
  assert.equal(replica.paxos.logStart.slot, 1, 'It only marks.')
})

test('a trim moves the start of the log to the earlier mark that it names, not to its own', () => {
  const log = logWithMarks('a', 0, 'b', 2)
  const replica = followerOf(log)
  reportCheckpoint(replica, 2)
  reportCheckpoint(replica, 4)
  assert.deepEqual(replica.paxos.logStart, checkpointOf(log, 2))
  assert.deepEqual(slotsOf(replica.paxos.checkpoints), [5])
})

test('a replica without the checkpoint that a trim names keeps its log', () => {
  const replica = followerOf(logWithMarks('a', 0, 'b', 2))
  reportCheckpoint(replica, 4)
  assert.equal(replica.paxos.logStart.slot, 1)
  assert.deepEqual(slotsOf(replica.paxos.checkpoints), [5])
})

test('a full list of checkpoints keeps the oldest ones and the newest', () => {
  const replica = followerOf(logWithMarks(0, 0, 0, 0, 0))
  for (let at = 1; at <= 5; at++) reportCheckpoint(replica, at)
  assert.deepEqual(slotsOf(replica.paxos.checkpoints), [2, 3, 6])
  assert.equal(replica.paxos.checkpoints.length, CHECKPOINTS_MAX)
})

test('a mark without new records or much log growth gets no checkpoint, but still trims', () => {
  const replica = followerOf(logWithMarks('a', 0, 2, 0))
  const machine = { offset: 1, lastAppendedAtMs: 1, logBytes: 100 }
  replica.step({ kind: 'checkpointed', slot: slot(2), machine, parts: [ROWS] })
  replica.step({ kind: 'checkpointed', slot: slot(3), machine, parts: [ROWS] })
  assert.deepEqual([replica.paxos.logStart.slot, replica.paxos.checkpoints], [3, []])
  const last = replica.written.at(-1)
  assert.deepEqual(last?.kind === 'state' && last.state.logStart.slot, 3)
  const further = { ...machine, logBytes: 2 * 1024 * 1024 }
  replica.step({ kind: 'checkpointed', slot: slot(4), machine: further, parts: [ROWS] })
  assert.deepEqual(slotsOf(replica.paxos.checkpoints), [5])
})

test('a machine without records gets a checkpoint at each mark, even if it has no rows', () => {
  const replica = followerOf(logWithMarks(0, 0))
  const machine = { offset: 0, lastAppendedAtMs: 0, logBytes: 100 }
  replica.step({ kind: 'checkpointed', slot: slot(1), machine, parts: [ROWS] })
  replica.step({ kind: 'checkpointed', slot: slot(2), machine, parts: [], hasOnlyRows: true })
  assert.deepEqual(slotsOf(replica.paxos.checkpoints), [3])
})

test('if a crash lost the checkpoint that a trim names, the log starts at the previous one', () => {
  const replica = followerOf(logWithMarks('a', 0, 'b', 0, 'c', 4))
  reportCheckpoint(replica, 2)
  reportCheckpoint(replica, 6)
  assert.equal(replica.paxos.logStart.slot, 3)
  assert.deepEqual(slotsOf(replica.paxos.checkpoints), [7])
})

test('a fenced store writes no checkpoint', () => {
  const replica = followerOf(logWithMarks('a', 0))
  replica.step({ kind: 'storeStatus', storeStatus: { isFenced: true, answers: new Set() } })
  const before = replica.written.length
  reportCheckpoint(replica, 2)
  assert.deepEqual([replica.written.length, replica.paxos.checkpoints], [before, []])
})

test('a mark that is applied once more after a start changes nothing', () => {
  const log = logWithMarks(0, 0, 1)
  const known = [checkpointOf(log, 2), checkpointOf(log, 3)]
  const state = { ...HOLDS_A, logStart: checkpointOf(log, 1), checkpoints: known, lastSlot: slot(3) }
  const replica = new LoneReplica({ state, log, commit: 1 })
  replica.receive(1, { kind: 'learn', ballot: A, commit: slot(3) })
  reportCheckpoint(replica, 2)
  reportCheckpoint(replica, 3)
  assert.deepEqual(replica.written, [])
  assert.deepEqual(slotsOf(replica.paxos.checkpoints), [3, 4])
})

test('a mark that was chosen before a crash and is applied after it trims the log', () => {
  const log = logWithMarks('a', 0, 'b', 2)
  const state = { ...HOLDS_A, checkpoints: [checkpointOf(log, 2)], lastSlot: slot(4) }
  const replica = new LoneReplica({ state, log, commit: 3, known: 4 })
  reportCheckpoint(replica, 4)
  assert.deepEqual(replica.paxos.logStart, checkpointOf(log, 2))
  assert.deepEqual(slotsOf(replica.paxos.checkpoints), [5])
})

test('a checkpoint with too many parts, or for an unknown mark, is ignored', () => {
  const replica = followerOf(logWithMarks(0))
  reportCheckpoint(replica, 1, Array<Uint8Array>(CHECKPOINT_PARTS_MAX + 1).fill(ROWS))
  reportCheckpoint(replica, 1)
  reportCheckpoint(replica, 9)
  assert.deepEqual(replica.paxos.checkpoints, [])
})

test('beyond OPEN_MARKS_MAX, the oldest marks are dropped', () => {
  const replica = followerOf(logWithMarks(...Array<number>(OPEN_MARKS_MAX + 1).fill(0)))
  reportCheckpoint(replica, 1)
  assert.deepEqual(replica.paxos.checkpoints, [])
  reportCheckpoint(replica, 2)
  assert.deepEqual(slotsOf(replica.paxos.checkpoints), [3])
})

test('a pull below the start of the log is answered with the next part of its checkpoint', () => {
  const log = logWithMarks('a', 0, 'b')
  const logStart = checkpointOf(log, 2, 3)
  const state = { ...HOLDS_A, logStart, lastSlot: slot(3) }
  const replica = new LoneReplica({ state, log, commit: 3 })
  const served = (resetSlot: number, part: number): number | undefined => {
    replica.receive(3, { kind: 'syncRequest', fromSlot: slot(2), resetSlot: slot(resetSlot), part })
    const [effect] = replica.effects
    return effect?.kind === 'serveReset' ? effect.part : undefined
  }
  assert.equal(served(0, 0), 0)
  assert.equal(served(3, 2), 2)
  assert.equal(served(3, 3), 0, 'There is no such part.')
  assert.equal(served(2, 1), 0, 'The parts of another checkpoint are of no use.')
  replica.receive(3, pullFrom(3))
  assert.equal(replica.effects[0]?.kind, 'serve')
})

test('a checkpoint is received part by part, and installed with the last one', () => {
  const log = logWithMarks('a', 'b', 0)
  const replica = pulling()
  const checkpoint = checkpointOf(log, 3, 2)
  assert.deepEqual(requestIn(replica.receive(1, reset(checkpoint, 1))), [], 'The first part comes first.')
  assert.deepEqual(requestIn(replica.receive(1, reset(checkpoint, 0))), [1, 4, 1])
  assert.deepEqual(requestIn(replica.receive(1, reset(checkpoint, 0))), [], 'It came twice.')
  assert.equal(replica.written.length, 0)
  assert.deepEqual(requestIn(replica.receive(1, reset(checkpoint, 1))), [4, 0, 0])
  assert.deepEqual(
    replica.written.map((write) => (write.kind === 'rows' ? [write.slot, write.part] : write.kind)),
    [[4, 0], [4, 1], 'state'],
  )
  const effect = replica.effects.find(({ kind }) => kind === 'reset')
  assert.deepEqual(effect, { kind: 'reset', checkpoint, parts: [ROWS, ROWS] })
  assert.deepEqual([replica.paxos.commit, replica.paxos.lastSlot], [3, 3])
  assert.deepEqual([replica.paxos.promised, replica.paxos.acceptedBallot], [A, A], 'They stay.')
})

test('a part of a different checkpoint restarts the transfer', () => {
  const log = logWithMarks('a', 'b', 0, 0)
  const replica = pulling()
  replica.receive(1, reset(checkpointOf(log, 3, 2), 0))
  replica.receive(1, reset(checkpointOf(log, 4, 2), 1))
  replica.receive(3, reset(checkpointOf(log, 4, 2), 1))
  assert.equal(replica.paxos.commit, 0)
  replica.receive(1, reset(checkpointOf(log, 4, 2), 0))
  replica.receive(1, reset(checkpointOf(log, 4, 2), 1))
  assert.equal(replica.paxos.commit, 4)
})

test('an unsolicited first part does not interrupt a checkpoint transfer', () => {
  const checkpoint = checkpointOf(logWithMarks('a', 'b', 0), 3, 2)
  const replica = pulling()
  replica.receive(1, reset(checkpoint, 0))
  replica.receive(2, reset(checkpoint, 0))
  replica.receive(
    3,
    reset({ ...checkpoint, configuration: { ...configurationOf(4), number: 3, fromSlot: slot(1) } }, 0),
  )
  assert.deepEqual(requestIn(replica.receive(1, reset(checkpoint, 1))), [4, 0, 0])
  assert.equal(replica.paxos.commit, 3)
})

test('messages from a later configuration do not interrupt a checkpoint transfer', () => {
  const checkpoint = checkpointOf(logWithMarks('a', 'b', 0), 3, 2)
  const replica = pulling()
  const preVote = {
    kind: 'preVote',
    configNumber: 2,
    commit: slot(9),
    accepted: A,
    lastSlot: slot(9),
    attempt: 1,
  }
  replica.receive(1, reset(checkpoint, 0))
  assert.deepEqual(requestIn(replica.receive(2, preVote as Message)), [])
  assert.deepEqual(requestIn(replica.receive(3, preVote as Message)), [])
  assert.deepEqual(requestIn(replica.receive(1, reset(checkpoint, 1))), [4, 0, 0])
  assert.equal(replica.paxos.commit, 3)
})

test('the sender of an unsolicited checkpoint becomes the source only after the current source times out', () => {
  const configuration = { ...configurationOf(3), number: 3, fromSlot: slot(1) }
  const checkpoint = { ...checkpointOf(logWithMarks('a', 'b', 0), 3, 2), configuration }
  const replica = pulling()
  // This replica knows only broker 1, whose replica was deleted.
  replica.step({ kind: 'links', links: viewOf([1], [1, 2]) })
  assert.deepEqual(requestIn(replica.receive(4, reset(checkpoint))), [])
  replica.nowMs += DEFAULT_TUNING.retransmitMs
  replica.step({ kind: 'tick' })
  assert.deepEqual(requestIn(replica.sentTo(1)), [1, 0, 0])
  assert.deepEqual(requestIn(replica.receive(4, reset(checkpoint))), [1, 0, 0])
  assert.deepEqual(requestIn(replica.receive(5, reset(checkpoint))), [], 'It was just asked.')
  assert.deepEqual(requestIn(replica.receive(4, reset(checkpoint))), [1, 4, 1])
  replica.receive(4, reset(checkpoint, 1))
  assert.deepEqual([replica.paxos.commit, replica.paxos.configuration.number], [3, 3])
})

test('a corrupt part, a part out of range, and a part with an invalid configuration are ignored', () => {
  const log = logWithMarks('a', 0)
  const replica = pulling()
  const checkpoint = checkpointOf(log, 2)
  replica.receive(1, { ...reset(checkpoint), crc: 1 })
  replica.receive(1, reset(checkpoint, 1))
  replica.receive(1, reset({ ...checkpoint, partCount: CHECKPOINT_PARTS_MAX + 1 }))
  const later = { ...configurationOf(3), number: 2 }
  replica.receive(1, reset({ ...checkpoint, configuration: { ...later, voters: [] } }))
  replica.receive(1, reset({ ...checkpoint, configuration: { ...later, fromSlot: checkpoint.slot } }))
  assert.equal(replica.paxos.commit, 0)
})

test('a checkpoint of a later configuration activates it in one state record, and drops the tail', () => {
  const log = logWithMarks('a', 0, 'b')
  const replica = pulling({ log, commit: 0 })
  const configuration = { ...configurationOf(4), number: 3, fromSlot: slot(1) }
  replica.receive(1, reset({ ...checkpointOf(log, 2), configuration }))
  assert.deepEqual([replica.paxos.commit, replica.paxos.lastSlot], [2, 2])
  assert.deepEqual(replica.paxos.configuration, configuration)
  const states = replica.written.filter((write) => write.kind === 'state')
  assert.equal(states.length, 1)
  assert.deepEqual(states[0]?.state.configuration, configuration)
  assert.deepEqual(states[0]?.state.promised, { config: 3, round: 0, broker: 0 })
  assert.deepEqual(states[0]?.state.acceptedBallot, states[0]?.state.promised)
})

test('a checkpoint of an earlier configuration replaces damage below the stop-sign, and keeps the entries above', () => {
  const log = logWithMarks('a', 0, 'b', 'c', 'd')
  const configuration = { ...configurationOf(3), number: 2, fromSlot: slot(4) }
  const promised = { ...ballot(2, 1), config: 2 }
  const state = { configuration, promised, acceptedBallot: promised }
  const replica = pulling({ state, log, commit: 1, damaged: [2] })
  replica.receive(1, { kind: 'syncRequired', ballot: promised, commit: slot(5_000) })
  const another = { ...checkpointOf(log, 2), chain: 7 }
  replica.receive(1, reset(another))
  replica.receive(1, reset(checkpointOf([...log, ...log], 6)))
  assert.deepEqual(
    [replica.paxos.commit, replica.paxos.damagedCount],
    [1, 1],
    'They contradict what was decided.',
  )
  replica.receive(1, reset(checkpointOf(log, 2)))
  assert.deepEqual([replica.paxos.commit, replica.paxos.damagedCount], [4, 0])
  assert.equal(replica.paxos.lastSlot, 5)
  assert.deepEqual(replica.paxos.configuration, configuration)
  assert.deepEqual([replica.paxos.promised, replica.paxos.acceptedBallot], [promised, promised])
  assert.equal(replica.paxos.logStart.slot, 3)
})

test('an unsolicited part is dropped, and a replica that is behind pulls from its sender', () => {
  const log = logWithMarks('a', 0)
  const behind = new LoneReplica({ state: HOLDS_A })
  assert.deepEqual(requestIn(behind.receive(1, reset(checkpointOf(log, 2, 2), 0))), [1, 0, 0])
  const level = followerOf(log)
  level.receive(1, reset(checkpointOf(log, 2, 2), 0))
  assert.deepEqual(level.effects, [])
})

test('a repair request for a trimmed entry is answered with the log start', () => {
  const log = logWithMarks('a', 0, 'b', 2)
  const replica = followerOf(log)
  reportCheckpoint(replica, 2)
  reportCheckpoint(replica, 4)
  const { slot: at, origin, chain } = log[1]!
  const request = { kind: 'repairRequest', slot: at, origin, chain } as const
  assert.deepEqual(replica.receive(3, request), [{ kind: 'repairTrimmed', logStart: slot(3) }])
})

test('a damaged entry that a peer has trimmed is trimmed locally, no further than the peer did', () => {
  const log = logWithMarks('a', 0, 'b', 'c', 0, 'd')
  const known = [checkpointOf(log, 2), checkpointOf(log, 5)]
  const state = { ...HOLDS_A, checkpoints: known, lastSlot: slot(6) }
  const replica = new LoneReplica({ state, log, commit: 6 })
  replica.step({ kind: 'damaged', entries: [damagedIn(log, 2)], isStateLost: false })
  assert.equal(replica.paxos.damagedCount, 1)
  replica.receive(3, { kind: 'repairTrimmed', logStart: slot(2) })
  assert.deepEqual(
    [replica.paxos.damagedCount, replica.paxos.logStart.slot],
    [1, 1],
    'No local checkpoint is early enough.',
  )
  replica.receive(3, { kind: 'repairTrimmed', logStart: slot(5) })
  assert.equal(replica.paxos.damagedCount, 0)
  assert.deepEqual(replica.paxos.logStart, known[0])
  assert.deepEqual(slotsOf(replica.paxos.checkpoints), [6])
  assert.equal(replica.written.at(-1)?.kind, 'state')
})

test('a checkpoint transfer resumes after the leader that required it is gone', () => {
  const replica = pulling()
  const checkpoint = checkpointOf(logWithMarks('a', 0), 2, 3)
  assert.deepEqual(requestIn(replica.receive(1, reset(checkpoint, 0))), [1, 3, 1])
  replica.receive(1, { kind: 'resign', ballot: A })
  assert.equal(replica.paxos.leader, undefined)
  const again = replica.receive(1, { kind: 'syncRequired', ballot: A, commit: slot(5_000) })
  assert.deepEqual(requestIn(again), [1, 3, 1])
})

test("without a local checkpoint, the peer's is requested part by part, and the applied state is kept", () => {
  const log = logWithMarks('a', 0, 'b', 'c', 0, 'd')
  const replica = new LoneReplica({ state: { ...HOLDS_A, lastSlot: slot(6) }, log, commit: 6 })
  replica.step({ kind: 'damaged', entries: [damagedIn(log, 1)], isStateLost: false })
  const trimmed = { kind: 'repairTrimmed', logStart: slot(3) } as const
  assert.deepEqual(requestIn(replica.receive(3, trimmed)), [1, 0, 0])
  const base = checkpointOf(log, 2, 2)
  assert.deepEqual(requestIn(replica.receive(3, reset(base, 0))), [1, 3, 1])
  assert.deepEqual(replica.receive(3, reset(base, 0)), [], 'It has that part.')
  assert.deepEqual(requestIn(replica.receive(3, trimmed)), [1, 3, 1], 'It goes on after an answer was lost.')
  assert.equal(replica.paxos.damagedCount, 1)
  replica.receive(3, reset(base, 1))
  assert.deepEqual([replica.paxos.damagedCount, replica.paxos.logStart.slot, replica.paxos.commit], [0, 3, 6])
  assert.deepEqual(pluck(replica.written, 'kind'), ['rows', 'rows', 'state'])
  assert.equal(
    replica.effects.some(({ kind }) => kind === 'reset'),
    false,
    'The state machine is further already.',
  )
})

test('a checkpoint below commit is not taken where it contradicts the log, or nothing below it is damaged', () => {
  const log = logWithMarks('a', 0, 'b', 'c')
  const state = { ...HOLDS_A, lastSlot: slot(4) }
  const whole = new LoneReplica({ state, log, commit: 4 })
  whole.receive(3, reset(checkpointOf(log, 2)))
  assert.equal(whole.paxos.logStart.slot, 1)
  // Slots in memory are compared. They start above slot 1, which is chosen and damaged.
  const rotten = new LoneReplica({ state, log, commit: 1 })
  rotten.step({ kind: 'damaged', entries: [damagedIn(log, 1)], isStateLost: false })
  rotten.receive(3, chunkFrom(2, log.slice(1), 4))
  rotten.receive(3, reset({ ...checkpointOf(log, 2), chain: 7 }))
  assert.deepEqual([rotten.paxos.damagedCount, rotten.paxos.logStart.slot], [1, 1])
  rotten.receive(3, reset(checkpointOf(log, 2)))
  assert.deepEqual([rotten.paxos.damagedCount, rotten.paxos.logStart.slot], [0, 3])
})

test('RepairTrimmed does not move the log start above the commit index', () => {
  const log = logWithMarks('a', 'b', 0)
  const state = { ...HOLDS_A, checkpoints: [checkpointOf(log, 3)] }
  const replica = new LoneReplica({ state, log, commit: 1, damaged: [2] })
  replica.receive(3, { kind: 'repairTrimmed', logStart: slot(4) })
  assert.equal(replica.paxos.logStart.slot, 1)
})

test('RepairTrimmed is ignored if no entry is damaged', () => {
  const log = logWithMarks('a', 0, 'b')
  const replica = followerOf(log)
  reportCheckpoint(replica, 2)
  replica.receive(3, { kind: 'repairTrimmed', logStart: slot(3) })
  assert.equal(replica.paxos.logStart.slot, 1)
})

test('a late SyncReset at or below the commit index is ignored, and newer entries are kept (mutant trusts-late-reset)', () => {
  const log = logWithMarks('a', 0, 'b', 'c')
  const replica = pulling()
  replica.receive(1, chunkFrom(1, log.slice(0, 3), 3))
  replica.receive(1, acceptAfter(3, A, log.slice(3), 3))
  replica.receive(1, reset(checkpointOf(log, 2)))
  assert.deepEqual([replica.paxos.lastSlot, replica.paxos.logStart.slot], [4, 1])
})

test('a tail that links to the checkpoint stays, and is not written again', () => {
  const log = logWithMarks('a', 0, 'b')
  const replica = pulling({ log, commit: 0 })
  replica.receive(1, reset(checkpointOf(log, 2)))
  assert.deepEqual([replica.paxos.commit, replica.paxos.lastSlot], [2, 3])
  assert.deepEqual(
    replica.written.map((write) => (write.kind === 'state' ? write.state.lastSlot : write.kind)),
    ['rows', 3],
  )
})

test('a tail that does not link to the checkpoint is dropped', () => {
  const replica = pulling({ log: logWithMarks('x', 'y', 'z'), commit: 0 })
  replica.receive(1, reset(checkpointOf(logWithMarks('a', 0), 2)))
  assert.deepEqual([replica.paxos.commit, replica.paxos.lastSlot], [2, 2])
})

test('a replica that installs a checkpoint applies the entries after it', () => {
  const log = logWithMarks('a', 0, 'b')
  const replica = pulling()
  replica.receive(1, reset(checkpointOf(log, 2)))
  replica.receive(1, chunkFrom(3, log.slice(2), 3))
  assert.deepEqual(pluck(replica.applied, 'slot'), [3])
})

test('a candidate that installs a checkpoint steps down', () => {
  const replica = new LoneReplica({ size: 1, self: 1 })
  replica.step({ kind: 'tick' })
  assert.equal(replica.paxos.role, 'candidate')
  const configuration = configurationOf(1)
  replica.receive(2, reset({ ...checkpointOf(logWithMarks(0), 1), configuration }))
  assert.equal(replica.paxos.role, 'follower')
})

test('a TRIM body survives encoding, and a malformed one decodes to undefined', () => {
  const trim = { upTo: Number.MAX_SAFE_INTEGER, beforeOffset: 7 }
  const body = encodeTrim(trim)
  assert.deepEqual(decodeTrim(body), trim)
  assert.equal(decodeTrim(body.subarray(1)), undefined)
  assert.equal(decodeTrim(Uint8Array.from(body, () => 255)), undefined)
  assert.equal(decodeTrim(Uint8Array.from([1, ...Array<number>(16).fill(255)])), undefined)
})
