import type { ClientRequest, IncomingMessage } from 'node:http'
import { MalformedBytesError } from '../../../base/codec/bytes.ts'
import type { BrokerId } from '../../../base/ids.ts'
import { dial, tlsMismatch, type DialTls } from '../dial.ts'
import { headerOf } from '../http-messages.ts'
import type { KeyRing } from '../key-ring.ts'
import { DIAL_TIMEOUT_MS, FLUSH_BYTES_MAX, type LaneName } from '../limits.ts'
import type { PeerAddress } from '../transport.ts'
import { FlushReader, ForgedFlushError } from './flush.ts'
import {
  addressHeader,
  HEADER,
  LANE_PATH,
  PROTOCOL_VERSION,
  acceptanceProof,
  freshNonce,
  isNonce,
  openingProof,
  paddingOf,
  isProven,
  sessionKeys,
  SAME_BROKER_ID,
  type Acceptance,
  type Opening,
  type SessionKeys,
} from './lane-handshake.ts'

/**
 * Why a session ended:
 * - `refused`: no process listens at the address.
 * - `unreachable`: timeout, network error, or the peer is not ready (503).
 * - `rejected`: the peer rejected the handshake, or the TLS settings of the two brokers do not match.
 * - `duplicate`: the peer reported that another process uses this broker's id.
 * - `forged`, `malformed`: received data failed authentication or decoding.
 * - `lost`: the connection broke.
 * - `closed`: this broker closed it.
 */
export type SessionEndKind =
  'refused' | 'unreachable' | 'rejected' | 'duplicate' | 'forged' | 'malformed' | 'lost' | 'closed'

export interface SessionEnd {
  readonly kind: SessionEndKind
  /** One sentence for the log. */
  readonly detail: string
}

export interface SessionOptions {
  readonly lane: LaneName
  readonly self: BrokerId
  readonly peer: BrokerId
  readonly address: PeerAddress
  readonly ownAddress?: PeerAddress | undefined
  readonly bootId: string
  readonly clusterId: string
  readonly keys: KeyRing
  readonly tls?: DialTls | undefined
  /** Both sides have proven the key; frames may be written into `sink`. */
  onOpen(session: LaneSession, keys: SessionKeys): void
  /** Receives the verified frames of the response body. */
  onFlush(flush: Buffer): void
  /** Called exactly once, even after a failed attempt or `close`. */
  onEnd(end: SessionEnd): void
}

/** Maximum number of bytes read from an error response. */
const REASON_BYTES_MAX = 2_048

/** One connection attempt and, if it succeeds, the connection: an HTTP exchange in which both bodies stay open. */
export class LaneSession {
  readonly sink: ClientRequest
  readonly clusterId: string
  /** Resolves when the socket is closed. */
  readonly gone: Promise<void>
  /** When data last arrived from the peer, even a partial flush. */
  heardAtMs = 0
  readonly #options: SessionOptions
  readonly #opening: Opening
  readonly #dialTimer: NodeJS.Timeout
  #reader: FlushReader | undefined
  #hasEnded = false
  #hasResponse = false

