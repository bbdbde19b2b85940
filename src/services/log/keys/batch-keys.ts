import { asBuffer } from '../../../base/codec/bytes.ts'
import { eachRecord, peekBatch } from '../records/record-batch.ts'
import { keyOfRecord } from '../records/record-codec.ts'

/** Calls `visit` for each record of an encoded batch that has a key. `index` counts all records. */
export function eachKey(body: Uint8Array, visit: (key: Buffer, index: number) => void): void {
  const bytes = asBuffer(body)
  eachRecord(bytes, peekBatch(bytes, true), (start, end, index) => {
    const key = keyOfRecord(bytes.subarray(start, end))
    if (key !== undefined) visit(key, index)
  })
}

/** The key as a string with one character per byte, so that it can be looked up in a map. */
export function keyText(key: Buffer): string {
  return key.toString('latin1')
}
