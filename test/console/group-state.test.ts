import assert from 'node:assert/strict'
import { test } from 'node:test'

import { groupsText, memberEvents, seekText, stateOf, type Group } from '../../console/groups/state.ts'

const BEHIND: Group = {
  name: 'mailer',
  topic: 'orders',
  mode: 'ordered',
  paused: false,
  members: 2,
  lag: 1_800,
  lagMs: 60_000,
  parked: 0,
  unknownPartitions: 0,
  stuckPartitions: 0,
  fetches: 0,
  usedAt: '2026-01-31T12:00:00Z',
}
const rates = (appended: number, done: number) => ({ rates: { appended, done } })
const partition = { partition: 2, nextOffset: 4_336, leased: 0, waiting: 0, parked: 0 }
const failing = { ...partition, stuck: { attempts: 7 } }

const CASES: readonly (readonly [Partial<Group>, state: string, text: RegExp])[] = [
  [{ lag: 0, lagMs: 0, unknownPartitions: 1 }, 'Lag unknown', /1 partition of orders/],
  [{ paused: true, stuckPartitions: 1 }, 'Paused', /1,800 records behind in orders.*resumed/],
  [{ lag: 0, lagMs: 0 }, 'Up to date', /^No record of orders is waiting\.$/],
  [{ lag: 0, lagMs: 0, members: 0 }, 'Up to date', /No worker/],
  [{ lag: 40, lagMs: 300, ...rates(100, 90) }, 'Up to date', /90 records per second/],
  // The age is 0 if the oldest record could not be read.
  [{ lagMs: 0 }, 'Behind', /not been measured/],
  [{ blockedBy: 'parked', members: 0 }, 'Blocked', /Replay or dismiss/],
  [{ blockedBy: 'leased', ...rates(20, 10) }, 'Falling behind', /openMax/],
  [{ members: 0, ...rates(10, 0) }, 'No workers', /No worker is asking/],
  [{ members: 0, lagMs: 1_000, ...rates(10, 0) }, 'No workers', /No worker is asking/],
  [
    { stuckPartitions: 1, partitions: [failing], ...rates(1, 50) },
    'Stuck',
    /Partition 2 .* 4,336, whose delivery has failed 7 times/,
  ],
  [{ stuckPartitions: 3 }, 'Stuck', /each of 3 partitions/],
  [{ members: 0, fetches: 1, ...rates(0, 0) }, 'Stalled', /not finished a record/],
  [rates(30, 20), 'Falling behind', /finishes 20 records per second, but 30 arrive\. Add workers/],
  [{ ...rates(30, 20), partitions: [partition, partition] }, 'Falling behind', /more members would not help/],
  [rates(20, 30), 'Catching up', /in about 3 min\./],
  [{ members: 0, ...rates(0, 60) }, 'Catching up', /in about 30 s\./],
  [rates(100, 102), 'Keeping pace', /lag stays the same/],
]

test('the state of a group says how far behind it is, and whether that gets better', () => {
  for (const [change, name, text] of CASES) {
    const state = stateOf({ ...BEHIND, ...change })
    assert.equal(state.name, name, JSON.stringify(change))
    assert.match(state.text, text)
  }
})

test('the sentence of a list speaks only of the groups in it', () => {
  const [current, paused] = [
    { ...BEHIND, lag: 0 },
    { ...BEHIND, paused: true },
  ]
  assert.equal(groupsText([current], true), 'The only group is up to date.')
  assert.equal(groupsText([current, current], false), 'All 2 groups on this page are up to date.')
  assert.equal(groupsText([current, BEHIND, BEHIND], true), '2 of 3 groups are behind.')
  assert.equal(groupsText([current, BEHIND, paused], true), '1 of 3 groups needs attention.')
})

test('skipped and repeated records of a seek do not cancel out', () => {
  const moves = (...counts: number[]) => counts.map((records, partition) => ({ partition, records }))
  assert.equal(
    seekText(moves(5, -5, 1), { mode: 'ordered' }),
    'The group skips 6 records and delivers 5 records again.',
  )
  assert.equal(seekText(moves(0), { mode: 'ordered' }), 'The group stays where it is.')
  const partitions = [3, 4].map((waiting, partition) => ({
    partition,
    waiting,
    nextOffset: 0,
    leased: 0,
    parked: 0,
  }))
  assert.equal(
    seekText(moves(1, 0), { mode: 'queue', partitions }),
    'The group skips 1 record and gives up 3 records that wait for a retry.',
  )
})

test('the chart marks changes in the number of members', () => {
  const samples = [2, 2, 1, 3].map((members, ms) => ({ at: new Date(ms).toISOString(), lag: 0, members }))
  assert.deepEqual(memberEvents(samples), [
    { atMs: 2, text: 'A member left' },
    { atMs: 3, text: '2 members joined' },
  ])
})
