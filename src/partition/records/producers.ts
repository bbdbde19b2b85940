import { Buffer } from 'node:buffer'
import { asBuffer } from '../../codec/bytes.ts'
import type { Row } from '../../storage/log-store.ts'
import { invariant } from '../../types/invariant.ts'
import { tableRows } from './table-rows.ts'
import { readUint53, writeInt53 } from './wire.ts'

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
export class ProducerTable {
  /** Least recently used first, since every append puts its producer at the end. */
  readonly #states = new Map<string, ProducerState>()
  readonly #changed = new Set<string>()

  get size(): number {
    return this.#states.size
  }

  get(id: string): ProducerState | undefined {
    return this.#states.get(id)
  }

  /** A full table forgets whom the log mentioned longest ago. */
  set(id: string, state: ProducerState): void {
    this.#states.delete(id)
    if (this.#states.size >= PRODUCERS_MAX) this.delete(this.leastRecent(1)[0]!)
    this.#states.set(id, state)
    this.#changed.add(id)
  }

  delete(id: string): void {
    if (this.#states.delete(id)) this.#changed.add(id)
  }

  /** The `count` producers that were used longest ago by slot. */
  leastRecent(count: number): readonly string[] {
    const ids: string[] = []
    for (const id of this.#states.keys()) {
      if (ids.length >= count) break
      ids.push(id)
    }
    return ids
  }

  /** Rows of the producers that changed since the last call. */
  takeRows(): Row[] {
    const rows: Row[] = []
    for (const id of this.#changed) {
      const state = this.#states.get(id)
      rows.push({ key: rowKey(id), value: state === undefined ? undefined : encodeState(state) })
    }
    this.#changed.clear()
    return rows
  }

  /** Of all that are remembered now, in the order of the log. Each is encoded when it is read. */
  allRows(): Iterable<Row> {
    return tableRows(this.#states, (id, state) => ({ key: rowKey(id), value: encodeState(state) }))
  }

  /** Replaces everything by what the rows say. */
  restore(rows: readonly Row[]): void {
    this.#states.clear()
    this.#changed.clear()
    const found = rows.map((row) => ({
      id: asBuffer(row.key).toString('utf8', 1),
      state: decodeState(row.value),
    }))
    found.sort((a, b) => a.state.lastSlot - b.state.lastSlot)
    for (const { id, state } of found) this.#states.set(id, state)
    invariant(this.#states.size <= PRODUCERS_MAX, 'The stored producer table is within its bound.')
  }
}

/** The prefix of these rows. It is stored on disk: do not change it. */
export const PRODUCER_ROW = 1

function rowKey(id: string): Buffer {
  return Buffer.concat([Buffer.of(PRODUCER_ROW), Buffer.from(id)])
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
