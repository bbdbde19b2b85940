import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import type { TestContext } from 'node:test'
import type { Socket } from 'node:net'
import { SynodError, type ErrorCode } from '../../../../src/base/errors.ts'
import { CLOSE_CODE } from '../../../../src/api/http/ws/socket/close-code.ts'
import { OWN_PRODUCERS_MAX } from '../../../../src/api/http/ws/session/session-produces.ts'
import { eventually } from '../../../support/eventually.ts'
import { pluck } from '../../../support/lists.ts'
import { turns } from '../../../support/virtual-clock.ts'
import { gate } from '../support/test-ports.ts'
import { VirtualTimers } from '../support/virtual-timers.ts'
import { openSession, subscribe, type SessionClient } from './session-client.ts'
import {
  startSubscribeServer,
  startWithTopic,
  UNFINISHED_BYTES,
  type SubscribeServer,
} from './subscribe-server.ts'
import { test } from '../../../support/runner/tiers.ts'

/** Makes all further reads of these partitions fail. */
function losePartitions(
  server: SubscribeServer,
  lost: readonly number[],
  code: ErrorCode = 'no-leader',
): void {
  server.ports.log.beforeRead = ({ partition }) => {
    if (lost.includes(partition)) throw new SynodError(code, 'No replica responds.')
  }
}

async function advanceUntil(timers: VirtualTimers, isDone: () => boolean, stepsMax: number): Promise<number> {
  for (let step = 1; step <= stepsMax; step++) {
    await timers.advance(1_000)
    await turns(20)
    if (isDone()) return step
  }
  return Number.POSITIVE_INFINITY
}

for (const [errorCode, closeCode] of [
  ['no-leader', 4102],
  ['no-quorum', 4102],
  ['replica-behind', 4102],
  ['overloaded', 1013],
  ['replica-damaged', 4100],
] as const) {
  test(`rule 7: a simple subscription of which nothing can be read for 30 s is closed with ${closeCode} (${errorCode}) @long`, async (t) => {
    const timers = new VirtualTimers()
    const { server, log, topic } = await startWithTopic(t, { timers, partitions: 2 })
    const received = await server.subscribe('t/subscribe?from=earliest')
    await eventually(() => assert.equal(log.waitingCount, 2))
    losePartitions(server, [0, 1], errorCode)
    for (const partition of [0, 1]) await log.put(topic, partition, [{ value: 'last' }])
    await eventually(() => assert.equal(received.frames.length, 2))
    const steps = await advanceUntil(timers, () => received.socket.readyState !== received.socket.OPEN, 60)
    assert.ok(steps >= 30 && steps <= 35, `closed after ${steps} s`)
    assert.deepEqual(await received.closed, { code: closeCode, reason: errorCode })
    const { problem } = JSON.parse(received.frames.at(-1)?.text ?? '') as { problem: Record<string, unknown> }
    assert.equal(problem['code'], errorCode)
    assert.equal(problem['retryable'], true)
  })
}

test('rule 7: a subscriber at the tail is closed with 4102 only if no partition has a leader @long', async (t) => {
  const timers = new VirtualTimers()
  const { server, log } = await startWithTopic(t, { timers, partitions: 2 })
  const leaderless = new Set([0, 1])
  log.afterRead = (result, { partition }) => ({ ...result, isLeaderless: leaderless.has(partition) })
  const cutOff = await server.subscribe('t/subscribe?from=earliest')
  const steps = await advanceUntil(timers, () => cutOff.socket.readyState !== cutOff.socket.OPEN, 60)
  assert.ok(steps >= 30 && steps <= 35, `closed after ${steps} s`)
  assert.deepEqual(await cutOff.closed, { code: 4102, reason: 'no-leader' })
  leaderless.delete(1)
  const other = await server.subscribe('t/subscribe?from=earliest')
  const isClosed = () => other.socket.readyState !== other.socket.OPEN
  assert.equal(await advanceUntil(timers, isClosed, 60), Number.POSITIVE_INFINITY)
})

test('one readable partition keeps the subscription open @long', async (t) => {
  const timers = new VirtualTimers()
  const { server, log, topic } = await startWithTopic(t, { timers, partitions: 2 })
  const received = await server.subscribe('t/subscribe?from=earliest')
  await eventually(() => assert.equal(log.waitingCount, 2))
  losePartitions(server, [0])
  await log.put(topic, 0, [{ value: 'last' }])
  await eventually(() => assert.equal(received.frames.length, 1))
  assert.equal(await advanceUntil(timers, () => server.subscribers.count === 0, 90), Number.POSITIVE_INFINITY)
  losePartitions(server, [])
  await log.put(topic, 0, [{ value: 'on' }])
  await eventually(async () => {
    await timers.advance(1_000)
    assert.equal(received.frames.length, 2)
  })
})

