import { createSynodClient } from 'synod-client'
import { WebSocket } from 'ws' // not needed in browsers or Node 22+

const client = createSynodClient(['http://localhost:8080', 'http://localhost:8081'], { WebSocket })
await client.createTopic('invoices')

const stop = new AbortController()
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => stop.abort()) // finishes the records in progress

const options = { group: 'billing', mode: 'queue', concurrency: 8, signal: stop.signal, stopTimeoutMs: 25_000 }
await client.work('purchases', options, async (record) => {
  const invoice = `${record.key} owes ${record.value.amount}`
  await client.produce('invoices', [{ text: invoice }], { from: record }) // stored once, even if the record comes twice
  console.log(invoice)
})
