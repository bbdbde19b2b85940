// The files of a backup. DESIGN.md shows their layout.
import { createHash, randomBytes } from 'node:crypto'
import { promisify } from 'node:util'
import { gunzip, gzip } from 'node:zlib'
import type { Schemas } from 'synod-client/internal/tools-api'
import { groupBy } from '../../base/collections.ts'
import { jsonFieldsOf } from '../../base/json.ts'
import type { ObjectStore } from '../../base/object-store/store.ts'
import type { BlockBuilder } from '../../services/log/blocks/block.ts'
import { CommandError, EXIT } from '../process/errors.ts'

/** A compressed file that never changes. Several backups may share it. */
export interface Block {
  readonly file: string
  /** The size and the hash of the file. */
  readonly bytes: number
  readonly sha256: string
  /** The size of its JSON, or of the segments that it was made from. */
  readonly plainBytes: number
  /** The number of records, or of list items, in the block. */
  readonly count: number
}

/** A Parquet file with one partition's records, from offset `from` up to but excluding `next`. */
export interface RecordBlock extends Block {
  readonly from: number
  readonly next: number
  /** The size of Parquet's footer, at the end of the file. */
  readonly footerBytes: number
  /** The latest append time of its records, in epoch milliseconds. 0 if it has none. */
  readonly latestMs: number
  /** A JSON file that says which transaction wrote which offsets of this block. Undefined if no transaction wrote any. */
  readonly spans?: Block | undefined
  /** The block lacks the records of a transaction that was still open, so no later backup may reuse it. */
  readonly isPartial?: true | undefined
  /** Set if the block is only a range of a file in an archive. `sha256` is then that of the footer, and `bytes` the size of the range. */
  readonly archivedFileBytes?: number
}

export interface SavedPartition {
  /** The blocks cover the offsets from `start` up to `end`. In a frequent backup, the first one may also have trimmed records. */
  readonly start: number
  readonly end: number
  readonly blocks: readonly RecordBlock[]
  /** The log's version, raised by compaction and erasure. The next backup reuses these files only if it and `history` still match. */
  readonly rewrite: number
  readonly history?: string | undefined
  /** Takes the place of `history` for the older records, once the log has freed that entry and keeps them in its archive. */
  readonly archived?: Schemas['CopyBounds']['archived']
  /** Records below this offset were copied by compaction, an erasure, a restore or the archive, and no longer name their transactions. */
  readonly copiedBelow: number
  /** When a backup found that the log no longer continues what the previous backup saved. Older backups hold a diverged history. */
  readonly forkedAt?: string | undefined
}

export const LIST_NAMES = ['groups', 'schedules', 'webhooks'] as const
export type ListName = (typeof LIST_NAMES)[number]

export interface SavedTopic extends Pick<Schemas['TopicSummary'], 'name' | 'id' | 'terms' | 'config'> {
  /**
   * The id of the first backup since which the topic has only grown and been trimmed. Backups of one lineage have the same record at each
   * offset, apart from their gaps for open transactions.
   */
  readonly lineage: string
  /** Undefined if the topic had the cluster's default. */
  readonly replicationFactor: number | undefined
  readonly partitions: readonly SavedPartition[]
  /** The files with the topic's groups, schedules and webhooks. Each file is one page of a list, as a JSON array. */
  readonly lists: Readonly<Record<ListName, readonly Block[]>>
  /** The dead-letter topics of this topic's groups. */
  readonly deadLetterTopics: readonly string[]
  /** Set if the topic is derived from the files of an archive. `error` says why those cannot be restored. */
  readonly fromArchive?: { readonly error?: CommandError }
}

export interface SavedAccess {
  readonly keys: readonly Schemas['ApiKeyCopy'][]
  readonly issuers: readonly Omit<Schemas['Issuer'], 'keyStatus'>[]
}

/** A topic that the backup should have, but could not save. */
export interface OmittedTopic {
  readonly name: string
  /** Why the topic could not be saved, in one sentence. */
  readonly reason: string
}

