import { invariant } from '../../../base/invariant.ts'

/** The body of a TRIM entry. */
export interface Trim {
  /** The slot of an earlier TRIM entry, up to which the log may be deleted. With 0, this entry only creates a checkpoint. */
  readonly upTo: number
  /** The state machine hides records below this offset. 0 changes nothing. */
  readonly beforeOffset: number
}

const VERSION = 1
const BODY_BYTES = 17

/** Body of a TRIM entry, big-endian: version u8 | upTo u64 | beforeOffset u64. */
export function encodeTrim({ upTo, beforeOffset }: Trim): Uint8Array {
  const body = new Uint8Array(BODY_BYTES)
  const view = new DataView(body.buffer)
  view.setUint8(0, VERSION)
  writeNumber(view, 1, upTo)
  writeNumber(view, 9, beforeOffset)
  return body
}

/** Undefined if the body is malformed. */
export function decodeTrim(body: Uint8Array): Trim | undefined {
  if (body.length !== BODY_BYTES || body[0] !== VERSION) return undefined
  const view = new DataView(body.buffer, body.byteOffset, body.byteLength)
  const upTo = readNumber(view, 1)
  const beforeOffset = readNumber(view, 9)
  return Number.isSafeInteger(upTo) && Number.isSafeInteger(beforeOffset) ? { upTo, beforeOffset } : undefined
}

function writeNumber(view: DataView, at: number, value: number): void {
  invariant(Number.isSafeInteger(value) && value >= 0, 'A number in a TRIM entry is a non-negative integer.')
  view.setUint32(at, Math.floor(value / 2 ** 32))
  view.setUint32(at + 4, value >>> 0)
}

function readNumber(view: DataView, at: number): number {
  return view.getUint32(at) * 2 ** 32 + view.getUint32(at + 4)
}
