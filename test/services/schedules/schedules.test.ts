import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { SynodError } from '../../../src/base/errors.ts'
import { CONTROLLER_GROUP } from '../../../src/base/ids.ts'
import { SCHEDULES_TOPIC, type Topic } from '../../../src/base/topic.ts'
import { PartitionLog } from '../../../src/services/log/partition-log.ts'
import type { AppendRequest } from '../../../src/services/log/port/log.ts'
import { encodeScheduled } from '../../../src/services/schedules/port/scheduled-record.ts'
import { SCHEDULE_LIMITS, type ScheduleTiming } from '../../../src/services/schedules/port/schedules.ts'
import { ShardLog } from '../../../src/services/schedules/shard-log.ts'
import { continueAlone } from '../../broker/recovery/continue-alone.ts'
import { TestCluster, textRecord } from '../../support/cluster.ts'
import { upTo } from '../../support/lists.ts'
import { CLUSTER_OWNER, BY_OPERATOR } from '../../support/operator.ts'
import { test } from '../../support/runner/tiers.ts'

const HOLDER = { group: 'test', caller: '', isAdmin: false }
const MINUTE_MS = 60_000

async function scene(t: TestContext) {
  const cluster = await TestCluster.start(t)
  const topic = await cluster.topic()
  const any = () => cluster.brokers[0]!
  const ports = () => cluster.ports(any().node.self.broker)
  const put = (name: string, timing: ScheduleTiming, { to = topic, holder = HOLDER, value = name } = {}) => {
    const record = encodeScheduled({ ...textRecord(value), form: 'text', partition: undefined })
    const request = { name, ...timing, record, owner: CLUSTER_OWNER, requestId: '', fingerprint: '' }
    return cluster.finish(ports().schedules.put(to, request, holder))
  }
  return {
    cluster,
    topic,
    put,
    ports,
    node: () => any().node,
    list: (of = topic) => cluster.finish(ports().schedules.list(of, { from: [0, 0], limit: 10 }, HOLDER)),
    async values(of: Topic = topic): Promise<string[]> {
      const bounds = { fromOffset: 0, recordsMax: 100, bytesMax: 1e6, waitMs: 0, signal: undefined }
      const reading = ports().log.read({
        topic: of,
        partition: 0,
        ...bounds,
        freshness: { consistency: 'leader' },
      })
      const { batches } = await cluster.finish(reading)
      return batches.flatMap(({ records }) => records.map(({ value }) => Buffer.from(value).toString()))
    },
  }
}

test('after an outage, each record is appended once, and a recurring one makes up for one turn', async (t) => {
  const { cluster, put, values, list, node } = await scene(t)
  await put('each minute', { delayMs: 5_000, recurrence: { cron: '* * * * *', timeZone: 'UTC' } })
  await put('once', { delayMs: 10_000 })
  for (const id of cluster.ids) await cluster.kill(id)
  await cluster.pass(3 * MINUTE_MS + 10_000)
  await Promise.all(cluster.ids.map((id) => cluster.open(id)))
  await cluster.allReady()
  await cluster.pass(3_000)
  assert.deepEqual(await values(), ['each minute', 'once'])
  const { dueMs } = (await list()).items[0]!
  await cluster.pass(dueMs - node().wallMs() + 1_000)
  assert.deepEqual(await values(), ['each minute', 'once', 'each minute'])
})

test('a schedule fires even if its append arrives after the leader has stopped waiting for it @long', async (t) => {
  const { cluster, put, values } = await scene(t)
  await put('far', { delayMs: 60 * MINUTE_MS })
  const unknown = () => Promise.reject(new SynodError('outcome-unknown', 'The leader has changed.'))
  const { mock } = t.mock.method(ShardLog.prototype, 'write', unknown)
  await assert.rejects(put('late', { delayMs: 0 }))
  mock.restore()
  await cluster.pass(1_000)
  const write = mock.calls[0]!
  await cluster.finish((write.this as ShardLog).write(write.arguments[0]!))
  await cluster.pass(3_000)
  assert.deepEqual(await values(), ['late'])
})

