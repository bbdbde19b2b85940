import { textOfBase64 } from '../../ui/exact/signs.ts'
import { textOf } from '../values/bytes.ts'
import { Searchable } from '../values/match.ts'
import type { Received, RecordRow } from './messages.ts'

/** Undefined for a record without a key. */
export function keyOf({ key, keyBase64 }: Received): string | undefined {
  return keyBase64 === undefined ? key : textOfBase64(keyBase64)
}

export interface Header {
  readonly name: string
  readonly text: string
  /** Set if the text alone may not give the same bytes. */
  readonly base64?: string
}

export function headersOf({ headers = {}, headersBase64 = {}, headerList }: Received): Header[] {
  const decoded = (name: string, base64: string) => ({ name, text: textOfBase64(base64), base64 })
  return (
    headerList?.map(({ name, base64 }) => decoded(name, base64)) ?? [
      ...Object.entries(headers).map(([name, text]) => ({ name, text })),
      ...Object.entries(headersBase64).map(([name, base64]) => decoded(name, base64)),
    ]
  )
}

export function timesOf({ timestamp, appendedAt }: Received): Pick<RecordRow, 'storedMs' | 'producerMs'> {
  const producerMs = Date.parse(timestamp)
  return { storedMs: appendedAt === undefined ? producerMs : Date.parse(appendedAt), producerMs }
}

/** Binary formats such as Protobuf and Avro hold their strings as they are, so bytes are searched as text too. */
export function searchable(record: Received): Searchable {
  const keys = [keyOf(record), record.keyBase64].filter((key) => key !== undefined)
  const headers = headersOf(record).flatMap(({ name, text, base64 }) =>
    (base64 === undefined ? [text] : [text, base64]).map((each) => [name, each] as const),
  )
  return new Searchable(keys, headers, textOf(record.value))
}
