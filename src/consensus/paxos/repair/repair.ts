import type { BrokerId } from '../../../base/ids.ts'
import { sameBallot } from '../ballot.ts'
import { NEVER, type Core } from '../core.ts'
import { DAMAGED_CHOSEN_MAX } from './damage.ts'
import { learnChosen, requestChosen } from '../log/learner.ts'
import { isBeingRepaired, repairFrom, writeRepair } from './apply-repair.ts'
import type { RepairRequest, RepairResponse, RepairTrimmed, SyncReset } from '../messages.ts'
import { resign } from '../log/replication.ts'
import { reconsider } from '../election/role.ts'
import type { DamagedEntry, ReplicaStatus } from '../state.ts'
import { beginAt, receiveRepairPart } from '../trim/trim.ts'

/** How many entries are requested at a time. */
const REPAIRS_MAX = 16

/** The status to report. A replica that is both damaged and catching up reports the damage. */
export function statusOf(core: Core): ReplicaStatus {
  const { log, status } = core
  if (core.mayHaveHeldMore()) return 'abstaining'
  if (log.damage.count === 0) return status
  return log.isAbstaining ? 'abstaining' : 'repairing'
}

/** Rewrites the damaged entries that are still in memory, and requests the others from peers. */
export function onDamaged(core: Core, entries: readonly DamagedEntry[], isStateLost: boolean): void {
  const { log } = core
  // If the stored ballots and configuration were lost, write them again from memory.
  if (isStateLost) core.persistState()
  for (const entry of entries) markDamaged(core, entry)
  if (log.damage.count === 0 || core.repairAtMs !== NEVER) return
  requestRepairs(core)
}

function markDamaged(core: Core, entry: DamagedEntry): void {
  const { log } = core
  const isHeld = entry.slot >= core.logStart.slot && entry.slot <= log.lastSlot
  if (!isHeld || log.damage.at(entry.slot) !== undefined || isBeingRepaired(core, entry.slot)) return
  if (entry.slot <= log.start) {
    // Skip the repair if a pending write overwrites this slot. The old entry is no longer needed, and perhaps no peer has a copy.
    if (core.isBeingWritten(entry.slot)) return
    if (log.damage.count < DAMAGED_CHOSEN_MAX) log.damage.add(entry)
    return
  }
  const intact = log.at(entry.slot)
  // Rewrite the entry from memory. If the chain values differ, another entry is already replacing the damaged one.
  if (intact.chain === entry.chain) writeRepair(core, intact)
}

/** Requests the lowest damaged entries from the next source, after startup or a timeout. */
export function repairTick(core: Core): void {
  if (core.nowMs < core.repairAtMs) return
  core.repairAtMs = NEVER
  if (core.log.damage.count === 0) return reconsider(core)
  // The log is still damaged after the repair timeout, so resign and let a replica with an intact log lead.
  if (core.role === 'leader' && core.voters.length > 1) resign(core)
  core.repairSource = nextSource(core)
  requestRepairs(core)
}

/**
 * The next broker to ask for copies of damaged entries. Includes non-voters, because a former voter may hold the only copy. They are asked
 * even if they seem dead, because this replica gets no updates about their links.
 */
function nextSource(core: Core): BrokerId | undefined {
  const { voters, self, links } = core
  const live = voters.filter((voter) => voter !== self && core.isAlive(voter))
  const others = [...(links?.peers.keys() ?? [])].filter((peer) => peer !== self && !voters.includes(peer))
  const source = sourceAt(core.repairTurn, live, others)
  if (source !== undefined) core.repairTurn++
  return source
}

/** Cycles through the voters, with one of the other brokers after each round. */
function sourceAt(
  turn: number,
  voters: readonly BrokerId[],
  others: readonly BrokerId[],
): BrokerId | undefined {
  const roundLength = voters.length + Math.min(1, others.length)
  if (roundLength === 0) return undefined
  const index = turn % roundLength
  return index < voters.length ? voters[index] : others[Math.floor(turn / roundLength) % others.length]
}

