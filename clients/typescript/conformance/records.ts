import assert from 'node:assert/strict'
import { WebSocket } from 'ws'
import {
  bytesOf,
  createSynodClient,
  SynodProblem,
  type Receipt,
  type RecordInput,
  type SynodClient,
  type SynodRecord,
} from '../src/client.ts'
import { decodeFrame } from '../src/frames.ts'

export type Case = readonly [name: string, run: () => Promise<void>]

export interface Shared {
  readonly urls: readonly string[]
}

const PARTITIONS = 3
const TOPIC = 'records'
const PAGE = 30
const CREDIT = { records: 10, bytes: 10_000 }

/** 100 records of every kind. */
const BATCH: readonly RecordInput[] = Array.from({ length: 100 }, (_, index): RecordInput => {
  const common = { key: `key-${index % 7}`, headers: { index: String(index), umlaut: 'ü' } }
  if (index === 50) return common
  if (index % 3 === 0) return { ...common, value: { index, nested: [null, true, 'ß'] } }
  if (index % 3 === 1) return { ...common, text: `text ${index} ✓` }
  return { ...common, base64: btoa(String.fromCharCode(index, 0, 255)) }
})

export function recordCases({ urls }: Shared): readonly Case[] {
  const client = createSynodClient(urls, { WebSocket })
  let receipts: readonly Receipt[] = []
  return [
    ['create', () => create(client)],
    ['raw-bytes', () => rawBytes(client)],
    [
      'batch',
      async () => {
        await client.createTopic(TOPIC, { partitions: PARTITIONS })
        receipts = await client.produce(TOPIC, BATCH)
        assertReceipts(receipts)
      },
    ],
    ['shared-requests', () => sharedRequests(client)],
    [
      'page',
      async () => {
        const seen: SynodRecord[] = []
        let cursor: string | undefined
        for (let isOver = false; !isOver;) {
          const page = await client.readPage(TOPIC, { cursor, limit: PAGE, readAfter: receipts })
          assert.ok(page.records.length <= PAGE)
          seen.push(...page.records)
          cursor = page.cursor
          isOver = page.upToDate
        }
        assertBatch(seen, receipts)
      },
    ],
    [
      'stream',
      async () => {
        const seen: SynodRecord[] = []
        for await (const record of client.stream(TOPIC, { from: 'earliest', readAfter: receipts }))
          seen.push(record)
        assertBatch(seen, receipts)
      },
    ],
    ['subscribe', () => subscribeSlowly({ urls }, receipts)],
  ]
}

async function create(client: SynodClient): Promise<void> {
  await client.createTopic('created', { partitions: PARTITIONS })
  await client.createTopic('created', { partitions: PARTITIONS })
  const topic = (await client.get('/v1/topics/created')) as { name: string; partitions: readonly unknown[] }
  assert.equal(topic.name, 'created')
  assert.equal(topic.partitions.length, PARTITIONS)
}

async function sharedRequests(client: SynodClient): Promise<void> {
  const [topic, callCount, invalidCall] = ['shared-requests', 64, 7]
  await client.createTopic(topic, { partitions: PARTITIONS })
  const textAt = new Map<string, string>()
  const receipts: Receipt[] = []
  for (const round of ['valid', 'mixed']) {
    const calling = Array.from({ length: callCount }, async (_, call) => {
      const records = [0, 1].map((at) => ({ key: `${call}.${at}`, text: `${round} ${call}.${at}` }))
      if (round === 'mixed' && call === invalidCall)
        return assert.rejects(client.produce(topic, [...records, { partition: PARTITIONS }]), SynodProblem)
      for (const [at, receipt] of (await client.produce(topic, records)).entries()) {
        textAt.set(`${receipt.partition}@${receipt.offset}`, records[at]!.text)
        receipts.push(receipt)
      }
    })
    await Promise.all(calling)
  }
  assert.equal(textAt.size, 2 * (2 * callCount - 1))
  const stored = new Map<string, string | undefined>()
  for await (const { partition, offset, text } of client.stream(topic, { readAfter: receipts }))
    stored.set(`${partition}@${offset}`, text)
  assert.deepEqual(stored, textAt)
}

async function rawBytes(client: SynodClient): Promise<void> {
  const value = Uint8Array.from({ length: 256 }, (_, index) => index)
  const receipt = await client.produceBytes('created', value, { contentType: 'application/x-all-bytes' })
  const { partition, offset = 0 } = receipt
  assert.deepEqual(await client.readBytes('created', partition, offset, { readAfter: [receipt] }), value)
  for await (const record of client.subscribe('created')) {
    assert.equal(record.contentType, 'application/x-all-bytes')
    assert.deepEqual(bytesOf(record), value)
    break
  }
}

/** The offsets of each partition must be consecutive. */
function assertReceipts(receipts: readonly Receipt[]): void {
  assert.equal(receipts.length, BATCH.length)
  const next = new Map<number, number>()
  for (const { topic, partition, offset } of receipts) {
    // Some may be duplicates: the whole batch is retried if one partition had no leader yet.
    assert.deepEqual([topic, offset], [TOPIC, next.get(partition) ?? 0])
    next.set(partition, (next.get(partition) ?? 0) + 1)
  }
}

/** Checks that exactly these records are stored, unchanged, in order, and where their receipts say. */
function assertBatch(seen: readonly SynodRecord[], receipts: readonly Receipt[]): void {
  assert.equal(seen.length, BATCH.length)
  const next = new Map<number, number>()
  for (const record of seen) {
    const { partition, offset } = record
    assert.equal(offset, next.get(partition) ?? 0)
    next.set(partition, offset + 1)
    const sent = BATCH[receipts.findIndex((each) => each.partition === partition && each.offset === offset)]
    const { key, headers, value, text, base64 } = record
    assert.deepEqual(
      { key, headers, value, text, base64 },
      { value: undefined, text: undefined, base64: undefined, ...sent },
    )
  }
}

/** Counts records at the socket, independently of the client under test. */
async function subscribeSlowly({ urls }: Shared, receipts: readonly Receipt[]): Promise<void> {
  let receivedCount = 0
  class Counting extends WebSocket {
    constructor(url: string, protocol: string) {
      super(url, protocol)
      this.addEventListener('message', ({ data }) => {
        const frame = decodeFrame(data as ArrayBuffer)
        if (frame.type === 'records') receivedCount += frame.records.length
      })
    }
  }
  const client = createSynodClient(urls, { WebSocket: Counting })
  const seen: SynodRecord[] = []
  for await (const record of client.subscribe(TOPIC, { credit: CREDIT })) {
    // Give the broker time to exceed the credit.
    await new Promise((resolve) => setTimeout(resolve, 3))
    assert.ok(receivedCount - seen.length <= CREDIT.records, `${receivedCount - seen.length} records wait.`)
    seen.push(record)
    if (seen.length === BATCH.length) break
  }
  assertBatch(seen, receipts)
}
