import type { IncomingMessage, ServerResponse } from 'node:http'
import type { BrokerId } from '../../base/ids.ts'
import { withoutPrototype } from './codec/request-codec.ts'
import { JSON_BODY_BYTES_MAX, JSON_BODY_TIMEOUT_MS, JSON_VALUES_MAX } from './limits.ts'

const CHUNKS_MAX = 16

/** An error that the internal listener returns as a problem document. */
export class RequestProblem extends Error {
  override readonly name = 'RequestProblem'
  readonly status: number
  readonly title: string
  readonly hint: string | undefined

  /** `detail` is one sentence that names the offending value. */
  constructor(status: number, title: string, detail: string, hint?: string) {
    super(detail)
    this.status = status
    this.title = title
    this.hint = hint
  }
}

export function sendJson(response: ServerResponse, status: number, json: string, headers = {}): void {
  response.writeHead(status, {
    'content-type': 'application/json',
    'cache-control': 'no-store',
    'content-length': Buffer.byteLength(json),
    ...headers,
  })
  response.end(json)
}

/** Also closes the connection, because the request body may be endless. */
export function sendProblem(
  request: IncomingMessage,
  response: ServerResponse,
  problem: RequestProblem,
): void {
  if (response.headersSent) {
    request.socket.destroy()
    return
  }
  const { status, title, message: detail, hint } = problem
  const headers = { 'content-type': 'application/problem+json', connection: 'close' }
  response.once('finish', () => request.socket.destroySoon())
  sendJson(response, status, `${JSON.stringify({ status, title, detail, hint })}\n`, headers)
}

/** Reads a finite body. Rejects with RequestProblem 413 (too large), 408 (too slow) or 400 (connection closed). */
export function readBody(message: IncomingMessage, bytesMax = JSON_BODY_BYTES_MAX): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = []
    let byteLength = 0
    const timer = setTimeout(() => {
      fail(
        new RequestProblem(408, 'Request timeout', `The body did not end within ${JSON_BODY_TIMEOUT_MS} ms.`),
      )
    }, JSON_BODY_TIMEOUT_MS)
    const fail = (problem: RequestProblem): void => {
      clearTimeout(timer)
      message.removeAllListeners('data')
      reject(problem)
    }
    message.on('data', (chunk: Buffer) => {
      byteLength += chunk.length
      // A list of one-byte chunks would take hundreds of times their size.
      if (chunks.push(chunk) > CHUNKS_MAX) chunks.push(Buffer.concat(chunks.splice(0)))
      if (byteLength > bytesMax) {
        fail(new RequestProblem(413, 'Body too large', `The body has more than ${bytesMax} bytes.`))
      }
    })
    message.on('end', () => {
      clearTimeout(timer)
      resolve(Buffer.concat(chunks, byteLength))
    })
    message.on('close', () =>
      fail(new RequestProblem(400, 'Body incomplete', 'The connection closed before the body ended.')),
    )
  })
}

/** Throws RequestProblem 400. */
export function parseJson(body: Buffer): unknown {
  // Commas, braces and brackets. Large messages are large because of their base64, which has none.
  let valueCount = 0
  for (let at = 0; at < body.length; at++)
    if ((body[at] === 0x2c || (body[at]! | 0x20) === 0x7b) && ++valueCount > JSON_VALUES_MAX)
      throw new RequestProblem(400, 'Malformed JSON', `The body has more than ${JSON_VALUES_MAX} values.`)
  try {
    return JSON.parse(body.toString('utf8'), withoutPrototype)
  } catch (error) {
    const detail = `The body is not JSON: ${(error as Error).message}`
    throw new RequestProblem(400, 'Malformed JSON', detail)
  }
}

export function headerOf(message: IncomingMessage, name: string): string | undefined {
  const value = message.headers[name]
  return typeof value === 'string' ? value : undefined
}

/** Throws RequestProblem 400. */
export function brokerHeader(request: IncomingMessage, name: string): BrokerId {
  const text = headerOf(request, name) ?? ''
  const value = /^[0-9]{1,5}$/.test(text) ? Number(text) : 0
  if (value < 1 || value > 0xffff) {
    throw new RequestProblem(
      400,
      'Unknown broker',
      `The header ${name} must be a broker id from 1 to 65535, not '${text}'.`,
    )
  }
  return value as BrokerId
}
