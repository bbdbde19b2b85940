import type { BrokerId, Slot } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'
import { enter } from '../membership/activation.ts'
import type { Core } from '../core.ts'
import type { PaxosEvent } from '../effects.ts'
import type { SyncReset } from '../messages.ts'
import { reconsider, stepDown } from '../election/role.ts'
import { ENTRY_KIND, VOTERS_MAX, type Checkpoint, type Entry } from '../state.ts'
import { decodeTrim } from './trim-body.ts'
import type { IncomingCheckpoint, OpenMark } from '../volatile.ts'

/** The maximum number of checkpoints above the log's start (docs/explanation/protocol-leaders.md#trimming). */
export const CHECKPOINTS_MAX = 3
/** Without new records, the log must grow by this much to justify another checkpoint. */
const IDLE_BYTES_MIN = 1024 * 1024
/** The most parts of a checkpoint: 192 MiB, more than any topic needs. A larger state machine gets no checkpoint and keeps its log. */
export const CHECKPOINT_PARTS_MAX = 768
/** How many marks can wait for their checkpoints, which take time to build. Beyond this, the oldest are dropped. */
export const OPEN_MARKS_MAX = 64

/**
 * Records the marks among the entries that are about to be applied. Must run before a stop-sign among them is
 * activated, so that each mark gets the right configuration. A mark of an earlier configuration, applied again after a
 * restart, gets no checkpoint.
 */
export function noteMarks(core: Core, entries: readonly Entry[]): void {
  const { openMarks, configuration } = core
  for (const { kind, slot, chain, body } of entries) {
    if (kind !== ENTRY_KIND.TRIM || slot <= configuration.fromSlot) continue
    openMarks.push({ slot, chain, configuration, upTo: decodeTrim(body)?.upTo ?? 0 })
    if (openMarks.length > OPEN_MARKS_MAX) openMarks.shift()
  }
}

/**
 * Saves the checkpoint of an applied mark (docs/explanation/protocol-leaders.md#trimming). Moves the log start to the checkpoint that the
 * mark names, or to an earlier one if this replica lacks it.
 */
export function onCheckpointed(core: Core, event: Extract<PaxosEvent, { kind: 'checkpointed' }>): void {
  const mark = takeOpenMark(core, event.slot)
  const { parts, machine } = event
  // Skip the checkpoint if one received from a peer has superseded it, if it is too large, or if the store is fenced and must not change.
  if (mark === undefined || parts.length > CHECKPOINT_PARTS_MAX || core.storeStatus?.isFenced === true) return
  const slot = (mark.slot + 1) as Slot
  const newest = core.checkpoints.at(-1) ?? core.logStart
  // Skip a mark that a stored checkpoint already covers. A restart can apply a mark again.
  if (slot <= newest.slot) return
  const { chain, configuration } = mark
  const own: Checkpoint = { ...machine, slot, chain, configuration, partCount: parts.length }
  const base = core.checkpoints.findLast((checkpoint) => checkpoint.slot <= mark.upTo + 1)
  if (base !== undefined) beginAt(core, base)
  const kept = withCheckpoint(core.logStart, core.checkpoints, own, event.hasOnlyRows)
  if (kept !== core.checkpoints) {
    core.checkpoints = kept
    persistCheckpoint(core, own, parts)
  } else if (base !== undefined) core.persistState()
}

/** Trims the log to a checkpoint that the host rebuilt by replaying entries, unless the log start has passed it meanwhile. */
export function onReplayed(core: Core, checkpoint: Checkpoint, parts: readonly Uint8Array[]): void {
  const isPassed = checkpoint.slot <= core.logStart.slot
  if (isPassed || parts.length > CHECKPOINT_PARTS_MAX || core.storeStatus?.isFenced === true) return
  const stored = core.checkpoints.find(({ slot }) => slot === checkpoint.slot)
  beginAt(core, stored ?? checkpoint)
  persistCheckpoint(core, checkpoint, stored === undefined ? parts : [])
}

/**
 * Adds a checkpoint to the list if it is worth keeping. If the list is full, it replaces the newest one. The oldest must stay, because the
 * log will be trimmed to it next.
 */
export function withCheckpoint(
  logStart: Checkpoint,
  checkpoints: readonly Checkpoint[],
  own: Checkpoint,
  hasOnlyRows = false,
): readonly Checkpoint[] {
  const before = checkpoints.at(-1) ?? logStart
  return hasOnlyRows || isFurther(own, before)
    ? [...checkpoints.slice(0, CHECKPOINTS_MAX - 1), own]
    : checkpoints
}

/** Whether the log has grown enough since `before` to justify a checkpoint. */
export function isFurther(
  there: Pick<Checkpoint, 'offset' | 'logBytes'>,
  before: Pick<Checkpoint, 'offset' | 'logBytes'>,
): boolean {
  return there.offset > before.offset || there.logBytes - before.logBytes >= IDLE_BYTES_MIN
}

/** Moves the log start to the checkpoint `base`, in memory only. The caller persists the change. */
export function beginAt(core: Core, base: Checkpoint): void {
  core.logStart = base
  core.log.damage.dropBelow(base.slot)
  core.checkpoints = core.checkpoints.filter(({ slot }) => slot > base.slot)
}

function takeOpenMark(core: Core, slot: Slot): OpenMark | undefined {
  const { openMarks } = core
  const index = openMarks.findIndex((mark) => mark.slot === slot)
  return openMarks.splice(0, index + 1)[index]
}

