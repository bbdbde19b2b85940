import assert from 'node:assert/strict'
import { once } from 'node:events'
import { request } from 'node:http'
import type { TestContext } from 'node:test'
import { WebSocket } from 'ws'
import { PLENTY, SessionClient } from '../../api/http/ws/session-client.ts'
import { eventually } from '../../support/eventually.ts'
import { bearer } from './secured-cluster.ts'

const PATIENCE = { timeoutMs: 20_000 }

/** A long request of any kind, as its client sees it. */
export interface Connection {
  /** Everything that has arrived. */
  text: string
  /** Resolves with the close code of a WebSocket, or the status of a response. */
  readonly ended: Promise<number>
  send(text: string): void
}

export function receives(connection: Connection, text: string): Promise<void> {
  return eventually(
    () => assert.ok(connection.text.includes(text), `${text} in ${connection.text}`),
    PATIENCE,
  )
}

/** `line` is a method and a URL. The body of an ingest or a produce stays open. */
export function openHttp(t: TestContext, line: string, headers: Record<string, string>): Connection {
  const [method, url = ''] = line.split(' ')
  const outgoing = request(url, { method, headers, agent: false }).on('error', () => {})
  t.after(() => outgoing.destroy())
  const ended = new Promise<number>((resolve) =>
    outgoing.on('response', (response) => {
      response.on('data', (chunk: Buffer) => (connection.text += chunk.toString()))
      response.on('error', () => {}).on('close', () => resolve(response.statusCode!))
    }),
  )
  const connection: Connection = { text: '', ended, send: (text) => void outgoing.write(text) }
  if (method === 'GET' || url.includes('/groups/')) outgoing.end()
  else outgoing.flushHeaders()
  return connection
}

export async function openSocket(
  t: TestContext,
  url: string,
  headers: Record<string, string>,
  firstFrame?: object,
): Promise<Connection> {
  const socket = new WebSocket(url.replace('http', 'ws'), { headers })
  t.after(() => socket.terminate())
  const ended = new Promise<number>((resolve) => socket.on('close', resolve))
  const connection: Connection = { text: '', ended, send: (text) => socket.send(text) }
  socket.on('message', (data: Buffer) => (connection.text += data.toString()))
  await once(socket, 'open')
  if (firstFrame !== undefined) socket.send(JSON.stringify(firstFrame))
  return connection
}

class PatientClient extends SessionClient {
  protected override timeoutMs = PATIENCE.timeoutMs
}

export async function openSession(
  t: TestContext,
  url: string,
  { credential, protocol = 'synod.v1.json' }: { credential?: string; protocol?: string } = {},
): Promise<SessionClient> {
  const socket = new WebSocket(`${url.replace('http', 'ws')}/v1/ws`, protocol, {
    headers: bearer(credential),
  })
  t.after(() => socket.terminate())
  const client = new PatientClient(socket)
  await once(socket, 'open')
  return client
}

export function subscribeFrame(sid: string, topic: string, more: object = {}) {
  return { type: 'subscribe', id: sid, sid, topic, from: 'earliest', credit: PLENTY, ...more }
}
