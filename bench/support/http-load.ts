import { connect, type Socket } from 'node:net'

export interface HttpLoad {
  readonly url: string
  /** If given, the requests go to these URLs of the same server in turn. */
  readonly urls?: readonly string[]
  /** Several bodies are sent in turn. */
  readonly body: Uint8Array | readonly Uint8Array[]
  readonly contentType: string
  /** Concurrent requests, one per connection. */
  readonly inFlight: number
  readonly durationMs: number
}

export interface HttpLoadResult {
  readonly okCount: number
  readonly failedCount: number
  readonly perSecond: number
  readonly p50Ms: number
  readonly p99Ms: number
  /** The longest gap between responses. */
  readonly longestSilenceMs: number
}

/**
 * POSTs in a closed loop. It writes prepared bytes to plain sockets and barely parses the responses, so it costs far
 * less than the server under test.
 */
export async function httpLoad(load: HttpLoad): Promise<HttpLoadResult> {
  const { hostname, port } = new URL(load.url)
  const requests = (load.urls ?? [load.url]).flatMap((url) =>
    [load.body].flat().map((body) => requestBytes({ ...load, url, body })),
  )
  let sentCount = 0
  const request = () => requests[sentCount++ % requests.length]!
  const latencies: number[] = []
  let [failedCount, longestSilenceMs] = [0, 0]
  const startMs = performance.now()
  const endMs = startMs + load.durationMs
  let lastMs = startMs
  const count = (status: number, latencyMs: number) => {
    const nowMs = performance.now()
    longestSilenceMs = Math.max(longestSilenceMs, nowMs - lastMs)
    lastMs = nowMs
    if (status === 201) latencies.push(latencyMs)
    else failedCount++
  }
  await Promise.all(
    Array.from({ length: load.inFlight }, () => oneConnection(Number(port), hostname, request, endMs, count)),
  )
  const elapsedMs = performance.now() - startMs
  latencies.sort((a, b) => a - b)
  return {
    okCount: latencies.length,
    failedCount,
    perSecond: (latencies.length / elapsedMs) * 1000,
    p50Ms: quantile(latencies, 0.5),
    p99Ms: quantile(latencies, 0.99),
    longestSilenceMs,
  }
}

export function requestBytes({
  url,
  body,
  contentType,
  key,
}: Pick<HttpLoad, 'url' | 'contentType'> & { readonly body: Uint8Array; readonly key?: string }): Buffer {
  const { hostname, pathname, search } = new URL(url)
  const authorization = key === undefined ? '' : `authorization: Bearer ${key}\r\n`
  const head = `POST ${pathname}${search} HTTP/1.1\r\nhost: ${hostname}\r\n${authorization}content-type: ${contentType}\r\ncontent-length: ${body.length}\r\n\r\n`
  return Buffer.concat([Buffer.from(head), body])
}

/** One of the values, except that the median of an even number is the mean of the middle two. */
export function quantile(sorted: readonly number[], q: number): number {
  if (q === 0.5) return (sorted[(sorted.length - 1) >> 1]! + sorted[sorted.length >> 1]!) / 2
  return sorted[Math.min(sorted.length - 1, Math.floor(q * sorted.length))] ?? NaN
}

function oneConnection(
  port: number,
  host: string,
  request: () => Buffer,
  endMs: number,
  count: (status: number, latencyMs: number) => void,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const socket = connect({ port, host, noDelay: true })
    let pending: Buffer = Buffer.alloc(0)
    let sentMs = 0
    const send = () => {
      if (performance.now() >= endMs) return socket.end(resolve)
      sentMs = performance.now()
      return socket.write(request())
    }
    socket.on('connect', send)
    socket.on('error', reject)
    socket.on('data', (data: Buffer) => {
      pending = pending.length === 0 ? data : Buffer.concat([pending, data])
      const answer = parseResponse(pending)
      if (answer === undefined) return
      pending = pending.subarray(answer.byteLength)
      count(answer.status, performance.now() - sentMs)
      send()
    })
    endWithTimer(socket, endMs + 10_000)
  })
}

function endWithTimer(socket: Socket, atMs: number): void {
  const timer = setTimeout(
    () => socket.destroy(new Error('No answer within ten seconds.')),
    atMs - performance.now(),
  )
  socket.on('close', () => clearTimeout(timer))
}

/** Parses the first response, if it is complete. */
export function parseResponse(bytes: Buffer): { status: number; byteLength: number } | undefined {
  const headEnd = bytes.indexOf('\r\n\r\n')
  if (headEnd < 0) return undefined
  const head = bytes.toString('latin1', 0, headEnd)
  const length = /content-length: (\d+)/i.exec(head)?.[1]
  if (length === undefined) throw new Error(`An answer without a content length: ${head}`)
  const byteLength = headEnd + 4 + Number(length)
  return bytes.length < byteLength ? undefined : { status: Number(head.slice(9, 12)), byteLength }
}

const TEXT = 'x'.repeat(1024)

/** A produce request with 1 KiB records: a raw body for one record, a JSON batch for more. */
export function produceLoad(
  topicUrl: string,
  records: number,
): { readonly url: string; readonly body: Buffer; readonly contentType: string } {
  if (records === 1)
    return { url: `${topicUrl}/records`, body: Buffer.from(TEXT), contentType: 'application/octet-stream' }
  const batch = { records: Array.from({ length: records }, () => ({ text: TEXT })) }
  return {
    url: `${topicUrl}/batches`,
    body: Buffer.from(JSON.stringify(batch)),
    contentType: 'application/json',
  }
}
