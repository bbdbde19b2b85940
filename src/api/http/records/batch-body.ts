import { isJsonObject, isJsonType } from '../../../base/json.ts'
import { asBuffer } from '../../../base/codec/bytes.ts'
import { OPEN_BRACKET, skipBlank } from '../../../base/codec/json-syntax.ts'
import { suggestName, unknownNameHint } from '../../../base/did-you-mean.ts'
import { SynodError } from '../../../base/errors.ts'
import { parseTimestamp } from '../../../base/time/timestamp.ts'
import { UNWRITTEN } from '../../../services/log/port/keys.ts'
import {
  CONTENT_TYPE_BYTES_MAX,
  isFieldGiven,
  type RecordDraft,
  type RecordHeader,
} from '../../../services/log/port/record.ts'
import { isHeaderText } from '../../../services/log/port/record-content.ts'
import type { PlacedDraft } from '../../service/produce/plan.ts'
import {
  BATCH_RECORDS_MAX,
  checkHeaders,
  checkUnicode,
  RECORD_HEADERS_MAX,
  type MakeError,
} from '../../service/produce/record-limits.ts'
import type { TopicDraft } from '../../service/transact.ts'
import { isJson, parseEnvelope, withoutBom, type Envelope, type Sliced } from './json-slices.ts'
import { parseBase64, parseKey } from './record-draft.ts'
import { keyConditionOf } from './key-etag.ts'

const PLAIN_FIELDS = [
  'key',
  'keyBase64',
  'value',
  'text',
  'base64',
  'contentType',
  'headers',
  'headersBase64',
  'partition',
  'priority',
  'timestamp',
] as const
const RECORD_FIELDS = [...PLAIN_FIELDS, 'expectedKeyOffset', 'ifMatch'] as const
const VALUE_FIELDS = ['value', 'text', 'base64'] as const
const HEADER_FIELDS = ['headers', 'headersBase64'] as const
const PARTITION_MAX = 99_999

const BATCH: Envelope = {
  kind: 'body',
  sliced: 'value',
  depth: 3,
  // Enough for a full batch with all fields and headers, plus the extra fields of the binary subprotocol.
  itemsMax: BATCH_RECORDS_MAX * (RECORD_FIELDS.length + RECORD_HEADERS_MAX + 7),
  tooLarge: () =>
    new SynodError('batch-too-large', 'The batch has too many records, fields or headers.', {
      hint: `Send at most ${BATCH_RECORDS_MAX} records in one request, with your own fields inside {"value":…}.`,
    }),
}
const RECORD_LIST: Envelope = { ...BATCH, depth: 2 }
const LINE: Envelope = {
  kind: 'line',
  sliced: 'value',
  depth: 1,
  itemsMax: 1_000,
  tooLarge: (source) =>
    source[skipBlank(source, 0)] === OPEN_BRACKET
      ? lineIsArray()
      : invalid('', 'The line has too many fields or headers.', 'Put your own fields inside {"value":…}.'),
}

/**
 * Parses the body of a batch. A JSON `value` is sliced from the source and stored byte for byte, which preserves
 * numbers beyond 2^53, member order and whitespace.
 * Errors: 'malformed-json', 'unknown-field', 'invalid-field', each with a pointer; 'batch-too-large'.
 */
export function parseBatch(bytes: Buffer): PlacedDraft[] {
  const { envelope: body, sourceOf } = parseEnvelope(withoutBom(bytes), BATCH)
  if (!isJsonObject(body))
    throw invalid('', 'The body is not an object.', 'Send {"records":[{"text":"hello"}]}.')
  checkFields(body, ['records'], '')
  return placedDrafts(checkedList(body['records']), sourceOf)
}

