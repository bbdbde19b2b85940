import assert from 'node:assert/strict'
import { test } from 'node:test'

import { errorPattern } from '../../../../src/services/groups/coordinator/reports/record-list.ts'
import { verdictOf, type Facts } from '../../../../src/services/groups/coordinator/reports/verdict.ts'
import { RecentAttempts } from '../../../../src/services/groups/machine/recent-attempts.ts'
import { defaultGroupConfig, type GroupConfig } from '../../../../src/services/groups/port/settings.ts'
import {
  GROUP_STATE_NAMES,
  progressName,
  type GroupState,
} from '../../../../src/services/groups/port/status.ts'

const BEHIND: Facts = {
  name: 'mailer',
  topic: 'orders',
  mode: 'queue',
  config: defaultGroupConfig('queue'),
  paused: false,
  partitionCount: 2,
  members: 0,
  fetches: 2,
  idleFetches: 0,
  lag: 1_800,
  lagMs: 90_000,
  backlogMs: 90_000,
  running: 0,
  delayed: 0,
  parked: 0,
  retrying: 0,
  notDue: 0,
  heldByKey: 0,
  lost: 0,
  isLosing: false,
  failedInARow: 0,
  rerunning: 0,
  deadLetterBlocker: undefined,
  nextDueInMs: undefined,
  longestRunning: undefined,
  unknownPartitions: 0,
  stuckPartitions: 0,
  stuck: [],
  blockedBy: undefined,
  rates: undefined,
  lately: { done: 0, failed: 0 },
  usedAtMs: 0,
}
const IDLE = { lag: 0, lagMs: 0, backlogMs: undefined }
const rates = (appended: number, done: number, failed = 0) => ({
  rates: { appended, done },
  lately: { done: done * 30, failed: failed * 30 },
})
const config = (change: Partial<GroupConfig>) => ({ config: { ...BEHIND.config, ...change } })
const running = (runningMs: number) => ({
  running: 1,
  longestRunning: { partition: 0, offset: 17, runningMs },
})
const retries = (count: number) => ({ lag: count, retrying: count, notDue: count, nextDueInMs: 3_000_000 })
const failing = { partition: 2, offset: 4_336, state: 'delayed', attempts: 7, reason: 'no' } as const
const kafka = (change?: Partial<Facts['kafka']>) => ({
  kafka: { hasUnseenWorkers: true, use: 'offsets' as const, isNew: false, uncommittedMs: 125_000, ...change },
})
const UNCOMMITTED = { lag: 306, lagMs: 0, backlogMs: 0 }
const DEAD = config({ deadLetterTopic: 'dead' })
const PROGRESS = {
  name: progressName({ topic: 'eu.orders', name: 'g' }),
  topic: 'dead',
  mode: 'ordered',
  fetches: 0,
} as const

