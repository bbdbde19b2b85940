import { isUtf8 } from 'node:buffer'

import { invalidParameter } from '../../../base/errors.ts'
import { isJsonType } from '../../../base/json.ts'
import type { RecordDraft, RecordHeader, TextOrBytes } from '../../../services/log/port/record.ts'
import {
  checkHeaders,
  checkKey,
  RECORD_HEADERS_MAX,
  type MakeError,
} from '../../service/produce/record-limits.ts'
import type { ApiRequest } from '../server/context.ts'
import { checkJson, isJsonContainer, withoutBom } from './json-slices.ts'
import type { RequestHead } from '../server/request.ts'

const HEADER_PREFIX = 'record-header-'
const ASCII = /^[\t\u0020-\u007e]*$/
/** The Content-Type that `curl -d` sends by default. It says nothing about the body, so it is treated as missing. */
const CURL_DEFAULT_TYPE = 'application/x-www-form-urlencoded'
const NDJSON_TYPES = ['application/x-ndjson', 'application/ndjson', 'application/jsonl']

/** The content type, unless it is missing or is curl's default. */
export function namedContentType(contentType: string | undefined): string | undefined {
  if (contentType === undefined || contentType === '') return undefined
  return contentType.trim().toLowerCase() === CURL_DEFAULT_TYPE ? undefined : contentType
}

export function isNdjsonType(contentType: string): boolean {
  return NDJSON_TYPES.includes((contentType.split(';', 1)[0] ?? '').trim().toLowerCase())
}

/**
 * A body is JSON if its content type says so, or if it has no type and is a JSON object or array. Otherwise it is text
 * if it is valid UTF-8, else bytes. Errors: 'malformed-json' if the type is JSON and the body is not.
 */
export function valueOfBody(
  body: Buffer,
  contentType: string | undefined,
): Pick<RecordDraft, 'form' | 'value'> {
  const json = withoutBom(body)
  if (isJsonType(contentType)) {
    checkJson(json, 'value')
    return { form: 'json', value: json }
  }
  if (contentType === undefined && isJsonContainer(json)) return { form: 'json', value: json }
  return { form: isUtf8(body) ? 'text' : 'bytes', value: body }
}

/** The record of a request whose body is the value. Errors: 'invalid-parameter', 'malformed-json'. */
export function draftFromRequest(
  { incoming, body }: Pick<ApiRequest, 'incoming' | 'body'>,
  query: { readonly key?: string | undefined; readonly keyBase64?: string | undefined },
  timestampMs: number | undefined,
): RecordDraft {
  const { headers } = incoming
  const contentType = namedContentType(headers['content-type'])
  if ((headers['record-key'] ?? headers['record-key-base64']) !== undefined)
    throw invalidParameter(
      'The key belongs in the query, not in a Record-Key header.',
      'Use …/records?key=ada.',
    )
  // Restore '+' in a base64 key: one that was not percent-encoded arrives as a space.
  const key = parseKey(query.key, query.keyBase64?.replaceAll(' ', '+'), invalidParameter)
  const { form, value } = valueOfBody(body, contentType)
  return {
    form,
    key,
    value,
    contentType: contentType === undefined ? undefined : fromWire(contentType),
    timestampMs,
    headers: recordHeaders(incoming),
  }
}

function recordHeaders({ headers, rawHeaders }: RequestHead): readonly RecordHeader[] {
  const fields: { readonly name: string; readonly pairs: RecordHeader[] }[] = []
  for (let index = 0; index < rawHeaders.length; index += 2) {
    const rawName = rawHeaders[index] ?? ''
    if (rawName.length <= HEADER_PREFIX.length) continue
    const [name, value] = [rawName.toLowerCase(), rawHeaders[index + 1] ?? '']
    if (name.startsWith(HEADER_PREFIX))
      fields.push({ name, pairs: [[rawName.slice(HEADER_PREFIX.length), fromWire(value)]] })
    else if (name === 'record-headers-base64') fields.push({ name, pairs: parseHeaderList(value) })
  }
  if (fields.length === 0) return []
  // Sort the headers of an idempotent request. Proxies may reorder them, and the log recognizes a retry only if its records are equal.
  if ((headers['idempotency-key'] ?? headers['producer-id']) !== undefined)
    fields.sort((one, other) => (one.name < other.name ? -1 : one.name > other.name ? 1 : 0))
  const pairs = fields.flatMap((field) => field.pairs)
  checkHeaders(pairs, invalidParameter)
  return pairs
}

/** Parses `name=base64, name=base64`. Unlike Record-Header-*, this form passes through proxies unchanged. */
function parseHeaderList(list: string): RecordHeader[] {
  // Parse at most one header beyond the limit, which is enough for the later check to reject the record.
  return (list.match(/[^,\s]+/g) ?? []).slice(0, RECORD_HEADERS_MAX + 1).map((item) => {
    const at = item.indexOf('=')
    if (at === -1)
      throw invalidParameter(
        `Record-Headers-Base64 has no value for '${item.slice(0, 80)}'.`,
        'Write it as Trace=AP8=, id=AQ==.',
      )
    return [item.slice(0, at), parseBase64(item.slice(at + 1), invalidParameter)]
  })
}

/** Re-decodes a header value as UTF-8 if that is valid. Node decodes header bytes as Latin-1, but most clients send UTF-8. */
export function fromWire(text: string): string {
  if (ASCII.test(text)) return text
  const bytes = Buffer.from(text, 'latin1')
  return isUtf8(bytes) ? bytes.toString('utf8') : text
}

/** Makes Node write a header value as UTF-8. */
export function toWire(text: string): string {
  return Buffer.from(text, 'utf8').toString('latin1')
}

/** Decodes base64, and throws if it is invalid. Node's own decoder silently skips invalid characters. */
export function parseBase64(text: string, makeError: MakeError): Buffer {
  const bytes = Buffer.from(text, 'base64')
  if (bytes.toString('base64') === text) return bytes
  throw makeError(`'${text.slice(0, 40)}' is not base64.`, 'Use the standard alphabet, with padding.')
}

export function parseKey(
  text: string | undefined,
  base64: string | undefined,
  makeError: MakeError,
): TextOrBytes | undefined {
  if (text !== undefined && base64 !== undefined)
    throw makeError("A record has both 'key' and 'keyBase64'.", 'Give one of the two.')
  const key = base64 === undefined ? text : parseBase64(base64, makeError)
  if (key !== undefined) checkKey(key, makeError)
  return key
}
