import assert from 'node:assert/strict'
import { once } from 'node:events'
import fc from 'fast-check'
import { WebSocket } from 'ws'
import { encodeBinary } from '../../api/http/ws/binary-frames.ts'
import { SessionClient } from '../../api/http/ws/session-client.ts'
import { startSubscribeServer, type SubscribeServer } from '../../api/http/ws/subscribe-server.ts'
import { eventually } from '../../support/eventually.ts'
import type { Random } from '../../support/random.ts'
import { ByteSource } from './byte-source.ts'
import { looseJson, mutateJson } from './json-source.ts'
import { asTestContext, type FuzzTarget } from './target.ts'

export const PROTOCOLS = ['synod.v1.json', 'synod.v1.bin'] as const
const SIDS = ['a', 'b', 'c']
const TOPICS = ['t', 't', 'u', 'nowhere']
const FROMS = ['earliest', 'latest', '0', '-3', '0@1', '5@0', 'cursor:x', '2026-01-31T12:00:00Z', '99999']
/** Close codes for protocol violations. 1005 means that the client closed the session. */
const CLOSE_CODES = [1002, 1005, 1007, 1009, 4500, 4505, 4506]
const CREDIT_MAX = Number.MAX_SAFE_INTEGER

interface DrawnFrame {
  readonly frame: Record<string, unknown>
  readonly values: readonly Buffer[]
}

/** A valid client frame. */
function drawFrame(source: ByteSource, isBinary: boolean): DrawnFrame {
  const { random } = source
  const id = `${random.integer(1_000)}`
  const sid = random.pick(SIDS)
  const credit = { records: random.integer(20), bytes: random.integer(200) }
  const start = random.chance(0.7) ? { from: random.pick(FROMS) } : {}
  switch (random.integer(10)) {
    case 0:
    case 1:
    case 2:
      return plain({
        type: 'subscribe',
        id,
        sid,
        topic: random.pick(TOPICS),
        credit,
        ...start,
        ...partitions(random),
      })
    case 3:
    case 4:
      return plain({ type: 'credit', sid, ...credit })
    case 5:
    case 6:
      return drawProduce(source, id, isBinary)
    case 7:
      return plain({ type: 'seek', id, sid, ...start })
    case 8:
      return plain({ type: 'unsubscribe', id, sid })
    default:
      return plain({ type: 'ping', id })
  }
}

function plain(frame: Record<string, unknown>): DrawnFrame {
  return { frame, values: [] }
}

function partitions(random: Random): Record<string, unknown> {
  return random.chance(0.3) ? { partitions: [random.integer(3)] } : {}
}

function drawProduce(source: ByteSource, id: string, isBinary: boolean): DrawnFrame {
  const { random } = source
  const values: Buffer[] = []
  const records = Array.from({ length: 1 + random.integer(3) }, () => {
    const place: Record<string, unknown> = random.chance(0.3) ? { partition: random.integer(3) } : {}
    if (!isBinary) return random.chance(0.8) ? { text: 'x', ...place } : place
    const value = source.bytes(random.integer(20))
    values.push(value)
    return { size: value.length, form: 'bytes', ...place }
  })
  const producer = random.chance(0.3) ? { producer: { id: 'me', epoch: 0, seq: random.integer(4) } } : {}
  return { frame: { type: 'produce', id, topic: random.pick(TOPICS), records, ...producer }, values }
}

/** The frame as a message that is either valid or has mutated JSON, bytes or header length. */
export function spoiled(
  source: ByteSource,
  { frame, values }: DrawnFrame,
  isBinary: boolean,
): Buffer | string {
  const { random } = source
  const meant = random.chance(0.1) ? mutateJson(frame, random, 1) : frame
  const header = random.chance(0.2) ? looseJson(meant, random) : JSON.stringify(meant)
  if (!isBinary) return random.chance(0.05) ? source.mutate(Buffer.from(header)).toString('latin1') : header
  const message = encodeBinary(meant, values)
  return random.chance(0.07) ? source.mutate(message) : message
}