const CASES: readonly (readonly [Partial<Facts>, GroupState, RegExp])[] = [
  [{ ...IDLE, unknownPartitions: 1 }, 'unknown', /1 partition of orders/],
  [{ paused: true, stuck: [failing] }, 'paused', /1,800 records behind in orders.*resumed/],
  [IDLE, 'up-to-date', /^No record of orders is waiting\.$/],
  [{ ...IDLE, fetches: 0 }, 'up-to-date', /No worker/],
  [{ ...IDLE, lost: 3 }, 'up-to-date', /Retention deleted 3 records/],
  [{ ...IDLE, parked: 65 }, 'parked', /^65 records wait for an operator to replay or dismiss them\.$/],
  [{ lag: 40, lagMs: 300, backlogMs: 300, ...rates(100, 90) }, 'up-to-date', /90 records per second/],
  [{ ...IDLE, lost: 3, fetches: 0 }, 'up-to-date', /Retention deleted 3 records/],
  [{ ...IDLE, lost: 3, isLosing: true, fetches: 0 }, 'no-workers', /^No worker.*Retention deleted 3 records/],
  // A new coordinator has no rates, and the old one may have known that the group is stalled.
  [{}, 'pace-unknown', /^1,800 records behind.*not known yet/],
  [{ lagMs: 0, backlogMs: Infinity }, 'pace-unknown', /not known yet/],
  [{ lagMs: 9_000, backlogMs: 9_000 }, 'behind', /not known yet/],
  [{ blockedBy: 'parked', fetches: 0 }, 'blocked', /Replay or dismiss/],
  [{ fetches: 0, parked: 2, ...rates(10, 0) }, 'no-workers', /No worker is asking.*2 records are parked/],
  [{ fetches: 0, lagMs: 1_000, backlogMs: 1_000 }, 'no-workers', /No worker is asking/],
  [{ stuck: [failing], ...rates(1, 50) }, 'stuck', /record 2@4336, which has failed 7 times\.$/],
  [{ stuck: [{ ...failing, state: 'running' }, failing] }, 'stuck', /6 times.*1 other partition/],
  [{ ...retries(40), ...rates(1, 0, 2), failedInARow: 60 }, 'failing', /last 60 attempts have all failed/],
  // The retries have slowed down, or the coordinator is new.
  [{ ...retries(40), failedInARow: 60 }, 'failing', /last 60 attempts have all failed/],
  [{ ...running(1_000), rerunning: 1, failedInARow: 60 }, 'failing', /last 60 attempts/],
  [
    { ...running(1_000), lag: 1, backlogMs: undefined, rerunning: 1, failedInARow: 2 },
    'retrying',
    /is running/,
  ],
  [{ ...IDLE, name: '_synod.webhook.shop', parked: 9, failedInARow: 60 }, 'failing', /next record will show/],
  [{ ...IDLE, ...DEAD, failedInARow: 60 }, 'failing', /next record will show/],
  [{ ...IDLE, parked: 1, failedInARow: 10 }, 'parked', /^1 record waits/],
  [{ lag: 8, lagMs: 300, backlogMs: 300 }, 'up-to-date', /^8 records have only just arrived\.$/],
  // The only worker has just left, and has given its records back.
  [{ fetches: 0, lag: 2, backlogMs: 20, ...rates(0, 1) }, 'no-workers', /No worker is asking/],
  [{ fetches: 0, ...rates(20, 30) }, 'catching-up', /No worker is asking for records at the moment\.$/],
  [{ ...IDLE, ...DEAD }, 'up-to-date', /go to dead\.$/],
  [{ ...IDLE, ...DEAD, parked: 1 }, 'parked', /^1 record waits to be copied to dead\.$/],
  [
    { ...IDLE, ...DEAD, parked: 1, deadLetterBlocker: 'gone' },
    'parked',
    /an operator.*dead does not exist.*Create/,
  ],
  [
    PROGRESS,
    'parked',
    /^1,800 dead letters await.*any group.*: synod group redrive eu.orders g --from dead$/,
  ],
  [{ ...PROGRESS, name: progressName({ topic: 'a', name: 'b.c' }) }, 'parked', /redrive TOPIC GROUP --from/],
  [{ ...PROGRESS, ...IDLE }, 'up-to-date', /^No new dead letter is in dead\. [^.]*redrive\.$/],
  [{ ...PROGRESS, mode: 'queue' }, 'no-workers', /No worker/],
  [rates(0, 0), 'stalled', /not finished a record/],
  [{ ...rates(0, 0), ...kafka() }, 'stalled', /not committed/],
  [{ ...rates(0, 0), ...kafka({ isNew: true }) }, 'behind', /./],
  [{ ...UNCOMMITTED, ...kafka({ uncommittedMs: 4_000 }) }, 'up-to-date', /^306 recent records are not/],
  [{ ...UNCOMMITTED, ...kafka({ uncommittedMs: 22_000 }) }, 'working', /^306 .*, the oldest for 22 s\./],
  [
    { paused: true, isReceiverGone: true, name: '_synod.webhook.shop' },
    'blocked',
    /^Its receiver .* 410 Gone/,
  ],
  [{ paused: true, isReceiverGone: true }, 'paused', /until it is resumed/],
  // A worker has just begun, and the rates do not show it yet.
  [{ ...rates(0, 0), ...running(1_000) }, 'behind', /not known yet/],
  [{ ...rates(0, 0), lately: { done: 1, failed: 0 } }, 'behind', /not known yet/],
  [rates(30, 20), 'falling-behind', /finishes 20 per second, but 30 arrive\. Add workers/],
  [{ ...rates(30, 20), mode: 'ordered', members: 2 }, 'falling-behind', /would not help\.$/],
  [{ ...rates(30, 20), idleFetches: 1 }, 'falling-behind', /would not help\.$/],
  [rates(30, 20, 10), 'falling-behind', /look at their errors first\.$/],
  [{ ...rates(20, 10), blockedBy: 'running' }, 'falling-behind', /maxOpen allows\.$/],
  [{ ...rates(20, 10), ...config({ ratePerSecond: 10 }) }, 'falling-behind', /ratePerSecond/],
  [{ ...rates(0, 10), running: 4, ...config({ maxConcurrency: 4 }) }, 'limited', /only 4 records run/],
  [{ ...rates(0, 10), backlogMs: undefined, heldByKey: 1_799 }, 'limited', /same key/],
  // Every fourth job fails, so fewer are done than arrive. But nothing waits for a worker.
  [{ ...retries(9), backlogMs: 20, ...rates(4, 3, 1) }, 'retrying', /^9 records have failed.*in 50 min\.$/],
  [{ ...retries(1), backlogMs: undefined, ...rates(0, 0) }, 'retrying', /^1 record has failed/],
  [{ ...retries(2), backlogMs: 20, nextDueInMs: -20 }, 'retrying', /the next is due now\.$/],
  [{ lag: 1, notDue: 1, backlogMs: undefined }, 'working', /^1 record is postponed\.$/],
  [{ lag: 1, backlogMs: undefined, ...running(90_000), ...rates(0, 0) }, 'working', /running, for 90 s/],
  [{ lag: 1, backlogMs: undefined, ...running(900_000) }, 'long-running', /0@17 has been running for 15 min/],
  [
    { ...IDLE, heldBack: [{ partition: 1, transaction: 'a-7', offset: 3, sinceMs: 0, count: 40 }] },
    'held-back',
    /^It cannot read the last 40 records of orders\/1 yet\. Transaction a-7 /,
  ],
  [
    { ...rates(0, 0), transaction: { producerId: 10, serial: 7 } },
    'stalled',
    /when transaction a-7 commits\.$/,
  ],
  [
    { fetches: 0, transaction: { producerId: 10, serial: 7 }, hasHeldOffsets: true },
    'held-back',
    /^1,800 records behind[^.]*\. Transaction a-7 has sent offsets.*synod transaction list$/,
  ],
  [
    { heldBack: [{ partition: 1, transaction: 'a-7', offset: 3, sinceMs: 0, count: 40 }] },
    'held-back',
    /^1,840 records behind.* the last 40 records/,
  ],
  [rates(20, 30), 'catching-up', /in about 3 min\./],
  [rates(100, 102), 'behind', /lag stays the same/],
]

