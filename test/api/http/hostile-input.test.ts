import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { z } from '@hono/zod-openapi'

import { validateBody } from '../../../src/api/http/api/validation.ts'
import { LineSplitter } from '../../../src/api/http/ingest/line-splitter.ts'
import { parseBatch, parseRecord } from '../../../src/api/http/records/batch-body.ts'
import { valueOfBody } from '../../../src/api/http/records/record-draft.ts'
import { readFrame } from '../../../src/api/http/ws/session/codecs.ts'
import { upTo } from '../../support/lists.ts'
import { openWithTopic } from './support/open-gateway.ts'
import { test } from '../../support/runner/tiers.ts'

const list = (count: number, item: (index: number) => string) => upTo(count).map(item).join(',')
const FIELDS = list(100_000, (index) => `"k${index}":0`)
const OBJECTS = `[${list(100_000, () => '{}')}]`

/** How many characters JSON.parse gets while `run` runs. */
function parsedBy(t: TestContext, run: () => void): number {
  const parse = t.mock.method(JSON, 'parse')
  run()
  parse.mock.restore()
  return parse.mock.calls.reduce((sum, { arguments: [text] }) => sum + text.length, 0)
}

test('an envelope that is larger than any valid one is rejected unparsed @long', (t) => {
  for (const [parse, text, code] of [
    [readFrame, `{"type":"ping",${FIELDS}}`, 'invalid-field'],
    [readFrame, `{"type":"ping","id":"${'x'.repeat(2 ** 20)}"}`, 'invalid-field'],
    [readFrame, `{"type":"ack","sid":"a","done":${OBJECTS}}`, 'invalid-field'],
    [parseBatch, `{"records":${OBJECTS}}`, 'batch-too-large'],
    [parseBatch, `{"records":[{"headers":{${FIELDS}}}]}`, 'batch-too-large'],
    [parseBatch, `{"records":[{"value":${OBJECTS}!}]}`, 'malformed-json'],
    [parseRecord, `{${FIELDS}}`, 'invalid-field'],
    [parseRecord, '"value":1'.repeat(100_000), 'malformed-json'],
  ] as const) {
    const length = parsedBy(t, () =>
      assert.throws(() => parse(Buffer.from(text)), { code }, text.slice(0, 40)),
    )
    assert.ok(length < 100, text.slice(0, 40))
  }
})

test('values are never parsed, nor are the records of a frame before its rights are known @long', (t) => {
  const length = parsedBy(t, () => {
    parseBatch(Buffer.from(`{"records":[{"value":${OBJECTS}}]}`))
    parseRecord(Buffer.from(`{"value":{${FIELDS}}}`))
    valueOfBody(Buffer.from(OBJECTS), 'application/json')
    valueOfBody(Buffer.from(OBJECTS), undefined)
    readFrame(Buffer.from(`{"id":"1","records":${OBJECTS},"topic":"t","type":"produce"}`))
  })
  assert.ok(length < 200, String(length))
})

test('the largest valid batch and ack are accepted @long', () => {
  const headers = `{${list(64, (index) => `"h${index}":""`)}}`
  const record = `{"key":"k","keyBase64":null,"value":1,"text":null,"base64":null,"partition":0,"timestamp":null,"headersBase64":{},"headers":${headers}}`
  assert.equal(parseBatch(Buffer.from(`{"records":[${list(1_000, () => record)}]}`)).length, 1_000)
  const ids = upTo(1_000).map((offset) => `0@${offset}`)
  const failed = ids.map((id) => ({ record: id, delayMs: 1, fence: 1, reason: 'x'.repeat(600) }))
  const positions = upTo(1_000).map((partition) => ({ partition, nextOffset: 1, fence: 1 }))
  readFrame(
    Buffer.from(JSON.stringify({ type: 'ack', sid: 'a', done: ids, released: ids, failed, positions })),
  )
})

test('validation stops after the first faults, and still finds a late one @long', () => {
  let checkCount = 0
  const item = z.string().refine((text) => ++checkCount > 0 && text === 'good')
  const schema = z.strictObject({
    list: z.array(item).optional(),
    map: z.record(z.string(), item).optional(),
  })
  const pointers = (body: string): string[] => {
    try {
      validateBody(schema, Buffer.from(body), true)
      return []
    } catch (error) {
      return (error as { facts: { errors: { pointer: string }[] } }).facts.errors.map(
        ({ pointer }) => pointer,
      )
    }
  }
  assert.equal(pointers(`{"list":[${list(5_000, () => '""')}]}`).length, 10)
  assert.equal(pointers(`{"map":{${list(5_000, (index) => `"${index}":""`)}}}`).length, 10)
  assert.equal(pointers(`{${FIELDS}}`).length, 10)
  assert.ok(checkCount < 50, String(checkCount))
  assert.deepEqual(pointers(`{"list":[${list(500, () => '"good"')},""]}`), ['/list/500'])
})

test('a run of blank lines is one step of an ingest, and keeps the line numbers', () => {
  const chunk = Buffer.from(`${'\n \r\n\ufeff\n'.repeat(1_000)}{}\n`)
  const lines = [...new LineSplitter(100).push(chunk)]
  assert.deepEqual(
    lines.map(({ number, byteCount }) => [number, byteCount]),
    [
      [3_000, chunk.length - 3],
      [3_001, 3],
    ],
  )
})

test('a problem does not repeat long input @long', async (t) => {
  const { call } = await openWithTopic(t)
  const long = 'x'.repeat(12_000)
  for (const path of [`/${long}`, `/v1/topics/t/records?${long}`, `/v1/topics/t/records?limit=${long}`])
    assert.ok((await call('GET', path)).text.length < 2_000)
})
