import type { Socket } from 'node:net'
import type { WebSocket } from 'ws'
import type { Claim } from '../../../../base/pools/pool.ts'
import type { ConnectionAccount } from '../../../service/resources/connection-account.ts'
import type { FrameReader } from './frame-reader.ts'

/** The memory of a buffered socket read besides its content. */
const CHUNK_OVERHEAD_BYTES = 200
/** This many bytes are not charged, because the count can include fragment headers of earlier messages. */
const FREE_BYTES = 1_024
/** The size of one socket read. A message that holds less has no time limit. */
const SMALL_BYTES = 64 * 1024
/** The header of a client frame: two bytes and a four-byte mask. Long payloads add a length field. */
const HEADER_BYTES = 6
const LENGTH_16_BYTES = 2
const LENGTH_64_BYTES = 8

/** Charges a partly received message to a pool. `ws` buffers such messages, and limits them only per client. */
export class UnfinishedMessage {
  readonly #claim: Claim
  #heldBytes = 0
  #chunkCount = 0
  #lastChunkBytes = 0
  /** The sweep at which the current message was first seen. */
  #sinceMs: number | undefined

  constructor(
    { webSocket, socket }: { readonly webSocket: WebSocket; readonly socket: Socket },
    account: ConnectionAccount,
    reader: Pick<FrameReader, 'isEmpty'>,
  ) {
    const claim = (this.#claim = account.claim('frames'))
    // The listener of `ws` runs between these two, and emits the messages that are complete. They are never charged.
    socket.prependListener('data', (chunk: Buffer) => {
      this.#heldBytes += this.#lastChunkBytes = chunk.byteLength
      this.#chunkCount++
    })
    socket.on('data', () => {
      if (reader.isEmpty) this.#heldBytes = this.#chunkCount = 0
      const bytes = this.#heldBytes + this.#chunkCount * CHUNK_OVERHEAD_BYTES
      const more = (bytes > FREE_BYTES ? bytes : 0) - claim.amount
      if (more > 0) account.grow(claim, more)
      else claim.give(-more)
    })
    webSocket.on('message', (data: Buffer) => this.#end(data.byteLength))
    for (const name of ['ping', 'pong'] as const)
      webSocket.on(name, (data: Buffer) => this.#pass(data.byteLength))
    socket.once('close', () => claim.release())
  }

  /** Whether one large message has been arriving for `timeoutMs`. Called every few seconds. */
  isLate(nowMs: number, timeoutMs: number): boolean {
    if (this.#claim.amount <= SMALL_BYTES + CHUNK_OVERHEAD_BYTES) this.#sinceMs = undefined
    else this.#sinceMs ??= nowMs
    return nowMs - (this.#sinceMs ?? nowMs) >= timeoutMs
  }

  /**
   * Any remaining bytes came in the last chunk. This bound also discards fragment headers, which `ws` does not report.
   */
  #end(payloadBytes: number): void {
    const left = this.#heldBytes - frameBytes(payloadBytes)
    this.#heldBytes = Math.max(0, Math.min(left, this.#lastChunkBytes))
    // Release the bytes here: a message that has waited for its turn ends without another socket read.
    this.#claim.give(this.#claim.amount - this.#heldBytes)
    this.#chunkCount = 1
    this.#sinceMs = undefined
  }

  /** Pings and pongs can arrive between the fragments of a message without ending it. */
  #pass(payloadBytes: number): void {
    this.#heldBytes = Math.max(0, this.#heldBytes - frameBytes(payloadBytes))
  }
}

function frameBytes(payloadBytes: number): number {
  if (payloadBytes < 126) return HEADER_BYTES + payloadBytes
  return HEADER_BYTES + payloadBytes + (payloadBytes < 65_536 ? LENGTH_16_BYTES : LENGTH_64_BYTES)
}
