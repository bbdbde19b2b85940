import assert from 'node:assert/strict'
import { createApi } from '../src/api.ts'
import { createSynodClient } from '../src/client.ts'

/** The operations that only the generated API has. */
export async function generated(urls: readonly string[], stubUrl: string): Promise<void> {
  const client = createSynodClient(urls)
  const api = createApi(urls[0]!, { fetch: client.send })
  await client.createTopic('logs', { partitions: 1 })
  const path = { topic: 'logs', webhook: 'shop' }

  const lines = await api.POST('/v1/topics/{topic}/lines', {
    params: { path, query: { key: '/host' } },
    body: [{ host: 'a' }, { host: 'é' }],
  })
  assert.equal(lines.data?.accepted, 2)
  const produce = async (query: { delay?: string }) =>
    (await api.POST('/v1/topics/{topic}/records', { params: { path, query }, body: 'a' })).data!
  assert.equal((await produce({})).offset, 2)
  assert.match((await produce({ delay: '1h' })).schedule ?? '', /^auto-/)

  const body = { url: `${stubUrl}/hook` }
  const webhook = await api.PUT('/v1/topics/{topic}/webhooks/{webhook}', { params: { path }, body })
  assert.match(webhook.data?.secret ?? '', /^whsec_/)
  const test = await api.POST('/v1/topics/{topic}/webhooks/{webhook}/test', { params: { path } })
  assert.equal(test.data?.delivered, true)
  await api.DELETE('/v1/topics/{topic}/webhooks/{webhook}', { params: { path } })
}