/** Parses the body of a transaction: a batch whose records each name a topic. Its `settle` field is returned unvalidated. */
export function parseTransaction(bytes: Buffer): { records: TopicDraft[]; settle: unknown } {
  const { envelope: body, sourceOf } = parseEnvelope(withoutBom(bytes), BATCH)
  const hint = 'Send {"records":[{"topic":"greetings","text":"hello"}]}.'
  if (!isJsonObject(body)) throw invalid('', 'The body is not an object.', hint)
  checkFields(body, ['records', 'settle'], '')
  const given = body['records'] ?? []
  const list = Array.isArray(given) && given.length === 0 ? [] : checkedList(given)
  const records = list.map((record, index) => {
    const pointer = `/records/${index}`
    const { topic, ...fields } = isJsonObject(record) ? record : {}
    if (typeof topic !== 'string') throw invalid(`${pointer}/topic`, 'The record names no topic.', hint)
    const placed = placedDraft(fields, pointer, sourceOf)
    if (placed.expected === undefined) return { ...placed, topic }
    throw invalid(
      `${pointer}/${conditionField(fields)}`,
      'A transaction has no conditions.',
      'Send the record in a batch.',
    )
  })
  return { records, settle: body['settle'] }
}

/** Parses the `records` of a produce frame, given as the JSON source of an array. */
export function parseRecordList(
  records: unknown,
): { readonly list: readonly unknown[] } & Pick<Sliced, 'sourceOf'> {
  const { envelope, sourceOf } = parseEnvelope(
    Buffer.isBuffer(records) ? records : Buffer.from('null'),
    RECORD_LIST,
  )
  return { list: checkedList(envelope), sourceOf }
}

/** Validates parsed JSON records and converts them for appending. A record without a value becomes a tombstone. */
export function placedDrafts(records: readonly unknown[], sourceOf: Sliced['sourceOf']): PlacedDraft[] {
  return records.map((record, index) => placedDraft(record, `/records/${index}`, sourceOf))
}

function checkedList(records: unknown): readonly unknown[] {
  if (!Array.isArray(records))
    throw invalid(
      '/records',
      '`records` is missing or is not an array.',
      'Send {"records":[{"text":"hello"}]}.',
    )
  if (records.length === 0) throw invalid('/records', '`records` is empty.', 'Send 1 to 1,000 records.')
  if (records.length > BATCH_RECORDS_MAX)
    throw new SynodError('batch-too-large', `The batch has ${records.length} records.`, {
      hint: `Send at most ${BATCH_RECORDS_MAX} records in one request.`,
    })
  return records
}

/** Parses one line of a streaming NDJSON upload as a record. */
export function parseRecord(source: Buffer): PlacedDraft {
  const { envelope: record, sourceOf } = parseEnvelope(source, LINE)
  if (Array.isArray(record)) throw lineIsArray()
  const placed = placedDraft(record, '', sourceOf)
  if (placed.expected === undefined) return placed
  throw invalid(
    `/${conditionField(record as JsonObject)}`,
    'An ingest has no conditions.',
    'Send the record in a batch.',
  )
}

/**
 * Parses a body that holds one record's fields (except conditions on its key) plus the extra fields in `names`. Extra fields that are not
 * null are returned in `others`, for the caller to validate.
 */
export function parseRecordWith(bytes: Buffer, names: readonly string[]) {
  const { envelope: body, sourceOf } = parseEnvelope(withoutBom(bytes), {
    ...BATCH,
    depth: 1,
    itemsMax: LINE.itemsMax,
  })
  if (!isJsonObject(body))
    throw invalid('', 'The body is not an object.', 'Put your own data inside {"value":…}.')
  checkFields(body, [...names, ...PLAIN_FIELDS], '')
  const fields = Object.entries(body).filter(([name]) => isFieldGiven(body, name))
  const record = fields.filter(([name]) => !names.includes(name))
  return {
    placed: placedDraft(Object.fromEntries(record), '', sourceOf),
    hasRecord: record.length > 0,
    others: Object.fromEntries(fields.filter(([name]) => names.includes(name))),
  }
}

function lineIsArray(): SynodError {
  return invalid('', 'The line is an array, not a record.', "Send one record per line: jq -c '.[]' file.")
}

