import { SynodError } from '../../../base/errors.ts'
import type { Holder } from '../../../base/pools/holder.ts'
import { yieldTurn } from '../../../base/time/clock.ts'
import { SerialQueue } from '../../../base/time/serial-queue.ts'
import type { TopicConfig } from '../../../base/topic-settings.ts'
import { ENTRY_KIND } from '../../../consensus/paxos/state.ts'
import type { ReplicaHost } from '../../../replication/replica/replica-host.ts'
import type { Replica } from '../../../replication/replica/replica.ts'
import type { BatchLocation } from '../../../replication/storage/log-store.ts'
import type { ReadLimits } from '../batches/batch-source.ts'
import type { Found } from '../batches/opened-batches.ts'
import { BlockBuilder } from '../blocks/block.ts'
import { archiveUnavailable, type BlockFacts } from '../port/archive.ts'
import { ARCHIVE_FILES_MAX, type ArchivedBlock } from '../records/archived-blocks.ts'
import { encodedRecords, type EncodedRecord } from '../records/committed-batch.ts'
import { encodeStep, type ArchiveStep } from '../records/compaction-steps.ts'
import type { LogBounds } from '../records/log-bounds.ts'
import type { AppliedBatch, RecordMachine } from '../records/record-machine.ts'
import { packSegments } from '../records/segments.ts'
import type { RecordTime } from '../retention/checkpoint-ages.ts'
import type { AddTask } from '../retention/trimming.ts'
import type { ArchiveReader } from './reader.ts'
import type { StoreRoute } from './store-access.ts'
import type { ArchiveTarget } from './target.ts'

const STEP_TIMEOUT_MS = 10_000
/** A file that goes through another broker shares the link with forwarded requests, and must not hold them up. */
const RELAYED_FILE_BYTES = 4 * 1024 * 1024
/** How much the archive's background work reads before it lets other work run. */
export const ARCHIVE_PAGE: ReadLimits = { recordsMax: 2_000, bytesMax: 256 * 1024 }

/** The replica whose records are archived. */
export interface ArchiveParts {
  readonly replica: Replica<AppliedBatch>
  readonly machine: RecordMachine
  readonly bounds: LogBounds
  readonly host: ReplicaHost
  readonly time: RecordTime
  readonly target: ArchiveTarget
  readonly reader: ArchiveReader
  readonly records: {
    findShown(from: number, limits: ReadLimits): Promise<Found>
    locations(offset: number, countMax: number): Promise<readonly BatchLocation[]>
    recordAt(timeMs: number): Promise<number>
  }
  readonly addTask: AddTask
  config(): TopicConfig
}

/** Which records go into a block. */
export interface BlockRequest {
  readonly from: number
  readonly until: number
  /** Lets the block end before `until`, once it has reached `leastNext`, and either this size or the target's size of a file. */
  readonly limit?: { readonly plainBytes: number; readonly leastNext: number }
  /** For a block that leaves records out: whether this one stays. */
  readonly keeps?: (record: EncodedRecord) => boolean
  /** Handles the error of a read at this offset: it returns the offset at which to go on, or throws. */
  readonly skip?: (error: unknown, offset: number) => number
}

/** Writes the blocks of one partition at its leader: it builds a file, commits its plan, uploads it, and commits that it is stored. */
export class Uploads {
  readonly #parts: ArchiveParts
  readonly #turns = new SerialQueue()
  #hasFailed = false

  constructor(parts: ArchiveParts) {
    this.#parts = parts
  }

  /** The identity under which this partition's background work waits for the target. */
  get holder(): Holder {
    return this.#parts.target.holderOf(this.#parts.replica.group)
  }

