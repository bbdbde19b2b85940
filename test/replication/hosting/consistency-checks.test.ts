import assert from 'node:assert/strict'
import { EXCHANGE_MS, FULL_EXCHANGE_EVERY } from '../../../src/replication/hosting/consistency-checks.ts'
import { RECHECKS_MAX, RECHECK_MS } from '../../../src/replication/hosting/disputes.ts'
import { DIGEST_POSITIONS_MAX } from '../../../src/replication/digest.ts'
import { brokerId } from '../../../src/base/ids.ts'
import { at, Compared, placeOf } from '../compared.ts'
import { test } from '../../support/runner/tiers.ts'

/** Long enough for batched responses, and far shorter than an exchange. */
const ANSWERED_MS = 200

test('matching replicas probe each other once, then stay silent until an entry is chosen', () => {
  const world = new Compared()
  world.hold(1, at(5), at(5), at(5))
  world.clock.advance(EXCHANGE_MS + ANSWERED_MS)
  const first = world.takeSent()
  assert.ok(first.length <= 12, `${first.length} messages.`)
  assert.ok(first.some(({ kind }) => kind === 'ack'))
  world.clock.advance(EXCHANGE_MS * FULL_EXCHANGE_EVERY * 3)
  assert.deepEqual(world.takeSent(), [])
  world.hold(1, at(6), at(6), at(6))
  world.clock.advance(EXCHANGE_MS)
  assert.ok(world.takeSent().length > 0)
  for (const { errors, failures, digests } of world.brokers) {
    assert.deepEqual([errors, failures, digests.differenceCount], [[], [], 0])
    assert.ok(digests.sentCount > 0)
  }
})

test('a thousand groups are probed in messages of 64, and cost nothing while idle', () => {
  const world = new Compared()
  for (let group = 1; group <= 1_000; group++) world.hold(group, at(9), at(9), at(9))
  world.clock.advance(EXCHANGE_MS + ANSWERED_MS)
  const sent = world.takeSent()
  const perPair = sent.length / 6
  assert.ok(
    perPair <= 2 * Math.ceil(1_000 / DIGEST_POSITIONS_MAX) + 2,
    `${perPair} messages a pair and direction.`,
  )
  assert.ok(sent.every(({ positions }) => positions.length <= DIGEST_POSITIONS_MAX))
  world.clock.advance(EXCHANGE_MS * FULL_EXCHANGE_EVERY * 2)
  assert.deepEqual(world.takeSent(), [])
})

test('a lagging replica gets a commit hint, and acknowledges once it has caught up', () => {
  const world = new Compared()
  world.hold(1, at(5), at(4), at(5))
  world.clock.advance(EXCHANGE_MS + ANSWERED_MS)
  assert.ok(world.at(2).hints.every(({ group, commit }) => group === 1 && commit === 5))
  assert.deepEqual(new Set(world.at(2).hints.map(({ from }) => from)), new Set([1, 3]))
  world.takeSent()
  world.at(2).reach(1, at(5))
  world.clock.advance(ANSWERED_MS)
  assert.deepEqual(
    world.takeSent().map(({ kind }) => kind),
    ['ack', 'ack'],
  )
  // Its next exchange finds everything acknowledged.
  world.clock.advance(EXCHANGE_MS * FULL_EXCHANGE_EVERY)
  assert.deepEqual(world.takeSent(), [])
})

test('an unacknowledged probe is repeated at the next full exchange, and not before', () => {
  const world = new Compared(2)
  world.hold(1, at(5), at(4))
  world.loses = () => true
  world.clock.advance(EXCHANGE_MS + ANSWERED_MS)
  assert.equal(world.takeSent().length, 2)
  world.loses = () => false
  world.clock.advance(EXCHANGE_MS * (FULL_EXCHANGE_EVERY - 2))
  assert.deepEqual([world.at(2).hints, world.takeSent()], [[], []])
  world.clock.advance(EXCHANGE_MS)
  assert.ok(world.at(2).hints.length > 0)
})

test('a probe from a lagging replica gets a reply, but a reply gets none', () => {
  const world = new Compared(2)
  world.hold(1, at(5), at(5))
  const { digests, sent } = world.at(1)
  digests.received(brokerId(2), { kind: 'reply', positions: [placeOf(1, at(4))] })
  world.clock.advance(ANSWERED_MS)
  assert.deepEqual(sent, [])
  digests.received(brokerId(2), { kind: 'probe', positions: [placeOf(1, at(4))] })
  world.clock.advance(ANSWERED_MS)
  assert.deepEqual(sent[0], { to: 2, digest: { kind: 'reply', positions: [placeOf(1, at(5))] } })
  assert.equal(world.at(2).sent[0]!.digest.kind, 'ack')
})

test('nothing is remembered of a group that was removed', () => {
  const world = new Compared(2)
  world.hold(1, at(5), at(5))
  world.clock.advance(EXCHANGE_MS + ANSWERED_MS)
  for (const { groups } of world.brokers) groups.clear()
  world.clock.advance(EXCHANGE_MS)
  world.takeSent()
  world.hold(1, at(5), at(5))
  world.clock.advance(EXCHANGE_MS)
  assert.ok(world.takeSent().some(({ kind }) => kind === 'probe'))
})

test('an unreachable broker is not probed until it is back', () => {
  const world = new Compared()
  world.down.add(3)
  world.hold(1, at(5), at(5), at(2))
  world.at(3).digests.stop()
  world.clock.advance(EXCHANGE_MS * FULL_EXCHANGE_EVERY)
  assert.ok(world.brokers.every(({ sent }) => sent.every(({ to }) => to !== 3)))
  world.down.delete(3)
  world.clock.advance(EXCHANGE_MS * FULL_EXCHANGE_EVERY)
  assert.ok(world.at(1).sent.some(({ to }) => to === 3))
})

