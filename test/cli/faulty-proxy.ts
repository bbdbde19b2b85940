import {
  request as forward,
  type IncomingHttpHeaders,
  type IncomingMessage,
  type ServerResponse,
} from 'node:http'
import { connect } from 'node:net'
import { createInterface } from 'node:readline'
import type { Duplex } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import type { TestContext } from 'node:test'
import { startHttpServer } from '../support/http-server.ts'

export interface SeenRequest {
  readonly method: string
  /** Decoded, with the query. */
  readonly path: string
  readonly headers: IncomingHttpHeaders
  readonly body: string
}

export type Fault =
  /** The broker executes the request, and the connection breaks instead of a response. */
  | 'lost-response'
  /** The connection breaks after this many lines of the response. */
  | { readonly breakAfterLines: number }
  /** The same for a binary response. */
  | { readonly breakAfterBytes: number }
  /** The broker gets another path. */
  | { readonly path: string }
  /** The broker does not get the request. This is the response of one that has lost its peers, or of a foreign server. */
  | { readonly status: number; readonly body: string }

export interface FaultyProxy {
  readonly url: string
  /** In the order of arrival. */
  readonly requests: SeenRequest[]
  /** Called before each request is passed on. */
  fault: (request: SeenRequest) => Fault | void | Promise<Fault | void>
  breakConnections(): void
}

/** Stands between a command and a real broker. */
export async function startFaultyProxy(t: TestContext, brokerUrl: string): Promise<FaultyProxy> {
  const handle = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { method = '', url: path = '', headers } = request
    const bytes = await buffer(request)
    const seen = { method, path: decodeURIComponent(path), headers, body: bytes.toString() }
    proxy.requests.push(seen)
    const fault = await proxy.fault(seen)
    if (typeof fault === 'object' && 'status' in fault) {
      const type = fault.body.startsWith('<') ? 'text/html' : 'application/json'
      return void response.writeHead(fault.status, { 'content-type': type }).end(fault.body)
    }
    const isRedirected = typeof fault === 'object' && 'path' in fault
    const upstream = forward(
      brokerUrl + (isRedirected ? fault.path : path),
      { method, headers, agent: false },
      (answer) => {
        answer.on('error', () => response.socket?.end())
        if (fault === 'lost-response') return void response.destroy()
        response.writeHead(answer.statusCode!, { ...answer.headers, connection: 'keep-alive' }).flushHeaders()
        if (fault === undefined || isRedirected) return void answer.pipe(response)
        if ('breakAfterBytes' in fault)
          return void buffer(answer).then((body) =>
            response.write(body.subarray(0, fault.breakAfterBytes), () => response.socket?.end()),
          )
        let left = fault.breakAfterLines
        createInterface(answer)
          .on(
            'line',
            (line) => left-- > 0 && response.write(`${line}\n`, () => left <= 0 && response.socket?.end()),
          )
          .on('error', () => undefined)
      },
    )
    response.on('close', () => upstream.destroy())
    upstream.on('error', () => response.destroy()).end(bytes)
  }
  const { server, url } = await startHttpServer(t, (request, response) => void handle(request, response))
  // On a busy machine, an idle connection could time out just as a command reuses it.
  server.keepAliveTimeout = 0
  // WebSockets pass without faults, until `breakConnections`.
  const sockets: Duplex[] = []
  server.on('upgrade', ({ url: path, headers }, socket) => {
    const { hostname, port } = new URL(brokerUrl)
    const upstream = connect(Number(port), hostname)
    const fields = Object.entries(headers).map(([name, value]) => `${name}: ${String(value)}\r\n`)
    upstream.write(`GET ${path} HTTP/1.1\r\n${fields.join('')}\r\n`)
    socket.pipe(upstream).pipe(socket)
    for (const each of [socket, upstream]) sockets.push(each.on('error', () => undefined))
  })
  const breakConnections = (): void => {
    server.closeAllConnections()
    for (const socket of sockets.splice(0)) socket.destroy()
  }
  t.after(breakConnections)
  const proxy: FaultyProxy = {
    url,
    requests: [],
    fault: () => {},
    breakConnections,
  }
  return proxy
}

function problemFault(status: number, problem: object): Fault {
  return { status, body: JSON.stringify({ status, hint: 'Check the brokers.', ...problem }) }
}

export const NO_QUORUM = problemFault(503, {
  code: 'no-quorum',
  detail: 'There is no quorum.',
  retryable: true,
  sideEffects: 'none',
})
export const OUTCOME_UNKNOWN = problemFault(504, {
  code: 'outcome-unknown',
  detail: 'The outcome is unknown.',
  retryable: false,
  sideEffects: 'possible',
})
export const rateLimited = (retryAfterMs: number): Fault =>
  problemFault(429, {
    code: 'rate-limited',
    detail: 'Too many requests.',
    retryable: true,
    sideEffects: 'none',
    retryAfterMs,
  })
