import { struct, u32, u64 } from '../../../base/codec/layout.ts'
import { firstIndex } from '../../../base/collections.ts'
import { invariant } from '../../../base/invariant.ts'
import { Cell, type StoredState } from '../../../replication/replica/row-machine.ts'
import { tableByNumber, type Table } from '../../../replication/replica/table.ts'
import { committedBatch } from './committed-batch.ts'
import {
  PROGRESS_FIELDS,
  ROUND_PLAN,
  type CompactionProgress,
  type CompactionStep,
  type RoundPlan,
  type RoundStep,
} from './compaction-steps.ts'

/** Where a batch of survivors is. It has no location in the index, because its entry adds no offsets. */
export interface SurvivorBatch {
  readonly slot: number
  readonly baseOffset: number
  readonly endOffset: number
  /** The append time of the batch's first record, in epoch milliseconds. */
  readonly appendedAtMs: number
  readonly byteLength: number
}

/** The entry that began a round, and the end of the log there. Slot 0 means no round. */
interface RoundStart {
  readonly slot: number
  readonly below: number
  readonly lastAppendedAtMs: number
}

/**
 * The last completed round (`active`), and the round that has begun since (`unfinished`), if any.
 * - `compactedBelow <= active.below`, and an unfinished round covers at least the same offsets.
 * - `active.slot <= freeThrough`, which is the last slot that replicas may free.
 */
interface State extends CompactionProgress {
  readonly active: RoundStart
  readonly unfinished: RoundStart
  /** The plan of the unfinished round. */
  readonly plan: RoundPlan
  readonly freeThrough: number
  /** The bytes of records copied by the last completed compaction round, and by any unfinished rounds after it. */
  readonly copiedBytes: number
  /** The log's end offset when the last batch of survivors was appended. */
  readonly copiedAtOffset: number
}

const NO_ROUND: RoundStart = { slot: 0, below: 0, lastAppendedAtMs: 0 }
const INITIAL: State = {
  active: NO_ROUND,
  unfinished: NO_ROUND,
  plan: { rules: 0, dropsBelow: 0 },
  dropped: [],
  freeThrough: 0,
  copiedBytes: 0,
  copiedAtOffset: 0,
  compactedBelow: 0,
  tombstonesBelow: 0,
  tombstonesSinceMs: 0,
}

// The keys and layouts of rows are stored on disk: do not change them.
const STATE_TAG = 5
const BATCH_TAG = 6
const START = struct<RoundStart>({ slot: u64, below: u64, lastAppendedAtMs: u64 })
const STATE = struct<State>({
  active: START,
  unfinished: START,
  plan: ROUND_PLAN,
  freeThrough: u64,
  copiedBytes: u64,
  copiedAtOffset: u64,
  ...PROGRESS_FIELDS,
})
const BATCH = struct<SurvivorBatch>({
  slot: u64,
  baseOffset: u64,
  endOffset: u64,
  appendedAtMs: u64,
  byteLength: u32,
})

/**
 * The part of a partition's state machine that follows the rounds of compaction (../compaction/DESIGN.md). The records below
 * `state.active.below` are those in `survivors`, and no others.
 */
export class Rounds {
  readonly #state: Cell<State>
  readonly #batches: Table<number, SurvivorBatch>
  #survivors: readonly SurvivorBatch[] = []
  #survivorBytes = 0
  #unfinished: SurvivorBatch[] = []

