import assert from 'node:assert/strict'
import { WebSocket } from 'ws'
import { createSynodClient, type RecordInput, type SynodClient } from '../src/client.ts'
import type { Case, Shared } from './records.ts'
import { ask } from './talk.ts'

const LOAD_COUNT = 30_000

/** Loading data and consuming it in bulk. */
export function pipelineCases({ urls }: Shared): readonly Case[] {
  const client = (): SynodClient => createSynodClient(urls, { WebSocket })
  return [
    ['odd-text', () => oddText(client())],
    ['page-wait', () => pageWait(client())],
    ['batches', () => batches(client())],
    ['ingest', () => ingest(client())],
  ]
}

async function oddText(client: SynodClient): Promise<void> {
  const [key, text] = ['a+b &c%2B', 'a\u2028b\u2029c\u0085d\re']
  await client.createTopic('odd', { partitions: 1 })
  const receipt = await client.produceBytes('odd', new TextEncoder().encode(text), {
    key,
    contentType: 'text/plain',
  })
  const seen: unknown[] = []
  for await (const record of client.stream('odd', {
    from: '2001-01-01T00:00:00+02:00',
    readAfter: [receipt],
  }))
    seen.push([record.key, record.text])
  assert.deepEqual(seen, [[key, text]])
}

async function pageWait(client: SynodClient): Promise<void> {
  await client.createTopic('waited', { partitions: 1 })
  const waiting = client.readPage('waited', { waitMs: 60_000 })
  assert.equal((await client.readPage('waited', { waitMs: 300 })).records.length, 0)
  await client.produce('waited', [{ text: 'late' }])
  assert.equal((await waiting).records[0]?.text, 'late')
}

async function batches(client: SynodClient): Promise<void> {
  await client.createTopic('batched', { partitions: 3 })
  await client.produce(
    'batched',
    Array.from({ length: 100 }, (_, value) => ({ value, partition: value % 3 })),
  )
  const seen: unknown[] = []
  let cursor: string | undefined
  for await (const batch of client.subscribeBatches('batched', { limit: 30, waitMs: 600_000 })) {
    assert.equal(batch.records.length, 30)
    cursor = batch.cursor
    if (seen.push(...batch.records.map(({ value }) => value)) === 60) break
  }
  for await (const { records } of client.subscribeBatches('batched', { cursor })) {
    const count = seen.push(...records.map(({ value }) => value))
    if (count > 100) break
    if (count < 100) continue
    await ask({ event: 'kill-first' })
    await client.produce('batched', [{ value: 100 }])
  }
  await ask({ event: 'start-all' })
  assert.deepEqual([seen.length, new Set(seen).size], [101, 101])
}

async function* load(first: number, halfWay?: () => Promise<void>): AsyncGenerator<RecordInput> {
  for (let value = first; value < LOAD_COUNT; value++) {
    if (value === LOAD_COUNT / 2) await halfWay?.()
    yield { key: `é${value % 10}`, value }
  }
}

async function ingest(client: SynodClient): Promise<void> {
  await client.createTopic('loaded', { partitions: 3 })
  const run = (records: AsyncIterable<RecordInput>) => client.ingest('loaded', records, { loadId: 'load' })
  assert.equal(await run(load(0, () => Promise.reject(new Error('crash')))).catch(String), 'Error: crash')
  const { stored, duplicates } = await run(load(0, () => ask({ event: 'kill-first' })))
  assert.ok(stored > 0 && duplicates > 0 && stored + duplicates === LOAD_COUNT)
  assert.deepEqual(await run(load(0)), { stored: 0, duplicates: LOAD_COUNT })
  assert.ok((await run(load(1)).then(() => '', String)).includes('idempotency-key-reused'))
  const last = Array.from({ length: 10 }, (_, index) => ({ key: `é${index}`, value: LOAD_COUNT + index }))
  const readAfter = await client.produce('loaded', last)
  const counts = last.map(() => 0)
  for await (const { value, partition } of client.stream('loaded', { readAfter })) {
    const index = Number(value) % 10
    assert.deepEqual([value, partition], [counts[index]!++ * 10 + index, readAfter[index]?.partition])
  }
  assert.deepEqual(
    counts,
    last.map(() => LOAD_COUNT / 10 + 1),
  )
  await ask({ event: 'start-all' })
}
