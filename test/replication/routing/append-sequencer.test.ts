import assert from 'node:assert/strict'
import type { Idempotency } from '../../../src/services/log/port/record.ts'
import { brokerId } from '../../../src/base/ids.ts'
import { leadersAmong, withTopic } from '../with-topic.ts'
import { test } from '../../support/runner/tiers.ts'

/** Leaderships move while records are sent without waiting for answers, through every kind of broker. */
async function sendWhileItMoves(
  t: Parameters<typeof withTopic>[0],
  idempotency?: (seq: number) => Idempotency,
) {
  const { cluster, topic, leader, followers } = await withTopic(t, { size: 4 })
  const [nonReplica] = cluster.others(leader, ...followers)
  const sent: string[] = []
  for (const at of [nonReplica!, leader, followers[0]!]) {
    const appends: Promise<unknown>[] = []
    const send = async (count: number) => {
      for (; count > 0; count--) {
        appends.push(cluster.append(at, topic, `${sent.length}`, { idempotency: idempotency?.(sent.length) }))
        sent.push(`${sent.length}`)
        await cluster.pass(1)
      }
    }
    await send(20)
    const to = followers.find((id) => id !== cluster.leaderOf(topic))!
    const move = cluster.services(at).admin.moveLeader(topic, 0, brokerId(to))
    await send(100)
    await cluster.finish(Promise.all([move, ...appends]))
    assert.equal(cluster.leaderOf(topic), to)
  }
  return { sent, stored: await cluster.finish(cluster.read(cluster.leaderOf(topic), topic)) }
}

test('records that are sent without waiting for answers stay in order while the leadership moves @long', async (t) => {
  const { sent, stored } = await sendWhileItMoves(t)
  assert.deepEqual(stored, sent)
})

test('a numbered producer that does not wait for answers meets no gap while the leadership moves @long', async (t) => {
  const { sent, stored } = await sendWhileItMoves(t, (seq) => ({ kind: 'producer', id: 'p', epoch: 0, seq }))
  assert.deepEqual(stored, sent)
})

test('appends that hang at a partitioned leader delay later ones only briefly @long', async (t) => {
  const { cluster, topic, leader, followers } = await withTopic(t, { size: 4 })
  const [nonReplica] = cluster.others(leader, ...followers)
  for (const follower of followers) cluster.network.cut(brokerId(leader), brokerId(follower))
  for (let count = 0; count < 20; count++) cluster.append(nonReplica!, topic, 'hangs').catch(() => {})
  await cluster.until(() => assert.ok(leadersAmong(cluster, topic, followers) === 1))
  const startedMs = cluster.clock.nowMs()
  await cluster.finish(cluster.append(nonReplica!, topic, 'goes on'))
  const tookMs = cluster.clock.nowMs() - startedMs
  assert.ok(tookMs < 700, `${tookMs} ms`)
})

test('appends do not wait for a leader transfer that is repeatedly rejected @long', async (t) => {
  const { cluster, topic, leader, followers } = await withTopic(t, { size: 4 })
  const [nonReplica] = cluster.others(leader, ...followers)
  await cluster.finish(cluster.append(nonReplica!, topic, 'first'))
  cluster.isolate(followers[0]!)
  await cluster.pass(2_000)
  const move = cluster.services(nonReplica!).admin.moveLeader(topic, 0, brokerId(followers[0]!))
  const refused = cluster.refused(move, 'not-enough-in-sync')
  let slowestMs = 0
  for (let count = 0; count < 20; count++) {
    const startedMs = cluster.clock.nowMs()
    await cluster.finish(cluster.append(nonReplica!, topic, `${count}`))
    slowestMs = Math.max(slowestMs, cluster.clock.nowMs() - startedMs)
  }
  await refused
  assert.ok(slowestMs < 30, `${slowestMs} ms`)
})
