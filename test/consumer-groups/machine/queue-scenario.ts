import assert from 'node:assert/strict'
import type { AlterCommand, Lease } from '../../../src/consumer-groups/machine/commands.ts'
import { recordsOf } from '../../../src/consumer-groups/machine/runs.ts'
import { pluck, upTo } from '../../support/lists.ts'
import type { Random } from '../../support/random.ts'
import { NaiveQueue } from './naive-queue.ts'
import { randomSettle, recent } from './random-settle.ts'
import { TestGroup, text, type TestShard } from './test-shard.ts'

const RECORDS = 50

/** Sends random, late and repeated commands to a queue and to the naive one, and compares them. */
export class QueueScenario {
  readonly #random: Random
  readonly #group: TestGroup
  readonly #naive: NaiveQueue
  readonly #leases: (Lease & { request: string })[] = []
  readonly #seeks: Partial<AlterCommand>[] = []

  constructor(random: Random, shard: TestShard) {
    const config = {
      attemptsMax: random.pick([1, 2, 4, null]),
      openMax: random.pick([6, 40]),
      order: random.pick(['none', 'key'] as const),
    }
    this.#random = random
    this.#group = new TestGroup('queue', [0], config, shard)
    this.#naive = new NaiveQueue(this.#group.state.config)
    this.#addPartition()
  }

  timePassed(): void {
    this.#naive.advanceTo(this.#group.shard.at)
  }

  step(): void {
    const random = this.#random
    const log = random.pick(this.#group.logs)
    log.end = Math.min(RECORDS, log.end + random.integer(3))
    if (random.chance(0.15)) this.#administer()
    else if (random.chance(0.5)) this.#lease()
    else this.#settle()
    this.#naive.applyTrimsAndSeeks()
  }

  check(): void {
    const { partitions, lost, open, parked, deliveries } = this.#group.state
    const naive = this.#naive
    for (const { index, next, records } of partitions) {
      const states = upTo(RECORDS).map(
        (offset) => records?.get(offset)?.state ?? (offset < next ? 'closed' : 'new'),
      )
      assert.equal(states.join(), pluck(naive.partitions[index]!.records, 'state').join())
    }
    assert.equal(lost, naive.lost)
    assert.equal(open, naive.inState('leased', 'waiting', 'parked').length)
    assert.equal(parked, naive.inState('parked').length)
    assert.equal(deliveries.size, new Set(pluck(naive.inState('leased'), 'holder')).size)
  }

  #lease(): void {
    const group = this.#group
    const limit = this.#random.pick([1, 3, 20])
    const repeated = this.#random.chance(0.15) ? recent(this.#random, this.#leases) : undefined
    const request = repeated?.request ?? group.newRequest()
    const held = this.#naive.held(this.#leases.findLast((lease) => lease.request === request)?.delivery)
    const { records: predicted } = group.availability
    const result = group.tryLease(limit, request)
    const { delivery = 0, runs = [], attempts = [] } = 'why' in result ? {} : result
    if (held.length > 0) return assert.equal(delivery, held[0]!.holder)

    const expected = this.#naive.lease(delivery, limit, group.logs)
    assert.equal(text(recordsOf(runs)), text(expected))
    assert.deepEqual(attempts, pluck(expected, 'attempts'))
    assert.ok(predicted >= expected.length, 'a waiting fetch would miss records')
    if ('why' in result) assert.equal(group.availability.records, 0, 'the coordinator would spin')
    else this.#leases.push({ ...result, request })
  }

  #settle(): void {
    const lease = recent(this.#random, this.#leases)
    if (lease === undefined) return
    const naive = this.#naive
    const { how, outcomes } = randomSettle(this.#random, lease)
    const { lost, expiresAt } = this.#group.settle(lease, how)
    const isLost = (id: (typeof lost)[number]) => lost.some((other) => text([other]) === text([id]))
    if (how.extend === false) assert.ok(!naive.held(lease.delivery).some(isLost))
    for (const [id, outcome] of outcomes) if (outcome !== undefined) naive.settle(lease.delivery, id, outcome)
    for (const id of recordsOf(how.ack!))
      assert.ok(isLost(id) || naive.partitions[id.partition]!.records[id.offset]!.state === 'closed')
    assert.equal(expiresAt !== undefined, how.extend === true && naive.extend(lease.delivery))
  }

  #administer(): void {
    const random = this.#random
    const group = this.#group
    const { partition, start, end } = random.pick(group.logs)
    const naive = this.#naive.partitions[partition]!
    const action = random.pick(['seek', 'repeat', 'trim', 'grow', 'replay', 'dismiss'] as const)
    if (action === 'seek') {
      naive.seekTo = random.integer(end + 1)
      this.#seeks.push({
        request: group.newRequest(),
        ifRevision: group.state.revision,
        seek: [{ partition, nextOffset: naive.seekTo }],
      })
      group.alter(this.#seeks.at(-1)!)
    } else if (action === 'repeat') group.send({ request: '', ...recent(random, this.#seeks), kind: 'alter' })
    else if (action === 'trim')
      group.trim(partition, (naive.start = Math.min(end, start + random.integer(9))))
    else if (action === 'grow') this.#addPartition()
    else {
      group.send({ kind: 'unpark', request: group.newRequest(), [action]: 'all' })
      this.#naive.unpark(action)
    }
  }

  #addPartition(): void {
    const partition = this.#naive.partitions.length
    if (partition === 3) return
    const hashes = upTo(RECORDS).map(() => this.#random.pick([null, 0, 1, 2, 3]))
    this.#naive.addPartition(hashes)
    this.#group.logs[partition] = { partition, start: 0, end: 8, keys: { from: 0, hashes } }
    this.#group.send({ kind: 'grow', partitions: partition + 1 })
  }
}