test('digests of unknown groups or from the broker itself are ignored', () => {
  const world = new Compared(2)
  world.hold(1, at(5), at(5))
  const { digests, hints, sent } = world.at(1)
  digests.received(brokerId(2), { kind: 'probe', positions: [placeOf(2, at(7))] })
  digests.received(brokerId(1), { kind: 'probe', positions: [placeOf(1, at(7))] })
  world.clock.advance(ANSWERED_MS)
  assert.deepEqual([hints, sent], [[], []])
})

test('the position of a non-voter serves as a commit hint but is not compared', () => {
  const world = new Compared(2)
  world.hold(1, at(5), at(5))
  const { digests, hints, sent } = world.at(1)
  digests.received(brokerId(9), { kind: 'probe', positions: [placeOf(1, { ...at(5), nextOffset: 77 })] })
  digests.received(brokerId(9), { kind: 'probe', positions: [placeOf(1, at(7))] })
  world.clock.advance(ANSWERED_MS)
  assert.deepEqual(hints, [{ group: 1, from: 9, commit: 7 }])
  assert.deepEqual([sent, digests.differenceCount], [[], 0])
})

test('a replica whose offsets differ from those of a majority stops, and no other does', () => {
  for (const wrong of [1, 2, 3]) {
    const world = new Compared()
    const held = [1, 2, 3].map((id) => (id === wrong ? at(5, 55, 9) : at(5, 55, 10)))
    world.hold(1, ...held)
    world.clock.advance(EXCHANGE_MS + RECHECK_MS * (RECHECKS_MAX + 2))
    for (const { id, failures, errors, digests } of world.brokers) {
      assert.equal(failures.length, id === wrong ? 1 : 0, `Broker ${id}, wrong is ${wrong}.`)
      assert.ok(digests.differenceCount > 0)
      if (id !== wrong) assert.match(errors.join(), new RegExp(`at broker ${wrong}\\. A majority`))
    }
    assert.match(
      world.at(wrong).failures[0]!.message,
      /^I7: group 1 at slot 5 is chain 00000037 up to offset 9 here and chain 00000037 up to offset 10 at broker \d\. No majority/,
    )
  }
})

test('without a majority, both differing replicas stop within a bounded time', () => {
  const world = new Compared()
  world.down.add(3)
  world.hold(1, at(5, 55, 10), at(5, 55, 9), at(5, 55, 10))
  world.clock.advance(EXCHANGE_MS + RECHECK_MS * (RECHECKS_MAX + 2))
  assert.deepEqual(
    world.brokers.map(({ failures }) => failures.length),
    [1, 1, 0],
  )
})

test('another value at a slot that is still in memory is noticed by the one that is ahead', () => {
  const world = new Compared()
  world.chainsInMemory.set(4, 44)
  world.hold(1, at(5), at(4, 99), at(5))
  world.clock.advance(EXCHANGE_MS + RECHECK_MS * (RECHECKS_MAX + 2))
  assert.match(world.at(1).errors.join(), /^I4: group 1 at slot 4 is chain 0000002c here and chain 00000063/)
  assert.deepEqual([world.at(1).failures, world.at(3).failures], [[], []])
  assert.equal(world.at(2).failures.length, 1)
})

test('a lagging replica compares the probed slot when it applies it', () => {
  const world = new Compared()
  world.hold(1, at(5), at(3), at(5))
  world.clock.advance(EXCHANGE_MS + ANSWERED_MS)
  world.at(2).reach(1, at(4))
  assert.equal(world.at(2).digests.differenceCount, 0)
  world.at(2).reach(1, at(5, 55, 9))
  assert.equal(world.at(2).digests.differenceCount, 1)
  world.clock.advance(RECHECK_MS * (RECHECKS_MAX + 1))
  assert.deepEqual(
    world.brokers.map(({ failures }) => failures.length),
    [0, 1, 0],
  )
})

test('replicas under constant load are compared too', () => {
  const world = new Compared()
  let commit = 1
  const move = () => {
    commit++
    // The leader is ahead of the others by one slot at every moment.
    for (const broker of world.brokers) broker.reach(1, at(broker.id === 1 ? commit : commit - 1))
    world.clock.later(move, 20)
  }
  world.hold(1, at(2), at(1), at(1))
  move()
  world.clock.advance(EXCHANGE_MS * 2 + ANSWERED_MS)
  const confirmed = world.brokers.flatMap(({ sent }) => sent.filter(({ digest }) => digest.kind === 'ack'))
  assert.ok(confirmed.length > 0)
  assert.ok(world.brokers.every(({ digests }) => digests.differenceCount === 0))
})

test('a group that is removed is forgotten, also in the middle of a difference', () => {
  const world = new Compared(2)
  world.hold(1, at(5, 55, 10), at(5, 55, 9))
  world.clock.advance(EXCHANGE_MS + 1)
  for (const { groups } of world.brokers) groups.clear()
  world.clock.advance(RECHECK_MS * (RECHECKS_MAX + 1) + EXCHANGE_MS)
  assert.ok(world.brokers.every(({ failures }) => failures.length === 0))
})

test('after stop nothing is timed and nothing is sent', () => {
  const world = new Compared(2)
  world.hold(1, at(5, 55, 10), at(5, 55, 9))
  world.clock.advance(EXCHANGE_MS + 2)
  for (const { digests } of world.brokers) digests.stop()
  world.takeSent()
  world.at(1).digests.received(brokerId(2), { kind: 'probe', positions: [placeOf(1, at(5))] })
  assert.deepEqual([world.clock.timerCount, world.takeSent()], [0, []])
})
