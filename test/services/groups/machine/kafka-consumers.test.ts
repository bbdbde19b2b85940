import assert from 'node:assert/strict'
import type { BeatCommand } from '../../../../src/services/groups/machine/kafka/commands.ts'
import type { Assignor } from '../../../../src/services/groups/port/kafka-consumers.ts'
import { isKafkaRejection } from '../../../../src/services/groups/port/kafka.ts'
import { seeded } from '../../../support/random.ts'
import { accepted, rowTexts, TestShard } from './test-shard.ts'
import { test } from '../../../support/runner/tiers.ts'

const REBALANCE_MS = 60_000

/** A member of group 'g' that follows KIP-848. Partitions are written as 'a0'. */
class Consumer {
  readonly #shard: TestShard
  readonly member: string
  /** How many partitions each of its topics has. */
  topics: Record<string, number>
  more: { readonly instance?: string; readonly assignor?: Assignor }
  epoch = 0
  /** What it works on, and what the last response has assigned. */
  owned: string[] = []
  assigned: string[] = []

  constructor(shard: TestShard, member: string, topics: Record<string, number>, more: Consumer['more'] = {}) {
    this.#shard = shard
    this.member = member
    this.topics = topics
    this.more = more
  }

  command(): BeatCommand {
    const { member, epoch, topics, more } = this
    const profile = {
      clientId: 'c',
      clientHost: 'h',
      topicNames: Object.keys(topics),
      assignor: more.assignor,
      rebalanceMs: REBALANCE_MS,
    }
    return {
      ...{ kind: 'consumerBeat', name: 'g', protocol: 'consumer', mayCreate: true },
      ...{ member, instance: more.instance, epoch, profile },
      topics: Object.entries(topics).map(([topicId, partitions]) => ({ topicId, partitions })),
      owned: this.owned.map((each) => ({ topicId: each[0]!, partitions: [Number(each.slice(1))] })),
    }
  }

  /** Like a coordinator, it proposes only what changes something. Returns the rejection, if any. */
  beat({ isResponseLost = false } = {}): string | undefined {
    const command = JSON.parse(JSON.stringify(this.command())) as BeatCommand
    const ask = (beat: BeatCommand) =>
      this.#shard.machine.answerConsumer(beat) ?? accepted(this.#shard.send(beat))
    const first = ask(command)
    const result = isKafkaRejection(first) ? first : ask({ ...command, epoch: command.epoch || first.epoch })
    if (isResponseLost) return undefined
    if (isKafkaRejection(result)) return result.rejected
    this.epoch = result.epoch
    this.assigned = result.assignment
      .flatMap(({ topicId, partitions }) => partitions.map((index) => topicId + index))
      .sort()
    return undefined
  }

  reconcile(): void {
    this.owned = this.assigned
  }

  leave(mayReturn = false): void {
    this.#shard.send({ kind: 'consumerLeave', name: 'g', member: this.member, mayReturn })
    Object.assign(this, { epoch: 0, owned: [], assigned: [] })
  }

  commit(partition: string, offset: number, generation = this.epoch): string | undefined {
    const topicId = partition[0]!
    const topics = [{ topicId, partitions: 1, offsets: [{ partition: Number(partition.slice(1)), offset }] }]
    const result = accepted(
      this.#shard.send({
        kind: 'store',
        name: 'g',
        member: this.member,
        generation,
        topics,
        mayCreate: true,
      }),
    )
    return isKafkaRejection(result) ? result.rejected : undefined
  }
}

function settle(...consumers: Consumer[]): string[] {
  for (let round = 0; round < 6; round++)
    for (const consumer of consumers) {
      assert.equal(consumer.beat(), undefined)
      consumer.reconcile()
    }
  return consumers.map(({ owned }) => owned.join(' '))
}

