import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import type { TestContext } from 'node:test'
import { WebSocket } from 'ws'
import type { GatewayOptions } from '../../../../src/api/http/options.ts'
import { OriginGuard } from '../../../../src/api/http/server/cors.ts'
import { UpgradeHandler } from '../../../../src/api/http/ws/subscribe.ts'
import { contextOf } from '../support/context.ts'
import { openPorts } from '../support/test-ports.ts'
import { accountOf } from '../support/accounts.ts'
import { cleanUpAfter } from '../../../support/runner/scope.ts'

export const SESSION_FRAME_BYTES = 256 * 1024
export const SESSION_BUDGET_BYTES = 512 * 1024
export const UNFINISHED_BYTES = 256 * 1024

export type SubscribeServer = Awaited<ReturnType<typeof startSubscribeServer>>

/** What a client got so far. */
export interface Received {
  readonly socket: WebSocket
  readonly frames: { readonly text: string; readonly binary: boolean }[]
  records(): { partition: number; offset: number; text?: string }[]
  readonly closed: Promise<{ readonly code: number; readonly reason: string }>
}

type Setup = Partial<GatewayOptions>

/** A bare server on a free port that only takes subscriptions. Closed after the test. */
export async function startSubscribeServer(t: TestContext, more: Setup = {}) {
  const ports = await openPorts(t)
  const errors: unknown[] = []
  const limits = {
    inFlightBytesMax: SESSION_BUDGET_BYTES,
    sessionUnfinishedBytesMax: UNFINISHED_BYTES,
    sessionFrameBytesMax: SESSION_FRAME_BYTES,
  }
  const gateway = contextOf(ports, { ...limits, ...more }, errors)
  const { pools } = gateway.service
  const upgrade = new UpgradeHandler(gateway, new OriginGuard(gateway))
  const server = createServer()
  const sockets = new Set<Socket>()
  server.on('connection', (socket) => {
    sockets.add(socket)
    socket.once('close', () => sockets.delete(socket))
  })
  server.on(
    'upgrade',
    (request, _socket, head) => void upgrade.upgrade(request, accountOf(request.socket, pools), head),
  )
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  cleanUpAfter(t, async () => {
    const closing = upgrade.subscribers.closeAll()
    // Clients that never answer a close frame would be waited for.
    for (const socket of sockets) socket.destroy()
    server.close()
    await closing
  })
  return {
    ports,
    pools,
    subscribers: upgrade.subscribers,
    port,
    errors,
    /** The largest number of bytes buffered for one client. */
    waitingBytes: () => Math.max(0, ...[...sockets].map((socket) => socket.writableLength)),
    async subscribe(pathAndQuery: string, headers: Record<string, string> = {}) {
      const socket = new WebSocket(`ws://127.0.0.1:${port}/v1/topics/${pathAndQuery}`, { headers })
      cleanUpAfter(t, () => socket.terminate())
      const received = receive(socket)
      await once(socket, 'open')
      return received
    },
  }
}

export type TopicSetup = Setup & { readonly partitions?: number }

/** Like `startSubscribeServer`, with the topic 't'. */
export async function startWithTopic(t: TestContext, { partitions, ...more }: TopicSetup = {}) {
  const server = await startSubscribeServer(t, more)
  return { server, log: server.ports.log, topic: await server.ports.topics.add('t', partitions) }
}

function receive(socket: WebSocket): Received {
  const frames: { text: string; binary: boolean }[] = []
  socket.on('message', (data: Buffer, binary: boolean) => frames.push({ text: data.toString(), binary }))
  const closed = new Promise<{ code: number; reason: string }>((resolve) => {
    socket.once('close', (code, reason) => resolve({ code, reason: reason.toString() }))
  })
  return {
    socket,
    frames,
    closed,
    records: () =>
      frames.map(({ text }) => JSON.parse(text) as { partition: number; offset: number; text?: string }),
  }
}

/** What a refused handshake was answered. */
export interface Refusal {
  readonly status: number
  readonly headers: IncomingMessage['headers']
  readonly problem: Record<string, unknown>
}

export async function refusal(url: string, headers: Record<string, string> = {}): Promise<Refusal> {
  const socket = new WebSocket(url, { headers })
  socket.on('error', () => undefined)
  const [, response] = (await once(socket, 'unexpected-response')) as [unknown, IncomingMessage]
  const parts: Buffer[] = []
  for await (const part of response) parts.push(part as Buffer)
  return {
    status: response.statusCode ?? 0,
    headers: response.headers,
    problem: JSON.parse(Buffer.concat(parts).toString()) as Record<string, unknown>,
  }
}
