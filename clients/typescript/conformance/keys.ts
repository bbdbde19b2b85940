import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import { WebSocket } from 'ws'
import { createSynodClient, type RecordBatch, type SynodRecord } from '../src/client.ts'
import { ask } from './talk.ts'

const BINARY = Uint8Array.of(0xff, 0x2f)

const offsetsOf = (records: readonly SynodRecord[]) => records.map(({ offset }) => offset)
const loses = (write: Promise<unknown>) => assert.rejects(write, { code: 'key-changed' })

/** Repeats the check until it passes. */
async function until(check: () => unknown): Promise<void> {
  for (const signal = AbortSignal.timeout(60_000); ; await delay(50))
    try {
      return void (await check())
    } catch (error) {
      if (signal.aborted) throw error
    }
}

async function first<Item>(items: AsyncIterable<Item>): Promise<Item> {
  for await (const item of items) return item
  throw new Error('There is nothing to read.')
}

export async function keys(urls: readonly string[]): Promise<void> {
  const client = createSynodClient(urls, { WebSocket })
  await client.createTopic('kept', { partitions: 1, config: { cleanup: 'compact', compactWithinMs: 1_000 } })
  const values = client.values('kept')
  await values.put(BINARY, { value: { n: 0 } })
  const unchanged = { ifMatch: (await values.put('ada', { value: { n: 1 } }, { ifAbsent: true })).etag }
  await loses(values.put('ada', { value: {} }, { ifAbsent: true }))
  const second = await values.put('ada', { value: { n: 2 } }, unchanged)
  await loses(values.put('ada', { value: {} }, unchanged))
  await loses(values.delete('ada', unchanged))
  const latest = await values.get('ada', { consistency: 'linearizable' })
  assert.deepEqual([latest?.value, latest?.offset, latest?.etag], [{ n: 2 }, 2, second.etag])
  assert.equal(await values.get('..'), undefined)
  const batch = [
    { key: 'b +', value: { n: 3 }, expectedKeyOffset: -1 },
    { key: 'bob', value: { n: 4 } },
  ]
  await client.produce('kept', batch)
  await loses(client.produce('kept', batch))

  await until(async () => assert.deepEqual(offsetsOf((await client.readPage('kept')).records), [0, 2, 3, 4]))
  const key = [BINARY, 'ada', 'bob']
  const page = await client.readPage('kept', { key, order: 'newest', limit: 2 })
  const older = await client.readPage('kept', { key, order: 'newest', cursor: page.cursor })
  assert.deepEqual(offsetsOf([...page.records, ...older.records]), [4, 2, 0])
  assert.equal((await first(client.stream('kept', { keyPrefix: 'b +' }))).offset, 3)
  assert.equal((await first(client.subscribe('kept', { keyPrefix: 'b', filter: 'n>3' }))).offset, 4)
  const { records } = await first(client.subscribeBatches('kept', { key, limit: 3, waitMs: 60_000 }))
  assert.deepEqual(offsetsOf(records), [0, 2, 4])
  assert.equal((await first(client.consume('kept', { group: 'g', key: 'bob' }))).offset, 4)
}

/** Expects these records in any order, and returns the cursor after them. */
async function read(batches: AsyncIterator<RecordBatch, void>, ...places: string[]): Promise<string> {
  const seen: string[] = []
  let cursor = ''
  while (seen.length < places.length) {
    const batch = (await batches.next()).value as RecordBatch
    seen.push(...batch.records.map(({ topic, offset }) => `${topic}@${offset}`))
    cursor = batch.cursor
  }
  assert.deepEqual(seen.sort(), places)
  return cursor
}

export async function table(urls: readonly string[]): Promise<void> {
  const client = createSynodClient(urls, { WebSocket })
  const fill = async (topic: string, ...names: string[]): Promise<void> => {
    await client.createTopic(topic, { partitions: 1, config: { keyIndex: true } })
    for (const name of names) await client.values(topic).put(name, { text: 'old' })
  }
  const changes: string[] = []
  const onChange = (key: string, record?: SynodRecord) => void changes.push(`${key}=${record?.text ?? ''}`)
  const stop = new AbortController()
  const { signal } = stop
  try {
    await fill('live-a', 'k1', 'k2', 'k3', 'other')
    const live = await client.table('live-a', { keyPrefix: 'k', onChange, signal })
    assert.deepEqual([...new Map(live).keys()], ['k1', 'k2', 'k3'])
    const batches = client.subscribeBatches('live-*', { from: '-1', waitMs: 0, signal })
    await read(batches, 'live-a@3')
    await client.values('live-a').delete('k1')
    await until(() => assert.deepEqual(changes, ['k1=']))
    await client.erase('live-a', ['k2'])
    await ask({ event: 'kill-first' })
    await client.values('live-a').put('k4', { text: 'new' })
    await until(() => assert.deepEqual(changes, ['k1=', 'k2=', 'k4=new']))
    assert.deepEqual([live.size, live.get('k3')?.text, live.get('k4')?.text], [2, 'old', 'new'])
    await ask({ event: 'start-all' })
    await fill('live-b', 'x', 'y')
    const cursor = await read(batches, 'live-a@4', 'live-a@5', 'live-b@0', 'live-b@1')
    await batches.return()

    await client.send(new Request(`${client.url}/v1/topics/live-a`, { method: 'DELETE' }))
    await until(() => assert.throws(() => live.size, { code: 'topic-deleted' }))
    await fill('live-a', 'again')
    await fill('live-b', 'z')
    await read(client.subscribeBatches('live-*', { cursor, waitMs: 0, signal }), 'live-a@0', 'live-b@2')
  } finally {
    stop.abort()
  }
}
