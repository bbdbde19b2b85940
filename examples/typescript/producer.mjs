import { createSynodClient } from 'synod-client'

const client = createSynodClient(['http://localhost:8080', 'http://localhost:8081'])
await client.createTopic('purchases', { partitions: 3 })
const receipts = await client.produce('purchases', [
  { key: 'ada', value: { amount: 12 } },
  { key: 'ada', value: { amount: 30 } },
])
for (const { partition, offset } of receipts) console.log(`stored at ${partition}@${offset}`)
