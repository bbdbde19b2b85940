import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SynodError, type ErrorCode } from '../../../src/base/errors.ts'
import type { AnyReplica, Placements } from '../../../src/replication/hosting/group-kind.ts'
import { Registry } from '../../../src/replication/hosting/registry.ts'
import { CallTable } from '../../../src/replication/routing/call-table.ts'
import { encodeBody, jsonCodec, type Call, type CallEffect } from '../../../src/replication/routing/call.ts'
import { Router } from '../../../src/replication/routing/router.ts'
import { PeerLost, PeerUnreachable, type Transport } from '../../../src/replication/transport/transport.ts'
import { brokerId, groupId, type BrokerId } from '../../../src/base/ids.ts'
import { turns, VirtualClock } from '../../support/virtual-clock.ts'

const SELF = brokerId(1)
const GROUP = groupId(7)
const ROUTED = { group: GROUP, replicas: [1, 2, 3].map(brokerId), configuration: 2 }

type Reaction = string | Error | { readonly afterMs: number; readonly answer: string | Error }

/** A router whose peers and local replica follow a script, one response per call. */
function open(
  options: { isHere?: boolean; alive?: readonly number[]; leader?: number; placement?: object } = {},
) {
  const clock = new VirtualClock()
  const registry = new Registry()
  const paxos = { isVoter: true, leader: undefined as BrokerId | undefined }
  const replica = { group: GROUP, paxos, links: () => {} }
  if (options.isHere !== false) registry.addReplica(replica as unknown as AnyReplica)
  const asked: string[] = []
  const reactions: Reaction[] = []
  const react = async (): Promise<string> => {
    const reaction = reactions.shift() ?? 'done'
    const isSlow = typeof reaction === 'object' && 'afterMs' in reaction
    if (isSlow) await new Promise<void>((resolve) => clock.later(resolve, reaction.afterMs))
    const answer = isSlow ? reaction.answer : reaction
    if (typeof answer === 'string') return answer
    throw answer
  }
  const transport = {
    request: async (
      to: BrokerId,
      _request: unknown,
      { timeoutMs, signal }: { timeoutMs: number; signal?: AbortSignal },
    ) => {
      asked.push(`broker ${to} within ${timeoutMs}`)
      const isCut = new Promise<never>((_resolve, reject) => {
        signal?.addEventListener('abort', () => reject(new PeerLost('The request was cancelled.')))
      })
      return encodeBody(jsonCodec(), `${await Promise.race([react(), isCut])} by ${to}`)
    },
  } as unknown as Transport
  const alive = new Set((options.alive ?? [2, 3]).map(brokerId))
  const metadata = {
    partition: () => options.placement && { placement: options.placement, topic: { id: 't' } },
  } as unknown as Placements
  const router = new Router({
    calls: new CallTable(SELF, transport, metadata, clock),
    metadata,
    registry,
    clock,
    peers: { isVoting: (broker) => alive.has(broker) },
  })
  const call = (changes: CallEffect = 'not-idempotent'): Call<null, string> => ({
    name: 'test',
    effect: () => changes,
    isOrdered: changes !== 'read-only',
    request: jsonCodec(),
    reply: jsonCodec(),
    run: async (_request, { timeoutMs }) => {
      asked.push(`here within ${timeoutMs}`)
      return `${await react()} here`
    },
  })
  const send = (changes?: CallEffect, timeoutMs = 10_000) =>
    router
      .atLeader(ROUTED, call(changes), null, timeoutMs)
      .catch((error: { code?: string; message: string }) => error.code ?? error.message)
  /** Runs a call to completion in virtual time, and reports its duration. */
  const run = async (changes?: CallEffect, timeoutMs?: number) => {
    const startedMs = clock.nowMs()
    let outcome: string | undefined
    void send(changes, timeoutMs).then((end) => (outcome = end))
    while (outcome === undefined) {
      await turns(1)
      if (outcome === undefined) clock.advance(10)
    }
    return { outcome, tookMs: clock.nowMs() - startedMs }
  }
  const setLeader = (leader: number | undefined) => {
    replica.paxos.leader = leader === undefined ? undefined : brokerId(leader)
    registry.leaderChanges.wake(GROUP)
  }
  const miss = (broker: number) => {
    alive.delete(brokerId(broker))
    router.linksChanged()
  }
  setLeader(options.leader)
  return { clock, router, registry, asked, reactions, send, run, setLeader, miss }
}

