import { fixedSecrets } from '../../../src/base/cluster-secrets.ts'
import type { BrokerId } from '../../../src/base/ids.ts'
import type { Clock } from '../../../src/base/time/clock.ts'
import { askHello, sendBootstrap } from '../../../src/replication/transport/bootstrap-endpoints.ts'
import {
  DEFAULT_LANE_TUNING,
  type LaneTuning,
} from '../../../src/replication/transport/lanes/lane-context.ts'
import type {
  BodyEvents,
  ConnectionFailure,
  HttpHeaders,
  InternalServer,
  OutgoingConnection,
  OutgoingRequest,
  ResponseEvents,
  Sockets,
} from '../../../src/replication/transport/sockets.ts'
import type { ClusterBootstrap, PeerAddress } from '../../../src/replication/transport/transport.ts'

const BASE_PORT = 1_000
const HELLO_TIMEOUT_MS = 1_000
const REFUSED: ConnectionFailure = { kind: 'refused', detail: 'The connection was refused.' }
const RESET: ConnectionFailure = { kind: 'lost', detail: 'The connection was reset.' }

/** Only the port of an address matters in memory. */
export function portOf(id: number): number {
  return BASE_PORT + id
}

/** A tag of only the sequence number. GMAC would take a large part of a simulation's time. */
function sequenceTag(_key: Buffer, sequence: number): Buffer {
  const tag = Buffer.allocUnsafe(16).fill(0)
  tag.writeUInt32BE(sequence)
  return tag
}

export const MEMORY_LANE_TUNING: LaneTuning = { ...DEFAULT_LANE_TUNING, tagOf: sequenceTag }

/** What happens to packets between two machines. */
export interface Links {
  /** Calls `arrive` when a packet gets there, never at once. The connection restores the order of its packets. */
  carry(from: number, to: number, arrive: () => void): void
  /** Like a firewall, a cut stops the connections that `dialer` opens to `listener`, in both directions. */
  isCut(dialer: number, listener: number): boolean
  /** A write waits while more than this has not been read. */
  readonly windowBytes: number
}

/** Connections in memory that behave like TCP: they keep the order, and lose data only when they end. */
export class Switchboard {
  readonly links: Links
  readonly listeners = new Map<number, MemorySockets>()
  /** Machines without power. They answer nothing, not even with a refusal. */
  readonly silent = new Set<number>()
  readonly connections = new Set<MemoryConnection>()

  constructor(links: Links) {
    this.links = links
  }

  /** The connections that `dialer` has opened to `listener`. */
  between(dialer: number, listener: number): MemoryConnection[] {
    return [...this.connections].filter((each) => each.dialer.id === dialer && each.listener.id === listener)
  }

  /** Call it when cuts have ended. The packets that they stopped are sent again. */
  retransmit(): void {
    for (const connection of this.connections) connection.retransmit()
  }
}

/** The sockets of one process. */
export class MemorySockets implements Sockets {
  readonly pools = []
  readonly id: BrokerId
  readonly port: number
  /** Runs an event's callback: at once, after a pause of the process, or never if it has ended. */
  readonly inProcess: (run: () => void) => void
  server: InternalServer | undefined
  readonly #board: Switchboard

  constructor(board: Switchboard, id: BrokerId, inProcess = (run: () => void) => run()) {
    this.#board = board
    this.id = id
    this.port = portOf(id)
    this.inProcess = inProcess
  }

  /** What a transport and a broker's bootstrap need to run over these sockets. */
  wiring(clock: Clock) {
    const common = { self: this.id, secrets: fixedSecrets(), clock, sockets: this }
    const call = { ...common, timeoutMs: HELLO_TIMEOUT_MS }
    return {
      options: { ...common, bind: { host: '127.0.0.1', port: this.port }, tuning: MEMORY_LANE_TUNING },
      bootstrapCalls: {
        askHello: (address: PeerAddress) => askHello(address, call),
        sendBootstrap: (address: PeerAddress, bootstrap: ClusterBootstrap) =>
          sendBootstrap(address, bootstrap, call),
      },
    }
  }

  async listen(_bind: PeerAddress, server: InternalServer): Promise<void> {
    this.server = server
    this.#board.listeners.set(this.id, this)
    this.#board.silent.delete(this.id)
  }

