import { isUtf8 } from 'node:buffer'

import { isJsonObject } from '../../../../base/json.ts'
import { asBuffer } from '../../../../base/codec/bytes.ts'
import { unknownNameHint } from '../../../../base/did-you-mean.ts'
import { SynodError } from '../../../../base/errors.ts'
import type { RecordForm } from '../../../../services/log/port/record.ts'
import type { GroupRecord, RecordLease } from '../../../service/groups/worker.ts'
import type { PlacedDraft } from '../../../service/produce/plan.ts'
import { recordsOf, type Chunk } from '../../../service/read/chunk.ts'
import { fieldError, inFormOfType, parseRecordList, placedDrafts } from '../../records/batch-body.ts'
import { beforeValidation } from '../../records/before-validation.ts'
import { cachedEncoding, encodedOnce, encodedPart, encodeLines } from '../../records/encoded-batch.ts'
import { isJson, parseEnvelope, withoutBom, type Envelope } from '../../records/json-slices.ts'
import { batchHeads, batchLines, recordHeadJson, recordJson, termMember } from '../../records/record-json.ts'
import { headerLength, textFrame, writeHeader } from '../socket/frame.ts'
import { READ_FRAMES, type ClientFrame, type ClientFrameOf, type ServerFrame } from './session-frames.ts'

/** The information that a `records` frame needs besides the records themselves. */
interface RecordsHead {
  readonly topicName: string
  readonly sid: string
  readonly epoch: number
  readonly cursor: string
}

interface GroupRecordsHead extends Pick<RecordsHead, 'topicName' | 'sid'> {
  readonly lease: RecordLease
}

/** Maps frames to WebSocket messages. This is the only difference between the two subprotocols. */
export interface SessionCodec {
  /** Parses a client message. Errors: 'malformed-json', 'unknown-field', 'invalid-field', 'unsupported-media-type'. */
  read(data: Buffer, isBinary: boolean): ClientFrame
  /** The records of a frame that `read` parsed from `data`. They may be views into it. */
  recordsOf(data: Buffer, frame: ClientFrameOf<'produce'>): PlacedDraft[]
  frame(frame: ServerFrame): Buffer
  /** Encodes the `produced` frame, the response to a produce. `results` are the receipts, each already serialized as JSON. */
  produced(id: string, results: readonly string[]): Buffer
  /** Encodes the chunk's records as one `records` frame, returned as buffers to write in order. */
  records(chunk: Chunk, head: RecordsHead): readonly Buffer[]
  /** Encodes a `records` frame for a consumer group. It is not cached, because only one subscriber gets each record. */
  groupRecords(records: readonly GroupRecord[], head: GroupRecordsHead): readonly Buffer[]
}

/*
 * The text subprotocol. The binary one uses the same JSON as its header. Records are encoded once for all subscribers.
 */

const FRAMES_HINT = 'GET /asyncapi.json describes the fields of each frame.'
const LINES_OF = { elements: batchLines, heads: batchHeads } as const

/** Frames up to this size go straight to zod. Larger ones are pruned first, because zod is slow on input with very many errors. */
const SHORT_FRAME_BYTES = 512
/** The parsing limits for a client frame. They are large enough for an `ack` with every list at its maximum length. */
const FRAME: Envelope = {
  kind: 'body',
  sliced: 'records',
  depth: 1,
  isDeferred: true,
  itemsMax: 12_000,
  bytesMax: 1024 * 1024,
  tooLarge: () =>
    fieldError(
      'invalid-field',
      '',
      'The frame has more than 1 MiB or 12,000 values, apart from the records of a produce.',
      FRAMES_HINT,
    ),
}

/**
 * Parses and validates a client frame. A produce's `records` stay unparsed, because the caller's rights are not checked yet. Errors:
 * 'malformed-json', and 'unknown-field' or 'invalid-field' with a JSON pointer.
 */
export function readFrame(json: Buffer): ClientFrame {
  const { envelope: body, sourceOf } = parseEnvelope(withoutBom(json), FRAME)
  const type: unknown = typeof body === 'object' && body !== null && 'type' in body ? body.type : undefined
  const names = Object.keys(READ_FRAMES)
  if (typeof type !== 'string' || !Object.hasOwn(READ_FRAMES, type)) {
    const given = typeof type === 'string' ? type.slice(0, 64) : ''
    throw fieldError(
      'invalid-field',
      '/type',
      `There is no frame of type '${given}'.`,
      unknownNameHint(given, names),
    )
  }
  const schema = READ_FRAMES[type as keyof typeof READ_FRAMES]
  const asSent = json.length <= SHORT_FRAME_BYTES ? schema.safeParse(body) : undefined
  const parsed = asSent?.success === true ? asSent : schema.safeParse(beforeValidation(schema, body))
  if (parsed.success) {
    const frame = parsed.data
    if (frame.type === 'produce' && Array.isArray(frame.records)) frame.records = sourceOf(frame.records)
    return frame
  }
  const issue = parsed.error.issues[0]
  const pointer = (issue?.path ?? []).map((part) => `/${String(part).slice(0, 128)}`).join('')
  if (issue?.code === 'unrecognized_keys') {
    const name = (issue.keys[0] ?? '').slice(0, 128)
    throw fieldError('unknown-field', `${pointer}/${name}`, `There is no field '${name}' here.`, FRAMES_HINT)
  }
  const detail = `The frame '${type}' is invalid at '${pointer}': ${issue?.message ?? 'it is invalid'}.`
  throw fieldError('invalid-field', pointer, detail, FRAMES_HINT)
}

