import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { WebSocketServer } from 'ws'
import { UNKNOWN_CALLER } from '../../../services/access/principal.ts'
import { Meter } from '../../../services/access/limits/meter.ts'
import type { Arrival, Gate } from '../../service/gate.ts'
import { rejectCredentialsInUrl, RequestCaller, type Need } from '../server/credentials.ts'
import type { ConnectionAccount } from '../../service/shared/connection-account.ts'
import type { OriginGuard } from '../server/cors.ts'
import { endWithResponse } from '../server/http-connection.ts'
import { parseQuery } from '../server/request.ts'
import { TEXT_CODEC } from './session/codecs.ts'
import { SYSTEM_CLOCK, type Timers } from '../../../base/time/clock.ts'
import { checkHandshake, rejection } from './handshake.ts'
import { isUnconfirmed } from './socket/close-code.ts'
import { WebSocketConnection } from './socket/connection.ts'
import type { SessionParts } from './session/session-produces.ts'
import { Session, SESSION_PATH } from './session/session.ts'
import { codecOf, SUBPROTOCOLS } from './session/session-protocol.ts'
import { SimpleSession, type ServedSocket } from './simple-session.ts'
import { Subscribers } from './socket/subscribers.ts'
import { needOfSubscription, prepareSubscription, readAddress, LeaderRedirect } from './simple-subscription.ts'
import { createWebSocketServer } from './web-socket-server.ts'

export interface SubscribeDependencies {
  readonly sessions: SessionParts
  readonly origins: OriginGuard
  readonly gate: Gate
  readonly newRequestId: () => string
  readonly timers?: Timers
}

interface Handshake extends Arrival {
  readonly request: IncomingMessage
  readonly socket: Socket
  readonly head: Buffer
  readonly headers: Readonly<Record<string, string>>
}

/** A validated handshake. */
interface Prepared {
  readonly webSockets: WebSocketServer
  readonly open: (connection: WebSocketConnection) => ServedSocket
}

/** Handles upgrades of `GET /v1/topics/{topic}/subscribe` and `GET /v1/ws`. Other paths get 404. */
export class UpgradeHandler {
  readonly subscribers: Subscribers
  readonly #dependencies: SubscribeDependencies
  readonly #timers: Timers
  readonly #simple: WebSocketServer
  readonly #multiplex: WebSocketServer

