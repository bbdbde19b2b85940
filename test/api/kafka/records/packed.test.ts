import assert from 'node:assert/strict'
import { KAFKA_ERROR } from '../../../../src/api/kafka/wire/errors.ts'
import { CODEC } from '../../../../src/base/codec/kafka/batch-format.ts'
import type { Topic } from '../../../../src/base/topic.ts'
import { eventually, within } from '../../../support/eventually.ts'
import { pluck, upTo } from '../../../support/lists.ts'
import { test } from '../../../support/runner/tiers.ts'
import { fetchFrom, GZIPPED, produceTo, recordBatch } from '../support/record-batches.ts'
import { client, cluster } from '../support/topic-cluster.ts'
import { JAVA_BATCHES } from './samples.ts'

const MIB = 1024 * 1024
const rows = (count: number, from = 0) =>
  upTo(count).map((index) => ({
    key: `k${from + index}`,
    value: `row ${from + index} ${'of text, '.repeat(20)}`,
  }))
const codecOf = (bytes: Buffer) => bytes[22]! & 7

async function call<Body>(path: string, method = 'GET', body?: unknown, headers = {}): Promise<Body> {
  const response = await fetch(`${cluster.url}/v1/topics/${path}`, {
    method,
    headers: { 'content-type': 'application/json', ...headers },
    ...(body !== undefined && { body: JSON.stringify(body) }),
  })
  if (!response.ok) assert.fail(await response.text())
  return (await response.json()) as Body
}

const read = async ({ name }: Topic, query: string) =>
  (await call<{ records: { offset: number; text?: string }[] }>(`${name}/records?${query}`)).records

/** The offsets of a key's records. On a busy machine, a scan ends its page early. */
async function offsetsOf({ name }: Topic, key: string): Promise<number[]> {
  type Page = { records: { offset: number }[]; cursor: string; upToDate: boolean }
  const offsets: number[] = []
  for (let from = 'earliest'; ;) {
    const page = await call<Page>(`${name}/records?${new URLSearchParams({ from, key }).toString()}`)
    offsets.push(...pluck(page.records, 'offset'))
    if (page.upToDate) return offsets
    from = `cursor:${page.cursor}`
  }
}

async function sizeOf({ name }: Topic): Promise<number> {
  return (await call<{ partitions: { sizeBytes: number }[] }>(name)).partitions[0]!.sizeBytes
}

async function fetchBytes({ name }: Topic, fetchOffset: number, version: number): Promise<Buffer> {
  const topics = [{ topic: name, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1 }] }]
  return (await client.call('Fetch', { topics }, version)).responses[0]!.partitions[0]!.records!
}

test('a consumer gets the bytes of each codec as they were sent, unless it predates zstd @long', async () => {
  const topic = await cluster.topic('packed-codecs')
  for (const [index, text] of Object.values(JAVA_BATCHES).entries()) {
    const batch = Buffer.from(text, 'base64')
    await produceTo(client, topic, batch)
    const fetched = await fetchBytes(topic, 3 * index, 10)
    assert.deepEqual(
      [fetched.readBigInt64BE(), fetched.subarray(16)],
      [BigInt(3 * index), batch.subarray(16)],
    )
  }
  assert.deepEqual(
    [codecOf(await fetchBytes(topic, 6, 9)), codecOf(await fetchBytes(topic, 9, 9))],
    [CODEC.lz4, CODEC.none],
  )
  assert.deepEqual(await offsetsOf(topic, 'key 0'), [0, 3, 6, 9])
})

test('every kind of reader finds the records of a long compressed batch, and none gets trimmed ones @long', async () => {
  const topic = await cluster.topic('packed-long')
  const records = rows(2_500).map((row, index) => ({ ...row, timestamp: 1_000 + index }))
  const batch = recordBatch(records, GZIPPED)
  await produceTo(client, topic, batch)
  assert.ok((await sizeOf(topic)) < 1.1 * batch.length)
  for (const index of upTo(3)) {
    const other = await cluster.connect(index)
    await eventually(async () => {
      const [whole] = await fetchFrom(other, topic, [0])
      assert.deepEqual([whole!.bytes.length, whole!.values], [batch.length, pluck(records, 'value')])
    })
  }
  assert.deepEqual(
    pluck(await read(topic, 'from=0@999&limit=3'), 'text'),
    pluck(records.slice(999, 1_002), 'value'),
  )
  assert.deepEqual(await offsetsOf(topic, 'k2400'), [2_400])
  assert.deepEqual(pluck(await read(topic, 'order=newest&limit=2'), 'offset'), [2_499, 2_498])
  const topics = (timestamp: number, offset = 0) => [
    { name: topic.name, partitions: [{ timestamp, offset }] },
  ]
  assert.equal(
    (await client.call('ListOffsets', { topics: topics(2_700) })).topics[0]!.partitions[0]!.offset,
    1_700,
  )
  await client.call('DeleteRecords', { topics: topics(0, 2_490) })
  assert.deepEqual((await fetchFrom(client, topic, [2_490]))[0]!.values, pluck(records.slice(2_490), 'value'))
  const next = await fetch(
    `${cluster.url}/v1/topics/${topic.name}/groups/g/next?mode=queue&from=earliest&wait=20s`,
    { method: 'POST' },
  )
  assert.equal(await next.text(), records[2_490]!.value)
})

