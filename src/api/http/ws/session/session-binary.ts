import { isUtf8 } from 'node:buffer'
import { asBuffer } from '../../../../base/codec/bytes.ts'
import { SynodError } from '../../../../base/errors.ts'
import type { RecordForm } from '../../../../services/log/port/record.ts'
import { cachedEncoding } from '../../records/encoded-batch.ts'
import type { PlacedDraft } from '../../../service/produce/plan.ts'
import { fieldError, inFormOfType, parseRecordList, placedDrafts } from '../../records/batch-body.ts'
import { isJson } from '../../records/json-slices.ts'
import { recordHeadJson } from '../../records/record-json.ts'
import { recordsOf, type Chunk } from '../../../service/read/follower.ts'
import { headerLength, writeHeader } from '../socket/frame.ts'
import type { RecordsHead, SessionCodec } from './session-codec.ts'
import type { ClientFrameOf } from './session-frames.ts'
import { groupRecordsJson, producedJson, readFrame, recordsJson } from './codecs.ts'

const LENGTH_BYTES = 4
/** Messages up to this size are copied into one buffer, which is cheaper than one write per value. */
const COPIED_BYTES_MAX = 64 * 1024
const FORMS: readonly unknown[] = ['json', 'text', 'bytes'] satisfies RecordForm[]

/**
 * `synod.v1.bin`: a frame is one binary message with the header's length (u32, big-endian), the header, and the raw
 * values. The header is the frame's JSON, with `form` and `size` instead of each value.
 */
export const BINARY_CODEC: SessionCodec = {
  read(data, isBinary) {
    if (!isBinary)
      throw new SynodError('unsupported-media-type', 'This binary session received a text message.', {
        hint: 'Open the session with the subprotocol synod.v1.json.',
      })
    const { header, values } = split(data)
    const frame = readFrame(header)
    if (frame.type !== 'produce' && values.length > 0)
      throw invalid('', `${values.length} bytes follow the header of '${frame.type}', which has no values.`)
    return frame
  },
  recordsOf: draftsWithValues,
  frame: (frame) => Buffer.concat(message([Buffer.from(JSON.stringify(frame))], [])),
  produced: (id, results) => Buffer.concat(message([Buffer.from(producedJson(id, results))], [])),
  records: recordsMessage,
  groupRecords: (records, head) =>
    message(
      [Buffer.from(groupRecordsJson(records, head, recordHeadJson))],
      records.map(({ record }) => asBuffer(record.value)),
    ),
}

/** Most clients use the same subscription ids, so clients at the same position can share a message. */
function recordsMessage(chunk: Chunk, head: RecordsHead): readonly Buffer[] {
  const { sid, epoch, cursor } = head
  return cachedEncoding(chunk, 'binaryFrame', `${epoch} ${cursor} ${sid}`, () => {
    const values = recordsOf(chunk).map(({ value }) => asBuffer(value))
    return message(recordsJson(chunk, head, 'heads'), values)
  })
}

function message(header: readonly Buffer[], values: readonly Buffer[]): readonly Buffer[] {
  const headerBytes = byteCountOf(header)
  const length = LENGTH_BYTES + headerBytes + byteCountOf(values)
  const before = Buffer.allocUnsafe(headerLength(length) + LENGTH_BYTES)
  before.writeUInt32BE(headerBytes, writeHeader(before, 0, 'binary', length))
  const pieces = [before, ...header, ...values]
  return length <= COPIED_BYTES_MAX ? [Buffer.concat(pieces)] : pieces
}

function byteCountOf(pieces: readonly Buffer[]): number {
  return pieces.reduce((sum, piece) => sum + piece.length, 0)
}

function split(data: Buffer): { readonly header: Buffer; readonly values: Buffer } {
  const headerBytes = data.length < LENGTH_BYTES ? undefined : data.readUInt32BE(0)
  if (headerBytes === undefined || headerBytes > data.length - LENGTH_BYTES)
    throw invalid('', 'The message is shorter than its header says.')
  const end = LENGTH_BYTES + headerBytes
  return { header: data.subarray(LENGTH_BYTES, end), values: data.subarray(end) }
}

/** Errors: those of `parseBatch` for the header; 'invalid-field' if the values do not match the header. */
function draftsWithValues(data: Buffer, { records }: ClientFrameOf<'produce'>): PlacedDraft[] {
  const { values } = split(data)
  const { list, sourceOf } = parseRecordList(records)
  const shapes = list.map(shapeOf)
  const placed = placedDrafts(
    shapes.map(({ rest }) => rest),
    sourceOf,
  )
  let at = 0
  const drafts = placed.map(({ draft, partition }, index): PlacedDraft => {
    const { form, size } = shapes[index] ?? {}
    if (size === undefined && form === undefined) return { draft, partition }
    const pointer = `/records/${index}`
    const value = slice(values, at, size, pointer)
    at += value.length
    return {
      draft: inFormOfType({ ...draft, form: formOf(form, value, pointer), value }, pointer),
      partition,
    }
  })
  if (at !== values.length) throw invalid('', `${values.length - at} bytes follow the last value.`)
  return drafts
}

interface Shape {
  readonly form?: unknown
  readonly size?: unknown
  /** The fields that a record also has in an HTTP batch. */
  readonly rest: unknown
}

function shapeOf(record: unknown, index: number): Shape {
  if (typeof record !== 'object' || record === null || Array.isArray(record)) return { rest: record }
  const { form, size, value, text, base64, ...rest } = record as Readonly<Record<string, unknown>>
  if ((value ?? text ?? base64 ?? undefined) !== undefined)
    throw invalid(`/records/${index}`, 'In a binary frame, values must follow the header.')
  return { form: form ?? undefined, size: size ?? undefined, rest }
}

function slice(values: Buffer, at: number, size: unknown, pointer: string): Buffer {
  if (typeof size !== 'number' || !Number.isInteger(size) || size < 0)
    throw invalid(`${pointer}/size`, 'The size is not a non-negative integer.')
  if (at + size > values.length)
    throw invalid(`${pointer}/size`, `The value has ${size} bytes, and ${values.length - at} are left.`)
  return values.subarray(at, at + size)
}

function formOf(form: unknown, value: Buffer, pointer: string): RecordForm {
  if (form === undefined) return 'bytes'
  if (!FORMS.includes(form)) throw invalid(`${pointer}/form`, 'The form must be json, text or bytes.')
  if (form === 'json' && !isJson(value))
    throw invalid(pointer, 'The form is json, but the value is not valid JSON.')
  if (form === 'text' && !isUtf8(value))
    throw invalid(pointer, 'The form is text, but the value is not valid UTF-8.')
  return form as RecordForm
}

function invalid(pointer: string, detail: string): SynodError {
  return fieldError('invalid-field', pointer, detail, 'GET /asyncapi.json describes binary frames.')
}
