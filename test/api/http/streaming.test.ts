import assert from 'node:assert/strict'
import { WebSocket } from 'ws'

import { eventually } from '../../support/eventually.ts'
import { openWithTopic } from './support/open-gateway.ts'
import { test } from '../../support/runner/tiers.ts'

test('a stream runs through the gateway and ends with it @long', async (t) => {
  const { gateway, ports, url, topic } = await openWithTopic(t)
  const response = await fetch(`${url}/v1/topics/t/stream`)
  assert.equal(response.headers.get('content-type'), 'application/x-ndjson')
  assert.ok(response.headers.get('request-id'))
  await ports.log.put(topic, 0, [{ value: 'news' }])
  const reader = response.body?.getReader()
  const first = Buffer.from((await reader?.read())?.value ?? []).toString()
  assert.equal((JSON.parse(first) as { text: string }).text, 'news')
  const closing = gateway.close({ drainMs: 5_000 })
  const last = Buffer.from((await reader?.read())?.value ?? []).toString()
  assert.equal((JSON.parse(last) as { problem: { code: string } }).problem.code, 'draining')
  await closing
})

test('the gateway counts a subscriber and notifies it of a shutdown', async (t) => {
  const { gateway, ports, url, topic } = await openWithTopic(t)
  const socket = new WebSocket(`${url.replace('http', 'ws')}/v1/topics/t/subscribe?from=earliest`)
  const frames: string[] = []
  socket.on('message', (data) => frames.push(String(data as Buffer)))
  const closed = new Promise<number>((resolve) => socket.once('close', (code) => resolve(code)))
  await ports.log.put(topic, 0, [{ value: 'hello' }])
  await eventually(() => assert.equal(frames.length, 1))
  assert.equal(gateway.subscriberCount, 1)
  await gateway.close({ drainMs: 1_000 })
  assert.equal(await closed, 1012)
  assert.equal(gateway.subscriberCount, 0)
})

test('other origins cannot subscribe, and upgrades on other paths get 404 @long', async (t) => {
  const { url } = await openWithTopic(t)
  const refusal = (path: string, origin?: string) =>
    new Promise<number | undefined>((resolve) => {
      const socket = new WebSocket(
        `${url.replace('http', 'ws')}${path}`,
        origin === undefined ? {} : { origin },
      )
      socket.on('unexpected-response', (_request, response) => resolve(response.resume().statusCode))
      socket.on('error', () => undefined)
    })
  assert.equal(await refusal('/v1/topics/t/subscribe', 'https://evil.example'), 403)
  assert.equal(await refusal('/v1/topics/u/subscribe'), 404)
  assert.equal(await refusal('/livez'), 404)
})