test('rules 6 and 7: a session of which no subscription finds a majority is closed with 4102, after an error for each @long', async (t) => {
  const timers = new VirtualTimers()
  const server = await startSubscribeServer(t, { timers })
  const topics = await Promise.all(['t', 'u'].map((name) => server.ports.topics.add(name)))
  const client = await openSession(t, server)
  for (const [index, topic] of topics.entries()) client.send(subscribe(`${index}`, { topic: topic.name }))
  await eventually(() => assert.equal(server.ports.log.waitingCount, 2))
  const lost = new Set<string>(['t'])
  server.ports.log.beforeRead = ({ topic }) => {
    if (lost.has(topic.name)) throw new SynodError('no-quorum', 'No replica responds.')
  }
  await server.ports.log.put(topics[0]!, 0, [{ value: 'last' }])
  await client.next('records')
  const isToldOf = (sid: string) => () => client.of('error').some((error) => error.sid === sid)
  assert.ok((await advanceUntil(timers, isToldOf('0'), 60)) < 40)
  await client.settled()
  lost.add('u')
  await server.ports.log.put(topics[1]!, 0, [{ value: 'last' }])
  await client.next('records', ({ sid }) => sid === '1')
  assert.ok((await advanceUntil(timers, isToldOf('1'), 60)) < 40)
  assert.equal(await client.closed, 4102)
  assert.deepEqual(
    client.of('error').map(({ sid, problem }) => [sid, problem.code]),
    [
      ['0', 'no-quorum'],
      ['1', 'no-quorum'],
    ],
  )
})

/** Begins a text message of `lengthBytes` and sends the first `sentBytes` of it. */
function beginMessage(client: SessionClient, lengthBytes: number, sentBytes: number): Socket {
  const { _socket: socket } = client.socket as unknown as { _socket: Socket }
  const header = Buffer.alloc(14)
  header.set([0x81, 0x80 | 127])
  header.writeBigUInt64BE(BigInt(lengthBytes), 2)
  socket.write(Buffer.concat([header, Buffer.alloc(sentBytes, ' ')]))
  return socket
}

async function sessions(t: TestContext, server: SubscribeServer, count: number): Promise<SessionClient[]> {
  const clients = await Promise.all(Array.from({ length: count }, () => openSession(t, server)))
  for (const client of clients) await client.next('welcome')
  return clients
}

test('rule 7: a client that exceeds the budget for partial frames is closed with 1013, and others continue @long', async (t) => {
  const { server } = await startWithTopic(t, { timers: new VirtualTimers() })
  const [first, second, small] = await sessions(t, server, 3)
  const sent = 120_000
  const holdsOne = () => assert.equal(Math.floor(server.pools.frames.used / sent), 1)
  beginMessage(first!, 250_000, sent)
  await eventually(holdsOne)
  beginMessage(second!, 250_000, sent)
  assert.equal(await second!.closed, 1013)
  assert.equal((await second!.next('error')).problem.code, 'overloaded')
  assert.ok(sent * 2 > UNFINISHED_BYTES * 0.75)
  small!.send({ type: 'produce', id: 'p', topic: 't', records: [{ text: 'x'.repeat(50_000) }] })
  await small!.next('produced')
  await eventually(holdsOne)
  first!.socket.terminate()
  await eventually(() => assert.equal(server.pools.frames.used, 0))
})

test('a complete message releases its budget, whether it was fragmented or not @long', async (t) => {
  const { server } = await startWithTopic(t)
  const [client] = await sessions(t, server, 1)
  for (let round = 0; round < 30; round++) {
    const frame = { type: 'produce', id: `${round}`, topic: 't', records: [{ text: 'x'.repeat(200_000) }] }
    const data = JSON.stringify(frame)
    client!.socket.send(data.slice(0, 100), { fin: false })
    client!.socket.ping('are you there')
    client!.socket.send(data.slice(100, 100_000), { fin: false })
    client!.socket.send(data.slice(100_000), { fin: true })
    await eventually(() => assert.equal(client!.of('produced').length, 2 * round + 1))
    client!.send(frame)
    client!.send({ type: 'ping', id: 'x' })
    await eventually(() => assert.equal(client!.of('produced').length, 2 * (round + 1)))
  }
  await client!.settled()
  assert.equal(server.pools.frames.used, 0)
})

test('pings after a fragmented message are not taken for an unfinished one', async (t) => {
  const { server } = await startWithTopic(t)
  const { socket } = (await sessions(t, server, 1))[0]!
  socket.send('{"type":"ping",', { fin: false })
  socket.send('"id":"x"}')
  for (let count = 0; count < 20; count++) {
    socket.ping()
    await once(socket, 'pong')
  }
  assert.equal(server.pools.frames.used, 0)
})