test('a compressed batch gets the time of its append, if the topic says so', async () => {
  const topic = await cluster.topic('packed-time', 1, {
    kafkaSettings: 'message.timestamp.type=LogAppendTime',
  })
  const { logAppendTimeMs } = await produceTo(client, topic, recordBatch(['a', 'b'], GZIPPED))
  for (const from of [0, 1]) {
    const [{ bytes, records } = assert.fail()] = await fetchFrom(client, topic, [from])
    assert.deepEqual(
      [codecOf(bytes), records.at(-1)!.timestamp, records.at(-1)!.hasAppendTime],
      [1 - from, logAppendTimeMs, true],
    )
  }
})

test('the setting decides what is stored compressed, and a retry is recognized after it has changed @long', async () => {
  const topic = await cluster.topic('packed-setting', 1, { compression: 'gzip' })
  const records = rows(200).map(({ key, value }) => ({ key, text: value }))
  const send = () =>
    call<{ duplicate?: boolean }>(`${topic.name}/batches`, 'POST', { records }, { 'idempotency-key': 'once' })
  await send()
  await produceTo(client, topic, recordBatch(rows(200, 200)))
  assert.ok((await sizeOf(topic)) < 10_000)
  assert.deepEqual((await fetchFrom(client, topic, [0]))[0]!.values, pluck(rows(400), 'value'))
  await call(topic.name, 'PATCH', { config: { compression: 'none' } })
  assert.match(JSON.stringify(await send()), /"duplicate":true/)
  const { baseOffset } = await produceTo(client, topic, recordBatch(rows(200), GZIPPED))
  assert.deepEqual([baseOffset, codecOf(await fetchBytes(topic, 400, 12))], [400, CODEC.none])
  assert.ok((await sizeOf(topic)) > 40_000)
})

test('a new key index covers the compressed batches before it, and later ones are stored unpacked @long', async () => {
  const topic = await cluster.topic('packed-index')
  await produceTo(client, topic, recordBatch(rows(1_500), GZIPPED))
  await call(topic.name, 'PATCH', { config: { keyIndex: true } })
  await eventually(async () => {
    const response = await fetch(`${cluster.url}/v1/topics/${topic.name}/values/k1400`)
    assert.match(await response.text(), /row 1400 /)
  })
  await produceTo(client, topic, recordBatch(rows(1), GZIPPED))
  assert.equal(codecOf(await fetchBytes(topic, 1_500, 12)), CODEC.none)
})

test('compaction and a restore keep compressed records compressed @long', async () => {
  const topic = await cluster.topic('packed-rounds', 1, {
    cleanup: 'compact',
    keyPlacement: 'free',
    compactWithinMs: 1_000,
  })
  for (const from of [0, 1_000]) await produceTo(client, topic, recordBatch(rows(2_000, from), GZIPPED))
  await eventually(
    async () => assert.deepEqual(pluck(await read(topic, 'from=0@999&limit=2'), 'offset'), [999, 2_000]),
    { timeoutMs: 60_000 },
  )
  const copy = await cluster.topic('packed-copy', 1, { origin: 'a test' })
  const { copies } = cluster.ports
  for (let from = 0; from < 4_000;) {
    const { body, next } = await copies.read({ topic, partition: 0 }, from, undefined)
    await copies.append({ topic: copy, partition: 0 }, { body })
    from = next
  }
  const expected = pluck(rows(3_000), 'value')
  for (const each of [topic, copy]) {
    assert.ok((await sizeOf(each)) < expected.join('').length / 3)
    const values: string[] = []
    for (let from = 0; from < 4_000;) {
      const [fetched] = await fetchFrom(client, each, [from])
      values.push(...fetched!.values)
      from = (fetched!.records.at(-1)?.offset ?? from - 1) + 1
    }
    assert.deepEqual(values, expected)
  }
  const topics = [{ name: copy.name, partitions: [{ timestamp: 1 }] }]
  assert.equal((await client.call('ListOffsets', { topics })).topics[0]!.partitions[0]!.offset, 0)
})

test('only its compressed size counts against max.message.bytes, and a value that cannot be honoured is refused @long', async () => {
  const [topic, strict] = [
    await cluster.topic('packed-large'),
    await cluster.topic('packed-strict', 1, { maxRecordBytes: 1_000 }),
  ]
  const codeOf = async (into: typeof topic, byteCount: number) =>
    (await produceTo(client, into, recordBatch(['a'.repeat(byteCount)], GZIPPED))).errorCode
  const tooLarge = KAFKA_ERROR.MESSAGE_TOO_LARGE
  // On a busy machine, the largest record can time out.
  await within(60_000, async () => assert.equal(await codeOf(topic, 10 * MIB), 0))
  assert.deepEqual([await codeOf(topic, 10 * MIB + 1), await codeOf(strict, 1_001)], [tooLarge, tooLarge])
  assert.equal((await read(topic, 'from=earliest'))[0]!.text!.length, 10 * MIB)
  const configs = [{ name: 'max.message.bytes', value: String(20 * MIB) }]
  const { responses } = await client.call('IncrementalAlterConfigs', {
    resources: [{ resourceType: 2, resourceName: topic.name, configs }],
  })
  assert.equal(responses[0]!.errorCode, KAFKA_ERROR.INVALID_CONFIG)
  assert.match(responses[0]!.errorMessage!, /no record above 10 MiB/)
})
