import {
  bool,
  fixedText,
  fromBytes,
  listOf,
  remainingBytes,
  struct,
  toBytes,
  u8,
  u16,
  u32,
  u64,
  type FieldLayouts,
  type Layout,
} from '../../../base/codec/layout.ts'
import { unknownFeature } from '../../../base/feature-level.ts'
import type { BlockFacts } from '../port/archive.ts'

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

/** What a new leader needs to know to continue a compaction round that an earlier leader began. */
export interface RoundPlan {
  /** A checksum of the settings that the round follows. */
  readonly rules: number
  /** The round removes erased records and expired tombstones only below this offset. Above it, only superseded records go. */
  readonly dropsBelow: number
}

export const ROUND_PLAN = struct<RoundPlan>({ rules: u32, dropsBelow: u64 })
export const PROGRESS_FIELDS = {
  compactedBelow: u64,
  tombstonesBelow: u64,
  tombstonesSinceMs: u64,
  dropped: listOf(u8, struct<DroppedRange>({ from: u64, below: u64 })),
}

export const BLOCK_FIELDS: FieldLayouts<BlockFacts> = {
  from: u64,
  next: u64,
  recordCount: u64,
  plainBytes: u64,
  firstMs: u64,
  lastMs: u64,
  bytes: u32,
  footerBytes: u32,
  footerHash: fixedText(32, 'hex'),
}

/** The fields of each kind of compaction entry. `round` identifies a round by the slot of its `begin` entry. */
interface StepFields {
  /** Starts a round, which will replace all records before this entry. Any unfinished round is abandoned. */
  readonly begin: RoundPlan
  /** Stores one batch of survivors. `index` numbers the batches of the round, so that a repeated entry has no effect. */
  readonly copy: { readonly round: number; readonly index: number; readonly batch: Uint8Array }
  /** Readers get the round's batches from now on. It has no effect unless the round has exactly `batchCount` of them. */
  readonly activate: { readonly round: number; readonly batchCount: number } & CompactionProgress
  /** Makes every replica drop its log entries up to and including this slot, as the leader already has. */
  readonly free: { readonly throughSlot: number }
  /** Hides the records below an offset in the middle of a batch, where the log cannot be cut. It is not part of a round. */
  readonly hide: { readonly beforeOffset: number }
  /** Appends records with given offsets and times (../copies/DESIGN.md). It belongs to no round, and is the only step that takes offsets. */
  readonly restore: { readonly segment: Uint8Array }
  /** Forgets the Kafka producers whose last batch is older than this epoch time. It is not part of a round. */
  readonly forget: { readonly beforeMs: number }
  /** The topic is closed at this revision, so the partition takes no more records (../DESIGN.md#the-end-of-a-closed-topic). */
  readonly seal: { readonly revision: number }
  /** The topic is open again at this revision. Of all `seal` and `unseal` steps, the one with the highest revision counts. */
  readonly unseal: { readonly revision: number }
  /** Announces the upload of a block (../archive/DESIGN.md). The leader had applied the slot `basis` when it began to read its records. */
  readonly plan: { readonly basis: number; readonly removes: boolean } & BlockFacts
  /** Ends the plan of this slot: its file is in the archive, or its upload is given up. */
  readonly endPlan: { readonly slot: number; readonly isStored: boolean }
  /** Readers get the records below this offset from the archive from now on, and replicas free them. */
  readonly release: { readonly beforeOffset: number }
  /** The files that were planned at these slots are deleted from the archive. */
  readonly deleted: { readonly slots: readonly number[] }
}

export type CompactionStep = {
  [Kind in keyof StepFields]: { readonly kind: Kind } & StepFields[Kind]
}[keyof StepFields]

export type ArchiveStep = Extract<CompactionStep, { kind: 'plan' | 'endPlan' | 'release' | 'deleted' }>
export type RoundStep = Extract<CompactionStep, { kind: 'begin' | 'copy' | 'activate' | 'free' }>

/** The first byte of a step's DATA entry. A batch begins with its version instead. */
const TAG = 0xc0
/** A step's second byte is the index of its kind in this list. That byte is stored on disk, so only add to the end. */
export const STEP_KINDS = [
  'begin',
  'copy',
  'activate',
  'free',
  'hide',
  'restore',
  'forget',
  'seal',
  'unseal',
  'plan',
  'endPlan',
  'release',
  'deleted',
] as const
const HEAD_BYTES = 2
const LAYOUTS: { readonly [Kind in keyof StepFields]: Layout<StepFields[Kind]> } = {
  begin: ROUND_PLAN,
  copy: struct({ round: u64, index: u32, batch: remainingBytes }),
  activate: struct({ round: u64, batchCount: u32, ...PROGRESS_FIELDS }),
  free: struct({ throughSlot: u64 }),
  hide: struct({ beforeOffset: u64 }),
  restore: struct({ segment: remainingBytes }),
  forget: struct({ beforeMs: u64 }),
  seal: struct({ revision: u64 }),
  unseal: struct({ revision: u64 }),
  plan: struct({ basis: u64, removes: bool, ...BLOCK_FIELDS }),
  endPlan: struct({ slot: u64, isStored: bool }),
  release: struct({ beforeOffset: u64 }),
  deleted: struct({ slots: listOf(u16, u64) }),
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
