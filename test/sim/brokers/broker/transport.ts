import type { Heartbeat } from '../../../../src/consensus/detector/heartbeat.ts'
import type { Message } from '../../../../src/consensus/paxos/messages.ts'
import {
  decodePayload,
  encodeFrame,
  encodeMessageFrame,
  FRAME,
  framesOf,
  type EncodedFrame,
} from '../../../../src/replication/transport/codec/frames.ts'
import { formatOfType } from '../../../../src/replication/transport/codec/message-codec.ts'
import {
  PeerUnreachable,
  type ClusterBootstrap,
  type Hello,
  type PeerAddress,
  type PeerRequest,
  type Transport,
  type TransportHandlers,
} from '../../../../src/replication/transport/transport.ts'
import type { Digest } from '../../../../src/replication/digest.ts'
import { brokerId, type BrokerId, type GroupId } from '../../../../src/base/ids.ts'
import { describeMessage, digestMessage } from '../../harness/describe.ts'
import { TRACED } from '../../harness/trace.ts'
import { BASE_PORT, portOf } from '../../../support/test-broker.ts'
import type { BrokersContext } from '../context.ts'
import type { LaneEnd } from './lanes.ts'

/** The same timeout as in the real transport. */
const HELLO_TIMEOUT_MS = 1_000

/** One process's transport over the simulated lanes. */
export class SimulatedTransport implements Transport {
  readonly port: number
  /** Earlier heartbeats and requests, which would name this broker's store, are lost. */
  namesStoreFromMs = 0
  readonly #context: BrokersContext
  readonly #id: BrokerId
  readonly #process: Pick<LaneEnd, 'inProcess' | 'later'>
  #peers: ReadonlyMap<BrokerId, PeerAddress> = new Map()
  /** Former peers. They are rejected, as in the real transport. */
  readonly #removed = new Set<BrokerId>()
  #end: LaneEnd | undefined

  constructor(context: BrokersContext, id: BrokerId, process: Pick<LaneEnd, 'inProcess' | 'later'>) {
    this.#context = context
    this.#id = id
    this.#process = process
    this.port = portOf(id)
  }

  start(handlers: TransportHandlers): Promise<void> {
    const { inProcess, later } = this.#process
    const letsIn = (from: BrokerId): boolean => !this.#removed.has(from)
    this.#end = { id: this.#id, handlers, letsIn, inProcess, later }
    this.#context.lanes.open(this.#end)
    return Promise.resolve()
  }

  setPeers(peers: ReadonlyMap<BrokerId, PeerAddress>): void {
    for (const peer of this.#peers.keys()) this.#removed.add(peer)
    for (const peer of peers.keys()) this.#removed.delete(peer)
    this.#peers = new Map(peers)
  }

  sendMessage(to: BrokerId, group: GroupId, message: Message): void {
    const { swarm, trace } = this.#context
    if (this.#end === undefined || !this.#peers.has(to)) return
    const from = this.#id
    const note = () =>
      trace.note(
        TRACED.DELIVER,
        to,
        digestMessage(message),
        () => `${from} > ${to}  g${group} ${describeMessage(message)}`,
      )
    if (swarm.isEncoded) return this.#sendFrame(to, encodeMessageFrame(group, message), note)
    this.#context.lanes.send(from, to, (end) => {
      note()
      end.handlers.onMessage(from, group, message)
    })
  }

  sendHeartbeat(to: BrokerId, heartbeat: Heartbeat): void {
    if (this.#end === undefined || !this.#peers.has(to)) return
    if (this.#context.queue.nowMs < this.namesStoreFromMs) return
    if (this.#context.swarm.isEncoded)
      return this.#sendFrame(to, encodeFrame(0, FRAME.HEARTBEAT, heartbeat), () => {})
    this.#context.lanes.send(this.#id, to, (end) => end.handlers.onHeartbeat(this.#id, heartbeat))
  }

  sendDigest(to: BrokerId, digest: Digest): void {
    if (this.#end === undefined || !this.#peers.has(to)) return
    if (this.#context.swarm.isEncoded)
      return this.#sendFrame(to, encodeFrame(0, FRAME.DIGEST, digest), () => {})
    this.#context.lanes.send(this.#id, to, (end) => end.handlers.onDigest(this.#id, digest))
  }

  request(
    to: BrokerId,
    request: PeerRequest,
    options: { readonly timeoutMs: number; readonly signal?: AbortSignal | undefined },
  ): Promise<Uint8Array> {
    if (this.#end === undefined || !this.#peers.has(to) || this.#context.queue.nowMs < this.namesStoreFromMs)
      return Promise.reject(new PeerUnreachable(`Broker ${to} is not a peer.`))
    return this.#context.lanes.request(this.#end, to, request, options)
  }

  stop(): Promise<void> {
    this.halt()
    return Promise.resolve()
  }

  /** Called when the process ends for any reason. */
  halt(): void {
    if (this.#end !== undefined) this.#context.lanes.close(this.#end)
    this.#end = undefined
  }

  askHello({ port }: PeerAddress): Promise<Hello> {
    return this.#found(brokerId(port - BASE_PORT), (end) => Promise.resolve(end.handlers.onHello(this.#id)))
  }

  sendBootstrap({ port }: PeerAddress, bootstrap: ClusterBootstrap): Promise<void> {
    return this.#found(brokerId(port - BASE_PORT), (end) =>
      end.handlers.onBootstrap(this.#id, structuredClone(bootstrap)),
    )
  }

  #found<Answer>(to: BrokerId, ask: (end: LaneEnd) => Promise<Answer>): Promise<Answer> {
    const { lanes, network } = this.#context
    const target = lanes.find(to)
    const { inProcess, later } = this.#process
    return new Promise((resolve, reject) => {
      const timer = later(
        () => reject(new PeerUnreachable(`Broker ${to} does not answer.`)),
        target === undefined ? 1 : HELLO_TIMEOUT_MS,
      )
      const answer = (settle: () => void): void =>
        network.sendOnce(to, this.#id, () =>
          inProcess(() => {
            timer.cancel()
            settle()
          }),
        )
      network.sendOnce(this.#id, to, () => {
        if (target === undefined || lanes.find(to) !== target) return
        target.inProcess(() => {
          ask(target).then(
            (value) => answer(() => resolve(value)),
            (error: unknown) => answer(() => reject(new Error(String(error)))),
          )
        })
      })
    })
  }

  #sendFrame(to: BrokerId, frame: EncodedFrame, note: () => void): void {
    const bytes = Buffer.concat(frame.chunks)
    const from = this.#id
    this.#context.lanes.send(from, to, ({ handlers }) => {
      note()
      for (const frame of framesOf(bytes)) {
        if (frame.type === FRAME.DIGEST.type) handlers.onDigest(from, decodePayload(FRAME.DIGEST, frame))
        else if (frame.type === FRAME.HEARTBEAT.type)
          handlers.onHeartbeat(from, decodePayload(FRAME.HEARTBEAT, frame))
        else handlers.onMessage(from, frame.group, decodePayload(formatOfType(frame.type), frame))
      }
    })
  }
}
