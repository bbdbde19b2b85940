import type { Checkpoint } from '../../paxos/state.ts'
import { CHECKPOINTS_MAX, isFurther } from '../../paxos/trim/trim.ts'
import type { Trim } from '../../paxos/trim/trim-body.ts'
import type { TopicConfig } from '../../types/topic-settings.ts'

/** Marks are made at so many places of what is kept (docs/protocol.md#trimming). */
const SEGMENTS = CHECKPOINTS_MAX
const SEGMENT_BYTES_MIN = 1024 * 1024
/** A checkpoint holds the whole table of the machine: it is written once for so much more log at most. */
const LOG_PER_TABLE_BYTES = 4

/** What a partition holds, as its leader sees it. */
export interface Holdings {
  readonly logStart: Checkpoint
  readonly checkpoints: readonly Checkpoint[]
  /** The end of what is applied. */
  readonly end: { readonly offset: number; readonly logBytes: number }
  /** Records below it are trimmed, and perhaps held still. */
  readonly shownFrom: number
  /** About what the machine's rows weigh. */
  readonly tableBytes: number
}

/** What is to be done now: an entry that marks and perhaps trims, or nothing before `againAtMs`. */
export type RetentionStep =
  | { readonly kind: 'trim'; readonly trim: Trim }
  /** Epoch milliseconds; Infinity: not before something is appended. */
  | { readonly kind: 'rest'; readonly againAtMs: number }

type Rules = Pick<TopicConfig, 'retentionMs' | 'retentionBytes' | 'cleanup' | 'onFull'>

/**
 * Decides about the next mark of a partition, at its leader only (docs/protocol.md#trimming). The log may begin at a mark only, so what is
 * kept is at least what the topic's settings say, and up to a third more. `reached`: the highest slot that every voter in sync
 * has, asked only when something could be trimmed.
 */
export function nextStep(
  rules: Rules,
  holdings: Holdings,
  nowMs: number,
  reached: () => number,
): RetentionStep {
  const bounds = boundsOf(rules, holdings.tableBytes)
  const base = newestToDrop(bounds, holdings, nowMs)
  // A replica that lacks the checkpoint keeps its log longer; what it shows begins where it does at the others.
  if (base !== undefined && base.slot - 1 <= reached())
    return { kind: 'trim', trim: { upTo: base.slot - 1, beforeOffset: base.offset } }
  if (isMarkDue(bounds, holdings, nowMs)) return { kind: 'trim', trim: ONLY_MARK }
  return { kind: 'rest', againAtMs: base === undefined ? nextTimeMs(bounds, holdings) : nowMs + BLOCKED_MS }
}

const ONLY_MARK: Trim = { upTo: 0, beforeOffset: 0 }
/** A follower in sync that lacks a slot of what is to go has it soon, or is not in sync any more. */
const BLOCKED_MS = 1_000

/** Whether the partition holds as much as it may and takes no more. */
export function isFull(rules: Rules, { logStart, end }: Pick<Holdings, 'logStart' | 'end'>): boolean {
  const { retentionBytes, onFull } = rules
  return onFull === 'reject' && retentionBytes !== null && end.logBytes - logStart.logBytes >= retentionBytes
}

/** Age and size as they count here; null: neither trims nor marks. */
interface Bounds {
  readonly ms: number | null
  readonly bytes: number | null
  /** Between two marks. */
  readonly segmentBytes: number | null
}

function boundsOf({ retentionMs, retentionBytes, cleanup, onFull }: Rules, tableBytes: number): Bounds {
  const ms = cleanup === 'none' ? null : retentionMs
  const segmentBytes = retentionBytes === null ? null : retentionBytes / SEGMENTS
  // People trim what is full. Without marks in it no room would come of that; they are as few as are kept.
  if (onFull === 'reject') return { ms, bytes: null, segmentBytes }
  if (cleanup === 'none' || segmentBytes === null) return { ms, bytes: null, segmentBytes: null }
  const leastBytes = Math.max(SEGMENT_BYTES_MIN, tableBytes * LOG_PER_TABLE_BYTES)
  return { ms, bytes: retentionBytes, segmentBytes: Math.max(segmentBytes, leastBytes) }
}

/** The newest checkpoint whose whole past may go. */
function newestToDrop({ ms, bytes }: Bounds, holdings: Holdings, nowMs: number): Checkpoint | undefined {
  const { checkpoints, end, shownFrom } = holdings
  return checkpoints.findLast((checkpoint) => {
    const isTooOld = ms !== null && nowMs - checkpoint.lastAppendedAtMs >= ms
    const isTooMuch = bytes !== null && end.logBytes - checkpoint.logBytes >= bytes
    return isTooOld || isTooMuch || checkpoint.offset <= shownFrom
  })
}

function isMarkDue({ ms, segmentBytes }: Bounds, holdings: Holdings, nowMs: number): boolean {
  if (hasAllMarks(holdings)) return false
  const { end } = holdings
  const newest = newestOf(holdings)
  if (!isFurther(end, newest)) return false
  const isLong = segmentBytes !== null && end.logBytes - newest.logBytes >= segmentBytes
  const isOld = ms !== null && end.offset > newest.offset && nowMs - newest.lastAppendedAtMs >= ms / SEGMENTS
  return isLong || isOld
}

/** One more mark would take the place of another one. The next trim makes one anyway. */
function hasAllMarks({ checkpoints }: Holdings): boolean {
  return checkpoints.length >= CHECKPOINTS_MAX
}

function newestOf({ logStart, checkpoints }: Holdings): Checkpoint {
  return checkpoints.at(-1) ?? logStart
}

/** Time alone makes the next mark due, or the next checkpoint old enough. */
function nextTimeMs({ ms }: Bounds, holdings: Holdings): number {
  if (ms === null) return Infinity
  const newest = newestOf(holdings)
  const isGrowing = holdings.end.offset > newest.offset && !hasAllMarks(holdings)
  const markAtMs = isGrowing ? newest.lastAppendedAtMs + Math.ceil(ms / SEGMENTS) : Infinity
  const [oldest] = holdings.checkpoints
  return Math.min(markAtMs, oldest === undefined ? Infinity : oldest.lastAppendedAtMs + ms)
}
