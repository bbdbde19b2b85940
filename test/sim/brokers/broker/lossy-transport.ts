import type { BrokerId, GroupId } from '../../../../src/base/ids.ts'
import type { Heartbeat } from '../../../../src/consensus/detector/heartbeat.ts'
import type { Message } from '../../../../src/consensus/paxos/messages.ts'
import type { Digest } from '../../../../src/replication/digest.ts'
import {
  HttpTransport,
  type HttpTransportOptions,
} from '../../../../src/replication/transport/http-transport.ts'
import type { LaneTuning } from '../../../../src/replication/transport/lanes/lane-context.ts'
import {
  PeerLost,
  PeerUnreachable,
  type TransportHandlers,
} from '../../../../src/replication/transport/transport.ts'
import { MEMORY_LANE_TUNING } from '../../../support/memory/sockets.ts'
import { describeMessage, digestMessage } from '../../harness/describe.ts'
import { TRACED } from '../../harness/trace.ts'
import type { BrokersContext } from '../context.ts'

/**
 * The real transport, with its messages in the trace. The protocol promises to survive more than lanes do to it, so single
 * messages are also lost, or sent again later.
 */
export class LossyTransport extends HttpTransport {
  /** Earlier heartbeats and requests, which would name this broker's store, are lost. */
  namesStoreFromMs = 0
  readonly #context: BrokersContext
  readonly #options: HttpTransportOptions

  constructor(context: BrokersContext, options: HttpTransportOptions) {
    super({ ...options, tuning: laneTuning(context) })
    this.#context = context
    this.#options = options
  }

  get #hidesStore(): boolean {
    return this.#context.queue.nowMs < this.namesStoreFromMs
  }

  override start(handlers: TransportHandlers): Promise<void> {
    const { self } = this.#options
    const onMessage: TransportHandlers['onMessage'] = (from, group, message) => {
      const line = () => `${from} > ${self}  g${group} ${describeMessage(message)}`
      this.#context.trace.note(TRACED.DELIVER, self, digestMessage(message), line)
      handlers.onMessage(from, group, message)
    }
    return super.start({ ...handlers, onMessage })
  }

  override sendMessage(to: BrokerId, group: GroupId, message: Message): void {
    this.#unreliably(() => super.sendMessage(to, group, message))
  }

  override sendHeartbeat(to: BrokerId, heartbeat: Heartbeat): void {
    if (!this.#hidesStore) this.#unreliably(() => super.sendHeartbeat(to, heartbeat))
  }

  override sendDigest(to: BrokerId, digest: Digest): void {
    this.#unreliably(() => super.sendDigest(to, digest))
  }

  override request(...call: Parameters<HttpTransport['request']>): Promise<Uint8Array> {
    if (this.#hidesStore) return Promise.reject(new PeerUnreachable('No lane is open yet.'))
    const {
      isHealed,
      swarm: { lostCreationRate },
    } = this.#context
    if (isHealed || lostCreationRate === undefined) return super.request(...call)
    return super.request(...call).then((reply) => {
      if (Buffer.from(reply).includes('"created":true') && this.#options.clock.random() < lostCreationRate)
        throw new PeerLost('The simulator has lost the reply.')
      return reply
    })
  }

  #unreliably(send: () => void): void {
    const { isHealed, swarm } = this.#context
    const { clock } = this.#options
    if (isHealed) return send()
    if (clock.random() < swarm.lossRate) return
    send()
    if (clock.random() < swarm.duplicateRate) clock.later(send, 2 * swarm.delayMeanMs * clock.random())
  }
}

/** With tight lanes, the few bytes and requests of a run fill the queues and reach the limits. */
function laneTuning(context: BrokersContext): LaneTuning {
  const { tightLaneBytes: bytes, requestsMax } = context.swarm
  const real = MEMORY_LANE_TUNING
  const isTight = bytes < Infinity
  return {
    tagOf: real.tagOf,
    inFlightBytesMax: isTight ? bytes : real.inFlightBytesMax,
    queueBytesMax: isTight
      ? { ...real.queueBytesMax, ctl: 4 * bytes, data: 4 * bytes, bulk: 4 * bytes }
      : real.queueBytesMax,
    get requestsMax() {
      return context.isHealed ? real.requestsMax : Math.min(requestsMax, real.requestsMax)
    },
  }
}
