import { FrameSocket } from '../support/frame-socket.ts'
import { sizedRecords } from '../support/json-records.ts'
import { resultOf } from './closed-loop.ts'
import { BINARY_SUBPROTOCOL, headerOf, sessionFrame } from './session-frames.ts'
import type { LoadResult, Work } from './system.ts'

/** Produces over one session in a closed loop: each response triggers the next request. */
export async function sessionLoad(topicUrl: string, work: Work): Promise<LoadResult> {
  const { origin, pathname } = new URL(topicUrl)
  const topic = pathname.split('/').at(-1)!
  const all = sizedRecords(work.bytes).map((record) => Buffer.from(record))
  const frames = Array.from({ length: work.inFlight }, (_, id) => {
    const values = Array.from(
      { length: work.records },
      (_, at) => all[(id * work.records + at) % all.length]!,
    )
    const records = values.map(({ length: size }) => ({ form: 'json', size }))
    return sessionFrame({ type: 'produce', id: String(id), topic, records }, values)
  })
  const sentAtMs = frames.map(() => 0)
  const latencies: number[] = []
  let failed = 0
  let underWay = 0
  let allAnswered = (): void => undefined
  const answered = new Promise<void>((resolve) => (allAnswered = resolve))
  const startMs = performance.now()
  const send = (id: number): void => {
    sentAtMs[id] = performance.now()
    underWay++
    socket.write(frames[id]!)
  }
  const take = (payload: Buffer): void => {
    const { type, id } = headerOf(payload)
    if (id === undefined) return
    const nowMs = performance.now()
    underWay--
    if (type === 'produced') latencies.push(nowMs - sentAtMs[Number(id)]!)
    else failed++
    if (nowMs - startMs < work.seconds * 1000) send(Number(id))
    else if (underWay === 0) allAnswered()
  }
  const socket = new FrameSocket(`${origin}/v1/ws`, undefined, take, BINARY_SUBPROTOCOL)
  await socket.opened
  for (const id of frames.keys()) send(id)
  await answered
  socket.end()
  return resultOf(latencies, failed, startMs)
}
