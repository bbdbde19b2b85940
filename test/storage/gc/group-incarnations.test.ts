import assert from 'node:assert/strict'
import { test } from 'node:test'
import { GROUP_ID_MAX, groupId, type GroupId } from '../../../src/types/ids.ts'
import {
  PERMANENT,
  groupOf,
  GroupIncarnations,
  LIVES_MAX,
} from '../../../src/storage/gc/group-incarnations.ts'

const GROUP = groupId(GROUP_ID_MAX)

test('each life of a group has a number of its own, the first one the group id', () => {
  const lives = new GroupIncarnations()
  const numbers = new Set([lives.begin(GROUP)])
  assert.ok(numbers.has(GROUP))
  // More than a drain each night for three years.
  for (let life = 1; life <= 1_000; life++) {
    lives.end(lives.numberOf(GROUP), life)
    assert.equal(lives.minConfigurationOf(GROUP), life)
    numbers.add(lives.begin(GROUP))
    assert.equal(lives.minConfigurationOf(GROUP), 0)
  }
  assert.equal(numbers.size, 1_001)
  for (const number of numbers) assert.equal(groupOf(number), GROUP)
  const last = (GROUP + LIVES_MAX * (GROUP_ID_MAX + 1)) as GroupId
  assert.ok(last < 2 ** 48, 'Journal and index have 48 bits for it.')
  lives.found(last)
  lives.end(last, 1)
  assert.throws(() => lives.begin(GROUP), /bounded number of times\. Found: \d+\.$/)
})

test('begins no life while one lasts, and none after an end for good', () => {
  const lives = new GroupIncarnations()
  assert.equal(lives.begin(GROUP), lives.begin(GROUP))
  lives.end(GROUP, PERMANENT)
  assert.ok(lives.isOverForGood(GROUP))
  assert.throws(() => lives.begin(GROUP), /deleted/)
})

test('a start that finds several lives in any order knows the newest', () => {
  const before = new GroupIncarnations()
  before.end(before.begin(GROUP), 2)
  const second = before.begin(GROUP)
  const lives = new GroupIncarnations()
  lives.found(second)
  lives.found(GROUP)
  lives.end(GROUP, 2)
  assert.equal(lives.numberOf(GROUP), second)
  assert.equal(lives.isOver(GROUP), false)
})
