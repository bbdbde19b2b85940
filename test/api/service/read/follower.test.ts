import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { SynodError } from '../../../../src/base/errors.ts'
import type { Chunk } from '../../../../src/api/service/read/chunk.ts'
import { TopicFollower, type FollowOptions } from '../../../../src/api/service/read/follower.ts'
import type { Log, ReadRequest } from '../../../../src/services/log/port/log.ts'
import { SYSTEM_CLOCK } from '../../../../src/base/time/clock.ts'
import type { Topic } from '../../../../src/base/topic.ts'
import { readAll } from '../../../support/cluster.ts'
import { eventually } from '../../../support/eventually.ts'
import { turns } from '../../../support/virtual-clock.ts'
import { openPorts, type TestPorts } from '../../http/support/test-ports.ts'
import { accountOf } from '../../http/support/accounts.ts'
import { VirtualTimers } from '../../http/support/virtual-timers.ts'
import { test } from '../../../support/runner/tiers.ts'

const defaults: FollowOptions = {
  account: accountOf(),
  ends: undefined,
  bytesMax: 4_096,
  timers: SYSTEM_CLOCK,
  topics: { watch: () => () => {}, find: () => Promise.resolve(undefined) },
  isWholeTopic: false,
}

async function withTopic(t: TestContext, partitions = 1) {
  const ports = await openPorts(t)
  const topic = await ports.topics.add('t', partitions)
  // After its first read, a partition keeps new records in memory. The order of reads from the disk would depend on chance.
  for (let partition = 0; partition < partitions; partition++)
    await ports.log.read({ ...readAll(topic), partition })
  ports.log.reads.length = 0
  return { ports, topic }
}

function follow(
  ports: { log: Log },
  topic: Topic,
  starts: Record<number, number>,
  more: Partial<FollowOptions> = {},
) {
  const map = new Map(Object.entries(starts).map(([partition, next]) => [Number(partition), next]))
  return new TopicFollower(ports.log, topic, map, { ...defaults, ...more })
}

async function fill(
  ports: TestPorts,
  topic: Topic,
  partition: number,
  batchCount: number,
  each = 1,
): Promise<void> {
  for (let batch = 0; batch < batchCount; batch++) {
    await ports.log.put(
      topic,
      partition,
      Array.from({ length: each }, (_, index) => ({ value: Buffer.from(`${partition}-${batch}-${index}`) })),
    )
  }
}

/** The offsets of a chunk as a sink shows them. */
function offsetsOf(chunk: Chunk): number[] {
  return chunk.batches
    .flatMap(({ records }) => records.map(({ offset }) => offset))
    .filter((offset) => offset >= chunk.fromOffset)
}

/** Reads until so many records came, and checks that each partition comes in order without gap or repeat. */
async function collect(
  follower: TopicFollower,
  starts: Record<number, number>,
  count: number,
): Promise<Chunk[]> {
  const next = new Map(Object.entries(starts).map(([partition, offset]) => [Number(partition), offset]))
  const chunks: Chunk[] = []
  for (let taken = 0; taken < count;) {
    const chunk = await follower.next()
    assert.ok(chunk !== undefined, 'the follower goes on')
    for (const offset of offsetsOf(chunk)) {
      assert.equal(offset, next.get(chunk.partition) ?? 0)
      next.set(chunk.partition, offset + 1)
      taken++
    }
    chunks.push(chunk)
  }
  return chunks
}

test('reads a partition in order, from the middle of a batch, and continues as records come @long', async (t) => {
  const { ports, topic } = await withTopic(t)
  await fill(ports, topic, 0, 5, 3)
  const follower = follow(ports, topic, { 0: 4 })
  await collect(follower, { 0: 4 }, 11)
  const more = collect(follower, { 0: 15 }, 3)
  await eventually(() => assert.equal(ports.log.waitingCount, 1))
  await fill(ports, topic, 0, 1, 3)
  await more
  follower.stop()
})

test('partitions take turns: none waits until another is read to its end @long', async (t) => {
  const { ports, topic } = await withTopic(t, 3)
  for (const partition of [0, 1, 2]) await fill(ports, topic, partition, 30)
  const starts = { 0: 0, 1: 0, 2: 0 }
  const follower = follow(ports, topic, starts, { bytesMax: 80 })
  const chunks = await collect(follower, starts, 90)
  for (const partition of [0, 1, 2]) {
    assert.ok(
      chunks.slice(0, 6).some((chunk) => chunk.partition === partition),
      `partition ${partition} comes early`,
    )
  }
  assert.ok(chunks.length > 20)
  follower.stop()
})

