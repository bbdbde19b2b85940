import type { IncomingHttpHeaders } from 'node:http'
import type { Socket } from 'node:net'

import type { RequestHead } from '../server/request.ts'

/** The largest HTTP head that the fast path accepts. It is small, because an idle connection keeps its latest head in memory. */
const HEAD_BYTES_MAX = 4 * 1024
const BODY_BYTES_MAX = 256 * 1024

/** Matches the subset of HTTP/1.1 that all parsers read alike: printable ASCII, one space after each colon, no padding or folding. */
const SIMPLE_HEAD =
  /^POST (\/[\w.~%!$&'()*+,;=:@/?-]*) HTTP\/1\.1\r\n((?:[A-Za-z\d-]+: [!-~](?:[ -~]*[!-~])?\r\n){1,32})\r\n$/
const LENGTH = /^(?:0|[1-9]\d{0,5})$/
/** Headers that rule out the fast path. They affect framing, the connection or the response headers, or Node stores them as a list. */
const NOT_SIMPLE = new Set([
  'transfer-encoding',
  'expect',
  'upgrade',
  'proxy-connection',
  'origin',
  'set-cookie',
])

/** The head of a POST with a short body of known length, on a connection that stays open. */
export interface SimpleHead extends RequestHead {
  /** The raw head as Latin-1 text, including the empty line that ends it. */
  readonly text: string
  readonly url: string
  readonly bodyLength: number
}

/** Parses the HTTP head at the start of `bytes`. Undefined if it is incomplete, or outside the subset that the fast path handles. */
export function parseSimpleHead(bytes: Buffer, socket: Socket): SimpleHead | undefined {
  const length = bytes.indexOf('\r\n\r\n') + 4
  if (length < 4 || length > HEAD_BYTES_MAX) return undefined
  const text = bytes.toString('latin1', 0, length)
  const match = SIMPLE_HEAD.exec(text)
  if (match === null) return undefined
  const lines = match[2]!
  const headers: IncomingHttpHeaders = {}
  const rawHeaders: string[] = []
  for (let start = 0; start < lines.length;) {
    const colon = lines.indexOf(':', start)
    const end = lines.indexOf('\r', colon)
    const rawName = lines.slice(start, colon)
    const name = rawName.toLowerCase()
    // Leave requests with a repeated header to Node's parser, which joins some repeated headers and drops others.
    if (name in headers || NOT_SIMPLE.has(name)) return undefined
    rawHeaders.push(rawName, (headers[name] = lines.slice(colon + 2, end)))
    start = end + 2
  }
  const { connection = 'keep-alive', 'content-length': declared = '' } = headers
  const bodyLength = LENGTH.test(declared) ? Number(declared) : Infinity
  if (bodyLength > BODY_BYTES_MAX || connection.toLowerCase() !== 'keep-alive') return undefined
  return { method: 'POST', url: match[1]!, httpVersion: '1.1', headers, rawHeaders, socket, text, bodyLength }
}