  dial({ port }: PeerAddress, request: OutgoingRequest, events: ResponseEvents): OutgoingConnection {
    return new MemoryConnection(this.#board, this, port - BASE_PORT).open(request, events)
  }

  async close(): Promise<void> {
    if (this.#board.listeners.get(this.id) === this) this.#board.listeners.delete(this.id)
    for (const connection of this.#board.connections) connection.closeEndsOf(this)
  }
}

/** One end of a connection, as its machine's kernel sees it. */
class End {
  readonly id: number
  /** The listening end has none until a process accepts the connection. */
  process: MemorySockets | undefined
  events: BodyEvents | undefined
  isClosed = false
  /** The packets on their way here, oldest first. A cut has stopped `stoppedCount` of them. */
  readonly packets: (() => void)[] = []
  stoppedCount = 0
  unreadBytes = 0

  constructor(id: number) {
    this.id = id
  }

  /** Delivers the rest of a finite body, or a failure. */
  finish(body: string | undefined, failure?: ConnectionFailure): void {
    if (body) this.events?.onData(Buffer.from(body))
    const { events } = this
    this.events = undefined
    events?.onEnd(failure)
  }
}

class MemoryConnection {
  readonly dialer: End
  readonly listener: End
  readonly #board: Switchboard
  /** A firewall has forgotten the connection, and drops its packets without telling either end. */
  #isForgotten = false

  constructor(board: Switchboard, from: MemorySockets, to: number) {
    this.#board = board
    this.dialer = new End(from.id)
    this.dialer.process = from
    this.listener = new End(to)
    board.connections.add(this)
  }

  open(request: OutgoingRequest, events: ResponseEvents): OutgoingConnection {
    const { dialer, listener } = this
    dialer.events = events
    this.#send(listener, () => this.#accept(request, events))
    return {
      get isConnected() {
        return listener.process !== undefined
      },
      write: (parts, onTaken) => this.#write(dialer, parts, onTaken),
      destroy: () => this.#close(dialer),
    }
  }

  /** Whether a packet is on its way back to the dialer. On a lane, that is a response or a keepalive. */
  get isResponding(): boolean {
    return this.dialer.packets.length > 0
  }

  /** Both ends learn of it at once, and the packets on their way are lost. */
  reset(): void {
    this.forget()
    for (const end of [this.dialer, this.listener]) this.#fail(end, RESET)
  }

  forget(): void {
    this.#isForgotten = true
  }

  closeEndsOf(process: MemorySockets): void {
    for (const end of [this.dialer, this.listener]) if (end.process === process) this.#close(end)
  }

  retransmit(): void {
    for (const end of [this.dialer, this.listener])
      for (; end.stoppedCount > 0; end.stoppedCount--) this.#carry(end)
  }

  #accept({ path, headers, body }: OutgoingRequest, events: ResponseEvents): void {
    const { dialer, listener } = this
    const process = this.#board.listeners.get(listener.id)
    if (process === undefined || dialer.isClosed) return this.#close(listener, REFUSED)
    listener.process = process
    const respond = (status: number, sent: HttpHeaders, whole?: string): void => {
      if (listener.isClosed) return
      this.#deliver(dialer, () => {
        if (dialer.events !== undefined) events.onResponse(status, sent)
        if (whole !== undefined) dialer.finish(whole)
      })
      if (whole !== undefined) this.#close(listener)
    }
    process.inProcess(() => {
      if (listener.isClosed) return
      process.server!.serve({
        method: 'POST',
        path,
        headers,
        remoteAddress: undefined,
        read: (read) => void (listener.events = read),
        respond,
        write: (parts, onTaken) => this.#write(listener, parts, onTaken),
        destroy: () => this.#close(listener),
        trust: () => {},
      })
      if (body !== undefined) listener.finish(body)
    })
  }

  #write(from: End, parts: readonly Buffer[], onTaken: () => void): void {
    if (from.isClosed) return
    const to = this.#opposite(from)
    const chunk = parts.length === 1 ? parts[0]! : Buffer.concat(parts)
    to.unreadBytes += chunk.length
    const isTaken = to.unreadBytes <= this.#board.links.windowBytes
    this.#deliver(to, () => {
      to.unreadBytes -= chunk.length
      if (!isTaken) from.process?.inProcess(onTaken)
      to.events?.onData(chunk)
    })
    if (isTaken) onTaken()
  }

  /** A closed end answers with a reset, which matters if its machine had no power to announce the close. */
  #deliver(to: End, run: () => void): void {
    this.#send(to, () => (to.isClosed ? this.#notify(to, RESET) : to.process?.inProcess(run)))
  }

  #close(end: End, failure = RESET): void {
    end.events = undefined
    if (end.isClosed) return
    end.isClosed = true
    this.#notify(end, failure)
  }

  /** Tells the opposite end that this one is closed. */
  #notify(closed: End, failure: ConnectionFailure): void {
    const other = this.#opposite(closed)
    if (other.isClosed) this.#board.connections.delete(this)
    else if (!this.#board.silent.has(closed.id)) this.#send(other, () => this.#fail(other, failure))
  }

  #fail(end: End, failure: ConnectionFailure): void {
    const { process } = end
    const fail = (): void => {
      end.isClosed = true
      if (this.#opposite(end).isClosed) this.#board.connections.delete(this)
      end.finish(undefined, failure)
    }
    if (process === undefined) fail()
    else process.inProcess(fail)
  }

  #send(to: End, packet: () => void): void {
    to.packets.push(packet)
    this.#carry(to)
  }

  #carry(to: End): void {
    const { links } = this.#board
    links.carry(this.#opposite(to).id, to.id, () => {
      if (this.#isForgotten) return
      if (links.isCut(this.dialer.id, this.listener.id)) to.stoppedCount++
      else to.packets.shift()!()
    })
  }

  #opposite(end: End): End {
    return end === this.dialer ? this.listener : this.dialer
  }
}