const error = (code: ErrorCode, facts = {}) => new SynodError(code, `It is ${code}.`, { facts })

test('a call runs locally at the leader, and takes one hop otherwise', async () => {
  const { asked, run, setLeader } = open()
  setLeader(1)
  assert.equal((await run()).outcome, 'done here')
  setLeader(3)
  assert.equal((await run()).outcome, 'done by 3')
  assert.deepEqual(asked, ['here within 10000', 'broker 3 within 10500'])
})

test('a call waits for a leader for a while, and takes it up at once', async () => {
  const { clock, run, setLeader } = open()
  clock.later(() => setLeader(2), 700)
  const { outcome, tookMs } = await run()
  assert.equal(outcome, 'done by 2')
  assert.ok(tookMs >= 700 && tookMs < 750, `${tookMs} ms`)
})

test('without a leader the answer says whether there is a majority at all', async () => {
  const withMajority = await open().run()
  assert.equal(withMajority.outcome, 'no-leader')
  assert.ok(withMajority.tookMs >= 1_500 && withMajority.tookMs < 1_600, `${withMajority.tookMs} ms`)
  assert.equal((await open({ alive: [] }).run()).outcome, 'no-quorum')
})

test('a broker without a replica asks the replicas, follows their hints and caches the leader', async () => {
  const { router, asked, reactions, run } = open({ isHere: false })
  reactions.push(error('no-leader'), error('no-leader', { leader: 2 }), 'done', 'again')
  assert.equal((await run()).outcome, 'done by 2')
  assert.equal(router.leaderOf(GROUP), 2)
  assert.equal((await run()).outcome, 'again by 2')
  assert.deepEqual(
    asked.map((line) => line.slice(0, 8)),
    ['broker 2', 'broker 3', 'broker 2', 'broker 2'],
  )
})

test('an idempotent call moves on when its target is suspected', async () => {
  for (const changes of ['idempotent', 'read-only'] as const) {
    const { clock, asked, reactions, run, setLeader, miss } = open({ leader: 2 })
    reactions.push({ afterMs: 5_000, answer: 'late' }, 'done')
    clock.later(() => miss(2), 1_000)
    clock.later(() => setLeader(3), 1_100)
    const { outcome, tookMs } = await run(changes)
    assert.equal(outcome, 'done by 3')
    assert.ok(tookMs < 1_200, `${tookMs} ms`)
    assert.equal(asked.length, 2)
  }
})

test('a non-idempotent call waits for its response even if its target is suspected', async () => {
  const { clock, asked, reactions, run, setLeader, miss } = open({ leader: 2 })
  reactions.push({ afterMs: 5_000, answer: 'late' })
  clock.later(() => miss(2), 1_000)
  clock.later(() => setLeader(3), 1_100)
  assert.equal((await run('not-idempotent')).outcome, 'late by 2')
  assert.equal(asked.length, 1)
})

test('a call that hangs at a former leader delays later calls briefly, and only once', async () => {
  const { clock, asked, reactions, send, run, setLeader } = open({ leader: 2 })
  const slow = Array.from({ length: 20 }, () => {
    reactions.push({ afterMs: 5_000, answer: 'late' })
    return send()
  })
  setLeader(3)
  const next = await run()
  assert.equal(next.outcome, 'done by 3')
  assert.ok(next.tookMs >= 250 && next.tookMs < 350, `${next.tookMs} ms`)
  assert.ok((await run()).tookMs < 50)
  clock.advance(5_000)
  assert.deepEqual(new Set(await Promise.all(slow)), new Set(['late by 2']))
  assert.equal(asked.length, 22)
})

