import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { WebSocketServer } from 'ws'
import { UNKNOWN_CALLER } from '../../access/principal.ts'
import { SynodError } from '../../errors.ts'
import { Meter } from '../../limits/meter.ts'
import { Ticker } from '../../time/ticker.ts'
import { invariant } from '../../types/invariant.ts'
import { admit, rejectCredentialsInUrl, RequestCaller } from '../server/caller.ts'
import type { OriginGuard } from '../server/cors.ts'
import { endWithResponse } from '../server/http-connection.ts'
import { withResourceMetadata } from '../server/protected-resource.ts'
import { parseQuery } from '../server/request.ts'
import { auditError, auditSecretUse, type AuditContext } from '../server/request-audit.ts'
import { TEXT_CODEC } from './session/session-json.ts'
import { draining, toProblem, type Problem } from '../problem.ts'
import { SYSTEM_CLOCK, type Timers } from '../../time/clock.ts'
import { checkHandshake, rejection } from './handshake.ts'
import { CLOSE_CODE, isUnconfirmed } from './close-code.ts'
import { WebSocketConnection } from './connection.ts'
import { needsAuth } from './session/session-access.ts'
import type { SessionParts } from './session/session-produces.ts'
import { Session, SESSION_PATH } from './session/session.ts'
import { codecOf, SUBPROTOCOLS } from './session/session-protocol.ts'
import { SimpleSession, type ServedSocket } from './simple-session.ts'
import { needOfSubscription, prepareSubscription, readAddress, LeaderRedirect } from './subscription.ts'
import { createWebSocketServer } from './web-socket-server.ts'

const HANDSHAKE_MS_MAX = 5_000
const SWEEP_MS = 5_000
/** The time between `goaway` and the close, in which a client can open a session on another broker. */
const GOAWAY_MS = 1_000
/** How long clients have to answer the close frame when this broker stops. */
const CLOSE_MS_MAX = 2_000

export interface SubscribeDependencies {
  readonly sessions: SessionParts
  readonly origins: OriginGuard
  readonly newRequestId: () => string
  readonly timers?: Timers
}

interface Handshake {
  readonly request: IncomingMessage
  readonly socket: Duplex
  readonly head: Buffer
  readonly headers: Readonly<Record<string, string>>
  readonly requestId: string
  readonly path: string
  readonly address: string
  /** Its principal is the caller, once that is known. */
  readonly meter: Meter
  readonly describe: (error: unknown) => Problem
}

/** A validated handshake. */
interface Prepared {
  readonly webSockets: WebSocketServer
  readonly open: (connection: WebSocketConnection, handshake: Handshake) => ServedSocket
}

/** Handles upgrades of `GET /v1/topics/{topic}/subscribe` and `GET /v1/ws`. Other paths get 404. */
export class UpgradeHandler {
  readonly #dependencies: SubscribeDependencies
  readonly #timers: Timers
  readonly #simple: WebSocketServer
  readonly #multiplex: WebSocketServer
  readonly #sessions = new Set<ServedSocket>()
  /** For each pending handshake, the function that fails it. */
  readonly #handshakes = new Set<(error: SynodError) => void>()
  readonly #unauthenticated = new Set<unknown>()
  #isClosing = false
  #sweeps: Ticker | undefined
  #whenEmpty: (() => void) | undefined

