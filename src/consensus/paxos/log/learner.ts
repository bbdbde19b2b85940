import { NO_SLOT, type BrokerId, type Slot } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'
import { activate } from '../membership/activation.ts'
import type { Ballot } from '../ballot.ts'
import { NEVER, type Core } from '../core.ts'
import type { Write } from '../effects.ts'
import { continues } from '../entry.ts'
import { assertApplyOrder, assertCommitBallot, assertLearned } from '../invariants.ts'
import { repairFrom } from '../repair/apply-repair.ts'
import type { SyncChunk, SyncRequest } from '../messages.ts'
import { reconsider, stepDown } from '../election/role.ts'
import { ENTRY_KIND, type Entry } from '../state.ts'
import { configurationOf, decodeStopSign } from '../membership/stop-sign.ts'
import { noteMarks } from '../trim/trim.ts'

/** How many chosen entries an active replica keeps in memory for replicas that are slightly behind. */
export const TAIL_SLOTS = 64

/**
 * Commits and applies the entries up to `upTo`, stopping below a damaged slot. Returns whether the commit index moved.
 * If the last entry is a stop-sign, the replica is a follower in the new configuration afterwards.
 *
 * `evidence` says why they are chosen (I6): the ballot that counted them, 'chunk' if they came in a SyncChunk, or
 * 'held' if it was known already.
 */
export function learnChosen(core: Core, upTo: number, evidence: Ballot | 'chunk' | 'held'): boolean {
  const { log } = core
  if (upTo <= log.commit) return false
  if (evidence !== 'chunk' && evidence !== 'held') assertCommitBallot(core.acceptedBallot, evidence)
  log.noteKnown(upTo)
  const reached = core.rules.committable(log, upTo as Slot)
  if (reached <= log.commit) return false
  const before = log.commit
  const entries = log.commitTo(reached)
  assertApplyOrder(before, entries)
  noteMarks(core, entries)
  activateIfStopSign(core, entries)
  core.effects.push({ kind: 'apply', entries })
  core.lastChosenMs = core.nowMs
  if (core.role !== 'leader') {
    log.dropChosen(log.commit - TAIL_SLOTS, core.tuning.tailBytesMax)
    scheduleTailRelease(core)
  }
  return true
}

/** Activates the next configuration if a stop-sign was chosen. Call before applying, so no restart finds it applied but not active. */
function activateIfStopSign(core: Core, chosen: readonly Entry[]): void {
  const last = chosen[chosen.length - 1]
  const next = last === undefined ? undefined : configurationOf(last)
  if (next !== undefined && next.number > core.configuration.number) activate(core, next)
}

/**
 * Whether the entries are well-formed and form a chain that starts at slot `first`. Callers ignore a message that fails
 * this check, because a faulty sender must not stop this replica.
 */
export function areLinked(core: Core, entries: readonly Entry[], first: number): boolean {
  return entries.every((entry, index) => {
    const before = entries[index - 1]
    const isWellFormed = entry.kind !== ENTRY_KIND.STOPSIGN || decodeStopSign(entry.body) !== undefined
    return (
      isWellFormed &&
      entry.slot === first + index &&
      (before === undefined || continues(before, entry, core.checksum))
    )
  })
}

/**
 * Stores chosen entries from another replica, and returns whether the commit index moved. The accepted ballot stays. So do the local
 * entries above the received ones, if their chain values still match (invariant I5).
 */
export function learnChunk(core: Core, chunk: SyncChunk): boolean {
  invariant(chunk.fromSlot <= core.log.commit + 1, 'A chunk that leaves a gap is not learned.')
  if (!areLinked(core, chunk.entries, chunk.fromSlot)) return false
  const before = core.log.commit
  // A chunk can span configurations. Activate each one before writing the entries that were chosen in it.
  while (learnPart(core, chunk, endOfPart(core, chunk)));
  return core.log.commit > before
}

/** The slot of the chunk's first stop-sign for a newer configuration, or else its last slot. */
function endOfPart(core: Core, { fromSlot, entries }: SyncChunk): number {
  for (const entry of entries) {
    const next = configurationOf(entry)
    if (next !== undefined && next.number > core.configuration.number) return entry.slot
  }
  return fromSlot - 1 + entries.length
}

