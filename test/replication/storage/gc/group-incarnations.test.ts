import assert from 'node:assert/strict'
import { test } from 'node:test'
import { GROUP_ID_MAX, groupId, type GroupId } from '../../../../src/base/ids.ts'
import {
  PERMANENT,
  groupOfIncarnation,
  GroupIncarnations,
  INCARNATIONS_MAX,
} from '../../../../src/replication/storage/gc/group-incarnations.ts'

const GROUP = groupId(GROUP_ID_MAX)

test('each incarnation has its own number, starting with the group id', () => {
  const incarnations = new GroupIncarnations()
  const numbers = new Set([incarnations.begin(GROUP)])
  assert.ok(numbers.has(GROUP))
  // More than a drain each night for three years.
  for (let life = 1; life <= 1_000; life++) {
    incarnations.end(incarnations.numberOf(GROUP), life)
    assert.equal(incarnations.minConfigurationOf(GROUP), life)
    numbers.add(incarnations.begin(GROUP))
    assert.equal(incarnations.minConfigurationOf(GROUP), 0)
  }
  assert.equal(numbers.size, 1_001)
  for (const number of numbers) assert.equal(groupOfIncarnation(number), GROUP)
  const last = (GROUP + INCARNATIONS_MAX * (GROUP_ID_MAX + 1)) as GroupId
  assert.ok(last < 2 ** 48, 'Journal and index have 48 bits for it.')
  incarnations.found(last)
  incarnations.end(last, 1)
  assert.throws(() => incarnations.begin(GROUP), /maximum number of incarnations\. Found: \d+\.$/)
})

test('starts no incarnation while one exists, or after a permanent deletion', () => {
  const incarnations = new GroupIncarnations()
  assert.equal(incarnations.begin(GROUP), incarnations.begin(GROUP))
  incarnations.end(GROUP, PERMANENT)
  assert.ok(incarnations.isDeleted(GROUP))
  assert.throws(() => incarnations.begin(GROUP), /deleted/)
})

test('recovery that finds several incarnations in any order knows the newest', () => {
  const before = new GroupIncarnations()
  before.end(before.begin(GROUP), 2)
  const second = before.begin(GROUP)
  const incarnations = new GroupIncarnations()
  incarnations.found(second)
  incarnations.found(GROUP)
  incarnations.end(GROUP, 2)
  assert.equal(incarnations.numberOf(GROUP), second)
  assert.equal(incarnations.hasEnded(GROUP), false)
})
