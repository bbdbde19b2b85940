import { base64Of, decoded, type Call } from '../../snippets/call.ts'
import { revealed } from '../../ui/exact/signs.ts'
import type { Received } from '../tail/messages.ts'
import { headersOf } from '../tail/received.ts'
import { textOf } from '../values/bytes.ts'
import { HEAD_BYTES } from '../values/format.ts'
import { isContainer } from '../values/json.ts'
import { dueFields, type Timing } from './timing.ts'

const HEADER_LINE = /^\s*([!#$%&'*+.^_`|~0-9A-Za-z-]{1,128})\s*:(.*)$/
/** Matches a header line that browsers, curl and proxies all pass on unchanged. */
const SAFE_HEADER = /^[a-z0-9-]+: [!-~]+(?: [!-~]+)*$/
/** The default content type of `curl -d`. Brokers treat it as no content type at all. */
const CURL_TYPE = 'application/x-www-form-urlencoded'

/** A record in the produce dialog. */
export interface Draft {
  readonly key: string
  /** Text, or bytes that were copied from another record and cannot be edited. */
  readonly value: string | Uint8Array
  /** One `name: value` per line. */
  readonly headers: string
  /** An empty string means no content type. If undefined, it is inferred from the value. */
  readonly contentType?: string
  /** The parts of a copied record that the form cannot show. */
  readonly keyBase64?: string | undefined
  readonly keptHeaders?: readonly { readonly index: number; readonly name: string; readonly base64: string }[]
  readonly form?: Received['form']
  /** For an edit of a latest value: the record that must still be the latest of this key. */
  readonly replaces?: { readonly key: string; readonly offset: number }
  /** Without it, the record is appended now. */
  readonly timing?: Timing
}

export const EMPTY_DRAFT: Draft = { key: '', value: '', headers: '' }

/** A draft that stores the same key, value, headers and content type again. */
export function draftOf(record: Received): Draft {
  const { key, keyBase64, form, value, contentType = '' } = record
  const isPlain = (text: string) => revealed(text).every(({ isSign }) => !isSign)
  const headers = headersOf(record).map((header, index) => ({ ...header, index }))
  const isKeyShown = key !== undefined && key !== '' && !/[\r\n]/.test(key)
  return {
    key: isKeyShown ? key : '',
    keyBase64: isKeyShown || key === undefined ? keyBase64 : base64Of(key),
    value: form === 'bytes' || value.length > HEAD_BYTES ? value : textOf(value),
    form,
    contentType,
    headers: headers.flatMap(({ name, text }) => (isPlain(text) ? `${name}: ${text}` : [])).join('\n'),
    keptHeaders: headers
      .filter(({ text }) => !isPlain(text))
      .map(({ index, name, text, base64 = base64Of(text) }) => ({ index, name, base64 })),
  }
}

/** Returns the text as a <textarea> holds it, with every line break turned into a line feed. */
export const asInTextArea = (text: string): string => text.replaceAll(/\r\n?/g, '\n')

/**
 * Applies an edit in a text area to the real text, so that its carriage returns stay. New lines end like the first one.
 * The edit ends at `caret`, which tells which of two adjacent line breaks was touched.
 */
export function afterEdit(text: string, edited: string, caret: number): string {
  if (!text.includes('\r')) return edited
  const units = text.match(/\r\n|[^]/g) ?? []
  const shown = asInTextArea(text)
  let [start, end] = [0, 0]
  while (end < Math.min(shown.length, edited.length - caret) && shown.at(-1 - end) === edited.at(-1 - end))
    end++
  const room = Math.min(shown.length, edited.length) - end
  while (start < room && shown[start] === edited[start]) start++
  const typed = edited.slice(start, edited.length - end).replaceAll('\n', /\r\n?|\n/.exec(text)![0])
  return units.slice(0, start).join('') + typed + units.slice(units.length - end).join('')
}

/** Why the text is not JSON, or undefined if it is. */
export function jsonMistake(text: string): string | undefined {
  try {
    JSON.parse(text)
    return undefined
  } catch (error) {
    return (error as Error).message.replace(/^JSON\.parse: | in JSON at position \d+/, '')
  }
}

export function contentTypeOf({ value, contentType }: Draft): string {
  if (contentType !== undefined) return contentType
  const isJson = typeof value === 'string' && jsonMistake(value) === undefined
  return isJson ? 'application/json' : 'text/plain; charset=utf-8'
}

/** Whether readers will expect JSON. */
export function isJson(draft: Draft): boolean {
  const type = contentTypeOf(draft)
  return type === '' ? draft.form === 'json' : /^\s*(?:application\/|[^;]*\+)json\s*(?:;|$)/i.test(type)
}

export function headerMistake({ headers }: Pick<Draft, 'headers'>): string | undefined {
  const index = headers.split('\n').findIndex((line) => line.trim() !== '' && !HEADER_LINE.test(line))
  return index < 0 ? undefined : `Write line ${index + 1} as name: value, with no spaces in the name.`
}

/** The one request that the button sends and that all snippets show. */
export function produceCall(topic: string, draft: Draft, idempotencyKey: string): Omit<Call, 'baseUrl'> {
  const key = draft.key === '' ? { keyBase64: draft.keyBase64 } : { key: draft.key }
  const contentType = contentTypeOf(draft)
  const common = { method: 'POST', params: { topic } }
  const timing = draft.timing?.kind === 'now' ? undefined : draft.timing
  const due = timing && dueFields(timing)
  const form = formInBatch(draft)
  const expectedKeyOffset = !timing && draft.replaces?.key === draft.key ? draft.replaces.offset : undefined
  if (form !== undefined || expectedKeyOffset !== undefined || timing?.name || timing?.kind === 'cron') {
    const pairs = headerPairs(draft).map(({ name, base64 }) => [name, base64])
    const rest = {
      ...due,
      ...timing?.kept,
      ...key,
      expectedKeyOffset,
      contentType: contentType || undefined,
      headersBase64: pairs.length > 0 ? Object.fromEntries(pairs) : undefined,
    }
    const members = [JSON.stringify(rest).slice(1, -1), valueMember(draft, form ?? guessedForm(draft))]
    const record = `{${members.filter(Boolean).join()}}`
    const headers = { 'Content-Type': 'application/json', 'Idempotency-Key': idempotencyKey }
    if (timing === undefined)
      return { ...common, path: '/v1/topics/{topic}/batches', headers, body: `{"records":[${record}]}` }
    // The batch endpoint cannot delay records, so use a named schedule, and make up a name if the user gave none.
    const params = { topic, schedule: timing.name || (timing.kind === 'cron' ? 'NAME' : idempotencyKey) }
    return { method: 'PUT', path: '/v1/topics/{topic}/schedules/{schedule}', params, headers, body: record }
  }
  return {
    ...common,
    path: '/v1/topics/{topic}/records',
    query: { ...key, ...due },
    headers: {
      'Content-Type': contentType || undefined,
      'Idempotency-Key': idempotencyKey,
      ...recordHeaders(draft),
    },
    body: draft.value,
  }
}

type Form = NonNullable<Received['form']>

const textIn = ({ value }: Draft): string => (typeof value === 'string' ? value : textOf(value))

/** The form (JSON, text or bytes) that the broker would infer for this value if it were produced as a single record. */
function guessedForm(draft: Draft): Form {
  if (contentTypeOf(draft) === '' ? isContainer(textIn(draft)) : isJson(draft)) return 'json'
  return draft.form !== 'bytes' || typeof decoded(draft.value) === 'string' ? 'text' : 'bytes'
}

/** The value's form (JSON, text or bytes) if only a batch request preserves it and the content type, as for an untyped JSON 42. */
function formInBatch(draft: Draft): Form | undefined {
  const { form } = draft
  const type = contentTypeOf(draft)
  const guess = guessedForm(draft)
  const fitsHeader = /^(?:[!-~]+(?: +[!-~]+)*)?$/.test(type) && type.toLowerCase() !== CURL_TYPE
  const isDeclared = type !== '' && guess === 'json'
  return fitsHeader && (form === undefined || form === guess || isDeclared) ? undefined : (form ?? 'text')
}

function valueMember(draft: Draft, form: Form): string {
  if (form === 'bytes') return `"base64":"${base64Of(draft.value)}"`
  const text = textIn(draft)
  return form === 'json' && jsonMistake(text) === undefined
    ? `"value":${text}`
    : `"text":${JSON.stringify(text)}`
}

/** The valid lines of a field with one `name: value` per line. */
export function headerLines(headers: string): { name: string; text: string }[] {
  return headers.split('\n').flatMap((line) => {
    const [, name, text = ''] = HEADER_LINE.exec(line) ?? []
    return name === undefined ? [] : { name, text: text.trim() }
  })
}

function headerPairs({ headers, keptHeaders = [] }: Draft) {
  const pairs: { name: string; base64: string; text?: string }[] = headerLines(headers).map((pair) => ({
    ...pair,
    base64: base64Of(pair.text),
  }))
  for (const kept of keptHeaders) pairs.splice(kept.index, 0, kept)
  return pairs
}

/** Encodes record headers for HTTP, mostly as one base64 list: browsers reorder headers, lowercase names, and send only Latin-1. */
function recordHeaders(draft: Draft): Record<string, string> {
  const pairs = headerPairs(draft)
  if (pairs.length <= 1 && pairs.every(({ name, text = '' }) => SAFE_HEADER.test(`${name}: ${text}`)))
    return Object.fromEntries(pairs.map(({ name, text = '' }) => [`Record-Header-${name}`, text]))
  return { 'Record-Headers-Base64': pairs.map(({ name, base64 }) => `${name}=${base64}`).join(', ') }
}
