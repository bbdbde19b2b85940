import type { Pool } from '../../base/pools/pool.ts'
import type { Heartbeat } from '../../consensus/detector/heartbeat.ts'
import type { Message } from '../../consensus/paxos/messages.ts'
import { PauseDetector } from '../../base/time/pause-detector.ts'
import type { Clock } from '../../base/time/clock.ts'
import { Ticker } from '../../base/time/ticker.ts'
import type { Logger } from '../../base/observability/logger.ts'
import type { ClusterSecrets } from '../../base/cluster-secrets.ts'
import type { Digest } from '../digest.ts'
import type { BrokerId, GroupId } from '../../base/ids.ts'
import { invariant } from '../../base/invariant.ts'
import { isLoopback } from '../../base/loopback.ts'
import { FrameTooLargeError } from './codec/frames.ts'
import { newCounters, type TransportCounters } from './counters.ts'
import { InternalEndpoints } from './endpoints.ts'
import { KeyRing } from './key-ring.ts'
import { IncomingLanes } from './lanes/incoming-lanes.ts'
import { DEFAULT_LANE_TUNING, type LaneContext, type LaneTuning } from './lanes/lane-context.ts'
import { SECRET_BYTES_MIN, KEEPALIVE_MS } from './limits.ts'
import { PeerLink } from './peer-link.ts'
import { ThrottledLog } from './throttled-log.ts'
import type { Sockets } from './sockets.ts'
import {
  PeerUnreachable,
  type PeerAddress,
  type PeerLocation,
  type PeerRequest,
  type Transport,
  type TransportHandlers,
} from './transport.ts'

export interface HttpTransportOptions {
  readonly self: BrokerId
  /** A random id of this process, in visible ASCII. */
  readonly bootId: string
  /** Empty before bootstrap. Lanes reconnect when the id changes. */
  readonly clusterId: () => string
  /** Each secret has at least 32 random bytes. Empty only when bound to loopback. */
  readonly secrets: ClusterSecrets
  readonly clock: Clock
  readonly sockets: Sockets
  /** Port 0 selects a free port. */
  readonly bind: PeerAddress
  /** Where peers reach this broker, given the port that it listens on. Announced on each lane that it opens. */
  readonly ownAddress?: (port: number) => PeerAddress
  readonly logger: Pick<Logger, 'warn'>
  readonly tuning?: LaneTuning
  /** Permits a non-loopback address without a secret. */
  readonly isInsecureAllowed?: boolean
}

/** Lanes to all peers, and the internal port with all its endpoints. Tests and simulators run it over sockets in memory. */
export class HttpTransport implements Transport {
  readonly #options: HttpTransportOptions
  readonly #counters = newCounters()
  readonly #context: LaneContext
  readonly #links = new Map<BrokerId, PeerLink>()
  #peers: ReadonlyMap<BrokerId, PeerLocation> = new Map()
  #handlers: TransportHandlers | undefined
  #incoming: IncomingLanes | undefined
  #silenceChecks: Ticker | undefined
  #isStarted = false
  #isStopped = false

