import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  beginChange,
  cancelChange,
  assignedBrokers,
  holdersOf,
  recordConfiguration,
  sameBrokers,
  switchOver,
} from '../../../../src/services/metadata/placement/placement-change.ts'
import { ids, placedOn } from '../command-arbitrary.ts'

const PLACED = placedOn(0, 7, 1, 2, 3)

test('the new replicas learn first, and the old ones go when the new configuration is recorded', () => {
  const learning = beginChange(PLACED, 'op1', ids(4, 2, 3))
  assert.deepEqual(learning.replicas, [1, 2, 3])
  assert.deepEqual(learning.learners, [4])
  assert.deepEqual(assignedBrokers(learning), [1, 2, 3, 4])
  const switching = switchOver(learning)
  assert.deepEqual(holdersOf(switching), [1, 2, 3, 4])
  const recorded = recordConfiguration(switching, 2, ids(2, 3, 4))
  assert.deepEqual(recorded, { ...placedOn(0, 7, 4, 2, 3), configuration: 2 })
})

test('another order of the same brokers needs no new configuration', () => {
  assert.deepEqual(beginChange(PLACED, 'op1', ids(3, 1, 2)), placedOn(0, 7, 3, 1, 2))
})

test('cancelling a learning change restores the placement', () => {
  assert.deepEqual(cancelChange(beginChange(PLACED, 'op1', ids(4, 5, 6))), PLACED)
  assert.equal(cancelChange(PLACED), undefined)
})

test('cancelling a switching change reverts it, and keeps all copies until a configuration is recorded', () => {
  const switching = switchOver(beginChange(PLACED, 'op1', ids(4, 5, 3)))
  const turned = cancelChange(switching)!
  assert.deepEqual(turned.change, { operation: 'op1', target: ids(1, 2, 3), phase: 'switching' })
  assert.deepEqual(holdersOf(turned), [1, 2, 3, 4, 5])
  assert.equal(cancelChange(turned), undefined)
  // The reconfiguration had already happened when the change was cancelled.
  const there = recordConfiguration(turned, 2, ids(3, 4, 5))
  assert.deepEqual([there.replicas, there.learners], [ids(3, 4, 5), ids(1, 2)])
  assert.deepEqual(recordConfiguration(there, 3, ids(1, 2, 3)), { ...PLACED, configuration: 3 })
  // Or it had not, and a new configuration with the same replicas fences it.
  assert.deepEqual(recordConfiguration(turned, 2, ids(1, 2, 3)), { ...PLACED, configuration: 2 })
})

test('an unexpected configuration is recorded unchanged', () => {
  const recorded = recordConfiguration(PLACED, 4, ids(1, 2))
  assert.deepEqual(recorded, { ...placedOn(0, 7, 1, 2), configuration: 4 })
})

test('brokers are compared without their order', () => {
  assert.ok(sameBrokers(ids(1, 2), ids(2, 1)))
  assert.ok(!sameBrokers(ids(1, 2), ids(2, 3)))
  assert.ok(!sameBrokers(ids(1), ids(1, 2)))
})
