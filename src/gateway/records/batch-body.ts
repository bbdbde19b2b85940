import { SynodError } from '../../errors.ts'
import { suggestName, unknownNameHint } from '../../types/did-you-mean.ts'
import { isFieldGiven, type RecordDraft } from '../../types/record.ts'
import type { PlacedDraft } from './append.ts'
import {
  BATCH_DEPTH,
  elementSlices,
  memberSlices,
  parseJson,
  RECORD_DEPTH,
  withoutBom,
} from './json-slices.ts'
import { checkHeaders, checkKey, checkUnicode } from './record-draft.ts'
import { parseTimestamp } from './timestamp.ts'

export const BATCH_RECORDS_MAX = 1_000
const RECORD_FIELDS = ['key', 'value', 'text', 'base64', 'headers', 'partition', 'timestamp'] as const
const VALUE_FIELDS = ['value', 'text', 'base64'] as const
const PARTITION_MAX = 99_999

/**
 * Parses the body of a batch. A JSON `value` is sliced from the source and stored byte for byte, which preserves
 * numbers beyond 2^53, member order and whitespace.
 * Errors: 'malformed-json', 'unknown-field', 'invalid-field', each with a pointer; 'batch-too-large'.
 */
export function parseBatch(bytes: Buffer): PlacedDraft[] {
  const source = withoutBom(bytes)
  const body = parseJson(source, BATCH_DEPTH)
  if (!isObject(body)) throw invalid('', 'The body is not an object.', 'Send {"records":[{"text":"hello"}]}.')
  checkFields(body, ['records'], '')
  const records = checkedList(body['records'])
  const hasJsonValues = records.some((record) => isObject(record) && Object.hasOwn(record, 'value'))
  const slices = hasJsonValues ? elementSlices(memberSlices(source).get('records') ?? source) : []
  return records.map((record: unknown, index) => placedDraft(record, `/records/${index}`, slices[index]))
}

/** Validates records whose values are sent separately, and returns them as tombstones. Errors: as `parseBatch`. */
export function parseRecordHeads(records: unknown): PlacedDraft[] {
  return checkedList(records).map((record, index) => placedDraft(record, `/records/${index}`, undefined))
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

/** Parses one line of an ingest. Errors: as `parseBatch`. */
export function parseRecord(source: Buffer): PlacedDraft {
  const record = parseJson(source, RECORD_DEPTH, 'line')
  if (Array.isArray(record))
    throw invalid('', 'The line is an array, not a record.', "Send one record per line: jq -c '.[]' file.")
  return placedDraft(record, '', source)
}

function placedDraft(record: unknown, pointer: string, slice: Buffer | undefined): PlacedDraft {
  if (!isObject(record)) throw invalid(pointer, 'A record is not an object.', 'Write it as {"text":"hello"}.')
  checkFields(record, RECORD_FIELDS, pointer)
  const key = optionalText(record, 'key', pointer)
  checkKey(key, (detail, hint) => invalid(`${pointer}/key`, detail, hint))
  const headers = headersOf(record['headers'], `${pointer}/headers`)
  return {
    draft: {
      key,
      headers,
      contentType: undefined,
      timestampMs: timestampOf(record, pointer),
      ...valueOf(record, pointer, slice),
    },
    partition: partitionOf(record['partition'] ?? undefined, `${pointer}/partition`),
  }
}

function valueOf(
  record: JsonObject,
  pointer: string,
  slice: Buffer | undefined,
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
  if (field === 'value') {
    const value = slice === undefined ? undefined : memberSlices(slice).get('value')
    if (value === undefined)
      throw new SynodError('internal', 'The value of a record was not found in its source.')
    return { form: 'json', value }
  }
  const text = optionalText(record, field, pointer) ?? ''
  if (field === 'text') {
    checkUnicode(text, (detail, hint) => invalid(`${pointer}/text`, detail, hint))
    return { form: 'text', value: Buffer.from(text) }
  }
  const value = Buffer.from(text, 'base64')
  if (value.toString('base64') !== text)
    throw invalid(
      `${pointer}/base64`,
      `'${text.slice(0, 40)}' is not base64.`,
      'Use the standard alphabet, with padding.',
    )
  return { form: 'bytes', value }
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

function headersOf(value: unknown, pointer: string): [string, string][] {
  if (value === undefined || value === null) return []
  const hint = 'Write headers as {"trace":"abc"}.'
  if (!isObject(value)) throw invalid(pointer, '`headers` is not an object.', hint)
  const given = Object.entries(value).filter(([, text]) => text !== null)
  const pairs = given.map(([name, text]): [string, string] => {
    if (typeof text !== 'string')
      throw invalid(pointer, `The header '${name.slice(0, 128)}' is not a string.`, hint)
    return [name.toLowerCase(), text]
  })
  checkHeaders(pairs, (detail, why) => invalid(pointer, detail, why))
  return pairs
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

function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Rejects every unknown name, including `__proto__`. */
function checkFields(value: JsonObject, known: readonly string[], pointer: string): void {
  for (const name of Object.keys(value)) {
    if (known.includes(name)) continue
    const shown = name.slice(0, 128)
    const detail = `There is no field '${shown}' here.`
    throw fieldError('unknown-field', `${pointer}/${shown}`, detail, unknownFieldHint(shown, known))
  }
}

/** A name that resembles no known field usually means that the data came without the record around it. */
function unknownFieldHint(name: string, known: readonly string[]): string {
  const fields = unknownNameHint(name, known)
  if (suggestName(name, known) !== undefined) return fields
  return known === RECORD_FIELDS
    ? `Put your own fields inside {"value":…}, for example with jq -c '{value: .}'. ${fields}`
    : `Send {"records":[{"value":…}]}. ${fields}`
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
