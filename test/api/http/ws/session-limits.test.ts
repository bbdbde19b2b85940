import assert from 'node:assert/strict'
import { SynodError } from '../../../../src/base/errors.ts'
import { SUBSCRIPTIONS_MAX } from '../../../../src/api/http/ws/session/subscription-table.ts'
import { eventually, within } from '../../../support/eventually.ts'
import { upTo } from '../../../support/lists.ts'
import { turns } from '../../../support/virtual-clock.ts'
import { gate } from '../support/test-ports.ts'
import { VirtualTimers } from '../support/virtual-timers.ts'
import { openSession, startWithSession, subscribe } from './session-client.ts'
import { startSubscribeServer, startWithTopic } from './subscribe-server.ts'
import { test } from '../../../support/runner/tiers.ts'

const MIB = 1024 * 1024

for (const protocol of ['synod.v1.json', 'synod.v1.bin']) {
  test(`rule 4: a slow session buffers about 1 MiB, and others miss nothing (${protocol}) @long`, async (t) => {
    const { server, log, topic } = await startWithTopic(t, { timers: new VirtualTimers() })
    const slow = await openSession(t, server, [protocol])
    const quick = await openSession(t, server, [protocol])
    for (const client of [slow, quick]) {
      client.send(subscribe('a'))
      await client.next('subscribed')
    }
    slow.socket.pause()
    let waitedMax = 0
    for (let round = 0; round < 100; round++) {
      await Promise.all(
        upTo(100).map(() => log.put(topic, 0, [{ form: 'bytes', value: Buffer.alloc(2_500, 'x') }])),
      )
      await eventually(() => assert.equal(quick.offsets('a').at(-1), round * 100 + 99))
      waitedMax = Math.max(waitedMax, server.waitingBytes())
    }
    assert.deepEqual(quick.offsets('a'), upTo(10_000))
    assert.ok(waitedMax > MIB / 2, `${waitedMax} bytes waited: it was slow`)
    assert.ok(waitedMax < 2 * MIB, `${waitedMax} bytes waited`)
    assert.equal(server.subscribers.count, 2)
    slow.socket.resume()
    await within(20_000, () => assert.equal(slow.offsets('a').length, 10_000))
    assert.deepEqual(slow.offsets('a'), upTo(10_000))
  })
}

test('rule 4: the buffer of a slow session does not grow with its number of subscriptions @long', async (t) => {
  const { server, log, topic, client } = await startWithSession(t, { timers: new VirtualTimers() })
  for (const sid of upTo(SUBSCRIPTIONS_MAX)) client.send(subscribe(`${sid}`))
  await eventually(() => assert.equal(client.of('subscribed').length, SUBSCRIPTIONS_MAX))
  client.socket.pause()
  const value = Buffer.alloc(256 * 1024, 'x')
  for (let index = 0; index < 4; index++) await log.put(topic, 0, [{ value }])
  await eventually(() => assert.ok(server.waitingBytes() > MIB))
  await turns(20)
  assert.ok(server.waitingBytes() < MIB + 2 * value.length, `${server.waitingBytes()} bytes wait`)
  client.socket.resume()
  await within(20_000, () => {
    assert.ok(server.waitingBytes() < MIB + 2 * value.length)
    for (const sid of upTo(SUBSCRIPTIONS_MAX)) assert.deepEqual(client.offsets(`${sid}`), upTo(4))
  })
})

test('rule 5: a session that answers pings stays open and receives heartbeats', async (t) => {
  const timers = new VirtualTimers()
  const server = await startSubscribeServer(t, { timers })
  const client = await openSession(t, server)
  let pingCount = 0
  client.socket.on('ping', () => pingCount++)
  for (let step = 0; step < 24; step++) {
    await timers.advance(5_000)
    await turns(20)
  }
  await eventually(() => assert.ok(pingCount >= 5 && pingCount <= 6, `${pingCount} pings in two minutes`))
  await eventually(() => assert.equal(client.of('heartbeat').length, 8))
  assert.equal(server.subscribers.count, 1)
})

