import assert from 'node:assert/strict'
import { test } from 'node:test'
import { bestCopy, type Copy } from '../../../src/broker/recovery/recovery-plan.ts'
import { brokerId } from '../../../src/base/ids.ts'

/** `chains` are the chain values from `commit` on. */
function copy(broker: number, round: number, commit: number, chains: readonly number[] | undefined): Copy {
  const accepted = { config: 1, round, broker: brokerId(1) }
  const lastSlot = commit + (chains?.length ?? 1) - 1
  const facts = { broker, accepted, commit, lastSlot, tailChains: chains, damagedCount: 0, voters: [] }
  return facts as unknown as Copy
}

test('the best copy has the highest ballot, and then the longest log', () => {
  assert.equal(bestCopy([copy(1, 1, 5, [50, 61, 71, 81]), copy(2, 2, 5, [50, 62])])?.broker, 2)
  assert.equal(bestCopy([copy(1, 2, 6, [60]), copy(2, 2, 5, [50, 60, 70])])?.broker, 2)
})

test('a copy that lacks or contradicts a chosen entry is never the best', () => {
  const learner = copy(3, 0, 7, [70])
  assert.equal(bestCopy([copy(1, 2, 5, [50, 60]), learner])?.broker, 3)
  assert.equal(bestCopy([copy(1, 2, 5, [50, 61, 71, 81]), learner])?.broker, 3)
})

test('a copy with a damaged tail cannot continue', () => {
  assert.equal(bestCopy([copy(1, 2, 5, undefined), copy(2, 1, 4, [40])])?.broker, 2)
  assert.equal(bestCopy([copy(1, 2, 5, undefined)]), undefined)
})
