import { exportStream } from '../records/tail/export-stream.ts'
import { recordStream } from '../records/tail/record-stream.ts'
import { tailStream } from '../records/tail/tail-stream.ts'
import { feedStream } from './feed.ts'
import type { Stream, StreamLink } from './protocol.ts'

/** The streams that the page can open. */
export const STREAMS = {
  feed: feedStream,
  tail: tailStream,
  record: recordStream,
  export: exportStream,
}

type TypesOf<Create> = Create extends (
  request: infer Request,
  link: StreamLink<infer Update>,
) => Stream<infer Command>
  ? { request: Request; update: Update; command: Command }
  : never

export type StreamKinds = { [Kind in keyof typeof STREAMS]: TypesOf<(typeof STREAMS)[Kind]> }