  /** Runs `work` when this leader has no other upload, knows the whole log, and has abandoned the plan of any earlier attempt or leader. */
  inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    const { replica, machine } = this.#parts
    return this.#turns.run(async () => {
      await replica.readBarrier()
      const { planned } = machine.archive
      if (planned !== undefined) await this.propose({ kind: 'endPlan', slot: planned.slot, isStored: false })
      return work()
    })
  }

  /**
   * Archives what an ordinary read returns, so aborted records and markers become gaps. Call it within `inTurn`. Undefined if the log has
   * changed under the block, so that the caller must start over. Errors: 'archive-unavailable', and those of a read and of a proposal.
   */
  upload(request: BlockRequest): Promise<ArchivedBlock | undefined> {
    const { target, replica, machine, host } = this.#parts
    if (request.limit !== undefined && machine.archive.fileCount >= ARCHIVE_FILES_MAX)
      throw archiveUnavailable(
        `The partition has ${ARCHIVE_FILES_MAX} files in the archive, which is the limit.`,
        'Lower the retention, or trim the partition.',
      )
    // The caller chose the range by the log as it is now. The state machine rejects the plan if that is out of date by then.
    const basis = replica.appliedSlot
    return target.transfers.run(this.holder, async () => {
      const route = await target.access.reach()
      // Encoding is costly, so during an outage a small file finds out whether the store takes writes again.
      if (this.#hasFailed) await route.probe(`${replica.group}`)
      const { file, facts, removes } = await this.#build(
        request,
        route === target.access.own ? Infinity : RELAYED_FILE_BYTES,
      )
      const deadlineMs = host.loop.clock.nowMs() + target.uploadMs
      const planned = await this.#plan(facts, basis, removes)
      if (planned === undefined) return undefined
      await this.#put(route, planned, file, deadlineMs)
      return this.#store(planned)
    })
  }

  /** Enters a range whose records no replica and no listed file has. Its readers get 'archive-damaged' until an operator gives it up. */
  async markLost(from: number, next: number): Promise<void> {
    const empty = { recordCount: 0, plainBytes: 0, firstMs: 0, lastMs: 0, bytes: 0, footerBytes: 0 }
    const facts = { from, next, ...empty, footerHash: '0'.repeat(64) }
    const planned = await this.#plan(facts, this.#parts.replica.appliedSlot, false)
    if (planned !== undefined) await this.#store(planned)
  }

  /** Resolves with the slot of the step, once this replica has applied it. */
  async propose(step: ArchiveStep): Promise<number> {
    const proposal = {
      kind: ENTRY_KIND.DATA,
      recordCount: 0,
      body: encodeStep(step),
      timeoutMs: STEP_TIMEOUT_MS,
    }
    return (await this.#parts.replica.propose(proposal)).slot
  }

  async #build({ from, until, limit, keeps, skip }: BlockRequest, fileBytesMax: number) {
    const { records, target, replica, machine, host } = this.#parts
    const replaced = machine.archive.at(from)
    const builder = new BlockBuilder(target.codec, from)
    const isFull = () =>
      limit !== undefined &&
      builder.next >= limit.leastNext &&
      (builder.plainBytes >= limit.plainBytes || builder.bytes >= Math.min(fileBytesMax, target.fileBytes))
    let [lastMs, hasSkipped] = [0, false]
    // Compare with the old block, not with what is read: a round may have erased records from the disk that the block still has.
    let removedCount = replaced?.recordCount ?? 0
    while (builder.next < until && !isFull()) {
      if (!replica.isLeader) throw new SynodError('no-leader', 'The leader changed during an upload.')
      const start = builder.next
      const { batches, nextOffset } = await records.findShown(start, ARCHIVE_PAGE).catch((error: unknown) => {
        if (skip === undefined) throw error
        hasSkipped = true
        return { batches: [], nextOffset: skip(error, start) }
      })
      const read = batches.flatMap((batch) => encodedRecords(batch, start, until))
      const kept = keeps === undefined ? read : read.filter(keeps)
      if (replaced !== undefined) removedCount -= kept.filter(({ offset }) => offset < replaced.next).length
      lastMs = kept.at(-1)?.appendedAtMs ?? lastMs
      await builder.add(packSegments(start, Math.min(until, nextOffset), kept))
      await yieldTurn(host.loop.clock)
    }
    const { logStart: start, archivedBelow } = this.#parts.bounds
    const offsets = { from, next: builder.next, start, end: Math.max(archivedBelow, builder.next) }
    const label = target.labelOf(replica.group, offsets, this.#parts.time.nowMs())
    const { file, facts } = await builder.finish(label)
    // The table takes the time of the last record, not the latest one, which may come from a clock that was far ahead.
    return { file, facts: { ...facts, lastMs }, removes: hasSkipped || removedCount > 0 }
  }

  async #plan(facts: BlockFacts, basis: number, removes: boolean): Promise<ArchivedBlock | undefined> {
    const slot = await this.propose({ kind: 'plan', basis, removes, ...facts })
    const { planned } = this.#parts.machine.archive
    return planned?.slot === slot ? planned : undefined
  }

  async #put(
    route: StoreRoute,
    planned: ArchivedBlock,
    file: Buffer<ArrayBuffer>,
    deadlineMs: number,
  ): Promise<void> {
    const { target, replica, host } = this.#parts
    const leftMs = Math.floor(deadlineMs - host.loop.clock.nowMs())
    if (leftMs <= 0) throw archiveUnavailable('The time for an upload ended before it began.', undefined)
    this.#hasFailed = true
    try {
      await route.use((store) => store.put(target.fileOf(replica.group, planned), file, leftMs))
      // A shared folder that was unmounted meanwhile has taken the file on this machine's own disk.
      await route.checkMarker()
      this.#hasFailed = false
    } finally {
      target.noteUpload(!this.#hasFailed)
    }
  }

  async #store({ slot }: ArchivedBlock): Promise<ArchivedBlock | undefined> {
    await this.propose({ kind: 'endPlan', slot, isStored: true })
    const block = this.#parts.machine.archive.plannedAt(slot)
    return block?.state === 'stored' ? block : undefined
  }
}
