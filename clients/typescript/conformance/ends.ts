import assert from 'node:assert/strict'
import { WebSocket } from 'ws'
import { createSynodClient } from '../src/client.ts'

async function countOf(items: AsyncIterable<object>): Promise<number> {
  let count = 0
  for await (const item of items) count += 'records' in item ? (item.records as unknown[]).length : 1
  return count
}

export async function ends(urls: readonly string[]): Promise<void> {
  const client = createSynodClient(urls, { WebSocket })
  const produce = () => client.produce('ends', [{ text: 'a' }, { text: 'b' }])
  await client.createTopic('ends', { partitions: 1 })
  await produce()
  const { cursor, until } = await client.readPage('ends', { until: 'latest', limit: 1 })
  await produce()
  const page = await client.readPage('ends', { cursor, until })
  assert.deepEqual([page.records.length, page.end], [1, 'until'])
  for (const read of ['stream', 'subscribe', 'subscribeBatches'] as const)
    assert.equal(await countOf(client[read]('ends', { until })), 2)
  await client.createTopic('ended', { partitions: 2, config: { closed: true } })
  assert.equal((await client.readPage('ended')).end, 'closed')
  for (const read of ['subscribe', 'subscribeBatches'] as const)
    assert.equal(await countOf(client[read]('ended')), 0)
}
