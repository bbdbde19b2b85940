import { Connector, type ConnectorOptions } from '../connector.ts'
import type { ClientFrame, GroupMode, ServerFrame } from '../frames.ts'
import type { Reachability } from '../reachability.ts'
import { GREETING_MS, SID, type FrameSocket, type SessionEnd } from '../socket.ts'

export interface GroupOptions {
  /** The name of the group. It is created on first use. */
  readonly group: string
  /** Default: the group's mode, or 'ordered' for a new group. If the group has the other mode: `group-config-differs`. */
  readonly mode?: GroupMode | undefined
  /** Where a new group begins: 'earliest' (the default), 'latest', '-10' or 'time:2026-01-31T12:00:00Z'. */
  readonly from?: string | undefined
  /** In ordered mode, a process that restarts under the same name within a lease keeps its partitions. */
  readonly member?: string | undefined
  /** Stops taking records. The records in progress are finished and acknowledged. */
  readonly signal?: AbortSignal | undefined
  /** Called whenever the consumer has joined the group, also after a reconnect. A queue has no `member`. */
  readonly onOpen?: ((url: string, mode: GroupMode, member: string | undefined) => void) | undefined
}

export type LinkOptions = GroupOptions & ConnectorOptions

export interface LinkListener {
  onFrame(frame: ServerFrame): void
  /** No other member can get this member's partitions before `safeUntilMs`. */
  onDisconnected(safeUntilMs: number): void
  /** Reconnecting cannot help. */
  onFailed(error: Error): void
}

const GRANT_BYTES = 1_024 * 1_024
/** Joining may have to wait for an election. */
const JOIN_MS = 15_000
/** Heartbeats come at least every 15 s, however long the lease is. */
const SILENCE_MS_MAX = 40_000

/** The subscription to a group, across as many sockets and brokers as it takes. */
export class Link {
  isSubscribed = false
  readonly #options: LinkOptions
  readonly #reachability: Reachability
  readonly #listener: LinkListener
  readonly #closed = new AbortController()
  readonly #connector: Connector
  #socket: FrameSocket | undefined
  #mode: GroupMode | undefined
  #member: string | undefined
  #leaseMs = 0
  #heardAtMs = 0
  /** Granted on this socket and not used yet. */
  #credit = { records: 0, bytes: 0 }

  constructor(options: LinkOptions, reachability: Reachability, listener: LinkListener) {
    this.#options = options
    this.#reachability = reachability
    this.#listener = listener
    this.#mode = options.mode
    this.#member = options.member
    this.#connector = new Connector({ ...options, signal: this.#closed.signal }, reachability)
    this.#run().catch((error: Error) => listener.onFailed(error))
  }

  send(frame: ClientFrame): void {
    if (this.isSubscribed) this.#socket?.send(frame)
  }

  /** Tops up the broker's credit to this many records. */
  request(count: number): void {
    if (!this.isSubscribed || count === 0) return
    const records = Math.max(0, count - this.#credit.records)
    const bytes = GRANT_BYTES - this.#credit.bytes
    if (records === 0 && bytes === 0) return
    this.#credit = { records: this.#credit.records + records, bytes: GRANT_BYTES }
    this.send({ type: 'credit', sid: SID, records, bytes })
  }

  /** Reconnects if the broker has been silent for too long, and returns whether it has. */
  dropIfSilent(): boolean {
    const joinMs = this.#socket?.hasOpened === true ? JOIN_MS : GREETING_MS
    const limitMs = this.isSubscribed ? Math.min(this.#leaseMs / 2, SILENCE_MS_MAX) : joinMs
    const isSilent = performance.now() - this.#heardAtMs >= limitMs
    if (isSilent) this.#socket?.drop()
    return isSilent
  }

  close(): void {
    this.#closed.abort()
    this.#socket?.close()
  }

  async #run(): Promise<void> {
    while (!this.#closed.signal.aborted) {
      const { url } = this.#connector
      const end = await this.#session()
      await this.#connector.recover(end)
      if (end.kind === 'failed') this.#reachability.failed(url, `${url} reports ${end.error.message}`)
    }
  }

  #session(): Promise<SessionEnd> {
    const { topic, group: name, from } = this.#options
    const group = { name, mode: this.#mode, member: this.#member }
    this.#heardAtMs = performance.now()
    this.#credit = { records: 0, bytes: 0 }
    return new Promise((resolve) => {
      this.#socket = this.#connector.open({
        onOpen: () => this.#socket?.send({ type: 'subscribe', id: SID, sid: SID, topic, group, from, credit: this.#credit }),
        onFrame: (frame) => this.#receive(frame),
        onEnd: (end) => {
          resolve(end)
          if (!this.isSubscribed) return
          this.isSubscribed = false
          this.#listener.onDisconnected(this.#heardAtMs + this.#leaseMs / 2)
        },
      })
    })
  }

  #receive(frame: ServerFrame): void {
    // If this process was frozen, the frames that have waited in the socket are out of date.
    if (this.dropIfSilent()) return
    this.#heardAtMs = performance.now()
    if (frame.type === 'subscribed') this.#joined(frame)
    else if (frame.type === 'heartbeat') this.#leaseMs = frame.subs[0]?.leaseMs ?? this.#leaseMs
    else if (frame.type === 'records') {
      this.#credit.records -= frame.records.length
      for (const sizeBytes of frame.sizesBytes) this.#credit.bytes -= sizeBytes
    }
    this.#listener.onFrame(frame)
  }

  #joined({ mode, member, leaseMs }: Extract<ServerFrame, { type: 'subscribed' }>): void {
    if (mode === undefined || leaseMs === undefined)
      return this.#socket?.fail(new Error('This broker does not support consumer groups. Upgrade it.'))
    this.isSubscribed = true
    this.#mode = mode
    this.#member = member
    this.#leaseMs = leaseMs
    this.#connector.resetBackoff()
    this.#reachability.reached()
    this.#options.onOpen?.(this.#connector.url, mode, member)
  }
}
