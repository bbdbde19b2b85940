// A block is a Parquet file with the records of one range of offsets (DESIGN.md). Nothing here parses bytes that it has not verified.
import { hash } from 'node:crypto'
import { crc32 } from 'node:zlib'
import { asBuffer } from '../../../base/codec/bytes.ts'
import type { ByteRange } from '../../../base/object-store/store.ts'
import type { BlockExtent, BlockFacts } from '../port/archive.ts'
import { segmentsOf, type Segment } from '../port/copy.ts'

/** A row group ends with the segment that reaches this size. A reader loads and decodes a whole row group. The simulator lowers it. */
export const ROW_GROUP = { bytes: 1024 * 1024 }

/** The row groups of a block cover its range without holes, unless it has no records and so no row group. */
export interface RowGroup extends BlockExtent, ByteRange {
  /** The CRC-32 of its bytes in the file. */
  readonly checksum: number
  /** Where Parquet has put its columns. Only the codec reads this. */
  readonly layout: unknown
}

/** Enough for a thousand row groups. */
export const FOOTER_BYTES_MAX = 1024 * 1024

/** The footer of a block that describes itself, for a reader that has no hash of it. */
export interface LabelledFooter {
  readonly groups: RowGroup[]
  readonly label: string
}

/** Converts between segments and the parts of a Parquet file. No call depends on an earlier one, so many blocks can share a thread. */
export interface BlockCodec {
  /**
   * Encodes consecutive segments with at least one record as the row group at `position` of its file. It decodes the result again, and
   * rejects unless that gives the same records. `group.checksum` is computed before this check.
   */
  encodeGroup(segments: Uint8Array, position: number): Promise<{ group: RowGroup; bytes: Uint8Array }>
  /** Encodes all that follows the last row group, and checks that it decodes to the same list. */
  encodeFooter(groups: readonly RowGroup[], label?: string): Promise<Uint8Array>
  /** Errors: `DamagedBlockError`. */
  decodeFooter(footer: Uint8Array): Promise<RowGroup[]>
  /** Verifies the footer by its own checksum. Errors: `DamagedBlockError`, also if it has no label. */
  decodeLabelledFooter(footer: Uint8Array): Promise<LabelledFooter>
  /** Returns segments that cover the row group's range. Errors: `DamagedBlockError`. */
  decodeGroup(bytes: Uint8Array, group: RowGroup): Promise<Uint8Array>
}

/** A block is not what was written. The message follows the file's name: 'does not match its checksum'. */
export class DamagedBlockError extends Error {
  override readonly name = 'DamagedBlockError'
}

export const PARQUET_MAGIC = Buffer.from('PAR1')

/** Builds one block from the consecutive segments of a partition. The codec encodes one row group while the caller reads the next. */
export class BlockBuilder {
  /** The offset at which the next segment must begin. */
  next: number
  plainBytes = 0
  /** The size of the file so far, without those two row groups. */
  bytes = PARQUET_MAGIC.length
  readonly #codec: BlockCodec
  readonly #from: number
  readonly #parts: Uint8Array[] = [PARQUET_MAGIC]
  readonly #groups: RowGroup[] = []
  #waiting: Segment[] = []
  #waitingBytes = 0
  #encoding: ReturnType<BlockCodec['encodeGroup']> | undefined

  constructor(codec: BlockCodec, from: number) {
    this.#codec = codec
    this.#from = this.next = from
  }

  async add(segments: readonly Segment[]): Promise<void> {
    for (const segment of segments) {
      // A gap stays with the records before it, so that no row group is empty.
      if (segment.recordCount > 0 && this.#waitingBytes >= ROW_GROUP.bytes) await this.#endGroup()
      this.#waiting.push(segment)
      if (segment.recordCount > 0) this.#waitingBytes += segment.bytes.length
      this.plainBytes += segment.bytes.length
      this.next = segment.next
    }
  }

  async finish(label?: string): Promise<{ readonly file: Buffer<ArrayBuffer>; readonly facts: BlockFacts }> {
    if (this.#waitingBytes > 0) await this.#endGroup()
    await this.#takeEncoded()
    const groups = this.#groups
    const footer = await this.#codec.encodeFooter(groups, label)
    const file = Buffer.concat([...this.#parts.splice(0), footer])
    const facts = {
      from: this.#from,
      next: this.next,
      recordCount: groups.reduce((sum, { recordCount }) => sum + recordCount, 0),
      plainBytes: this.plainBytes,
      firstMs: groups[0]?.firstMs ?? 0,
      lastMs: Math.max(0, ...groups.map(({ lastMs }) => lastMs)),
      bytes: file.length,
      footerBytes: footer.length,
      footerHash: hash('sha256', footer),
    }
    return { file, facts }
  }

  async #endGroup(): Promise<void> {
    await this.#takeEncoded()
    const segments = Buffer.concat(this.#waiting.map(({ bytes }) => bytes))
    this.#waiting = []
    this.#waitingBytes = 0
    this.#encoding = this.#codec.encodeGroup(segments, this.bytes)
    // The next call gets the error, unless the caller gives the block up.
    this.#encoding.catch(() => {})
  }

  async #takeEncoded(): Promise<void> {
    if (this.#encoding === undefined) return
    const { group, bytes } = await this.#encoding
    this.#encoding = undefined
    this.#groups.push(group)
    this.#parts.push(bytes)
    this.bytes += bytes.length
  }
}

export function footerRange({ bytes, footerBytes }: Pick<BlockFacts, 'bytes' | 'footerBytes'>): ByteRange {
  return { position: bytes - footerBytes, bytes: footerBytes }
}

/** Verifies and decodes the bytes in a block's `footerRange`. Errors: `DamagedBlockError`. */
export async function readFooter(
  codec: BlockCodec,
  footer: Uint8Array,
  { footerHash }: Pick<BlockFacts, 'footerHash'>,
): Promise<RowGroup[]> {
  if (hash('sha256', footer) !== footerHash) throw mismatch()
  return codec.decodeFooter(footer)
}

/** Throws `DamagedBlockError` unless these are the row group's bytes. */
export function verifyRowGroup(bytes: Uint8Array, group: RowGroup): void {
  if (bytes.length !== group.bytes || crc32(bytes) !== group.checksum) throw mismatch()
}

/** Verifies and decodes the bytes of a row group. Errors: `DamagedBlockError`. */
export async function readRowGroup(
  codec: BlockCodec,
  bytes: Uint8Array,
  group: RowGroup,
): Promise<Segment[]> {
  verifyRowGroup(bytes, group)
  const decoded = await codec.decodeGroup(bytes, group)
  return segmentsOf(asBuffer(decoded))
}

function mismatch(): DamagedBlockError {
  return new DamagedBlockError('does not match its checksum')
}
