import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { readBatchHeader, readBatchRecords } from '../../../../src/api/kafka/records/batch-reader.ts'
import { brokerId } from '../../../../src/base/ids.ts'
import type { Topic } from '../../../../src/base/topic.ts'
import { JOURNAL_TAG } from '../../../../src/replication/storage/keys.ts'
import { keyHash } from '../../../../src/services/log/port/key-hash.ts'
import { ERASURES_PER_CALLER_MAX } from '../../../../src/services/metadata/machine/commands/erasure-commands.ts'
import type { Operation } from '../../../../src/services/metadata/port/operation.ts'
import { GZIPPED, recordBatch } from '../../../api/kafka/support/record-batches.ts'
import { rowsWithTag } from '../../../replication/storage/samples.ts'
import { TestCluster, textRecord } from '../../../support/cluster.ts'
import { hasText } from '../../../support/files-with.ts'
import { BY_OPERATOR } from '../../../support/operator.ts'
import { test } from '../../../support/runner/tiers.ts'

const NEVER_MS = 1e9
const ADDRESS = '1 Main Street'

/** Brokers that purge only on request. The topic has a record of ada between two of bob. */
async function scene(t: TestContext, size = 3) {
  const cluster = await TestCluster.start(t, { size, tuning: { purgeDelayMs: NEVER_MS, sweepShareMin: 2 } })
  const topic = await cluster.topic()
  const store = (key: string, value: string, into: Topic = topic) => {
    const records = [{ ...textRecord(value), key: Buffer.from(key) }]
    const request = { topic: into, partition: 0, records, idempotency: undefined, expectedOffset: undefined }
    return cluster.finish(cluster.services(cluster.others()[0]!).log.append({ ...request, acks: 'all' }))
  }
  await store('bob', 'first')
  await store('ada', ADDRESS)
  await store('bob', 'last')
  const operations = () => cluster.ports(cluster.others()[0]!).operations
  const now = ({ id }: Operation) =>
    operations()
      .list()
      .find((each) => each.id === id)!
  return {
    cluster,
    topic,
    store,
    operations,
    erase: (...keys: string[]) =>
      cluster.finish(operations().erase('orders', keys, BY_OPERATOR), { withinMs: 20_000 }),
    done: (operation: Operation) =>
      cluster.until(
        () => (assert.equal(now(operation).state, 'done', now(operation).problem), now(operation)),
        { withinMs: 60_000 },
      ),
    waits: (operation: Operation, problem: RegExp) =>
      cluster.until(() => assert.match(now(operation).problem ?? '', problem), { withinMs: 60_000 }),
    /** The brokers whose journal has the text. */
    async holding(text: string): Promise<number[]> {
      const ids: number[] = []
      for (const id of cluster.ids) {
        const records = await rowsWithTag(cluster.disk(id).journal, JOURNAL_TAG.RECORD)
        if (records.some(({ value }) => hasText(Buffer.from(value), text))) ids.push(id)
      }
      return ids
    },
  }
}

test('an erasure spares later records of the key, and the metadata forgets its hash', async (t) => {
  const { cluster, topic, store, erase, done, holding } = await scene(t)
  const { metadata } = cluster.broker(1).control.group
  const hasHash = () =>
    [...metadata.allRows()].some(({ value }) =>
      Buffer.from(value!).includes(keyHash(metadata.clusterId, 'ada')),
    )
  assert.deepEqual(await holding(ADDRESS), [1, 2, 3])
  const operation = await erase('ada')
  assert.ok(hasHash())
  await store('ada', 'later')
  assert.deepEqual((await done(operation)).subject, { ...operation.subject, recordCount: 1 })
  assert.deepEqual([await holding(ADDRESS), hasHash()], [[], false])
  for (const id of cluster.ids)
    assert.deepEqual(await cluster.finish(cluster.read(id, topic)), ['first', 'last', 'later'])
})

test('an erasure finds a key that only compressed batches have, and keeps the other records compressed', async (t) => {
  const { cluster, topic, erase, done, holding } = await scene(t)
  const { log } = cluster.services(cluster.others()[0]!)
  const request = { partition: 0, idempotency: undefined, expectedOffset: undefined, acks: 'all' } as const
  const [secrets, kept] = [['by the producer', 'by the broker'], 'kept '.repeat(2_000)]
  const mixed = (value: string) => [
    { key: 'eve', value },
    { key: 'bob', value: kept },
  ]
  const sent = readBatchRecords(readBatchHeader(recordBatch(mixed(secrets[0]!), GZIPPED)))
  await cluster.finish(log.append({ ...request, topic, records: sent }))
  const records = mixed(secrets[1]!).map(({ key, value }) => ({ ...textRecord(value), key }))
  const config = { ...topic.config, compression: 'gzip' } as const
  await cluster.finish(log.append({ ...request, topic: { ...topic, config }, records }))
  const hasPlainText = async () =>
    (await rowsWithTag(cluster.disk(1).journal, JOURNAL_TAG.RECORD)).some(({ value }) =>
      Buffer.from(value).includes(kept),
    )
  assert.equal(await hasPlainText(), false)
  for (const secret of secrets) assert.deepEqual(await holding(secret), [1, 2, 3])
  await done(await erase('eve'))
  for (const secret of secrets) assert.deepEqual(await holding(secret), [])
  assert.deepEqual([await holding(kept), await hasPlainText()], [[1, 2, 3], false])
  for (const id of cluster.ids)
    assert.deepEqual(await cluster.finish(cluster.read(id, topic)), ['first', ADDRESS, 'last', kept, kept])
})

