import type { Socket } from 'node:net'
import type { WebSocket } from 'ws'
import type { Claim } from '../../../../base/pools/pool.ts'
import type { ConnectionAccount } from '../../../service/resources/connection-account.ts'
import type { FrameReader } from './frame-reader.ts'

/** The memory of a buffered socket read besides its content. */
const CHUNK_OVERHEAD_BYTES = 200
/** A partly received message up to this size reserves no memory. So small a count may be just frame headers of a completed message. */
const FREE_BYTES = 1_024
/** The size of one socket read. A partly received message that is smaller than this never times out. */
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
  /** When the periodic timeout check first saw the current unfinished message. */
  #sinceMs: number | undefined

  constructor(
    { webSocket, socket }: { readonly webSocket: WebSocket; readonly socket: Socket },
    account: ConnectionAccount,
    reader: Pick<FrameReader, 'isEmpty'>,
  ) {
    const claim = (this.#claim = account.claim('frames'))
    // Count bytes before `ws` parses a chunk, and charge them afterwards, so that messages completed by the chunk are never charged.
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
   * Subtracts a completed message from the count of buffered bytes. Whatever follows the message arrived in the latest socket read, so the
   * count is capped at that read's size. This also corrects for the headers of fragments, whose size `ws` does not report.
   */
  #end(payloadBytes: number): void {
    const left = this.#heldBytes - frameBytes(payloadBytes)
    this.#heldBytes = Math.max(0, Math.min(left, this.#lastChunkBytes))
    // Release the memory now, not at the next socket read: a message that throttling has delayed completes without any further read.
    this.#claim.give(this.#claim.amount - this.#heldBytes)
    this.#chunkCount = 1
    this.#sinceMs = undefined
  }

  /** Subtracts a ping or pong from the buffered bytes. These can arrive between the fragments of a message without ending it. */
  #pass(payloadBytes: number): void {
    this.#heldBytes = Math.max(0, this.#heldBytes - frameBytes(payloadBytes))
  }
}

function frameBytes(payloadBytes: number): number {
  if (payloadBytes < 126) return HEADER_BYTES + payloadBytes
  return HEADER_BYTES + payloadBytes + (payloadBytes < 65_536 ? LENGTH_16_BYTES : LENGTH_64_BYTES)
}
