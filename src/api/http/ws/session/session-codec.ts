import type { PlacedDraft } from '../../../service/produce/plan.ts'
import type { Chunk } from '../../../service/read/follower.ts'
import type { GroupRecord, RecordLease } from '../groups/consumer.ts'
import type { ClientFrame, ClientFrameOf, ServerFrame } from './session-frames.ts'

/** The envelope of a `records` frame. */
export interface RecordsHead {
  readonly topicName: string
  readonly sid: string
  readonly epoch: number
  readonly cursor: string
}

export interface GroupRecordsHead extends Pick<RecordsHead, 'topicName' | 'sid'> {
  readonly lease: RecordLease
}

/** Maps frames to WebSocket messages. This is the only difference between the two subprotocols. */
export interface SessionCodec {
  /** Parses a client message. Errors: 'malformed-json', 'unknown-field', 'invalid-field', 'unsupported-media-type'. */
  read(data: Buffer, isBinary: boolean): ClientFrame
  /** The records of a frame that `read` parsed from `data`. They may be views into it. Errors: as `parseBatch`. */
  recordsOf(data: Buffer, frame: ClientFrameOf<'produce'>): PlacedDraft[]
  frame(frame: ServerFrame): Buffer
  /** `results`: receipts as JSON. */
  produced(id: string, results: readonly string[]): Buffer
  /** One frame with the records of the chunk, in pieces. */
  records(chunk: Chunk, head: RecordsHead): readonly Buffer[]
  /** Like `records`. Only one subscriber of a group gets a record, so nothing is cached. */
  groupRecords(records: readonly GroupRecord[], head: GroupRecordsHead): readonly Buffer[]
}
