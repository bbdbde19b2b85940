import { sh } from '../../../base/codec/shell-word.ts'
import type { BrokerId, GroupId } from '../../../base/ids.ts'
import type { ObjectStore } from '../../../base/object-store/store.ts'
import type { Holder } from '../../../base/pools/holder.ts'
import { WorkQueue } from '../../../base/pools/work-queue.ts'
import type { Placements } from '../../../replication/hosting/group-kind.ts'
import type { Node } from '../../../replication/node.ts'
import { recordUnavailable } from '../batches/batch-source.ts'
import { PageCache } from '../batches/page-cache.ts'
import type { BlockCodec, RowGroup } from '../blocks/block.ts'
import { archiveFolderOf, archiveUnavailable, type ClaimState } from '../port/archive.ts'
import { fileLabel, type LabelOffsets } from '../port/file-label.ts'
import type { ArchivedBlock } from '../records/archived-blocks.ts'
import { StoreBudget } from './budget.ts'
import { FailedReads } from './failed-reads.ts'
import { StoreAccess, type StoreRoute } from './store-access.ts'

/** The time limit of an upload, from just before its plan. */
const UPLOAD_MS = 60_000
/** How long a row group waits for its reader. That is long, because a slow reader of many partitions would otherwise download it again. */
const IDLE_MS_MAX = 30_000
const CLAIM_EVERY_MS_MAX = 15_000
/** The first claim in a grace period shows this cluster to a rival, which then has two intervals to show itself. */
const CLAIMS_PER_GRACE = 3
const FILE_BYTES_MIN = 256 * 1024

export interface ArchiveOptions {
  /** Undefined if the broker has no archive target. */
  readonly store: ObjectStore | undefined
  readonly codec: BlockCodec
  /** The memory for the files that are being built. */
  readonly archiveBytesMax: number
  /** The memory for the row groups that are being read. */
  readonly archiveCacheBytes: number
  readonly nowMs: () => number
  /** The setting `archive.graceMs`. */
  readonly graceMs: number
  /** The setting `archive.requestsPerSecond`. */
  readonly requestsPerSecond: number
  readonly uploadMs?: number | undefined
  /** Whether the cluster has yet to decide if it runs on copies of its data folders. */
  readonly mayBeCopy: () => boolean
}

/** What the archive needs of the cluster's metadata. */
export interface ArchiveMetadata extends Placements {
  readonly clusterId: string
  readonly archive: {
    readonly isInUse: boolean
    readonly areDeletionsPaused: boolean
    readonly claims: ClaimState
  }
  brokers(): readonly { readonly id: BrokerId }[]
  archivePayer(topic: string): string
  requestLimitOf(payer: string): number | undefined
}

/** When this broker saw that a file was no longer needed: its monotonic time, and the generation of the cluster's claim. */
export interface GracePeriod {
  readonly sinceMs: number
  readonly generation: number
}

/** This broker's access to the cluster's folder in the archive, and the limits that all its partitions share (DESIGN.md). */
export class ArchiveTarget {
  readonly codec: BlockCodec
  /** Row groups have their own cache, because each reader needs a whole one for each of its partitions. */
  readonly pages: PageCache
  readonly failedReads: FailedReads
  /** Reads have their own queue, so that a slow store never holds up reads from the disk. */
  readonly reads = new WorkQueue({
    name: 'archive-reads',
    unit: 'places for reads that wait for the archive',
    capacity: 10_000,
    runningMax: 8,
  })
  /** The work that holds a whole file in memory. */
  readonly transfers = new WorkQueue({
    name: 'archive-transfers',
    unit: 'places for files that wait to be uploaded or verified',
    capacity: 50_000,
    runningMax: 2,
  })
  /** Listings and deletions. */
  readonly upkeep = new WorkQueue({
    name: 'archive-upkeep',
    unit: 'places for partitions that wait to list or delete files',
    capacity: 100_000,
    runningMax: 4,
  })
  /** The row groups of the blocks that were read last, least recent first. */
  readonly footers = new Map<ArchivedBlock, Promise<readonly RowGroup[]>>()
  readonly access: StoreAccess
  readonly budget: StoreBudget
  readonly uploadMs: number
  /** The size at which a new block ends. It shrinks after a failed upload, so that a slow link still gets files through in time. */
  fileBytes: number
  /** Whether the broker has applied all metadata from before its start. */
  isReady = false
  readonly #options: ArchiveOptions
  readonly #metadata: ArchiveMetadata

  constructor(node: Node<ArchiveMetadata>, options: ArchiveOptions) {
    const { metadata, clock } = node
    this.access = new StoreAccess(node, options.store, (name) => this.pathOf(name))
    this.budget = new StoreBudget(clock, options.requestsPerSecond, (payer) => metadata.requestLimitOf(payer))
    this.#metadata = metadata
    this.#options = options
    this.codec = options.codec
    this.pages = new PageCache(options.archiveCacheBytes, options.nowMs, IDLE_MS_MAX)
    this.failedReads = new FailedReads(options.nowMs)
    this.uploadMs = options.uploadMs ?? UPLOAD_MS
    this.fileBytes = this.#fileBytesMax
  }

