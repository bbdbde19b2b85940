import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DEFAULT_TOPIC_CONFIG, topicSettings, type TopicConfig } from '../../../../src/base/topic-settings.ts'
import { configError, SynodError } from '../../../../src/base/errors.ts'
import {
  changeProblem,
  configProblem,
  isTopicName,
  sameConfig,
} from '../../../../src/services/metadata/machine/topic-config.ts'

const MiB = 1024 * 1024

function problemOf(change: Partial<TopicConfig>, replicationFactor = 3): string | undefined {
  return configProblem(topicSettings.merge(DEFAULT_TOPIC_CONFIG, change), replicationFactor)?.field
}

test('the defaults are right for every number of replicas', () => {
  for (let count = 1; count <= 7; count++) assert.equal(configProblem(DEFAULT_TOPIC_CONFIG, count), undefined)
})

test('each number passes at its bounds and is refused beyond them', () => {
  const bounds: [keyof TopicConfig, number, number][] = [
    ['maxRecordBytes', 1, 10 * MiB],
    ['maxLagMs', 100, 3_600_000],
    ['maxLagSlots', 1, 1_000_000],
    ['dedupWindowMs', 1_000, 604_800_000],
    ['dedupWindowCount', 1, 500_000],
    ['retentionMs', 1_000, Number.MAX_SAFE_INTEGER],
    ['retentionBytes', MiB, Number.MAX_SAFE_INTEGER],
  ]
  for (const [field, min, max] of bounds) {
    assert.equal(problemOf({ [field]: min }), undefined)
    assert.equal(problemOf({ [field]: max }), undefined)
    assert.equal(problemOf({ [field]: min - 1 }), field)
    assert.equal(problemOf({ [field]: max + 1 }), field)
    assert.equal(problemOf({ [field]: min + 0.5 }), field)
    assert.equal(problemOf({ [field]: 'many' } as unknown as Partial<TopicConfig>), field)
  }
})

test('null is accepted only by settings that define it', () => {
  assert.equal(problemOf({ retentionMs: null, retentionBytes: null, minInSync: null }), undefined)
  assert.equal(problemOf({ maxLagMs: null } as unknown as Partial<TopicConfig>), 'maxLagMs')
  assert.equal(problemOf({ closed: null } as unknown as Partial<TopicConfig>), 'closed')
})

test('minInSync lies between a majority and all replicas', () => {
  const allowed = (replicationFactor: number) =>
    [1, 2, 3, 4, 5, 6, 7].filter((minInSync) => problemOf({ minInSync }, replicationFactor) === undefined)
  assert.deepEqual(allowed(1), [1])
  assert.deepEqual(allowed(3), [2, 3])
  assert.deepEqual(allowed(4), [3, 4])
  assert.deepEqual(allowed(5), [3, 4, 5])
})

test('the dedup window of an existing topic cannot change', () => {
  const after = (change: Partial<TopicConfig>) =>
    changeProblem(DEFAULT_TOPIC_CONFIG, topicSettings.merge(DEFAULT_TOPIC_CONFIG, change), 3)
  assert.equal(after({ dedupWindowMs: 1_000 })?.field, 'dedupWindowMs')
  assert.equal(after({ dedupWindowCount: 9 })?.field, 'dedupWindowCount')
  assert.equal(after({ dedupWindowMs: 600_000, closed: true }), undefined)
  assert.equal(after({ minInSync: 1 })?.field, 'minInSync')
})

test('a problem becomes an error that names the value and what is allowed', () => {
  const error = configError(configProblem({ ...DEFAULT_TOPIC_CONFIG, minInSync: 1 }, 3)!)
  assert.ok(error instanceof SynodError)
  assert.equal(error.code, 'invalid-config')
  assert.equal(error.message, 'minInSync is 1, but each partition has 3 replicas.')
  assert.match(error.hint!, /2 to 3/)
  assert.deepEqual(error.facts, { field: 'minInSync' })
})

test('a setting that is one of a few words takes no other', () => {
  const problem = configProblem({ ...DEFAULT_TOPIC_CONFIG, onFull: 'drop' as 'trim' }, 3)
  assert.equal(problem?.detail, 'onFull is "drop".')
  assert.equal(problem?.hint, 'It must be "trim" or "reject".')
  assert.equal(configProblem({ ...DEFAULT_TOPIC_CONFIG, cleanup: 'none', onFull: 'reject' }, 3), undefined)
})

test('a change replaces only the known settings that it specifies', () => {
  const change = { maxLagMs: 200, retentionMs: undefined, extra: 1, __proto__: { closed: true } }
  const merged = topicSettings.merge(DEFAULT_TOPIC_CONFIG, change)
  assert.equal(merged.maxLagMs, 200)
  assert.equal(merged.retentionMs, null)
  assert.deepEqual(Object.keys(merged).sort(), Object.keys(DEFAULT_TOPIC_CONFIG).sort())
  assert.ok(!sameConfig(merged, DEFAULT_TOPIC_CONFIG))
  assert.ok(sameConfig({ ...merged }, merged))
})

test('only specified settings count as differences', () => {
  assert.deepEqual(topicSettings.differences({ closed: false, maxLagMs: 5 }, DEFAULT_TOPIC_CONFIG), [
    { field: 'config.maxLagMs', asked: 5, actual: 10_000 },
  ])
})

test('topic names are 1 to 249 letters, digits, dots, dashes and underscores, not beginning with a dot or dash', () => {
  for (const name of ['a', '0', 'orders', 'a.b-c_d', 'x'.repeat(249), 'constructor', '_a', '__proto__'])
    assert.ok(isTopicName(name), name)
  for (const name of ['', '.a', '-a', 'a/b', 'a b', 'ä', 'x'.repeat(250), 'a\n']) {
    assert.ok(!isTopicName(name), name)
  }
})