test('each queued call is woken when it is next', async (t) => {
  const { clock, reactions, send, setLeader } = open()
  const timers = t.mock.method(clock, 'later')
  setLeader(2)
  const refused = Array.from({ length: 300 }, (_, place) => {
    reactions.push({ afterMs: place, answer: error('no-leader') })
    return send()
  })
  setLeader(3)
  const later = Array.from({ length: 300 }, () => send())
  let isOver = false
  const all = Promise.all([...refused, ...later]).finally(() => (isOver = true))
  while (!isOver) {
    await turns(1)
    clock.advance(1)
  }
  assert.deepEqual(new Set(await all), new Set(['done by 3']))
  assert.ok(timers.mock.callCount() < 3_000, `${timers.mock.callCount()} timers`)
})

test('a hint at a broker that can not be reached is forgotten', async () => {
  const { router, reactions, run } = open({ isHere: false })
  await run()
  reactions.push(new PeerUnreachable('gone'), 'done')
  assert.equal((await run()).outcome, 'done by 2')
  reactions.push(new PeerUnreachable('gone'))
  const refused = await open({ isHere: false, alive: [] }).run()
  assert.equal(refused.outcome, 'no-quorum')
  assert.equal(router.leaderOf(GROUP), 2)
})

test('a call is retried after an unreachable peer, no leader, too few in-sync replicas, or draining', async () => {
  const { asked, reactions, run } = open({ leader: 2 })
  reactions.push(
    new PeerUnreachable('no lane'),
    error('no-leader'),
    error('not-enough-in-sync'),
    error('draining'),
  )
  assert.equal((await run()).outcome, 'done by 2')
  assert.equal(asked.length, 5)
})

test('a leader that has too few in sync for long says so in the end', async () => {
  const { reactions, run } = open({ leader: 2 })
  for (let count = 0; count < 100; count++) reactions.push(error('not-enough-in-sync'))
  const { outcome, tookMs } = await run()
  assert.equal(outcome, 'not-enough-in-sync')
  assert.ok(tookMs >= 1_500 && tookMs < 1_600, `${tookMs} ms`)
})

test('a change that was lost on the way is never sent twice unless that is harmless', async () => {
  for (const [changes, expected, attempts] of [
    ['not-idempotent', 'outcome-unknown', 1],
    ['idempotent', 'done by 2', 2],
    ['read-only', 'done by 2', 2],
  ] as const) {
    const { asked, reactions, run } = open({ leader: 2 })
    reactions.push(new PeerLost('cut'))
    assert.equal((await run(changes)).outcome, expected)
    assert.equal(asked.length, attempts)
  }
})

test('after a lost write, no error claims that nothing was done', async () => {
  const refusals = [
    ...(['overloaded', 'disk-full', 'no-leader', 'not-enough-in-sync', 'draining'] as const),
    ...(['not-enough-brokers', 'would-lose-quorum', 'topic-not-found', 'invalid-config'] as const),
    ...(['topic-deleted', 'topic-config-differs', 'reassignment-in-progress'] as const),
    // A cancellation that was carried out, and a removal.
    ...(['operation-ended', 'not-found'] as const),
  ]
  for (const refusal of refusals) {
    const { reactions, run } = open({ leader: 2 })
    reactions.push(new PeerLost('cut'))
    for (let count = 0; count < 100; count++) reactions.push(error(refusal))
    assert.equal((await run('idempotent')).outcome, 'outcome-unknown', refusal)
  }
})

