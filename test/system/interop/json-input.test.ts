import assert from 'node:assert/strict'
import { describe, test } from 'node:test'

import { eventually } from '../../support/eventually.ts'
import { useBroker } from './broker.ts'

const AS_JSON = { 'Content-Type': 'application/json' }
const AS_CURL = { 'Content-Type': 'application/x-www-form-urlencoded' }

describe('JSON as serializers, editors and shells deliver it', () => {
  const { send, webSocket } = useBroker()
  /** What follows the timestamp in each record of the topic. */
  const stored = async (topic: string) =>
    [...(await send('GET', `${topic}/stream?until=latest`)).text.matchAll(/Z",?(.*)\}$/gm)].map(
      ([, rest]) => rest,
    )

  test('null means left out, except for a value that is the only form', async (t) => {
    const spec = '{"partitions":null,"replicationFactor":null,"config":{"closed":null,"retentionMs":60000}}'
    assert.equal((await send('PUT', 'nulls', spec)).status, 201)
    assert.equal((await send('PATCH', 'nulls', '{"config":{"retentionMs":1e999}}')).status, 422)
    assert.equal((await send('PATCH', 'nulls', '{"config":{"retentionMS":null}}')).status, 400)
    const changed = await send('PATCH', 'nulls', '{"partitions":null,"config":{"retentionMs":null}}')
    assert.match(changed.text, /"retentionMs":null/)
    const unset = {
      key: null,
      value: null,
      text: null,
      base64: null,
      headers: null,
      partition: null,
      timestamp: null,
    }
    const records = [{ ...unset, text: 'a' }, unset, { text: null, headers: { trace: null } }]
    await send('POST', 'nulls/batches', JSON.stringify({ records }))
    await send('POST', 'nulls/ingest', records.map((record) => JSON.stringify(record)).join('\n'))
    const { socket, frames } = await webSocket(t, '/v1/ws')
    socket.send(JSON.stringify({ type: 'produce', id: '1', topic: 'nulls', producer: null, records }))
    await eventually(() => assert.match(frames.join(), /"produced"/))
    const each = ['"text":"a"', '"value":null', '']
    assert.deepEqual(await stored('nulls'), [...each, ...each, ...each])
  })

  test('a byte order mark before JSON is skipped', async () => {
    assert.equal((await send('PUT', 'marked', '\ufeff{"partitions":1}')).status, 201)
    await send('POST', 'marked/batches', '\ufeff{"records":[{"value":1}]}')
    await send('POST', 'marked/ingest', '\ufeff{"value":2}\r\n\ufeff{"value":3}\r\n')
    await send('POST', 'marked/records', '\ufeff[4]')
    await send('POST', 'marked/records', '\ufeffplain')
    assert.deepEqual(await stored('marked'), [
      '"value":1',
      '"value":2',
      '"value":3',
      '"value":[4]',
      '"text":"\ufeffplain"',
    ])
  })

  test('an object or array without a content type is JSON, and broken JSON is refused', async () => {
    for (const body of ['{"amount":12}', '[1]', '12', '[info] up', '{a}'])
      await send('POST', 'forms/records', body, AS_CURL)
    await send('POST', 'forms/records', '[1]', { 'Content-Type': 'text/plain' })
    assert.equal((await send('POST', 'forms/records', '{"amount":', AS_JSON)).status, 400)
    assert.deepEqual(await stored('forms'), [
      '"value":{"amount":12}',
      '"value":[1]',
      '"text":"12"',
      '"text":"[info] up"',
      '"text":"{a}"',
      '"text":"[1]","contentType":"text/plain"',
    ])
  })

  test('a hint names the real cause', async () => {
    const mistakes: [path: string, body: string | Buffer, hint: RegExp][] = [
      ['ingest', '{"text":"1"}{"text":"2"}', /curl -d removes line breaks/],
      ['ingest', '{"text":"1"}'.repeat(400_000), /curl -d removes line breaks/],
      ['ingest', '{\n  "text": "1"\n}', /jq -c \./],
      ['ingest', '[{"text":"1"}]', /one record per line/],
      ['ingest', '{"level":"info"}', /inside \{"value"/],
      ['ingest', 'lines.ndjson', /name of a file/],
      ['ingest', Buffer.from('\ufeff{"text":"1"}', 'utf16le'), /UTF-16/],
      ['batches', '{"text":"1"}\n{"text":"2"}', /ingest/],
      ['batches', Buffer.from('{"records":[{"text":"é"}]}', 'latin1'), /iconv/],
      ['batches', '', /empty/],
      ['partitions/0/trim', "'{beforeOffset:1}'", /shell/],
    ]
    for (const [path, body, hint] of mistakes)
      assert.match(String((await send('POST', `hints/${path}`, body, AS_CURL)).json['hint']), hint)
    const cookies = await send('GET', 'hints', undefined, { Cookie: 'a=b; '.repeat(8_000) })
    assert.match(String(cookies.json['hint']), /cookies/)
  })
})
