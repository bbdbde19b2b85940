import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { brokerId, topicId, type BrokerId } from '../../../../src/base/ids.ts'
import type { Topic } from '../../../../src/base/topic.ts'
import { DEFAULT_TOPIC_CONFIG } from '../../../../src/base/topic-settings.ts'
import {
  controllerVoters,
  isStuck,
  planChanges,
  planGrowth,
  type PlanningSnapshot,
} from '../../../../src/services/metadata/operations/operation-plan.ts'
import { planRebalance } from '../../../../src/services/metadata/operations/rebalance-plan.ts'
import { pluck } from '../../../support/lists.ts'
import { ids, placedOn } from '../command-arbitrary.ts'

interface Scene {
  readonly partitions: readonly (readonly number[])[]
  /** Brokers that may get replicas, by their failure domains. */
  readonly brokers: Readonly<Record<number, string>>
  readonly dead?: readonly number[]
  readonly leaderDomains?: string | null
}

function snapshotOf({ partitions, brokers, dead = [], leaderDomains = null }: Scene): PlanningSnapshot {
  const topic: Topic = {
    id: topicId('t1'),
    name: 'a',
    config: { ...DEFAULT_TOPIC_CONFIG, leaderDomains },
    partitions: partitions.map((replicas, index) => placedOn(index, index + 1, ...replicas)),
    createdAtMs: 0,
    revision: 1,
  }
  return {
    topics: () => [topic],
    loads: Object.entries(brokers).map(([id, failureDomain]) => ({
      id: brokerId(Number(id)),
      failureDomain,
      machine: String(Number(id) % 1_000),
      replicaCount: partitions.filter((replicas) => replicas.includes(Number(id))).length,
      leaderCount: 0,
    })),
    failureDomainOf: (broker) => brokers[broker],
    canTake: (broker) => !dead.includes(broker),
    hasMajority: ({ replicas }) =>
      replicas.filter((broker) => !dead.includes(broker)).length * 2 > replicas.length,
  }
}

const drain = (broker: number) => ({ kind: 'drain-broker', broker: brokerId(broker) }) as const
const targets = (scene: Scene, countMax = 8) =>
  planChanges(drain(1), snapshotOf(scene), countMax).map(({ target }) => target)

test('each replica goes to the least loaded live broker, and what was planned a moment ago counts', () => {
  const brokers = { 2: 'b', 3: 'c', 4: 'd', 5: 'e', 6: 'f' }
  const partitions = [
    [1, 2, 3],
    [2, 1, 3],
    [1, 2, 3],
    [2, 3, 4],
  ]
  assert.deepEqual(targets({ brokers, partitions, dead: [6] }), [ids(5, 2, 3), ids(2, 4, 3), ids(5, 2, 3)])
  assert.equal(targets({ brokers, partitions }, 2).length, 2)
})

test('replicas stay in different failure domains as long as there is one', () => {
  const brokers = { 2: 'x', 3: 'y', 4: 'x', 5: 'z' }
  assert.deepEqual(targets({ brokers, partitions: [[1, 2, 3], [5, 3], [5, 1, 3], [5]] }), [
    ids(5, 2, 3),
    ids(5, 4, 3),
  ])
  assert.deepEqual(targets({ brokers: { 2: 'x', 3: 'y', 4: 'x' }, partitions: [[1, 2, 3]] }), [ids(4, 2, 3)])
})

test('a replica without a target waits, unless its broker is removed by force', () => {
  const scene = { brokers: { 2: 'x', 3: 'y' }, partitions: [[1, 2, 3], [1]] }
  assert.deepEqual(targets(scene), [ids(2)])
  assert.equal(isStuck(drain(1), snapshotOf(scene)), true)
  assert.equal(isStuck(drain(1), snapshotOf({ ...scene, brokers: { 2: 'x', 3: 'y', 4: 'z' } })), false)
  const forced = { kind: 'remove-broker', broker: brokerId(1), isForced: true } as const
  assert.deepEqual(pluck(planChanges(forced, snapshotOf(scene), 8), 'target'), [ids(2, 3), ids(2)])
  assert.deepEqual(targets({ ...scene, brokers: { 2: 'x', 3: 'y', 4: 'z' }, dead: [4] }), [ids(2)])
})

