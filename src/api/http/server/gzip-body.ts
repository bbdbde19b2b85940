import { promisify } from 'node:util'
import { gunzip, type Gunzip, type ZlibOptions } from 'node:zlib'

import { SynodError } from '../../../base/errors.ts'
import { ClientGone } from '../../service/caller.ts'
import { FEWER_LINES_HINT, type Body } from './body-reader.ts'
import type { Exchange } from './context.ts'

/** Each chunk of output takes an iteration of the event loop, while other bodies wait. So chunks grow with the input. */
const CHUNK = { perInputByte: 128, bytesMin: 16 * 1024, bytesMax: 2 * 1024 * 1024 }

/** Node's types do not know that `info` changes the result. */
const gunzipWithEngine = promisify(gunzip) as unknown as (
  bytes: Buffer,
  options: ZlibOptions & { info: true },
) => Promise<{ buffer: Buffer; engine: Gunzip }>

/** People post a .gz file without its Content-Encoding. No text begins with these bytes (RFC 1952, section 2.3.1). */
export function looksGzipped(bytes: Buffer): boolean {
  return bytes[0] === 0x1f && bytes[1] === 0x8b && bytes[2] === 8
}

/**
 * Decompresses a body, and raises its claim. It runs outside the event loop, and one at a time, because the disk needs the same
 * threads. The caller pays for what the body grows by, and for the most that it could have grown if it is invalid.
 * Errors: 'batch-too-large', 'malformed-request', 'overloaded', 'rate-limited', ClientGone.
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
    // Check the limit again: all waiting bodies were admitted before any of them was charged.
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
    // Node stops at a zero byte between two members, and would drop the lines behind it.
    const rest = bytes.subarray(engine.bytesWritten)
    if (!rest.equals(Buffer.alloc(rest.length))) throw undecodable(new Error('other data follows its end'))
    checkClient()
    // A short result is a view of a whole chunk.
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
