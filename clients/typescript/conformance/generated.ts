import assert from 'node:assert/strict'
import { createApi } from '../src/api.ts'
import { createSynodClient } from '../src/client.ts'

const LINES = '{"host":"a"}\n{"host":"é"}\n'

/** The operations that only the generated API has, and whose bodies are not plain JSON. */
export async function generated(urls: readonly string[], stubUrl: string): Promise<void> {
  const client = createSynodClient(urls)
  const api = createApi(urls[0]!, { fetch: client.send })
  const raw = (type: string, bytes: string) => ({
    body: '',
    bodySerializer: () => bytes,
    headers: { 'content-type': type },
  })
  await client.createTopic('logs', { partitions: 1 })
  const path = { topic: 'logs', webhook: 'shop' }

  const lines = await api.POST('/v1/topics/{topic}/lines', {
    params: { path, query: { key: '/host' } },
    ...raw('application/x-ndjson', LINES),
  })
  assert.equal(lines.data?.stored, 2)
  const produce = async (query: { delay?: string }) =>
    (await api.POST('/v1/topics/{topic}/records', { params: { path, query }, ...raw('text/plain', 'a') }))
      .data!
  assert.ok('offset' in (await produce({})))
  assert.ok('schedule' in (await produce({ delay: '1h' })))

  const body = { url: `${stubUrl}/hook` }
  const webhook = await api.PUT('/v1/topics/{topic}/webhooks/{webhook}', { params: { path }, body })
  assert.match(webhook.data?.secret ?? '', /^whsec_/)
  const test = await api.POST('/v1/topics/{topic}/webhooks/{webhook}/test', { params: { path } })
  assert.equal(test.data?.delivered, true)
  await api.DELETE('/v1/topics/{topic}/webhooks/{webhook}', { params: { path } })
}