/** Checks the observable part of rules 1 to 3 in docs/reference/sessions.md, which hold whatever the client sends. */
function assertRules({ frames, faults }: SessionClient): void {
  assert.deepEqual(faults, [], 'Every frame matches the API documents.')
  assert.equal(frames[0]?.type, 'welcome')
  const next = new Map<string, number>()
  const begun = new Set<string>()
  for (const frame of frames) {
    if (frame.type === 'error') assert.notEqual(frame.problem.code, 'internal')
    if (frame.type === 'subscribed' || frame.type === 'reset') {
      begun.add(frame.sid)
      const positions = frame.type === 'subscribed' ? frame.positions : frame.resumeFrom
      for (const { partition, nextOffset } of positions) next.set(`${frame.sid} ${partition}`, nextOffset)
    }
    if (frame.type === 'end' || (frame.type === 'error' && frame.sid !== undefined))
      begun.delete(frame.sid ?? '')
    if (frame.type !== 'records') continue
    assert.ok(begun.has(frame.sid), 'No records before subscribed or after the end.')
    for (const { partition, offset } of frame.records) {
      const place: string = `${frame.sid} ${partition}`
      assert.equal(offset, next.get(place) ?? 0, 'No record is skipped or repeated.')
      next.set(place, offset + 1)
    }
  }
}

/** Resolves when the broker has processed all frames so far, or has closed the session. */
export async function answered({ socket, closed }: SessionClient, isBinary: boolean): Promise<void> {
  if (socket.readyState === WebSocket.CLOSED) return
  const ping = { type: 'ping', id: 'all so far' }
  const pong = new Promise<void>((resolve) => {
    const look = (data: Buffer): void => {
      if (!data.includes('all so far')) return
      socket.off('message', look)
      resolve()
    }
    socket.on('message', look)
  })
  socket.send(isBinary ? encodeBinary(ping) : JSON.stringify(ping), () => undefined)
  await Promise.race([pong, closed])
}

async function speak(server: SubscribeServer, source: ByteSource): Promise<void> {
  const protocol = source.random.pick(PROTOCOLS)
  const socket = new WebSocket(`ws://127.0.0.1:${server.port}/v1/ws`, [protocol])
  const client = new SessionClient(socket)
  await once(socket, 'open')
  const isBinary = protocol === 'synod.v1.bin'
  const count = 1 + source.random.integer(12)
  for (let turn = 0; turn < count; turn++) {
    const message = spoiled(source, drawFrame(source, isBinary), isBinary)
    socket.send(message, { binary: source.random.chance(0.99) === isBinary })
    if (source.random.chance(0.4)) await answered(client, isBinary)
  }
  if (source.random.chance(0.8)) await answered(client, isBinary)
  await hangUp(client, source.random)
  assertRules(client)
}

export async function hangUp({ socket, closed }: SessionClient, random: Random): Promise<void> {
  if (random.chance(0.2)) socket.terminate()
  else socket.close()
  const code = await closed
  assert.ok(code === 1006 || CLOSE_CODES.includes(code), `The session was closed with ${code}.`)
}

/** The session rules hold for valid, invalid and random input, and other sessions are unaffected. */
export const sessionTarget: FuzzTarget = {
  name: 'frames of WebSocket sessions with changed JSON and bytes',
  boundedCases: 400,
  async run({ cases, seed, scope }) {
    const server = await startSubscribeServer(asTestContext(scope))
    const topic = await server.ports.topics.add('t', 2)
    await server.ports.topics.add('u')
    for (let index = 0; index < 40; index++)
      await server.ports.log.put(topic, index % 2, [{ value: `${index}` }])
    const quiet = new SessionClient(new WebSocket(`ws://127.0.0.1:${server.port}/v1/ws`))
    await once(quiet.socket, 'open')
    const credit = { records: CREDIT_MAX, bytes: CREDIT_MAX }
    quiet.send({ type: 'subscribe', id: 'q', sid: 'q', topic: 't', from: 'earliest', credit })
    await fc.assert(
      fc.asyncProperty(fc.noBias(fc.nat()), async (draw) => {
        await speak(server, new ByteSource(draw))
        assert.deepEqual(server.errors, [])
        // The test's log notes every read and append, which keeps their sessions in memory.
        server.ports.log.reads.length = 0
        server.ports.log.appends.length = 0
      }),
      { numRuns: cases, seed },
    )
    await eventually(() => assert.equal(server.subscribers.count, 1, 'Only the quiet session is left.'))
    await eventually(() => assert.equal(server.pools.bodies.used, 0))
    await eventually(async () => {
      for (const partition of [0, 1]) {
        const highWatermark = await server.ports.log.end(topic, partition)
        assert.deepEqual(quiet.offsets('q', partition), [...Array(highWatermark).keys()])
      }
    })
    quiet.socket.terminate()
  },
}
