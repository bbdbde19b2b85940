import { IncomingMessage } from 'node:http'

import { CHUNK_OVERHEAD_BYTES } from '../../../base/listener/paced-socket.ts'
import type { Claim } from '../../../base/pools/pool.ts'
import type { ConnectionAccount } from '../../service/resources/connection-account.ts'

/** The estimated memory of Node's request and response objects, excluding the text of the headers. */
const REQUEST_BYTES = 4 * 1024
/** A connection's pool slot covers this much of its first request, so a small request never fails while its caller is checked. */
export const FREE_BYTES = 16 * 1024

/**
 * A request that charges its memory to the `pipelines` pool while it waits for a handler. Node buffers each unread chunk of a body, but
 * counts only its content: 16 KiB in chunks of one byte really take 6 MiB.
 */
export class AccountedRequest extends IncomingMessage {
  #account: ConnectionAccount | undefined
  #claim: Claim | undefined
  /** The memory counted for a pipelined request's headers. For others it is negative, which exempts the first `FREE_BYTES` of the body. */
  #headBytes = -FREE_BYTES
  #unreadBytes = 0

  /** Starts charging memory to the connection; call `release` when the response closes. `isPipelined`: it waits behind another request. */
  chargeTo(account: ConnectionAccount, isPipelined: boolean): void {
    this.#account = account
    if (!isPipelined) return
    this.#headBytes = this.rawHeaders.reduce(
      (sum, text) => sum + text.length,
      REQUEST_BYTES + this.url!.length,
    )
    this.#charge()
  }

  release(): void {
    this.#account = undefined
    this.#claim?.release()
  }

  override push(chunk: Buffer | null, encoding?: BufferEncoding): boolean {
    if (chunk !== null && this.readableFlowing !== true) {
      this.#unreadBytes += chunk.byteLength + CHUNK_OVERHEAD_BYTES
      this.#charge()
      // Drop the chunk if a full memory pool has closed the connection. Node's parser still delivers the rest of its current read.
      if (this.socket.destroyed) return false
    }
    return super.push(chunk, encoding)
  }

  override read(size?: number): unknown {
    const chunk: unknown = super.read(size)
    if (this.#unreadBytes > 0 && this.readableLength === 0) {
      this.#unreadBytes = 0
      this.#charge()
    }
    return chunk
  }

  #charge(): void {
    const more = this.#headBytes + this.#unreadBytes - (this.#claim?.amount ?? 0)
    if (more > 0) this.#account?.grow((this.#claim ??= this.#account.claim('pipelines')), more)
    else this.#claim?.give(-more)
  }
}
