import { randomBytes } from 'node:crypto'
import type { TestContext } from 'node:test'
import { fixedSecrets, type ClusterSecrets } from '../../src/base/cluster-secrets.ts'
import { HttpTransport, type HttpTransportOptions } from '../../src/replication/transport/http-transport.ts'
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
  options: {
    readonly secrets?: ClusterSecrets
    readonly listenTls?: HttpTransportOptions['listenTls']
    readonly dialTls?: HttpTransportOptions['dialTls']
    readonly port?: number
    readonly clusterId?: () => string
    readonly connectionsMax?: number
  } = {},
): Promise<TestBroker> {
  const warnings: string[] = []
  const transport = new HttpTransport({
    self: brokerId(id),
    bootId: randomBytes(8).toString('hex'),
    clusterId: options.clusterId ?? (() => 'cluster-a'),
    secrets: options.secrets ?? fixedSecrets(TEST_SECRET),
    listenTls: options.listenTls,
    dialTls: options.dialTls,
    bind: { host: '127.0.0.1', port: options.port ?? 0 },
    ...(options.connectionsMax === undefined ? {} : { connectionsMax: options.connectionsMax }),
    log: {
      info: () => undefined,
      warn: (message, facts) => warnings.push(`${message} ${JSON.stringify(facts)}`),
    },
  })
  const handlers = new RecordingHandlers()
  await transport.start(handlers)
  t.after(() => transport.stop())
  return { id: brokerId(id), transport, handlers, warnings }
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
