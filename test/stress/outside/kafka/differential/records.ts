// Produce, Fetch, and the requests about a partition's offsets.
import { BATCH_AT, BATCH_ATTRIBUTE } from '../../../../../src/base/codec/kafka/batch-format.ts'
import {
  GZIPPED,
  recordBatch,
  withChecksum,
  type BatchOptions,
  type TestRecord,
} from '../../../../api/kafka/support/record-batches.ts'
import { TIMEOUT_MS as timeoutMs, type Session, type SessionTopic } from './session.ts'

const SOME_TIME_MS = 1_700_000_000_000
const YEAR_2100_MS = 4_102_444_800_000
const MESSAGE_BYTES_MAX = 2_000

export async function produceAndFetch(session: Session): Promise<void> {
  const settings = session.random.pick<Record<string, string>>([
    {},
    {},
    { 'cleanup.policy': 'compact' },
    { 'message.timestamp.type': 'LogAppendTime' },
  ])
  const topic = await session.topic('log', 2, { ...settings, 'max.message.bytes': String(MESSAGE_BYTES_MAX) })
  const idempotent = await idempotentProducer(session, topic)
  await session.mix(40, [
    () => produce(session, topic),
    () => produce(session, topic),
    idempotent,
    idempotent,
    () => fetchRecords(session, topic),
    () => fetchRecords(session, topic),
    () => listOffsets(session, topic),
    () =>
      session.mix(
        1,
        [deleteRecords, endOfEpoch, describeProducers].map((step) => () => step(session, topic)),
      ),
  ])
}

/** Each key is new, so that compaction has nothing to remove. */
export function someRecords({ random }: Session): TestRecord[] {
  return Array.from({ length: 1 + random.integer(3) }, () => ({
    key: `key-${random.integer(2 ** 30)}`,
    value: random.pick(['text', '{"a": 1}', '', Buffer.from([0xff, 0])]),
    timestamp: SOME_TIME_MS + random.integer(100),
    headers: random.pick<TestRecord['headers']>([
      [],
      [],
      [
        ['a', '1'],
        ['a', null],
        ['', ''],
      ],
    ])!,
  }))
}

/** A batch as a client writes it, with its highest timestamp. `damage` changes it before it gets its checksum. */
export function batchOf(records: TestRecord[], options?: BatchOptions, damage?: (batch: Buffer) => unknown) {
  const batch = recordBatch(records, options)
  batch.writeBigInt64BE(
    BigInt(Math.max(-1, ...records.map(({ timestamp }) => timestamp!))),
    BATCH_AT.maxTimestamp,
  )
  damage?.(batch)
  return withChecksum(batch)
}

function produce(session: Session, topic: SessionTopic) {
  const { partition: index, ...named } = session.partitionOf(topic)
  const some = someRecords(session)
  const batch = batchOf(some)
  const withRecord = (record: TestRecord) => ({
    records: batchOf([...some, { ...some[0], key: 'odd', ...record }]),
  })
  const damaged = (damage: (batch: Buffer) => unknown) => ({ records: batchOf(some, {}, damage) })
  const { records, acks } = session.vary(
    {
      records: session.random.chance(0.3) ? batchOf(some, GZIPPED) : batch,
      acks: session.random.pick([1, -1]),
    },
    {
      'invalid acks': { acks: 2 },
      'no bytes': { records: Buffer.alloc(0) },
      'no records': { records: batchOf([]) },
      'two batches': { records: Buffer.concat([batch, batch]) },
      'cut batch': { records: batch.subarray(0, -3) },
      'bytes after the batch': { records: Buffer.concat([batch, Buffer.alloc(3)]) },
      'wrong checksum': { records: Buffer.concat([batch.subarray(0, -1), Buffer.from([7])]) },
      'old format': damaged((bytes) => bytes.writeInt8(1, BATCH_AT.magic)),
      'base offset': damaged((bytes) => bytes.writeBigInt64BE(5n)),
      'wrong count': damaged((bytes) => bytes.writeInt32BE(9, BATCH_AT.recordCount)),
      'wrong length of a record': damaged((bytes) => bytes.writeInt8(2, BATCH_AT.records)),
      'control batch': { records: batchOf(some, { attributes: BATCH_ATTRIBUTE.control }) },
      'unknown codec': { records: batchOf(some, { attributes: 7 }) },
      'damaged gzip': { records: batchOf(some, { attributes: GZIPPED.attributes }) },
      'large batch': withRecord({ value: 'x'.repeat(MESSAGE_BYTES_MAX) }),
      'no key': withRecord({ key: null, value: 'text' }),
      'no timestamp': withRecord({ key: `odd-${session.exchanges.length}`, timestamp: -1 }),
      'negative timestamp': withRecord({ timestamp: -5 }),
      'timestamp in the future': withRecord({ timestamp: YEAR_2100_MS }),
    },
  )
  return session.ask('Produce', {
    acks,
    timeoutMs,
    topicData: [{ ...named, partitionData: [{ index, records }] }],
  })
}

