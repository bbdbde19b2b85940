// The program of a `CodecThread`. It is the only module of a process that loads Parquet.
import { parentPort } from 'node:worker_threads'
import { messageOf } from '../../../base/errors.ts'
import { DamagedBlockError } from './block.ts'
import type { CodecReply, CodecRequest } from './codec-thread.ts'
import { PARQUET } from './parquet.ts'

async function respond({ method, args }: CodecRequest): Promise<void> {
  try {
    const result: object = await Reflect.apply(PARQUET[method], PARQUET, args)
    const bytes = 'bytes' in result ? result.bytes : result
    const moved = bytes instanceof Uint8Array ? [bytes.buffer as ArrayBuffer] : []
    parentPort!.postMessage({ result } satisfies CodecReply, moved)
  } catch (error) {
    const isDamage = error instanceof DamagedBlockError
    parentPort!.postMessage({ failure: messageOf(error), isDamage } satisfies CodecReply, [])
  }
}

parentPort!.on('message', (request: CodecRequest) => void respond(request))
