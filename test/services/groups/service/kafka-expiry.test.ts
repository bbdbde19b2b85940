import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { createMetrics } from '../../../../src/base/observability/metrics.ts'
import { SCHEMA } from '../../../../src/broker/config/schema.ts'
import { describeGroupMetrics } from '../../../../src/services/groups/metrics.ts'
import {
  isKafkaRejection,
  type KafkaClaim,
  type KafkaRejection,
} from '../../../../src/services/groups/port/kafka.ts'
import { GROUP_LIMITS } from '../../../../src/services/groups/port/settings.ts'
import { kafkaIdempotency } from '../../../../src/services/log/port/record.ts'
import { TestCluster } from '../../../support/cluster.ts'
import { CLUSTER_OWNER } from '../../../support/operator.ts'
import { test } from '../../../support/runner/tiers.ts'
import { HOLDER } from '../../transactions/scene.ts'
import { ALL_GROUPS, PLAIN_SPEC } from './scene.ts'

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS
const KAFKA = SCHEMA.shape.kafka.parse({ port: 0 })
const CLIENT = { clientId: 'c', clientHost: 'h', rebalanceMs: 60_000 }

const NO_MEMBER = { member: '', generation: -1 }

const times = <Item>(count: number, make: (index: number) => Item) =>
  Array.from({ length: count }, (_, index) => make(index))

function accepted<Result extends object>(result: Result | KafkaRejection): Result {
  assert.ok(!isKafkaRejection(result), JSON.stringify(result))
  return result
}

/** One broker with Kafka's default expiries, and the topic 'orders'. */
async function expiryScene(t: TestContext, groupShards = 1) {
  const cluster = await TestCluster.start(t, { size: 1, config: { groupShards, kafka: KAFKA } })
  const topic = await cluster.topic()
  const { kafkaGroups, kafkaConsumers } = cluster.ports(1)
  const wait = { signal: new AbortController().signal, pay() {} }
  const commit = async (name: string, offset = 1, claim: KafkaClaim & { creator?: number } = NO_MEMBER) => {
    const topics = [{ topic, offsets: [{ partition: 0, offset }] }]
    accepted(await kafkaGroups.commit({ name }, { ...claim, mayCreate: true, topics }))
  }
  await cluster.finish(kafkaGroups.locate('any'))
  return {
    cluster,
    topic,
    commit,
    async join(name: string) {
      const consumer = { protocolType: 'consumer', protocols: [['range', '']], topicIds: [topic.id] } as const
      const member = {
        ...CLIENT,
        ...consumer,
        member: 'm',
        sessionMs: 1_800_000,
        isNew: true,
        mayCreate: true,
      }
      const claim = {
        member: 'm',
        generation: accepted(await kafkaGroups.join({ name }, member, wait)).generation,
      }
      accepted(await kafkaGroups.sync({ name }, { ...claim, assignments: [['m', '']] }, wait))
      await commit(name, 1, claim)
    },
    leave: (name: string) => kafkaGroups.leave({ name }, [{ member: 'm' }]),
    /** A member of KIP-848 joins, and leaves without a commit. */
    async visit(name: string) {
      const profile = { ...CLIENT, topicNames: [topic.name] }
      const beat = {
        protocol: 'consumer',
        member: 'm',
        epoch: 0,
        profile,
        owned: [],
        mayCreate: true,
      } as const
      accepted(await kafkaConsumers.heartbeat({ name }, beat, [topic]))
      accepted(await kafkaConsumers.leave({ name }, { member: 'm' }, false))
    },
    /** The names of all groups with offsets, read without a call. */
    names: () =>
      cluster
        .services(1)
        .coordinators.all()
        .flatMap(({ leadership }) => leadership.machine.groups().map(({ name }) => name))
        .sort(),
    /** The broker is paused for this long, so sessions do not age. It then runs all checks that are due. */
    async skip(ms: number) {
      cluster.clock.standStill(ms)
      await cluster.pass(50)
    },
    async scrape() {
      const metrics = createMetrics({ withProcess: false })
      describeGroupMetrics(metrics, () => cluster.services(1).coordinators.all())
      return cluster.finish(metrics.render())
    },
  }
}

test('offsets expire a week after their last use, unless a member, another worker or an operator has the group @long', async (t) => {
  const { cluster, topic, commit, join, leave, names, skip, scrape } = await expiryScene(t)
  const { groups, kafkaGroups } = cluster.ports(1)
  await cluster.finish(cluster.append(1, topic, ['a', 'b']))
  await cluster.finish(groups.create({ topic, name: 'native' }, PLAIN_SPEC))
  await cluster.finish(Promise.all(['idle', 'nightly', 'moved', 'paused'].map((name) => commit(name))))
  await cluster.finish(Promise.all(['member', 'left'].map(join)))
  const fetch = { mode: 'ordered', limit: 1, bytesMax: 1_000, waitMs: 0, signal: undefined } as const
  await cluster.finish(groups.fetch({ topic, name: 'moved' }, fetch))
  await cluster.finish(groups.alter({ topic, name: 'paused' }, { paused: true }, undefined))
  const kept = ['member', 'moved', 'native', 'paused']

  await skip(7 * DAY_MS - HOUR_MS)
  await cluster.finish(Promise.all([commit('nightly'), leave('left')]))
  // A request that only reads a group does not delay its expiry, and writes nothing.
  const { leadership } = cluster.services(1).coordinators.all()[0]!
  const slotBefore = leadership.appliedSlot
  const idle = { topic, name: 'idle' }
  await scrape()
  await cluster.finish(
    Promise.all([
      groups.describe(idle),
      groups.list(ALL_GROUPS),
      kafkaGroups.describe(idle),
      kafkaGroups.offsets(idle, undefined),
    ]),
  )
  assert.equal(leadership.appliedSlot, slotBefore)
  assert.ok(names().includes('idle'))
  await skip(2 * HOUR_MS)
  assert.deepEqual(names(), [...kept, 'left', 'nightly'].sort())
  await skip(7 * DAY_MS)
  assert.deepEqual(names(), kept)
})

