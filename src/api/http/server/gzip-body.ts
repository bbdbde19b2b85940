import { promisify } from 'node:util'
import { gunzip, type Gunzip, type ZlibOptions } from 'node:zlib'

import { SynodError } from '../../../base/errors.ts'
import { ClientGone } from '../../service/caller.ts'
import { FEWER_LINES_HINT, type Body } from './body-reader.ts'
import type { Exchange } from './context.ts'

/** Sizes zlib's output chunks in proportion to the input. Each chunk takes an event loop iteration, during which other bodies wait. */
const CHUNK = { perInputByte: 128, bytesMin: 16 * 1024, bytesMax: 2 * 1024 * 1024 }

/** `gunzip` with `info: true` returns the engine as well as the buffer. Node's types do not reflect that, hence the cast. */
const gunzipWithEngine = promisify(gunzip) as unknown as (
  bytes: Buffer,
  options: ZlibOptions & { info: true },
) => Promise<{ buffer: Buffer; engine: Gunzip }>

/** Detects a .gz file posted without Content-Encoding by its magic bytes (RFC 1952, 2.3.1), with which no text begins. */
export function looksGzipped(bytes: Buffer): boolean {
  return bytes[0] === 0x1f && bytes[1] === 0x8b && bytes[2] === 8
}

/**
 * Decompresses a body, and reserves memory for the result. Bodies use the thread pool one at a time, because disk I/O needs it too. The
 * caller's rate limit is charged for the added bytes, or for the maximum size if decompression fails. Errors: 'batch-too-large',
 * 'malformed-request', 'overloaded', 'rate-limited', ClientGone.
 */
export function gunzipBody(
  { service, meter, options, outgoing }: Exchange,
  { bytes, claim }: Body,
): Promise<Buffer> {
  const { linesBytesMax: bytesMax } = options
  const checkClient = (): void => {
    if (outgoing.destroyed) throw new ClientGone('The client went away before its body was decompressed.')
  }
  return service.queues.decompressions.run(meter.holder, async () => {
    checkClient()
    // Check the rate limit again: all queued bodies passed the first check before any was charged for its decompressed size.
    meter.check('produceBytesPerSecond')
    const chunkSize = Math.min(CHUNK.bytesMin + CHUNK.perInputByte * bytes.length, CHUNK.bytesMax)
    const { buffer: result, engine } = await gunzipWithEngine(bytes, {
      maxOutputLength: bytesMax,
      chunkSize,
      info: true,
    }).catch((error: NodeJS.ErrnoException) => {
      meter.pay('produceBytesPerSecond', bytesMax - bytes.length)
      throw error.code === 'ERR_BUFFER_TOO_LARGE' ? tooLarge(bytesMax) : undecodable(error)
    })
    meter.pay('produceBytesPerSecond', Math.max(0, result.length - bytes.length))
    // Reject unread input other than zero padding. Node stops at a zero byte between gzip members, and would silently drop the rest.
    const rest = bytes.subarray(engine.bytesWritten)
    if (!rest.equals(Buffer.alloc(rest.length))) throw undecodable(new Error('other data follows its end'))
    checkClient()
    // Copy a short result, because it is a view that would keep zlib's whole output chunk in memory.
    const plain = result.length < result.buffer.byteLength / 2 ? Buffer.from(result) : result
    if (claim.take(plain.length)) return plain
    throw claim.pool.overloaded()
  })
}

function tooLarge(bytesMax: number): SynodError {
  return new SynodError('batch-too-large', `The body decompresses to more than ${bytesMax} bytes.`, {
    hint: FEWER_LINES_HINT,
    facts: { bytesMax },
  })
}

function undecodable({ message }: Error): SynodError {
  return new SynodError('malformed-request', `The body is not valid gzip: ${message}.`, {
    hint: 'Send a compressed file with curl --data-binary @file.gz, and a plain one without Content-Encoding.',
  })
}
