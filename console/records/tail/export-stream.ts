import type { Problem } from '../../api/types.ts'
import type { Stream, StreamLink } from '../../api/stream-protocol.ts'
import { csvHeader, csvLine, jsonLine } from './export-lines.ts'
import type { TailQuery } from './messages.ts'
import { Reader } from './reader.ts'
import { timesOf } from './received.ts'
import { Subscriptions } from './subscriptions.ts'
import { TimeMerge } from './merge.ts'

const TICK_MS = 200
const RETRY_MS = 1_000

export interface ExportRequest {
  readonly query: TailQuery
  readonly format: 'ndjson' | 'csv'
  /** The fields that get a column of their own in CSV. */
  readonly columns: readonly string[]
  /** The file is built in memory, so it ends at about this size. */
  readonly bytesMax: number
}

export interface ExportProgress {
  readonly problem: Problem | undefined
  /** The progress is `received` out of `total`. Both count offsets, not records. */
  readonly received: number
  readonly total: number
  readonly saved: number
  /** The number of records that were deleted from the topic before the export could read them. */
  readonly lost: number
  /** The file has reached its largest size, and lacks the later records. */
  readonly isCut: boolean
  /** The exported file, once it is complete. */
  readonly file: Blob | undefined
}

/** Reads a query again from its start to its end, whatever the list has loaded, and builds a file of the matches. */
export function exportStream(
  { query, format, columns, bytesMax }: ExportRequest,
  link: StreamLink<ExportProgress>,
): Stream<never> {
  const subscriptions = new Subscriptions(link)
  const whole = { ...query, from: query.from ?? 'earliest', to: query.to ?? 'latest' }
  const merge = new TimeMerge<string>()
  const lines = format === 'csv' ? [csvHeader(columns)] : []
  const counts = { saved: 0, lost: 0, isCut: false }
  let bytes = 0
  let retryAtMs = 0
  let isOver = false
  const reader = new Reader(whole, subscriptions, (item, isOutside) => {
    if ('gap' in item) return void (counts.lost += item.count)
    const isMatch = !counts.isCut && isOutside !== true
    if (isMatch && bytes >= bytesMax) counts.isCut = true
    const line =
      isMatch && !counts.isCut ? (format === 'csv' ? csvLine(item, columns) : jsonLine(item)) : undefined
    bytes += line?.length ?? 0
    if (line !== undefined) counts.saved++
    merge.add(item.partition, timesOf(item)[query.clock === 'producer' ? 'producerMs' : 'storedMs'], line)
  })
  const timer = setInterval(tick, TICK_MS)
  function close(): void {
    isOver = true
    clearInterval(timer)
    reader.close()
  }
  function tick(): void {
    const { problem, total = 0 } = reader
    if (reader.isCaughtUp || counts.isCut) close()
    else if (problem?.retryable === true && performance.now() >= retryAtMs) {
      retryAtMs = performance.now() + (problem.retryAfterMs ?? RETRY_MS)
      reader.open()
    }
    for (const line of merge.take(isOver ? [] : reader.behind)) lines.push(line)
    // Always use octet-stream. With another type, a browser could open the file as a page of the console's origin.
    const file = isOver ? new Blob(lines.splice(0), { type: 'application/octet-stream' }) : undefined
    link.post({ problem, received: reader.passed, total, ...counts, file })
  }
  return {
    start() {
      subscriptions.forget()
      if (!isOver) reader.open()
    },
    onFrame(frame, values, part) {
      subscriptions.receive(frame, values, part)
      if (!counts.isCut) reader.grant(performance.now())
    },
    close,
  }
}

declare module '../../api/stream-protocol.ts' {
  interface StreamKinds {
    export: typeof exportStream
  }
}