test('a partition that catches up does not delay one at its tail @long', async (t) => {
  const { ports, topic } = await withTopic(t, 2)
  await fill(ports, topic, 1, 200)
  const follower = follow(ports, topic, { 0: 0, 1: 0 }, { bytesMax: 200 })
  await collect(follower, { 0: 0, 1: 0 }, 20)
  await fill(ports, topic, 0, 1)
  for (let chunkCount = 0; ; chunkCount++) {
    assert.ok(chunkCount < 10, 'the new record comes soon')
    if ((await follower.next())?.partition === 0) break
  }
  follower.stop()
})

test('reads only when the consumer asks @long', async (t) => {
  const { ports, topic } = await withTopic(t)
  await fill(ports, topic, 0, 100)
  const follower = follow(ports, topic, { 0: 0 }, { bytesMax: 200 })
  await follower.next()
  const readCount = ports.log.reads.length
  await turns(20)
  assert.equal(ports.log.reads.length, readCount)
  follower.stop()
})

test('buffers within its limit when many partitions wake while the consumer is busy @long', async (t) => {
  const { ports, topic } = await withTopic(t, 50)
  const starts = Object.fromEntries(topic.partitions.map(({ partition }) => [partition, 0]))
  const follower = follow(ports, topic, starts, { bytesMax: 80 })
  const first = follower.next()
  await eventually(() => assert.equal(ports.log.waitingCount, 50))
  for (const { partition } of topic.partitions) await fill(ports, topic, partition, 1)
  await first
  await eventually(() => assert.equal(ports.log.waitingCount, 0))
  const readsBefore = ports.log.reads.length
  let takenWithoutReading = 1
  while (ports.log.reads.length === readsBefore) {
    await follower.next()
    takenWithoutReading++
  }
  assert.ok(takenWithoutReading <= 5, `${takenWithoutReading} chunks lay ready`)
  await collectRest(follower, 50 - takenWithoutReading)
  follower.stop()
})

async function collectRest(follower: TopicFollower, count: number): Promise<void> {
  const seen = new Set<number>()
  for (let taken = 0; taken < count; taken++) seen.add((await follower.next())?.partition ?? -1)
  assert.equal(seen.size, count)
}

test('stops at the given ends, and never returns later records @long', async (t) => {
  const { ports, topic } = await withTopic(t, 3)
  await fill(ports, topic, 0, 4)
  await fill(ports, topic, 1, 2)
  const ends = new Map([
    [0, 4],
    [1, 2],
    [2, 0],
  ])
  const follower = follow(ports, topic, { 0: 1, 1: 0, 2: 0 }, { ends })
  for (const partition of [0, 1, 2]) await fill(ports, topic, partition, 3)
  const seen: string[] = []
  for (let chunk = await follower.next(); chunk !== undefined; chunk = await follower.next()) {
    for (const offset of offsetsOf(chunk)) seen.push(`${chunk.partition}@${offset}`)
  }
  assert.deepEqual(seen.toSorted(), ['0@1', '0@2', '0@3', '1@0', '1@1'])
})

test('retries with backoff without a leader, and resumes at the next offset @long', async (t) => {
  const timers = new VirtualTimers()
  const { ports, topic } = await withTopic(t)
  await fill(ports, topic, 0, 3)
  let failures = 7
  ports.log.beforeRead = () => {
    if (failures-- > 0) throw new SynodError(failures % 2 === 0 ? 'no-leader' : 'replica-behind', 'not now')
  }
  const follower = follow(ports, topic, { 0: 0 }, { timers })
  const reading = collect(follower, { 0: 0 }, 3)
  const pauses: number[] = []
  let waitedMs = 0
  while (ports.log.reads.length < 8) {
    const before = ports.log.reads.length
    await timers.advance(100)
    waitedMs += 100
    if (ports.log.reads.length === before) continue
    if (before > 0) pauses.push(waitedMs)
    waitedMs = 0
  }
  assert.deepEqual(pauses, [100, 200, 400, 800, 1_600, 2_000, 2_000].slice(0, pauses.length))
  assert.ok(pauses.length >= 6)
  await reading
  follower.stop()
})

test('one partition without a leader does not keep the others from being read @long', async (t) => {
  const { ports, topic } = await withTopic(t, 2)
  await fill(ports, topic, 1, 10)
  ports.log.beforeRead = ({ partition }) => {
    if (partition === 0) throw new SynodError('no-leader', 'unknown')
  }
  const follower = follow(ports, topic, { 0: 0, 1: 0 }, { bytesMax: 200, timers: new VirtualTimers() })
  const chunks = await collect(follower, { 0: 0, 1: 0 }, 10)
  assert.ok(chunks.every(({ partition }) => partition === 1))
  follower.stop()
})

test('throws a permanent error after returning the records before it @long', async (t) => {
  const { ports, topic } = await withTopic(t, 2)
  await fill(ports, topic, 0, 1)
  let fail = (): void => undefined
  const failing = new Promise<void>((resolve) => (fail = resolve))
  ports.log.beforeRead = async ({ partition, fromOffset }) => {
    if (partition === 0) return fromOffset > 0 ? fail() : undefined
    await failing
    throw new SynodError('topic-deleted', 'gone')
  }
  const follower = follow(ports, topic, { 0: 0, 1: 0 })
  assert.equal((await follower.next())?.partition, 0)
  await assert.rejects(follower.next(), { code: 'topic-deleted' })
  assert.equal(await follower.next(), undefined)
})