test('rules 5 and 7: a session that is silent for 40 s is closed with 4101', async (t) => {
  const timers = new VirtualTimers()
  const server = await startSubscribeServer(t, { timers })
  // One that reads and says nothing, neither pongs nor the answer to a close.
  const mute = await openSession(t, server)
  const { _sender: sender } = mute.socket as unknown as { _sender: Record<'pong' | 'close', () => void> }
  sender.pong = () => undefined
  sender.close = () => undefined
  await mute.next('welcome')
  // That the welcome left is seen at the first look, after 5 s; 40 s later it is given up.
  await timers.advance(40_000)
  assert.equal(mute.socket.readyState, mute.socket.OPEN)
  await timers.advance(5_000)
  await eventually(() => assert.equal(mute.socket.readyState, mute.socket.CLOSING))
  await timers.advance(5_000)
  await eventually(() => assert.equal(server.subscribers.count, 0))
  assert.equal(await mute.closed, 4101)
  assert.equal(timers.pendingCount, 0)
})

test('rule 6: a subscription continues by itself when leaders change, and its client sees records alone @long', async (t) => {
  const timers = new VirtualTimers()
  const { log, topic, client } = await startWithSession(t, { timers, partitions: 2 })
  client.send(subscribe('a'))
  await client.next('subscribed')
  const codes = ['no-leader', 'no-quorum', 'replica-behind', 'overloaded'] as const
  for (const [round, code] of codes.entries()) {
    let failures = 3
    log.beforeRead = () => {
      if (failures-- > 0) throw new SynodError(code, 'This passes.')
    }
    for (const partition of [0, 1]) await log.put(topic, partition, [{ value: `${round}` }])
    await eventually(async () => {
      await timers.advance(100)
      for (const partition of [0, 1]) assert.deepEqual(client.offsets('a', partition), upTo(round + 1))
    })
  }
  const types = new Set(client.frames.map(({ type }) => type))
  for (const type of ['error', 'reset', 'end', 'goaway'] as const) assert.ok(!types.has(type), type)
  assert.ok(client.of('records').every(({ epoch }) => epoch === 0))
})

test('rule 7: a client that closes with 1000 is answered with it, and its subscriptions end', async (t) => {
  const { server, log, client } = await startWithSession(t)
  client.send(subscribe('a'))
  await client.next('subscribed')
  await eventually(() => assert.equal(log.waitingCount, 1))
  client.socket.close(1000)
  assert.equal(await client.closed, 1000)
  await eventually(() => assert.equal(server.subscribers.count, 0))
  await eventually(() => assert.equal(log.waitingCount, 0))
})

test('64 subscriptions of one session each get all records, and one that ended makes room for another @long', async (t) => {
  const { server, log, topic } = await startWithTopic(t)
  for (const protocol of ['synod.v1.json', 'synod.v1.bin']) {
    const client = await openSession(t, server, [protocol])
    for (const sid of upTo(SUBSCRIPTIONS_MAX)) client.send(subscribe(`${sid}`))
    await log.put(topic, 0, [{ value: 'x' }, { value: 'y' }])
    const expected = upTo(await log.end(topic))
    await eventually(() => {
      for (const sid of upTo(SUBSCRIPTIONS_MAX)) assert.deepEqual(client.offsets(`${sid}`), expected)
    })
    client.send({ type: 'unsubscribe', id: 'u', sid: '7' })
    client.send(subscribe('more'))
    await eventually(() => assert.deepEqual(client.offsets('more'), expected))
    assert.deepEqual(client.of('error'), [])
  }
})

test('pending start lookups are bounded, even if their subscriptions have ended @long', async (t) => {
  const { log, client } = await startWithSession(t)
  const { held, release } = gate()
  log.beforeRead = () => held
  for (let index = 0; index <= SUBSCRIPTIONS_MAX; index++) {
    client.send(subscribe('a', { id: `${index}`, from: '0' }))
    client.send({ type: 'unsubscribe', id: `u${index}`, sid: 'a' })
  }
  const { id, problem } = await client.next('error')
  assert.deepEqual([id, problem.code, problem.retryable], [`${SUBSCRIPTIONS_MAX}`, 'overloaded', true])
  release()
  await eventually(async () => {
    client.send(subscribe('b', { id: `b${client.frames.length}` }))
    await client.settled()
    assert.ok(client.of('subscribed').some(({ sid }) => sid === 'b'))
  })
})