test('a put of a recurring schedule keeps a turn that is due or was moved @long', async (t) => {
  const { cluster, topic, put, values, ports } = await scene(t)
  const recurrence = { cron: '0 9 * * *', timeZone: 'UTC' }
  const move = (delayMs: number) =>
    cluster.finish(ports().schedules.move(topic, { name: 'daily', keys: undefined, delayMs }, HOLDER))
  const { dueMs: turnMs } = await put('daily', { recurrence })
  const { dueMs: movedMs } = await move(MINUTE_MS)
  assert.equal((await put('daily', { recurrence })).dueMs, movedMs)
  assert.equal((await put('daily', { recurrence: { ...recurrence, timeZone: 'Etc/UTC' } })).dueMs, turnMs)

  const { append } = PartitionLog.prototype
  const full = t.mock.method(
    PartitionLog.prototype,
    'append',
    function (this: PartitionLog, request: AppendRequest) {
      if (request.topic.name !== topic.name) return append.call(this, request)
      return Promise.reject(new SynodError('topic-full', 'It is full.'))
    },
  )
  await move(0)
  await cluster.pass(1_000)
  await put('daily', { recurrence })
  await put(
    'daily',
    { recurrence: { ...recurrence, cron: '0 10 * * *' }, delayMs: MINUTE_MS },
    { value: 'new' },
  )
  full.mock.restore()
  await cluster.pass(3_000)
  assert.deepEqual(await values(), ['new'])
})

test('a new leader aborts the firing that its predecessor left open, long before its timeout @long', async (t) => {
  const { cluster, put, values, node } = await scene(t)
  await put('a', { delayMs: 1_000 })
  const write = t.mock.method(ShardLog.prototype, 'write', () => new Promise(() => {}))
  await cluster.until(() => assert.equal(write.mock.callCount(), 1))
  write.mock.restore()
  const shards = node().metadata.topic(SCHEDULES_TOPIC)!
  const { partition } = shards.partitions.find(({ group }) => node().registry.partition(group)!.logEnd! > 0)!
  await cluster.kill(cluster.leaderOf(shards, partition))
  await cluster.pass(2_500)
  assert.deepEqual(await values(), ['a'])
})

test('a caller that keeps changing its due schedule aborts no firing @long', async (t) => {
  const { cluster, topic, put, ports, values } = await scene(t)
  for (const at of upTo(20)) await put(`s${at}`, { delayMs: 2_000 })
  const writes = t.mock.method(ShardLog.prototype, 'write')
  const record = encodeScheduled({ ...textRecord('noise'), form: 'text', partition: undefined })
  const noise = { name: 'noise', atMs: 0, record, owner: CLUSTER_OWNER, requestId: '', fingerprint: '' }
  let isOver = false
  const nagging = upTo(4).map(async () => {
    while (!isOver) await ports().schedules.put(topic, noise, HOLDER)
  })
  const endedNames = () =>
    writes.mock.calls.flatMap(({ arguments: [all] }) => all).filter(({ state }) => state === 'appended')
  await cluster.until(() => assert.ok(endedNames().some(({ name }) => name === 's19')))
  isOver = true
  await cluster.finish(Promise.all(nagging))
  await cluster.pass(500)
  // An aborted firing would have left a gap.
  const { logEnd } = cluster.brokers[0]!.node.registry.partition(topic.partitions[0]!.group)!
  assert.equal(logEnd, endedNames().length)
  assert.notDeepEqual(await values(), [])
})

test('a change wins against a firing that is stuck @long', async (t) => {
  const { cluster, topic, put, ports, values } = await scene(t)
  await put('a', { delayMs: 1_000 })
  const { append } = PartitionLog.prototype
  let proceed: (() => void) | undefined
  t.mock.method(
    PartitionLog.prototype,
    'append',
    async function (this: PartitionLog, ...all: Parameters<typeof append>) {
      if (all[0].topic.name === topic.name) await new Promise<void>((resolve) => (proceed = resolve))
      return append.apply(this, all)
    },
  )
  await cluster.until(() => assert.ok(proceed))
  const cancelling = ports().schedules.cancel(topic, { name: 'a', keys: undefined }, HOLDER)
  assert.equal((await cluster.finish(cancelling)).outcome, 'cancelled')
  proceed!()
  await cluster.pass(2_000)
  assert.deepEqual(await values(), [])
})

