import { connect } from 'node:net'
import { FrameSocket } from '../support/frame-socket.ts'
import { requestBytes } from '../support/http-load.ts'
import { sizedRecords } from '../support/json-records.ts'
import { Client } from '../support/open-load.ts'
import { resultOf } from './closed-loop.ts'
import type { LoadResult, Work } from './system.ts'

const SILENCE_MS_MAX = 10_000

/**
 * Produces one record at a time and measures until it arrives on a WebSocket. Uses a plain socket, because Node's HTTP
 * client would dominate the result.
 */
export async function deliveryTimes(
  topicUrl: string,
  { bytes, seconds }: Pick<Work, 'bytes' | 'seconds'>,
  subscribedUrl = topicUrl,
): Promise<LoadResult> {
  let arrived = (): void => undefined
  const subscriber = new FrameSocket(`${subscribedUrl}/subscribe?values=only&from=latest`, undefined, () =>
    arrived(),
  )
  await subscriber.opened
  const url = `${topicUrl}/records`
  const requests = sizedRecords(bytes).map((record) =>
    requestBytes({ url, body: Buffer.from(record), contentType: 'application/json' }),
  )
  const latencies: number[] = []
  const { hostname, port } = new URL(url)
  const events = { answered: (_status: number): void => undefined, gone: (): void => undefined }
  const producer = new Client(connect({ host: hostname, port: Number(port), noDelay: true }), events)
  const post = (): Promise<number> =>
    new Promise((resolve, reject) => {
      events.answered = resolve
      events.gone = () => reject(new Error('The broker has closed the connection.'))
      producer.send(requests[latencies.length % requests.length]!, performance.now())
    })
  // Without this, a lost record or a closed subscription would let the benchmark wait forever.
  const watchdog = setTimeout(
    () => {
      const socket = subscriber.isClosed ? `was closed with code ${subscriber.closeCode}` : 'is open'
      throw new Error(`Synod has not delivered record ${latencies.length}. The subscription ${socket}.`)
    },
    seconds * 1000 + SILENCE_MS_MAX,
  )
  let failed = 0
  const startMs = performance.now()
  while (performance.now() - startMs < seconds * 1000) {
    const beganMs = performance.now()
    const arrival = new Promise<number>((resolve) => (arrived = () => resolve(performance.now())))
    if ((await post()) === 201) latencies.push((await arrival) - beganMs)
    else failed++
  }
  clearTimeout(watchdog)
  subscriber.end()
  producer.end()
  return resultOf(latencies, failed, startMs)
}