  /** Throws if the secret is too short, or is missing for a non-loopback address. */
  constructor(options: HttpTransportOptions) {
    const { secrets, bind, self, bootId } = options
    const [secret] = secrets.all()
    if (secret !== undefined && secret.length < SECRET_BYTES_MIN) {
      throw new Error(
        `The cluster secret has ${secret.length} bytes; it needs at least ${SECRET_BYTES_MIN} random bytes.`,
      )
    }
    if (secret === undefined && !isLoopback(bind.host) && options.isInsecureAllowed !== true) {
      throw new Error(
        `The internal listener on ${bind.host} is reachable from other machines: it needs a cluster secret, or an address like 127.0.0.1.`,
      )
    }
    this.#options = options
    this.#context = {
      self,
      bootId,
      keys: new KeyRing(secrets),
      clock: options.clock,
      sockets: options.sockets,
      tuning: options.tuning ?? DEFAULT_LANE_TUNING,
      log: new ThrottledLog(options.logger),
      counters: this.#counters,
      clusterId: options.clusterId,
      ownAddress: () => options.ownAddress?.(this.port),
    }
  }

  get port(): number {
    return this.#options.sockets.port
  }

  /** The limits on incoming connections, for metrics. Empty until the transport has started. */
  get pools(): Pool[] {
    return this.#options.sockets.pools
  }

  /** Returns a copy of the traffic and error counters. */
  counters(): TransportCounters {
    return structuredClone(this.#counters)
  }

  /** Resolves when the listener accepts connections. Rejects if the address cannot be bound. */
  async start(handlers: TransportHandlers): Promise<void> {
    invariant(this.#handlers === undefined && !this.#isStopped, 'A transport is started once.')
    const { secrets, bind, sockets } = this.#options
    const context = this.#context
    this.#handlers = handlers
    this.#incoming = new IncomingLanes({
      context,
      handlers,
      onHeard: (peer) => this.#onHeard(peer),
      onArrived: (peer) => this.#links.get(peer)?.open(),
    })
    const endpoints = new InternalEndpoints({ context, secrets, handlers, incoming: this.#incoming })
    const { log, counters } = context
    await sockets.listen(bind, { serve: (connection) => endpoints.serve(connection), log, counters })
    if (this.#isStopped) return
    this.#isStarted = true
    this.#watchSilence()
    this.#connect()
  }

  setPeers(peers: ReadonlyMap<BrokerId, PeerLocation>): void {
    this.#peers = new Map([...peers].filter(([broker]) => broker !== this.#options.self))
    if (this.#isStarted && !this.#isStopped) this.#connect()
  }

  /** Drops messages to brokers that are not peers. */
  sendMessage(to: BrokerId, group: GroupId, message: Message): void {
    try {
      this.#linkTo(to)?.sendMessage(group, message)
    } catch (error) {
      if (!(error instanceof FrameTooLargeError)) throw error
      this.#counters.oversizedFrames++
      const facts = { to, group, kind: message.kind, reason: error.message }
      this.#context.log.warnOnce(`oversized ${group}`, 'A message is too large to be sent.', facts)
    }
  }

  sendHeartbeat(to: BrokerId, heartbeat: Heartbeat): void {
    this.#linkTo(to)?.sendHeartbeat(heartbeat)
  }

  sendDigest(to: BrokerId, digest: Digest): void {
    this.#linkTo(to)?.sendDigest(digest)
  }

  /** Implements `Transport.request`. Also rejects with SynodError 'overloaded' if too many requests to this peer are in flight. */
  request(
    to: BrokerId,
    request: PeerRequest,
    options: { readonly timeoutMs: number; readonly signal?: AbortSignal | undefined },
  ): Promise<Uint8Array> {
    const link = this.#linkTo(to)
    if (link === undefined) return Promise.reject(new PeerUnreachable(`Broker ${to} is not a known peer.`))
    return link.request(request, options)
  }

  /** Closes every lane and the listener. Resolves when all sockets are closed. */
  async stop({ isGraceful = false } = {}): Promise<void> {
    if (isGraceful) await this.#incoming?.sayGoodbye()
    this.#isStopped = true
    this.#silenceChecks?.stop()
    for (const [broker, link] of this.#links) this.#disconnect(broker, link)
    this.#incoming?.close()
    await this.#options.sockets.close()
  }

  #linkTo(peer: BrokerId): PeerLink | undefined {
    invariant(peer !== this.#options.self, 'A broker must not send to itself.')
    return this.#links.get(peer)
  }

  #onHeard(peer: BrokerId): void {
    const link = this.#links.get(peer)
    if (link === undefined) this.#handlers?.onHeard(peer)
    else link.heard()
  }

  /** Opens and closes links to match the current peers. */
  #connect(): void {
    for (const [broker, link] of this.#links) {
      const location = this.#peers.get(broker)
      if (location === undefined) this.#incoming?.remove(broker)
      else if (link.follow(location)) continue
      this.#disconnect(broker, link)
    }
    for (const [broker, location] of this.#peers) {
      this.#incoming?.admit(broker)
      if (this.#links.has(broker)) continue
      const link = new PeerLink({
        peer: broker,
        location,
        context: this.#context,
        onHeard: () => this.#handlers?.onHeard(broker),
        onRefused: () => this.#handlers?.onRefused(broker),
        onBlocked: (isBlocked) => this.#handlers?.onBlocked?.(broker, isBlocked),
        onDuplicateBrokerId: (detail) => this.#handlers?.onDuplicateBrokerId(detail),
      })
      this.#links.set(broker, link)
      link.open()
    }
  }

  #disconnect(broker: BrokerId, link: PeerLink): void {
    this.#links.delete(broker)
    link.close()
  }

  #watchSilence(): void {
    const { clock } = this.#options
    const pauses = new PauseDetector(KEEPALIVE_MS * 3, clock.nowMs())
    this.#silenceChecks = new Ticker(clock, KEEPALIVE_MS, () => {
      if (pauses.check(clock.nowMs()) > 0) return
      for (const link of this.#links.values()) link.checkSilence()
    })
    this.#silenceChecks.start()
  }
}
