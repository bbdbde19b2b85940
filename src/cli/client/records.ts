import { CommandError, EXIT } from '../process/errors.ts'
import { call, NoResponseError, ProblemError, type Problem } from './errors.ts'
import { LineSource } from '../process/line-source.ts'
import { getTopic, topicPath, type TopicJson } from './calls.ts'

interface StreamedRecord {
  readonly partition: number
  readonly offset: number
  /** The record's JSON, exactly as the broker sent it. */
  readonly line: string
}

interface StreamRequest {
  readonly url: string
  readonly from: string
  readonly follow: boolean
  readonly partition?: number
  readonly signal?: AbortSignal | undefined
  /** Runs after the broker has accepted the request, before the first record is yielded. */
  readonly onOpen?: () => Promise<void>
}

/** Yields the records of one stream in non-empty groups. A problem is thrown after the records that precede it. */
export async function* streamRecords(
  topic: string,
  { url, from, follow, partition, signal, onOpen }: StreamRequest,
): AsyncGenerator<readonly StreamedRecord[]> {
  const query = new URLSearchParams({ from, follow: String(follow) })
  if (partition !== undefined) query.set('partition', String(partition))
  const { body } = await call(url, `${topicPath(topic)}/stream?${query.toString()}`, { signal })
  if (body === null) throw new NoResponseError(url, new Error('the response has no body'))
  const source = new LineSource(body)
  try {
    await onOpen?.()
    for (;;) {
      const lines = await source.take().catch((error: unknown) => {
        throw signal?.aborted === true || error instanceof CommandError
          ? error
          : new NoResponseError(url, error)
      })
      if (lines.length === 0) return
      const records: StreamedRecord[] = []
      let problem: Problem | undefined
      // Blank lines are heartbeats.
      for (const line of lines.filter((each) => each !== '')) {
        const parsed = JSON.parse(line) as { partition: number; offset: number; problem?: Problem }
        problem ??= parsed.problem
        if (problem === undefined) records.push({ partition: parsed.partition, offset: parsed.offset, line })
      }
      if (records.length > 0) yield records
      if (problem !== undefined) throw new ProblemError(200, problem)
    }
  } finally {
    await source.close()
  }
}

/** Streams are opened by name and offset, which refer to other records after the topic is deleted and created again. */
export async function checkSameTopic(url: string, { name, id }: TopicJson, hint: string): Promise<void> {
  if ((await getTopic(url, name)).id === id) return
  throw new CommandError(EXIT.refused, `The topic ${name} was deleted and created again.`, { hint })
}

/** Parses `0@17,1@12` into offsets by partition. Undefined for other kinds of position. */
export function parseOffsets(position: string): Map<number, number> | undefined {
  if (!position.includes('@')) return undefined
  const offsets = new Map<number, number>()
  for (const pair of position.split(',')) {
    const match = /^(\d{1,5})@(\d{1,15})$/.exec(pair)
    if (match === null || offsets.has(Number(match[1])))
      throw new CommandError(
        EXIT.usage,
        `Invalid position '${pair}'. Use one offset per partition: 0@17,1@12.`,
      )
    offsets.set(Number(match[1]), Number(match[2]))
  }
  return offsets
}
