// One HTTP request to S3. It does not use `fetch`, which copies a body several times.
import { createHash } from 'node:crypto'
import { request as httpRequest, type Agent, type IncomingMessage } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { getSystemErrorMap } from 'node:util'
import { codeOf, messageOf } from '../errors.ts'
import { FILE_BYTES_MAX, StoreError, type ByteRange } from './store.ts'

const ERROR_BYTES_MAX = 64 * 1024
const HASHED_BYTES_PER_TURN = 1024 * 1024

export interface S3Request {
  readonly method: 'GET' | 'PUT' | 'DELETE'
  readonly body?: Uint8Array
  /** The part of the response to keep. */
  readonly range?: ByteRange | undefined
}

/** The SHA-256 in hexadecimal digits. It lets other work run in between, because a block takes a tenth of a second. */
export async function hashInTurns(body: Uint8Array = new Uint8Array()): Promise<string> {
  const hash = createHash('sha256')
  for (let at = 0; at < body.length; at += HASHED_BYTES_PER_TURN) {
    if (at > 0) await nextTurn()
    hash.update(body.subarray(at, at + HASHED_BYTES_PER_TURN))
  }
  return hash.digest('hex')
}

/** Holds no more of the response than was asked for, whatever the server sends. Errors: `StoreError`. */
export async function exchangeWithS3(
  { url, headers }: { readonly url: URL; readonly headers: Headers },
  { method, body, range }: S3Request,
  { signal, agent }: { readonly signal: AbortSignal; readonly agent: Agent | undefined },
): Promise<{ status: number; bytes: Buffer }> {
  const send = url.protocol === 'https:' ? httpsRequest : httpRequest
  const request = send(url, { method, headers: Object.fromEntries(headers), signal, agent })
  // HTTP has no empty range.
  if (range !== undefined)
    request.setHeader('range', `bytes=${range.position}-${range.position + Math.max(1, range.bytes) - 1}`)
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request.on('response', resolve).on('error', reject).end(body)
    })
    const status = response.statusCode!
    const isFile = status < 300 && method === 'GET'
    const bytes = await (isFile ? readFile(response, url, range) : readPart(response, 0, ERROR_BYTES_MAX))
    return { status, bytes }
  } catch (cause) {
    if (cause instanceof StoreError) throw cause
    throw new StoreError('temporary', `S3 does not respond at ${url.origin}: ${failureText(cause)}.`, {
      hint: `Check ${agent === undefined ? '' : 'HTTPS_PROXY, '}AWS_ENDPOINT_URL and AWS_REGION. For a private CA, set NODE_EXTRA_CA_CERTS.`,
      cause,
    })
  } finally {
    // This ends an upload that the server has refused early. A connection whose exchange is complete stays open.
    request.destroy()
  }
}

async function readFile(response: IncomingMessage, url: URL, range: ByteRange | undefined): Promise<Buffer> {
  const { statusCode, headers } = response
  if (range === undefined) {
    if (!(Number(headers['content-length']) > FILE_BYTES_MAX)) {
      const bytes = await readPart(response, 0, FILE_BYTES_MAX + 1)
      if (bytes.length <= FILE_BYTES_MAX) return bytes
    }
    throw new StoreError('refused', `${url.href} is larger than any file that Synod writes.`)
  }
  // A server may ignore the range, and send the whole file.
  const start = statusCode === 206 ? Number(/^bytes (\d+)-/.exec(headers['content-range'] ?? '')?.[1]) : 0
  if (start <= range.position) return readPart(response, range.position - start, range.bytes)
  throw new StoreError('refused', `${url.origin} has sent another part of a file than was requested.`)
}

/** Reads up to `count` bytes after the first `skipped`, and closes the connection if more follow. */
async function readPart(response: IncomingMessage, skipped: number, count: number): Promise<Buffer> {
  const parts: Buffer[] = []
  let at = -skipped
  for await (const chunk of response as AsyncIterable<Buffer>) {
    if (at + chunk.length > 0) parts.push(chunk.subarray(Math.max(0, -at), count - at))
    at += chunk.length
    if (at > count) break
  }
  return Buffer.concat(parts)
}

/** Why a request failed, such as 'connection refused'. */
export function failureText(error: unknown): string {
  if (error instanceof AggregateError) return failureText(error.errors[0])
  const { errno = 0 } = error as { errno?: number }
  return getSystemErrorMap().get(errno)?.[1] ?? (messageOf(error) || codeOf(error))
}
