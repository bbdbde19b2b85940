import assert from 'node:assert/strict'
import { trace } from '@opentelemetry/api'
import { NodeTracerProvider } from '@opentelemetry/sdk-trace-node'
import { WebSocket } from 'ws'
import { createSynodClient, inTraceOf, type Receipt } from '../src/client.ts'

const OWN_ID = '4bf92f3577b34da6a3ce929d0e0e4736'
const OWN = { Traceparent: `00-${OWN_ID}-00f067aa0ba902b7-01`, tracestate: 'shop=1', 'ce-type': 'sold' }

const activeId = (): string | undefined => trace.getActiveSpan()?.spanContext().traceId

export async function traces(urls: readonly string[]): Promise<void> {
  new NodeTracerProvider().register()
  const tracer = trace.getTracer('conformance')
  const client = createSynodClient(urls, { WebSocket })
  for (const topic of ['traced', 'traced-out']) await client.createTopic(topic, { partitions: 1 })
  const checkout = () =>
    tracer.startActiveSpan('checkout', async () => {
      const records = [{ text: 'inherits' }, { text: 'own', headers: OWN }]
      const [receipt] = await client.produce('traced', records, { idempotencyKey: 'once' })
      return { id: activeId(), isDuplicate: receipt?.duplicate }
    })
  const { id } = await checkout()
  assert.equal((await checkout()).isDuplicate, true)
  await client.produce('traced', [{ text: 'plain' }])

  const seen: unknown[] = []
  const spanIds: string[] = []
  const stop = new AbortController()
  const readAfter: Receipt[] = []
  await client.work('traced', { group: 'g', signal: stop.signal }, async (record) => {
    seen.push([activeId(), record.headers?.['ce-type']])
    await tracer.startActiveSpan('bill', async (span) => {
      spanIds.push(span.spanContext().spanId)
      readAfter.push(...(await client.produce('traced-out', [{ text: 'bill' }], { from: record })))
    })
    if (seen.length === 3) stop.abort()
  })
  assert.deepEqual(seen, [
    [id, undefined],
    [OWN_ID, 'sold'],
    [undefined, undefined],
  ])

  const { records } = await client.readPage('traced-out', { readAfter })
  assert.deepEqual(records[1]?.headers, {
    traceparent: `00-${OWN_ID}-${spanIds[1]}-01`,
    tracestate: 'shop=1',
  })
  assert.equal(inTraceOf(records[0]!, activeId), id)
  assert.equal(activeId(), undefined)

  const later = await inTraceOf(records[1]!, () =>
    client.produceLater('traced', { text: 'a' }, { delayMs: 3_600_000 }),
  )
  assert.deepEqual((await client.schedules('traced').get(later.schedule))?.headers, records[1]?.headers)
}
