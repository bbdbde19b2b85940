import assert from 'node:assert/strict'
import { test } from 'node:test'

import { firstTab, jobsOf, unstartedText } from '../../console/groups/job-text.ts'
import {
  groupsText,
  maskedUrl,
  memberEvents,
  seekText,
  steadyLagText,
  withKafkaTogether,
} from '../../console/groups/state.ts'
import type { GroupState } from '../../src/services/groups/port/status.ts'

test('the sentence of a list is about all its pages, and does not call an incomplete list fine', () => {
  const text = (groups: number, problems: number, warnings: number, incomplete = false) =>
    groupsText({ items: [], totals: { groups, problems, warnings }, incomplete })
  assert.equal(text(1, 0, 0), 'The only group needs no attention.')
  assert.equal(text(250, 0, 0), 'None of the 250 groups needs attention.')
  assert.equal(text(250, 1, 2), '3 of 250 groups need attention.')
  assert.equal(text(2, 1, 1), 'All 2 groups need attention.')
  assert.equal(text(5, 0, 0, true), 'The state of some groups is unknown.')
})

test('the first tab explains the verdict, and stays while it has records', () => {
  const group = (state: GroupState, delayed = 2) =>
    ({ running: 1, delayed, parked: 1, verdict: { state, level: 'warning', message: '' } }) as const
  const states = ['retrying', 'parked', 'long-running'] as const
  assert.deepEqual(
    states.map((state) => firstTab(group(state), undefined)),
    ['delayed', 'parked', 'running'],
  )
  assert.equal(firstTab(group('failing', 1), undefined), 'delayed')
  assert.equal(firstTab(group('parked', 1), 'delayed'), 'delayed')
  assert.equal(firstTab(group('retrying'), 'running'), 'delayed')
  assert.equal(firstTab(group('stuck', 0), 'delayed'), 'running')
})

test('a job shows its value exactly, and says why there is none', () => {
  const contents = [
    '"value":{"id":12345678901234567890}',
    '"value":[\n  1]',
    '"base64":"AP8="',
    '"text":""',
    '"key":"k"',
    '"hidden":true',
  ]
  const { items } = jobsOf(
    `{"items":[${contents.map((each) => `{"partition":0,"offset":1,${each}}`).join()}]}`,
  )
  assert.deepEqual(
    items.map(({ note, valueText }) => note ?? valueText),
    [
      '{"id":12345678901234567890}',
      '[ 1]',
      'binary, 2\u00a0B',
      '',
      'tombstone',
      'you may not read this topic',
    ],
  )
})

test('skipped and repeated records of a seek do not cancel out', () => {
  const moves = (...counts: number[]) =>
    counts.map((records, partition) => ({ partition, before: 9, after: 9 + records, records }))
  assert.equal(
    seekText(moves(5, -5, 1), { mode: 'ordered' }),
    'The group skips 6 records and delivers 5 records again.',
  )
  assert.equal(seekText(moves(0), { mode: 'ordered' }), 'The group stays where it is.')
  const partitions = [3, 4].map((delayed, partition) => ({
    partition,
    delayed,
    nextOffset: 0,
    running: 0,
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

test('the lag that is in no tab, and one that does not change, get a sentence', () => {
  assert.equal(unstartedText({ lag: 306, running: 4, delayed: 2 }), '300 records are in line for a worker.')
  assert.equal(unstartedText({ lag: 6, running: 4, delayed: 2 }), '')
  assert.equal(steadyLagText(306, 240_300), 'Steady at 306 records for the last 4 min.')
  assert.match(steadyLagText(1, undefined), /^1 record\. There is no history/)
})

test('only the rows of a Kafka group move together, to the first of them', () => {
  const [a, b, own] = [
    { name: 'a', kafka: 'classic' },
    { name: 'b', kafka: 'offsets' },
    { name: 'a' },
  ] as const
  assert.deepEqual(withKafkaTogether([a, own, b, { ...own }, { ...a }]), [[a, a], [own], [b], [own]])
})

test('a receiver is shown without what could be a token', () => {
  for (const rest of ['/T0/secret', '?token=secret', '/#secret'])
    assert.equal(maskedUrl(`https://shop.example:8443${rest}`), 'https://shop.example:8443/…')
  assert.equal(maskedUrl('https://shop.example/'), 'https://shop.example/')
})
