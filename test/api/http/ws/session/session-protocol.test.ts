import assert from 'node:assert/strict'
import type { Socket } from 'node:net'
import type { WebSocket } from 'ws'
import { openSession, PLENTY, startWithSession } from '../session-client.ts'
import { startSubscribeServer, startWithTopic } from '../subscribe-server.ts'
import { test } from '../../../../support/runner/tiers.ts'

test('a ping is answered with a pong of the same id, in both forms, after what was asked before it', async (t) => {
  const server = await startSubscribeServer(t)
  for (const protocol of ['synod.v1.json', 'synod.v1.bin']) {
    const client = await openSession(t, server, [protocol])
    client.send({ type: 'unsubscribe', id: 'u', sid: 'unknown' })
    client.send({ type: 'ping', id: 'here' })
    client.send({ type: 'ping' })
    await client.next('pong', ({ id }) => id === undefined)
    assert.deepEqual(
      client.frames.map((frame) => [frame.type, 'id' in frame ? frame.id : undefined]),
      [
        ['welcome', undefined],
        ['error', 'u'],
        ['pong', 'here'],
        ['pong', undefined],
      ],
    )
  }
})

test('after unsubscribe comes end, and no frame of the subscription follows @long', async (t) => {
  const { log, topic, client } = await startWithSession(t)
  for (const sid of ['leaves', 'stays'])
    client.send({ type: 'subscribe', id: sid, sid, topic: 't', from: 'earliest', credit: PLENTY })
  await client.next('subscribed', ({ sid }) => sid === 'stays')
  client.send({ type: 'unsubscribe', id: 'u', sid: 'leaves' })
  await client.next('end', ({ sid }) => sid === 'leaves')
  const before = client.frames.length
  await log.put(topic, 0, [{ value: 'x' }])
  await client.next('records')
  await client.settled()
  assert.deepEqual(
    client.frames.slice(before).map((frame) => ('sid' in frame ? frame.sid : frame.type)),
    ['stays', 'pong'],
  )
})

test('rule 7: protocol violations close with 1002 and invalid UTF-8 with 1007, on both endpoints @long', async (t) => {
  const { server } = await startWithTopic(t)
  const reserved = Buffer.from([0xf1, 0x80, 0, 0, 0, 0])
  for (const path of ['/v1/ws', '/v1/topics/t/subscribe']) {
    const broken = await openSession(t, server, [], path)
    socketOf(broken.socket).write(reserved)
    assert.equal(await broken.closed, 1002, path)
    const garbled = await openSession(t, server, [], path)
    garbled.socket.send(Buffer.from([0xff, 0xfe]), { binary: false })
    assert.equal(await garbled.closed, 1007, path)
  }
})

/** Below the client's own framing, which would never send what is wrong. */
function socketOf(socket: WebSocket): Socket {
  return (socket as unknown as { _socket: Socket })._socket
}
