import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  LeaderBalancer,
  type BalanceOptions,
} from '../../../../src/services/metadata/placement/leader-balancer.ts'
import { SETTLED_AFTER_MS, type Move } from '../../../../src/services/metadata/placement/leader-moves.ts'
import { SynodError } from '../../../../src/base/errors.ts'
import { TaskRunner } from '../../../../src/base/time/background-task.ts'
import { brokerId, groupId, type BrokerId, type GroupId } from '../../../../src/base/ids.ts'
import { turns, VirtualClock } from '../../../support/virtual-clock.ts'
import { TestCluster } from '../../../support/cluster.ts'
import type { Topic } from '../../../../src/base/topic.ts'

const ON = { config: { leaderBalance: 'on' } } as const

/** Keeps a broker down long enough to lose its leaderships. */
async function restart(cluster: TestCluster, id: number): Promise<void> {
  await cluster.kill(id)
  await cluster.pass(3_000)
  await cluster.open(id)
  await cluster.allReady()
}

function preferredCount(cluster: TestCluster, topic: Topic): number {
  return topic.partitions.filter(
    ({ partition, replicas }) => cluster.leaderOf(topic, partition) === replicas[0],
  ).length
}

test('a broker that returned leads its partitions again after a minute, and no request fails', async (t) => {
  const cluster = await TestCluster.start(t, ON)
  const topic = await cluster.topic('orders', {}, 12)
  await cluster.kill(3)
  await cluster.until(() => assert.ok(preferredCount(cluster, topic) < 12))
  await cluster.pass(3_000)
  await cluster.open(3)
  await cluster.allReady()
  await cluster.pass(45_000)
  const own = topic.partitions.filter(({ replicas }) => replicas[0] === 3)
  for (const { partition } of own) assert.notEqual(cluster.leaderOf(topic, partition), 3)
  const partition = own[0]!.partition
  await cluster.until(() => assert.equal(preferredCount(cluster, topic), 12), { withinMs: 40_000 })
  const receipt = await cluster.finish(cluster.append(1, topic, 'after', { partition }))
  assert.equal(Number(receipt.leader), 3)
})

test('another controller goes on where one died', async (t) => {
  const cluster = await TestCluster.start(t, { ...ON, size: 5 })
  const topic = await cluster.topic('orders', {}, 10)
  const controller = cluster.ports(1).cluster.controller()!
  const away = cluster.others(controller)[0]!
  await restart(cluster, away)
  await cluster.kill(controller)
  await cluster.until(
    () => {
      for (const { partition, replicas } of topic.partitions)
        if (replicas[0] === away) assert.equal(cluster.leaderOf(topic, partition), away)
    },
    { withinMs: 100_000 },
  )
})

test('where the balance is off leaders stay where they are', async (t) => {
  const cluster = await TestCluster.start(t)
  await cluster.topic('orders', {}, 6)
  await restart(cluster, 3)
  await cluster.pass(90_000)
  assert.equal(cluster.broker(3).node.registry.leaderCount, 0)
})

/** One broker leads partitions that prefer another. The test controls the reports and the transfers. */
async function balance(
  seconds: number,
  shareCount: number,
  {
    transferable,
    move,
  }: { readonly transferable: () => readonly GroupId[]; readonly move: (move: Move) => Promise<void> },
  clock = new VirtualClock(),
): Promise<void> {
  const [giver, taker] = [brokerId(1), brokerId(2)]
  const fatal: unknown[] = []
  const reportOf = (broker: BrokerId) => {
    const left = transferable()
    const isGiver = broker === giver
    return {
      upMs: SETTLED_AFTER_MS + 1,
      isUnfit: false,
      ledCount: isGiver ? left.length : shareCount - left.length,
      transferable: isGiver ? left.slice(0, 20).map((group) => ({ group, to: taker })) : [],
    }
  }
  const metadata = {
    brokers: () => [{ id: giver }, { id: taker }],
  } as unknown as BalanceOptions['metadata']
  const rounds = new LeaderBalancer({
    metadata,
    periodMs: 10_000,
    gathering: {
      decide: () => false,
      shares: () => new Map([[taker, shareCount]]),
      plannedLeader: () => undefined,
    },
    metadataGroup: { isController: true },
    peers: { isVoting: () => true },
    leaderships: { of: async (brokers) => new Map(brokers.map((broker) => [broker, reportOf(broker)])) },
    admin: { moveLeaderFrom: (from, group, to) => move({ from, group, to }) },
    clock,
    logger: { info: () => {} },
    tasks: new TaskRunner(clock, { set() {} }, { error: ({ error }) => void fatal.push(error) }),
  })
  rounds.start()
  for (let second = 0; second < seconds; second++) {
    clock.advance(1_000)
    await turns(2)
  }
  rounds.stop()
  assert.deepEqual(fatal, [])
}

test('failed transfers to a broker are retried with a growing backoff', async () => {
  const clock = new VirtualClock()
  const orderedAt: number[] = []
  const move = () => {
    orderedAt.push(Math.round(clock.nowMs() / 60_000))
    return Promise.reject(new SynodError('no-leader', 'Broker 1 does not answer.'))
  }
  await balance(50 * 60, 1, { transferable: () => [groupId(7)], move }, clock)
  assert.deepEqual(orderedAt, [0, 1, 3, 7, 15, 25, 35, 45])
})

test('one failing transfer does not block the others', async () => {
  const left = new Set(Array.from({ length: 100 }, (_, at) => groupId(at + 1)))
  // The request is accepted but has no effect.
  const move = ({ group }: { readonly group: GroupId }) =>
    Promise.resolve(void (group !== 3 && left.delete(group)))
  await balance(60, 100, { transferable: () => [...left], move })
  assert.deepEqual([...left], [3])
})

test('a broker whose disk answers slowly gets nothing back while it is written to', async (t) => {
  const cluster = await TestCluster.start(t, ON)
  const topic = await cluster.topic('orders', {}, 3)
  const { partition } = topic.partitions.find(({ replicas }) => replicas[0] === 3)!
  await restart(cluster, 3)
  const { journal } = cluster.disk(3)
  const write = journal.batch.bind(journal)
  const slow = t.mock.method(journal, 'batch', async (...asked: Parameters<typeof write>) => {
    await new Promise<void>((resolve) => void cluster.clock.later(resolve, 800))
    return write(...asked)
  })
  await cluster.pass(45_000)
  let isOver = false
  const produce = async (): Promise<void> => {
    while (!isOver) {
      await cluster.append(1, topic, 'v', { partition })
      await new Promise<void>((resolve) => void cluster.clock.later(resolve, 95))
    }
  }
  const producing = produce()
  await cluster.pass(40_000)
  assert.notEqual(cluster.leaderOf(topic, partition), 3)
  slow.mock.restore()
  await cluster.until(() => assert.equal(cluster.leaderOf(topic, partition), 3), { withinMs: 75_000 })
  isOver = true
  await cluster.finish(producing)
})

test('a broker whose disk has room only now and then gets nothing back', async (t) => {
  const cluster = await TestCluster.start(t, ON)
  const topic = await cluster.topic('orders', {}, 6)
  await cluster.pass(65_000)
  for (let time = 0; time < 4; time++) {
    cluster.broker(3).space = { freeBytes: 10, full: true }
    await cluster.pass(15_000)
    cluster.broker(3).space = { freeBytes: 2 ** 40, full: false }
    await cluster.pass(15_000)
    assert.equal(cluster.broker(3).node.registry.led().length, 0)
  }
  await cluster.until(() => assert.equal(preferredCount(cluster, topic), 6), { withinMs: 70_000 })
})
