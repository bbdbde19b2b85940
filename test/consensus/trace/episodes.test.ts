import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isMessage, type Episode } from '../../../src/consensus/trace/event.ts'
import { RING_EVENTS } from '../../../src/consensus/trace/ring.ts'
import { ARCHIVED_EVENTS_MAX } from '../../../src/consensus/trace/tracer.ts'
import { brokerId } from '../../../src/base/ids.ts'
import type { Topic } from '../../../src/base/topic.ts'
import { TestCluster } from '../../support/cluster.ts'
import { arrowsOf, assertCausal, assertInOrder } from './support.ts'

function traceAt(cluster: TestCluster, at: number, topic: Topic, slot?: number) {
  return cluster.ports(at).topics.trace(topic, 0, slot) as AsyncGenerator<readonly Episode[], never>
}

/** What a watcher at broker `at` gets first. */
async function history(
  cluster: TestCluster,
  at: number,
  topic: Topic,
  slot?: number,
): Promise<readonly Episode[]> {
  const { value } = await cluster.finish(traceAt(cluster, at, topic, slot).next())
  for (const { events } of value) assertCausal(events)
  return value
}

function last(episodes: readonly Episode[], kind: Episode['kind']): Episode {
  const found = episodes.findLast((episode) => episode.kind === kind)
  assert.ok(found, `No ${kind} among: ${episodes.map((episode) => episode.kind).join()}`)
  return found
}

async function append(cluster: TestCluster, topic: Topic, count: number): Promise<void> {
  for (let at = 0; at < count; at++)
    await cluster.finish(cluster.append(cluster.leaderOf(topic), topic, 'secret'))
}

test('Shows the path of a record that was stored before the watch began', async (t) => {
  const cluster = await TestCluster.start(t)
  const topic = await cluster.topic()
  const leader = cluster.leaderOf(topic)
  for (let count = 0; count < 5; count++) {
    await append(cluster, topic, 1)
    await cluster.pass(100)
  }
  const episodes = await history(cluster, cluster.others(leader)[0]!, topic, 2)
  const paths = episodes.filter(({ kind }) => kind === 'slot')
  assert.deepEqual(
    paths.map(({ slot }) => slot),
    [2, 5],
  )
  for (const { events } of paths) {
    for (const follower of cluster.others(leader))
      assertInOrder(arrowsOf(events), [
        `${leader}>${follower} accept`,
        `${follower}>${leader} accepted`,
        `${leader}>${follower} learn`,
      ])
    assert.equal(arrowsOf(events).length, 6)
    assert.equal(events.filter(({ kind }) => kind === 'synced').length, 3)
  }
  assert.doesNotMatch(JSON.stringify(episodes), /secret/)
})

test('Shows an election with the last messages of the dead leader, and its catch-up when it is back', async (t) => {
  const cluster = await TestCluster.start(t)
  const topic = await cluster.topic()
  const dead = cluster.leaderOf(topic)
  await append(cluster, topic, 3)
  await cluster.pass(20)
  await cluster.kill(dead)
  const leader = await cluster.until(() => cluster.leaderOf(topic))
  const [voter] = cluster.others(leader)
  await cluster.pass(50)
  await append(cluster, topic, 4)
  await cluster.pass(4_000)
  await cluster.open(dead)
  await cluster.allReady()
  await cluster.pass(2_000)

  const episodes = await history(cluster, dead, topic)
  assert.deepEqual(
    episodes.map(({ kind }) => kind),
    ['election', 'election', 'catch-up', 'slot'],
  )
  const { events, ballot } = last(episodes, 'election')
  assert.equal(ballot, `1.2.${leader}`)
  const [there, back] = [`${leader}>${voter}`, `${voter}>${leader}`]
  assertInOrder(arrowsOf(events), [
    `${dead}>${leader} accept`,
    `${there} preVote`,
    `${back} preVoteGranted`,
    `${there} prepare`,
    `${back} promise`,
    `${there} acceptSync`,
    `${back} accepted`,
    `${there} accept`,
    `${back} accepted`,
  ])
  for (const end of events.filter(isMessage)) assert.equal(end.isInferred === true, end.broker === dead)
  const catchUp = last(episodes, 'catch-up')
  assert.equal(catchUp.replica, dead)
  assert.ok(
    catchUp.events.some((event) => event.kind === 'syncing' && event.broker === dead && event.lastSlot === 7),
  )
  assertInOrder(arrowsOf(catchUp.events), [`${leader}>${dead} acceptSync`, `${dead}>${leader} accepted`])
})

