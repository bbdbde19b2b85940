import { bool, oneOf, struct, u32, u64 } from '../../../base/codec/layout.ts'
import { firstIndex } from '../../../base/collections.ts'
import { Cell, type StoredState } from '../../../replication/replica/row-machine.ts'
import { tableByNumber, type Table } from '../../../replication/replica/table.ts'
import type { BlockFacts } from '../port/archive.ts'
import { BLOCK_FIELDS, type ArchiveStep } from './compaction-steps.ts'

/** The most files of one partition, in any state. Blocks that replace others may use `REWRITES_MAX` more, so that erasures go on. */
export const ARCHIVE_FILES_MAX = 131_072
const REWRITES_MAX = 1_024

/**
 * The life of a file. Its upload may begin once it is `planned`, and has ended once it is `stored`. A `dropped` file was trimmed or replaced.
 * An `abandoned` one has no confirmed upload, so it may be missing, or may yet appear. Stored on disk: only add to the end.
 */
const FILE_STATES = ['planned', 'stored', 'dropped', 'abandoned'] as const

/** One file of the archive. */
export interface ArchivedBlock extends BlockFacts {
  /** The slot and the chain value of the entry that planned it. Together they name the file, even in a log that has forked. */
  readonly slot: number
  readonly chain: number
  readonly state: (typeof FILE_STATES)[number]
  /** It leaves out records of the block that it replaces. */
  readonly removes: boolean
}

interface Progress {
  /** The records below this offset are read from the archive, and replicas may free them. It lies between two batches. */
  readonly localFrom: number
  /** The last slot at which a block was stored, or a round replaced local records. A block that was read before it is out of date. */
  readonly changedAt: number
  /** The slot at which the latest block with `removes` was stored, and the highest end of such a block. */
  readonly removedAt: number
  readonly removedBelow: number
}

/** The entry of a step, and the state of the log before it. */
interface StepContext {
  readonly slot: number
  readonly chain: number
  readonly logStart: number
  readonly stableOffset: number
}

// The tags and layouts are stored on disk: do not change them.
const PROGRESS_TAG = 16
const FILE_TAG = 17
const PROGRESS = struct<Progress>({ localFrom: u64, changedAt: u64, removedAt: u64, removedBelow: u64 })
const FILE = struct<ArchivedBlock>({
  slot: u64,
  chain: u32,
  state: oneOf(FILE_STATES),
  removes: bool,
  ...BLOCK_FIELDS,
})
const NOTHING: Progress = { localFrom: 0, changedAt: 0, removedAt: 0, removedBelow: 0 }

/**
 * The part of a partition's state machine that lists its files in the archive (../archive/DESIGN.md). It checks each step, so a deposed
 * leader can do no harm: the stored blocks cover the offsets from the log's start to `archivedBelow` without holes or overlaps.
 */
export class ArchivedBlocks {
  readonly progress: Cell<Progress>
  /** The stored blocks, in the order of their offsets. The first may begin with trimmed records. */
  list: ArchivedBlock[] = []
  /** The size of their files. */
  bytes = 0
  /** The block whose upload may be under way. */
  planned: ArchivedBlock | undefined
  readonly #files: Table<number, ArchivedBlock>

