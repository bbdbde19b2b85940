import { Connector, type ConnectorOptions } from '../connector.ts'
import type { ClientFrame, GroupMode, GroupRequest, GroupTimes, ServerFrame } from '../frames.ts'
import type { Reachability } from '../reachability.ts'
import { frameSelection, type Selection } from '../selection.ts'
import { GREETING_MS, SID, type Channel, type SessionEnd } from '../socket.ts'

/** A new group gets only the selected records. Joining a group that has another selection fails with `group-config-differs`. */
export interface GroupOptions extends Selection {
  /** The name of the group. It is created on first use. */
  readonly group: string
  /** Default: the group's mode, or 'ordered' for a new group. If the group has the other mode: `group-config-differs`. */
  readonly mode?: GroupMode | undefined
  /** Where a new group begins: 'earliest' (the default), 'latest', '-10' or '2026-01-31T12:00:00Z'. */
  readonly from?: string | undefined
  /** In ordered mode, a process that restarts under this name after a crash keeps its partitions. In a queue, it is only a label. */
  readonly member?: string | undefined
  /** Stops taking records. The records in progress are finished and acknowledged. */
  readonly signal?: AbortSignal | undefined
  /** How long the records in progress may take after `signal`. Then they are aborted and released. Default: no limit. */
  readonly stopTimeoutMs?: number | undefined
  /** Called whenever the consumer has joined the group, also after a reconnect. A queue has no `member`. */
  readonly onOpen?: ((url: string, mode: GroupMode, member: string | undefined) => void) | undefined
}

export type LinkOptions = GroupOptions & ConnectorOptions

export interface LinkListener {
  /** `isCurrentAgain` is true if this frame shows that the link has caught up, after a reconnect or a blocked event loop. */
  onFrame(frame: ServerFrame, isCurrentAgain: boolean): void
  onDisconnected(): void
  /** Called after a permanent error, which reconnecting cannot fix. */
  onFailed(error: Error): void
}

const GRANT_BYTES = 1_024 * 1_024
/** The timeout for joining a group. It is long because joining may have to wait for an election. */
const JOIN_MS = 15_000
/** The longest silence of the broker before a reconnect. Heartbeats come at least every 15 s, however long the lease is. */
const SILENCE_MS_MAX = 40_000

/** The subscription to a group, across as many sockets and brokers as it takes. */
export class Link {
  isSubscribed = false
  leaseMs = 0
  /** The group's limit on how long a handler may work on a record. */
  timeoutMs = Infinity
  topicId = ''
  /** While disconnected: when the broker was last heard from. */
  silentSinceMs: number | undefined
  readonly #options: LinkOptions
  readonly #reachability: Reachability
  readonly #listener: LinkListener
  readonly #closed = new AbortController()
  readonly #connector: Connector
  #socket: Channel | undefined
  /** The group to join. After the first join it includes the group's id, so that a reconnect cannot recreate a deleted group. */
  #group: GroupRequest
  #isDraining = false
  #hasLeft = false
  #heardAtMs = 0
  /** For how long this process was blocked, and could not read the socket, since the last frame arrived. */
  #deafMs = 0
  #pingedAtMs = 0
  /** The pings and pongs of this socket. The frames before pong number `doubtedUntil` may be out of date. */
  #pings = { sent: 0, answered: 0, doubtedUntil: 0 }
  /** The flow-control credit that the broker was granted on this socket and has not used yet. */
  #credit = { records: 0, bytes: 0 }

  constructor(options: LinkOptions, reachability: Reachability, listener: LinkListener) {
    this.#options = options
    this.#reachability = reachability
    this.#listener = listener
    this.#group = { name: options.group, mode: options.mode, member: options.member }
    this.#connector = new Connector({ ...options, signal: this.#closed.signal }, reachability)
    this.#run().catch((error: Error) => listener.onFailed(error))
  }

  /** Whether the link is subscribed, and has read all frames that queued up while this process was blocked. */
  get isCurrent(): boolean {
    return this.isSubscribed && this.#pings.answered >= this.#pings.doubtedUntil
  }

  get isClosed(): boolean {
    return this.#closed.signal.aborted
  }

