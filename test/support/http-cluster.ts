import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { request as httpRequest, type IncomingMessage } from 'node:http'
import type { TestContext } from 'node:test'
import { fixedSecrets, type ClusterSecrets } from '../../src/base/cluster-secrets.ts'
import { SYSTEM_CLOCK } from '../../src/base/time/clock.ts'
import type { BootstrapCallOptions } from '../../src/replication/transport/bootstrap-endpoints.ts'
import { HEADER } from '../../src/replication/transport/http-messages.ts'
import { HttpTransport } from '../../src/replication/transport/http-transport.ts'
import { KeyRing } from '../../src/replication/transport/key-ring.ts'
import { flushTag } from '../../src/replication/transport/lanes/flush.ts'
import {
  freshNonce,
  LANE_PATH,
  openingProof,
  sessionKeys,
} from '../../src/replication/transport/lanes/lane-handshake.ts'
import { DEFAULT_LANE_TUNING } from '../../src/replication/transport/lanes/lane-context.ts'
import type { LaneName } from '../../src/replication/transport/limits.ts'
import { ThrottledLog } from '../../src/replication/transport/throttled-log.ts'
import {
  TcpSockets,
  type DialTls,
  type TcpSocketsOptions,
} from '../../src/replication/transport/tcp-sockets.ts'
import type {
  ClusterBootstrap,
  Hello,
  PeerAddress,
  PeerRequest,
  TransportHandlers,
} from '../../src/replication/transport/transport.ts'
import type { Digest } from '../../src/replication/digest.ts'
import { brokerId, type BrokerId, type GroupId } from '../../src/base/ids.ts'
import type { Heartbeat } from '../../src/consensus/detector/heartbeat.ts'
import type { Message } from '../../src/consensus/paxos/messages.ts'

export interface Received {
  readonly from: BrokerId
  readonly group: GroupId
  readonly message: Message
}

/** Handlers that record every call. */
export class RecordingHandlers implements TransportHandlers {
  readonly messages: Received[] = []
  readonly heartbeats: { readonly from: BrokerId; readonly heartbeat: Heartbeat }[] = []
  readonly digests: { readonly from: BrokerId; readonly digest: Digest }[] = []
  readonly refused: { readonly peer: BrokerId; readonly atMs: number }[] = []
  readonly heard: BrokerId[] = []
  readonly blocked: boolean[] = []
  readonly bootstraps: ClusterBootstrap[] = []
  readonly typed: Received[] = []
  readonly twins: string[] = []
  hello: Hello | undefined
  onRequestDo: TransportHandlers['onRequest'] = () => Promise.reject(new Error('No request was expected.'))
  onBootstrapDo: TransportHandlers['onBootstrap'] = () => Promise.resolve()
  typedReplies: readonly Message[] = []

  onMessage(from: BrokerId, group: GroupId, message: Message): void {
    this.messages.push({ from, group, message })
  }

  onHeartbeat(from: BrokerId, heartbeat: Heartbeat): void {
    this.heartbeats.push({ from, heartbeat })
  }

  onDigest(from: BrokerId, digest: Digest): void {
    this.digests.push({ from, digest })
  }

  onRefused(peer: BrokerId): void {
    this.refused.push({ peer, atMs: performance.now() })
  }

  onBlocked(_peer: BrokerId, isBlocked: boolean): void {
    this.blocked.push(isBlocked)
  }

  onDuplicateBrokerId(detail: string): void {
    this.twins.push(detail)
  }

  onHeard(peer: BrokerId): void {
    this.heard.push(peer)
  }

  onRequest(
    from: BrokerId,
    request: PeerRequest,
    options: { readonly deadlineMs: number; readonly signal: AbortSignal },
  ): Promise<Uint8Array> {
    return this.onRequestDo(from, request, options)
  }

  onTypedMessage(from: BrokerId, group: GroupId, message: Message): Promise<readonly Message[]> {
    this.typed.push({ from, group, message })
    return Promise.resolve(this.typedReplies)
  }

  onHello(): Hello {
    if (this.hello === undefined) throw new Error('No hello was expected.')
    return this.hello
  }

  onBootstrap(from: BrokerId, bootstrap: ClusterBootstrap): Promise<void> {
    this.bootstraps.push(bootstrap)
    return this.onBootstrapDo(from, bootstrap)
  }
}

