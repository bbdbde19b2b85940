import { createSynodClient } from 'synod-client'
import { WebSocket } from 'ws' // not needed in browsers or Node 22+

const client = createSynodClient(['http://localhost:8080', 'http://localhost:8081'], { WebSocket })
await client.createTopic('integers')
const records = Array.from({ length: 10_000 }, (_, index) => ({ value: index + 1 })) // or any (async) iterable
await client.ingest('integers', records, { loadId: 'first-10000' })

let sum = 0
for await (const batch of client.subscribeBatches('integers', { limit: 500, waitMs: 200 })) {
  for (const record of batch.records) sum += record.value
  console.log('sum', sum) // resume here with { cursor: batch.cursor }
}
