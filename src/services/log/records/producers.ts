import { ranged, listOf, mapped, struct, trailing, u8, u32, u64 } from '../../../base/codec/layout.ts'
import { invariant } from '../../../base/invariant.ts'
import type { StoredState } from '../../../replication/replica/row-machine.ts'
import { StateTable } from './state-table.ts'

/** Producers remembered per group (docs/explanation/protocol-leaders.md#deduplication). */
export const PRODUCERS_MAX = 10_000
/** Batches remembered per producer, and thus the number that a producer may have in flight. */
export const REMEMBERED_BATCHES_MAX = 5
/** The sequence numbers of a Kafka producer wrap here. */
const KAFKA_SEQ_LIMIT = 2 ** 31

/** A producer's recent batch, kept to detect retries. The sequence range is inclusive. With `Producer-Gaps`, a batch has one number. */
interface RememberedBatch {
  readonly firstSeq: number
  readonly lastSeq: number
  /** Undefined if the batch was not stored, because an earlier epoch of the producer had already reached its sequence number. */
  readonly baseOffset: number | undefined
  readonly appendedAtMs: number
  /** `contentChecksum` of its body. */
  readonly checksum: number
}

/**
 * What a partition remembers about one producer, to detect duplicates. Immutable.
 * - `epoch` never falls, and a new epoch replaces all `batches`.
 * - `lastSeq` is that of the last batch. `storedSeq`, if set, is at least as high.
 */
export interface ProducerState {
  readonly epoch: number
  readonly lastSeq: number
  /** The highest sequence number that any epoch has stored. Set only for a producer that may skip numbers (`Producer-Gaps`). */
  readonly storedSeq?: number
  /** The slot of its newest batch. It determines the eviction order. */
  readonly lastSlot: number
  /** The last 1 to `REMEMBERED_BATCHES_MAX` batches of this epoch, oldest first. */
  readonly batches: readonly RememberedBatch[]
}

export interface ProducerClaim {
  readonly epoch: number
  readonly seq: number
  readonly gaps?: boolean | undefined
  readonly isKafka?: boolean | undefined
  readonly recordCount: number
  readonly checksum: number
}

/** The result of checking a batch for duplicates. Only with 'append' is the batch stored. */
export type Decision =
  | { readonly kind: 'append' }
  | Duplicate
  | { readonly kind: 'fenced'; readonly currentEpoch: number }
  | { readonly kind: 'out-of-order'; readonly expectedSeq: number }
  | { readonly kind: 'unknown-producer' }
  | { readonly kind: 'sequence-passed'; readonly lastSeq: number }
  | { readonly kind: 'gaps-differ'; readonly hadGaps: boolean }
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
 * Checks a producer's batch for duplicates (docs/explanation/protocol-leaders.md#deduplication). A producer may start with any epoch, and each epoch
 * starts at sequence 0. A batch entirely before the remembered ones is a duplicate. A batch that overlaps a remembered one without matching
 * it is rejected, because treating it as a duplicate would silently lose records.
 */
