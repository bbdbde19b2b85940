import { Connector, type ConnectorOptions } from './connector.ts'
import type { Credit, RecordsFrame, ServerFrame } from './frames.ts'
import type { Reachability } from './reachability.ts'
import { frameSelection, type Selection } from './selection.ts'
import { Session } from './session.ts'
import { SID } from './socket.ts'

export interface FeedOptions extends ConnectorOptions, Selection {
  /**
   * Where to begin: 'earliest' (the default here), 'latest', '-10', '2026-01-31T12:00:00Z', or the next offset of each
   * partition, {0: 17, 1: 12}; partitions that are left out begin at their earliest record.
   */
  readonly from?: string | Readonly<Record<number, number>> | undefined
  /** Where to end (exclusive), in the text forms of `from`, resolved once at the start; or 'tombstone', with one `key`. Not for a pattern. */
  readonly until?: string | undefined
  /** Waits for a closed topic to be reopened, as tables and patterns do. */
  readonly isEndless?: boolean | undefined
  /** The cursor of a batch or page to resume after. Takes precedence over `from`. */
  readonly cursor?: string | undefined
  /** Read only this partition. */
  readonly partition?: number | undefined
  /** Pings after this long without a frame, and reconnects after twice that, even if the broker is alive. Default: 20 s. */
  readonly silenceMs?: number | undefined
  /** Called with the broker's URL and the cursor each time the subscription opens. With a topic pattern, it is called only once. */
  readonly onOpen?: ((url: string, cursor: string) => void) | undefined
}

export const SILENCE_MS = 20_000

/** The frames of one subscription, across as many sessions and brokers as it takes. */
export class Feed {
  readonly #options: FeedOptions
  readonly #credit: Credit
  readonly #reachability: Reachability
  readonly #connector: Connector
  readonly #onAbort = (): void => this.close()
  /** For each partition, the lowest offset that its next record can have, if known. */
  readonly #next = new Map<number, number>()
  /** The position after the last frame returned; the next session starts here. */
  #cursor: string | undefined
  #until: string | undefined
  #session: Session | undefined

  constructor(options: FeedOptions, credit: Credit, reachability: Reachability) {
    this.#options = options
    this.#until = options.until
    this.#credit = credit
    this.#reachability = reachability
    this.#connector = new Connector(options, reachability)
    options.signal?.addEventListener('abort', this.#onAbort)
  }

  /** The next frame, over as many sessions as it takes; undefined at the end, or when the signal has aborted. */
  async next(): Promise<RecordsFrame | undefined> {
    for (;;) {
      if (this.#isAborted()) return undefined
      this.#session ??= this.#open()
      const frame = await this.#session.next(this.#options.silenceMs ?? SILENCE_MS)
      if (frame === undefined || this.#isAborted()) return undefined
      if (!('kind' in frame)) return this.#accept(frame)
      this.#session = undefined
      await this.#connector.recover(frame)
    }
  }

  /** The next frame of the current session, if it arrives within `timeoutMs`. Errors are left to `next`. */
  async poll(timeoutMs: number): Promise<RecordsFrame | undefined> {
    const frame = await this.#session?.poll(timeoutMs)
    return frame === undefined ? undefined : this.#accept(frame)
  }

  /** Returns the credit of one consumed record. */
  done(sizeBytes: number): void {
    this.#session?.done(sizeBytes, this.#credit)
  }

  grant(credit: Credit): void {
    this.#session?.grant(credit)
  }

  close(): void {
    this.#options.signal?.removeEventListener('abort', this.#onAbort)
    this.#session?.close()
  }

  /** Advances the position past the frame. Throws if a record is repeated; gaps between offsets are allowed. */
  #accept(frame: RecordsFrame): RecordsFrame {
    for (const { partition, offset } of frame.records) {
      const expected = this.#next.get(partition) ?? offset
      if (offset < expected)
        throw new Error(
          `Expected record ${expected} or a later one of partition ${partition}, got ${offset}.`,
        )
      this.#next.set(partition, offset + 1)
    }
    this.#cursor = frame.cursor
    this.#connector.resetBackoff()
    return frame
  }

  #open(): Session {
    const { topic, partition, onOpen } = this.#options
    const start = {
      type: 'subscribe' as const,
      id: SID,
      sid: SID,
      topic,
      ...(partition === undefined ? {} : { partitions: [partition] }),
      ...(this.#cursor === undefined ? { from: this.#from() } : { cursor: this.#cursor }),
      until: this.#until,
      selection: frameSelection(this.#options),
      credit: this.#credit,
    }
    return new Session(this.#connector, start, (frame) => {
      if (frame.type === 'complete' && this.#options.isEndless !== true) this.#session?.complete()
      // A feed without records must not carry the backoff of one outage into the next.
      if (frame.type === 'heartbeat') this.#connector.resetBackoff()
      if (frame.type !== 'subscribed') return
      this.#reachability.reached()
      this.#begin(frame)
      onOpen?.(this.#connector.url, frame.cursor)
    })
  }

  /** Stores the first session's start and end, so that "latest" or a time is not resolved again after a reconnect. */
  #begin({ cursor, until, positions }: Extract<ServerFrame, { type: 'subscribed' }>): void {
    if (this.#cursor !== undefined) return
    this.#cursor = cursor
    this.#until = until
    for (const { partition, nextOffset } of positions) this.#next.set(partition, nextOffset)
  }

  #from(): string {
    const { from = 'earliest', cursor } = this.#options
    if (cursor !== undefined) return `cursor:${cursor}`
    if (typeof from === 'string') return from
    const places = Object.entries(from).map(([partition, offset]) => `${partition}@${offset}`)
    return places.length === 0 ? 'earliest' : places.join(',')
  }

  #isAborted(): boolean {
    return this.#options.signal?.aborted === true
  }
}