  constructor(stored: StoredState) {
    this.progress = new Cell(stored, PROGRESS_TAG, PROGRESS, NOTHING)
    this.#files = tableByNumber(stored, FILE_TAG, FILE, ({ slot }) => slot)
    stored.onRestore(() => {
      const all = [...this.#files.values()]
      this.planned = all.find(({ state }) => state === 'planned')
      this.list = all.filter(({ state }) => state === 'stored').sort((a, b) => a.from - b.from)
      this.bytes = this.list.reduce((sum, { bytes }) => sum + bytes, 0)
    })
  }

  /** The number of files in any state. */
  get fileCount(): number {
    return this.#files.size
  }

  /** The number of files that are to be deleted. */
  get garbageCount(): number {
    return this.#files.size - this.list.length - (this.planned === undefined ? 0 : 1)
  }

  fileRows() {
    return this.#files.allRows()
  }

  files(): Iterable<ArchivedBlock> {
    return this.#files.values()
  }

  /** The files that are to be deleted. */
  garbage(): ArchivedBlock[] {
    return this.garbageCount === 0 ? [] : [...this.#files.values()].filter(isGarbage)
  }

  plannedAt(slot: number): ArchivedBlock | undefined {
    return this.#files.get(slot)
  }

  /** The offset below which all records are archived or trimmed. */
  archivedBelow(logStart: number): number {
    return Math.max(logStart, this.list.at(-1)?.next ?? 0)
  }

  /** The index of the first block that ends after the offset, or the number of blocks. */
  indexAt(offset: number): number {
    return firstIndex(this.list.length, (at) => this.list[at]!.next > offset)
  }

  /** The first block that ends after the offset. */
  at(offset: number): ArchivedBlock | undefined {
    return this.list[this.indexAt(offset)]
  }

  apply(step: ArchiveStep, at: StepContext): void {
    switch (step.kind) {
      case 'plan':
        return this.#plan(step, at)
      case 'endPlan':
        if (this.planned?.slot !== step.slot) return
        if (step.isStored) this.#store(this.planned, at)
        else this.#put({ ...this.planned, state: 'abandoned' })
        this.planned = undefined
        return
      case 'release':
        if (
          step.beforeOffset > this.progress.value.localFrom &&
          step.beforeOffset <= this.archivedBelow(at.logStart)
        )
          this.progress.set({ ...this.progress.value, localFrom: step.beforeOffset })
        return
      case 'deleted':
        for (const slot of step.slots) if (isGarbage(this.#files.get(slot))) this.#files.delete(slot)
    }
  }

  /** Drops the blocks that lie wholly below the new start of the log. */
  trim(logStart: number): void {
    for (const block of this.list.splice(0, this.indexAt(logStart))) this.#drop(block)
  }

  /** Call it when a round of compaction or erasure has switched readers to its survivors. */
  noteRewrite(slot: number): void {
    this.progress.set({ ...this.progress.value, changedAt: slot })
  }

  #plan(step: Extract<ArchiveStep, { kind: 'plan' }>, at: StepContext): void {
    const { kind: _kind, basis, ...facts } = step
    // A block that was read before records were removed would bring them back.
    const isStale = basis < this.progress.value.changedAt || facts.from < at.logStart
    if (this.planned !== undefined || isStale || !this.#fits(facts, at)) return
    this.planned = this.#put({ slot: at.slot, chain: at.chain >>> 0, state: 'planned', ...facts })
  }

  /** Whether a block begins and ends where others do, so that it continues the list, or replaces whole blocks. */
  #fits({ from, next }: BlockFacts, { logStart, stableOffset }: StepContext): boolean {
    const end = this.archivedBelow(logStart)
    const begins = from === end || from === Math.max(logStart, this.at(from)?.from ?? -1)
    const ends = next > end || next === this.at(next - 1)?.next
    const hasRoom = this.#files.size < ARCHIVE_FILES_MAX + (next > end ? 0 : REWRITES_MAX)
    return from < next && next <= stableOffset && begins && ends && hasRoom
  }

  #store(planned: ArchivedBlock, { slot, logStart }: StepContext): void {
    const first = this.indexAt(planned.from)
    // A block without records takes the time of the one before it, so that a search by time finds the times in order.
    const lastMs = this.list[first - 1]?.lastMs ?? 0
    const times = planned.recordCount === 0 && { firstMs: lastMs, lastMs }
    const block = this.#put({ ...planned, ...times, state: 'stored' })
    this.bytes += block.bytes
    for (const replaced of this.list.splice(first, this.indexAt(block.next) - first, block))
      this.#drop(replaced)
    const before = this.progress.value
    const removal = block.removes && {
      removedAt: slot,
      removedBelow: Math.max(before.removedBelow, block.next),
    }
    this.progress.set({ ...before, ...removal, changedAt: slot })
    this.trim(logStart)
  }

  #drop(block: ArchivedBlock): void {
    this.bytes -= block.bytes
    this.#put({ ...block, state: 'dropped' })
  }

  #put(block: ArchivedBlock): ArchivedBlock {
    this.#files.set(block.slot, block)
    return block
  }
}

function isGarbage(file: ArchivedBlock | undefined): boolean {
  return file?.state === 'dropped' || file?.state === 'abandoned'
}