  constructor(dependencies: SubscribeDependencies) {
    const { options } = dependencies.sessions.gateway
    invariant(options.subscribersMax >= 1, 'The subscriber limit is positive.')
    this.#dependencies = dependencies
    this.#timers = dependencies.timers ?? SYSTEM_CLOCK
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

  /** Open sockets and pending handshakes. */
  get count(): number {
    return this.#sessions.size + this.#handshakes.size
  }

  /** Errors are sent as the handshake's response. It rejects only if that fails. */
  async upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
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
      path,
      address,
      meter: new Meter(usage, UNKNOWN_CALLER, address),
      describe: this.#describer(requestId, path),
    }
    try {
      const prepared = await this.#withTimeout(() => this.#prepare(handshake))
      this.#accept(handshake, prepared)
    } catch (error) {
      auditError(
        this.#auditContext(handshake),
        path === SESSION_PATH ? 'openSession' : 'subscribeTopic',
        error,
      )
      const response =
        error instanceof LeaderRedirect
          ? { status: 307, headers: { ...handshake.headers, Location: error.location }, body: '' }
          : rejection(
              withResourceMetadata(handshake.describe(error), ports, request.headers.host),
              handshake.headers,
            )
      endWithResponse(socket, response, options.lingerMs)
    }
    this.#settle()
  }

  /** Rejects new handshakes, sends `goaway` and closes all sockets. Destroys those that do not respond. */
  async closeAll(): Promise<void> {
    this.#isClosing = true
    for (const fail of this.#handshakes) fail(draining())
    const notified = [...this.#sessions].filter((session) => session.announceClose(GOAWAY_MS))
    const isNotified = new Set(notified)
    for (const session of this.#sessions)
      if (!isNotified.has(session)) session.close(CLOSE_CODE.STOPPING, 'The broker is shutting down')
    if (this.count === 0) return
    const closeTimer = this.#timers.later(
      () => {
        for (const session of notified) session.close(CLOSE_CODE.GOING_AWAY, 'The broker is shutting down')
      },
      notified.length === 0 ? 0 : GOAWAY_MS,
    )
    const timer = this.#timers.later(() => {
      for (const session of this.#sessions) session.terminate()
      // Do not wait any longer for a coordinator to confirm acks. The leases cover that case.
      this.#sessions.clear()
      this.#settle()
    }, GOAWAY_MS + CLOSE_MS_MAX)
    await new Promise<void>((resolve) => (this.#whenEmpty = resolve))
    timer.cancel()
    closeTimer.cancel()
  }

  /** Runs all checks before the 101 response, cheapest first. */
  async #prepare(handshake: Handshake): Promise<Prepared> {
    const { request, path, meter } = handshake
    this.#dependencies.origins.checkOrigin(request)
    checkHandshake(request)
    const isSession = path === SESSION_PATH
    const { gateway } = this.#dependencies.sessions
    rejectCredentialsInUrl(request)
    const need = isSession ? undefined : needOfSubscription(request)
    const principal = await admit(gateway.ports, request, need?.requirement ?? 'anyone', need?.target ?? {})
    meter.principal = principal
    meter.checkStreams()
    meter.admitRequest()
    if (!isSession) auditSecretUse(this.#auditContext(handshake), 'subscribeTopic')
    if (isSession) parseQuery((request.url ?? '').slice(SESSION_PATH.length + 1), ['ticket'])
    const address = isSession ? undefined : readAddress(request)
    if (this.#isClosing) throw draining()
    const { options, longRequests } = gateway
    if (this.count > options.subscribersMax) {
      throw new SynodError(
        'overloaded',
        `This broker has reached its limit of ${options.subscribersMax} subscribers.`,
        { hint: 'Subscribe on another broker: GET /v1/brokers lists them.' },
      )
    }
    if (address === undefined || need === undefined) return this.#sessionOf(handshake)
    const openFeed = await prepareSubscription(gateway, address, principal, this.#timers)
    return {
      webSockets: this.#simple,
      open: (connection, { describe }) =>
        new SimpleSession(connection, { openFeed, describe, longRequests, meter, need }),
    }
  }

  #auditContext({ requestId, path, address, meter }: Handshake): AuditContext {
    return {
      ports: this.#dependencies.sessions.gateway.ports,
      principal: meter.principal,
      requestId,
      path,
      address,
    }
  }

  #sessionOf({ request, address, meter }: Handshake): Prepared {
    const { unauthenticatedSessionsMax: max } = this.#dependencies.sessions.gateway.options
    if (needsAuth(meter.principal) && this.#unauthenticated.size >= max)
      throw new SynodError('overloaded', `${max} sessions are already waiting for their \`auth\` frame.`, {
        hint: 'Try again shortly, or send a ticket or an Authorization header with the handshake.',
      })
    const { isRelayed, isPrivate } = new RequestCaller(request)
    const codec = codecOf(request.headers['sec-websocket-protocol'])
    const host = request.headers.host ?? 'localhost'
    return {
      webSockets: this.#multiplex,
      open: (connection, { requestId }) =>
        new Session(connection, {
          parts: this.#dependencies.sessions,
          codec: codec ?? TEXT_CODEC,
          isProtocolUnknown: codec === undefined,
          timers: this.#timers,
          requestId,
          host,
          address,
          meter,
          caller: { authorization: undefined, isRelayed, isPrivate },
          waiting: this.#unauthenticated,
        }),
    }
  }

  /** Fails a handshake that is still waiting for the log after the timeout, or when the broker shuts down. */
  #withTimeout(prepare: () => Promise<Prepared>): Promise<Prepared> {
    return new Promise((resolve, reject) => {
      const fail = (error: unknown): void => {
        timer.cancel()
        this.#handshakes.delete(fail)
        reject(error instanceof Error ? error : new Error('A handshake failed.', { cause: error }))
      }
      const timer = this.#timers.later(() => {
        fail(
          new SynodError('overloaded', 'The start position was not found in time.', {
            hint: 'Subscribe again.',
          }),
        )
      }, HANDSHAKE_MS_MAX)
      this.#handshakes.add(fail)
      prepare().then((prepared) => {
        timer.cancel()
        this.#handshakes.delete(fail)
        resolve(prepared)
      }, fail)
    })
  }

  #accept(handshake: Handshake, prepared: Prepared): void {
    const { request, socket, head, headers } = handshake
    const { webSockets } = prepared
    const addHeaders = (lines: string[]): void => {
      for (const [name, value] of Object.entries(headers)) lines.push(`${name}: ${value}`)
    }
    webSockets.once('headers', addHeaders)
    webSockets.handleUpgrade(request, socket, head, (webSocket) => {
      const connection = new WebSocketConnection(
        webSocket,
        socket as Socket,
        this.#timers.nowMs(),
        handshake.meter,
      )
      this.#add(prepared.open(connection, handshake))
    })
    webSockets.off('headers', addHeaders)
  }

  #add(session: ServedSocket): void {
    this.#sessions.add(session)
    if (this.#sweeps === undefined) this.#scheduleSweep()
    void session.run().then(() => {
      this.#sessions.delete(session)
      this.#settle()
    })
    if (this.#isClosing) session.close(CLOSE_CODE.STOPPING, 'The broker is shutting down')
  }

  /** All subscribers share one timer. It runs only while there are subscribers. */
  #scheduleSweep(): void {
    this.#sweeps = new Ticker(this.#timers, SWEEP_MS, () => {
      const nowMs = this.#timers.nowMs()
      for (const session of this.#sessions) session.sweep(nowMs)
    })
    this.#sweeps.start()
  }

  #settle(): void {
    if (this.#sessions.size === 0) {
      this.#sweeps?.stop()
      this.#sweeps = undefined
    }
    if (this.count === 0) this.#whenEmpty?.()
  }

  /** A separate method, so that the closure does not keep the handshake's objects alive. */
  #describer(requestId: string, instance: string): (error: unknown) => Problem {
    return (error) => {
      if (!(error instanceof SynodError))
        this.#dependencies.sessions.gateway.options.log.error({ error, requestId }, 'A subscription failed')
      return toProblem(error, requestId, instance, isUnconfirmed(error))
    }
  }
}

function destroySocket(this: Duplex): void {
  this.destroy()
}
