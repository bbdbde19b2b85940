import { IncomingMessage } from 'node:http'

import type { Claim } from '../../../base/pools/pool.ts'
import type { ConnectionAccount } from '../../service/resources/connection-account.ts'

/** The memory of a request that Node has parsed, with its response, but without the text of its headers. */
const REQUEST_BYTES = 4 * 1024
/** The memory of a buffered chunk besides its content. */
export const CHUNK_OVERHEAD_BYTES = 512
/** A connection's pool slot covers this much of its first request, so a small request never fails while its caller is checked. */
export const FREE_BYTES = 16 * 1024

/**
 * A request whose memory is charged to the pool `pipelines` while it waits. Node buffers each chunk of a body that no handler
 * reads yet, and counts only its content: 16 KiB in chunks of one byte take 6 MiB.
 */
export class AccountedRequest extends IncomingMessage {
  #account: ConnectionAccount | undefined
  #claim: Claim | undefined
  /** Negative while the request has free bytes. */
  #headBytes = -FREE_BYTES
  #unreadBytes = 0

  /** `isPipelined`: the request waits behind another one. Call `release` when its response has closed. */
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
      // The parser continues to the end of its socket read, even if the pool has ended the connection.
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