  constructor(stored: StoredState) {
    this.#state = new Cell(stored, STATE_TAG, STATE, INITIAL)
    this.#batches = tableByNumber(stored, BATCH_TAG, BATCH, ({ slot }) => slot)
    stored.onRestore(() => this.#sortBatches())
  }

  get state(): State {
    return this.#state.value
  }

  /** Whether compaction has ever begun here. If so, some records may exist only as its copies, with their original entries deleted. */
  get hasBegun(): boolean {
    const { active, unfinished } = this.#state.value
    return active.slot > 0 || unfinished.slot > 0
  }

  /** The batches of the last completed compaction round, in offset order. The first ones may be trimmed. */
  get survivors(): readonly SurvivorBatch[] {
    return this.#survivors
  }

  /** The batches that the unfinished round has copied so far. */
  get copies(): readonly SurvivorBatch[] {
    return this.#unfinished
  }

  get survivorBytes(): number {
    return this.#survivorBytes
  }

  /** The index of the first batch with a survivor at or after the offset, or the number of batches. */
  indexAt(offset: number): number {
    return firstIndex(this.#survivors.length, (at) => this.#survivors[at]!.endOffset > offset)
  }

  /** The bytes of compaction's copies that the log may still hold if it is trimmed to the offset `shownFrom`. */
  copiedBytes(shownFrom: number): number {
    return shownFrom > this.state.copiedAtOffset ? 0 : this.state.copiedBytes
  }

  /** Applies a compaction step. `at` has the slot of the step's entry, and the log's end offset at that slot. */
  apply(step: RoundStep, at: RoundStart): void {
    const state = this.state
    switch (step.kind) {
      case 'begin':
        this.#forget(this.#unfinished.splice(0))
        this.#state.set({
          ...state,
          unfinished: at,
          plan: { rules: step.rules, dropsBelow: step.dropsBelow },
        })
        return
      case 'copy':
        return this.#copy(step, at)
      case 'activate':
        return this.#activate(step)
      case 'free':
        // A step cannot free entries that follow it.
        if (step.throughSlot > at.slot) return
        this.#state.set({ ...state, freeThrough: Math.max(state.freeThrough, step.throughSlot) })
    }
  }

  #copy({ round, index, batch: body }: Extract<CompactionStep, { kind: 'copy' }>, at: RoundStart): void {
    const state = this.state
    // Count the bytes first: even a `copy` entry that is ignored below takes space in the log.
    this.#state.set({ ...state, copiedBytes: state.copiedBytes + body.length, copiedAtOffset: at.below })
    if (!this.#isUnfinished(round) || index !== this.#unfinished.length) return
    const sparse = committedBatch(body, 0)
    const { endOffset, appendedAtMs, byteLength } = sparse
    const batch = { slot: at.slot, baseOffset: sparse.offsetOf(0), endOffset, appendedAtMs, byteLength }
    this.#unfinished.push(batch)
    this.#batches.set(batch.slot, batch)
  }

  #activate(step: Extract<CompactionStep, { kind: 'activate' }>): void {
    const { round, batchCount, compactedBelow, tombstonesBelow, tombstonesSinceMs } = step
    const { unfinished, copiedAtOffset } = this.state
    if (!this.#isUnfinished(round) || batchCount !== this.#unfinished.length) return
    invariant(unfinished.below >= this.state.active.below, 'A round covers the offsets of the one before.')
    this.#forget(this.#survivors)
    this.#setSurvivors(this.#unfinished.splice(0))
    this.#state.set({
      compactedBelow: Math.min(compactedBelow, unfinished.below),
      tombstonesBelow,
      tombstonesSinceMs,
      active: unfinished,
      unfinished: NO_ROUND,
      plan: INITIAL.plan,
      dropped: step.dropped,
      freeThrough: round,
      copiedBytes: this.#survivorBytes,
      copiedAtOffset,
    })
  }

  #isUnfinished(round: number): boolean {
    return round !== NO_ROUND.slot && round === this.state.unfinished.slot
  }

  #setSurvivors(batches: readonly SurvivorBatch[]): void {
    this.#survivors = batches
    this.#survivorBytes = batches.reduce((sum, { byteLength }) => sum + byteLength, 0)
  }

  #forget(batches: readonly SurvivorBatch[]): void {
    for (const { slot } of batches) this.#batches.delete(slot)
  }

  #sortBatches(): void {
    const all = [...this.#batches.values()]
    const isUnfinished = ({ slot }: SurvivorBatch) => slot > (this.state.unfinished.slot || Infinity)
    this.#unfinished = all.filter(isUnfinished)
    this.#setSurvivors(all.filter((batch) => !isUnfinished(batch)))
  }
}
