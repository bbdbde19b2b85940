import { SynodError } from '../../../../base/errors.ts'
import { unknownNameHint } from '../../../../base/did-you-mean.ts'
import { fieldError, parseRecordList, placedDrafts } from '../../records/batch-body.ts'
import { beforeValidation } from '../../records/before-validation.ts'
import { parseEnvelope, withoutBom, type Envelope } from '../../records/json-slices.ts'
import { encodedOnce, encodeLines } from '../../records/encoded-batch.ts'
import type { Chunk } from '../../../service/read/follower.ts'
import { withMembers } from '../../records/group-fields.ts'
import { batchHeads, batchLines, recordJson } from '../../records/record-json.ts'
import { headerLength, textFrame, writeHeader } from '../socket/frame.ts'
import type { GroupRecord } from '../groups/consumer.ts'
import type { GroupRecordsHead, RecordsHead, SessionCodec } from './session-codec.ts'
import { READ_FRAMES, type ClientFrame } from './session-frames.ts'

/*
 * The text subprotocol. The binary one uses the same JSON as its header. Records are encoded once for all subscribers.
 */

const FRAMES_HINT = 'GET /asyncapi.json describes the fields of each frame.'
const LINES_OF = { elements: batchLines, heads: batchHeads } as const

/** The faults of a frame up to this size are too few to be costly, so it is validated as it is first. */
const SHORT_FRAME_BYTES = 512
/** The bounds fit an `ack` whose lists are all full. */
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
 * The `records` of a produce stay unparsed, because the caller's rights are not known yet.
 * Errors: 'malformed-json', and 'unknown-field' or 'invalid-field' with a pointer.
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

/** The frame `produced`; `results` are receipts as JSON. */
export function producedJson(id: string, results: readonly string[]): string {
  return `{"type":"produced","id":${JSON.stringify(id)},"results":[${results.join(',')}]}`
}

/** The pieces of a `records` frame. Its records include their values ('elements') or omit them ('heads'). */
export function recordsJson(chunk: Chunk, head: RecordsHead, form: keyof typeof LINES_OF): readonly Buffer[] {
  const parts = chunk.batches.flatMap((batch): Buffer[] => {
    const { bytes, starts } = encodedOnce(batch, form, () =>
      encodeLines(LINES_OF[form](head.topicName, chunk.partition, batch), ','),
    )
    const begin = Math.max(0, chunk.fromOffset - batch.baseOffset)
    const end = Math.min(batch.recordCount, chunk.nextOffset - batch.baseOffset)
    return begin >= end ? [] : [bytes.subarray(starts[begin], starts[end] ?? bytes.length)]
  })
  // Each element ends with a comma. Drop the last one.
  const last = parts.length - 1
  const elements = parts.map((part, index) => (index === last ? part.subarray(0, -1) : part))
  const { sid, epoch, cursor } = head
  const before = `{"type":"records","sid":${JSON.stringify(sid)},"epoch":${epoch},"records":[`
  return [Buffer.from(before), ...elements, Buffer.from(`],"cursor":"${cursor}"}`)]
}

/** The `records` frame of a group subscription. */
export function groupRecordsJson(
  records: readonly GroupRecord[],
  { topicName, sid, lease }: GroupRecordsHead,
  toJson: typeof recordJson,
): string {
  const envelope = JSON.stringify({ type: 'records', sid, epoch: 0, ...lease })
  const lines = records.map(({ partition, record, attempt }) =>
    withMembers(toJson(topicName, partition, record), { attempt }),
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