test('the verdict says what holds a group back, and asks for workers only if they would help', () => {
  for (const [change, state, message] of CASES) {
    const verdict = verdictOf({ ...BEHIND, ...change })
    assert.equal(verdict.state, state, JSON.stringify(change))
    assert.match(verdict.message, message)
  }
  assert.deepEqual(new Set(CASES.map(([, state]) => state)), new Set(GROUP_STATE_NAMES))
})

test('reasons that differ only in ids or numbers are one error', () => {
  const errors = [
    ['order 17 not found', 'order  4711 not found'],
    ['no mailbox ada@example.com.', 'no mailbox zoë.b+1@mail.example.org.'],
    ['connect ECONNREFUSED 10.0.0.7:5432', 'connect ECONNREFUSED 10.0.12.1:6432'],
    ['job 3f2b8c1e-9d4a-4f6b-a1c2-0e5d7b9a8c6f took 1.5s', 'job deadbeef took 300ms'],
    ['no customer cus_NffrFeUfNVxHib at 2026-01-31T09:00:00Z', 'no customer cus_9s6XKzkNRiz8i3 at 09:00'],
    ['status 429 for /v1/users/7', 'status 429 for /v1/users/81'],
    ['status 500 for /v1/users/7'],
    ['550 5.1.1 <a@example.com>: rejected', '550 5.1.1 <b@example.org>: rejected'],
    ['450 4.2.0 <a@example.com>: rejected'],
    ['Error: 400 status code (no body)'],
    ['Error: 429 status code (no body)'],
    ['the shop said no (404)'],
    ['the shop said no (503)'],
    ['SQLSTATE 23505 in row 7', 'SQLSTATE 23505 in row 8'],
    ['SQLSTATE 40001 in row 7'],
    ['no page /v1/users/404', 'no page /v1/users/7'],
    ["Cannot read properties of undefined (reading 'name')"],
    ["Cannot read properties of undefined (reading 'city')"],
    ['1', '123456789'].map((id) => `${id} ${'a long story '.repeat(20)}`.slice(0, 200)),
    ['', undefined],
  ].map((reasons) => new Set(reasons.map((reason) => errorPattern(reason))))
  assert.deepEqual(
    errors.filter(({ size }) => size > 1),
    [],
  )
  assert.equal(new Set(errors.flatMap((patterns) => [...patterns])).size, errors.length)
})

test('the share of failures decides at any pace, and the state changes once in each direction', () => {
  for (const stepMs of [200, 10_000])
    for (const left of [retries(40), { ...IDLE, parked: 40 }]) {
      const recent = new RecentAttempts()
      let [at, states] = [0, '']
      const isFailing = (laterMs = 0) =>
        verdictOf({ ...BEHIND, ...left, failures: recent.trend(at + laterMs) }).state === 'failing'
      const run = (pattern: string) => {
        for (const mark of pattern.repeat(200)) {
          recent.add(mark === 'x' ? 'failed' : 'done', 1, (at += stepMs))
          states += Number(isFailing())
        }
        return isFailing()
      }
      assert.deepEqual(['x....', 'xxxx.', 'xx...'].map(run), [false, true, true])
      assert.equal(isFailing(60_000), 'retrying' in left)
      run('.....')
      assert.match(states, /^0+1+0+$/)
    }
})

test('the place of an error is not part of its pattern', () => {
  assert.equal(errorPattern('Error: no order 7 (at mail.js:404)'), 'Error: no order *')
})