function requestRepairs(core: Core): void {
  core.repairAtMs = core.nowMs + core.tuning.retransmitMs
  core.repairSource ??= nextSource(core)
  if (core.repairSource === undefined) return
  for (const { slot, origin, chain } of core.log.damage.lowest(REPAIRS_MAX)) {
    core.lastRepairSlot = slot
    core.send(core.repairSource, { kind: 'repairRequest', slot, origin, chain }, 0)
  }
}

/** Serves the entry even if it is uncommitted here. Perhaps only the requester knows that it is chosen. */
export function onRepairRequest(core: Core, from: BrokerId, request: RepairRequest): void {
  const { log } = core
  const { slot, origin, chain } = request
  if (slot < core.logStart.slot)
    return core.send(from, { kind: 'repairTrimmed', logStart: core.logStart.slot }, 0)
  if (slot > log.lastSlot || log.damage.at(slot) !== undefined) return
  if (slot <= log.start) {
    core.effects.push({ kind: 'serveRepair', to: from, slot, origin, chain })
    return
  }
  const entry = log.at(slot)
  if (entry.chain === chain && sameBallot(entry.origin, origin))
    core.send(from, { kind: 'repairResponse', entry }, 0)
}

export function onRepairResponse(core: Core, { entry }: RepairResponse): void {
  if (repairFrom(core, [entry])) continueRepair(core)
}

/**
 * Handles a peer's response that it has trimmed the damaged entry. This replica applied the same TRIM entry, but a crash lost the new log
 * start. So trim again, no further than the peer did. If the crash also lost the checkpoint, request the peer's.
 */
export function onRepairTrimmed(core: Core, from: BrokerId, { logStart }: RepairTrimmed): void {
  const { log, checkpoints } = core
  // If entries are still damaged, drop them by trimming to a local checkpoint. Ignore checkpoints above the commit index, which can exist
  // after a restart: normal catch-up covers their slots.
  if (log.damage.count === 0) return
  const base = checkpoints.findLast(({ slot }) => slot <= logStart && slot - 1 <= log.commit)
  if (base === undefined) return askForCheckpoint(core, from, logStart)
  beginAt(core, base)
  core.persistState()
  continueRepair(core)
}

/** Requests the next part of a peer's checkpoint, to replace damaged entries that the peer has trimmed. Skipped during a catch-up. */
function askForCheckpoint(core: Core, from: BrokerId, logStart: number): void {
  const { log, pull } = core
  const { first } = log.damage
  if (pull !== undefined || first === undefined || first.slot >= logStart || logStart - 1 > log.commit) return
  requestChosen(core, from, first.slot)
}

/** Whether the checkpoint covers damaged entries, but nothing above the commit index. */
export function isBelowCommit(core: Core, { checkpoint }: SyncReset): boolean {
  const { log, pull } = core
  const { first } = log.damage
  return (
    pull === undefined &&
    first !== undefined &&
    first.slot < checkpoint.slot &&
    checkpoint.slot - 1 <= log.commit
  )
}

export function onResetBelow(core: Core, from: BrokerId, message: SyncReset): void {
  const verdict = receiveRepairPart(core, from, message)
  if (verdict === 'complete') continueRepair(core)
  // Request the checkpoint's next part if this one was accepted. A rejected part is requested again after the repair timeout.
  if (verdict === 'taken') askForCheckpoint(core, from, message.checkpoint.slot)
}

/** Resumes committing and repairing, after some damaged entries were repaired or trimmed away. */
function continueRepair(core: Core): void {
  const { log } = core
  // Commit the entries that the damage held back.
  learnChosen(core, log.known, 'held')
  const next = log.damage.first
  if (next === undefined) {
    core.repairAtMs = NEVER
    reconsider(core)
  } else if (next.slot > core.lastRepairSlot) {
    requestRepairs(core)
  }
}
