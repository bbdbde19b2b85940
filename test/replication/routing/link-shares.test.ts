import assert from 'node:assert/strict'
import { setMaxListeners } from 'node:events'
import type { TestContext } from 'node:test'
import { SynodError } from '../../../src/base/errors.ts'
import { LinkShares } from '../../../src/replication/routing/link-shares.ts'
import { OUTSTANDING_REQUESTS_MAX } from '../../../src/replication/transport/limits.ts'
import type { Holder } from '../../../src/base/pools/holder.ts'
import { brokerId } from '../../../src/base/ids.ts'
import { watchRequests } from '../../services/groups/service/scene.ts'
import { readAll } from '../../support/cluster.ts'
import { turns } from '../../support/virtual-clock.ts'
import { withTopic } from '../with-topic.ts'
import { test } from '../../support/runner/tiers.ts'

const key = (name: string): Holder => ({ group: name, caller: name, isAdmin: false })

async function withoutReplica(t: TestContext) {
  const { cluster, topic, leader, followers } = await withTopic(t, { size: 4 })
  const [remote] = cluster.others(leader, ...followers) as [number]
  await cluster.finish(cluster.append(remote, topic, 'first'))
  return { cluster, topic, leader, remote }
}

test('readers at a broker without the replica share one wait, and each keeps its own limits @long', async (t) => {
  const { cluster, topic, leader, remote } = await withoutReplica(t)
  const seen = watchRequests(cluster)
  const wait = { fromOffset: 1, waitMs: 60_000 }
  const following = Array.from({ length: 500 }, () =>
    cluster.read(remote, topic, { ...wait, isFollowing: true }),
  )
  const polling = cluster.read(remote, topic, { ...wait, freshness: { consistency: 'linearizable' } })
  assert.deepEqual(await cluster.finish(cluster.read(remote, topic, { ...wait, waitMs: 500 })), [])
  assert.deepEqual([seen.pending, seen.kinds.filter((kind) => kind === 'read').length], [1, 3])
  // Longer than one shared read lasts.
  await cluster.pass(21_000)
  await cluster.finish(cluster.append(leader, topic, 'second'))
  for (const values of await cluster.finish(Promise.all([...following, polling])))
    assert.deepEqual(values, ['second'])

  const large = cluster.read(remote, topic, { waitMs: 1_000, isFollowing: true })
  const small = cluster.read(remote, topic, { waitMs: 1_000, isFollowing: true, recordsMax: 1 })
  assert.deepEqual(await cluster.finish(Promise.all([large, small])), [['first', 'second'], ['first']])
})

test('a wait at the leader is cancelled when its last reader hangs up, and not before @long', async (t) => {
  const { cluster, topic, remote } = await withoutReplica(t)
  const seen = watchRequests(cluster)
  const aborts = [new AbortController(), new AbortController()]
  const reads = aborts.map(({ signal }) =>
    cluster.read(remote, topic, { fromOffset: 1, waitMs: 60_000, signal }),
  )
  await cluster.pass(100)
  for (const [index, abort] of aborts.entries()) {
    assert.equal(seen.pending, 1)
    abort.abort()
    assert.deepEqual(await cluster.finish(reads[index]!, { withinMs: 100 }), [])
  }
  await cluster.until(() => assert.equal(seen.pending, 0), { withinMs: 100 })
})

test('a reader polls while there is no room for its wait @long', async (t) => {
  const { cluster, topic, leader, remote } = await withoutReplica(t)
  const { transport } = cluster.broker(remote)
  const send = transport.request.bind(transport)
  transport.request = (to, request, options) =>
    options.timeoutMs > 20_000
      ? Promise.reject(new SynodError('overloaded', 'No room.'))
      : send(to, request, options)
  const waiting = cluster.read(remote, topic, { fromOffset: 1, waitMs: 60_000, isFollowing: true })
  await cluster.pass(2_500)
  await cluster.finish(cluster.append(leader, topic, 'second'))
  assert.deepEqual(await cluster.finish(waiting, { withinMs: 2_000 }), ['second'])
})

test('a caller that fills its share of a link leaves room for other callers and for the controller @long', async (t) => {
  const { cluster, topic, remote } = await withoutReplica(t)
  const { log, controller: calls } = cluster.services(remote)
  const flood = Array.from({ length: OUTSTANDING_REQUESTS_MAX }, () =>
    log.read({ ...readAll(topic), holder: key('flood') }).then(
      () => 'read',
      (error: SynodError) => error.code,
    ),
  )
  await cluster.finish(
    Promise.all([cluster.append(remote, topic, 'modest', { holder: key('modest') }), calls.catchUp()]),
  )
  const outcomes = await cluster.finish(Promise.all(flood))
  assert.equal(outcomes.filter((code) => code === 'overloaded').length, OUTSTANDING_REQUESTS_MAX / 4)
})

test('on a full link the largest holder loses a call, large calls count more, and other links are free @long', async () => {
  const shares = new LinkShares()
  const lost: string[] = []
  const { signal } = new AbortController()
  setMaxListeners(0, signal)
  const hang = (name: string, byteLength = 0, peer = 2) =>
    shares
      .run(brokerId(peer), { holder: key(name), byteLength, signal }, (evicted) => {
        return new Promise((_, reject) =>
          evicted?.addEventListener('abort', () => reject(new Error('Evicted.'))),
        )
      })
      .catch(() => lost.push(name))
  for (let count = 0; count < 40; count++) void hang('large', 1024 * 1024)
  for (let count = 0; count < 2_535; count++) void hang('small')
  void hang('large', 1024 * 1024, 3)
  await turns(1)
  assert.deepEqual(lost, [])
  void hang('newcomer')
  await turns(1)
  assert.deepEqual(lost, ['large'])
})
