import assert from 'node:assert/strict'
import type { Lease, MemberInstance } from '../../../../src/services/groups/machine/commands.ts'
import { recordsInRuns } from '../../../../src/services/groups/machine/runs.ts'
import type { PartitionClaim } from '../../../../src/services/groups/port/groups.ts'
import { pluck } from '../../../support/lists.ts'
import type { Random } from '../../../support/random.ts'
import { NaivePartition } from './naive-partition.ts'
import { randomSettle, recent } from './random-settle.ts'
import { LEASE_MS, TestGroup, type TestShard } from './test-shard.ts'

const LOG_END = 1e6

/** Sends random and stale commands of members and workers to an ordered group, and checks it against naive partitions. */
export class OrderedScenario {
  readonly #random: Random
  readonly #group: TestGroup
  readonly #naive = [new NaivePartition(0), new NaivePartition(1)]
  /** Each member gets a response to a heartbeat after every entry, and relies on the longest lease that it was given. */
  readonly #members = new Map<string, { instance: string; leaseEndsAt: number; isDraining?: true }>()
  readonly #instances: MemberInstance[] = []
  readonly #claims: (PartitionClaim & { member: string })[] = []
  readonly #leases: Lease[] = []
  readonly #memberShare: number
  #views = '[]'

  constructor(random: Random, shard: TestShard) {
    this.#random = random
    this.#group = new TestGroup(
      'ordered',
      [LOG_END, LOG_END],
      { maxAttempts: random.pick([1, 2, 4, null]) },
      shard,
    )
    this.#memberShare = random.pick([0, 0.1, 0.9])
  }

  timePassed(): void {
    const { shard, state } = this.#group
    for (const naive of this.#naive) {
      if (naive.until > shard.at) continue
      if (naive.holder === naive.fence) naive.expire(state.config, shard.at)
      else naive.crash(state.config, shard.at)
      naive.free()
    }
  }

  /** Sends at most one command. */
  step(): void {
    const random = this.#random
    if (random.chance(0.12)) return this.#administer()
    if (!random.chance(this.#memberShare)) return random.chance(0.5) ? this.#lease() : this.#settle()
    if (random.chance(0.3)) return this.#report()
    if (random.chance(0.5)) return this.#commit()
    return random.chance(0.5) ? this.#join() : this.#leave()
  }

  check(): void {
    const { state, shard } = this.#group
    assert.deepEqual([...state.members.keys()].sort(), [...this.#members.keys()].sort())
    assert.equal(
      state.lost,
      pluck(this.#naive, 'lost').reduce((a, b) => a + b),
    )
    for (const {
      index,
      owner,
      fence,
      releaseBy = Infinity,
      next,
      attempts,
      retryAt = 0,
      records,
    } of state.partitions) {
      const naive = this.#naive[index]!
      assert.deepEqual(
        [next, attempts, retryAt, records?.parkedOffsets() ?? []],
        [naive.next, naive.attempts, naive.retryAt > shard.at ? naive.retryAt : 0, naive.parked],
      )
      if (owner === undefined) {
        assert.ok(
          naive.holder === undefined
            ? [...this.#members.values()].every(({ isDraining }) => isDraining)
            : naive.until < Infinity,
          'a partition has no owner',
        )
        continue
      }
      if (naive.fence === undefined || naive.holder !== owner) {
        naive.grant(owner, fence)
        this.#claims.push({ member: owner, partition: index, fence })
      }
      assert.equal(fence, naive.fence)
      assert.ok(
        releaseBy >= Math.min(naive.until, this.#members.get(owner)!.leaseEndsAt),
        'a handover is too early',
      )
      naive.until = releaseBy
      if (this.#members.get(owner)!.isDraining)
        assert.ok(releaseBy < Infinity, 'a stopping member keeps a partition')
    }
    for (const member of this.#members.values())
      member.leaseEndsAt = Math.max(member.leaseEndsAt, shard.at + state.config.leaseMs)
    this.#checkViews()
  }

  #checkViews(): void {
    const group = this.#group
    const owned = Array.from(this.#members, ([member, { instance }]) => group.owned(member, instance))
    const views = JSON.stringify(
      owned.map((list) =>
        list.map((each) => [each.fence, each.isBackingOff, each.releaseInMs === undefined]),
      ),
    )
    assert.ok(
      views === this.#views || group.shard.last.reassigned.has(group.state),
      'members are not notified',
    )
    this.#views = views
    const loads = [...this.#members.values()].flatMap(({ isDraining }, index) =>
      isDraining ? [] : owned[index]!.length,
    )
    if (this.#naive.every(({ until }) => until === Infinity))
      assert.ok(Math.max(...loads) - Math.min(...loads) <= 1)
  }

  #join(): void {
    const member = this.#random.pick(['a', 'b', 'c'])
    const instance = this.#group.newRequest()
    const isResumed = this.#random.chance(0.4)
    this.#group.send({ kind: 'join', member, instance, isResumed })
    this.#members.set(member, { instance, leaseEndsAt: 0 })
    this.#instances.push({ member, instance })
    for (const naive of this.#naive) {
      if (naive.holder !== member) continue
      if (!isResumed) naive.crash(this.#group.state.config, this.#group.shard.at)
      naive.fence = undefined
    }
  }

  #leave(): void {
    const { member = '', instance = '' } = recent(this.#random, this.#instances) ?? {}
    const why = this.#random.pick(['left', 'removed', 'expired', 'draining'] as const)
    this.#group.leave(member, why, instance)
    const known = this.#members.get(member)
    const isCurrent = known?.instance === instance
    if (why === 'draining') return void (isCurrent && (known.isDraining = true))
    const { state, shard } = this.#group
    const hasStopped = why === 'left' || (why === 'expired' && state.longLeaseEndsAt <= shard.at)
    if (isCurrent) this.#members.delete(member)
    for (const [index, naive] of this.#naive.entries()) {
      const isOwner = isCurrent && naive.holder === member
      if (why === 'expired' && isOwner) naive.crash(state.config, shard.at)
      if ((hasStopped && isOwner) || (why === 'left' && naive.holder === instance)) naive.free()
      else if (isOwner) {
        const until = this.#group.state.partitions[index]!.releaseBy ?? 0
        assert.ok(
          why === 'expired' || until >= Math.min(naive.until, known.leaseEndsAt),
          'a removed member may still be working',
        )
        Object.assign(naive, { holder: instance, fence: undefined, until })
      }
    }
  }

  /** A member asks for more time, or its broker reports that it is silent. */
  #report(): void {
    const { state, shard } = this.#group
    const claim = recent(this.#random, this.#claims)
    if (claim === undefined) return
    const naive = this.#naive[claim.partition]!
    const isAlone = this.#random.chance(0.5)
    const silence = { ...claim, isAlone, endOffset: naive.next + (isAlone ? 1 : 4) }
    const isExtension = this.#random.chance(0.3)
    this.#group.commit(claim.member, isExtension ? { extend: [claim] } : { silent: [silence] })
    if (claim.fence !== naive.fence) return
    if (isExtension) naive.until = Math.max(naive.until, shard.at + state.config.leaseMs)
    else naive.silence = { ...silence, next: naive.next }
    assert.ok(
      (state.partitions[claim.partition]!.releaseBy ?? Infinity) >= naive.until,
      'an extension is ignored',
    )
  }

  #commit(): void {
    const random = this.#random
    const group = this.#group
    const claim = recent(random, this.#claims)
    if (claim === undefined) return
    const naive = this.#naive[claim.partition]!
    const offset = Math.max(0, naive.next + random.pick([-1, 0, 0, 3]))
    const [isFailure, isRelease] = [random.chance(0.4), random.chance(0.2)]
    const failure = random.pick([{}, {}, { park: true }, { isReleased: true, delayMs: 2_000 }])
    const fenced = group.commit(claim.member, {
      ...(isFailure
        ? { failed: [{ ...claim, ...failure, offset }] }
        : { positions: [{ ...claim, nextOffset: offset, logStart: naive.start }] }),
      release: isRelease ? [claim] : [],
    })
    assert.deepEqual(fenced, claim.fence === naive.fence ? [] : [claim.partition])
    if (fenced.length > 0) return
    if (!isFailure) naive.skipTrimmed()
    naive.commit(offset)
    if (isFailure && offset === naive.next) {
      naive.fail(
        { ...failure, as: failure.isReleased ? 'released' : 'failed' },
        group.state.config,
        group.shard.at,
      )
    }
    if (isFailure) naive.fence = undefined
    if (isRelease) naive.free()
  }

  #lease(): void {
    const { shard, state, availability } = this.#group
    const ready = this.#naive.filter(
      ({ holder, retryAt }) => holder === undefined && retryAt <= shard.at && this.#members.size === 0,
    )
    const lease = this.#group.tryLease(3)
    assert.equal(availability.deliveries, ready.length)
    if ('why' in lease) return assert.equal(ready.length, 0)
    const [partition] = lease.runs[0]!
    const naive = this.#naive[partition]!
    assert.ok(ready.includes(naive))
    assert.deepEqual(lease.runs, [[partition, naive.next, naive.isSuspect(state.config) ? 1 : 3]])
    naive.grant(lease.delivery, lease.delivery)
    naive.until = shard.at + state.config.leaseMs
    naive.leased = pluck(recordsInRuns(lease.runs), 'offset')
    this.#leases.push(lease)
  }

  #settle(): void {
    const { shard, state } = this.#group
    const lease = recent(this.#random, this.#leases)
    if (lease === undefined) return
    const naive = this.#naive[lease.runs[0]![0]]!
    const { how, outcomes } = randomSettle(this.#random, lease)
    const { expiresAt = 0, lost } = this.#group.settle(lease, how)
    const isHolder = naive.holder === lease.delivery
    const kinds = outcomes.map(([, outcome]) => outcome?.as)
    for (const [index, [{ offset }, outcome]] of outcomes.entries()) {
      if (naive.fence !== lease.delivery || !naive.leased.includes(offset)) continue
      if (offset < naive.next && !naive.parked.includes(offset)) continue
      const as = outcome?.as ?? (index < kinds.indexOf('failed') ? 'done' : undefined)
      if (as === 'done' && offset === naive.next) naive.commit(offset + 1)
      if (as === 'done' || as === undefined) continue
      naive.leased = isHolder ? naive.leased.filter((other) => other < offset) : []
      if (isHolder && offset === naive.next) naive.fail(outcome!, state.config, shard.at)
    }
    for (const { offset } of recordsInRuns(how.ack!))
      assert.ok(offset < naive.next || pluck(lost, 'offset').includes(offset))
    if (!isHolder) return assert.equal(expiresAt, 0)
    naive.until = Math.max(naive.until, expiresAt)
    const hasStopped = kinds.at(-1) === 'done' || kinds.includes('failed') || !kinds.includes(undefined)
    if (naive.fence === lease.delivery ? !naive.leased.includes(naive.next) : hasStopped) naive.free()
  }

  #administer(): void {
    const random = this.#random
    const group = this.#group
    const partition = random.integer(this.#naive.length)
    const naive = this.#naive[partition]!
    const offset = random.integer(naive.next + 4)
    const action = random.pick(['seek', 'trim', 'grow', 'configure', 'retry', 'park'] as const)
    if (action === 'retry' || action === 'park') {
      const target = random.pick([naive.next, naive.next, offset])
      group.send({ kind: 'act', request: group.newRequest(), action, runs: [[partition, target, 1]] })
      if (target === naive.next && action === 'park') naive.park()
      else if (target === naive.next) naive.retryAt = 0
    } else if (action === 'seek') {
      group.seek(partition, offset)
      naive.seek(offset)
    } else if (action === 'trim') {
      naive.trim(Math.max(naive.start, offset))
      group.trim(partition, naive.start)
    } else if (action === 'grow') {
      group.logs.push({ partition: this.#naive.length, start: 0, end: LOG_END })
      group.send({ kind: 'grow', partitions: this.#naive.push(new NaivePartition(this.#naive.length)) })
    } else group.alter({ config: { leaseMs: random.pick([5_000, LEASE_MS, 4 * LEASE_MS]) } })
  }
}
