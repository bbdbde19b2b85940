import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import type { GroupRef, Settlement } from '../../../../src/services/groups/port/groups.ts'
import { TestCluster, textRecord } from '../../../support/cluster.ts'
import { CLUSTER_OWNER, BY_OPERATOR } from '../../../support/operator.ts'
import { Random } from '../../../support/random.ts'
import { contentOf, copyRecords, RESTORING, segment } from './copying.ts'
import { test } from '../../../support/runner/tiers.ts'

const id = (offset: number) => ({ partition: 0, offset })

/** A source with a record for each key, and a topic that has a copy of these records. */
async function withRecords(t: TestContext, keys: readonly string[]) {
  const cluster = await TestCluster.start(t, { config: { groupShards: 1 } })
  const [source, target] = [await cluster.topic('source'), await cluster.topic('restored', RESTORING)]
  const ports = cluster.ports(1)
  const records = keys.map((key) => ({ ...textRecord('job'), key }))
  await cluster.finish(
    ports.log.append({
      topic: source,
      partition: 0,
      records,
      idempotency: undefined,
      expectedOffset: undefined,
      acks: 'majority',
    }),
  )
  await cluster.finish(copyRecords(ports, source, target))
  const [from, to] = [
    { topic: source, name: 'workers' },
    { topic: target, name: 'workers' },
  ]
  const { groups } = ports
  /** As if the restore had ended. The tests restore the same group several times. */
  const opened = (ref: GroupRef) => ({ ...ref, topic: { ...ref.topic, config: source.config } })
  const fetch = async (ref: GroupRef, limit: number) => {
    const fetched = await cluster.finish(
      groups.fetch(opened(ref), { mode: undefined, limit, bytesMax: 1e6, waitMs: 200, signal: undefined }),
    )
    return {
      /** As `offset#attempt`. */
      got: fetched.records.map(({ record, attempt }) => `${record.offset}#${attempt}`).sort(),
      offsets: fetched.records.map(({ record }) => record.offset),
      settle: (how: Omit<Settlement, 'delivery'>) =>
        cluster.finish(groups.settle(ref, { ...how, delivery: fetched.delivery! })),
    }
  }
  const parked = async (ref: GroupRef) =>
    await cluster.finish(groups.records(ref, { state: 'parked', after: undefined, limit: 10 }))
  const copy = () => cluster.finish(groups.copyOf(from).then((made) => groups.restore(to, made)))
  return { cluster, ports, groups, from, to, fetch, parked, copy, opened }
}

test('a restored queue has its running, delayed and parked records, with their attempts', async (t) => {
  const { cluster, groups, from, to, fetch, parked, copy } = await withRecords(t, 'abcdefg'.split(''))
  await cluster.finish(groups.create(from, { mode: 'queue', config: { maxAttempts: 7 }, starts: [] }))
  const failed = [
    { ...id(1), delayMs: 8_000 },
    { ...id(2), park: true, reason: 'no such user' },
  ]
  await (await fetch(from, 5)).settle({ done: [id(0), id(4)], failed })
  await copy()
  // A repetition replaces the group.
  assert.equal((await copy()).config.maxAttempts, 7)
  assert.deepEqual(await parked(to), await parked(from))
  assert.match(JSON.stringify(await parked(to)), /no such user/)
  const first = await fetch(to, 10)
  assert.deepEqual(first.got, ['3#1', '5#1', '6#1'])
  await first.settle({ rest: { as: 'done' } })
  await cluster.pass(8_000)
  assert.deepEqual((await fetch(to, 10)).got, ['1#2'])
})

test('a restored queue delivers the backlog of a busy key in order @long', async (t) => {
  const { cluster, groups, from, to, fetch, copy } = await withRecords(t, [
    ...Array<string>(60).fill('busy'),
    'other',
  ])
  await cluster.finish(groups.create(from, { mode: 'queue', config: { order: 'key' }, starts: [] }))
  await (await fetch(from, 100)).settle({ done: [id(0), id(60)] })
  assert.equal((await copy()).positions[0]!.nextOffset, 61)
  for (let offset = 1; offset < 60; offset++) {
    const { offsets, settle } = await fetch(to, 100)
    assert.deepEqual(offsets, [offset])
    await settle({ rest: { as: 'done' } })
  }
  assert.deepEqual((await fetch(to, 100)).got, [])
})

test('an ordered group keeps its position, attempts, parked records, selection and pause', async (t) => {
  const { cluster, groups, from, to, fetch, parked, copy } = await withRecords(t, 'aaaaba'.split(''))
  await cluster.finish(
    groups.create(from, { mode: 'ordered', selection: { keys: ['a'] }, config: {}, starts: [] }),
  )
  await (await fetch(from, 2)).settle({ done: [id(0)], failed: [{ ...id(1), park: true }] })
  await (await fetch(from, 2)).settle({ done: [id(2)], failed: [id(3)] })
  await cluster.finish(groups.alter(from, { paused: true }, undefined))
  assert.equal((await copy()).paused, true)
  assert.deepEqual(await parked(to), await parked(from))
  await cluster.finish(groups.alter(to, { paused: false }, undefined))
  assert.deepEqual((await fetch(to, 10)).got, ['3#2', '5#1'])
})

