// The socket and all work on records run here, so that no rate of records can freeze the page.
import type { FromWorker, Stream, StreamKinds, StreamLink, ToWorker } from '../api/stream-protocol.ts'
import { feedStream } from '../api/feed-stream.ts'
import { exportStream } from '../records/tail/export-stream.ts'
import { recordStream } from '../records/tail/record-stream.ts'
import { tailStream } from '../records/tail/tail-stream.ts'
import { get } from './get.ts'
import { Socket } from './socket.ts'

const STREAMS: StreamKinds = {
  feed: feedStream,
  tail: tailStream,
  record: recordStream,
  export: exportStream,
}

type CreateStream = (request: unknown, link: StreamLink<unknown>) => Stream<unknown>

const post = (message: FromWorker): void => postMessage(message)
const streams = new Map<unknown, Stream<unknown>>()
const socket = new Socket({
  onOpen() {
    post({ type: 'connected' })
    streams.forEach((stream) => stream.start())
  },
  // Routes a frame to its stream. Requests use the subscription id (`sid`) as their `id`, so errors without a `sid` arrive too.
  onFrame(frame, values) {
    const [sid, part] = String(frame['sid'] ?? frame['id']).split('.')
    streams.get(sid)?.onFrame(frame, values, Number(part))
  },
  onEnd: () => post({ type: 'disconnected' }),
})

onmessage = ({ data }: MessageEvent<ToWorker>) => {
  if (data.type === 'connect') return socket.connect(data.target)
  const { sid } = data
  if (data.type === 'command') return streams.get(sid)?.onCommand?.(data.command)
  if (data.type === 'close') {
    streams.get(sid)?.close?.()
    streams.delete(sid)
    return socket.send({ type: 'unsubscribe', id: sid, sid })
  }
  const stream = (STREAMS[data.kind as keyof typeof STREAMS] as CreateStream)(data.request, {
    send(frame, part) {
      const id = part === undefined ? sid : `${sid}.${part}`
      socket.send({ ...frame, sid: id, ...(frame.type === 'credit' ? {} : { id }) })
    },
    get: (path) => get(socket.target, path),
    post: (update) => post({ type: 'update', sid, update }),
  })
  streams.set(sid, stream)
  if (socket.isOpen) stream.start()
}
