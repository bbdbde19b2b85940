import { once } from 'node:events'
import { createServer, type IncomingHttpHeaders, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { Webhook } from 'standardwebhooks'
import { within } from '../../support/eventually.ts'
import type { Scope } from '../../support/runner/scope.ts'

export interface Received {
  readonly path: string
  readonly headers: IncomingHttpHeaders
  readonly body: Buffer
  /** Whether the response was sent, or the broker has closed the connection. */
  isOver: boolean
}

/** Returns a status, or nothing if it deals with the response itself. */
export type Respond = (request: Received, response: ServerResponse) => number | void

/** An HTTP server on loopback that keeps all requests. A test can replace `respond` at any time. */
export async function startReceiver(t: Scope, respond: Respond = () => 204) {
  const requests: Received[] = []
  const server = createServer({ maxHeaderSize: 8_192 }, (incoming, response) => {
    const chunks: Buffer[] = []
    incoming.on('data', (chunk: Buffer) => chunks.push(chunk))
    incoming.on('end', () => {
      const request = {
        path: incoming.url!,
        headers: incoming.headers,
        body: Buffer.concat(chunks),
        isOver: false,
      }
      requests.push(request)
      response.on('close', () => (request.isOver = true))
      const status = receiver.respond(request, response)
      if (typeof status === 'number') response.writeHead(status).end()
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  const { port } = server.address() as AddressInfo
  const receiver = {
    port,
    url: `http://127.0.0.1:${port}`,
    requests,
    respond,
    bodies: () => requests.map(({ body }) => body.toString()),
    running: () => requests.filter(({ isOver }) => !isOver),
    /** Resolves with the request of this number, counted from 1. */
    request: (count: number) =>
      within(
        30_000,
        () =>
          requests[count - 1] ??
          Promise.reject(new Error(`Only ${requests.length} of ${count} requests came.`)),
      ),
  }
  return receiver
}

/** Whether the reference library of Standard Webhooks accepts the request, whose body must be JSON. */
export function isSignedBy(secret: string, { body, headers }: Received): boolean {
  try {
    new Webhook(secret).verify(body, headers as Record<string, string>)
    return true
  } catch {
    return false
  }
}