test('Kafka’s consumers find their offsets and metadata', async (t) => {
  const { cluster, ports, from, to, copy, opened } = await withRecords(t, 'abc'.split(''))
  const offsets = [{ partition: 0, offset: 2, metadata: 'für Streams', leaderEpoch: -1 }]
  const topics = [{ topic: from.topic, offsets }]
  await cluster.finish(
    ports.kafkaGroups.commit({ name: from.name }, { member: '', generation: -1, topics, mayCreate: true }),
  )
  await copy()
  const found = await cluster.finish(ports.kafkaGroups.offsets({ name: to.name }, [opened(to).topic]))
  assert.deepEqual('topics' in found && found.topics[0]!.offsets, offsets)
  assert.equal((await cluster.finish(ports.groups.copyOf(to))).createdByKafka, true)
})

test('workers and dead letters wait until the topic is whole', async (t) => {
  const { cluster, ports, groups, from, to, fetch } = await withRecords(t, ['a', 'b'])
  const dead = await cluster.topic('dead')
  const spec = { mode: 'queue', config: {}, starts: [] } as const
  await cluster.finish(groups.create(from, spec))
  await (await fetch(from, 1)).settle({ failed: [{ ...id(0), park: true }] })
  await cluster.refused(groups.create(to, spec), 'topic-restoring')
  const copy = await cluster.finish(groups.copyOf(from))
  await cluster.finish(
    groups.restore(to, { ...copy, config: { deadLetterTopic: 'dead' }, deadLetterOwner: CLUSTER_OWNER }),
  )
  const request = { mode: undefined, limit: 1, bytesMax: 1e6, waitMs: 0, signal: undefined }
  await cluster.refused(groups.fetch(to, request), 'topic-restoring')
  await cluster.refused(groups.join(to, 'ada', {} as never), 'topic-restoring')
  await cluster.pass(2_000)
  assert.deepEqual((await cluster.finish(contentOf(ports, dead))).offsets, [])

  const change = { config: { origin: null }, partitions: undefined }
  await cluster.finish(ports.topics.alter(to.topic.name, change, undefined, BY_OPERATOR))
  await cluster.pass(5_000)
  assert.deepEqual((await cluster.finish(contentOf(ports, dead))).offsets, [0])
})

test('a group that is ahead of a shorter restore continues at its end', async (t) => {
  const { cluster, ports, groups, from, fetch } = await withRecords(t, 'abcdef'.split(''))
  await cluster.finish(groups.create(from, { mode: 'queue', config: {}, starts: [] }))
  await (await fetch(from, 6)).settle({ done: [id(0), id(2), id(3)] })
  const to = { topic: await cluster.topic('shorter', RESTORING), name: 'workers' }
  const restore = (body: Buffer) =>
    cluster.finish(ports.copies.append({ topic: to.topic, partition: 0 }, { body }))
  await restore(segment(0, 3, [0, 1, 2]))
  const copy = await cluster.finish(groups.copyOf(from))
  await cluster.finish(groups.restore(to, copy))
  await restore(segment(3, 5, [3, 4]))
  assert.deepEqual((await fetch(to, 10)).offsets, [1, 3, 4])
  await cluster.refused(groups.restore(from, copy), 'topic-not-restoring')
})

test('damaged progress is rejected or harmless, and never stops a shard @long', async (t) => {
  const { cluster, groups, from, to, fetch } = await withRecords(t, [
    ...Array<string>(50).fill('busy'),
    'a',
    'b',
  ])
  await cluster.finish(groups.create(from, { mode: 'queue', config: { order: 'key' }, starts: [] }))
  await (await fetch(from, 100)).settle({ failed: [{ ...id(50), park: true, reason: 'größer' }] })
  const copy = await cluster.finish(groups.copyOf(from))
  const random = new Random(1)
  const outcomes = new Set<unknown>()
  for (let round = 0; round < 60; round++) {
    const bytes = Buffer.from(copy.progress!, 'base64')
    for (const at of [random.integer(bytes.length), bytes.length - 1 - random.integer(40)].slice(round % 2))
      bytes[at] = random.integer(256)
    const restoring = groups.restore(to, { ...copy, mode: 'queue', progress: bytes.toString('base64') })
    const outcome = await cluster.finish(
      restoring.then(
        () => 'restored',
        ({ code }: { code: string }) => code,
      ),
    )
    outcomes.add(outcome)
    if (outcome !== 'restored') continue
    await fetch(to, 100)
    await cluster.finish(Promise.all([groups.copyOf(to), groups.describe(to)]))
  }
  assert.deepEqual(outcomes, new Set(['restored', 'invalid-field']))
})

test('a queue with the most unfinished records restores in one step, if its shard has room @long', async (t) => {
  const { cluster, groups, from, to, fetch } = await withRecords(t, Array<string>(100_000).fill(''))
  await cluster.finish(
    groups.create(from, { mode: 'queue', config: { maxOpen: 100_000, leaseMs: 600_000 }, starts: [] }),
  )
  for (let count = 0; count < 100_000;) count += (await fetch(from, 1_000)).offsets.length
  const { groups: remote } = cluster.ports(2)
  const copy = await cluster.finish(remote.copyOf(from))
  await cluster.refused(groups.restore(to, copy), 'too-many-groups')
  await cluster.finish(groups.delete(from, undefined))
  await cluster.finish(remote.restore(to, copy))
  assert.ok((await cluster.finish(groups.copyOf(to))).progress === copy.progress)
})