test('a clock that is wrong at the start of a broker expires no offsets at once @long', async (t) => {
  const { cluster, commit, names } = await expiryScene(t)
  await cluster.finish(commit('idle'))
  await cluster.stop(1)
  cluster.wallOffsetMs.set(1, 400 * DAY_MS)
  await cluster.open(1)
  await cluster.until(() => assert.deepEqual(names(), ['idle']))
  await cluster.pass(3_000)
  assert.deepEqual(names(), ['idle'])
})

test('a crowded shard drops its longest idle short-lived groups, and keeps one that has been in use for long, and that of another caller @long', async (t) => {
  const { cluster, commit, names, skip } = await expiryScene(t)
  await cluster.finish(commit('nightly'))
  await skip(DAY_MS)
  await cluster.finish(commit('nightly'))
  await skip(HOUR_MS)
  await cluster.finish(commit('bystander', 1, { ...NO_MEMBER, creator: 7 }))
  await cluster.finish(commit('oldest'))
  await cluster.finish(Promise.all(times(GROUP_LIMITS.groupsPerTopic - 3, (index) => commit(`run-${index}`))))
  await cluster.pass(1_500)
  await cluster.refused(commit('new'), 'too-many-groups')
  await skip(10_000)
  await cluster.finish(commit('new'))
  assert.deepEqual(
    names().filter((name) => !name.startsWith('run-')),
    ['bystander', 'new', 'nightly'],
  )
  assert.equal(names().length, 0.9 * GROUP_LIMITS.groupsPerTopic + 1)
})

test('abandoned groups neither hide others from the metrics, nor count against the groups of other workers @long', async (t) => {
  const { cluster, topic, commit, scrape, skip } = await expiryScene(t, 2)
  await cluster.finish(cluster.append(1, topic, ['a', 'b', 'c']))
  await cluster.finish(commit('stalled', 1))
  await skip(2 * HOUR_MS)
  await cluster.finish(commit('stalled', 2))
  await skip(HOUR_MS)
  await cluster.finish(Promise.all(times(1_100, (index) => commit(`run-${index}`, 0))))
  await skip(2_000)
  await cluster.finish(commit('working', 3))
  await cluster.finish(cluster.ports(1).groups.create({ topic, name: 'native' }, PLAIN_SPEC))
  const reported = Array.from(
    (await scrape()).matchAll(/^synod_group_lag_records{.*group="(.+)"}/gm),
    ([, name]) => name!,
  )
  assert.equal(reported.length, 1_000)
  assert.deepEqual(reported.filter((name) => !name.startsWith('run-')).sort(), [
    'native',
    'stalled',
    'working',
  ])
})

test('after a year of short-lived groups, producers and transactional ids, every call works, and nothing has piled up @long', async (t) => {
  const { cluster, topic, commit, join, leave, visit, names, skip, scrape } = await expiryScene(t)
  const { transactions, kafkaGroups } = cluster.ports(1)
  const { group } = topic.partitions[0]!
  const RUNS = 5
  async function transact(id: string): Promise<void> {
    const caller = { id, owner: CLUSTER_OWNER, holder: HOLDER }
    const request = { timeoutMs: HOUR_MS, expiryMs: KAFKA.transactionalIdExpiryMs, previous: undefined }
    const producer = { ...caller, ...(await transactions.init({ ...caller, ...request })) }
    const transaction = await transactions.enlist(producer, [group])
    await cluster.append(1, topic, id, {
      transaction,
      idempotency: kafkaIdempotency(producer.producerId, 0, 0),
    })
    await transactions.end(producer, { isCommit: true, serial: undefined })
  }
  const run = (id: string) =>
    Promise.all([
      commit(`manual-${id}`),
      join(`classic-${id}`).then(() => leave(`classic-${id}`)),
      visit(`visitor-${id}`),
      transact(id),
      cluster.append(1, topic, id, { idempotency: kafkaIdempotency(transactions.newProducerId(), 0, 0) }),
    ])
  await cluster.finish(join('billing'))
  // The year has more groups than a topic may have. What a step leaves behind expires during the second step after it.
  for (let day = 0; day < 365; day += 5) {
    await cluster.finish(
      Promise.all([commit('nightly', day), ...times(RUNS, (index) => run(`${day}-${index}`))]),
    )
    await skip(5 * DAY_MS)
    assert.ok(names().length <= 3 * RUNS + 2, `Day ${day}: ${names().join()}`)
    assert.equal(cluster.broker(1).partition(group)!.kafkaProducers().length, 0)
  }
  async function countIds(count = 0): Promise<number> {
    for await (const ids of transactions.list(() => true, HOLDER)) count += ids.length
    return count
  }
  assert.equal(await cluster.finish(countIds()), RUNS)
  const { topics } = accepted(await cluster.finish(kafkaGroups.offsets({ name: 'nightly' }, undefined)))
  assert.equal(topics[0]!.offsets[0]!.offset, 360)
  assert.match(await scrape(), /group="billing"/)
  assert.equal((await cluster.finish(cluster.read(1, topic))).length, 73 * RUNS * 2)
})
