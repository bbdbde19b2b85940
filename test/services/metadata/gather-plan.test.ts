import assert from 'node:assert/strict'
import { test } from 'node:test'
import { brokerId, groupId, type BrokerId } from '../../../src/base/ids.ts'
import {
  GATHER_PERIODS,
  GATHERED_TOPICS_MAX,
  GATHERS_MAX,
  isLight,
  nextGatherPlan,
  type GatherDecision,
  type FirstGroup,
} from '../../../src/services/metadata/placement/gather-plan.ts'

const { light: LIGHT_PERIODS, stay: STAY_PERIODS } = GATHER_PERIODS
const BROKERS = [1, 2, 3].map(brokerId)

/** Topics of three partitions, on three brokers. */
class Topics {
  candidates = BROKERS
  away: BrokerId | undefined
  changeCount = 0
  #plan = new Map<FirstGroup, GatherDecision>()
  #period = 0
  #lightCounts: number[] = []

  /** Lets periods pass with one load for each topic. Returns how many topics each broker then leads. */
  pass(periods: number, loads: readonly number[]): number[] {
    for (let done = 0; done < periods; done++) {
      this.#lightCounts = loads.map((load, at) => (isLight(load) ? (this.#lightCounts[at] ?? 0) + 1 : 0))
      const topics = loads.map((load, at) => ({
        key: groupId(at + 1),
        load,
        partitionCount: 3,
        lightCount: this.#lightCounts[at]!,
        candidates: this.candidates,
      }))
      const before = this.#plan
      this.#plan = nextGatherPlan(before, topics, ++this.#period, (broker) => broker !== this.away)
      for (const [key, { leader }] of this.#plan) if (leader !== before.get(key)?.leader) this.changeCount++
    }
    return BROKERS.map((broker) => [...this.#plan.values()].filter(({ leader }) => leader === broker).length)
  }
}

const light = (length: number) => Array.from({ length }, () => 0.5)

test('only topics with sustained light traffic are gathered, each at the least loaded broker', () => {
  const [topics, loads] = [new Topics(), [0, 0.005, 1.1, 0.07, 0.27, 0.7]]
  assert.deepEqual(topics.pass(LIGHT_PERIODS - 1, loads), [0, 0, 0])
  assert.deepEqual(topics.pass(1, loads), [1, 1, 1])
  topics.pass(3 * STAY_PERIODS, loads)
  assert.equal(topics.changeCount, 3)
})

test('a topic spreads out at twice the light load, and then stays spread for a while', () => {
  const topics = new Topics()
  topics.pass(LIGHT_PERIODS, [0.9])
  assert.deepEqual(topics.pass(2 * STAY_PERIODS, [1.9]), [1, 0, 0])
  assert.deepEqual(topics.pass(1, [2.1]), [0, 0, 0])
  assert.deepEqual(topics.pass(STAY_PERIODS - 1, [0.9]), [0, 0, 0])
  assert.deepEqual(topics.pass(1, [0.9]), [1, 0, 0])
})

test('a topic keeps its broker through a pause or a restart, but not for ever', () => {
  for (const [load, away] of [
    [0, undefined],
    [0.5, BROKERS[0]],
  ] as const) {
    const topics = new Topics()
    topics.pass(LIGHT_PERIODS, light(1))
    topics.away = away
    assert.deepEqual(topics.pass(STAY_PERIODS - 1, [load]), [1, 0, 0])
    assert.deepEqual(topics.pass(1, [load]), [0, 0, 0])
  }
})

test('nothing is gathered while a broker is away', () => {
  const topics = new Topics()
  topics.away = BROKERS[2]
  assert.deepEqual(topics.pass(STAY_PERIODS, light(3)), [0, 0, 0])
})

test('a new broker gets its share of the gathered topics, and one that may not lead loses them', () => {
  const topics = new Topics()
  topics.candidates = BROKERS.slice(0, 2)
  assert.deepEqual(topics.pass(LIGHT_PERIODS, light(10)), [5, 5, 0])
  topics.candidates = BROKERS
  assert.deepEqual(topics.pass(3 * STAY_PERIODS, light(10)), [3, 4, 3])
  assert.equal(topics.changeCount, 13)
  topics.candidates = BROKERS.slice(1)
  assert.deepEqual(topics.pass(1, light(10)), [0, 4, 3])
})

test('any number of light topics causes a bounded rate of transfers, and a bounded plan', () => {
  const [topics, loads] = [new Topics(), light(GATHERED_TOPICS_MAX + 20)]
  topics.pass(LIGHT_PERIODS, loads)
  assert.equal(topics.changeCount, Math.floor(GATHERS_MAX / 3))
  assert.deepEqual(topics.pass(102, loads), [334, 333, 333])
})
