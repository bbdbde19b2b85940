import assert from 'node:assert/strict'
import { WebSocket } from 'ws'
import { createSynodClient, type SynodRecord } from '../src/client.ts'

const VALUES = { deep: '['.repeat(32) + ']'.repeat(32), digits: '1'.repeat(5_000) }

/** JSON that brokers accept but some parsers reject. JavaScript parses it, with Infinity for the large number. */
export async function hardJson(urls: readonly string[]): Promise<void> {
  const client = createSynodClient(urls, { WebSocket })
  for (const [topic, value] of Object.entries(VALUES)) {
    await client.createTopic(topic, { partitions: 1 })
    const options = { contentType: 'application/json' }
    await client.produceBytes(topic, new TextEncoder().encode('{}'), options)
    const readAfter = [await client.produceBytes(topic, new TextEncoder().encode(value), options)]
    await readBoth(client.subscribe(topic))
    await readBoth(client.stream(topic, { from: 'earliest', readAfter }))
    assert.equal((await client.readPage(topic, { readAfter })).records.length, 2)
  }
}

async function readBoth(records: AsyncIterable<SynodRecord>): Promise<void> {
  let count = 0
  for await (const { offset } of records) {
    assert.equal(offset, count++)
    if (count === 2) return
  }
  assert.fail('The records ended early.')
}
