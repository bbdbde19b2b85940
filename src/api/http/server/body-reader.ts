import type { IncomingMessage, ServerResponse } from 'node:http'

import { SynodError } from '../../../base/errors.ts'
import type { Claim, Pool } from '../../../base/pools/pool.ts'
import type { Meter } from '../../../services/access/limits/meter.ts'
import { COPY_BYTES_MAX } from '../../../services/log/port/copy.ts'
import { ClientGone } from '../../service/caller.ts'
import type { GatewayOptions } from '../options.ts'
import { hasBody } from './request.ts'

/** The kind of an endpoint's request body, which selects its size limit. The body is buffered only if the endpoint declares a kind. */
export type BodyKind = 'record' | 'batch' | 'lines' | 'copy' | 'admin'

export interface Body {
  readonly bytes: Buffer
  /** The body's reservation in the memory pool. Release it when the body is no longer referenced. */
  readonly claim: Claim
}

export interface BodyRequest {
  readonly kind: BodyKind
  readonly meter: Meter
  /** The client waits for `100 Continue` before it sends. */
  readonly awaitsContinue: boolean
  /** Throws if the caller has lost its right since its headers arrived. */
  readonly recheck: () => void
}

interface Reading {
  readonly startedAtMs: number
  byteCount: number
  readonly recheck: () => void
  readonly fail: (error: Error) => void
}

export const FEWER_LINES_HINT =
  'Send fewer lines in one request. `synod produce TOPIC < file` sends a file of any size.'

const NO_BYTES = Buffer.alloc(0)

/**
 * Buffers request bodies within limits on size, time and memory. A declared length is charged in full before the first byte is
 * read, both to the pool and to the caller's rate, so a body that never ends costs its caller as much as one that does.
 */
export class BodyReader {
  readonly #options: GatewayOptions
  readonly #pool: Pool
  readonly #bytesMax: Readonly<Record<BodyKind, number>>
  /** The bodies that are being read. The connection limit bounds their number. */
  readonly #readings = new Map<IncomingMessage, Reading>()

  constructor(options: GatewayOptions, pool: Pool) {
    this.#options = options
    this.#pool = pool
    this.#bytesMax = {
      record: Math.min(options.maxRecordBytes, options.requestBytesMax),
      batch: options.requestBytesMax,
      lines: options.linesBytesMax,
      copy: COPY_BYTES_MAX,
      admin: options.adminBytesMax,
    }
  }

  /** Buffers a body. Rejects if it is too large or too slow, memory is short, the client disconnects, or the caller loses its right. */
  read(
    request: IncomingMessage,
    response: ServerResponse,
    { kind, meter, awaitsContinue, recheck }: BodyRequest,
  ): Promise<Body> {
    return new Promise((resolve, reject) => {
      let buffer: Buffer = NO_BYTES
      const settle = (): void => {
        this.#readings.delete(request)
        request.off('data', take).off('end', end).off('close', gone)
      }
      const fail = (error: Error): void => {
        settle()
        claim.release()
        reject(error)
      }
      const claim = this.#pool.claim(meter.holder, fail)
      const reading: Reading = { startedAtMs: performance.now(), byteCount: 0, recheck, fail }
      /** Grows the body's memory reservation to `byteCount`. If that is not allowed, fails the read and returns false. */
      const reserve = (byteCount: number): boolean => {
        const error = this.#charge(claim, kind, meter, byteCount)
        if (error !== undefined) fail(error)
        return error === undefined
      }
      // Chunks are copied, because a list of one-byte chunks would take a hundred times the memory that is charged.
      const take = (chunk: Buffer): void => {
        const { byteCount } = reading
        const total = byteCount + chunk.byteLength
        if (!reserve(total)) return
        reading.byteCount = total
        if (byteCount === 0) return void (buffer = chunk)
        if (total > buffer.byteLength) {
          const larger = Buffer.allocUnsafe(Math.max(claim.amount, Math.ceil(byteCount * 1.5)))
          larger.set(buffer.subarray(0, byteCount))
          buffer = larger
        }
        buffer.set(chunk, byteCount)
      }
      const end = (): void => {
        settle()
        // Admin and `/lines` requests can hold their body for a long time, so a full memory pool may disconnect them to reclaim it. Other
        // bodies are never reclaimed, because the write queue's limit already bounds them.
        if (kind === 'admin' || kind === 'lines') claim.unpin(() => response.destroy())
        else claim.pin()
        const { byteCount } = reading
        resolve({ bytes: byteCount === buffer.byteLength ? buffer : buffer.subarray(0, byteCount), claim })
      }
      const gone = (): void => fail(new ClientGone('The client went away before its body ended.'))
      if (!hasBody(request)) return end()
      if (!reserve(Number(request.headers['content-length'] ?? 0))) return
      if (awaitsContinue) response.writeContinue()
      this.#readings.set(request, reading)
      request.on('data', take).on('end', end).on('close', gone)
      // A request that was aborted before the listeners were added emits no more events.
      if (request.destroyed && !request.readableEnded) gone()
    })
  }

  /** Reserves non-evictable memory for a body that has already arrived. Errors: 'record-too-large', 'batch-too-large', 'overloaded'. */
  accept(kind: BodyKind, meter: Meter, byteCount: number): Claim {
    const claim = this.#pool.claim(meter.holder)
    const error = this.#charge(claim, kind, meter, byteCount)
    if (error !== undefined) throw error
    return claim
  }

  /** Fails uploads that are too slow, or whose caller's key was revoked. Call it about once per second. */
  sweep(): void {
    const nowMs = performance.now()
    for (const reading of this.#readings.values()) {
      try {
        reading.recheck()
        this.#checkSpeed(reading.byteCount, nowMs - reading.startedAtMs)
      } catch (error) {
        reading.fail(error as Error)
      }
    }
  }

  isReading(request: IncomingMessage): boolean {
    return this.#readings.has(request)
  }

  /** Grows the body's memory reservation to `byteCount`. Returns an error if that exceeds the size limit or the pool's capacity. */
  #charge(claim: Claim, kind: BodyKind, meter: Meter, byteCount: number): SynodError | undefined {
    const more = byteCount - claim.amount
    if (more <= 0) return undefined
    const error = this.#sizeError(kind, byteCount) ?? (claim.take(more) ? undefined : this.#pool.overloaded())
    if (error === undefined && kind !== 'admin') meter.pay('produceBytesPerSecond', more)
    return error
  }

  #checkSpeed(byteCount: number, elapsedMs: number): void {
    const { bodyTimeoutMs, bodyGraceMs, bodyBytesPerSecondMin } = this.#options
    const isTooSlow = byteCount < ((elapsedMs - bodyGraceMs) / 1000) * bodyBytesPerSecondMin
    if (elapsedMs < bodyTimeoutMs && !isTooSlow) return
    const detail = `The body timed out: ${byteCount} bytes arrived in ${Math.round(elapsedMs)} ms.`
    throw new SynodError('request-timeout', detail, {
      hint: `Send the whole body within ${bodyTimeoutMs} ms and without long pauses.`,
    })
  }

  #sizeError(kind: BodyKind, byteCount: number): SynodError | undefined {
    const bytesMax = this.#bytesMax[kind]
    if (byteCount <= bytesMax) return undefined
    const code = kind === 'record' ? 'record-too-large' : 'batch-too-large'
    const hint = kind === 'lines' ? FEWER_LINES_HINT : undefined
    return new SynodError(code, `The body is larger than ${bytesMax} bytes.`, { hint, facts: { bytesMax } })
  }
}