test('Shows a follower that gets the entries which it missed as a catch-up', async (t) => {
  const cluster = await TestCluster.start(t)
  const topic = await cluster.topic()
  const leader = cluster.leaderOf(topic)
  const away = cluster.others(leader)[0]!
  await cluster.kill(away)
  await append(cluster, topic, 5)
  await cluster.pass(4_000)
  await cluster.open(away)
  await cluster.allReady()
  await cluster.pass(2_000)
  const episodes = await history(cluster, leader, topic)
  assert.equal(episodes.filter(({ kind }) => kind === 'election').length, 1)
  const { replica, slot, events } = last(episodes, 'catch-up')
  assert.deepEqual([replica, slot], [away, 1])
  assert.equal(arrowsOf(events).at(-1), `${away}>${leader} accepted`)
})

test('Keeps quick elections apart, and keeps the last one when the ring and the archive are full', async (t) => {
  const cluster = await TestCluster.start(t)
  const topic = await cluster.topic()
  const transfer = async () => {
    const from = cluster.leaderOf(topic)
    const to = cluster.others(from)[0]!
    await cluster.finish(cluster.services(from).admin.moveLeader(topic, 0, brokerId(to)))
    await cluster.pass(200)
    return `${from}>${to} transferNow`
  }
  const starts = [await transfer(), await transfer()]
  const elections = (await history(cluster, 1, topic)).filter(({ kind }) => kind === 'election')
  assert.deepEqual(
    elections.slice(1).map(({ events }) => arrowsOf(events)[0]),
    starts,
  )

  for (const { node } of cluster.brokers) node.host.tracer!.archivedCount += ARCHIVED_EVENTS_MAX
  await transfer()
  await transfer()
  const start = await transfer()
  await append(cluster, topic, 1)
  for (const { node } of cluster.brokers)
    for (let count = 0; count < RING_EVENTS; count++) node.host.tracer!.ring.add([], 0)
  const episodes = await history(cluster, 1, topic, 1)
  assert.deepEqual(
    episodes.map(({ kind }) => kind),
    ['election', 'election'],
  )
  assert.equal(arrowsOf(last(episodes, 'election').events)[0], start)
})

test('Samples a watched partition, although other partitions have used up the budget of the brokers', async (t) => {
  const cluster = await TestCluster.start(t)
  const topic = await cluster.topic()
  await cluster.pass(4_000)
  for (const { node } of cluster.brokers) {
    t.mock.method(node.host.tracer!, 'hasBudget', () => false)
    t.mock.method(node.host.tracer!, 'spend', () => false)
  }
  await append(cluster, topic, 1)
  await cluster.pass(200)
  const watch = traceAt(cluster, 1, topic)
  const next = async () => (await cluster.finish(watch.next())).value.filter(({ kind }) => kind === 'slot')
  assert.deepEqual(await next(), [])
  await append(cluster, topic, 3)
  assert.deepEqual(
    [...(await next()), ...(await next())].map(({ slot }) => slot),
    [4],
  )
  await cluster.finish(cluster.services(1).directory.delete(topic.name, undefined))
  await cluster.refused(watch.next(), 'topic-not-found')
})

test('Keeps only a sample of a busy partition, and each sampled path is whole', async (t) => {
  const cluster = await TestCluster.start(t)
  const topic = await cluster.topic()
  await cluster.pass(4_000)
  await append(cluster, topic, 60)
  assert.ok((await history(cluster, 1, topic, 59)).every(({ slot }) => slot !== 59))
  const watch = traceAt(cluster, 1, topic)
  await cluster.finish(watch.next())
  await append(cluster, topic, 60)
  await cluster.finish(watch.next())
  const { slot, events } = last((await cluster.finish(watch.next())).value, 'slot')
  assert.ok(slot! > 60 && slot! < 120, `Slot ${slot}`)
  assert.equal(arrowsOf(events).filter((arrow) => arrow.endsWith('accepted')).length, 2)
  assert.ok(events.filter(isMessage).every((end) => end.isInferred !== true))
})