  constructor(dependencies: SubscribeDependencies) {
    const { options } = dependencies.sessions.gateway
    this.#dependencies = dependencies
    this.#timers = dependencies.timers ?? SYSTEM_CLOCK
    this.subscribers = new Subscribers(this.#timers)
    this.#simple = createWebSocketServer({
      messageBytesMax: 64 * 1024,
      // Simple subscriptions have no subprotocol, so never confirm one.
      chooseProtocol: () => false,
    })
    this.#multiplex = createWebSocketServer({
      messageBytesMax: options.sessionFrameBytesMax,
      chooseProtocol: (offered) => SUBPROTOCOLS.find((name) => offered.has(name)) ?? false,
    })
  }

  /** Errors are sent as the handshake's response. Never rejects. */
  async upgrade(request: IncomingMessage, account: ConnectionAccount, head: Buffer): Promise<void> {
    const { socket } = request
    socket.on('error', destroySocket)
    const requestId = this.#dependencies.newRequestId()
    const { ports, options, addresses, usage } = this.#dependencies.sessions.gateway
    const path = (request.url ?? '/').split('?', 1)[0] ?? '/'
    const address = addresses.of(request)
    const broker = String(ports.cluster.broker)
    const handshake: Handshake = {
      request,
      socket,
      head,
      requestId,
      headers: { 'Synod-Broker': broker, 'Cache-Control': 'no-store', 'Request-Id': requestId },
      ports,
      options,
      path,
      host: request.headers.host ?? 'localhost',
      address,
      peer: addresses.peerOf(request),
      principal: UNKNOWN_CALLER,
      meter: new Meter(usage, UNKNOWN_CALLER, address),
      account,
      changes: undefined,
      operationId: path === SESSION_PATH ? 'openSession' : 'subscribeTopic',
    }
    try {
      const need = await this.#admit(handshake)
      await this.subscribers.open(
        () => this.#prepare(handshake, need),
        (prepared, serve) => this.#accept(handshake, prepared, serve),
      )
    } catch (error) {
      await this.#reject(handshake, error)
    }
  }

  /** Checks the caller. Returns what a simple subscription needs, or undefined for a session. */
  async #admit(handshake: Handshake): Promise<Need | undefined> {
    const { request, path } = handshake
    this.#dependencies.origins.checkOrigin(request)
    checkHandshake(request)
    rejectCredentialsInUrl(request)
    const need = path === SESSION_PATH ? undefined : needOfSubscription(request)
    await this.#dependencies.gate.admit(request, handshake, {
      rule: need?.requirement ?? 'anyone',
      target: need?.target ?? {},
      limit: limitStream,
      // A session records this itself, because its credentials may arrive in a frame.
      audit: need === undefined ? 'nothing' : 'secret-use',
    })
    return need
  }

  /** Runs the remaining checks before the 101 response, cheapest first. */
  async #prepare(handshake: Handshake, need: Need | undefined): Promise<Prepared> {
    const { request, requestId, path, meter } = handshake
    const { gateway } = this.#dependencies.sessions
    const isSession = need === undefined
    if (isSession) parseQuery((request.url ?? '').slice(SESSION_PATH.length + 1), ['ticket'])
    const address = isSession ? undefined : readAddress(request)
    const { options, longRequests } = gateway
    if (address === undefined || need === undefined) return this.#sessionOf(handshake)
    const openFeed = await prepareSubscription(gateway, address, handshake, this.#timers)
    const source = { options, requestId, path }
    return {
      webSockets: this.#simple,
      open: (connection) => new SimpleSession(connection, { openFeed, source, longRequests, meter, need }),
    }
  }

  #sessionOf({ request, requestId, host, address, peer, meter }: Handshake): Prepared {
    const { isRelayed, isPrivate } = new RequestCaller(request, address)
    const codec = codecOf(request.headers['sec-websocket-protocol'])
    return {
      webSockets: this.#multiplex,
      open: (connection) =>
        new Session(connection, {
          parts: this.#dependencies.sessions,
          codec: codec ?? TEXT_CODEC,
          isProtocolUnknown: codec === undefined,
          timers: this.#timers,
          requestId,
          host,
          address,
          peer,
          meter,
          caller: { authorization: undefined, address, isRelayed, isPrivate },
        }),
    }
  }

  #accept(handshake: Handshake, prepared: Prepared, serve: (session: ServedSocket) => void): void {
    const { request, socket, head, headers } = handshake
    const { webSockets } = prepared
    const addHeaders = (lines: string[]): void => {
      for (const [name, value] of Object.entries(headers)) lines.push(`${name}: ${value}`)
    }
    webSockets.once('headers', addHeaders)
    webSockets.handleUpgrade(request, socket, head, (webSocket) => {
      const connection = new WebSocketConnection(
        webSocket,
        socket,
        this.#timers.nowMs(),
        handshake.account,
        handshake.meter,
      )
      handshake.options.traffic.responded(handshake.operationId, 101)
      serve(prepared.open(connection))
    })
    webSockets.off('headers', addHeaders)
  }

  async #reject(handshake: Handshake, error: unknown): Promise<void> {
    const { request, socket, headers, options } = handshake
    if (error instanceof LeaderRedirect) {
      const redirect = { status: 307, headers: { ...headers, Location: error.location }, body: '' }
      return endWithResponse(socket, redirect, options.lingerMs)
    }
    await this.#dependencies.gate.reject(request, handshake, {
      error,
      isIdempotent: isUnconfirmed(error),
      send: (problem) => endWithResponse(socket, rejection(problem, headers), options.lingerMs),
      abort: () => socket.destroy(),
    })
  }
}

function limitStream(meter: Meter): void {
  meter.checkStreams()
  meter.admitRequest()
}

function destroySocket(this: Duplex): void {
  this.destroy()
}