test('uniform spreads topics of one partition, and moves only what it must', () => {
  const shard = new TestShard()
  const topics = { a: 1, b: 1, c: 1, d: 1, e: 1, f: 1 }
  const [x, y, z] = ['x', 'y', 'z'].map((name) => new Consumer(shard, name, topics)) as [
    Consumer,
    Consumer,
    Consumer,
  ]
  assert.deepEqual(settle(x), ['a0 b0 c0 d0 e0 f0'])
  assert.deepEqual(settle(x, y), ['d0 e0 f0', 'a0 b0 c0'])
  assert.deepEqual(settle(x, y, z), ['e0 f0', 'b0 c0', 'a0 d0'])
  y.leave()
  assert.deepEqual(settle(x, z), ['c0 e0 f0', 'a0 b0 d0'])
})

test('range gives a member the same numbers in all topics', () => {
  const shard = new TestShard()
  const [y, x] = ['y', 'x'].map((name) => new Consumer(shard, name, { a: 3, b: 3 }, { assignor: 'range' }))
  settle(y!)
  assert.deepEqual(settle(x!, y!), ['a0 a1 b0 b1', 'a2 b2'])
})

test('a member that keeps a partition beyond its rebalance timeout loses its place, and its commits', () => {
  const shard = new TestShard()
  const [x, y] = [new Consumer(shard, 'x', { a: 2 }), new Consumer(shard, 'y', { a: 2 })]
  settle(x)
  y.beat()
  x.beat()
  shard.advance(REBALANCE_MS)
  assert.deepEqual([x.beat(), x.commit('a1', 5), settle(y)], [undefined, undefined, ['']])
  shard.advance(5_000)
  assert.deepEqual([x.commit('a1', 9), x.beat()], ['UNKNOWN_MEMBER_ID', 'UNKNOWN_MEMBER_ID'])
  assert.deepEqual(settle(y), ['a0 a1'])
  assert.equal(shard.machine.find('a', 'g')!.partitions[1]!.next, 5)
})

test('an older epoch commits only the partitions that the member has held since', () => {
  const shard = new TestShard()
  const [x, y] = [new Consumer(shard, 'x', { a: 2 }), new Consumer(shard, 'y', { a: 2 })]
  settle(x)
  const first = x.epoch
  settle(x, y)
  y.leave()
  assert.deepEqual(settle(x), ['a0 a1'])
  const answers = [
    x.commit('a0', 1, first),
    x.commit('a1', 1, first),
    x.commit('a1', 1),
    x.commit('a0', 1, x.epoch + 1),
  ]
  assert.deepEqual(answers, [undefined, 'STALE_MEMBER_EPOCH', undefined, 'STALE_MEMBER_EPOCH'])
  x.epoch = first
  assert.equal(x.beat(), 'FENCED_MEMBER_EPOCH')
})

test('a static member keeps its partitions across a restart, and its id has one user', () => {
  const shard = new TestShard()
  const [x, twin] = ['x', 'twin'].map((name) => new Consumer(shard, name, { a: 2 }, { instance: 'one' })) as [
    Consumer,
    Consumer,
  ]
  const y = new Consumer(shard, 'y', { a: 2 })
  assert.deepEqual(settle(x, y), ['a0', 'a1'])
  const { epoch } = y
  assert.equal(twin.beat(), 'UNRELEASED_INSTANCE_ID')
  x.leave(true)
  assert.deepEqual(settle(y), ['a1'])
  assert.deepEqual([settle(twin, y), y.epoch], [['a0', 'a1'], epoch])
  x.epoch = 1
  assert.equal(x.beat(), 'FENCED_INSTANCE_ID')
})

