/**
 * Records described by the positions of their fields in one buffer. Binary protocols such as Kafka's use this to copy each field only once,
 * without an object or string per record. Such records have no content type; JSON, text or bytes is detected on reading.
 */
export interface RecordSpans {
  readonly bytes: Buffer
  /** One per record: the producer's time in epoch milliseconds, or NaN if it gave none. */
  readonly timestamps: number[]
  /**
   * For each record: its key, its value, the number of its headers, and then the name and the value of each header. A field takes two
   * numbers, its position in `bytes` and its length. The length of a missing key or value is `ABSENT`.
   */
  readonly fields: number[]
  /** The same records as a Kafka batch that every client can read, without a producer. The log may store this instead. */
  readonly kafkaBatch?: Buffer
}

export const ABSENT = -1

/** The positions of a record's numbers in `fields`, counted from its first. */
export const SPAN = { key: 0, keyLength: 1, value: 2, valueLength: 3, headerCount: 4, headers: 5 } as const
/** How many elements of `RecordSpans.fields` one header takes: a position and a length, for both its name and its value. */
export const HEADER_SPAN = 4

/** Where in `fields` the record after the one at `at` begins. */
export function nextSpan(fields: readonly number[], at: number): number {
  return at + SPAN.headers + HEADER_SPAN * fields[at + SPAN.headerCount]!
}

/** The bytes of the key, the value and the headers of the record at `at`. */
export function spanBytes(fields: readonly number[], at: number): number {
  let byteCount = Math.max(0, fields[at + SPAN.keyLength]!) + Math.max(0, fields[at + SPAN.valueLength]!)
  for (let field = at + SPAN.headers, end = nextSpan(fields, at); field < end; field += 2)
    byteCount += Math.max(0, fields[field + 1]!)
  return byteCount
}