test('a topic without a majority delays no other, and its broker reports it @long', async (t) => {
  const { cluster, put, values, list, ports } = await scene(t)
  const spec = {
    partitions: 1,
    replicationFactor: undefined,
    config: {},
    replicas: [[cluster.broker(3).node.self.broker]],
  }
  const { topic: lonely } = await cluster.finish(ports().topics.create('lonely', spec, BY_OPERATOR))
  const others: Topic[] = []
  // Some of them share its shard.
  for (const at of upTo(6)) others.push(await cluster.topic(`other${at}`))
  await put('a', { delayMs: 3_000 }, { to: lonely })
  for (const to of others) await put('b', { delayMs: 4_000 }, { to })
  await cluster.kill(3)
  await cluster.pass(4_500)
  for (const other of others) assert.deepEqual(await values(other), ['b'])
  const conditions = () => cluster.brokers.flatMap(({ node }) => node.conditions.current())
  await cluster.until(
    () => assert.ok(conditions().some(({ message }) => message.includes("of topic 'lonely'"))),
    { withinMs: MINUTE_MS },
  )
  assert.match((await list(lonely)).problem!, /^no-(leader|quorum): /)
  await cluster.open(3)
  await cluster.until(() => assert.ok(conditions().every(({ name }) => name !== 'schedules-waiting')), {
    withinMs: MINUTE_MS,
  })
  assert.deepEqual(await values(lonely), ['a'])
})

test('while most clocks have jumped, nothing fires by their new setting, and no delay is accepted', async (t) => {
  const { cluster, put, values, list } = await scene(t)
  await put('a', { delayMs: MINUTE_MS })
  for (const id of cluster.others(1)) cluster.wallOffsetMs.set(id, 60 * MINUTE_MS)
  await cluster.pass(2_000)
  assert.deepEqual(await values(), [])
  assert.match((await list()).problem!, /^clocks-disagree: /)
  await assert.rejects(put('b', { delayMs: 0 }), { code: 'clocks-disagree' })
  cluster.wallOffsetMs.clear()
  await cluster.pass(1_000)
  await put('b', { delayMs: 0 })
  await cluster.pass(1_000)
  assert.deepEqual(await values(), ['b'])
})

test('a caller that has used up its room leaves some for the next, and gets it back @long', async (t) => {
  const { quotaBytes } = SCHEDULE_LIMITS
  t.after(() => Object.assign(SCHEDULE_LIMITS, { quotaBytes }))
  SCHEDULE_LIMITS.quotaBytes = 100_000
  const { cluster, topic, put, ports } = await scene(t)
  const [later, large] = [{ delayMs: MINUTE_MS }, { value: 'x'.repeat(30_000) }]
  for (const name of ['a', 'b']) await put(name, later, large)
  await assert.rejects(put('c', later, large), { code: 'too-many-schedules' })
  await put('small', later, { holder: { ...HOLDER, group: 'other' } })
  await cluster.finish(ports().schedules.cancel(topic, { name: 'a', keys: undefined }, HOLDER))
  await put('c', later, large)
})

test('a new topic does not get the schedules of one that a recovery of the metadata has lost @long', async (t) => {
  const { cluster, put, list } = await scene(t)
  await put('kept', { delayMs: 20_000 })
  await cluster.pass(500)
  const survivor = cluster.broker(3).control.group.isController ? 2 : 3
  cluster.network.loses = (_from, to, group) => to === survivor && group === CONTROLLER_GROUP
  const spec = { partitions: 1, replicationFactor: undefined, config: {} }
  const { topic: lost } = await cluster.finish(cluster.services(1).directory.create('lost', spec))
  await put('stray', { delayMs: 20_000 }, { to: lost })
  await continueAlone(cluster, survivor)
  assert.equal(cluster.services(survivor).directory.known('lost'), undefined)
  const other = await cluster.topic('other')
  assert.deepEqual([(await list()).total, (await list(other)).total], [1, 0])
})
