import type { AccessOptions } from './access.ts'
import type { GroupRecord } from './groups/lease.ts'
import type { NoResponse, SynodProblem } from './problem.ts'
import type { Receipt } from './records.ts'
import type { Selection } from './selection.ts'
import type { WebSocketConstructor } from './socket.ts'

export interface ClientOptions extends AccessOptions {
  readonly fetch?: typeof fetch | undefined
  /**
   * Whether concurrent `produce` calls share requests. Default: true, unless you pass `fetch`, which may take credentials from the
   * context of each call.
   */
  readonly shareRequests?: boolean | undefined
  /** Whether all reads return the integers beyond ±(2^53 - 1) as bigints, instead of rounding them. Smaller ones stay numbers. */
  readonly bigints?: boolean | undefined
  /** The WebSocket of `ws`, where there is no global one (Node 20). */
  readonly WebSocket?: WebSocketConstructor | undefined
  /** The timeout per attempt. The wait of a long poll is added to it. Default: 10 s. */
  readonly tryMs?: number | undefined
  /** Receives consumers' warnings and, at most every 30 s, the reason why no broker can be reached. Default: `console.warn`. */
  readonly onWarning?: ((message: string) => void) | undefined
  /**
   * Called when the state of the socket for subscriptions and tables changes: true once a broker has confirmed a subscription, and
   * false when the socket is lost or cannot be opened. It is not called when the socket closes with its last subscription, or for workers.
   */
  readonly onConnection?: ((isConnected: boolean) => void) | undefined
}

export interface CallOptions {
  /** The timeout for all attempts together. Default: 30 s. Keep it below the lifetime of an idempotency key (10 minutes by default). */
  readonly timeoutMs?: number | undefined
  /** The maximum number of attempts. 1 disables retries. */
  readonly maxTries?: number | undefined
  /** The timeout per attempt. The wait of a long poll is added to it. Default: the client's `tryMs`. */
  readonly tryMs?: number | undefined
  /** Asked before each retry, which would follow after `pauseMs`. False ends the call. It cannot cause an unsafe retry. */
  readonly shouldRetry?: ((error: SynodProblem | NoResponse, pauseMs: number) => boolean) | undefined
  readonly signal?: AbortSignal | undefined
}

export interface SendOptions extends CallOptions {
  /**
   * Whether the request may be sent again after an unknown outcome. Default: if it is a GET or a HEAD, or has an Idempotency-Key
   * or a Producer-Id. Any request is sent again if it has certainly had no effect.
   */
  readonly isRepeatable?: boolean | undefined
}

export interface ProduceOptions extends CallOptions {
  /**
   * Repeating a call with the same key stores its records once, but only **for 10 minutes** and while the key is among the
   * partition's last 100,000 (topic settings `dedupWindowMs`, `dedupWindowCount`). For a load that may be repeated later, use
   * `ingest`. Default: a random key.
   */
  readonly idempotencyKey?: string | undefined
  /**
   * The consumed record from which these records were derived. They are then stored once, even if that record is processed twice. Make one
   * call per record and topic, and await it; a second call throws. Cannot be combined with `idempotencyKey`.
   */
  readonly from?: GroupRecord | undefined
  /** 'all' waits for all in-sync replicas. */
  readonly acks?: 'majority' | 'all' | undefined
  /** Stored only if the next offset is this one, else `offset-mismatch`; the records must name one partition. */
  readonly expectedOffset?: number | undefined
}

export interface TransactOptions extends CallOptions {
  /** Records of groups that the transaction acknowledges. In ordered mode, they are the next records of their partitions. */
  readonly done?: GroupRecord | readonly GroupRecord[] | undefined
  /** Repeating a call with the same key takes effect once, for 10 minutes. Default: a random key. */
  readonly idempotencyKey?: string | undefined
}

/** The timeout and the number of attempts apply to each request of the load. */
export interface IngestOptions extends CallOptions {
  /**
   * Identifies the input, so that loading it again stores no duplicates: 1 to 60 visible ASCII characters. It does not expire with time: a
   * partition remembers its 10,000 most recent producer ids, and a load uses up to two.
   */
  readonly loadId: string
}

export interface ProduceBytesOptions extends ProduceOptions {
  readonly key?: string | Uint8Array | undefined
  readonly partition?: number | undefined
  /** For a topic with `priorities`, instead of `partition`. 0 is the most urgent. */
  readonly priority?: number | undefined
  readonly contentType?: string | undefined
  readonly headers?: Readonly<Record<string, string | Uint8Array>> | undefined
}

export interface ReadOptions extends CallOptions {
  /** Lists receipts of writes that the read must see, at any broker. */
  readonly readAfter?: readonly Receipt[] | undefined
}

export interface PageOptions extends ReadOptions, Selection {
  /** 'newest' reads backwards, by default from the end. Repeat it, and the selection, with each cursor. */
  readonly order?: 'oldest' | 'newest' | undefined
  /** Where to begin; the earliest record if neither this nor a cursor is given. */
  readonly from?: string | undefined
  /** Where to end (exclusive), in the forms of `from`. For the next page, pass the `until` of this one. */
  readonly until?: string | undefined
  /** Continues after the page that returned this cursor. */
  readonly cursor?: string | undefined
  /** The most records in the page, up to 1,000. Default: 100. */
  readonly limit?: number | undefined
  /** If there is no record yet, wait this long for one; at most 60,000. Extends the default timeout. Default: 0. */
  readonly waitMs?: number | undefined
}

export interface StreamOptions extends ReadOptions, Selection {
  /** Where to begin. Default: the earliest record. */
  readonly from?: string | undefined
  readonly partition?: number | undefined
  /** Where to end (exclusive), in the forms of `from`. Default: 'latest'. */
  readonly until?: string | undefined
}

export interface TokenSpec {
  /** A subset of the API key's grants, such as `read:orders`. Default: all of them. */
  readonly grants?: readonly string[] | undefined
  /** Names the token's user, for limits, blocking and the audit log. */
  readonly subject?: string | undefined
  /** The limits of `subject` at each broker, which all its tokens share. Default: a quarter of each limit of the API key. */
  readonly limits?: TokenLimits | undefined
  /** Default: one hour. */
  readonly expiresInMs?: number | undefined
}

export interface TokenLimits {
  readonly requestsPerSecond?: number | undefined
  readonly produceBytesPerSecond?: number | undefined
  readonly readBytesPerSecond?: number | undefined
  /** Open WebSockets, streams and ingests. */
  readonly streams?: number | undefined
}

export interface Token {
  readonly token: string
  /** RFC 3339. */
  readonly expiresAt: string
}

export interface TopicSpec {
  readonly partitions?: number
  readonly replicationFactor?: number
  readonly config?: Readonly<Record<string, unknown>>
}
