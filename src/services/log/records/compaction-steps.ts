import {
  fromBytes,
  listOf,
  remainingBytes,
  struct,
  toBytes,
  u8,
  u32,
  u64,
  type Layout,
} from '../../../base/codec/layout.ts'
import { unknownFeature } from '../../../base/feature-level.ts'

/** How far rounds have removed superseded records. The leader computes it, and the entry that ends a round stores it. */
export interface CompactionProgress {
  /** Below this offset, no key has two records. */
  readonly compactedBelow: number
  /** The tombstones below this offset have been the last record of their key since `tombstonesSinceMs`. 0 if there are none. */
  readonly tombstonesBelow: number
  /** Epoch milliseconds. */
  readonly tombstonesSinceMs: number
  /** Ascending ranges that cover each record that a round has removed although it was not superseded. See `DroppedOffsets`. */
  readonly dropped: readonly DroppedRange[]
}

export interface DroppedRange {
  readonly from: number
  readonly below: number
}

/** What a leader must know of a round that another one has begun. */
export interface RoundPlan {
  /** A checksum of the settings that the round follows. */
  readonly rules: number
  /** From this offset on, the round removes only records that were replaced. */
  readonly dropsBelow: number
}

export const ROUND_PLAN = struct<RoundPlan>({ rules: u32, dropsBelow: u64 })
export const PROGRESS_FIELDS = {
  compactedBelow: u64,
  tombstonesBelow: u64,
  tombstonesSinceMs: u64,
  dropped: listOf(u8, struct<DroppedRange>({ from: u64, below: u64 })),
}

/** A round is named by the slot of its `begin`. */
interface StepFields {
  /** The round replaces all records before this entry. It ends any unfinished round. */
  readonly begin: RoundPlan
  /** `batch` is sparse. `index` counts the batches of the round, so that a repeated entry has no effect. */
  readonly copy: { readonly round: number; readonly index: number; readonly batch: Uint8Array }
  /** Readers get the round's batches from now on. It has no effect unless the round has exactly `batchCount` of them. */
  readonly activate: { readonly round: number; readonly batchCount: number } & CompactionProgress
  /** The leader's log begins after this slot, and so must that of every replica. */
  readonly free: { readonly throughSlot: number }
  /** Trims inside a batch, where no log can begin. It belongs to no round. */
  readonly hide: { readonly beforeOffset: number }
  /** Appends records with given offsets and times (../copies/DESIGN.md). It belongs to no round, and is the only step that takes offsets. */
  readonly restore: { readonly segment: Uint8Array }
}

export type CompactionStep = {
  [Kind in keyof StepFields]: { readonly kind: Kind } & StepFields[Kind]
}[keyof StepFields]

/** The first byte of a step's DATA entry. A batch begins with its version instead. */
const TAG = 0xc0
/** The second byte is the index in this list. It is stored: only add to its end. */
export const STEP_KINDS = ['begin', 'copy', 'activate', 'free', 'hide', 'restore'] as const
const HEAD_BYTES = 2
const LAYOUTS: { readonly [Kind in keyof StepFields]: Layout<StepFields[Kind]> } = {
  begin: ROUND_PLAN,
  copy: struct({ round: u64, index: u32, batch: remainingBytes }),
  activate: struct({ round: u64, batchCount: u32, ...PROGRESS_FIELDS }),
  free: struct({ throughSlot: u64 }),
  hide: struct({ beforeOffset: u64 }),
  restore: struct({ segment: remainingBytes }),
}

export function isCompactionStep(body: Uint8Array): boolean {
  return body[0] === TAG
}

/** The segment of a `restore` step, or undefined for any other body. */
export function restoredSegmentOf(body: Uint8Array): Uint8Array | undefined {
  return body[0] === TAG && STEP_KINDS[body[1]!] === 'restore' ? body.subarray(HEAD_BYTES) : undefined
}

export function encodeStep(step: CompactionStep): Buffer {
  const body = toBytes(LAYOUTS[step.kind] as Layout<object>, step, HEAD_BYTES)
  body.set([TAG, STEP_KINDS.indexOf(step.kind)])
  return body
}

/** Throws `IncompatibleVersionError` for a step of a newer version. */
export function decodeStep(body: Uint8Array): CompactionStep {
  const kind = STEP_KINDS[body[1]!]
  if (kind === undefined) throw unknownFeature(`compaction step ${body[1]}`)
  return { kind, ...fromBytes(LAYOUTS[kind] as Layout<object>, body, HEAD_BYTES) } as CompactionStep
}
