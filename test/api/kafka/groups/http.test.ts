import assert from 'node:assert/strict'
import { client, cluster } from '../support/group-cluster.ts'
import { WireMember } from './wire-member.ts'
import { test } from '../../../support/runner/tiers.ts'

interface Status {
  lag: number
  verdict: { state: string; message: string }
}

async function call<Body>(path: string, method = 'GET', body?: object): Promise<Body> {
  const headers = { 'content-type': 'application/json' }
  const response = await fetch(`${cluster.url}/v1/topics/${path}`, {
    method,
    headers,
    ...(body && { body: JSON.stringify(body) }),
  })
  const text = await response.text()
  assert.ok(response.ok, text)
  return JSON.parse(text) as Body
}

test('HTTP lists, shows and moves groups with any of Kafka’s ids @long', async () => {
  await cluster.topic('named')
  const names = ['a b/c?d#e', `b%2F'$(x)'*`, `${'é'.repeat(127)}x`]
  for (const name of names) assert.equal(await new WireMember(client, name).commit(5, 'named'), 'NONE')
  const listed = []
  for (let query: string | undefined = ''; query !== undefined;) {
    const page: { items: { name: string }[]; nextPageToken?: string } = await call(
      `../groups?topic=named&limit=1${query}`,
    )
    listed.push(page.items[0]!.name)
    query = page.nextPageToken && `&pageToken=${page.nextPageToken}`
  }
  assert.deepEqual(listed, names)
  for (const name of names) {
    await call(`named/groups/${encodeURIComponent(name)}/seek`, 'POST', { to: 'earliest' })
    assert.deepEqual(await new WireMember(client, name).offsets('named'), [0])
  }
})

test('a consumer that only commits is not reported missing, and partitions without an offset have no lag @long', async () => {
  await cluster.topic('partial', 2)
  for (const partition of [0, 0, 1]) await call(`partial/records?partition=${partition}`, 'POST', {})
  await new WireMember(client, 'flink').commit(1, 'partial')
  const { lag, verdict } = await call<Status>('partial/groups/flink')
  assert.deepEqual([lag, /^(up-to-date|working)$/.test(verdict.state)], [1, true])
  assert.match(
    verdict.message,
    /^1 (recent )?record is not committed yet.* omits 1 partition in which no offset/,
  )
})