test('reports a trimmed offset instead of skipping it @long', async (t) => {
  const { ports, topic } = await withTopic(t)
  await fill(ports, topic, 0, 10)
  await ports.log.trim(topic, 0, 5)
  await assert.rejects(follow(ports, topic, { 0: 2 }).next(), {
    code: 'offset-trimmed',
    facts: { logStart: 5 },
  })
})

test('stop cancels a waiting read, and next returns undefined @long', async (t) => {
  const { ports, topic } = await withTopic(t, 20)
  const follower = follow(
    ports,
    topic,
    Object.fromEntries(topic.partitions.map(({ partition }) => [partition, 0])),
  )
  const waiting = follower.next()
  await eventually(() => assert.equal(ports.log.waitingCount, 20))
  follower.stop()
  assert.equal(await waiting, undefined)
  await eventually(() => assert.equal(ports.log.waitingCount, 0))
})

test('an idle follower costs one waiting read per partition', async (t) => {
  const { ports, topic } = await withTopic(t, 3)
  const follower = follow(ports, topic, { 0: 0, 1: 0, 2: 0 })
  const waiting = follower.next()
  await eventually(() => assert.equal(ports.log.waitingCount, 3))
  assert.equal(ports.log.reads.length, 6)
  follower.stop()
  await waiting
})

test('does not spin when reads come back empty without having waited @long', async (t) => {
  const timers = new VirtualTimers()
  const { ports, topic } = await withTopic(t)
  let readCount = 0
  const log: Log = {
    append: (request) => ports.log.append(request),
    leaderOf: () => undefined,
    readableReplicas: () => [],
    finalEnd: () => Promise.resolve(0),
    producers: () => Promise.resolve([]),
    resolve: (topic, partition, position) => ports.log.resolve(topic, partition, position),
    read: (_request: ReadRequest) => {
      readCount++
      return Promise.resolve({ batches: [], nextOffset: 0, logStart: 0, highWatermark: 0 })
    },
  }
  const follower = follow({ log }, topic, { 0: 0 }, { timers })
  const waiting = follower.next()
  await timers.advance(1_000)
  assert.ok(readCount <= 11, `${readCount} reads in a second`)
  follower.stop()
  await waiting
})

test('notices partitions that are added and reads them from their first record @long', async (t) => {
  const timers = new VirtualTimers()
  const { ports, topic } = await withTopic(t, 1)
  const follower = follow(ports, topic, { 0: 0 }, { timers, topics: ports.topics, isWholeTopic: true })
  const first = follower.next()
  await eventually(() => assert.equal(ports.log.waitingCount, 1))
  const grown = await ports.topics.change('t', {}, 2)
  await ports.log.put(grown, 1, [{ value: Buffer.from('early') }])
  assert.equal((await first)?.partition, 1, 'No time has passed.')
  follower.stop()
  assert.equal(ports.topics.watchers.size, 0)
})

test('moves over a gap between records, and over one that ends the log @long', async (t) => {
  const { ports, topic } = await withTopic(t)
  await fill(ports, topic, 0, 5)
  ports.log.afterRead = (result) => ({
    ...result,
    batches: result.batches.filter(({ baseOffset }) => baseOffset === 0 || baseOffset === 2),
  })
  const follower = follow(ports, topic, { 0: 0 }, { ends: new Map([[0, 5]]), turnRecords: () => 3 })
  const [first, second] = [(await follower.next())!, (await follower.next())!]
  assert.deepEqual([offsetsOf(first), first.nextOffset], [[0, 2], 3])
  assert.deepEqual([offsetsOf(second), second.nextOffset], [[], 5])
  assert.equal(await follower.next(), undefined)
})

test('a broker that has missed a reopening reports no end @long', async (t) => {
  const { ports, topic } = await withTopic(t)
  await ports.topics.change(topic.name, { closed: true })
  const closed = ports.topics.known(topic.name)!
  assert.equal(await ports.log.finalEnd(closed, 0), 0)
  await ports.topics.change(topic.name, { closed: false })
  let askedCount = 0
  const topics: FollowOptions['topics'] = {
    watch(_name, listener) {
      listener(closed)
      return () => {}
    },
    find: (name, options) => ports.topics.find(name, options).finally(() => askedCount++),
  }
  const follower = follow(ports, closed, { 0: 0 }, { topics })
  t.after(() => follower.stop())
  const waiting = follower.next()
  await eventually(() => assert.ok(askedCount > 1))
  await ports.log.put(topic, 0, [{ value: 'x' }])
  assert.equal((await waiting)?.nextOffset, 1)
})
