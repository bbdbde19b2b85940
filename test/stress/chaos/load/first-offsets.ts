import { call } from '../../../system/api.ts'

const ASK_MS_MAX = 3_000
/** Limits concurrent requests. Readers of hundreds of partitions would open thousands of connections after a trim. */
const ASKED_MAX = 8

/** Fetches the first offset of each partition from one broker. Throws if any request fails. */
export async function firstOffsets(
  url: string,
  topic: string,
  partitions: Iterable<number>,
): Promise<ReadonlyMap<number, number>> {
  const begins = new Map<number, number>()
  const left = [...partitions]
  const ask = async (): Promise<void> => {
    for (let partition = left.shift(); partition !== undefined; partition = left.shift())
      begins.set(partition, await firstOffset(url, topic, partition))
  }
  await Promise.all(Array.from({ length: ASKED_MAX }, ask))
  return begins
}

export async function firstOffset(
  url: string,
  topic: string,
  partition: number,
  query = '',
): Promise<number> {
  const path = `/v1/topics/${topic}/partitions/${partition}/offsets${query}`
  const { status, body } = await call(url, path, { signal: AbortSignal.timeout(ASK_MS_MAX) })
  if (status !== 200) throw new Error(`${url}${path} answered ${status}: ${JSON.stringify(body)}`)
  return Number(body['logStart'])
}