test('rule 7: a large frame that does not end in 30 s is closed with 4100', async (t) => {
  const timers = new VirtualTimers()
  const server = await startSubscribeServer(t, { timers })
  const [client] = await sessions(t, server, 1)
  const socket = beginMessage(client!, 250_000, 100_000)
  await eventually(() => assert.ok(server.pools.frames.used > 0))
  const hasEnded = () => client!.socket.readyState !== client!.socket.OPEN
  const seconds = await advanceUntil(
    timers,
    () => {
      socket.write(' ')
      return hasEnded()
    },
    60,
  )
  assert.ok(seconds >= 30 && seconds <= 40, `closed after ${seconds} s`)
  assert.equal(await client!.closed, 4100)
  assert.equal((await client!.next('error')).problem.code, 'request-timeout')
  await eventually(() => assert.equal(server.pools.frames.used, 0))
})

test('pings between fragments neither release a message’s budget nor extend its timeout @long', async (t) => {
  const timers = new VirtualTimers()
  const server = await startSubscribeServer(t, { timers })
  const [client] = await sessions(t, server, 1)
  const { socket } = client!
  socket.send(Buffer.alloc(200_000, ' '), { fin: false })
  const hasEnded = () => socket.readyState !== socket.OPEN
  let pongCount = 0
  socket.on('pong', () => pongCount++)
  socket.ping()
  await eventually(() => assert.equal(pongCount, 1))
  assert.ok(server.pools.frames.used > 200_000 - 64 * 1024)
  const seconds = await advanceUntil(
    timers,
    () => {
      if (!hasEnded()) socket.ping()
      return hasEnded()
    },
    60,
  )
  assert.ok(seconds >= 30 && seconds <= 40, `closed after ${seconds} s`)
  assert.equal(await client!.closed, 4100)
})

const produce = (id: string, epoch: number, seq: number, partition = 0) => ({
  type: 'produce',
  id,
  topic: 't',
  records: [{ partition, text: id }],
  producer: { id: 'me', epoch, seq },
})

test('rule 7: a session whose producer was taken over is closed with 4506, once its other produces are answered @long', async (t) => {
  const { server, log, topic } = await startWithTopic(t, { partitions: 2 })
  const [old, young] = await sessions(t, server, 2)
  old!.send(produce('first', 1, 0))
  await old!.next('produced')
  young!.send(produce('second', 2, 0))
  await young!.next('produced')
  const { held, release } = gate()
  log.beforeAppend = ({ partition }) => (partition === 1 ? held : undefined)
  old!.send({ type: 'produce', id: 'slow', topic: 't', records: [{ partition: 1, text: 'slow' }] })
  old!.send(produce('third', 1, 1))
  assert.equal((await old!.next('error')).problem.code, 'producer-fenced')
  assert.equal(old!.socket.readyState, old!.socket.OPEN)
  old!.send({ type: 'produce', id: 'late', topic: 't', records: [{ partition: 0, text: 'late' }] })
  release()
  assert.equal(await old!.closed, 4506)
  assert.deepEqual(pluck(old!.of('produced'), 'id'), ['first', 'slow'])
  assert.equal(await log.end(topic), 2)
  await young!.settled()
})

test('a session that began the newer epoch itself is not closed for what it sent before @long', async (t) => {
  const { server } = await startWithTopic(t)
  const [client] = await sessions(t, server, 1)
  client!.send(produce('new', 2, 0))
  client!.send(produce('late', 1, 0))
  assert.equal((await client!.next('error')).problem.code, 'producer-fenced')
  await client!.settled()
})

test('every code that is sent is in docs/reference/sessions.md and in the AsyncAPI document', async () => {
  const folder = new URL('../../../../../', import.meta.url)
  const guide = await readFile(new URL('docs/reference/sessions.md', folder), 'utf8')
  const document = await readFile(new URL('openapi/asyncapi.yaml', folder), 'utf8')
  for (const code of Object.values(CLOSE_CODE)) {
    assert.ok(guide.includes(`   | ${code} | `), `docs/reference/sessions.md explains ${code}`)
    assert.ok(document.includes(`- ${code}: `), `openapi/asyncapi.yaml explains ${code}`)
  }
})

test('a session remembers the epochs of its latest producers, as many as its bound says @long', async (t) => {
  const { server } = await startWithTopic(t)
  const [client] = await sessions(t, server, 1)
  const by = (index: number, epoch: number) => ({
    ...produce(`${index} ${epoch}`, epoch, 0),
    producer: { id: `p${index}`, epoch, seq: 0 },
  })
  for (let index = 0; index <= OWN_PRODUCERS_MAX; index++) client!.send(by(index, 2))
  await eventually(() => assert.equal(client!.of('produced').length, OWN_PRODUCERS_MAX + 1))
  client!.send(by(1, 1))
  await client!.next('error', ({ id }) => id === '1 1')
  await client!.settled()
  client!.send(by(0, 1))
  await client!.next('error', ({ id }) => id === '0 1')
  assert.equal(await client!.closed, 4506)
})
