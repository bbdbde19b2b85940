import { trace } from '@opentelemetry/api'
import { NodeTracerProvider } from '@opentelemetry/sdk-trace-node'
import { createSynodClient } from 'synod-client'
import { WebSocket } from 'ws' // not needed in browsers or Node 22+

new NodeTracerProvider().register() // a real program adds an exporter
const tracer = trace.getTracer('shop')
const client = createSynodClient(['http://localhost:8080', 'http://localhost:8081'], { WebSocket })
await client.createTopic('parcels')

await tracer.startActiveSpan('order', async (span) => {
  await client.produce('parcels', [{ text: 'a book' }])
  console.log(`ordered in trace ${span.spanContext().traceId}`)
  span.end()
})

const stop = new AbortController()
await client.work('parcels', { group: 'shipping', signal: stop.signal }, (parcel) => {
  const span = tracer.startSpan('ship') // a child of 'order', also in another process
  console.log(`shipped ${parcel.text} in trace ${span.spanContext().traceId}`)
  span.end()
  stop.abort()
})
