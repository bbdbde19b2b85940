import assert from 'node:assert/strict'
import { test } from 'node:test'

import { eventually } from '../../support/eventually.ts'
import { pluck } from '../../support/lists.ts'
import { startLocalDev } from '../../support/local-broker.ts'
import { call, json, produce } from '../api.ts'

interface Page {
  readonly records: readonly { readonly text: string; readonly partition: number }[]
  readonly cursor: string
  readonly nextOffset: number
}

test('Consistent reads see the latest write on every broker, and cursors work on all of them', async (t) => {
  const cluster = await startLocalDev(t, { brokers: 3 })
  const urls = cluster.brokers().map((broker) => broker.url)
  await eventually(async () =>
    assert.equal(
      (await call(urls[0]!, '/v1/topics/orders', json('PUT', { partitions: 1 }))).status < 300,
      true,
    ),
  )
  for (let round = 0; round < 10; round++) {
    const receipt = await produce(urls[round % 3]!, 'orders', `${round}`)
    assert.equal(receipt.status, 201)
    const from = `/v1/topics/orders/partitions/0/records?from=${round}`
    for (const url of urls) {
      const after = { headers: { 'Read-After': `0@${String(receipt.body['offset'])}` } }
      for (const [path, init] of [
        ['/v1/topics/orders/partitions/0/records?from=-1', after],
        [`${from}&consistency=leader`, {}],
        [`${from}&consistency=linearizable`, {}],
      ] as const) {
        const page = (await call(url, path, init)).body as unknown as Page
        assert.deepEqual(pluck(page.records, 'text'), [`${round}`], path)
      }
    }
  }
  const seen: string[] = []
  let cursor: string | undefined
  for (let step = 0; seen.length < 10; step++) {
    const place = cursor === undefined ? '' : `&from=cursor:${cursor}`
    const answer = await call(urls[step % 3]!, `/v1/topics/orders/records?limit=3&wait=5s${place}`)
    const page = answer.body as unknown as Page
    seen.push(...page.records.map(({ text }) => text))
    cursor = page.cursor
  }
  assert.deepEqual(
    seen,
    Array.from({ length: 10 }, (_, round) => `${round}`),
  )
  const unknown = await call(urls[1]!, '/v1/topics/orders/records', { headers: { 'Read-After': '0@99' } })
  assert.deepEqual([unknown.status, unknown.body['highWatermark']], [416, 10])
})

test('Every kind of read includes what the same broker has just acknowledged', async (t) => {
  const urls = (await startLocalDev(t)).brokers().map((broker) => broker.url)
  const reads: ((offset: number) => [path: string, expected: string])[] = [
    (offset) => [`partitions/0/records?from=${offset}`, `"v${offset}"`],
    (offset) => ['records?limit=1000', `"v${offset}"`],
    (offset) => ['records?from=-1', `"v${offset}"`],
    (offset) => ['stream?until=latest', `"v${offset}"`],
    (offset) => [`partitions/0/records/${offset}`, `v${offset}`],
    (offset) => ['partitions/0/offsets', `"highWatermark":${offset + 1}}`],
  ]
  let offset = 0
  for (const url of [...urls, ...urls, ...urls]) {
    for (const read of reads) {
      const key = { 'Idempotency-Key': String(offset) }
      await eventually(async () => assert.ok((await produce(url, 'own', `v${offset}`, key)).status < 300))
      const [path, expected] = read(offset++)
      const text = await (await fetch(`${url}/v1/topics/own/${path}`)).text()
      assert.ok(text.includes(expected), `${path} lacks ${expected}: ${text.slice(-200)}`)
    }
  }
})