  /** Drops the frame if there is no subscription. */
  send(frame: ClientFrame): void {
    if (this.isSubscribed && !this.#hasLeft) this.#socket?.send(frame)
  }

  /** Tops up the broker's credit to this many records. */
  request(count: number): void {
    if (!this.isSubscribed || count === 0) return
    const records = Math.max(0, count - this.#credit.records)
    const bytes = GRANT_BYTES - this.#credit.bytes
    // Bytes alone get a frame only when they run low. Otherwise each delivery would cost one.
    if (records === 0 && bytes < GRANT_BYTES / 2) return
    this.#credit = { records: this.#credit.records + records, bytes: GRANT_BYTES }
    this.send({ type: 'credit', sid: SID, records, bytes })
  }

  /** Pings the broker if a ping is due. A busy process needs this, because it answers the broker's pings only when it reads them. */
  showLife(nowMs: number): void {
    if (nowMs - this.#pingedAtMs >= this.leaseMs / 6) this.#ping()
  }

  /** Call this after the process was blocked. Frames may be stale, so `isCurrent` is false until the broker answers a new ping. */
  doubt(): void {
    this.#ping()
    this.#pings.doubtedUntil = this.#pings.sent
  }

  /** Reconnects if the broker has been silent for too long. The last `deafMs`, in which this process was blocked, do not count. */
  dropIfSilent(nowMs: number, deafMs: number): void {
    const joinMs = this.#socket?.hasOpened === true ? JOIN_MS : GREETING_MS
    const limitMs = this.isSubscribed ? Math.min(this.leaseMs / 2, SILENCE_MS_MAX) : joinMs
    this.#deafMs += deafMs
    if (nowMs - this.#heardAtMs - this.#deafMs >= limitMs) this.drop()
  }

  /** Reconnects, and keeps the leases. */
  drop(): void {
    this.#socket?.drop()
  }

  /** Asks for no more records, on this socket and all later ones. */
  drain(): void {
    if (!this.#isDraining) this.send({ type: 'drain', sid: SID })
    this.#isDraining = true
  }

  /** Leaves the group. The broker replies with `end` once all acks are durable. */
  leave(): void {
    this.send({ type: 'unsubscribe', id: 'end', sid: SID, rest: 'released' })
    this.#hasLeft = true
  }

  close(): void {
    this.#closed.abort()
    this.#socket?.close()
  }

  async #run(): Promise<void> {
    while (!this.isClosed) {
      const { url } = this.#connector
      const end = await this.#session()
      await this.#connector.recover(end)
      if (end.kind === 'failed') this.#reachability.failed(url, `${url} reports ${end.error.message}`)
    }
  }

  #session(): Promise<SessionEnd> {
    const { topic, from } = this.#options
    this.#heard()
    this.#hasLeft = false
    this.#pings = { sent: 0, answered: 0, doubtedUntil: 0 }
    this.#credit = { records: 0, bytes: 0 }
    return new Promise((resolve) => {
      this.#socket = this.#connector.open({
        onOpen: () =>
          this.#socket?.send({
            type: 'subscribe',
            id: SID,
            sid: SID,
            topic,
            group: this.#group,
            from,
            selection: frameSelection(this.#options),
            credit: this.#credit,
          }),
        onFrame: (frame) => this.#receive(frame),
        onEnd: (end) => {
          resolve(end)
          if (!this.isSubscribed) return
          this.isSubscribed = false
          this.silentSinceMs = this.#heardAtMs + this.#deafMs
          this.#listener.onDisconnected()
        },
      })
    })
  }

  #receive(frame: ServerFrame): void {
    const wasCurrent = this.isCurrent
    this.#heard()
    if (frame.type === 'subscribed') {
      if (frame.mode === undefined)
        return this.#socket?.fail(new Error('This broker does not support consumer groups. Upgrade it.'))
      this.#joined(frame, frame.mode)
    } else if (frame.type === 'heartbeat' && frame.subs[0] !== undefined) this.#configure(frame.subs[0])
    else if (frame.type === 'pong') this.#pings.answered++
    else if (frame.type === 'records') {
      this.#credit.records -= frame.records.length
      for (const sizeBytes of frame.sizesBytes) this.#credit.bytes -= sizeBytes
    }
    this.#listener.onFrame(frame, !wasCurrent && this.isCurrent)
  }

  #joined(frame: Extract<ServerFrame, { type: 'subscribed' }>, mode: GroupMode): void {
    const { member = this.#group.member, groupId: id, topicId = '' } = frame
    this.isSubscribed = true
    this.silentSinceMs = undefined
    this.topicId = topicId
    this.#group = { name: this.#group.name, id, mode, member }
    this.#configure(frame)
    if (this.#isDraining) this.send({ type: 'drain', sid: SID })
    this.#connector.resetBackoff()
    this.#reachability.reached()
    this.#options.onOpen?.(this.#connector.url, mode, mode === 'queue' ? undefined : member)
  }

  #configure({ leaseMs = this.leaseMs, timeoutMs = Infinity }: GroupTimes): void {
    this.leaseMs = leaseMs
    this.timeoutMs = timeoutMs
  }

  #heard(): void {
    this.#heardAtMs = performance.now()
    this.#deafMs = 0
  }

  #ping(): void {
    if (!this.isSubscribed) return
    this.#pingedAtMs = performance.now()
    this.#pings.sent++
    this.#socket?.send({ type: 'ping' })
  }
}