test('within one failure domain, moves and a rebalance keep replicas on different machines', () => {
  const brokers = { 2: 'a', 3: 'a', 1002: 'a', 1004: 'a' }
  assert.deepEqual(targets({ brokers, partitions: [[1, 2, 3], [1004]] }), [ids(1004, 2, 3)])
  const [move] = planRebalance(snapshotOf({ brokers, partitions: [[2, 1002, 3]] }), 8)
  assert.deepEqual(move?.target.map((id) => id % 1_000).sort(), [2, 3, 4])
})

function voters(now: {
  voters: readonly number[]
  staying: readonly number[]
  self?: number
  dead?: readonly number[]
}) {
  return controllerVoters({
    voters: ids(...now.voters),
    staying: ids(...now.staying),
    self: brokerId(now.self ?? now.voters[0]!),
    isVoting: (broker: BrokerId) => !(now.dead ?? []).includes(broker),
    machineOf: (broker) => String(broker % 1_000),
  })
}

test('from three machines on, no machine has two voters', () => {
  const staying = [1, 2, 3, 1001, 1002, 1003]
  assert.equal(voters({ voters: [1, 2, 3], staying }), undefined)
  assert.deepEqual(voters({ voters: [1, 1001], staying }), ids(1, 2, 3))
  assert.deepEqual(
    voters({ voters: [1, 2, 1001, 1002, 2001], staying: [...staying, 2001], dead: [2] }),
    ids(1, 3, 1002),
  )
  assert.deepEqual(voters({ voters: [1, 2, 3], staying: staying.filter((id) => id !== 3) }), ids(1, 2, 1003))
  // The third machine is down.
  assert.equal(voters({ voters: [1, 2, 1001], staying, dead: [3, 1003] }), undefined)
  assert.deepEqual(voters({ voters: [1], staying: [1, 1001, 2001] }), ids(1, 1001, 2001))
})

test('the metadata has one, two, three or five voters as the cluster grows, and founders keep their votes', () => {
  assert.equal(voters({ voters: [1], staying: [1] }), undefined)
  assert.deepEqual(voters({ voters: [1], staying: [1, 2] }), ids(1, 2))
  assert.deepEqual(voters({ voters: [1, 2], staying: [1, 2, 3] }), ids(1, 2, 3))
  assert.equal(voters({ voters: [1, 2, 3], staying: [1, 2, 3, 4] }), undefined)
  assert.deepEqual(voters({ voters: [1, 2, 3], staying: [1, 2, 3, 4, 5, 6] }), ids(1, 2, 3, 4, 5))
  assert.equal(voters({ voters: [1, 2, 3, 4, 5, 6, 7], staying: [1, 2, 3, 4, 5, 6, 7] }), undefined)
  assert.equal(voters({ voters: [1, 2, 3, 4], staying: [1, 2, 3, 4] }), undefined)
})

test('a leaving voter is replaced by a live broker, or the voters shrink to an odd number', () => {
  assert.deepEqual(voters({ voters: [1, 2, 3], staying: [1, 3, 4, 5] }), ids(1, 3, 4))
  assert.deepEqual(voters({ voters: [1, 2, 3], staying: [1, 3, 4, 5], dead: [4] }), ids(1, 3, 5))
  assert.deepEqual(voters({ voters: [1, 2, 3], staying: [1, 3] }), ids(1, 3))
  assert.deepEqual(voters({ voters: [1, 2, 3, 4, 5], staying: [1, 2, 3, 5], self: 5 }), ids(1, 2, 5))
  assert.deepEqual(voters({ voters: [1, 2, 3], staying: [2, 3, 4], dead: [4] }), ids(2, 3))
})

