import type { Checkpoint } from '../../../consensus/paxos/state.ts'
import { CHECKPOINTS_MAX, isFurther } from '../../../consensus/paxos/trim/trim.ts'
import type { Trim } from '../../../consensus/paxos/trim/trim-body.ts'
import type { TopicConfig } from '../../../base/topic-settings.ts'

/** Checkpoints divide the retained log into this many segments (docs/explanation/protocol-leaders.md#trimming). */
const SEGMENTS = CHECKPOINTS_MAX
const SEGMENT_BYTES_MIN = 1024 * 1024
/** The log between two checkpoints is at least this many times the size of the state machine, which each checkpoint stores. */
const LOG_PER_TABLE_BYTES = 4

export interface AgedCheckpoint extends Checkpoint {
  /** The time from which the age of the records below it counts, if that is not `lastAppendedAtMs`. */
  readonly agesFromMs?: number
}

/** The extent of a partition's log at its leader. */
export interface RetainedExtent {
  readonly logStart: Checkpoint
  readonly checkpoints: readonly AgedCheckpoint[]
  /** The end of the applied log. */
  readonly end: { readonly offset: number; readonly logBytes: number }
  /** Records below this offset are trimmed or released, but may still be on disk. */
  readonly shownFrom: number
  /** The approximate size of the state machine's rows. */
  readonly tableBytes: number
  /** The bytes of the records that compaction has copied. They do not count towards the size limit, or trims would take too much. */
  readonly copiedBytes?: number
  /** Retention waits at this offset, because an open transaction has kept the later records from all readers, or they are not archived yet. */
  readonly stableOffset?: number
}

/** Either propose a TRIM entry, which marks a checkpoint and may trim, or wait until `againAtMs`. */
export type RetentionStep =
  | { readonly kind: 'trim'; readonly trim: Trim }
  /** Nothing to do until `againAtMs`, in epoch milliseconds. Infinity means until the next append. */
  | { readonly kind: 'rest'; readonly againAtMs: number }

type Rules = Pick<TopicConfig, 'retentionMs' | 'retentionBytes' | 'cleanup' | 'onFull'>

/**
 * Decides the leader's next retention step (docs/explanation/protocol-leaders.md#trimming). It trims at checkpoints, so the log
 * retains what the topic's settings require and up to a third more. `reached` returns the highest slot that all in-sync
 * voters have; it is called only if something can be trimmed.
 */
export function nextRetentionStep(
  rules: Rules,
  extent: RetainedExtent,
  nowMs: number,
  reached: () => number,
): RetentionStep {
  const bounds = boundsOf(rules, extent)
  const due = newestToDrop(bounds, extent, nowMs)
  const lastOffset = Math.min(due?.offset ?? -1, extent.stableOffset ?? Infinity)
  const base =
    due?.offset === lastOffset ? due : extent.checkpoints.findLast(({ offset }) => offset <= lastOffset)
  // Trim at this checkpoint once all in-sync voters have the entries before it. A replica that has no checkpoint at that slot hides the
  // same records, and only deletes them from disk later.
  if (base !== undefined && base.slot - 1 <= reached())
    return { kind: 'trim', trim: { upTo: base.slot - 1, beforeOffset: base.offset } }
  if (isMarkDue(bounds, extent, nowMs)) return { kind: 'trim', trim: ONLY_MARK }
  return { kind: 'rest', againAtMs: due === undefined ? nextTimeMs(bounds, extent) : nowMs + BLOCKED_MS }
}

const ONLY_MARK: Trim = { upTo: 0, beforeOffset: 0 }
/** The retry delay while an in-sync follower lacks a slot that is to be trimmed, or a transaction there is open. */
const BLOCKED_MS = 1_000

/**
 * The bytes over the size limit, for a log with no checkpoint near its start to trim at, as after retention was set or lowered. Unless
 * `isExact`, it is 0 until the excess reaches the usual distance between checkpoints, because each trim creates a checkpoint.
 */
export function surplusBytes(rules: Rules, extent: RetainedExtent, isExact: boolean): number {
  const { bytes, segmentBytes } = boundsOf(rules, extent)
  if (bytes === null || segmentBytes === null) return 0
  const { logStart, checkpoints, end } = extent
  const surplus = Math.max(0, end.logBytes - logStart.logBytes - bytes)
  const firstBytes = (checkpoints[0] ?? end).logBytes - logStart.logBytes
  return isExact || (surplus >= segmentBytes && firstBytes > 2 * segmentBytes) ? surplus : 0
}

/** The bytes by which a compacted log exceeds its size limit. Unless `isExact`, an excess below the checkpoint spacing counts as 0. */
export function surplusSurvivorBytes(
  rules: Rules,
  extent: RetainedExtent,
  survivorBytes: number,
  isExact: boolean,
): number {
  const { bytes, segmentBytes } = boundsOf(rules, extent)
  if (bytes === null || segmentBytes === null) return 0
  const surplus = survivorBytes + extent.end.logBytes - extent.logStart.logBytes - bytes
  return surplus >= (isExact ? 0 : segmentBytes) ? surplus : 0
}

