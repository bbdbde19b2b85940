import { SynodError } from '../../../errors.ts'
import { parseBatch } from '../../records/batch-body.ts'
import { memberSlices, withoutBom } from '../../records/json-slices.ts'
import type { Chunk } from '../../follow/follow.ts'
import { headerLength, textFrame, writeHeader } from '../frame.ts'
import type { RecordsHead, SessionCodec } from './session-codec.ts'
import { producedJson, readFrame, recordsJson } from './session-json.ts'

/** `synod.v1.json`: each frame is one JSON object in a text message. */
export const TEXT_CODEC: SessionCodec = {
  read(data, isBinary) {
    if (!isBinary) return readFrame(data)
    throw new SynodError('unsupported-media-type', 'This text session received a binary message.', {
      hint: 'Open the session with the subprotocol synod.v1.bin.',
    })
  },
  recordsOf: (data) => parseBatch(batchOf(data)),
  frame: (frame) => textFrame(JSON.stringify(frame)),
  produced: (id, results) => textFrame(producedJson(id, results)),
  records: recordsText,
}

/** Slices a produce frame into the body of an HTTP batch, which preserves values byte for byte. */
function batchOf(data: Buffer): Buffer {
  const records = memberSlices(withoutBom(data)).get('records') ?? Buffer.from('null')
  return Buffer.concat([Buffer.from('{"records":'), records, Buffer.from('}')])
}

function recordsText(chunk: Chunk, head: RecordsHead): readonly Buffer[] {
  const pieces = recordsJson(chunk, head, 'elements')
  const length = pieces.reduce((sum, piece) => sum + piece.length, 0)
  const header = Buffer.allocUnsafe(headerLength(length))
  writeHeader(header, 0, 'text', length)
  return [header, ...pieces]
}