test('the chosen voters exclude leaving brokers and are stable', () => {
  const some = fc.uniqueArray(fc.integer({ min: 1, max: 8 }), { minLength: 1, maxLength: 7 })
  fc.assert(
    fc.property(some, some, some, (before, staying, dead) => {
      const sorted = staying.toSorted((a, b) => a - b)
      const next = voters({ voters: before, staying: sorted, dead })
      if (next === undefined) return
      assert.ok(next.length >= 1 && next.length <= 7)
      assert.ok(next.every((broker) => staying.includes(broker)))
      const again = voters({ voters: next.map(Number), staying: sorted, dead })
      assert.equal(again, undefined)
    }),
    { numRuns: 1_000 },
  )
})

test('a partition gets its missing replicas in unused failure domains, on live brokers', () => {
  const snapshot = snapshotOf({
    partitions: [[1]],
    brokers: { 1: 'a', 2: 'a', 3: 'b', 4: 'b', 5: 'c', 6: 'c' },
    dead: [5],
  })
  assert.deepEqual(planGrowth(snapshot, 8), [])
  const [topic] = snapshot.topics()
  const short = { ...topic!, partitions: [{ ...topic!.partitions[0]!, replicationFactor: 3 }] }
  const [change] = planGrowth({ ...snapshot, topics: () => [short] }, 8)
  assert.deepEqual(change!.target.toSorted(), ids(1, 3, 6))
})

test('a rebalance in steps ends, never uses fewer failure domains, and evens out brokers that have their own', () => {
  const replicas = fc.shuffledSubarray([1, 2, 3, 4], { minLength: 1, maxLength: 3 })
  const domains = fc.constantFrom('abcdef', 'aabbcc', 'aaaabc', 'aaaaaa')
  fc.assert(
    fc.property(fc.array(replicas, { maxLength: 40 }), domains, (before, letters) => {
      const brokers = Object.fromEntries(letters.split('').map((letter, at) => [at + 1, letter]))
      const partitions: (readonly number[])[] = [...before]
      for (let round = 0; ; round++) {
        assert.ok(round < 200, 'The rebalance does not end.')
        const planned = planRebalance(snapshotOf({ partitions, brokers }), 8)
        if (planned.length === 0) break
        for (const { group, target } of planned) partitions[group - 1] = target
      }
      for (const [at, set] of partitions.entries()) {
        assert.equal(new Set(set).size, before[at]!.length)
        assert.equal(new Set(set.map((id) => brokers[id])).size, Math.min(set.length, new Set(letters).size))
      }
      const counts = pluck(snapshotOf({ partitions, brokers }).loads, 'replicaCount')
      if (letters === 'abcdef') assert.ok(Math.max(...counts) - Math.min(...counts) <= 1, counts.join())
    }),
  )
})

test('rebalancing ends with each preferred leader in the first leader domain, and a drain keeps a replica there', () => {
  const brokers = { 1: 'a', 2: 'a', 3: 'b', 4: 'c', 5: 'd', 6: 'e' }
  const set = fc.uniqueArray(fc.integer({ min: 1, max: 6 }), { minLength: 3, maxLength: 3 })
  fc.assert(
    fc.property(fc.array(set, { minLength: 1, maxLength: 12 }), (before) => {
      const partitions: (readonly number[])[] = [...before]
      for (let round = 0; ; round++) {
        assert.ok(round < 100, 'The rebalance does not end.')
        const planned = planRebalance(snapshotOf({ partitions, brokers, leaderDomains: 'a,e' }), 8)
        if (planned.length === 0) break
        for (const { group, target } of planned) partitions[group - 1] = target
      }
      assert.ok(partitions.every(([leader]) => leader! <= 2))
    }),
    { numRuns: 30 },
  )
  const { 1: _, ...staying } = brokers
  const scene = { brokers: staying, partitions: [[1, 3, 4], [2], [2]], leaderDomains: 'a' }
  assert.deepEqual(targets(scene), [ids(2, 3, 4)])
})
