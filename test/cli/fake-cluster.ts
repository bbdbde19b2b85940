import type { IncomingMessage, ServerResponse } from 'node:http'
import type { TestContext } from 'node:test'
import { buffer } from 'node:stream/consumers'
import { startHttpServer } from '../support/http-server.ts'

export interface SeenRequest {
  readonly method: string
  readonly url: string
  readonly headers: IncomingMessage['headers']
  readonly body: string
}

export interface FakeCluster {
  readonly url: string
  /** In the order of arrival. */
  readonly requests: readonly SeenRequest[]
  /** Breaks every open connection, as a broker that dies does. */
  breakConnections(): void
}

/** Handles one request. An unfinished response stays open until the connection breaks. */
export type Answer = (request: SeenRequest, response: ServerResponse) => void

/** A minimal HTTP server for command tests. */
export async function startFakeCluster(t: TestContext, answer: Answer): Promise<FakeCluster> {
  const requests: SeenRequest[] = []
  const handle = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { method = '', url = '', headers } = request
    const seen = { method, url, headers, body: (await buffer(request)).toString() }
    requests.push(seen)
    answer(seen, response)
  }
  const { server, url } = await startHttpServer(t, (request, response) => void handle(request, response))
  return { url, requests, breakConnections: () => server.closeAllConnections() }
}

export function sendJson(response: ServerResponse, status: number, body: unknown): void {
  const type = status >= 400 ? 'application/problem+json' : 'application/json'
  response.writeHead(status, { 'content-type': type }).end(JSON.stringify(body))
}

/** Gives every request the same JSON response. */
export function always(status: number, body: unknown): Answer {
  return (_, response) => sendJson(response, status, body)
}
