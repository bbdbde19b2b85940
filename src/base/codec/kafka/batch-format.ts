/** The positions of the fields of a record batch in format 2 (https://kafka.apache.org/documentation/#recordbatch). */
export const BATCH_AT = {
  baseOffset: 0,
  /** The batch length field, which counts the bytes from `leaderEpoch` to the end. */
  length: 8,
  leaderEpoch: 12,
  magic: 16,
  /** The CRC-32C of all bytes from `attributes` to the end of the batch. */
  checksum: 17,
  attributes: 21,
  lastOffsetDelta: 23,
  baseTimestamp: 27,
  maxTimestamp: 35,
  producerId: 43,
  producerEpoch: 51,
  baseSequence: 53,
  recordCount: 57,
  records: 61,
} as const

export const BATCH_MAGIC = 2

export const BATCH_ATTRIBUTE = { codec: 7, appendTime: 8, transactional: 16, control: 32 } as const

/** The codecs, by their number in a batch's attributes. */
export const CODEC = { none: 0, gzip: 1, snappy: 2, lz4: 3, zstd: 4 } as const

/** The records of a batch cannot be read. `code` names Kafka's error for the fault. */
export class KafkaBatchError extends Error {
  override readonly name = 'KafkaBatchError'
  readonly code: 'INVALID_RECORD' | 'INVALID_TIMESTAMP' | 'MESSAGE_TOO_LARGE' | 'UNSUPPORTED_COMPRESSION_TYPE'

  constructor(code: KafkaBatchError['code'], detail: string) {
    super(detail)
    this.code = code
  }
}

export interface Decompressed {
  readonly bytes: Buffer
  /** Whether the decoders of all Kafka clients accept the input. Some are stricter than the format's specification. */
  readonly isPortable: boolean
}

export function inflatesTooFar(bytesMax: number): KafkaBatchError {
  return new KafkaBatchError(
    'MESSAGE_TOO_LARGE',
    `The batch does not decompress to at most ${bytesMax} bytes. Send smaller batches.`,
  )
}

export function undecodable(): KafkaBatchError {
  return new KafkaBatchError(
    'INVALID_RECORD',
    'The records of the batch are not compressed as its attributes say.',
  )
}
