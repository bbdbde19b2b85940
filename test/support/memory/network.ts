import type { BrokerId, GroupId } from '../../../src/base/ids.ts'
import type { Message } from '../../../src/consensus/paxos/messages.ts'
import {
  HttpTransport,
  type HttpTransportOptions,
} from '../../../src/replication/transport/http-transport.ts'
import type { TransportHandlers } from '../../../src/replication/transport/transport.ts'
import { Switchboard } from './sockets.ts'

/** The network of a `TestCluster`. Packets take no time, and a test cuts the links that it wants. */
export class MemoryNetwork {
  readonly #cuts = new Set<string>()
  readonly board = new Switchboard({
    carry: (_from, _to, arrive) => void Promise.resolve().then(arrive),
    isCut: (dialer, listener) => this.#cuts.has(`${dialer} ${listener}`),
    windowBytes: Infinity,
  })
  /** Selects messages to drop. */
  loses: (from: BrokerId, to: BrokerId, group: GroupId, message: Message) => boolean = () => false

  /** Breaks the lanes from `a` to `b` and stops new ones. Likewise from `b` to `a`, unless `oneWay` is set. */
  cut(a: BrokerId, b: BrokerId, options: { readonly oneWay?: boolean } = {}): void {
    this.#cuts.add(`${a} ${b}`)
    for (const connection of this.board.between(a, b)) connection.reset()
    if (options.oneWay !== true) this.cut(b, a, { oneWay: true })
  }

  heal(a: BrokerId, b: BrokerId): void {
    this.#cuts.delete(`${a} ${b}`)
    this.#cuts.delete(`${b} ${a}`)
    this.board.retransmit()
  }

  /** Cuts a broker off from all others that have started. */
  isolate(broker: BrokerId): void {
    for (const { id } of this.board.listeners.values()) if (id !== broker) this.cut(broker, id)
  }

  healAll(): void {
    this.#cuts.clear()
    this.board.retransmit()
  }
}

/** The real transport, which also drops the messages that its network selects and shows its handlers. */
export class TestTransport extends HttpTransport {
  handlers!: TransportHandlers
  readonly #network: MemoryNetwork
  readonly #self: BrokerId

  constructor(network: MemoryNetwork, options: HttpTransportOptions) {
    super(options)
    this.#network = network
    this.#self = options.self
  }

  override start(handlers: TransportHandlers): Promise<void> {
    this.handlers = handlers
    return super.start(handlers)
  }

  override sendMessage(to: BrokerId, group: GroupId, message: Message): void {
    if (!this.#network.loses(this.#self, to, group, message)) super.sendMessage(to, group, message)
  }
}
