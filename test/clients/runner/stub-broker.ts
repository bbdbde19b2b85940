import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { WebSocketServer } from 'ws'

const RECORD = { topic: 'stub', partition: 0, offset: 0, timestamp: '2026-01-31T12:00:00.000Z' }
const PROBLEM = { code: 'no-leader', status: 503, retryable: true, sideEffects: 'none' }
const LARGE_FRAME_BYTES = 32 * 1024 * 1024

/** Responses that a real broker cannot be made to give on demand; see "The stub" in clients/CONFORMANCE.md. */
export async function startStubBroker(): Promise<{ readonly url: string; stop(): void }> {
  const seen = new Set<string>()
  const server = createServer((request, response) => {
    const topic = request.url?.split('/')[3]
    if (request.url === '/hook') return void response.writeHead(204).end()
    if (topic === 'lossy') return void answerOnlyRepeats(request, response, seen)
    const line = JSON.stringify(RECORD)
    response.writeHead(200, { 'content-type': 'application/x-ndjson' })
    if (topic === 'half-line') return void response.end(`${line}\n${line}`)
    if (topic === 'no-end') return void response.end(`${line}\n`)
    const last = topic === 'problem' ? JSON.stringify({ problem: PROBLEM }) : line
    response.write(`${line}\n${last}\n`, () => request.socket.end())
  })
  new WebSocketServer({ server }).on('connection', (socket, request) => {
    const record = {
      ...RECORD,
      key: request.headers.origin ?? 'no origin',
      form: 'text',
      size: LARGE_FRAME_BYTES,
    }
    const header = Buffer.from(JSON.stringify({ type: 'records', records: [record], cursor: 'stub' }))
    const length = Buffer.alloc(4)
    length.writeUInt32BE(header.length)
    socket.on('error', () => undefined)
    socket.send(Buffer.concat([length, header, Buffer.alloc(LARGE_FRAME_BYTES, 'x')]))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    stop: () => void server.close(),
  }
}

/** Loses the response to each request that it has not seen before. A PUT counts as seen only with its idempotency key. */
async function answerOnlyRepeats(
  request: IncomingMessage,
  response: ServerResponse,
  seen: Set<string>,
): Promise<void> {
  const { method, url, headers } = request
  await once(request.resume(), 'end')
  const identity = JSON.stringify([method, url, headers['idempotency-key']])
  if (!seen.has(identity)) {
    if (method !== 'PUT' || 'idempotency-key' in headers) seen.add(identity)
    return void request.socket.destroy()
  }
  const receipt = {
    topic: 'lossy',
    schedule: 'a',
    at: RECORD.timestamp,
    duplicate: true,
    outcome: 'cancelled',
  }
  response
    .writeHead(200, { 'content-type': 'application/json', connection: 'close' })
    .end(JSON.stringify(receipt))
}