/** The JSON of a `produced` frame. `results` are the receipts, each already serialized. */
function producedJson(id: string, results: readonly string[]): string {
  return `{"type":"produced","id":${JSON.stringify(id)},"results":[${results.join(',')}]}`
}

/** The JSON of a `records` frame, as a list of buffers. Record values are included for `form` 'elements', and omitted for 'heads'. */
function recordsJson(chunk: Chunk, head: RecordsHead, form: keyof typeof LINES_OF): readonly Buffer[] {
  const parts = chunk.batches.flatMap((batch): Buffer[] => {
    const encoded = encodedOnce(batch, form, () =>
      encodeLines(LINES_OF[form](head.topicName, chunk.partition, batch), ','),
    )
    const part = encodedPart(batch, encoded, chunk)
    return part.length === 0 ? [] : [part]
  })
  // Each element ends with a comma. Drop the last one.
  const last = parts.length - 1
  const elements = parts.map((part, index) => (index === last ? part.subarray(0, -1) : part))
  const { sid, epoch, cursor } = head
  const before = `{"type":"records","sid":${JSON.stringify(sid)},"epoch":${epoch},"records":[`
  const { partition, nextOffset, batches } = chunk
  const hasGap = batches.length === 0 || batches[batches.length - 1]!.endOffset < nextOffset
  const position = hasGap ? `"position":{"partition":${partition},"nextOffset":${nextOffset}},` : ''
  return [Buffer.from(before), ...elements, Buffer.from(`],${position}"cursor":"${cursor}"}`)]
}

/** The `records` frame of a group subscription. */
function groupRecordsJson(
  records: readonly GroupRecord[],
  { topicName, sid, lease }: GroupRecordsHead,
  toJson: typeof recordJson,
): string {
  const envelope = JSON.stringify({ type: 'records', sid, epoch: 0, ...lease })
  const lines = records.map(({ partition, record, attempt, term }) =>
    toJson(topicName, partition, record, `,"attempt":${attempt}${termMember(term)}`),
  )
  return `${envelope.slice(0, -1)},"records":[${lines.join(',')}]}`
}

/** `synod.v1.json`: each frame is one JSON object in a text message. */
export const TEXT_CODEC: SessionCodec = {
  read(data, isBinary) {
    if (!isBinary) return readFrame(data)
    throw new SynodError('unsupported-media-type', 'This text session received a binary message.', {
      hint: 'Open the session with the subprotocol synod.v1.bin.',
    })
  },
  recordsOf(_, { records }) {
    const { list, sourceOf } = parseRecordList(records)
    return placedDrafts(list, sourceOf)
  },
  frame: (frame) => textFrame(JSON.stringify(frame)),
  produced: (id, results) => textFrame(producedJson(id, results)),
  records: recordsText,
  groupRecords: (records, head) => [textFrame(groupRecordsJson(records, head, recordJson))],
}

function recordsText(chunk: Chunk, head: RecordsHead): readonly Buffer[] {
  const pieces = recordsJson(chunk, head, 'elements')
  const length = pieces.reduce((sum, piece) => sum + piece.length, 0)
  const header = Buffer.allocUnsafe(headerLength(length))
  writeHeader(header, 0, 'text', length)
  return [header, ...pieces]
}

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

/** Encodes a binary `records` message. It is cached, because subscribers with the same position and subscription id get the same bytes. */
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

/** Pairs the records in a binary produce's JSON header with the raw values after it. Throws for an invalid record or a wrong size. */
function draftsWithValues(data: Buffer, { records }: ClientFrameOf<'produce'>): PlacedDraft[] {
  const { values } = split(data)
  const { list, sourceOf } = parseRecordList(records)
  const shapes = list.map(shapeOf)
  const placed = placedDrafts(
    shapes.map(({ rest }) => rest),
    sourceOf,
  )
  let at = 0
  const drafts = placed.map((record, index): PlacedDraft => {
    const { form, size } = shapes[index] ?? {}
    if (size === undefined && form === undefined) return record
    const pointer = `/records/${index}`
    const value = slice(values, at, size, pointer)
    at += value.length
    return {
      ...record,
      draft: inFormOfType({ ...record.draft, form: formOf(form, value, pointer), value }, pointer),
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
  if (!isJsonObject(record)) return { rest: record }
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

/** The WebSocket subprotocols of a session. The first is the default. */
export const SUBPROTOCOLS = ['synod.v1.json', 'synod.v1.bin'] as const

const CODECS: Readonly<Record<(typeof SUBPROTOCOLS)[number], SessionCodec>> = {
  'synod.v1.json': TEXT_CODEC,
  'synod.v1.bin': BINARY_CODEC,
}

/** The codec for a Sec-WebSocket-Protocol header, or undefined if it offers no supported subprotocol. */
export function codecOf(offered: string | undefined): SessionCodec | undefined {
  if (offered === undefined) return TEXT_CODEC
  const names = new Set(offered.split(',').map((name) => name.trim()))
  const chosen = SUBPROTOCOLS.find((name) => names.has(name))
  return chosen === undefined ? undefined : CODECS[chosen]
}