/** The age at which records expire, and the time between two checkpoints. Undefined if records never expire. */
export function ageLimit(rules: Rules): { readonly ms: number; readonly segmentMs: number } | undefined {
  const { ms } = boundsOf(rules, { tableBytes: 0 })
  return ms === null ? undefined : { ms, segmentMs: Math.ceil(ms / SEGMENTS) }
}

export function isSameRetention(one: TopicConfig, other: TopicConfig): boolean {
  return (['retentionMs', 'retentionFrom', 'retentionBytes', 'cleanup', 'onFull', 'archive'] as const).every(
    (name) => one[name] === other[name],
  )
}

/** The bytes left below the size limit. Infinity for a partition that never rejects records. */
export function bytesBelowLimit(
  rules: Rules,
  { logStart, end }: Pick<RetainedExtent, 'logStart' | 'end'>,
): number {
  const { retentionBytes, onFull } = rules
  if (onFull !== 'reject' || retentionBytes === null) return Infinity
  return retentionBytes - (end.logBytes - logStart.logBytes)
}

/** The effective retention limits. A null limit causes neither trims nor checkpoints. */
interface Bounds {
  readonly ms: number | null
  readonly bytes: number | null
  /** The distance between two checkpoints. */
  readonly segmentBytes: number | null
}

function boundsOf(
  { retentionMs, retentionBytes, cleanup, onFull }: Rules,
  { tableBytes, copiedBytes = 0 }: Pick<RetainedExtent, 'tableBytes' | 'copiedBytes'>,
): Bounds {
  const deletes = cleanup === 'delete' || cleanup === 'compact-delete'
  const ms = deletes ? retentionMs : null
  const segmentBytes = retentionBytes === null ? null : retentionBytes / SEGMENTS
  // A topic that rejects records when full is not trimmed by size. It still needs checkpoints, so that manual trims free space.
  if (onFull === 'reject') return { ms, bytes: null, segmentBytes }
  if (!deletes || retentionBytes === null || segmentBytes === null)
    return { ms, bytes: null, segmentBytes: null }
  const leastBytes = Math.max(SEGMENT_BYTES_MIN, tableBytes * LOG_PER_TABLE_BYTES)
  return { ms, bytes: retentionBytes + copiedBytes, segmentBytes: Math.max(segmentBytes, leastBytes) }
}

/** The newest checkpoint below which all records may be deleted. */
function newestToDrop({ ms, bytes }: Bounds, extent: RetainedExtent, nowMs: number): Checkpoint | undefined {
  const { checkpoints, end, shownFrom } = extent
  return checkpoints.findLast((checkpoint) => {
    const isTooOld = ms !== null && nowMs - agesFrom(checkpoint) >= ms
    const isTooMuch = bytes !== null && end.logBytes - checkpoint.logBytes >= bytes
    return isTooOld || isTooMuch || checkpoint.offset <= shownFrom
  })
}

function isMarkDue({ ms, segmentBytes }: Bounds, extent: RetainedExtent, nowMs: number): boolean {
  if (hasAllMarks(extent)) return false
  const { end } = extent
  const newest = newestOf(extent)
  if (!isFurther(end, newest)) return false
  const isLong = segmentBytes !== null && end.logBytes - newest.logBytes >= segmentBytes
  const isOld = ms !== null && end.offset > newest.offset && nowMs - newest.lastAppendedAtMs >= ms / SEGMENTS
  return isLong || isOld
}

/** Whether the replica has all the checkpoints that it can keep. Another would displace one, and the next trim creates one anyway. */
function hasAllMarks({ checkpoints }: RetainedExtent): boolean {
  return checkpoints.length >= CHECKPOINTS_MAX
}

function newestOf({ logStart, checkpoints }: RetainedExtent): Checkpoint {
  return checkpoints.at(-1) ?? logStart
}

/** When the next checkpoint or trim is due if nothing is appended. */
function nextTimeMs({ ms }: Bounds, extent: RetainedExtent): number {
  if (ms === null) return Infinity
  const newest = newestOf(extent)
  const isGrowing = extent.end.offset > newest.offset && !hasAllMarks(extent)
  const markAtMs = isGrowing ? newest.lastAppendedAtMs + Math.ceil(ms / SEGMENTS) : Infinity
  const [oldest] = extent.checkpoints
  return Math.min(markAtMs, oldest === undefined ? Infinity : agesFrom(oldest) + ms)
}

function agesFrom({ agesFromMs, lastAppendedAtMs }: AgedCheckpoint): number {
  return agesFromMs ?? lastAppendedAtMs
}