function learnPart(core: Core, chunk: SyncChunk, end: number): boolean {
  const { log } = core
  const known = Math.min(end, log.commit)
  // A chunk that contradicts the chosen entries here shows that invariant I4 is broken, but not at which replica. So it is ignored, and
  // the host's consistency checks stop the replica that no majority confirms.
  const isComparable = known >= chunk.fromSlot && known >= log.start
  if (isComparable && log.chainAt(known) !== chunk.entries[known - chunk.fromSlot]?.chain) return false
  if (end <= log.commit) return false
  const fresh = chunk.entries.slice(log.commit + 1 - chunk.fromSlot, end + 1 - chunk.fromSlot)
  if (!log.linksAt(log.commit, fresh[0]!)) return false
  let agreeing = 0
  while (agreeing < fresh.length && log.commit + agreeing < log.lastSlot) {
    if (log.chainAt(log.commit + agreeing + 1) !== fresh[agreeing]?.chain) break
    agreeing++
  }
  repairFrom(core, fresh.slice(0, agreeing))
  const before = { acceptedBallot: core.acceptedBallot, lastSlot: log.lastSlot }
  const differs = agreeing < fresh.length && log.commit + agreeing < log.lastSlot
  replaceAfter(core, log.commit + agreeing, fresh.slice(agreeing), end)
  assertLearned(before, { acceptedBallot: core.acceptedBallot, lastSlot: log.lastSlot }, differs)
  learnChosen(core, end, 'chunk')
  return true
}

/**
 * Writes the learned entries (keep, end], and keeps or drops the tail above them. A leader or candidate that learns a
 * new entry steps down, because another ballot chose it.
 */
function replaceAfter(core: Core, keep: number, learned: readonly Entry[], end: number): void {
  const { log } = core
  const differs = learned.length > 0 && log.lastSlot > keep
  const above = log.intactSlice(Math.min(end, log.lastSlot), log.lastSlot)
  const kept = core.rules.keptAboveLearned(above, differs)
  if (learned.length === 0 && kept.length === above.length) return
  const wasLeading = core.role !== 'follower'
  if (wasLeading) stepDown(core)
  const writes: Write[] = []
  if (log.lastSlot > keep) {
    log.truncate(keep)
    writes.push({ kind: 'state', state: core.stateRecord(keep as Slot) })
  }
  const appended = core.append([...learned, ...kept])
  log.noteKnown(end)
  core.persist([...writes, ...appended])
  if (wasLeading) reconsider(core)
}

/** Schedules dropping the chosen entries from memory. An idle group serves them from the store. */
function scheduleTailRelease(core: Core): void {
  if (core.releaseTailAtMs === NEVER && core.log.start < core.log.commit)
    core.releaseTailAtMs = core.nowMs + core.tuning.retransmitMs
}

/** Drops chosen entries from memory once the group is idle. Renewing the deadline here, not at each commit, keeps commits cheap. */
export function releaseTailTick(core: Core): void {
  if (core.nowMs < core.releaseTailAtMs) return
  core.releaseTailAtMs = NEVER
  // A leader drops its tail according to its followers' progress.
  if (core.role === 'leader') return
  if (core.nowMs - core.lastChosenMs < core.tuning.retransmitMs) scheduleTailRelease(core)
  else core.log.dropChosen(core.log.commit, 0)
}

/**
 * Has the host send chosen entries from the store. If they are trimmed, it sends one part of the checkpoint instead:
 * the next part if the requester is already receiving this checkpoint, otherwise the first.
 */
export function serveChosen(core: Core, to: BrokerId, request: SyncRequest): void {
  // If the first requested entry is damaged, stay silent so that the requester tries another replica. Later damage only shortens the chunk.
  if (core.log.damage.at(request.fromSlot) !== undefined) return
  const { commit } = core.log
  const { fromSlot, resetSlot, part } = request
  const checkpoint = core.logStart
  if (fromSlot < checkpoint.slot) {
    const isNext = resetSlot === checkpoint.slot && part < checkpoint.partCount
    const after = core.lastPersist
    core.effects.push({ kind: 'serveReset', to, checkpoint, part: isNext ? part : 0, after })
  } else if (fromSlot > commit) {
    core.send(to, { kind: 'syncChunk', fromSlot, entries: [], commit }, 0)
  } else {
    core.effects.push({ kind: 'serve', to, fromSlot, commit, after: core.lastPersist })
  }
}

/** Sends the entries that lead to the stop-sign, or the checkpoint if they are trimmed, to an outdated replica. */
export function sendStopSign(core: Core, to: BrokerId, commit: number): void {
  const fromSlot = Math.min(commit + 1, core.configuration.fromSlot) as Slot
  serveChosen(core, to, { kind: 'syncRequest', fromSlot, resetSlot: NO_SLOT, part: 0 })
}

/** Requests the chosen entries from `fromSlot` on, or the next part of the checkpoint that `source` is sending. */
export function requestChosen(core: Core, source: BrokerId, fromSlot = (core.log.commit + 1) as Slot): void {
  const partial = core.incoming?.from === source ? core.incoming : undefined
  const resetSlot = partial?.checkpoint.slot ?? NO_SLOT
  core.send(source, { kind: 'syncRequest', fromSlot, resetSlot, part: partial?.parts.length ?? 0 }, 0)
}
