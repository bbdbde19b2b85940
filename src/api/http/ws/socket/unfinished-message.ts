import type { Socket } from 'node:net'
import type { WebSocket } from 'ws'
import type { Claim } from '../../../../base/pools/pool.ts'
import type { ConnectionAccount } from '../../../service/resources/connection-account.ts'
import type { FrameReader } from './frame-reader.ts'

/** The memory of a buffered socket read besides its content. */
const CHUNK_OVERHEAD_BYTES = 200
/** An unfinished message up to this size is not charged to the pool, because the count can include headers of earlier fragments. */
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

  /** Stops counting a completed message. Only the last chunk's bytes can remain; that cap also drops fragment headers, which `ws` hides. */
  #end(payloadBytes: number): void {
    const left = this.#heldBytes - frameBytes(payloadBytes)
    this.#heldBytes = Math.max(0, Math.min(left, this.#lastChunkBytes))
    // Release the memory here, because a message that was held back by throttling completes without another socket read.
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