  constructor(options: SessionOptions) {
    this.#options = options
    this.clusterId = options.clusterId
    const { lane, clusterId, self: from, peer: to, bootId } = options
    this.#opening = { lane, clusterId, from, to, bootId, nonce: freshNonce() }
    this.sink = dial(options.address, {
      tls: options.tls,
      path: `${LANE_PATH}?lane=${lane}`,
      headers: {
        'content-type': 'application/octet-stream',
        [HEADER.VERSION]: PROTOCOL_VERSION,
        [HEADER.FROM]: from,
        [HEADER.TO]: to,
        [HEADER.CLUSTER]: encodeURIComponent(clusterId),
        [HEADER.BOOT]: bootId,
        [HEADER.NONCE]: this.#opening.nonce,
        [HEADER.PROOF]: openingProof(options.keys.signing, this.#opening),
        ...addressHeader(options.keys.signing, this.#opening, options.ownAddress),
        ...paddingOf(lane),
      },
    })
    this.sink.setNoDelay(true)
    this.sink.on('response', (response) => this.#onResponse(response))
    this.sink.on('error', (error: NodeJS.ErrnoException) => this.#onError(error))
    this.gone = new Promise((resolve) => {
      this.sink.once('close', () => {
        this.#end({ kind: 'lost', detail: 'The connection was closed.' })
        resolve()
      })
    })
    this.sink.flushHeaders()
    this.#dialTimer = setTimeout(() => {
      // After a pause of this process, the response may have arrived but not been read yet.
      setImmediate(() => {
        if (!this.#hasResponse)
          this.#end({ kind: 'unreachable', detail: `No response within ${DIAL_TIMEOUT_MS} ms.` })
      })
    }, DIAL_TIMEOUT_MS)
  }

  close(end: SessionEnd): void {
    this.#end(end)
  }

  #onResponse(response: IncomingMessage): void {
    if (this.#hasEnded) return
    this.#hasResponse = true
    clearTimeout(this.#dialTimer)
    if (response.statusCode !== 200) return this.#onRejection(response)
    const acceptance = acceptanceOf(response)
    const proof = headerOf(response, HEADER.PROOF)
    if (
      acceptance === undefined ||
      !isProven(proof, this.#options.keys, (key) => acceptanceProof(key, this.#opening, acceptance))
    ) {
      return this.#end({ kind: 'forged', detail: 'The peer sent an invalid proof of the cluster secret.' })
    }
    const keys = sessionKeys(this.#options.keys, this.#opening, acceptance)
    const reader = new FlushReader({
      keys: keys.backward,
      bytesMax: FLUSH_BYTES_MAX,
      onFlush: (flush) => this.#options.onFlush(flush),
    })
    this.#reader = reader
    this.heardAtMs = performance.now()
    response.on('data', (chunk: Buffer) => this.#onData(reader, chunk))
    response.on('end', () => this.#end({ kind: 'lost', detail: 'The peer ended the lane.' }))
    response.on('error', (error) => this.#end({ kind: 'lost', detail: error.message }))
    this.#options.onOpen(this, keys)
  }

  #onData(reader: FlushReader, chunk: Buffer): void {
    this.heardAtMs = performance.now()
    try {
      reader.push(chunk)
    } catch (error) {
      if (error instanceof ForgedFlushError) return this.#end({ kind: 'forged', detail: error.message })
      if (error instanceof MalformedBytesError) return this.#end({ kind: 'malformed', detail: error.message })
      throw error
    }
  }

  #onRejection(response: IncomingMessage): void {
    const chunks: Buffer[] = []
    let byteLength = 0
    const finish = (): void => {
      const reason = Buffer.concat(chunks).subarray(0, REASON_BYTES_MAX).toString('utf8')
      const no = reason.includes(SAME_BROKER_ID) ? 'duplicate' : 'rejected'
      const kind = response.statusCode === 503 ? 'unreachable' : no
      this.#end({
        kind,
        detail: reasonOf(reason) ?? `The peer responded with status ${response.statusCode}.`,
      })
    }
    response.on('data', (chunk: Buffer) => {
      chunks.push(chunk)
      byteLength += chunk.length
      if (byteLength >= REASON_BYTES_MAX) finish()
    })
    response.on('end', finish)
    response.on('error', finish)
  }

  #onError(error: NodeJS.ErrnoException): void {
    if (error.code === 'ECONNREFUSED')
      return this.#end({ kind: 'refused', detail: 'The connection was refused.' })
    const mismatch = tlsMismatch(this.sink, error, this.#options.tls)
    if (mismatch !== undefined) return this.#end({ kind: 'rejected', detail: mismatch })
    this.#end({ kind: this.#reader === undefined ? 'unreachable' : 'lost', detail: error.message })
  }

  #end(end: SessionEnd): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    clearTimeout(this.#dialTimer)
    this.#reader?.close()
    this.sink.destroy()
    this.#options.onEnd(end)
  }
}

function acceptanceOf(response: IncomingMessage): Acceptance | undefined {
  const bootId = headerOf(response, HEADER.BOOT)
  const nonce = headerOf(response, HEADER.NONCE)
  return bootId === undefined || !isNonce(nonce) ? undefined : { bootId, nonce }
}

/** Extracts `detail` from a problem document. */
function reasonOf(body: string): string | undefined {
  try {
    const problem: unknown = JSON.parse(body)
    const detail =
      typeof problem === 'object' && problem !== null && 'detail' in problem ? problem.detail : undefined
    return typeof detail === 'string' ? detail : undefined
  } catch {
    return undefined
  }
}
