import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect } from 'node:net'
import { describe, test } from 'node:test'

import { useBroker } from './broker.ts'

describe('streams, for clients that look only at the status and at how a response ends', () => {
  const { url, open, send } = useBroker()
  const listen = (path: string, id?: string) =>
    open('GET', path, undefined, {
      Accept: 'text/event-stream',
      ...(id === undefined ? {} : { 'Last-Event-ID': id }),
    })
  /** Stores each value as a record and returns the ids of their events. */
  const idsOf = async (topic: string, values: readonly string[]) => {
    for (const value of values) await send('POST', `${topic}/records`, value)
    const events = await listen(`${topic}/events?from=earliest`)
    const text = await events.until(new RegExp(`"${values.at(-1)}"`))
    return [...text.matchAll(/^id: (.+)\ndata/gm)].map(([, id]) => id!)
  }

  test('an ingest that stored nothing has the status of its problem', async () => {
    const plain = await send('POST', 'logs/ingest', '\n{"level":"info"}\n')
    assert.deepEqual([plain.status, plain.json['accepted'], plain.json['line']], [400, 0, 2])
    await send('PATCH', 'logs', '{"config":{"closed":true}}')
    assert.equal((await send('POST', 'logs/ingest', '{"text":"a"}\n')).status, 409)
  })

  test('an ingest that fails halfway sends its problem and breaks the connection', async () => {
    const body = '{"text":"a"}\nrubbish\n'
    const reply = await send('POST', 'half/ingest', body)
    assert.match(reply.text, /"offset":0.*\n\{"problem":.*"accepted":1\}\}\n$/)
    assert.equal(reply.response.complete, false)
    await assert.rejects(
      (await fetch(url('half/ingest'), { method: 'POST', body: Buffer.from(body) })).text(),
    )
    assert.equal((await send('POST', 'half/ingest', '{"text":"a"}')).response.complete, true)
  })

  test('with receipts=false the status covers the whole ingest', async () => {
    const path = 'quiet/ingest?receipts=false'
    assert.equal((await send('POST', path, '{"text":"a"}\n{"text":"b"}')).text, '{"end":true,"accepted":2}\n')
    const { status, json } = await send('POST', path, '{"text":"c"}\nrubbish\n')
    assert.deepEqual([status, json['accepted'], json['sideEffects']], [400, 1, 'possible'])
  })

  test('a stream that fails breaks the connection, with a reset in HTTP/1.0', async () => {
    await send('POST', 'gone/records', 'a')
    const reply = await open('GET', 'gone/stream?from=earliest')
    const old = connect(Number(url('').port), '127.0.0.1').on('error', () => undefined)
    const hadError = new Promise((resolve) => old.on('close', resolve))
    old.write('GET /v1/topics/gone/stream HTTP/1.0\r\n\r\n')
    await once(old, 'data')
    await send('DELETE', 'gone')
    await reply.closed
    assert.match(reply.text, /\{"problem":.*"topic-deleted".*\n$/)
    assert.equal(reply.response.complete, false)
    assert.equal(await hadError, true)
  })

  test('lastEventId resumes like the header, which wins', async () => {
    const [first, second] = await idsOf('resumed', ['one', 'two', 'three'])
    const textsOf = async (query: string, id?: string) => {
      const text = await (await listen(`resumed/events?from=earliest&${query}`, id)).until(/"three"/)
      return [...text.matchAll(/"text":"(\w+)"/g)].map(([, value]) => value).join()
    }
    assert.equal(await textsOf(`lastEventId=${first}&r=0.42`), 'two,three')
    assert.equal(await textsOf(`evs_last_event_id=${first}&evs_preamble=2056`), 'two,three')
    assert.equal(await textsOf(`lastEventId=${first}`, second), 'three')
    assert.equal(await textsOf('lastEventId='), 'one,two,three')
  })

  test('an EventSource gets a reset after a trim', async () => {
    const [id] = await idsOf('trimmed', ['one', 'two', 'three', 'four'])
    await send('POST', 'trimmed/partitions/0/trim', '{"beforeOffset":3}')
    const events = await listen('trimmed/events', id)
    await events.until(
      /^id: .+\nevent: reset\ndata: \{"reason":"offset-trimmed","lost":2,.*\n\nid: .+\n.*"four"/,
    )
  })

  test('an EventSource outlasts a topic that is deleted and created again', async () => {
    const [id] = await idsOf('again', ['old'])
    await send('DELETE', 'again')
    const between = await listen('again/events', id)
    await between.until(/^retry: \d+\nevent: problem\ndata: .*"topic-not-found"/)
    assert.equal(between.status, 200)
    await send('POST', 'again/records', 'new')
    await (await listen('again/events', id)).until(/event: reset\ndata: \{"reason":"topic-deleted"[^]*"new"/)
  })

  test('no line holds a character at which line readers split', async () => {
    const odd = 'a\u2028b\u2029c\u0085d'
    const records = [{ key: odd, text: odd, headers: { h: odd } }, { value: { [odd]: odd } }]
    await send('POST', 'odd/batches', JSON.stringify({ records }))
    const stream = await send('GET', 'odd/stream?until=latest')
    const events = await listen('odd/events?from=earliest')
    await events.until(/"value".*\n/)
    const problem = await send('POST', 'odd/ingest', `{"text":"a"}\n{"${odd}":1}`)
    for (const { text } of [stream, events, problem]) {
      assert.doesNotMatch(text, /[\u2028\u2029\u0085]/)
      assert.ok(text.includes(String.raw`a\u2028b\u2029c\u0085d`))
    }
  })
})