export interface TestBroker {
  readonly id: BrokerId
  readonly transport: HttpTransport
  readonly handlers: RecordingHandlers
  readonly warnings: string[]
}

export const TEST_SECRET = randomBytes(32)

/** A started transport on 127.0.0.1 that is stopped after the test. */
export async function startBroker(
  t: TestContext,
  id: number,
  options: TcpSocketsOptions & {
    readonly secrets?: ClusterSecrets
    readonly port?: number
    readonly clusterId?: () => string
  } = {},
): Promise<TestBroker> {
  const warnings: string[] = []
  const transport = new HttpTransport({
    self: brokerId(id),
    bootId: randomBytes(8).toString('hex'),
    clusterId: options.clusterId ?? (() => 'cluster-a'),
    secrets: options.secrets ?? fixedSecrets(TEST_SECRET),
    clock: SYSTEM_CLOCK,
    sockets: new TcpSockets(options),
    bind: { host: '127.0.0.1', port: options.port ?? 0 },
    logger: { warn: (facts, message) => warnings.push(`${message} ${JSON.stringify(facts)}`) },
  })
  const handlers = new RecordingHandlers()
  await transport.start(handlers)
  t.after(() => transport.stop())
  return { id: brokerId(id), transport, handlers, warnings }
}

/** For the parts of a transport that a test builds on their own. */
export const LONE_CONTEXT = {
  clock: SYSTEM_CLOCK,
  tuning: DEFAULT_LANE_TUNING,
  log: new ThrottledLog({ warn: () => {} }),
}

/** The options of `askHello` and `sendBootstrap` over TCP. */
export function callingAs(id: number, secrets: ClusterSecrets, dialTls?: DialTls): BootstrapCallOptions {
  return {
    self: brokerId(id),
    secrets,
    clock: SYSTEM_CLOCK,
    sockets: new TcpSockets({ dialTls }),
    timeoutMs: 30_000,
  }
}

/**
 * Opens a lane by hand, as a broker 1 that speaks only version 4, and sends any bytes as one flush with a valid tag. Nothing
 * reads the returned response.
 */
export async function sendOnRawLane(
  t: TestContext,
  to: TestBroker,
  lane: LaneName,
  frames: Buffer,
): Promise<IncomingMessage> {
  const opening = {
    lane,
    clusterId: 'cluster-a',
    from: brokerId(1),
    to: to.id,
    bootId: 'boot',
    nonce: freshNonce(),
  }
  const headers = {
    [HEADER.VERSION]: 4,
    [HEADER.FROM]: opening.from,
    [HEADER.TO]: opening.to,
    [HEADER.CLUSTER]: opening.clusterId,
    [HEADER.BOOT]: opening.bootId,
    [HEADER.NONCE]: opening.nonce,
    [HEADER.PROOF]: openingProof(TEST_SECRET, opening),
  }
  const path = `${LANE_PATH}?lane=${lane}`
  const request = httpRequest({
    host: '127.0.0.1',
    port: to.transport.port,
    path,
    method: 'POST',
    headers,
    agent: false,
  })
  t.after(() => request.destroy())
  request.on('error', () => {}).flushHeaders()
  const [response] = (await once(request, 'response')) as [IncomingMessage]
  const acceptance = {
    version: 4,
    bootId: String(response.headers[HEADER.BOOT]),
    nonce: String(response.headers[HEADER.NONCE]),
  }
  const { forward } = sessionKeys(new KeyRing(fixedSecrets(TEST_SECRET)), opening, acceptance)
  for (const [sequence, flush] of [Buffer.alloc(0), frames].entries()) {
    const length = Buffer.alloc(4)
    length.writeUInt32BE(flush.length)
    request.write(Buffer.concat([length, flush, flushTag(forward.signing, sequence, [flush])]))
  }
  return response.on('error', () => {})
}

/** Makes each of the brokers a peer of all others. */
export function introduce(...brokers: readonly TestBroker[]): void {
  for (const broker of brokers) {
    const others = brokers.filter((other) => other !== broker)
    broker.transport.setPeers(peersAt(others.map((other) => [other.id, other.transport.port])))
  }
}

export function peersAt(
  ports: readonly (readonly [id: number, port: number])[],
): ReadonlyMap<BrokerId, PeerAddress> {
  return new Map(ports.map(([id, port]) => [brokerId(id), { host: '127.0.0.1', port }]))
}
