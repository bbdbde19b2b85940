/** A stored record. A tombstone has none of `value`, `text` and `base64`. */
export interface SynodRecord {
  readonly topic: string
  readonly partition: number
  /** Offsets increase within a partition. Compaction, erasure and selection leave gaps. */
  readonly offset: number
  /** RFC 3339. */
  readonly timestamp: string
  /** When the record was appended, if that differs from `timestamp`. Only in pages with `order: 'newest'`. */
  readonly appendedAt?: string
  readonly key?: string
  /** Replaces `key` if the key is not UTF-8. `keyBytesOf` handles both. */
  readonly keyBase64?: string
  /** Parsed JSON. Integers beyond 2^53 are rounded, unless the client has the option `bigints`. */
  readonly value?: unknown
  readonly text?: string
  readonly base64?: string
  readonly contentType?: string
  /** Only a Kafka producer can store a null value. */
  readonly headers?: Readonly<Record<string, string | null>>
  /** The headers whose values are not UTF-8. */
  readonly headersBase64?: Readonly<Record<string, string>>
}

/** A record to produce: at most one of `value`, `text` and `base64`; with none of them it is a tombstone. */
export interface RecordInput<Value = unknown> {
  readonly key?: string
  /** Instead of `key`: any bytes. */
  readonly keyBase64?: string
  /** Any JSON. A bigint is stored as its digits. */
  readonly value?: Value
  readonly text?: string
  readonly base64?: string
  /** With a JSON type, `text` is stored as JSON, byte for byte. That keeps numbers which JavaScript would round. */
  readonly contentType?: string
  /** A header whose value is null is left out. */
  readonly headers?: Readonly<Record<string, string | null>>
  /** More headers, with values of any bytes. */
  readonly headersBase64?: Readonly<Record<string, string>>
  readonly partition?: number
  /** For a topic with `priorities`, instead of `partition`. 0 is the most urgent, and the default is the middle one. */
  readonly priority?: number
  /**
   * The call is stored only if the latest record of this key has this offset, or with -1 if the key has no value. Otherwise it
   * rejects with `key-changed`. All its records must go to one partition, and the topic needs `keyIndex`. With -2, the key must have no record at all.
   */
  readonly expectedKeyOffset?: number
  /** RFC 3339. Brokers store it but do not use it. */
  readonly timestamp?: string
}

/** Identifies a stored record, which is durable on a majority. */
export interface Receipt {
  readonly topic: string
  readonly partition: number
  /** Absent for a duplicate whose offset the broker no longer knows. */
  readonly offset?: number
  readonly timestamp: string
  readonly duplicate: boolean
}

/** Consecutive records of a subscription. */
export interface RecordBatch {
  /** At least one, in order within each partition. */
  readonly records: readonly SynodRecord[]
  /** The stored bytes of each record's value, in which long numbers are exact. A tombstone has none. */
  readonly rawValues: readonly (Uint8Array | undefined)[]
  /** The position exactly after these records, in all partitions. Pass it as `cursor` to resume. */
  readonly cursor: string
}

/** A record of a stream, with its JSON exactly as the broker sent it. Long numbers are exact only there. */
export interface RecordLine {
  readonly record: SynodRecord
  readonly line: string
}

/** A page over all partitions. */
export interface RecordPage {
  readonly records: readonly SynodRecord[]
  /** Where the next page begins. */
  readonly cursor: string
  /** There was nothing more to read. Otherwise continue at the cursor, even if this page is empty. */
  readonly upToDate: boolean
  /** No later page has a record: the read has reached its `until`, or the last record of a closed topic. */
  readonly end?: 'until' | 'closed'
  /** The request's `until` as a fixed position, for the next page. */
  readonly until?: string
  /** With a selection: how many records the broker looked at. */
  readonly scanned?: number
}

/** The bytes of a text or binary value. Undefined for a tombstone and for JSON, which is already parsed. */
export function bytesOf({ text, base64 }: SynodRecord): Uint8Array<ArrayBuffer> | undefined {
  return decode(text, base64)
}

/** The key as bytes, or undefined if the record has none. */
export function keyBytesOf({ key, keyBase64 }: RecordInput): Uint8Array<ArrayBuffer> | undefined {
  return decode(key, keyBase64)
}

function decode(text: string | undefined, base64: string | undefined): Uint8Array<ArrayBuffer> | undefined {
  if (typeof text === 'string') return new TextEncoder().encode(text)
  if (typeof base64 === 'string') return Uint8Array.from(atob(base64), (char) => char.charCodeAt(0))
  return undefined
}

/** Builds the Read-After header, which makes a read at any broker see these writes. */
export function placesOf(receipts: readonly Receipt[]): string {
  const last = new Map<number, number>()
  for (const { partition, offset = 0 } of receipts)
    last.set(partition, Math.max(offset, last.get(partition) ?? 0))
  return [...last].map(([partition, offset]) => `${partition}@${offset}`).join(',')
}
