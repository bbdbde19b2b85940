import type { RecordSpans } from './record-spans.ts'

/** The kind of a value. It decides how readers receive the value. */
export type RecordForm = 'json' | 'text' | 'bytes' | 'tombstone'

/** Any bytes. A string is stored as UTF-8. Readers get a string exactly if the stored bytes are valid UTF-8. */
export type TextOrBytes = string | Uint8Array

/** The name keeps its case, and may occur more than once in a record. */
export type RecordHeader = readonly [name: string, value: TextOrBytes | null]

/** A record as a producer sends it. */
export interface RecordDraft {
  /** The kind of the value. With 'unknown', it is detected on reading, so that producers do not wait for the detection. */
  readonly form: RecordForm | 'unknown'
  readonly key: TextOrBytes | undefined
  /** Empty for a tombstone. */
  readonly value: Uint8Array
  readonly contentType: string | undefined
  /** The producer's time in epoch milliseconds. It affects neither ordering nor retention. */
  readonly timestampMs: number | undefined
  readonly headers: readonly RecordHeader[]
  /**
   * How many headers at the end of `headers` were copied from the request's trace context or CloudEvent attributes. They can differ between
   * a request and its retry, so duplicate detection ignores them.
   */
  readonly inheritedCount?: number | undefined
}

/** A record as a reader receives it. `timestampMs` is the producer's time, or else the append time. */
export interface StoredRecord {
  readonly offset: number
  readonly form: RecordForm
  readonly key: TextOrBytes | undefined
  /** A view into the stored batch. Do not modify it. */
  readonly value: Uint8Array
  readonly contentType: string | undefined
  readonly timestampMs: number
  readonly headers: readonly RecordHeader[]
}

/** Where Paxos stored a batch. */
export interface SlotRef {
  readonly slot?: number | undefined
  /** The ballot that first proposed the batch, as `config.round.broker`. */
  readonly ballot?: string | undefined
}

/**
 * Committed records of one partition, in the order of their offsets. There may be gaps between them. While a batch is cached,
 * all readers get the same object, so they can share its encodings.
 */
export interface CommittedBatch extends SlotRef {
  /** The offset of the first record. */
  readonly baseOffset: number
  /** The offset after the last record. */
  readonly endOffset: number
  /** 1 to 1,000, unless the batch is packed. Readers get a larger append as several batches. */
  readonly recordCount: number
  /** The append time of the first record. */
  readonly appendedAtMs: number
  /** Bytes of the stored batch. */
  readonly byteLength: number
  /** Set if the records are packed, and so cannot be decoded here. Only a read with `kafkaCodecMax` returns such a batch. */
  readonly packing: Packing | undefined
  /** Decoded on each access. */
  readonly idempotency: Idempotency | undefined
  /** Decoded on first use. */
  readonly records: readonly StoredRecord[]
  /** The records with the indexes from `first` up to `end`. It decodes nothing else, and keeps nothing. */
  spans(first: number, end: number): RecordSpans
  /** The index of the first record at or after the offset, or `recordCount` if there is none. */
  indexAt(offset: number): number
  offsetOf(index: number): number
  appendedAtMsOf(index: number): number
}

/** How the records of a packed batch are stored (../batches/DESIGN.md#packed-batches). */
export interface Packing {
  /** One of Kafka's `CODEC` numbers. */
  readonly codec: number
  /** Bytes of the batch once it is opened. */
  readonly openedBytes: number
  /** The batch that a Kafka producer sent. Undefined if the broker has compressed its own encoding of the records. */
  readonly kafkaBatch: Buffer | undefined
}

/** Makes a produce safe to retry (docs/explanation/protocol-leaders.md#deduplication). */
export type Idempotency =
  | {
      readonly kind: 'key'
      readonly key: string
      /** SHA-256 of the request, 32 bytes. */ readonly fingerprint: Uint8Array
    }
  | {
      readonly kind: 'producer'
      readonly id: string
      readonly epoch: number
      readonly seq: number
      /** `seq` numbers the whole batch, may skip numbers, and continues across epochs. */
      readonly gaps?: boolean | undefined
      /**
       * Detects duplicates as Kafka does: `seq` wraps at 2^31, only a producer's last few batches are recognized as retries, and a producer
       * that the partition has forgotten may continue at any `seq`. Never set together with `gaps`.
       */
      readonly isKafka?: boolean | undefined
      /** With `isKafka`: no earlier batch of the producer is on its way, so a partition that does not know it accepts any `seq`. */
      readonly mayResume?: boolean | undefined
    }

/**
 * Whether a record in JSON gives this field. Many serializers write `null` for a field that is not set, so `null` counts as left out.
 * The exception is `"value":null` without `text` or `base64`, which is the JSON value null.
 */
export function isFieldGiven(record: Readonly<Record<string, unknown>>, field: string): boolean {
  if (record[field] !== null) return record[field] !== undefined
  return field === 'value' && !isFieldGiven(record, 'text') && !isFieldGiven(record, 'base64')
}

/** The idempotency fields of a batch of a Kafka producer. */
export function kafkaIdempotency(
  producerId: number,
  epoch: number,
  seq: number,
  mayResume = false,
): Idempotency {
  const id = `kafka:${producerId}`
  return { kind: 'producer', id, epoch, seq, isKafka: true, ...(mayResume && { mayResume }) }
}

/** Extracts the number from a producer id of the form `kafka:N`. Undefined for any other id. */
export function kafkaProducerIdOf(id: string): number | undefined {
  return /^kafka:(?:0|[1-9]\d{0,15})$/.test(id) ? Number(id.slice('kafka:'.length)) : undefined
}

/** The limits of one append. */
export const RECORDS_PER_APPEND_MAX = 262_144
export const BATCH_BYTES_MAX = 16 * 1024 * 1024

/** Stored batches are checked against this limit, so it can never be lowered. */
export const CONTENT_TYPE_BYTES_MAX = 1024
