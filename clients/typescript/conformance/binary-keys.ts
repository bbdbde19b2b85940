import assert from 'node:assert/strict'
import { WebSocket } from 'ws'
import { createSynodClient } from '../src/client.ts'

const KEYS = Array.from({ length: 12 }, (_, index) => new Uint8Array(index + 1).fill(0xff - index))
/** This case also runs in a browser, which has no Buffer. */
const base64 = (bytes: Uint8Array): string => btoa(String.fromCharCode(...bytes))

export async function binaryKeys(urls: readonly string[]): Promise<void> {
  const client = createSynodClient(urls, { WebSocket })
  const fields = { headers: { __TypeId__: 'é' }, headersBase64: { rawID: '/wA=' } }
  for (const partitioner of ['crc32', 'murmur2']) {
    const topic = `_${partitioner}`
    await client.createTopic(topic, { partitions: 3, config: { partitioner } })
    await client.ingest(
      topic,
      KEYS.map((key) => ({ ...fields, keyBase64: base64(key) })),
      { loadId: 'load' },
    )
    const chosen = new Map<string | undefined, number>()
    for (const key of KEYS) {
      const headers = { __TypeId__: 'é', rawID: Uint8Array.of(0xff, 0) }
      chosen.set(base64(key), (await client.produceBytes(topic, key, { key, headers })).partition)
    }
    let count = 0
    for await (const { partition, keyBase64, headers, headersBase64 } of client.subscribe(topic)) {
      assert.deepEqual({ partition, headers, headersBase64 }, { partition: chosen.get(keyBase64), ...fields })
      if (++count === 2 * KEYS.length) break
    }
  }
}
