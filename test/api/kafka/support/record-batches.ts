import assert from 'node:assert/strict'
import { gunzipSync, gzipSync } from 'node:zlib'
import { crc32c } from '../../../../src/base/codec/crc32c.ts'
import type { Request } from '../../../../src/api/kafka/wire/messages.ts'
import type { WireClient } from './wire-client.ts'

// Kafka's record batches for the wire client. It shares no code with the broker's reader and writer, except the checksum.

type Field = string | Buffer | null

export interface TestRecord {
  readonly key?: Field
  readonly value?: Field
  readonly timestamp?: number
  readonly headers?: readonly (readonly [string, Field])[]
}

export interface BatchOptions {
  readonly producer?: { readonly id: number; readonly epoch: number; readonly seq: number }
  /** The codec's number, plus 16 for a transactional batch. */
  readonly attributes?: number
  /** Replaces the encoded records, for example to compress them. */
  readonly transform?: (records: Buffer) => Buffer
}

export const GZIPPED = { attributes: 1, transform: (records: Buffer) => gzipSync(records) }

const BASE_TIMESTAMP = 1_700_000_000_000

function varint(value: number): Buffer {
  const bytes: number[] = []
  let rest = (BigInt(value) << 1n) ^ (BigInt(value) >> 63n)
  for (; rest > 127n; rest >>= 7n) bytes.push(Number(rest & 127n) | 128)
  return Buffer.from([...bytes, Number(rest)])
}

function sized(field: Field): Buffer {
  return field === null ? varint(-1) : Buffer.concat([varint(Buffer.byteLength(field)), Buffer.from(field)])
}

/** A text stands for a record with that value. */
export function recordBatch(records: readonly (TestRecord | string)[], options: BatchOptions = {}): Buffer {
  const { producer = { id: -1, epoch: -1, seq: -1 }, attributes = 0, transform = (bytes) => bytes } = options
  const encoded = records.map((record, index) => {
    const full: TestRecord = typeof record === 'string' ? { value: record } : record
    const { key = null, value = null, timestamp = BASE_TIMESTAMP, headers = [] } = full
    const head = [Buffer.alloc(1), varint(timestamp - BASE_TIMESTAMP), varint(index)]
    return sized(
      Buffer.concat([
        ...head,
        sized(key),
        sized(value),
        varint(headers.length),
        ...headers.flat().map(sized),
      ]),
    )
  })
  const batch = Buffer.concat([Buffer.alloc(61), transform(Buffer.concat(encoded))])
  batch.writeInt32BE(batch.length - 12, 8)
  batch[16] = 2
  batch.writeInt16BE(attributes, 21)
  batch.writeInt32BE(records.length - 1, 23)
  batch.writeBigInt64BE(BigInt(BASE_TIMESTAMP), 27)
  batch.writeBigInt64BE(BigInt(producer.id), 43)
  batch.writeInt16BE(producer.epoch, 51)
  batch.writeInt32BE(producer.seq, 53)
  batch.writeInt32BE(records.length, 57)
  return withChecksum(batch)
}

/** Repairs the checksum after a change. */
export function withChecksum(batch: Buffer): Buffer {
  batch.writeUInt32BE(crc32c(batch, 21, batch.length), 17)
  return batch
}

export interface FetchedRecord {
  readonly offset: number
  readonly timestamp: number
  readonly key: Buffer | null
  readonly value: Buffer | null
  readonly headers: [string, Buffer | null][]
  readonly hasAppendTime: boolean
  /** Clients skip it. */
  readonly isControl: boolean
}

/** Decodes batches without compression or with gzip, and checks their lengths and checksums. */
export function recordsIn(bytes: Buffer | null): FetchedRecord[] {
  const records: FetchedRecord[] = []
  for (let rest = bytes ?? Buffer.alloc(0); rest.length > 0; rest = rest.subarray(12 + rest.readInt32BE(8))) {
    let batch = rest.subarray(0, 12 + rest.readInt32BE(8))
    assert.equal(batch.readUInt32BE(17), crc32c(batch, 21, batch.length))
    if (batch[22]! & 7) batch = Buffer.concat([batch.subarray(0, 61), gunzipSync(batch.subarray(61))])
    const int64 = (position: number) => Number(batch.readBigInt64BE(position))
    let at = 61
    const number = (): number => {
      let value = 0n
      for (let shift = 0n, byte = 128; byte > 127; shift += 7n)
        value |= BigInt((byte = batch[at++]!) & 127) << shift
      return Number((value >> 1n) ^ -(value & 1n))
    }
    const field = (length = number()) => (length < 0 ? null : batch.subarray(at, (at += length)))
    for (let count = batch.readInt32BE(57); count > 0; count--) {
      const end = number() + at++
      const [createdAt, hasAppendTime] = [int64(27) + number(), (batch[22]! & 8) !== 0]
      records.push({
        timestamp: hasAppendTime ? int64(35) : createdAt,
        offset: int64(0) + number(),
        key: field(),
        value: field(),
        headers: Array.from({ length: number() }, () => [String(field()), field()]),
        hasAppendTime,
        isControl: (batch[22]! & 32) !== 0,
      })
      assert.equal(at, end)
    }
    assert.equal(at, batch.length)
    assert.equal(records.at(-1)!.offset, int64(0) + batch.readInt32BE(23))
  }
  return records
}

interface NamedTopic {
  readonly name: string
  readonly kafkaId: string
}

export function produceRequest(topic: NamedTopic, records: Buffer | null, partition = 0) {
  const topicData = [
    { name: topic.name, topicId: topic.kafkaId, partitionData: [{ index: partition, records }] },
  ]
  return { acks: -1, topicData }
}

/** Resolves with the response for the partition. */
export async function produceTo(
  client: WireClient,
  topic: NamedTopic,
  records: Buffer | null,
  partition = 0,
) {
  const { responses } = await client.call('Produce', produceRequest(topic, records, partition))
  return responses[0]!.partitionResponses[0]!
}

/** Fetches partition 0 from the first offset, partition 1 from the second, and so on. By default it does not wait. */
export async function fetchFrom(
  client: WireClient,
  topic: NamedTopic,
  offsets: readonly number[],
  more: Partial<Request<'Fetch'>> & { readonly partitionMaxBytes?: number; readonly version?: number } = {},
) {
  const { partitionMaxBytes = 1024 * 1024, version } = more
  const partitions = offsets.map((fetchOffset, partition) => ({ partition, fetchOffset, partitionMaxBytes }))
  const topics = [{ topic: topic.name, topicId: topic.kafkaId, partitions }]
  const { responses } = await client.call('Fetch', { minBytes: 1, topics, ...more }, version)
  return responses[0]!.partitions.map((partition) => {
    const records = recordsIn(partition.records)
    const values = records.filter(({ isControl }) => !isControl).map(({ value }) => String(value))
    return { ...partition, bytes: partition.records ?? Buffer.alloc(0), records, values }
  })
}