test('a retry of a lost write reports what the log decided, and a lost read has no unknown outcome', async () => {
  for (const decided of ['sequence-gap', 'idempotency-key-reused', 'offset-mismatch'] as const) {
    const { reactions, run } = open({ leader: 2 })
    reactions.push(new PeerLost('cut'), error(decided))
    assert.equal((await run('idempotent')).outcome, decided)
  }
  const { reactions, run } = open({ leader: 2 })
  reactions.push(new PeerLost('cut'))
  for (let count = 0; count < 100; count++) reactions.push(error('no-leader'))
  assert.equal((await run('read-only')).outcome, 'no-leader')
})

test('the time that a leader worked on a call does not count as waiting for one', async () => {
  const { clock, reactions, run, setLeader } = open({ leader: 2 })
  reactions.push({ afterMs: 6_000, answer: new PeerLost('cut') })
  clock.later(() => setLeader(undefined), 6_000)
  clock.later(() => setLeader(3), 7_000)
  const { outcome, tookMs } = await run('idempotent')
  assert.equal(outcome, 'done by 3')
  assert.ok(tookMs >= 7_000 && tookMs < 7_100, `${tookMs} ms`)
})

test('a call that is lost again and again ends: each attempt gets the time that is left', async () => {
  const { asked, reactions, run } = open({ leader: 2 })
  for (let count = 0; count < 10; count++) reactions.push({ afterMs: 4_000, answer: new PeerLost('cut') })
  const { outcome, tookMs } = await run('idempotent')
  assert.equal(outcome, 'outcome-unknown')
  assert.equal(asked.length, 3)
  assert.ok(tookMs <= 12_100, `${tookMs} ms`)
})

test('errors of the call itself are passed through', async () => {
  for (const own of ['offset-out-of-range', 'topic-deleted', 'overloaded'] as const) {
    const { asked, reactions, run } = open({ leader: 2 })
    reactions.push(error(own))
    assert.equal((await run('read-only')).outcome, own)
    assert.equal(asked.length, 1)
  }
})

test('a broker without a replica ignores hints that name itself', async () => {
  const { run, asked, reactions } = open({ isHere: false })
  reactions.push(error('no-leader', { leader: 1 }), error('no-leader', { leader: 1 }), 'done')
  assert.equal((await run()).outcome, 'done by 2')
  assert.deepEqual(
    asked.map((each) => each.slice(0, 8)),
    ['broker 2', 'broker 3', 'broker 2'],
  )
})

test('a broker does not pass on second-hand leader hints', async () => {
  const { run, router, registry, reactions } = open({ isHere: false })
  reactions.push(error('no-leader', { leader: 3 }), 'done')
  assert.equal((await run()).outcome, 'done by 3')
  assert.equal(router.leaderOf(GROUP), 3)
  assert.throws(() => registry.leader(GROUP), { facts: {} })
  const holder = open()
  holder.setLeader(2)
  assert.throws(() => holder.registry.leader(GROUP), { facts: { leader: 2 } })
})

test('a rejection is final only if no earlier attempt was lost', async () => {
  for (const code of [
    'producer-fenced',
    'etag-mismatch',
    'replica-behind',
    'overloaded',
    'disk-full',
  ] as const) {
    const { reactions, run } = open({ isHere: false })
    reactions.push(error(code))
    assert.equal((await run('idempotent')).outcome, code)
    reactions.push(new PeerLost('cut'), error(code))
    assert.equal((await run('idempotent')).outcome, 'outcome-unknown', code)
  }
})

test('the newer of two placements decides whom to ask, and whether a majority is missing', async () => {
  for (const [configuration, outcome, first] of [
    [3, 'no-leader', 'broker 4 within 10500'],
    [1, 'no-quorum', undefined],
  ] as const) {
    const placement = { configuration, replicas: [4, 5, 6], learners: [] }
    const { run, asked, reactions } = open({ isHere: false, alive: [4, 5], placement })
    reactions.push(...Array.from({ length: 100 }, () => error('no-leader')))
    assert.deepEqual([(await run()).outcome, asked[0]], [outcome, first])
  }
})
