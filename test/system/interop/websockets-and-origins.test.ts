import assert from 'node:assert/strict'
import { once } from 'node:events'
import { describe, test } from 'node:test'
import { WebSocket } from 'ws'

import { encodeBinary } from '../../api/http/ws/binary-frames.ts'
import { eventually, within } from '../../support/eventually.ts'
import { pluck } from '../../support/lists.ts'
import { useBroker } from './broker.ts'

interface Delivered {
  readonly offset: number
  readonly omitted?: boolean
  readonly href?: string
}

describe('frame limits and origins', () => {
  const { url, send, webSocket, log } = useBroker('--allowed-origins', 'https://app.example')

  test('maxBytes bounds the frames of a subscriber and refers to larger records', async (t) => {
    const records = [300, 300, 300, 5_000, 300].map((size) => ({ text: 'x'.repeat(size) }))
    await send('POST', 'sized/batches', JSON.stringify({ records }))
    for (const style of ['', '&batch=100']) {
      const path = `sized/subscribe?from=earliest&maxBytes=1024${style}`
      const { frames } = await webSocket(t, path, { maxPayload: 1024 })
      const delivered = () => frames.flatMap((frame) => JSON.parse(frame) as Delivered | Delivered[])
      await eventually(() => assert.deepEqual(pluck(delivered(), 'offset'), [0, 1, 2, 3, 4]))
      const [omitted, ...more] = delivered().filter((record) => record.omitted)
      assert.deepEqual([(await send('GET', omitted!.href!)).text, more], [records[3]!.text, []])
    }
  })

  test('no frame is larger than welcome says, however much JSON inflates a batch', async (t) => {
    const producer = new WebSocket(url('/v1/ws'), 'synod.v1.bin')
    t.after(() => producer.terminate())
    await once(producer, 'open')
    await send('PUT', 'inflated')
    const values = Array.from({ length: 3 }, () => Buffer.alloc(1024 * 1024, 1))
    const records = values.map(({ length }) => ({ form: 'text', size: length }))
    producer.send(encodeBinary({ type: 'produce', id: '1', topic: 'inflated', records }, values))
    const session = await webSocket(t, '/v1/ws')
    const credit = { records: 10, bytes: 1e9 }
    session.socket.send(
      JSON.stringify({ type: 'subscribe', id: '1', sid: 'a', topic: 'inflated', from: 'earliest', credit }),
    )
    const simple = await webSocket(t, 'inflated/subscribe?from=earliest&batch=10')
    for (const { frames } of [session, simple]) {
      const offsets = () => frames.flatMap((frame) => frame.match(/(?<="offset":)\d/g) ?? [])
      await within(30_000, () => assert.deepEqual(offsets(), ['0', '1', '2']))
      const { limits } = JSON.parse(session.frames[0]!) as { limits: { serverFrameBytes: number } }
      assert.ok(frames.every((frame) => frame.length <= limits.serverFrameBytes))
    }
  })

  test('a refused origin learns what to do, and is logged once', async () => {
    const python = {
      Host: 'broker-1:8080',
      Origin: 'http://broker-1:8080',
      Connection: 'Upgrade',
      Upgrade: 'websocket',
    }
    for (const headers of [
      python,
      python,
      { Origin: 'https://a.example' },
      { Origin: 'https://a.example' },
    ]) {
      const { status, json } = await send('GET', '/v1/ws', undefined, headers)
      assert.equal(status, 403)
      assert.match(String(json['hint']), /--allowed-origins http.*suppress_origin=True/)
    }
    const logged = [...log().matchAll(/"warn".*"origin":"(http[^"]*)"/g)].map(([, origin]) => origin)
    assert.deepEqual(logged, ['http://broker-1:8080', 'https://a.example'])
    assert.equal((await send('GET', '/v1/topics', undefined, { Origin: 'https://app.example' })).status, 200)
  })

  test('under synod dev, a page opened from a file reaches the records of demo and nothing else', async () => {
    const statusOf = async (method: string, path: string) =>
      (await send(method, path, undefined, { Origin: 'null' })).status
    assert.deepEqual(
      [await statusOf('POST', 'demo/records'), await statusOf('GET', 'demo/records')],
      [201, 200],
    )
    for (const path of ['orders/records', 'demo2/records', 'demo/partitions/0/trim', '/v1/ws'])
      assert.equal(await statusOf('POST', path), 403, path)
    assert.equal(await statusOf('DELETE', 'demo'), 403)
  })
})