function placedDraft(record: unknown, pointer: string, sourceOf: Sliced['sourceOf']): PlacedDraft {
  if (!isJsonObject(record))
    throw invalid(pointer, 'A record is not an object.', 'Write it as {"text":"hello"}.')
  checkFields(record, RECORD_FIELDS, pointer)
  const keyBase64 = optionalText(record, 'keyBase64', pointer)
  const key = parseKey(
    optionalText(record, 'key', pointer),
    keyBase64,
    invalidAt(pointer, keyBase64 === undefined ? 'key' : 'keyBase64'),
  )
  const headers: RecordHeader[] = []
  for (const field of HEADER_FIELDS) addHeaders(headers, record, field, pointer)
  const draft = {
    key,
    headers,
    contentType: contentTypeOf(record, pointer),
    timestampMs: timestampOf(record, pointer),
    ...valueOf(record, pointer, sourceOf),
  }
  return {
    draft: inFormOfType(draft, pointer),
    partition: partitionOf(record['partition'] ?? undefined, `${pointer}/partition`),
    priority: priorityOf(record['priority'] ?? undefined, pointer),
    expected: expectedOf(record, key, pointer),
  }
}

function conditionField(record: JsonObject): string {
  return isFieldGiven(record, 'ifMatch') ? 'ifMatch' : 'expectedKeyOffset'
}

function expectedOf(record: JsonObject, key: RecordDraft['key'], pointer: string): PlacedDraft['expected'] {
  const value = record['expectedKeyOffset'] ?? undefined
  const etag = optionalText(record, 'ifMatch', pointer)
  if (value === undefined && etag === undefined) return undefined
  const makeError = invalidAt(pointer, conditionField(record))
  if (key === undefined) throw makeError('The record has a condition on its key, but no key.', 'Add `key`.')
  if (etag !== undefined) {
    if (value !== undefined)
      throw makeError('The record has `ifMatch` and `expectedKeyOffset`.', 'Send one of the two.')
    const condition = keyConditionOf(etag)
    if (condition !== undefined) return condition
    throw makeError('`ifMatch` is not one strong ETag.', 'Send the ETag as you got it, with its quotes.')
  }
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= UNWRITTEN)
    return { expected: value }
  throw makeError(
    `${JSON.stringify(value).slice(0, 40)} is not an offset.`,
    'Give the offset of the key’s latest record, -1 for a key without a value, or -2 for a key without any record.',
  )
}

/** Validates a record's `contentType`. It must be a legal HTTP header value, because a read of the raw value sends it as one. */
function contentTypeOf(record: JsonObject, pointer: string): string | undefined {
  const text = optionalText(record, 'contentType', pointer)
  if (text === undefined || text === '') return undefined
  const makeError = invalidAt(pointer, 'contentType')
  if (Buffer.byteLength(text) > CONTENT_TYPE_BYTES_MAX || !isHeaderText(text))
    throw makeError(
      'The content type is too long, or has control characters.',
      `Write it as image/png, in at most ${CONTENT_TYPE_BYTES_MAX} bytes.`,
    )
  checkUnicode(text, makeError)
  return text
}

/** Marks a text or binary value as JSON if its content type is JSON. Errors: 'invalid-field' if the value is not valid JSON. */
export function inFormOfType(draft: RecordDraft, pointer: string): RecordDraft {
  if (!isJsonType(draft.contentType) || draft.form === 'json' || draft.form === 'tombstone') return draft
  const value = withoutBom(asBuffer(draft.value))
  if (isJson(value)) return { ...draft, form: 'json', value }
  throw invalid(
    pointer,
    'The content type says JSON, but the value is not valid JSON.',
    'Correct one of the two.',
  )
}

function valueOf(
  record: JsonObject,
  pointer: string,
  sourceOf: Sliced['sourceOf'],
): Pick<RecordDraft, 'form' | 'value'> {
  const given = VALUE_FIELDS.filter((field) => isFieldGiven(record, field))
  const [field] = given
  if (given.length > 1)
    throw invalid(
      pointer,
      `A record has both '${given[0]}' and '${given[1]}'.`,
      'Give one of value, text and base64.',
    )
  if (field === undefined) return { form: 'tombstone', value: Buffer.alloc(0) }
  if (field === 'value') return { form: 'json', value: sourceOf(record['value']) }
  const text = optionalText(record, field, pointer) ?? ''
  if (field === 'text') {
    checkUnicode(text, invalidAt(pointer, field))
    return { form: 'text', value: Buffer.from(text) }
  }
  return { form: 'bytes', value: parseBase64(text, invalidAt(pointer, field)) }
}