test("an operator's seek and pause reach a member as a new assignment, and its late commit does not undo the seek", () => {
  const shard = new TestShard()
  const x = new Consumer(shard, 'x', { a: 2 })
  settle(x)
  const group = shard.machine.find('a', 'g')!
  shard.send({ kind: 'alter', group: group.id, request: '1', seek: [{ partition: 1, nextOffset: 3 }] })
  x.beat()
  assert.deepEqual([x.assigned, x.commit('a1', 9), group.partitions[1]!.next], [['a0'], undefined, 3])
  assert.deepEqual([settle(x), x.commit('a1', 4), group.partitions[1]!.next], [['a0 a1'], undefined, 4])
  shard.send({ kind: 'alter', group: group.id, request: '2', paused: true })
  assert.deepEqual(settle(x), [''])
  shard.send({ kind: 'alter', group: group.id, request: '3', paused: false })
  assert.deepEqual(settle(x), ['a0 a1'])
  shard.send({
    kind: 'leave',
    group: group.id,
    members: [{ member: 'kafka:x', instance: 'kafka' }],
    why: 'removed',
  })
  assert.deepEqual([x.commit('a1', 5), x.beat()], ['UNKNOWN_MEMBER_ID', 'FENCED_MEMBER_EPOCH'])
})

test('whatever members do and whichever responses are lost, no partition has two owners, and the group settles @long', () => {
  for (let seed = 1; seed <= 12; seed++) {
    const random = seeded(seed)
    const pick = <Item>(items: readonly Item[]) => items[Math.floor(random() * items.length)]!
    const shard = new TestShard(() => (random() < 0.05 ? 'index' : undefined))
    const all = { a: pick([1, 2, 5]), b: pick([1, 3]), c: 1, d: pick([1, 4]) }
    const assignor = seed % 4 === 0 ? 'range' : 'uniform'
    const consumers = ['w', 'x', 'y', 'z'].map((name) => new Consumer(shard, name, all, { assignor }))
    const steps = [
      (each: Consumer) => assert.equal(each.beat(), undefined),
      // A consumer takes up its assignment before its next heartbeat, but it may be slow to give up a partition.
      (each: Consumer) => each.reconcile(),
      (each: Consumer) => each.beat({ isResponseLost: true }),
      (each: Consumer) => random() < 0.3 && each.leave(),
      (each: Consumer) => (each.topics = pick([all, all, { a: all.a }, { b: all.b, c: 1 }])),
    ]
    for (let step = 0; step < 150; step++) {
      const consumer = pick(consumers)
      steps[pick([0, 0, 0, 1, 1, 2, 3, 4])]!(consumer)
      consumer.owned = [...new Set([...consumer.owned, ...consumer.assigned])]
      const owned = consumers.flatMap((each) => each.owned)
      assert.equal(new Set(owned).size, owned.length, `seed ${seed}, step ${step}`)
    }
    for (const consumer of consumers) consumer.topics = all
    settle(...consumers)
    const loads = consumers.map(({ owned }) => owned.length)
    assert.equal(
      loads.reduce((a, b) => a + b),
      all.a + all.b + all.c + all.d,
      `seed ${seed}`,
    )
    assert.ok(
      assignor === 'range' || Math.max(...loads) - Math.min(...loads) <= 1,
      `seed ${seed}: ${loads.join()}`,
    )
    const rows = rowTexts(shard.machine.allRows())
    settle(...consumers)
    assert.deepEqual(rowTexts(shard.machine.allRows()), rows, 'An idle heartbeat has written an entry.')
  }
})

test('a group is full at 50,000 partitions', () => {
  const shard = new TestShard(() => undefined)
  const topics = Object.fromEntries(Array.from({ length: 51 }, (_, index) => [`t${index}`, 1_000]))
  assert.equal(new Consumer(shard, 'x', topics).beat(), 'GROUP_MAX_SIZE_REACHED')
  assert.equal(shard.machine.groups().length, 0)
})

test('a group whose members have left without a commit goes away after a minute', () => {
  const shard = new TestShard()
  new Consumer(shard, 'x', { a: 2, b: 1 }).beat()
  const topics = [{ topicId: 'b', partitions: 1, offsets: [{ partition: 0, offset: 3 }] }]
  shard.send({ kind: 'consumerLeave', name: 'g', member: 'x' })
  shard.send({ kind: 'store', name: 'g', member: '', generation: -1, topics, mayCreate: true })
  shard.advance(59_999)
  assert.deepEqual(shard.machine.topicIds(), ['a', 'b'])
  shard.advance(1)
  assert.deepEqual(shard.machine.topicIds(), ['b'])
})
