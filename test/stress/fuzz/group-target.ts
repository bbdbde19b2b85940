import assert from 'node:assert/strict'
import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import fc from 'fast-check'
import { WebSocket } from 'ws'
import { GROUP_MODES } from '../../../src/services/groups/port/settings.ts'
import type { GroupPosition } from '../../../src/services/groups/port/status.ts'
import { startGroupBroker } from '../../api/http/groups/group-broker.ts'
import { GroupScene } from '../../api/http/ws/groups/group-scene.ts'
import { SessionClient } from '../../api/http/ws/session-client.ts'
import { pluck, upTo } from '../../support/lists.ts'
import type { Random } from '../../support/random.ts'
import { ByteSource } from './byte-source.ts'
import { answered, hangUp, PROTOCOLS, spoiled } from './session-target.ts'
import { asTestContext, type FuzzTarget } from './target.ts'

const PARTITIONS = 2
const RECORDS = 30

interface Target {
  readonly topic: string
  readonly name: string
  readonly mode: string
}

function drawSubscribe(random: Random, { topic, name, mode }: Target): Record<string, unknown> {
  const group = {
    name,
    mode: random.chance(0.95) ? mode : random.pick(GROUP_MODES),
    ...(mode === 'ordered' && random.chance(0.3) ? { member: 'twin' } : {}),
    ack: random.chance(0.15) ? 'auto' : 'manual',
  }
  const credit = { records: 1 + random.integer(20), bytes: 1_000 }
  return { type: 'subscribe', id: 'join', sid: 'a', topic, group, credit }
}

/** A well-formed frame. It names records, fences and deliveries that the client has, had, or never had. */
function drawFrame(random: Random, client: SessionClient, target: Target, tokens: string[]) {
  const held = client.of('records').at(-1)
  const some = <Item>(draw: () => Item): Item[] => upTo(random.integer(4)).map(draw)
  const maybe = (fields: object, chance = 0.5): object => (random.chance(chance) ? fields : {})
  const place = () =>
    held !== undefined && random.chance(0.7)
      ? random.pick(held.records)
      : { partition: random.pick([0, 1, 2, 65_536]), offset: random.pick([0, RECORDS, 2 ** 48, 2 ** 53 - 2]) }
  const recordId = (): string => `${place().partition}@${place().offset}`
  const fence = () => maybe({ fence: random.chance(0.7) ? (held?.fence ?? 1) : random.integer(1_000) })
  const failure = () => ({
    record: recordId(),
    ...maybe({ delayMs: random.pick([0, 1e7]), reason: 'é\0'.repeat(150) }),
  })
  const ack = { type: 'ack', sid: 'a', ...maybe({ id: 'ack' }) }
  const isOrdered = (target.mode === 'ordered') === random.chance(0.95)
  const turn = random.integer(12)
  if (turn === 0) return drawSubscribe(random, target)
  if (turn === 1) return { type: 'unsubscribe', id: 'leave', sid: 'a', ...maybe({ rest: 'released' }) }
  if (turn === 2) return { type: 'credit', sid: 'a', records: random.integer(20), bytes: 1_000 }
  if (turn === 3) return { type: 'seek', id: 'seek', sid: 'a', from: 'earliest' }
  if (turn === 4)
    return {
      type: 'release',
      sid: 'a',
      partitions: some(() => ({ partition: place().partition, ...fence() })),
    }
  if (isOrdered) {
    const position = () => ({ partition: place().partition, nextOffset: place().offset + 1, ...fence() })
    return {
      ...ack,
      positions: some(position),
      ...maybe({ failed: some(() => ({ ...failure(), ...fence() })) }, 0.3),
    }
  }
  if (held?.delivery !== undefined) tokens.push(held.delivery)
  return {
    ...ack,
    ...maybe({ done: some(recordId) }),
    ...maybe({ failed: some(failure) }),
    ...maybe({ released: some(recordId) }),
    ...maybe({ extend: true }),
    ...maybe({ delivery: random.chance(0.5) ? tokens.at(-1) : random.pick(tokens) }, 0.4),
  }
}