/** Returns the step that sends the producer's next batch to partition 0. */
async function idempotentProducer(session: Session, topic: SessionTopic) {
  const { producerId: id } = (await session.ask('InitProducerId', { transactionalId: null }))!
  let next = { id, epoch: 0, seq: 0 }
  const stored: { producer: typeof next; some: TestRecord[] }[] = []
  return async () => {
    const sent = session.vary(
      { producer: next, some: someRecords(session) },
      {
        'repeated batch': stored.at(-1 - session.random.integer(2)) ?? false,
        'repeated sixth last batch': stored.at(-6) ?? false,
        'gap in the sequence': stored.length > 0 && { producer: { ...next, seq: next.seq + 5 } },
        'first sequence above 0': stored.length === 0 && { producer: { ...next, seq: 5 } },
        'negative sequence': { producer: { ...next, seq: -1 } },
        'new epoch': { producer: { id, epoch: next.epoch + 1, seq: 0 } },
        'new epoch with a sequence above 0': stored.length > 0 && {
          producer: { id, epoch: next.epoch + 1, seq: 5 },
        },
        'former epoch': next.epoch > 0 && { producer: { ...next, epoch: next.epoch - 1 } },
      },
    )
    const { producer, some } = sent
    const topicData = [{ ...topic, partitionData: [{ index: 0, records: batchOf(some, { producer }) }] }]
    const response = await session.ask('Produce', { acks: -1, timeoutMs, topicData })
    if (response?.responses[0]!.partitionResponses[0]!.errorCode !== 0) return
    if (stored.some((each) => each.some === some)) return
    stored.push(sent)
    next = { ...producer, seq: producer.seq + some.length }
  }
}

export function fetchRecords(session: Session, topic: SessionTopic) {
  const { name, topicId, partition } = session.partitionOf(topic)
  const wanted = session.vary(
    {
      partition,
      fetchOffset: session.random.pick([0, 0, 1, 2, 5]),
      partitionMaxBytes: 1_000_000,
      currentLeaderEpoch: -1,
    },
    {
      'offset beyond the end': { fetchOffset: 1_000 },
      'negative offset': { fetchOffset: -1 },
      'limit of one byte': { partitionMaxBytes: 1 },
      'future leader epoch': { currentLeaderEpoch: 1_000_000 },
    },
  )
  const topicsOf = (...partitions: (typeof wanted)[]) => [{ topic: name, topicId, partitions }]
  const request = session.vary(
    { topics: topicsOf(wanted), isolationLevel: session.random.integer(2), sessionId: 0, sessionEpoch: -1 },
    {
      'no topics': { topics: [] },
      'two partitions': { topics: topicsOf(wanted, { ...wanted, partition: 1 - partition }) },
      'repeated partition': { topics: topicsOf(wanted, wanted) },
      'new session': { sessionEpoch: 0 },
      'unknown session': { sessionId: 12_345, sessionEpoch: 1 },
    },
  )
  return session.ask('Fetch', request)
}

export function listOffsets(session: Session, topic: SessionTopic) {
  const { name, partition: partitionIndex } = session.partitionOf(topic)
  const version = session.version('ListOffsets')
  const wanted = session.vary(
    {
      partitionIndex,
      timestamp: session.random.pick([-1, -2, SOME_TIME_MS + session.random.integer(100)]),
      currentLeaderEpoch: -1,
    },
    {
      'highest timestamp': version >= 7 && { timestamp: -3 },
      'tiered storage': version >= 11 && { timestamp: session.random.pick([-4, -5, -6]) },
      'timestamp of a later version': version < 7 && { timestamp: -3 },
      'unknown special timestamp': { timestamp: -99 },
      'timestamp in the future': { timestamp: YEAR_2100_MS + 1 },
      'future leader epoch': { currentLeaderEpoch: 1_000_000 },
    },
  )
  const { partitions } = session.vary(
    { partitions: [wanted] },
    { 'repeated partition': { partitions: [wanted, wanted] } },
  )
  const request = {
    replicaId: -1,
    isolationLevel: session.random.integer(2),
    topics: [{ name, partitions }],
    timeoutMs,
  }
  return session.ask('ListOffsets', request, version)
}

function deleteRecords(session: Session, topic: SessionTopic) {
  const { name, partition: partitionIndex } = session.partitionOf(topic)
  const wanted = session.vary(
    { partitionIndex, offset: session.random.integer(4) },
    {
      'all records': { offset: -1 },
      'offset beyond the end': { offset: 1_000 },
      'negative offset': { offset: -5 },
    },
  )
  return session.ask('DeleteRecords', { topics: [{ name, partitions: [wanted] }], timeoutMs })
}

async function endOfEpoch(session: Session, topic: SessionTopic) {
  const { topics } = await session.until('Metadata', { topics: [{ name: topic.name }] })
  const { name, partition } = session.partitionOf(topic)
  const leaderEpoch =
    topics[0]!.partitions.find((each) => each.partitionIndex === partition)?.leaderEpoch ?? 0
  const wanted = session.vary(
    { partition, leaderEpoch, currentLeaderEpoch: leaderEpoch },
    {
      'end of a future epoch': { leaderEpoch: 1_000_000 },
      'end of no epoch': { leaderEpoch: -1 },
      'future leader epoch': { currentLeaderEpoch: 1_000_000 },
    },
  )
  return session.ask('OffsetForLeaderEpoch', {
    replicaId: -1,
    topics: [{ topic: name, partitions: [wanted] }],
  })
}

export function describeProducers(session: Session, topic: SessionTopic) {
  const { name, partition } = session.partitionOf(topic)
  return session.ask('DescribeProducers', { topics: [{ name, partitionIndexes: [partition] }] })
}
