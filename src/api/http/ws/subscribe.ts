import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import type { WebSocketServer } from 'ws'

import { SynodError } from '../../../base/errors.ts'
import type { ConnectionAccount } from '../../service/resources/connection-account.ts'
import { queryNamesOf } from '../api/validation.ts'
import { RequestContext, type GatewayContext } from '../server/context.ts'
import type { OriginGuard } from '../server/cors.ts'
import { admitRequest, rejectCredentialsInUrl, RequestCredentials } from '../server/credentials.ts'
import { endWithResponse } from '../server/http-connection.ts'
import { rejectRequest } from '../server/rejection.ts'
import { decodePath, parseQuery, rejectSecondHost } from '../server/request.ts'
import { SESSION_ROUTE, SUBSCRIBE_ROUTE } from './endpoints.ts'
import { checkHandshake, createWebSocketServer, rejection } from './handshake.ts'
import { codecOf, SUBPROTOCOLS } from './session/codecs.ts'
import { Session } from './session/session.ts'
import { subscribeNeed } from './session/subscriptions.ts'
import { LeaderRedirect, prepareSubscription } from './simple-subscription.ts'
import { WebSocketConnection } from './socket/connection.ts'
import { Subscribers, type ServedSocket } from './socket/subscribers.ts'

const SUBSCRIBE_PATH = /^\/v1\/topics\/([^/]+)\/subscribe$/
const SESSION_PARAMETERS = queryNamesOf(SESSION_ROUTE)

interface Handshake {
  readonly request: IncomingMessage
  readonly head: Buffer
  readonly context: RequestContext
  readonly headers: Record<string, string>
}

/** Creates the session or subscription that serves a socket, once its handshake is validated. */
type OpenSocket = (connection: WebSocketConnection) => ServedSocket

/** Handles upgrades of `GET /v1/topics/{topic}/subscribe` and `GET /v1/ws`. Other paths get 404. */
export class UpgradeHandler {
  readonly subscribers: Subscribers
  readonly #gateway: GatewayContext
  readonly #origins: OriginGuard
  readonly #simple: WebSocketServer
  readonly #multiplex: WebSocketServer

  constructor(gateway: GatewayContext, origins: OriginGuard) {
    this.#gateway = gateway
    this.#origins = origins
    this.subscribers = new Subscribers(gateway.options.timers)
    this.#simple = createWebSocketServer({
      messageBytesMax: 64 * 1024,
      // Simple subscriptions have no subprotocol, so never confirm one.
      chooseProtocol: () => false,
    })
    this.#multiplex = createWebSocketServer({
      messageBytesMax: gateway.options.sessionFrameBytesMax,
      chooseProtocol: (offered) => SUBPROTOCOLS.find((name) => offered.has(name)) ?? false,
    })
  }

  /** Handles a WebSocket upgrade request. Never rejects: errors are sent as the HTTP response. */
  async upgrade(request: IncomingMessage, account: ConnectionAccount, head: Buffer): Promise<void> {
    request.socket.on('error', destroySocket)
    const context = new RequestContext(this.#gateway, request, account)
    const { path, requestId, ports } = context
    const broker = String(ports.cluster.broker)
    const headers = { 'Synod-Broker': broker, 'Cache-Control': 'no-store', 'Request-Id': requestId }
    const handshake = { request, head, context, headers }
    const isSession = path === SESSION_ROUTE.path
    context.operationId = (isSession ? SESSION_ROUTE : SUBSCRIBE_ROUTE).operationId
    try {
      rejectSecondHost(request)
      this.#origins.checkOrigin(request)
      checkHandshake(request)
      rejectCredentialsInUrl(request)
      await (isSession ? this.#openSession(handshake) : this.#subscribe(handshake))
    } catch (error) {
      await reject(handshake, error)
    }
  }

  async #openSession(handshake: Handshake): Promise<void> {
    const { request, context } = handshake
    // Audit nothing here. The session does that itself, because its credentials may only arrive later, in an `auth` frame.
    await admitRequest(context, request, {
      need: { rule: SESSION_ROUTE.access },
      limit: 'streams',
      audit: 'nothing',
    })
    parseQuery(context.search, SESSION_PARAMETERS)
    const { address, isRelayed, isPrivate } = new RequestCredentials(request, context.address)
    const origin = { authorization: undefined, address, isRelayed, isPrivate }
    const codec = codecOf(request.headers['sec-websocket-protocol'])
    const open: OpenSocket = (connection) => new Session(context, connection, codec, origin)
    await this.#accept(handshake, this.#multiplex, () => Promise.resolve(open))
  }

  async #subscribe(handshake: Handshake): Promise<void> {
    const { request, context } = handshake
    const topic = topicOf(context.path)
    const need = subscribeNeed(topic, new URLSearchParams(context.search).get('group') ?? undefined)
    await admitRequest(context, request, { need, limit: 'streams', audit: 'secret-use' })
    await this.#accept(handshake, this.#simple, () =>
      prepareSubscription(context, topic, request.headers, handshake.headers),
    )
  }

  /** Runs the remaining checks in `prepare`, then sends the 101 response and starts serving the socket. */
  #accept(
    { request, head, context, headers }: Handshake,
    webSockets: WebSocketServer,
    prepare: () => Promise<OpenSocket>,
  ): Promise<void> {
    const { socket } = request
    const { options, account, meter } = context
    const addHeaders = (lines: string[]): void => {
      for (const [name, value] of Object.entries(headers)) lines.push(`${name}: ${value}`)
    }
    return this.subscribers.open(prepare, (open, serve) => {
      webSockets.once('headers', addHeaders)
      webSockets.handleUpgrade(request, socket, head, (webSocket) => {
        socket.resume()
        const connection = new WebSocketConnection(webSocket, socket, options.timers.nowMs(), account, meter)
        options.traffic.responded(context.operationId, 101)
        serve(open(connection))
      })
      webSockets.off('headers', addHeaders)
    })
  }
}

async function reject({ request, context, headers }: Handshake, error: unknown): Promise<void> {
  const { socket } = request
  const { lingerMs } = context.options
  if (error instanceof LeaderRedirect)
    return endWithResponse(
      socket,
      { status: 307, headers: { ...headers, Location: error.location }, body: '' },
      lingerMs,
    )
  await rejectRequest(context, request, {
    error,
    send: (problem) => endWithResponse(socket, rejection(problem, headers), lingerMs),
    abort: () => socket.destroy(),
  })
}

/** Extracts the topic name from a subscribe URL's path. Errors: 'not-found', 'malformed-request'. */
function topicOf(path: string): string {
  const encoded = SUBSCRIBE_PATH.exec(path)?.[1]
  if (encoded !== undefined) return decodePath(encoded)
  throw new SynodError('not-found', `There is no WebSocket at '${path.slice(0, 200)}'.`, {
    hint: 'Subscribe at /v1/topics/{topic}/subscribe.',
  })
}

function destroySocket(this: Duplex): void {
  this.destroy()
}
