// Copies the records of one partition into blocks, and back.
import type { Schemas } from '../../../clients/typescript/src/api.ts'
import { COPY_SEGMENTS_MAX, COPY_TYPE, segmentsOf } from '../../services/log/port/copy.ts'
import { dataOf, given, type ClusterClient } from '../client/cluster-client.ts'
import { isProblemWith } from '../client/errors.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { readBlock, sha256Of, type BlockWriter, type RecordBlock, type SavedPartition } from './format.ts'
import type { BackupJob } from './job.ts'

export interface PartitionName {
  readonly topic: string
  readonly partition: number
}

const COPY = '/v1/topics/{topic}/partitions/{partition}/copy'
const BLOCK_BYTES = 8 * 1024 * 1024
/** A smaller last block is written again with the new records, so that frequent backups do not pile up tiny files. */
const SHORT_BLOCK_BYTES = 1024 * 1024
/** Proxies often limit the size of a request. */
const REQUEST_BYTES = 1024 * 1024
const CATCH_UPS_MAX = 5

export function readBounds({ api }: ClusterClient, path: PartitionName): Promise<Schemas['CopyBounds']> {
  return dataOf(api.GET(`${COPY}/bounds`, { params: { path } }))
}

/** Saves one partition. */
export class PartitionSaver {
  readonly #job: BackupJob
  readonly #writer: BlockWriter
  readonly #path: PartitionName
  #blocks: RecordBlock[] = []
  #start = 0

  constructor(job: BackupJob, writer: BlockWriter, path: PartitionName) {
    this.#job = job
    this.#writer = writer
    this.#path = path
  }

  /** Saves at least the records within `bounds`. `before` is the partition in the last backup, with the blocks that are still there. */
  async save(bounds: Schemas['CopyBounds'], before: SavedPartition | undefined): Promise<SavedPartition> {
    const { cluster, reporter } = this.#job
    let { end, rewrite } = bounds
    this.#start = bounds.logStart
    await this.#saveUpTo(end, await this.#reusable(bounds, before))
    // Compaction may have removed a key's record before it was read, in favour of one beyond the end. The key would be missing.
    for (let count = 0; ; count++) {
      const now = await readBounds(cluster, this.#path)
      if (now.rewrite === rewrite || now.end <= end) break
      if (count === CATCH_UPS_MAX) {
        reporter.warn(
          `${this.#name} was compacted all the time, so keys that changed just now may be missing.`,
        )
        break
      }
      ;({ end, rewrite } = now)
      await this.#saveUpTo(end, [])
    }
    const lastSha256 = this.#blocks.length === 0 ? undefined : await this.#hashBefore(this.#next)
    return { start: this.#start, end: this.#next, blocks: this.#blocks, rewrite: bounds.rewrite, lastSha256 }
  }

  get #name(): string {
    return `${this.#path.topic}/${this.#path.partition}`
  }

  get #next(): number {
    return this.#blocks.at(-1)?.next ?? this.#start
  }

  async #reusable(bounds: Schemas['CopyBounds'], before: SavedPartition | undefined): Promise<RecordBlock[]> {
    if (before?.rewrite !== bounds.rewrite || before.end > bounds.end || before.end <= bounds.logStart)
      return []
    // After a recovery from a lost majority, the same offsets can hold other records.
    if ((await this.#hashBefore(before.end)) !== before.lastSha256) return []
    return before.blocks.filter(
      ({ next, plainBytes }) => next < before.end || next === bounds.end || plainBytes >= SHORT_BLOCK_BYTES,
    )
  }

  /** A block that begins with trimmed records is not reused, so the backup holds none of them. */
  async #saveUpTo(end: number, reusable: readonly RecordBlock[]): Promise<void> {
    let index = 0
    while (this.#next < end) {
      const from = this.#next
      while ((reusable[index]?.from ?? end) < from) index++
      const old = reusable[index]
      try {
        if (old?.from === from) this.#job.reporter.advance(old.next - from, old.count)
        this.#blocks.push(old?.from === from ? old : await this.#writeBlock(from, old?.from ?? end))
      } catch (error) {
        if (!isProblemWith(error, 'offset-trimmed')) throw error
        this.#start = Math.max(from + 1, Number(error.problem['logStart']))
        this.#blocks = []
        this.#job.reporter.warn(
          `${this.#name} was trimmed meanwhile, so its backup begins at offset ${this.#start}.`,
        )
      }
    }
  }

  async #writeBlock(from: number, until: number): Promise<RecordBlock> {
    const pages: Buffer[] = []
    let [next, size, count] = [from, 0, 0]
    while (next < until && size < BLOCK_BYTES) {
      const page = await this.#readPage(next, until)
      const recordCount = segmentsOf(page.bytes).reduce((sum, each) => sum + each.recordCount, 0)
      this.#job.reporter.advance(page.next - next, recordCount)
      pages.push(page.bytes)
      next = page.next
      size += page.bytes.length
      count += recordCount
    }
    return { from, next, ...(await this.#writer.write(Buffer.concat(pages.splice(0)), count)) }
  }

  async #readPage(from: number, until: number): Promise<{ bytes: Buffer; next: number }> {
    const params = { path: this.#path, query: { from, until } }
    const { data, response } = await this.#job.cluster.api.GET(COPY, { params, parseAs: 'arrayBuffer' })
    const next = Number(response.headers.get('copy-next'))
    if (next > from) return { bytes: Buffer.from(data!), next }
    throw new CommandError(EXIT.tryAgain, `${this.#name} ends at ${from}, not at ${until}.`, {
      hint: 'Take the backup again.',
    })
  }

  /** Undefined if that offset was trimmed. */
  async #hashBefore(end: number): Promise<string | undefined> {
    try {
      return sha256Of((await this.#readPage(end - 1, end)).bytes)
    } catch (error) {
      if (isProblemWith(error, 'offset-trimmed')) return undefined
      throw error
    }
  }
}

/**
 * Stores the records that the partition lacks, up to the first one that was appended at or after `until`.
 * Returns how many it has then. Errors: DamagedBackupError, before any record of that block is sent.
 */
export async function restorePartition(
  { cluster, store, reporter }: BackupJob,
  path: PartitionName,
  { start, blocks }: SavedPartition,
  until: string | undefined,
): Promise<number> {
  const post = (bytes: Uint8Array, query: object) => {
    const body = { body: '', bodySerializer: () => bytes, headers: { 'content-type': COPY_TYPE } }
    return dataOf(cluster.api.POST(COPY, { params: { path, query }, ...body }))
  }
  let { end } = await readBounds(cluster, path)
  if (end < start) end = (await post(new Uint8Array(), { start })).nextOffset
  let storedCount = 0
  for (const block of blocks) {
    if (block.next <= end) {
      storedCount += block.count
      reporter.advance(block.plainBytes, block.count)
      continue
    }
    for (const bytes of requestsOf(await readBlock(store, block))) {
      const { recordCount, isCut } = await post(bytes, given({ before: until }))
      storedCount += recordCount
      reporter.advance(bytes.length, recordCount)
      if (isCut) return storedCount
    }
  }
  return storedCount
}

/** Cuts a block between segments. */
function* requestsOf(block: Buffer): Generator<Buffer> {
  let [from, to, count] = [0, 0, 0]
  for (const { bytes } of segmentsOf(block)) {
    if (count === COPY_SEGMENTS_MAX || (count > 0 && to - from + bytes.length > REQUEST_BYTES)) {
      yield block.subarray(from, to)
      ;[from, count] = [to, 0]
    }
    to += bytes.length
    count++
  }
  yield block.subarray(from, to)
}