export interface Manifest extends SavedAccess {
  readonly id: string
  /** When the backup began. It has every record that was readable then. */
  readonly createdAt: string
  readonly cluster: { readonly id: string; readonly name: string }
  /** The patterns of `--topics`. Undefined for a backup of the whole cluster. */
  readonly selection: readonly string[] | undefined
  readonly topics: readonly SavedTopic[]
  /** Undefined if the backup is complete. */
  readonly omitted?: readonly OmittedTopic[] | undefined
  /** The options of a backup that was taken with `--every`. `--keep` counts the backups of each interval separately. */
  readonly repeated?: { readonly everyMs: number; readonly keep: number } | undefined
}

const FORMAT = 1
const ID = String.raw`\d{4}-\d\d-\d\d-\d{6}-[\da-f]{6}`
const MANIFEST_FILE = new RegExp(String.raw`^backups/(${ID})\.json$`)
/** Matches the names of block files, including the temporary files that a crash leaves in a folder. */
export const BLOCK_FILE = new RegExp(String.raw`^blocks/${ID}/\d+\.(?:parquet|gz)(?:\.new)?$`)
export const MARK_FILE = new RegExp(`^running/${ID}$`)
export const PLAIN_BYTES_MAX = 64 * 1024 * 1024

/** A file of a backup is missing, or is not what was written. */
export class DamagedBackupError extends CommandError {
  constructor(
    file: string,
    what: string,
    hint = 'The backup is damaged. `synod backup verify --all` shows which backups and topics are intact.',
  ) {
    super(EXIT.dataFolder, `${file} ${what}.`, { hint })
  }
}

/** Returns an id such as 2026-01-31-020000-3f9c1a, in UTC. */
export function newBackupId(createdAt: string): string {
  return `${createdAt.slice(0, 19).replace('T', '-').replaceAll(':', '')}-${randomBytes(3).toString('hex')}`
}

export function manifestFile(id: string): string {
  return `backups/${id}.json`
}

export async function backupIds(store: ObjectStore): Promise<string[]> {
  return (await store.list('backups')).flatMap(({ name }) => MANIFEST_FILE.exec(name)?.[1] ?? []).toSorted()
}

export function sha256Of(content: string | Uint8Array): string {
  return createHash('sha256').update(content).digest('hex')
}

export function writeManifest(store: ObjectStore, backup: Manifest): Promise<void> {
  const file = { sha256: sha256Of(JSON.stringify([FORMAT, backup])), format: FORMAT, backup }
  return store.put(manifestFile(backup.id), Buffer.from(`${JSON.stringify(file)}\n`))
}

/** Returns undefined if the backup was deleted. Errors: DamagedBackupError. */
export async function readManifest(store: ObjectStore, id: string): Promise<Manifest | undefined> {
  const name = manifestFile(id)
  const bytes = await store.get(name)
  if (bytes === undefined) return undefined
  const file: { sha256?: string; format?: number; backup?: Manifest } = jsonFieldsOf(bytes.toString())
  const { sha256, format, backup } = file
  if (sha256 !== sha256Of(JSON.stringify([format, backup])) || backup?.id !== id)
    throw new DamagedBackupError(name, 'does not match its checksum')
  if (format !== FORMAT)
    throw new CommandError(EXIT.usage, `${name} was written by a newer version of Synod. Use that version.`)
  await checkShape(name, 'manifest', backup)
  if (!backup.topics.flatMap(blocksOf).every((block) => BLOCK_FILE.test(block.file)))
    throw new DamagedBackupError(name, 'names a file that is not a block')
  return backup
}

/** The part of an id that tells the time. Ids sort by time only to the second. */
export function secondOf(id: string): string {
  return id.slice(0, -6)
}

/** Reads the backups of a target, as far back as the caller goes. A damaged one has no `manifest`. */
export async function* newestFirst(
  store: ObjectStore,
): AsyncGenerator<{ readonly id: string; readonly manifest?: Manifest }> {
  for (const ids of groupBy((await backupIds(store)).toReversed(), secondOf).values()) {
    const intact: Manifest[] = []
    for (const id of ids) {
      const manifest = await readManifest(store, id).catch((error: unknown) => unlessDamaged(error) ?? null)
      if (manifest === null) yield { id }
      else if (manifest !== undefined) intact.push(manifest)
    }
    for (const manifest of intact.toSorted((a, b) => Date.parse(b.createdAt) - Date.parse(a.createdAt)))
      yield { id: manifest.id, manifest }
  }
}

