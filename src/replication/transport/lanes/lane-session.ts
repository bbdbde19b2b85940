import { MalformedBytesError } from '../../../base/codec/bytes.ts'
import type { BrokerId } from '../../../base/ids.ts'
import type { Timer } from '../../../base/time/clock.ts'
import {
  BodyChunks,
  HEADER,
  headerText,
  problemDetail,
  PROTOCOL_VERSIONS,
  VERSION_HEADERS,
} from '../http-messages.ts'
import type { KeyRing } from '../key-ring.ts'
import { DIAL_TIMEOUT_MS, FLUSH_BYTES_MAX, type LaneName } from '../limits.ts'
import type { ConnectionFailure, HttpConnection, HttpHeaders } from '../sockets.ts'
import type { PeerAddress } from '../transport.ts'
import { FlushReader, ForgedFlushError } from './flush.ts'
import type { LaneContext } from './lane-context.ts'
import {
  acceptanceProof,
  addressHeader,
  freshNonce,
  isNonce,
  isProven,
  LANE_PATH,
  openingProof,
  paddingOf,
  SAME_BROKER_ID,
  sessionKeys,
  type Acceptance,
  type Opening,
} from './lane-handshake.ts'

/**
 * Why a session ended:
 * - `refused`: no process listens at the address.
 * - `unreachable`: timeout, or the peer is not ready (503).
 * - `rejected`: the peer rejected the handshake, or the TLS settings of the two brokers do not match.
 * - `duplicate`: the peer reported that another process uses this broker's id.
 * - `forged`, `malformed`: received data failed authentication or decoding.
 * - `lost`: the connection failed or broke.
 * - `closed`: this broker closed it.
 */
export type SessionEndKind =
  | 'refused'
  | 'unreachable'
  | 'rejected'
  | 'duplicate'
  | 'forged'
  | 'malformed'
  | 'lost'
  | 'closed'

export interface SessionEnd {
  readonly kind: SessionEndKind
  /** One sentence for the log. */
  readonly detail: string
}

export interface LaneSessionOptions {
  readonly lane: LaneName
  readonly peer: BrokerId
  readonly address: PeerAddress
  readonly context: LaneContext
  /** Called when the handshake has succeeded. Frames may now be written to the connection, authenticated with these keys. */
  onOpen(connection: HttpConnection, keys: KeyRing): void
  /** Receives the verified frames of the response body. */
  onFlush(flush: Buffer): void
  /** Called exactly once, even after a failed attempt or `close`. */
  onEnd(end: SessionEnd): void
}

/** Maximum number of bytes read from an error response. */
const REASON_BYTES_MAX = 2_048

/** One connection attempt and, if it succeeds, the connection: an HTTP exchange in which both bodies stay open. */
export class LaneSession {
  readonly clusterId: string
  /** When any bytes last arrived from the peer, even an incomplete batch of frames. */
  heardAtMs = 0
  readonly #options: LaneSessionOptions
  readonly #opening: Opening
  readonly #connection: HttpConnection
  readonly #dialTimer: Timer
  /** Reads the body of a 200 response. For any other status, `#rejection` is set instead. */
  #reader: FlushReader | undefined
  #rejection: { readonly status: number; readonly body: BodyChunks } | undefined
  #hasEnded = false

  constructor(options: LaneSessionOptions) {
    const { lane, peer: to, context } = options
    const { self: from, bootId, keys, clock } = context
    const clusterId = context.clusterId()
    const opening = { lane, clusterId, from, to, bootId, nonce: freshNonce() }
    this.#options = options
    this.#opening = opening
    this.clusterId = clusterId
    const headers = {
      'content-type': 'application/octet-stream',
      ...VERSION_HEADERS,
      [HEADER.FROM]: String(from),
      [HEADER.TO]: String(to),
      [HEADER.CLUSTER]: encodeURIComponent(clusterId),
      [HEADER.BOOT]: bootId,
      [HEADER.NONCE]: opening.nonce,
      [HEADER.PROOF]: openingProof(keys.signing, opening),
      ...addressHeader(keys.signing, opening, context.ownAddress()),
      ...paddingOf(lane),
    }
    this.#connection = context.sockets.dial(
      options.address,
      { path: `${LANE_PATH}?lane=${lane}`, headers },
      {
        onResponse: (status, received) => this.#onResponse(status, received),
        onData: (chunk) => this.#onData(chunk),
        onEnd: (failure) => this.#onBodyEnd(failure),
      },
    )
    // Wait one more event loop turn before timing out: after a pause of this process, the response may have arrived but be unread.
    this.#dialTimer = clock.later(() => clock.soon(() => this.#onDialTimeout()), DIAL_TIMEOUT_MS)
  }

  close(end: SessionEnd): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    this.#dialTimer.cancel()
    this.#reader?.close()
    this.#connection.destroy()
    this.#options.onEnd(end)
  }

  #onDialTimeout(): void {
    if (this.#reader === undefined)
      this.close({ kind: 'unreachable', detail: `No response within ${DIAL_TIMEOUT_MS} ms.` })
  }

  #onResponse(status: number, headers: HttpHeaders): void {
    if (status !== 200) return void (this.#rejection = { status, body: new BodyChunks(REASON_BYTES_MAX) })
    this.#dialTimer.cancel()
    const { context, onOpen, onFlush } = this.#options
    const acceptance = acceptanceOf(headers)
    const proof = headerText(headers, HEADER.PROOF)
    if (
      acceptance === undefined ||
      !isProven(proof, context.keys, (key) => acceptanceProof(key, this.#opening, acceptance))
    ) {
      return this.close({ kind: 'forged', detail: 'The peer sent an invalid proof of the cluster secret.' })
    }
    const { forward, backward } = sessionKeys(context.keys, this.#opening, acceptance)
    this.#reader = new FlushReader({
      keys: backward,
      tagOf: context.tuning.tagOf,
      bytesMax: FLUSH_BYTES_MAX,
      onFlush,
    })
    this.heardAtMs = context.clock.nowMs()
    onOpen(this.#connection, forward)
  }

  #onData(chunk: Buffer): void {
    if (this.#rejection?.body.add(chunk) === false) return this.#onBodyEnd()
    this.heardAtMs = this.#options.context.clock.nowMs()
    try {
      this.#reader?.push(chunk)
    } catch (error) {
      if (error instanceof ForgedFlushError) return this.close({ kind: 'forged', detail: error.message })
      if (error instanceof MalformedBytesError)
        return this.close({ kind: 'malformed', detail: error.message })
      throw error
    }
  }

  #onBodyEnd(failure?: ConnectionFailure): void {
    if (this.#rejection === undefined)
      return this.close(failure ?? { kind: 'lost', detail: 'The peer ended the lane.' })
    const { status, body } = this.#rejection
    const reason = body.join().toString()
    const kind = reason.includes(SAME_BROKER_ID) ? 'duplicate' : 'rejected'
    const detail = problemDetail(reason) ?? `The peer responded with status ${status}.`
    this.close({ kind: status === 503 ? 'unreachable' : kind, detail })
  }
}

function acceptanceOf(headers: HttpHeaders): Acceptance | undefined {
  const version = Number(headerText(headers, HEADER.VERSION))
  const bootId = headerText(headers, HEADER.BOOT)
  const nonce = headerText(headers, HEADER.NONCE)
  const isSpoken = version >= PROTOCOL_VERSIONS.min && version <= PROTOCOL_VERSIONS.max
  return isSpoken && bootId !== undefined && isNonce(nonce) ? { version, bootId, nonce } : undefined
}