  /** The target as the operator gave it. Undefined if there is none. */
  get name(): string | undefined {
    return this.#options.store?.target
  }

  /** How long after its plan an upload can still create its file. A store gives no such bound, so this adds a margin to the time limit. */
  get lateUploadMs(): number {
    return 1.5 * this.uploadMs
  }

  get claimEveryMs(): number {
    return Math.min(CLAIM_EVERY_MS_MAX, Math.floor(this.#options.graceMs / (CLAIMS_PER_GRACE + 1)))
  }

  beginGrace(): GracePeriod {
    return { sinceMs: this.#options.nowMs(), generation: this.#metadata.archive.claims.generation }
  }

  /** The monotonic time at which a grace period ends. An erasure waits for other clusters, but not for queries. */
  endOf({ sinceMs }: GracePeriod, isErasure: boolean): number {
    return sinceMs + (isErasure ? (CLAIMS_PER_GRACE + 1) * this.claimEveryMs : this.#options.graceMs)
  }

  /** Whether the controller has looked for rivals often enough in this period. Time alone would also pass during an outage. */
  hasEnoughClaims(grace: GracePeriod): boolean {
    const { generation, resumedAt } = this.#metadata.archive.claims
    return generation >= Math.max(grace.generation, resumedAt) + CLAIMS_PER_GRACE
  }

  /** Each of two uploads holds its file twice for a moment. */
  get #fileBytesMax(): number {
    return this.#options.archiveBytesMax / 4
  }

  noteUpload(hasSucceeded: boolean): void {
    const bytes = this.fileBytes * (hasSucceeded ? 1.25 : 0.5)
    this.fileBytes = Math.min(this.#fileBytesMax, Math.max(FILE_BYTES_MIN, bytes))
  }

  /** The name in the store of a file or folder of this cluster. Another cluster, such as one restored from a backup, has its own folder. */
  pathOf(name: string): string {
    return `${this.#metadata.clusterId}/${name}`
  }

  folderOf(group: GroupId): string {
    const found = this.#metadata.partition(group)
    if (found === undefined) throw recordUnavailable('The archive of the partition')
    return this.pathOf(archiveFolderOf(found.topic, found.placement.partition))
  }

  fileOf(group: GroupId, block: ArchivedBlock): string {
    return `${this.folderOf(group)}/${fileNameOf(block)}`
  }

  labelOf(group: GroupId, offsets: LabelOffsets, nowMs: number): string {
    const found = this.#metadata.partition(group)
    if (found === undefined) throw recordUnavailable('The archive of the partition')
    return fileLabel(found, offsets, nowMs, this.#metadata.archive.areDeletionsPaused)
  }

  /** The command that shows a partition's damaged and unknown files. */
  verifyCommand(group: GroupId): string {
    return sh`synod topic files ${this.#metadata.partition(group)?.topic.name ?? 'TOPIC'} --verify`
  }

  /** The tenant that pays for a partition's background work. */
  payerOf(group: GroupId): string {
    return this.#metadata.archivePayer(this.#metadata.partition(group)?.topic.name ?? '')
  }

  /** The identity under which that work waits. All partitions of a payer share one turn, apart from the payer's own calls. */
  holderOf(group: GroupId): Holder {
    return { group: `topics:${this.payerOf(group)}`, caller: `partition:${group}`, isAdmin: false }
  }

  /** Throws 'archive-unavailable' if this broker must delete nothing, because another cluster may be using the same files. */
  checkNotPaused(): void {
    if (!this.isReady || this.#options.mayBeCopy())
      throw archiveUnavailable('The broker is still starting, and deletes no files yet.', undefined)
    if (this.#metadata.archive.areDeletionsPaused)
      throw archiveUnavailable(
        'Deletions are paused, as they are after an unsafe recovery, or if a copy of this cluster may use the same files.',
        'If no other cluster uses these files any longer: synod archive resume',
      )
  }

  /** A route for deleting the files of this grace period. Error: 'archive-unavailable'. */
  async reachForDeletion(grace: GracePeriod): Promise<StoreRoute> {
    this.checkNotPaused()
    const route = await this.access.reach()
    this.checkMayDelete(grace)
    return route
  }

  checkMayDelete(grace: GracePeriod): void {
    this.checkNotPaused()
    if (!this.hasEnoughClaims(grace))
      throw archiveUnavailable(
        'The controller is still making sure that no copy of this cluster uses the same files.',
        'That takes a minute, if it can write to the archive. `synod doctor` checks that.',
      )
  }
}

/** The offset comes first and is padded, so that a listing is in the order of the log. */
export function fileNameOf({ from, slot, chain }: ArchivedBlock): string {
  return `${String(from).padStart(16, '0')}-${slot}-${chain.toString(16).padStart(8, '0')}.parquet`
}