/** For `catch`: ignores a DamagedBackupError. */
export function unlessDamaged(error: unknown): undefined {
  if (!(error instanceof DamagedBackupError)) throw error
}

/** Validates the parsed content of a backup file against its schema. Throws DamagedBackupError if it does not match. */
export async function checkShape(
  file: string,
  kind: 'manifest' | 'label' | 'spans' | ListName,
  content: unknown,
): Promise<void> {
  // Import the schemas lazily: they need a large library, which would slow down the start of all other commands.
  const problem = (await import('./schemas.ts')).shapeProblem(kind, content)
  if (problem !== undefined) throw new DamagedBackupError(file, problem)
}

export function blocksOf({ partitions, lists }: SavedTopic): Block[] {
  return [...partitions.flatMap(({ blocks }) => blocks.flatMap(withSpans)), ...Object.values(lists).flat()]
}

/** How many records a block has from `start` on. If it has both gaps and trimmed records, this is an upper bound. */
export function countFrom({ count, next }: RecordBlock, start: number): number {
  return Math.min(count, next - start)
}

export function withSpans(block: RecordBlock): Block[] {
  return block.spans === undefined ? [block] : [block, block.spans]
}

export function totalOf<Field extends string>(rows: readonly Record<Field, number>[], field: Field): number {
  return rows.reduce((sum, row) => sum + row[field], 0)
}

/** Returns a test of whether a block is in the store now, with the right size. It reads no block. */
export async function storedBlocks(store: ObjectStore): Promise<(block: Block) => boolean> {
  const sizes = new Map((await store.list('blocks')).map(({ name, bytes }) => [name, bytes]))
  return ({ file, bytes }) => sizes.get(file) === bytes
}

/** Writes the new blocks of one backup. */
export class BlockWriter {
  writtenBytes = 0
  readonly #store: ObjectStore
  readonly #id: string
  #count = 0

  constructor(store: ObjectStore, id: string) {
    this.#store = store
    this.#id = id
  }

  /** Writes a list of `count` items, which `plain` has as JSON. */
  async write(plain: Uint8Array, count: number): Promise<Block> {
    // Higher levels are several times slower, for files that are a little smaller.
    const packed = await promisify(gzip)(plain, { level: 1, chunkSize: 1024 * 1024 })
    return { ...(await this.#put('gz', packed)), plainBytes: plain.length, count }
  }

  async writeRecords(builder: BlockBuilder): Promise<RecordBlock> {
    const { file, facts } = await builder.finish()
    const { from, next, plainBytes, footerBytes, recordCount: count, lastMs: latestMs } = facts
    return { from, next, latestMs, ...(await this.#put('parquet', file)), footerBytes, plainBytes, count }
  }

  async #put(
    ending: string,
    content: Buffer<ArrayBuffer>,
  ): Promise<Pick<Block, 'file' | 'bytes' | 'sha256'>> {
    const file = `blocks/${this.#id}/${++this.#count}.${ending}`
    await this.#store.put(file, content)
    this.writtenBytes += content.length
    return { file, bytes: content.length, sha256: sha256Of(content) }
  }
}

/** The bytes of a block's file. Errors: DamagedBackupError. */
export async function readBlockFile(store: ObjectStore, { file, sha256 }: Block): Promise<Buffer> {
  const bytes = await store.get(file)
  if (bytes === undefined) throw new DamagedBackupError(file, 'is missing')
  if (sha256Of(bytes) !== sha256) throw new DamagedBackupError(file, 'does not match its checksum')
  return bytes
}

/** The JSON in the block of a list. Errors: DamagedBackupError. */
export async function readBlock(store: ObjectStore, block: Block): Promise<Buffer> {
  const { file, plainBytes } = block
  const packed = await readBlockFile(store, block)
  const plain = await promisify(gunzip)(packed, {
    maxOutputLength: PLAIN_BYTES_MAX,
    chunkSize: 1024 * 1024,
  }).catch(() => {
    throw new DamagedBackupError(file, 'cannot be decompressed')
  })
  if (plain.length !== plainBytes)
    throw new DamagedBackupError(file, 'does not have the size that its manifest gives')
  return plain
}