/** Writes each part in its own persist, to keep journal records small. A final write of the replica's state puts them into effect. */
function persistCheckpoint(core: Core, { slot }: Checkpoint, parts: readonly Uint8Array[]): void {
  parts.forEach((bytes, part) => core.persist([{ kind: 'rows', slot, part, bytes }]))
  core.persistState()
}

/**
 * Adds a part of a checkpoint, and installs the checkpoint after the last. Returns whether it was the expected part.
 */
export function receiveResetPart(core: Core, from: BrokerId, message: SyncReset): boolean {
  const { checkpoint } = message
  if (!isUsable(core, message)) return false
  const verdict = core.rules.judgeReset(core.log, checkpoint)
  if (verdict === 'ignore' || (verdict === 'drop-tail' && isEarlier(core, checkpoint))) {
    core.incoming = undefined
    return false
  }
  const incoming = addPart(core, from, message)
  if (incoming === undefined) return false
  if (isComplete(incoming)) installCheckpoint(core, incoming)
  return true
}

/**
 * Adds a part of a checkpoint that replaces damaged committed entries. After the last part, the log starts there. The
 * state machine is already past that point and does not change.
 */
export function receiveRepairPart(
  core: Core,
  from: BrokerId,
  message: SyncReset,
): 'refused' | 'taken' | 'complete' {
  const { log } = core
  const { checkpoint } = message
  const last = checkpoint.slot - 1
  invariant(last <= log.commit, 'A checkpoint for repair is not above the commit index.')
  const contradicts = last >= log.start && log.chainAt(last) !== checkpoint.chain
  if (contradicts || !isUsable(core, message)) return 'refused'
  const incoming = addPart(core, from, message)
  if (incoming === undefined) return 'refused'
  if (!isComplete(incoming)) return 'taken'
  core.incoming = undefined
  beginAt(core, incoming.checkpoint)
  persistCheckpoint(core, incoming.checkpoint, incoming.parts)
  return 'complete'
}

/** Adds a part to the checkpoint that is being received. Returns undefined if it is not the next expected part. */
function addPart(
  core: Core,
  from: BrokerId,
  { checkpoint, part, rows }: SyncReset,
): IncomingCheckpoint | undefined {
  let { incoming } = core
  if (incoming?.from !== from || incoming.checkpoint.slot !== checkpoint.slot) {
    incoming = { from, checkpoint, parts: [] }
    core.incoming = incoming
  }
  if (checkpoint.partCount === 0) return incoming
  if (part !== incoming.parts.length) return undefined
  incoming.parts.push(rows)
  return incoming
}

function isComplete({ parts, checkpoint }: IncomingCheckpoint): boolean {
  return parts.length === checkpoint.partCount
}

/**
 * Whether the checkpoint is from an earlier configuration. It can then only replace damaged entries, and the chosen
 * entries above it must link to it. Configuration 0 is not earlier: it means that a learner made the checkpoint before
 * it knew any configuration.
 */
function isEarlier(core: Core, { configuration }: Checkpoint): boolean {
  return configuration.number !== 0 && configuration.number < core.configuration.number
}

/** Rejects corrupt or inconsistent messages. */
function isUsable(core: Core, { checkpoint, part, rows, crc }: SyncReset): boolean {
  const { voters, fromSlot } = checkpoint.configuration
  return (
    (!isEarlier(core, checkpoint) || checkpoint.slot <= core.configuration.fromSlot + 1) &&
    voters.length >= 1 &&
    voters.length <= VOTERS_MAX &&
    fromSlot < checkpoint.slot &&
    checkpoint.slot > 1 &&
    checkpoint.partCount <= CHECKPOINT_PARTS_MAX &&
    part < Math.max(1, checkpoint.partCount) &&
    core.checksum(rows, 0) === crc
  )
}

/**
 * Restarts the log from a received checkpoint (docs/explanation/protocol.md#synchronize). The promise and the accepted ballot stay,
 * unless the checkpoint brings a later configuration. That also drops the tail, because an old configuration chooses
 * nothing above its stop-sign. A kept tail is not rewritten, which would give damaged entries a valid checksum.
 */
function installCheckpoint(core: Core, { checkpoint, parts }: IncomingCheckpoint): void {
  const { log } = core
  const wasLeading = core.role !== 'follower'
  const { configuration } = checkpoint
  const isLater = configuration.number > core.configuration.number
  // A leader or candidate steps down: the checkpoint shows that another leader has chosen these slots.
  if (wasLeading) stepDown(core)
  const last = (checkpoint.slot - 1) as Slot
  const keepsTail = !isLater && core.rules.judgeReset(log, checkpoint) === 'keep-tail'
  log.beginAfter(last, checkpoint.chain, keepsTail)
  if (isLater) enter(core, configuration)
  core.logStart = checkpoint
  core.checkpoints = []
  core.openMarks.length = 0
  core.incoming = undefined
  core.lastChosenMs = core.nowMs
  persistCheckpoint(core, checkpoint, parts)
  if (isLater) core.configurationPersist = core.promisePersist = core.lastPersist
  core.effects.push({ kind: 'reset', checkpoint, parts })
  invariant(log.commit === last, 'All slots below a checkpoint are chosen.')
  if (wasLeading) reconsider(core)
}
