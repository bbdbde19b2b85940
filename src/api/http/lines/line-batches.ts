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
/** A line is not split if a record has fewer than this many bytes left for its value. */
const PIECE_BYTES_MIN = 256

/** How the lines of one request become records. */
export interface LineRules {
  readonly topic: Topic
  readonly format: LinesFormat
  readonly pointer: KeyPointer | undefined
  readonly context: ContextHeaders | undefined
  readonly recordBytesMax: number
}

export interface LineBatch {
  readonly drafts: RecordDraft[]
  /** The size of the records, excluding inherited headers. */
  byteCount: number
  /** The lines that were split, and begin in this batch. */
  splitCount: number
}

/**
 * Cuts a body into batches. Their boundaries depend on nothing that a retry may change, so the log recognizes each one again.
 * Errors: 'record-too-large', 'key-required', both with `line`.
 */
export function* lineBatches(body: Buffer, rules: LineRules): Generator<LineBatch> {
  const { context, recordBytesMax } = rules
  const roomForOwn = recordBytesMax - (context === undefined ? 0 : contextBytes(context))
  let batch = emptyBatch()
  let number = 0
  for (const line of splitBody(body, rules.format)) {
    const drafts = draftsOf(line, ++number, rules)
    for (const [index, draft] of drafts.entries()) {
      // The pieces of a line share a batch if they can, so that no other producer gets between them.
      const isFull =
        index === 0
          ? batch.byteCount >= LINE_BATCH_BYTES || batch.drafts.length + drafts.length > BATCH_RECORDS_MAX
          : batch.drafts.length === BATCH_RECORDS_MAX
      if (isFull && batch.drafts.length > 0) {
        yield batch
        batch = emptyBatch()
      }
      const byteCount = draftBytes(draft)
      batch.drafts.push(byteCount <= roomForOwn ? withContext(draft, context) : draft)
      batch.byteCount += byteCount
      if (index === 0 && drafts.length > 1) batch.splitCount++
    }
  }
  if (batch.drafts.length > 0) yield batch
}

function emptyBatch(): LineBatch {
  return { drafts: [], byteCount: 0, splitCount: 0 }
}

/** One record, or the pieces of a line that is too long for one. */
function draftsOf(
  line: Buffer,
  number: number,
  { topic, format, pointer, recordBytesMax }: LineRules,
): RecordDraft[] {
  const key = pointer?.keyOf(line.subarray(0, recordBytesMax))
  if (key === undefined && isCompacted(topic.config))
    throw new SynodError(
      'key-required',
      `Line ${number} has no key, but topic '${topic.name}' is compacted.`,
      {
        hint: 'Name a field that every line has, as in ?key=/id.',
        facts: { line: number },
      },
    )
  const room = recordBytesMax - Buffer.byteLength(key ?? '')
  if (line.length <= room) return [draftOf(line, key, holdsJson(line, format))]
  // If a line were split, its last piece would become the latest value of the key.
  const isTable = isCompacted(topic.config) || topic.config.keyIndex
  if (isTable || recordBytesMax < PIECE_BYTES_MIN + PIECE_HEADER_BYTES)
    throw new SynodError('record-too-large', `Line ${number} has ${line.length} bytes.`, {
      hint: `A record of this topic has at most ${recordBytesMax} bytes, and this topic takes no pieces of lines. Shorten the line, or raise recordBytesMax with PATCH.`,
      facts: { line: number, recordBytesMax },
    })
  // Each piece repeats the key, so a long key would multiply the bytes that the caller has paid for.
  const fitsKey = room >= Math.max(PIECE_BYTES_MIN + PIECE_HEADER_BYTES, recordBytesMax / 2)
  const pieces = piecesOf(line, (fitsKey ? room : recordBytesMax) - PIECE_HEADER_BYTES)
  return pieces.map((piece, index) => ({
    ...draftOf(piece, fitsKey ? key : undefined, false),
    headers: [[PIECE_HEADER, `${index + 1}/${pieces.length}`]],
  }))
}

/** Without a content type, `12` and `true` are text, as in a request for a single record. */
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
