import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CommitQueue } from '../../../../src/services/groups/members/commit-queue.ts'
import type { MemberCommit } from '../../../../src/services/groups/port/groups.ts'

const STALE = 1
const INVALID = 99
const at = (nextOffset: number, more = {}) => ({
  positions: [{ partition: 0, fence: 2, nextOffset, ...more }],
})

/** Adds the commits while another one is in flight. */
async function sendAll(commits: readonly MemberCommit[]) {
  const sent: MemberCommit[] = []
  const queue = new CommitQueue(async (commit) => {
    const { positions = [] } = commit
    if (positions.some(({ nextOffset }) => nextOffset === INVALID)) throw new Error('invalid')
    sent.push(commit)
    return positions.filter(({ fence }) => fence === STALE).map(({ partition }) => partition)
  })
  void queue.add(at(0))
  const results = await Promise.all(commits.map((commit) => queue.add(commit).catch(() => 'rejected')))
  return { sent: sent.slice(1), results }
}

test('waiting commits send only their highest position, which never overtakes a failure', async () => {
  const failed = [{ partition: 0, fence: 2, offset: 3 }]
  const { sent } = await sendAll([at(1), at(3), at(2), { failed }, at(5)])
  assert.deepEqual(sent, [{ ...at(3), failed }, at(5)])
})

test('records that were acknowledged before a trimmed range do not count as lost', async () => {
  const { sent } = await sendAll([at(3), at(11, { logStart: 10 }), at(12)])
  assert.deepEqual(sent, [{ positions: [...at(3).positions, ...at(12, { logStart: 10 }).positions] }])
})

test('a stale or invalid commit does not affect the others', async () => {
  const { results } = await sendAll([
    at(1, { fence: STALE }),
    at(1, { partition: 1 }),
    at(2),
    at(INVALID),
    at(3),
  ])
  assert.deepEqual(results, [[0], [], [], 'rejected', []])
})

test('the waiting commits are bounded', async () => {
  const { results } = await sendAll([
    { positions: Array.from({ length: 20_000 }, () => at(1).positions[0]!) },
    at(2),
  ])
  assert.deepEqual(results, [[], 'rejected'])
})