export function decideProducer(state: ProducerState | undefined, claim: ProducerClaim): Decision {
  const hadGaps = state?.storedSeq !== undefined
  if (state !== undefined && hadGaps !== (claim.gaps === true)) return { kind: 'gaps-differ', hadGaps }
  if (claim.gaps === true) return state === undefined ? APPEND : decideWithGaps(state, claim)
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

/**
 * Checks a Kafka producer's batch for duplicates. An old batch that is not remembered is an error, because Kafka's clients never resend a
 * batch once a later one is acknowledged. Bytes are not compared, because a retry may rebuild the batch. An unknown producer may continue
 * at any sequence number with `mayResume`.
 */
export function decideKafkaProducer(
  state: ProducerState | undefined,
  claim: ProducerClaim,
  mayResume: boolean,
): Decision {
  if (state === undefined) return claim.seq === 0 || mayResume ? APPEND : { kind: 'unknown-producer' }
  if (state.storedSeq !== undefined) return { kind: 'gaps-differ', hadGaps: true }
  if (claim.epoch < state.epoch) return { kind: 'fenced', currentEpoch: state.epoch }
  const isSameEpoch = claim.epoch === state.epoch
  const expectedSeq = isSameEpoch ? seqAfter({ seq: state.lastSeq, isKafka: true }, 1) : 0
  if (claim.seq === expectedSeq) return APPEND
  const { recordCount } = claim
  const lastSeq = seqAfter(claim, recordCount - 1)
  const same = state.batches.find((batch) => batch.firstSeq === claim.seq && batch.lastSeq === lastSeq)
  if (same === undefined || !isSameEpoch) return { kind: 'out-of-order', expectedSeq }
  return { kind: 'duplicate', baseOffset: same.baseOffset, recordCount, appendedAtMs: same.appendedAtMs }
}

/**
 * Checks for duplicates of a producer whose sequence numbers may skip and continue across epochs. A new epoch may repeat numbers with any
 * content, as redone work can differ. Within an epoch only an exact retry is a duplicate, or records would be lost silently.
 */
function decideWithGaps(state: ProducerState, claim: ProducerClaim): Decision {
  if (claim.epoch < state.epoch) return { kind: 'fenced', currentEpoch: state.epoch }
  if (claim.seq > state.storedSeq!) return APPEND
  const { batches, lastSeq } = state
  const { recordCount } = claim
  const isForgotten = batches.length === REMEMBERED_BATCHES_MAX && claim.seq < batches[0]!.firstSeq
  if (isNewClaim(state, claim) || isForgotten)
    return {
      kind: 'duplicate',
      baseOffset: undefined,
      recordCount,
      appendedAtMs: batches.at(-1)!.appendedAtMs,
    }
  const same = batches.find((batch) => batch.firstSeq === claim.seq && batch.checksum === claim.checksum)
  if (same === undefined) return { kind: 'sequence-passed', lastSeq }
  return { kind: 'duplicate', baseOffset: same.baseOffset, recordCount, appendedAtMs: same.appendedAtMs }
}

/** The sequence number that comes `count` records after `seq`. */
export function seqAfter(
  { seq, isKafka }: { readonly seq: number; readonly isKafka?: boolean | undefined },
  count: number,
): number {
  return isKafka === true ? (seq + count) % KAFKA_SEQ_LIMIT : seq + count
}

/** Whether a batch is newer than the producer's last, by epoch or sequence number. The caller must have ruled out an older epoch. */
export function isNewClaim(state: ProducerState, claim: ProducerClaim): boolean {
  return claim.epoch > state.epoch || claim.seq > state.lastSeq
}

/** The producer's state after a new batch was accepted at `position`. */
export function afterAppend(
  state: ProducerState | undefined,
  claim: ProducerClaim,
  position: { readonly slot: number; readonly baseOffset: number | undefined; readonly appendedAtMs: number },
): ProducerState {
  invariant(state === undefined || claim.epoch >= state.epoch, "A producer's epoch never falls.")
  const lastSeq = claim.gaps === true ? claim.seq : seqAfter(claim, claim.recordCount - 1)
  const { baseOffset, appendedAtMs } = position
  const batch = { firstSeq: claim.seq, lastSeq, baseOffset, appendedAtMs, checksum: claim.checksum }
  const before = state?.epoch === claim.epoch ? state.batches.slice(1 - REMEMBERED_BATCHES_MAX) : []
  const next = { epoch: claim.epoch, lastSeq, lastSlot: position.slot, batches: [...before, batch] }
  return claim.gaps === true ? { ...next, storedSeq: Math.max(lastSeq, state?.storedSeq ?? 0) } : next
}

const NO_OFFSET = Number.MAX_SAFE_INTEGER

const REMEMBERED_BATCH = struct<RememberedBatch>({
  firstSeq: u64,
  lastSeq: u64,
  baseOffset: mapped<number | undefined, number>(
    u64,
    (offset) => offset ?? NO_OFFSET,
    (offset) => (offset === NO_OFFSET ? undefined : offset),
  ),
  appendedAtMs: u64,
  checksum: u32,
})

const PRODUCER_STATE = mapped(
  struct<Omit<ProducerState, 'lastSeq'>>({
    epoch: u64,
    lastSlot: u64,
    batches: listOf(ranged(u8, 1, REMEMBERED_BATCHES_MAX), REMEMBERED_BATCH),
    storedSeq: trailing(u64),
  }),
  (state: ProducerState) => state,
  ({ storedSeq, ...state }) => ({
    ...state,
    lastSeq: state.batches.at(-1)!.lastSeq,
    ...(storedSeq !== undefined && { storedSeq }),
  }),
)

export class ProducerTable extends StateTable<ProducerState> {
  readonly #isNeeded: (id: string) => boolean

  /** Producers for which `isNeeded` returns true are never evicted. There must be fewer of them than `PRODUCERS_MAX`. */
  constructor(stored: StoredState, isNeeded: (id: string) => boolean = () => false) {
    super(stored, PRODUCERS_MAX, { prefix: 1, layout: PRODUCER_STATE, slotOf: (state) => state.lastSlot })
    this.#isNeeded = isNeeded
  }

  all(): Iterable<readonly [id: string, state: ProducerState]> {
    return this.entries
  }

  protected override nextToEvict(): string {
    const oldest = super.nextToEvict()
    if (this.#isNeeded(oldest)) for (const id of this.entries.keys()) if (!this.#isNeeded(id)) return id
    return oldest
  }
}
