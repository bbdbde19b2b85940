import type { Socket } from 'node:net'
import type { WebSocket } from 'ws'
import { invariant } from '../../types/invariant.ts'
import type { ByteBudget } from '../server/byte-budget.ts'

/** One socket read. Each client may buffer this much outside the budget. */
const FREE_BYTES = 64 * 1024
/** The header of a client frame: two bytes and a four-byte mask. Long payloads add a length field. */
const HEADER_BYTES = 6
const LENGTH_16_BYTES = 2
const LENGTH_64_BYTES = 8

/**
 * Charges a partially received message to a shared budget. `ws` buffers such messages and limits them only per client.
 */
export class UnfinishedMessage {
  readonly #budget: ByteBudget
  readonly #onFull: () => void
  #heldBytes = 0
  #takenBytes = 0
  #lastChunkBytes = 0
  /** The sweep at which the current message was first seen using the budget. */
  #sinceMs: number | undefined
  #isOver = false

  /** `onFull` is called once if the budget is exhausted. Closing the socket releases this client's share. */
  constructor(
    ends: { readonly webSocket: WebSocket; readonly socket: Socket },
    budget: ByteBudget,
    onFull: () => void,
  ) {
    this.#budget = budget
    this.#onFull = onFull
    const { webSocket, socket } = ends
    // Count the chunk before `ws` parses it and emits the message.
    socket.prependListener('data', (chunk: Buffer) => this.#add(chunk.byteLength))
    webSocket.on('message', (data: Buffer) => this.#end(data.byteLength))
    for (const name of ['ping', 'pong'] as const)
      webSocket.on(name, (data: Buffer) => this.#pass(data.byteLength))
    webSocket.once('close', () => {
      this.#isOver = true
      this.#budget.give(this.#takenBytes)
      this.#takenBytes = 0
    })
  }

  /** Whether one message has used the budget for `timeoutMs`. Called every few seconds. */
  isLate(nowMs: number, timeoutMs: number): boolean {
    if (this.#takenBytes === 0) return false
    this.#sinceMs ??= nowMs
    return nowMs - this.#sinceMs >= timeoutMs
  }

  #add(byteCount: number): void {
    this.#heldBytes += byteCount
    this.#lastChunkBytes = byteCount
    this.#settle()
  }

  /**
   * Any remaining bytes came in the last chunk. This bound also discards fragment headers, which `ws` does not report.
   */
  #end(payloadBytes: number): void {
    const left = this.#heldBytes - frameBytes(payloadBytes)
    this.#heldBytes = Math.max(0, Math.min(left, this.#lastChunkBytes))
    this.#sinceMs = undefined
    this.#settle()
  }

  /** Pings and pongs can arrive between the fragments of a message without ending it. */
  #pass(payloadBytes: number): void {
    this.#heldBytes = Math.max(0, this.#heldBytes - frameBytes(payloadBytes))
    this.#settle()
  }

  #settle(): void {
    if (this.#isOver) return
    const wanted = Math.max(0, this.#heldBytes - FREE_BYTES)
    if (wanted <= this.#takenBytes) {
      this.#budget.give(this.#takenBytes - wanted)
    } else if (!this.#budget.take(wanted - this.#takenBytes)) {
      this.#isOver = true
      this.#budget.give(this.#takenBytes)
      this.#takenBytes = 0
      this.#onFull()
      return
    }
    this.#takenBytes = wanted
    invariant(this.#takenBytes <= this.#heldBytes, 'Only buffered bytes use the budget.')
  }
}

function frameBytes(payloadBytes: number): number {
  if (payloadBytes < 126) return HEADER_BYTES + payloadBytes
  return HEADER_BYTES + payloadBytes + (payloadBytes < 65_536 ? LENGTH_16_BYTES : LENGTH_64_BYTES)
}
