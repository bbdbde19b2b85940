import assert from 'node:assert/strict'
import type { ActCommand, AlterCommand, Lease } from '../../../../src/services/groups/machine/commands.ts'
import { isInRuns, recordsInRuns, toRuns } from '../../../../src/services/groups/machine/runs.ts'
import type { Backlog } from '../../../../src/services/groups/machine/state.ts'
import { pluck, upTo } from '../../../support/lists.ts'
import type { Random } from '../../../support/random.ts'
import { NaiveQueue } from './naive-queue.ts'
import { randomSettle, recent } from './random-settle.ts'
import { TestGroup, text, type TestShard } from './test-shard.ts'

const RECORDS = 50
/** Time passes in whole seconds, which is just short of these intervals. */
const SLOW_RATES = [0.995, 0.0995]

/** Sends random, late and repeated commands to a queue and to the naive one, and compares them. */
export class QueueScenario {
  readonly #random: Random
  readonly #group: TestGroup
  readonly #naive: NaiveQueue
  readonly #leases: (Lease & { request: string })[] = []
  readonly #seeks: Partial<AlterCommand>[] = []
  readonly #taken: (readonly [delivery: number, record: string])[] = []
  #lastAct: { command: Omit<ActCommand, 'kind' | 'group'>; changed: number } | undefined

  #hasCut = false
  readonly #hasLimits: boolean

  /** With `hasLimits`, it also draws priorities, limits per key, slow rates and holds. */
  constructor(random: Random, shard: TestShard, hasLimits = false) {
    const hasPriorities = hasLimits && random.chance(0.6)
    const config = {
      maxAttempts: random.pick([1, 2, 4, null]),
      maxOpen: random.pick([6, 20, 320]),
      timeoutMs: random.pick([null, 15_000, 32_000]),
      maxConcurrency: random.pick([null, null, 4]),
      order: random.pick(['none', 'key'] as const),
      concurrencyPerKey: hasLimits ? random.pick([null, 1, 2, 3]) : null,
      ratePerSecond: hasLimits && random.chance(0.2) ? random.pick(SLOW_RATES) : null,
      hasPriorities,
    }
    this.#random = random
    this.#hasLimits = hasLimits
    this.#group = new TestGroup('queue', [0], config, shard)
    this.#naive = new NaiveQueue(this.#group.state.config, hasPriorities)
    for (let count = hasPriorities ? 3 : 1; count > 0; count--) this.#addPartition()
  }

