import { fastCrc32 } from '../../../base/codec/native-crc.ts'
import { asBuffer, writeU32 } from '../../../base/codec/bytes.ts'
import { ENTRY_KIND, type Entry } from '../../../consensus/paxos/state.ts'
import { unknownFeature } from '../../../base/feature-level.ts'
import { decideKey, type KeyState } from './idempotency-keys.ts'
import {
  APPEND,
  decideKafkaProducer,
  decideProducer,
  PRODUCERS_MAX,
  type Decision,
  type ProducerState,
} from './producers.ts'
import { readSummary, type BatchSummary } from './packed-batch.ts'
import { eachRecord, hasUnknownFlag, PACKED, peekBatch, type BatchHeader } from './record-batch.ts'
import {
  checkRecordEncoding,
  hasHeaders,
  recordWithoutInherited,
  MalformedBatchError,
} from './record-codec.ts'

/** The parts of a batch that the state machine needs. */
export type OfferedBatch = BatchHeader & BatchSummary

/** Throws `MalformedBatchError` if any part of the body cannot be decoded. It does not look into the payload of a packed batch. */
export function readOffered(body: Uint8Array): OfferedBatch {
  const bytes = asBuffer(body)
  const header = peekBatch(bytes)
  return bytes[0] === PACKED ? offered(header, readSummary(bytes, header)) : summaryOf(bytes, header)
}

/** Checks each record of a batch that is not packed, and adds their summary to the header. Throws `MalformedBatchError`. */
export function summaryOf(bytes: Buffer, header: BatchHeader): OfferedBatch {
  let highestMs: number | undefined
  let hasUntimed = false
  eachRecord(bytes, header, (start, end) => {
    const timestampMs = checkRecordEncoding(bytes, start, end)
    if (timestampMs === undefined) hasUntimed = true
    else if (highestMs === undefined || timestampMs > highestMs) highestMs = timestampMs
  })
  const { idempotency } = header
  const isCompared =
    idempotency !== undefined && !(idempotency.kind === 'producer' && idempotency.isKafka === true)
  const checksum = isCompared ? contentChecksum(bytes, header) : 0
  return offered(header, { openedBytes: bytes.length, checksum, highestMs, hasUntimed })
}

/** Names each field, because V8 gives every result of a spread with added fields a new shape, which slows down all its readers. */
function offered(
  header: BatchHeader,
  { openedBytes, checksum, highestMs, hasUntimed }: BatchSummary,
): OfferedBatch {
  const { appendedAtMs, recordCount, idempotency, expectedOffset, transaction, contentStart } = header
  return {
    appendedAtMs,
    recordCount,
    idempotency,
    expectedOffset,
    transaction,
    contentStart,
    openedBytes,
    checksum,
    highestMs,
    hasUntimed,
  }
}

/**
 * The crc32 of the record lengths and records. It must be equal for all retries (docs/explanation/protocol-leaders.md#deduplication), so it
 * ignores the case of header names, because proxies change it. It also ignores inherited
 * headers, because tracing gives each attempt its own.
 */
export function contentChecksum(body: Uint8Array, header: BatchHeader): number {
  const bytes = asBuffer(body)
  let folded: Buffer | undefined
  const foldName = (start: number, end: number): void => {
    for (let at = start; at < end; at++) {
      const byte = bytes[at]!
      if (byte >= 0x41 && byte <= 0x5a) (folded ??= Buffer.from(bytes))[at] = byte | 0x20
    }
  }
  let stripped: (Buffer | undefined)[] | undefined
  eachRecord(bytes, header, (start, end, index) => {
    if (!hasHeaders(bytes, start)) return
    checkRecordEncoding(bytes, start, end, foldName)
    const record = recordWithoutInherited(folded ?? bytes, start, end)
    if (record !== undefined) (stripped ??= [])[index] = record
  })
  const content = folded ?? bytes
  return fastCrc32(stripped ? contentWith(stripped, content, header) : content.subarray(header.contentStart))
}

