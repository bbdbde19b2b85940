import { isUtf8 } from 'node:buffer'

import { SynodError } from '../../../base/errors.ts'
import { isCompacted } from '../../../base/topic-settings.ts'
import type { Topic } from '../../../base/topic.ts'
import type { RecordDraft } from '../../../services/log/port/record.ts'
import { BATCH_RECORDS_MAX, draftBytes } from '../../service/produce/record-limits.ts'
import { contextBytes, withContext, type ContextHeaders } from '../records/inherited-headers.ts'
import { isJson, isJsonContainer } from '../records/json-slices.ts'
import type { KeyPointer } from './key-pointer.ts'
import { splitBody, type LinesFormat } from './split-body.ts'

/** A batch ends with the line that brings it to this size. */
export const LINE_BATCH_BYTES = 1024 * 1024
const PIECE_HEADER = 'synod-piece'
const PIECE_HEADER_BYTES = `${PIECE_HEADER}99999/99999`.length
/** An oversized line is split across several records only if each record can hold at least this many bytes of it. */
const PIECE_BYTES_MIN = 256

/** How the lines of one request become records. */
export interface LineRules {
  readonly topic: Topic
  readonly format: LinesFormat
  readonly pointer: KeyPointer | undefined
  readonly context: ContextHeaders | undefined
  readonly maxRecordBytes: number
}

export interface LineBatch {
  readonly drafts: RecordDraft[]
  /** The size of the records, excluding inherited headers. */
  byteCount: number
  /** The number of oversized lines that were split into several records, the first of which is in this batch. */
  splitCount: number
}

/**
 * Cuts a body into batches. A retry gets the same batch boundaries, so the log can deduplicate each batch. Errors: 'record-too-large' and
 * 'key-required', both with the line number.
 */
export function* lineBatches(body: Buffer, rules: LineRules): Generator<LineBatch> {
  const { context, maxRecordBytes } = rules
  const ownBytesMax = maxRecordBytes - (context === undefined ? 0 : contextBytes(context))
  let batch = emptyBatch()
  let number = 0
  for (const line of splitBody(body, rules.format)) {
    const drafts = draftsOf(line, ++number, rules)
    for (const [index, draft] of drafts.entries()) {
      // Keep the records of a split line in one batch if possible, so that no other producer's records land between them.
      const isFull =
        index === 0
          ? batch.byteCount >= LINE_BATCH_BYTES || batch.drafts.length + drafts.length > BATCH_RECORDS_MAX
          : batch.drafts.length === BATCH_RECORDS_MAX
      if (isFull && batch.drafts.length > 0) {
        yield batch
        batch = emptyBatch()
      }
      const byteCount = draftBytes(draft)
      batch.drafts.push(byteCount <= ownBytesMax ? withContext(draft, context) : draft)
      batch.byteCount += byteCount
      if (index === 0 && drafts.length > 1) batch.splitCount++
    }
  }
  if (batch.drafts.length > 0) yield batch
}

function emptyBatch(): LineBatch {
  return { drafts: [], byteCount: 0, splitCount: 0 }
}

/** Converts a line to one record, or to several if it exceeds the record size limit. */
function draftsOf(
  line: Buffer,
  number: number,
  { topic, format, pointer, maxRecordBytes }: LineRules,
): RecordDraft[] {
  const key = pointer?.keyOf(line.subarray(0, maxRecordBytes))
  if (key === undefined && isCompacted(topic.config))
    throw new SynodError(
      'key-required',
      `Line ${number} has no key, but topic '${topic.name}' is compacted.`,
      {
        hint: 'Name a field that every line has, as in ?key=/id.',
        facts: { line: number },
      },
    )
  const bytesLeft = maxRecordBytes - Buffer.byteLength(key ?? '')
  if (line.length <= bytesLeft) return [draftOf(line, key, holdsJson(line, format))]
  // Compacted and key-indexed topics reject oversized lines. If one were split, its last part would become the key's latest value.
  const isTable = isCompacted(topic.config) || topic.config.keyIndex
  if (isTable || topic.config.schema !== null || maxRecordBytes < PIECE_BYTES_MIN + PIECE_HEADER_BYTES)
    throw new SynodError('record-too-large', `Line ${number} has ${line.length} bytes.`, {
      hint: `A record of this topic has at most ${maxRecordBytes} bytes, and this topic takes no pieces of lines. Shorten the line, or raise maxRecordBytes with PATCH.`,
      facts: { line: number, maxRecordBytes },
    })
  // When a line is split into several records, omit its key if that is long. Each record would repeat the key, so far more bytes would be
  // stored than the rate limit has counted.
  const fitsKey = bytesLeft >= Math.max(PIECE_BYTES_MIN + PIECE_HEADER_BYTES, maxRecordBytes / 2)
  const pieces = piecesOf(line, (fitsKey ? bytesLeft : maxRecordBytes) - PIECE_HEADER_BYTES)
  return pieces.map((piece, index) => ({
    ...draftOf(piece, fitsKey ? key : undefined, false),
    headers: [[PIECE_HEADER, `${index + 1}/${pieces.length}`]],
  }))
}

/** Whether to store the line as JSON. Without a content type, only objects and arrays count; `12` and `true` are text. */
function holdsJson(line: Buffer, format: LinesFormat): boolean {
  return format === 'unnamed' ? isJsonContainer(line) : format !== 'text' && isJson(line)
}

function draftOf(value: Buffer, key: string | undefined, isJsonValue: boolean): RecordDraft {
  const form = isJsonValue ? 'json' : isUtf8(value) ? 'text' : 'bytes'
  return { form, key, value, contentType: undefined, timestampMs: undefined, headers: [] }
}

/** Cuts at UTF-8 character boundaries, so that each piece of a valid text is valid too. */
function piecesOf(line: Buffer, bytesMax: number): Buffer[] {
  const pieces: Buffer[] = []
  for (let start = 0, end; start < line.length; start = end) {
    end = Math.min(start + bytesMax, line.length)
    for (let back = 0; back < 3 && ((line[end] ?? 0) & 0xc0) === 0x80; back++) end--
    pieces.push(line.subarray(start, end))
  }
  return pieces
}