/** Returns the types of the frames that the broker sent. */
async function speak(url: string, source: ByteSource, target: Target, tokens: string[]): Promise<string[]> {
  const { random } = source
  const socket = new WebSocket(`${url.replace('http', 'ws')}/v1/ws`, [random.pick(PROTOCOLS)])
  const client = new SessionClient(socket)
  await once(socket, 'open')
  const { isBinary } = client
  const refusal = new Promise<void>((resolve) =>
    socket.on('message', (data: Buffer) => data.includes('"problem"') && resolve()),
  )
  const send = (frame: Record<string, unknown>) =>
    socket.send(spoiled(source, { frame, values: [] }, isBinary), { binary: isBinary })
  send(drawSubscribe(random, target))
  // Most sessions wait for the response, so that a busy machine does not reject all their acks as too early.
  if (random.chance(0.8))
    await Promise.race([client.next('subscribed').catch(() => {}), refusal, client.closed])
  for (let left = 1 + random.integer(15); left > 0; left--) {
    // Joining and leasing each take a write, and a pong does not wait for them.
    if (random.chance(0.6)) await Promise.race([delay(random.integer(15)), client.closed])
    send(drawFrame(random, client, target, tokens))
  }
  await answered(client, isBinary)
  await hangUp(client, random)
  // Two seeks in a row are the only way for so few frames to get `overloaded`.
  for (const { problem } of client.of('error'))
    assert.ok(problem.status < 500 || problem.detail.includes('pending seek'), JSON.stringify(problem))
  return pluck(client.frames, 'type')
}

/** No frame causes an internal error, corrupts the fuzzed group, or touches another group of the same topic and shard. */
export const groupTarget: FuzzTarget = {
  name: 'frames of consumer groups, against a real broker',
  boundedCases: 40,
  async run({ cases, seed, scope }) {
    const { url } = await startGroupBroker(asTestContext(scope), {
      groupShards: '1',
      autoCreateGroups: false,
    })
    const scene = await GroupScene.create(url, {
      mode: 'queue',
      partitions: PARTITIONS,
      records: RECORDS,
      config: { leaseMs: 43_200_000 },
    })
    const bystander = await scene.join()
    const held = await bystander.received(PARTITIONS * RECORDS)
    const tokens = [held[0]!.delivery!]
    const seen = new Set<string>()
    await fc.assert(
      fc.asyncProperty(fc.noBias(fc.nat()), async (draw) => {
        const target = { topic: scene.topic, name: 'fuzzed', mode: GROUP_MODES[draw % 2]! }
        await scene.call('PUT', '/groups/fuzzed', {
          mode: target.mode,
          config: { retryMs: 0, maxAttempts: 2 },
        })
        const sessions = [draw, draw + 1].map((own) => speak(url, new ByteSource(own), target, tokens))
        for (const type of (await Promise.all(sessions)).flat()) seen.add(type)
        const { partitions } = (await scene.call('GET', '/groups/fuzzed')) as { partitions: GroupPosition[] }
        assert.deepEqual(
          partitions.map(({ nextOffset }) => nextOffset <= RECORDS),
          [true, true],
        )
        await scene.call('DELETE', '/groups/fuzzed')
        // The first token belongs to the bystander.
        tokens.splice(1, tokens.length - 20)
      }),
      { numRuns: cases, seed, endOnFailure: true },
    )
    const missing = ['assigned', 'records', 'acked', 'error'].filter((type) => !seen.has(type))
    assert.deepEqual(missing, [], 'The cases get far enough to cause these frames.')
    assert.equal((await scene.status()).open, held.length)
    assert.deepEqual((await bystander.ack({ done: pluck(held, 'id') })).lost, [])
    assert.equal(bystander.records.length, held.length)
    bystander.socket.terminate()
  },
}
