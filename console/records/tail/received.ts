import { textOfBase64 } from '../../ui/exact/signs.ts'
import { Searchable } from '../../../src/base/filter/searchable.ts'
import type { Received, RecordRow } from './messages.ts'

/** Undefined for a record without a key. */
export function keyOf({ key, keyBase64 }: Received): string | undefined {
  return keyBase64 === undefined ? key : textOfBase64(keyBase64)
}

export interface Header {
  readonly name: string
  readonly text: string
  /** The exact bytes of the header's value. Set if they may not be recoverable from `text`. */
  readonly base64?: string
}

export function headersOf({ headers = {}, headersBase64 = {}, headerList }: Received): Header[] {
  const decoded = (name: string, base64: string) => ({ name, text: textOfBase64(base64), base64 })
  return (
    headerList?.map(({ name, base64 }) => decoded(name, base64 ?? '')) ?? [
      ...Object.entries(headers).map(([name, text]) => ({ name, text: text ?? '' })),
      ...Object.entries(headersBase64).map(([name, base64]) => decoded(name, base64)),
    ]
  )
}

export function timesOf({ timestamp, appendedAt }: Received): Pick<RecordRow, 'storedMs' | 'producerMs'> {
  const producerMs = Date.parse(timestamp)
  return { storedMs: appendedAt === undefined ? producerMs : Date.parse(appendedAt), producerMs }
}

export function bytesOfBase64(base64: string): Uint8Array {
  return Uint8Array.from(atob(base64), (byte) => byte.charCodeAt(0))
}

export function searchable(record: Received): Searchable {
  return new Searchable({
    key: record.keyBase64 === undefined ? record.key : bytesOfBase64(record.keyBase64),
    headers: headersOf(record).map(({ name, text, base64 }) => [
      name,
      base64 === undefined ? text : bytesOfBase64(base64),
    ]),
    value: record.value,
  })
}