/** The record lengths and records of a batch, with some of the records replaced. */
function contentWith(
  replacements: readonly (Buffer | undefined)[],
  bytes: Buffer,
  header: BatchHeader,
): Buffer {
  const lengths = Buffer.allocUnsafe(4 * header.recordCount)
  const parts: Buffer[] = [lengths]
  eachRecord(bytes, header, (start, end, index) => {
    const record = replacements[index] ?? bytes.subarray(start, end)
    writeU32(lengths, record.length, 4 * index)
    parts.push(record)
  })
  return Buffer.concat(parts)
}

/** The batch of a DATA entry. A malformed batch yields undefined, identically on every replica. */
export function batchOf(entry: Entry): OfferedBatch | undefined {
  if (entry.kind !== ENTRY_KIND.DATA) return undefined
  // Fail on a batch in a newer format. Newer brokers assign it offsets, so skipping it here would shift all later offsets.
  if (hasUnknownFlag(entry.body))
    throw unknownFeature(`batch flags ${entry.body[1]} of version ${entry.body[0]}`)
  try {
    const batch = readOffered(entry.body)
    return batch.recordCount === entry.recordCount ? batch : undefined
  } catch (error) {
    if (error instanceof MalformedBatchError) return undefined
    throw error
  }
}

/** The applied state before the batch. */
export interface DuplicateView {
  producer(id: string): ProducerState | undefined
  /** The number of producers remembered for duplicate detection. While it is below the limit, none has been evicted. */
  readonly producerCount: number
  /** The state of an idempotency key, as seen by a batch appended at `atMs`. */
  key(key: string, atMs: number): KeyState | undefined
  /** The offset that the next record gets. */
  readonly nextOffset: number
}

export type DuplicateVerdict = Decision | { readonly kind: 'offset-mismatch'; readonly highWatermark: number }

/** Decides whether the batch is already stored (docs/explanation/protocol-leaders.md#deduplication). A pure function. */
export function decide(view: DuplicateView, batch: OfferedBatch, atMs: number): Decision {
  const { idempotency, recordCount, checksum } = batch
  if (idempotency === undefined) return APPEND
  if (idempotency.kind === 'producer') {
    const { epoch, seq, gaps, isKafka } = idempotency
    const [state, claim] = [
      view.producer(idempotency.id),
      { epoch, seq, gaps, isKafka, recordCount, checksum },
    ]
    return isKafka === true
      ? decideKafkaProducer(
          state,
          claim,
          idempotency.mayResume === true || view.producerCount >= PRODUCERS_MAX,
        )
      : decideProducer(state, claim)
  }
  return decideKey(view.key(idempotency.key, atMs), {
    fingerprint: idempotency.fingerprint,
    recordCount,
    checksum,
  })
}

/**
 * For a batch that may not be appended (say, the partition is full), finds out whether an earlier attempt stored it. Returns 'duplicate' if
 * so. Returns 'out-of-order' with the next sequence number if the batch overlaps stored records, as when a client resumes an upload with
 * other batch boundaries. Returns 'other-records' if the same request was stored, but split or partitioned differently.
 */
export function earlierAttempt(view: DuplicateView, batch: OfferedBatch, atMs: number) {
  const { idempotency } = batch
  const decision = decide(view, batch, atMs)
  if (decision.kind === 'duplicate') return decision
  if (idempotency?.kind === 'producer')
    return decision.kind === 'out-of-order' && decision.expectedSeq > idempotency.seq ? decision : undefined
  const isKnown = idempotency !== undefined && view.key(idempotency.key, atMs) !== undefined
  return isKnown && decision.kind === 'append' ? 'other-records' : undefined
}

/** Checks for a duplicate before the expected offset, so that retrying a successful conditional append succeeds. */
export function decideAppend(view: DuplicateView, batch: OfferedBatch, atMs: number): DuplicateVerdict {
  const decision = decide(view, batch, atMs)
  if (decision.kind !== 'append' || batch.expectedOffset === undefined) return decision
  return batch.expectedOffset === view.nextOffset
    ? decision
    : { kind: 'offset-mismatch', highWatermark: view.nextOffset }
}
