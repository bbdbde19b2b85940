import type { IncomingMessage } from 'node:http'

import { unknownNameHint } from '../../../base/did-you-mean.ts'
import { invalidParameter, SynodError } from '../../../base/errors.ts'

/** The parts of a request that the gateway reads, apart from its body. Node's server and the fast path both provide it. */
export type RequestHead = Pick<
  IncomingMessage,
  'method' | 'url' | 'httpVersion' | 'headers' | 'rawHeaders' | 'socket'
>

export type Query = ReadonlyMap<string, string | readonly string[]>

export const NO_QUERY: Query = new Map()

/**
 * Parameters that tools add automatically: cache busters (jQuery's `_`, the `r` of EventSource polyfills) and link
 * tracking. Every endpoint ignores them, so the API must not use these names.
 */
const ADDED_BY_TOOLS =
  /^(?:_[a-z]*|r|t|ts|cb|nocache|cachebust(?:er)?|evs_preamble|utm_\w+|fbclid|gclid)(?:=|$)/i
/** Maps the query parameter names that EventSource polyfills use to the API's own. */
const ALIASES: ReadonlyMap<string, string> = new Map([['evs_last_event_id', 'lastEventId']])

const GROUP_HINT =
  'A consumer group needs acknowledgements. Use POST /v1/topics/{topic}/groups/{group}/next, or a WebSocket at ' +
  '/v1/topics/{topic}/subscribe?group={group}.'

/** Throws 'malformed-request' for a repeated Host header. Node keeps the first, but a proxy may have routed by another (RFC 9112, 3.2). */
export function rejectSecondHost({ rawHeaders }: RequestHead): void {
  let count = 0
  for (let index = 0; index < rawHeaders.length; index += 2)
    if (rawHeaders[index]!.length === 4 && rawHeaders[index]!.toLowerCase() === 'host') count++
  if (count > 1)
    throw new SynodError('malformed-request', 'The request has more than one Host header.', {
      hint: 'Send exactly one. If your client does, a proxy has added another.',
    })
}

/** The query string without cache busters and tracking parameters, such as `_` and `utm_source`. */
export function withoutToolParameters(search: string): string {
  if (search === '') return search
  return search
    .split('&')
    .filter((part) => !ADDED_BY_TOOLS.test(part))
    .join('&')
}

/**
 * Parses a query string. Rejects unknown parameters, and repeated ones unless they are among `lists`, so that a typo cannot silently
 * change the result.
 */
export function parseQuery(search: string, known: readonly string[], lists: readonly string[] = []): Query {
  if (search === '') return NO_QUERY
  const query = new Map<string, string | string[]>()
  for (const part of search.split('&')) {
    if (part === '' || ADDED_BY_TOOLS.test(part)) continue
    const equals = part.indexOf('=')
    const written = decode(equals === -1 ? part : part.slice(0, equals))
    const name = ALIASES.get(written) ?? written
    if (!known.includes(name))
      throw new SynodError('unknown-parameter', `There is no parameter '${written}' here.`, {
        hint: name === 'group' ? GROUP_HINT : unknownNameHint(name, known),
      })
    const value = equals === -1 ? '' : decode(part.slice(equals + 1))
    const earlier = query.get(name)
    if (earlier === undefined) query.set(name, lists.includes(name) ? [value] : value)
    else if (typeof earlier !== 'string') earlier.push(value)
    else throw invalidParameter(`The parameter '${name}' appears twice.`, `Send '${name}' once.`)
  }
  return query
}

function decode(text: string): string {
  if (!text.includes('%') && !text.includes('+')) return text
  try {
    return decodeURIComponent(text.replaceAll('+', ' '))
  } catch {
    throw invalidParameter(
      `'${text}' is not percent-encoded UTF-8.`,
      'Write a literal percent sign as %25, or use curl -G --data-urlencode.',
    )
  }
}

/** Percent-decodes a URL path. Throws 'malformed-request' if the encoding is invalid. */
export function decodePath(text: string): string {
  if (!text.includes('%')) return text
  try {
    return decodeURIComponent(text)
  } catch {
    throw new SynodError('malformed-request', `'${text.slice(0, 200)}' is not percent-encoded UTF-8.`, {
      hint: 'Write a literal percent sign as %25.',
    })
  }
}

export function hasBody(request: IncomingMessage): boolean {
  const { headers } = request
  return headers['transfer-encoding'] !== undefined || (headers['content-length'] ?? '0') !== '0'
}

export function isGzipped({ headers }: RequestHead): boolean {
  return /^\s*(?:x-)?gzip\s*$/i.test(headers['content-encoding'] ?? '')
}

/** Throws 'unsupported-media-type' if the request has a Content-Encoding other than `identity`. */
export function checkEncoding({ headers }: RequestHead): void {
  const encoding = headers['content-encoding'] ?? 'identity'
  if (encoding.trim().toLowerCase() === 'identity') return
  throw new SynodError('unsupported-media-type', `The body has the encoding '${encoding.slice(0, 100)}'.`, {
    hint: 'Omit Content-Encoding: only …/lines takes one, and only gzip. Decompress the body, or store it as is with Content-Type: application/gzip.',
  })
}
