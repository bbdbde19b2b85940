import { base64Of, type Call } from '../../../src/snippets/call.ts'
import type { Received } from '../tail/messages.ts'
import { textOf } from '../values/bytes.ts'
import { HEAD_BYTES } from '../values/format.ts'

const HEADER_LINE = /^\s*([!#$%&'*+.^_`|~0-9A-Za-z-]{1,128})\s*:(.*)$/
/** Browsers, curl and proxies all leave such a header as it is. */
const SAFE_HEADER = /^[a-z0-9-]+: [!-~]+(?: [!-~]+)*$/

/** A record in the produce dialog. */
export interface Draft {
  readonly key: string
  /** Bytes cannot be edited. */
  readonly value: string | Uint8Array
  /** One `name: value` per line. */
  readonly headers: string
  /** The parts of a copied record that the form cannot show. */
  readonly keyBase64?: string | undefined
  readonly contentType?: string | undefined
  readonly headersBase64?: Readonly<Record<string, string>>
}

export const EMPTY_DRAFT: Draft = { key: '', value: '', headers: '' }

/** A draft that stores the same key, value and headers again. */
export function draftOf(record: Received): Draft {
  const { key, keyBase64, form, value, contentType, headers = {} } = record
  const isLine = (text: string) => text === text.trim() && !/[\r\n\u2028\u2029]/.test(text)
  const all = Object.entries(headers)
  const awkward = all
    .filter(([, text]) => !isLine(text))
    .map(([name, text]) => [name, base64Of(text)] as const)
  return {
    key: key ?? '',
    keyBase64: key === '' ? '' : keyBase64,
    value: form === 'bytes' || value.length > HEAD_BYTES ? value : textOf(value),
    contentType: contentType ?? TYPES[form ?? 'bytes'],
    headers: all.flatMap(([name, text]) => (isLine(text) ? `${name}: ${text}` : [])).join('\n'),
    headersBase64: { ...Object.fromEntries(awkward), ...record.headersBase64 },
  }
}

const TYPES = {
  json: 'application/json',
  text: 'text/plain; charset=utf-8',
  bytes: 'application/octet-stream',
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
  return typeof value === 'string' && jsonMistake(value) === undefined ? TYPES.json : TYPES.text
}

export function headerMistake({ headers }: Draft): string | undefined {
  const index = headers.split('\n').findIndex((line) => line.trim() !== '' && !HEADER_LINE.test(line))
  return index < 0 ? undefined : `Write line ${index + 1} as name: value, with no spaces in the name.`
}

/** The one request that the button sends and that all snippets show. */
export function produceCall(topic: string, draft: Draft, idempotencyKey: string): Omit<Call, 'baseUrl'> {
  return {
    method: 'POST',
    path: '/v1/topics/{topic}/records',
    params: { topic },
    query: draft.key === '' ? { keyBase64: draft.keyBase64 } : { key: draft.key },
    headers: {
      'Content-Type': contentTypeOf(draft),
      'Idempotency-Key': idempotencyKey,
      ...recordHeaders(draft),
    },
    body: draft.value,
  }
}

/** A browser reorders headers, lowers their names, and sends only Latin-1. The list in base64 arrives unchanged. */
function recordHeaders(draft: Draft): Record<string, string> {
  const pairs = draft.headers.split('\n').flatMap((line) => {
    const [, name, text = ''] = HEADER_LINE.exec(line) ?? []
    return name === undefined ? [] : [[name, text.trim()] as const]
  })
  const binary = Object.entries(draft.headersBase64 ?? {})
  const isSafe = pairs.length <= 1 && pairs.every((pair) => SAFE_HEADER.test(pair.join(': ')))
  if (isSafe && binary.length === 0)
    return Object.fromEntries(pairs.map(([name, text]) => [`Record-Header-${name}`, text]))
  const all = [...pairs.map(([name, text]) => [name, base64Of(text)]), ...binary]
  return { 'Record-Headers-Base64': all.map((pair) => pair.join('=')).join(', ') }
}
