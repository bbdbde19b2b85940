import { randomUUID } from 'node:crypto'
import { POST_LUA, programOf, run } from './programs.ts'
import type { LoadResult, Work } from './system.ts'

/** POSTs the lines of a file in turn with wrk, which needs a tenth of the CPU of a load generator in Node. */
export async function wrk(
  request: {
    readonly url: string
    readonly bodyFile: string
    readonly key?: string | undefined
  },
  { inFlight, seconds, isIdempotent }: Pick<Work, 'inFlight' | 'seconds' | 'isIdempotent'>,
): Promise<LoadResult> {
  const program = programOf('wrk')
  if (program === undefined) throw new Error('wrk is missing: sh bench/peers/install.sh')
  const text = await run(
    program,
    ['-t1', `-c${inFlight}`, `-d${seconds}s`, '--timeout', '10s', '-s', POST_LUA, request.url],
    {
      BODIES: request.bodyFile,
      KEY: request.key ?? '',
      IDEMPOTENCY_PREFIX: isIdempotent ? randomUUID() : '',
    },
  )
  const line = text.split('\n').find((each) => each.startsWith('{'))
  if (line === undefined) throw new Error(`wrk printed no result: ${text}`)
  return JSON.parse(line) as LoadResult
}