test('an erasure survives the death of the leader or the controller at any moment', async (t) => {
  for (const afterMs of [0, 1_300, 2_400])
    for (const role of ['leader', 'controller'])
      await t.test(`the ${role} after ${afterMs} ms`, async (t) => {
        const { cluster, topic, erase, done, holding } = await scene(t)
        const operation = await erase('ada')
        await cluster.pass(afterMs)
        const controller = cluster.brokers.find(({ control }) => control.group.isController)!.id
        const victim = role === 'leader' ? cluster.leaderOf(topic) : controller
        await cluster.kill(victim)
        await cluster.pass(4_000)
        await cluster.open(victim)
        await cluster.allReady()
        await done(operation)
        assert.deepEqual(await holding(ADDRESS), [])
        assert.deepEqual(await cluster.finish(cluster.read(victim, topic)), ['first', 'last'])
      })
})

test('an erasure waits for a broker that once had the replica, and a move does not wait for the erasure @long', async (t) => {
  const { cluster, topic, operations, erase, done, waits, holding } = await scene(t, 5)
  const { replicas } = topic.partitions[0]!
  const former = replicas.at(-1)!
  const spare = cluster.ids.map(brokerId).filter((id) => !replicas.includes(id))
  const move = (target: typeof replicas) =>
    cluster.finish(operations().moveReplicas(topic, 0, target, BY_OPERATOR))
  await done(await move([...replicas.slice(0, 2), spare[0]!]))
  await cluster.kill(former)
  await cluster.pass(3_000)
  const operation = await erase('ada')
  await done(await move([replicas[0]!, ...spare]))
  await waits(
    operation,
    new RegExp(`Broker ${former} does not respond.*synod broker remove ${former} --force`),
  )
  assert.ok((await holding(ADDRESS)).includes(former))
  await cluster.open(former)
  await cluster.allReady()
  await done(operation)
  assert.deepEqual(await holding(ADDRESS), [])
})

test('erasures are limited, and end when the lost broker is removed or gets a new disk @long', async (t) => {
  const { cluster, operations, erase, done, waits, holding } = await scene(t)
  await cluster.kill(3)
  await cluster.pass(3_000)
  const started: Operation[] = []
  while (started.length < ERASURES_PER_CALLER_MAX) started.push(await erase('ada'))
  await assert.rejects(erase('ada'), { code: 'overloaded' })
  await waits(started[0]!, /Broker 3/)
  cluster.wipe(3)
  await cluster.open(3)
  for (const operation of started) assert.equal((await done(operation)).problem, undefined)
  assert.deepEqual(await holding(ADDRESS), [])

  await cluster.until(
    () =>
      assert.ok(
        operations()
          .list()
          .every(({ state }) => state === 'done'),
      ),
    { withinMs: 60_000 },
  )
  await cluster.kill(3)
  await cluster.pass(3_000)
  const last = await erase('bob')
  await waits(last, /Broker 3/)
  await done(await cluster.finish(operations().remove(brokerId(3), true, BY_OPERATOR)))
  assert.match((await done(last)).problem ?? '', /could not reach the data folders of removed brokers \(3\)/)
})

test('without keys, an erasure covers trimmed records, and a topic that was deleted while a broker was down @long', async (t) => {
  const { cluster, topic, erase, done, waits, holding } = await scene(t)
  await cluster.finish(cluster.ports(1).topics.trim(topic, 0, 1))
  await done(await erase())
  assert.deepEqual([await holding('first'), await holding(ADDRESS)], [[], [1, 2, 3]])

  await cluster.kill(3)
  await cluster.pass(3_000)
  const running = await erase('bob')
  await cluster.finish(cluster.ports(1).topics.delete('orders', undefined, BY_OPERATOR))
  await assert.rejects(erase('ada'), { code: 'topic-not-found' })
  const operation = await erase()
  await waits(operation, /Broker 3/)
  await cluster.open(3)
  await done(operation)
  assert.deepEqual(await holding(ADDRESS), [])
  await done(running)
})

test('an erasure says why its rounds fail, and ends when they no longer do @long', async (t) => {
  const { cluster, topic, erase, waits, done } = await scene(t)
  const change = { config: { minInSync: 3 }, partitions: undefined }
  await cluster.finish(cluster.ports(1).topics.alter(topic.name, change, undefined, BY_OPERATOR))
  const follower = cluster.ids.findLast((id) => id !== cluster.leaderOf(topic))!
  await cluster.stop(follower)
  const operation = await erase('ada')
  await waits(operation, /Partition 0 of 'orders' cannot be rewritten\. Fewer replicas are in sync/)
  await cluster.open(follower)
  await done(operation)
})

test('a broker that restarts during the purge does not make the others purge again @long', async (t) => {
  const { cluster, erase, done, waits, holding } = await scene(t)
  const [steady, restarted] = cluster.brokers.filter(({ control }) => !control.group.isController)
  const purges = t.mock.method(steady!.store, 'purge').mock
  const hanging = t.mock.method(restarted!.store, 'purge', () => new Promise(() => {})).mock
  const operation = await erase('ada')
  await cluster.until(() => assert.ok(hanging.callCount() > 0), { withinMs: 60_000 })
  await cluster.pass(3_000)
  const count = purges.callCount()
  await cluster.kill(restarted!.id)
  await waits(operation, /does not respond/)
  await cluster.open(restarted!.id)
  await done(operation)
  assert.deepEqual([purges.callCount(), await holding(ADDRESS)], [count, []])
})
