import { Buffer } from 'node:buffer'
import { asBuffer } from '../../codec/bytes.ts'
import { invariant } from '../../types/invariant.ts'
import { readUint53, writeInt53 } from './record-codec.ts'
import { StateTable } from './state-table.ts'

/** Producers remembered per group (docs/protocol.md#deduplication). */
export const PRODUCERS_MAX = 10_000
/** Batches remembered per producer, and thus the number that a producer may have in flight. */
export const REMEMBERED_BATCHES_MAX = 5

/** Sequence numbers count records. Both ends are inclusive. */
interface RememberedBatch {
  readonly firstSeq: number
  readonly lastSeq: number
  readonly baseOffset: number
  readonly appendedAtMs: number
  /** `contentChecksum` of its body. */
  readonly checksum: number
}

/** Immutable. */
export interface ProducerState {
  readonly epoch: number
  readonly lastSeq: number
  /** The slot of its newest batch. It determines the eviction order. */
  readonly lastSlot: number
  /** Oldest first, gapless, of this epoch, 1 to `REMEMBERED_BATCHES_MAX`. */
  readonly batches: readonly RememberedBatch[]
}

export interface ProducerClaim {
  readonly epoch: number
  readonly seq: number
  readonly recordCount: number
  readonly checksum: number
}

/** Only 'append' stores the batch. */
export type Decision =
  | { readonly kind: 'append' }
  | Duplicate
  | { readonly kind: 'fenced'; readonly currentEpoch: number }
  | { readonly kind: 'out-of-order'; readonly expectedSeq: number }
  | { readonly kind: 'key-reused' }

/** If the original offset is no longer remembered, `baseOffset` is undefined and `appendedAtMs` is an upper bound. */
interface Duplicate {
  readonly kind: 'duplicate'
  readonly baseOffset: number | undefined
  readonly recordCount: number
  readonly appendedAtMs: number
}

export const APPEND: Decision = { kind: 'append' }

/**
 * See docs/protocol.md#deduplication. A producer may start with any epoch, and each epoch starts at sequence 0. A batch
 * entirely before the remembered ones is a duplicate. A batch that overlaps a remembered one without matching it is
 * rejected, because treating it as a duplicate would silently lose records.
 */
export function decideProducer(state: ProducerState | undefined, claim: ProducerClaim): Decision {
  if (state === undefined || claim.epoch > state.epoch) {
    return claim.seq === 0 ? APPEND : { kind: 'out-of-order', expectedSeq: 0 }
  }
  if (claim.epoch < state.epoch) return { kind: 'fenced', currentEpoch: state.epoch }
  const expectedSeq = state.lastSeq + 1
  if (claim.seq === expectedSeq) return APPEND
  const lastSeq = claim.seq + claim.recordCount - 1
  const { recordCount } = claim
  for (const batch of state.batches) {
    if (batch.firstSeq !== claim.seq || batch.lastSeq !== lastSeq || batch.checksum !== claim.checksum)
      continue
    return { kind: 'duplicate', baseOffset: batch.baseOffset, recordCount, appendedAtMs: batch.appendedAtMs }
  }
  const oldest = state.batches[0]!
  if (lastSeq >= oldest.firstSeq) return { kind: 'out-of-order', expectedSeq }
  return { kind: 'duplicate', baseOffset: undefined, recordCount, appendedAtMs: oldest.appendedAtMs }
}

/** The state after `claim` was appended at `position`. */
export function afterAppend(
  state: ProducerState | undefined,
  claim: ProducerClaim,
  position: { readonly slot: number; readonly baseOffset: number; readonly appendedAtMs: number },
): ProducerState {
  const lastSeq = claim.seq + claim.recordCount - 1
  const { baseOffset, appendedAtMs } = position
  const batch = { firstSeq: claim.seq, lastSeq, baseOffset, appendedAtMs, checksum: claim.checksum }
  const before = state?.epoch === claim.epoch ? state.batches.slice(1 - REMEMBERED_BATCHES_MAX) : []
  return { epoch: claim.epoch, lastSeq, lastSlot: position.slot, batches: [...before, batch] }
}

/** The producers of one partition. */
export class ProducerTable extends StateTable<ProducerState> {
  constructor() {
    super(PRODUCERS_MAX, {
      prefix: 1,
      encode: encodeState,
      decode: decodeState,
      slotOf: (state) => state.lastSlot,
    })
  }

  get(id: string): ProducerState | undefined {
    return this.states.get(id)
  }
}

const STATE_BYTES = 17
const REMEMBERED_BYTES = 36

/** epoch 8 | last slot 8 | batch count 1 | each: first seq 8, last seq 8, base offset 8, appendedAt 8, checksum 4. */
function encodeState(state: ProducerState): Buffer {
  const row = Buffer.allocUnsafe(STATE_BYTES + REMEMBERED_BYTES * state.batches.length)
  let at = writeInt53(row, state.lastSlot, writeInt53(row, state.epoch, 0))
  at = row.writeUInt8(state.batches.length, at)
  for (const batch of state.batches) {
    at = writeInt53(row, batch.lastSeq, writeInt53(row, batch.firstSeq, at))
    at = writeInt53(row, batch.appendedAtMs, writeInt53(row, batch.baseOffset, at))
    at = row.writeUInt32BE(batch.checksum, at)
  }
  return row
}

function decodeState(value: Uint8Array | undefined): ProducerState {
  invariant(value !== undefined && value.length >= STATE_BYTES, 'A stored producer has a state.')
  const row = asBuffer(value)
  const count = row[16]!
  const isWhole =
    count >= 1 && count <= REMEMBERED_BATCHES_MAX && row.length === STATE_BYTES + REMEMBERED_BYTES * count
  invariant(isWhole, 'A stored producer state has the expected length.')
  const batches: RememberedBatch[] = []
  for (let at = STATE_BYTES; at < row.length; at += REMEMBERED_BYTES) {
    batches.push({
      firstSeq: readUint53(row, at),
      lastSeq: readUint53(row, at + 8),
      baseOffset: readUint53(row, at + 16),
      appendedAtMs: readUint53(row, at + 24),
      checksum: row.readUInt32BE(at + 32),
    })
  }
  return {
    epoch: readUint53(row, 0),
    lastSlot: readUint53(row, 8),
    lastSeq: batches.at(-1)!.lastSeq,
    batches,
  }
}