  get #backlogs(): Backlog[] {
    return this.#group.state.partitions.flatMap(({ backlogs }) => [...(backlogs?.values() ?? [])])
  }

  timePassed(): void {
    this.#naive.advanceTo(this.#group.shard.at)
  }

  step(): void {
    const random = this.#random
    const log = random.pick(this.#group.logs)
    log.end = Math.min(RECORDS, log.end + random.integer(3))
    if (this.#hasLimits && random.chance(0.08)) this.#changeLimits()
    else if (random.chance(0.15)) this.#administer()
    else if (random.chance(0.04)) this.#cancel()
    else if (this.#backlogs.length > 0 && random.chance(0.3)) this.#refill()
    else if (random.chance(0.5)) this.#lease()
    else if (random.chance(0.3)) this.#extend()
    else this.#settle()
    this.#naive.applyTrimsAndSeeks()
  }

  check(): void {
    const { partitions, lost, open, parked, deliveries } = this.#group.state
    const naive = this.#naive
    for (const { index, next, records, backlogs, cancellations } of partitions) {
      const states = naive.partitions[index]!.records.map(({ offset, key }) => {
        const isSkipped = offset >= (backlogs?.get(key!)?.from ?? Infinity)
        if (cancellations?.has(offset)) return `early ${records?.get(offset)?.state ?? 'closed'}`
        return records?.get(offset)?.state ?? (offset >= next ? 'new' : isSkipped ? 'skipped' : 'closed')
      })
      const expected = naive.partitions[index]!.records.map(({ state, cancelled }) =>
        cancelled ? `early ${cancelled}` : state,
      )
      assert.equal(states.join(), expected.join())
    }
    // The trimmed records of a backlog count when it ends, unless a seek has cut it.
    const counted = pluck(this.#backlogs, 'count').reduce((a, b) => a + b, 0)
    assert.ok(lost <= naive.lost && counted >= naive.inState('skipped').length)
    if (!this.#hasCut) assert.equal(lost + counted - naive.inState('skipped').length, naive.lost)
    assert.equal(open, naive.inState('running', 'delayed', 'parked').length + naive.parkedEarly.length)
    assert.equal(parked, naive.inState('parked').length + naive.parkedEarly.length)
    assert.equal(deliveries.size, new Set(pluck(naive.inState('running'), 'holder')).size)
  }

  #lease(): void {
    const group = this.#group
    const limit = this.#random.pick([1, 3, 20])
    const repeated = this.#random.chance(0.15) ? recent(this.#random, this.#leases) : undefined
    const request = repeated?.request.replace(/ .*/, '') ?? group.newRequest()
    const held = this.#naive.held(this.#leases.findLast((lease) => lease.request === request)?.delivery)
    const { records: predicted } = group.availability
    const backlogs = new Set(this.#backlogs.map(({ partition, key }) => `${partition} ${key}`))
    const result = group.tryLease(limit, request)
    const { delivery = 0, runs = [], attempts = [] } = 'why' in result ? {} : result
    if (held.length > 0) return assert.equal(delivery, held[0]!.holder)

    const expected = this.#naive.lease(delivery, limit, group.logs, backlogs)
    assert.equal(text(recordsInRuns(runs)), text(expected))
    assert.deepEqual(attempts, pluck(expected, 'attempts'))
    // The prediction counts one waiting record of each key, even if several may start.
    const isExact = (group.state.config.concurrencyPerKey ?? 1) === 1
    assert.ok(
      predicted >= (isExact ? expected.length : Math.min(1, expected.length)),
      'a delayed fetch would miss records',
    )
    if ('why' in result) assert.equal(group.availability.records, 0, 'the coordinator would spin')
    else this.#leases.push({ ...result, request })
  }

  /** Plays the coordinator, which may have read only a part of the log, and may repeat the command. */
  #refill(): void {
    const backlog = this.#random.pick(this.#backlogs)
    const { partition, key, from } = backlog
    const { state, shard } = this.#group
    const to = Math.min(state.partitions[partition]!.next, from + this.#random.pick([2, RECORDS]))
    const { records } = this.#naive.partitions[partition]!
    const offsets = pluck(
      records.slice(from, to).filter((record) => record.key === key),
      'offset',
    )
    this.#naive.refill(partition, key, shard.machine.wantedCount(backlog), to)
    this.#group.send({ kind: 'refill', partition, key, from, to, offsets })
    if (backlog.from !== from) this.#group.send({ kind: 'refill', partition, key, from, to, offsets })
  }

  #settle(): void {
    const lease = recent(this.#random, this.#leases)
    if (lease === undefined) return
    const naive = this.#naive
    const { how, outcomes } = randomSettle(this.#random, lease)
    const isLive = naive.held(lease.delivery).length > 0
    const holdGroup = this.#hasLimits && this.#random.chance(0.3)
    // The `rest` of a revived delivery leaves out the records that it did not get back.
    const { runs } = this.#group.shard.machine.delivery(this.#group.state, lease.delivery) ?? lease
    const covered = [...runs, ...how.ack!, ...how.release!, ...toRuns(how.nack!)]
    const { lost, expiresAt } = this.#group.settle(lease, { ...how, holdGroup })
    const isLost = (id: (typeof lost)[number]) => lost.some((other) => text([other]) === text([id]))
    if (how.extend === false) assert.ok(!naive.held(lease.delivery).some(isLost))
    for (const [id, outcome] of outcomes)
      if (outcome !== undefined && isInRuns(covered, id)) naive.settle(lease.delivery, id, outcome, holdGroup)
    for (const id of recordsInRuns(how.ack!))
      assert.ok(isLost(id) || naive.partitions[id.partition]!.records[id.offset]!.state === 'closed')
    // A revived delivery no longer knows its request.
    if (!isLive && expiresAt !== undefined) lease.request += ' revived'
    const rest = outcomes.flatMap(([id, outcome]) => (outcome === undefined ? id : []))
    naive.applyTrimsAndSeeks()
    assert.equal(expiresAt !== undefined, how.extend === true && naive.extend(lease.delivery, rest, isLive))
  }

  /** A worker that is still busy, and may be late. It must learn of the records that an operator has taken from it. */
  #extend(): void {
    if (this.#leases.length === 0) return
    const lease = this.#random.pick(this.#leases.slice(-8))
    const naive = this.#naive
    const isLive = naive.held(lease.delivery).length > 0
    const { lost, expiresAt } = this.#group.settle(lease, { extend: true })
    const isExtended = naive.extend(lease.delivery, recordsInRuns(lease.runs), isLive)
    if (!isLive && isExtended) lease.request += ' revived'
    assert.equal(expiresAt, isExtended ? naive.held(lease.delivery)[0]!.until : undefined)
    for (const [delivery, id] of this.#taken)
      if (isLive && delivery === lease.delivery) assert.ok(text(lost).split(' ').includes(id))
  }

  #changeLimits(): void {
    const random = this.#random
    const { concurrencyPerKey, ratePerSecond } = this.#group.state.config
    const config = {
      concurrencyPerKey: concurrencyPerKey && random.pick([1, 2, 3]),
      ratePerSecond: ratePerSecond && random.pick(SLOW_RATES),
    }
    const paused = random.pick([false, undefined])
    this.#group.alter({ config, paused })
    this.#naive.alter(this.#group.state.config, paused === false)
  }

  #administer(): void {
    const random = this.#random
    const group = this.#group
    const { partition, start, end } = random.pick(group.logs)
    const naive = this.#naive.partitions[partition]!
    const action = random.pick(['seek', 'repeat', 'trim', 'grow', 'act', 'act', 'act'] as const)
    if (action === 'seek') {
      const nextOffset = random.integer(end + 1)
      this.#naive.seek(partition, nextOffset)
      this.#hasCut ||= this.#backlogs.length > 0
      this.#seeks.push({
        request: group.newRequest(),
        ifRevision: group.state.revision,
        seek: [{ partition, nextOffset }],
      })
      group.alter(this.#seeks.at(-1)!)
    } else if (action === 'repeat') group.send({ request: '', ...recent(random, this.#seeks), kind: 'alter' })
    else if (action === 'trim')
      group.trim(partition, (naive.start = Math.min(end, start + random.integer(9))))
    else if (action === 'grow') this.#addPartition()
    else this.#act()
  }

  /** An operator acts on some open records, or an earlier action arrives again. */
  #act(): void {
    const random = this.#random
    const repeated = random.chance(0.3) ? this.#lastAct : undefined
    const action = random.pick(['retry', 'park', 'replay', 'dismiss'] as const)
    const ids = this.#naive
      .inState('running', 'delayed', 'parked')
      .concat(this.#naive.parkedEarly)
      .filter(() => random.chance(0.5))
    const command = repeated?.command ?? { request: this.#group.newRequest(), action, runs: toRuns(ids) }
    for (const record of ids)
      if (repeated === undefined && action === 'park' && record.state === 'running')
        this.#taken.push([record.holder!, text([record])])
    const changed = repeated?.changed ?? this.#naive.act(action, ids)
    assert.deepEqual(this.#group.send({ kind: 'act', ...command }), { changed })
    this.#lastAct = { command, changed }
  }

  /** An application cancels a job that is not open. It may be waiting, finished, or cancelled already. */
  #cancel(): void {
    const group = this.#group
    const candidates = this.#naive
      .inState(this.#random.pick(['new', 'skipped', 'closed'] as const))
      .filter(({ partition, offset }) => offset < group.logs[partition]!.end)
    if (candidates.length === 0) return
    const { partition, offset, key } = this.#random.pick(candidates)
    const waiting = [{ partition, offset, key: key ?? undefined }]
    const request = group.newRequest()
    const result = group.send({
      kind: 'act',
      request,
      action: 'park',
      runs: toRuns(waiting),
      waiting,
      isNamed: true,
    })
    if ('error' in result) return assert.ok(group.state.config.maxOpen < 3 * RECORDS, 'there was room')
    assert.equal(result.changed, this.#naive.act('park', waiting))
    this.#lastAct = undefined
    if (this.#random.chance(0.5)) return
    group.send({ kind: 'act', request: group.newRequest(), action: 'dismiss', runs: toRuns(waiting) })
    this.#naive.act('dismiss', waiting)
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