function timestampOf(record: JsonObject, pointer: string): number | undefined {
  const text = optionalText(record, 'timestamp', pointer)
  if (text === undefined) return undefined
  const timestampMs = parseTimestamp(text)
  if (timestampMs !== undefined) return timestampMs
  throw invalid(
    `${pointer}/timestamp`,
    `'${text.slice(0, 40)}' is not an RFC 3339 time from 1970 to 9999.`,
    'Write it as 2026-01-31T12:00:00.000Z.',
  )
}

function partitionOf(value: unknown, pointer: string): number | undefined {
  if (value === undefined) return undefined
  if (typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= PARTITION_MAX)
    return value
  throw invalid(
    pointer,
    `${JSON.stringify(value).slice(0, 40)} is not a partition number.`,
    'Partitions are numbered from 0.',
  )
}

function priorityOf(value: unknown, pointer: string): number | undefined {
  if (value === undefined || (typeof value === 'number' && Number.isInteger(value) && value >= 0))
    return value
  throw invalid(
    `${pointer}/priority`,
    `${JSON.stringify(value).slice(0, 40)} is not a priority.`,
    'The priorities of a topic are numbered from 0, the most urgent.',
  )
}

function addHeaders(
  headers: RecordHeader[],
  record: JsonObject,
  field: (typeof HEADER_FIELDS)[number],
  pointer: string,
): void {
  const given = record[field] ?? undefined
  if (given === undefined) return
  const makeError = invalidAt(pointer, field)
  const hint = 'Write headers as {"trace":"abc"}, and headersBase64 as {"id":"AP8="}.'
  if (!isJsonObject(given)) throw makeError(`\`${field}\` is not an object.`, hint)
  const earlierNames = headers.map(([name]) => name)
  for (const name of Object.keys(given)) {
    if (headers.length > RECORD_HEADERS_MAX) break
    const text = given[name]
    if (text === null) continue
    if (typeof text !== 'string') throw makeError(`The header '${name.slice(0, 128)}' is not a string.`, hint)
    if (earlierNames.includes(name))
      throw makeError(`'${name.slice(0, 128)}' is in both headers and headersBase64.`, 'Give one of the two.')
    headers.push([name, field === 'headers' ? text : parseBase64(text, makeError)])
  }
  checkHeaders(headers, makeError)
}

function optionalText(record: JsonObject, field: string, pointer: string): string | undefined {
  const value = record[field] ?? undefined
  if (value === undefined || typeof value === 'string') return value
  throw invalid(
    `${pointer}/${field}`,
    `'${field}' is not a string.`,
    `Write it as {"${field}":"…"}, or leave it out.`,
  )
}

type JsonObject = Readonly<Record<string, unknown>>

/** Rejects every unknown name, including `__proto__`. */
function checkFields(value: JsonObject, known: readonly string[], pointer: string): void {
  for (const name of Object.keys(value)) {
    if (known.includes(name)) continue
    const shown = name.slice(0, 128)
    const detail = `There is no field '${shown}' here.`
    throw fieldError('unknown-field', `${pointer}/${shown}`, detail, unknownFieldHint(shown, known))
  }
}

/** The hint for an unknown field. If the name resembles no known field, the client probably forgot to wrap its data in a record. */
function unknownFieldHint(name: string, known: readonly string[]): string {
  const fields = unknownNameHint(name, known)
  if (suggestName(name, known) !== undefined) return fields
  return known.includes('value')
    ? `Put your own fields inside {"value":…}, for example with jq -c '{value: .}'. ${fields}`
    : `Send {"records":[{"value":…}]}. ${fields}`
}

function invalidAt(pointer: string, field: string): MakeError {
  return (detail, hint) => invalid(`${pointer}/${field}`, detail, hint)
}

function invalid(pointer: string, detail: string, hint: string): SynodError {
  return fieldError('invalid-field', pointer, detail, hint)
}

/** An error that locates the field with a JSON pointer. */
export function fieldError(
  code: 'invalid-field' | 'unknown-field',
  pointer: string,
  detail: string,
  hint: string,
): SynodError {
  return new SynodError(code, detail, { hint, facts: { errors: [{ pointer, code, detail }] } })
}
