import { connect } from 'node:net'
import { FrameSocket } from '../support/frame-socket.ts'
import { quantile, requestBytes } from '../support/http-load.ts'
import { Client } from '../support/open-load.ts'
import type { LoadResult, Work } from './system.ts'

/**
 * Produces one record at a time and measures until it arrives on a WebSocket. Uses a plain socket, because Node's HTTP
 * client would dominate the result.
 */
export async function deliveryTimes(
  topicUrl: string,
  { bytes, seconds }: Pick<Work, 'bytes' | 'seconds'>,
): Promise<LoadResult> {
  let arrived = (): void => undefined
  const subscriber = new FrameSocket(`${topicUrl}/subscribe?values=only&from=latest`, undefined, () =>
    arrived(),
  )
  await subscriber.opened
  const url = `${topicUrl}/records`
  const request = requestBytes({ url, body: Buffer.alloc(bytes, 'x'), contentType: 'text/plain' })
  const { hostname, port } = new URL(url)
  const events = { answered: (_status: number): void => undefined, gone: (): void => undefined }
  const producer = new Client(connect({ host: hostname, port: Number(port), noDelay: true }), events)
  const post = (): Promise<number> =>
    new Promise((resolve, reject) => {
      events.answered = resolve
      events.gone = () => reject(new Error('The broker has closed the connection.'))
      producer.send(request, performance.now())
    })
  const latencies: number[] = []
  let failed = 0
  const startMs = performance.now()
  while (performance.now() - startMs < seconds * 1000) {
    const beganMs = performance.now()
    const arrival = new Promise<number>((resolve) => (arrived = () => resolve(performance.now())))
    if ((await post()) === 201) latencies.push((await arrival) - beganMs)
    else failed++
  }
  const took = (performance.now() - startMs) / 1000
  subscriber.end()
  producer.end()
  latencies.sort((a, b) => a - b)
  const [p50Ms, p99Ms] = [quantile(latencies, 0.5), quantile(latencies, 0.99)]
  return { ok: latencies.length, failed, seconds: took, p50Ms, p99Ms }
}
