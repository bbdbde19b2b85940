import assert from 'node:assert/strict'
import { test } from 'node:test'
import { GROUP_ANOMALIES, type GroupAnomalyName } from './anomalies.ts'
import { GroupHistoryChecker } from './check-groups.ts'
import type { AlterOperation, CheckedGroup, GroupOperation, WorkOperation } from './operation.ts'

const QUEUE: CheckedGroup = { mode: 'queue', maxAttempts: 2, order: 'none' }
const KEYED: CheckedGroup = { ...QUEUE, order: 'key' }
const ORDERED: CheckedGroup = { mode: 'ordered', maxAttempts: null, order: 'none' }
const UNCONFIRMED = { confirmedMs: undefined }
const FAILED = { result: 'failed' } as const

/** By default, a new client receives the record at `atMs` with a lease of 100 ms, and acknowledges it 10 ms later. */
function work(
  offset: number,
  atMs: number,
  { attempt = 1, key = 'k', ...rest }: Partial<WorkOperation> & { attempt?: number; key?: string } = {},
): WorkOperation {
  return {
    type: 'work',
    client: `worker-${atMs}`,
    records: [[0, offset, attempt, key]],
    askedMs: atMs - 1,
    receivedMs: atMs,
    leaseEndMs: atMs + 100,
    finishedMs: atMs + 10,
    result: 'done',
    confirmedMs: atMs + 11,
    ...rest,
  }
}

function seek(nextOffset: number, atMs: number, rest: Partial<AlterOperation> = {}): GroupOperation {
  return {
    type: 'alter',
    startMs: atMs,
    endMs: atMs + 1,
    outcome: 'ok',
    seek: [{ partition: 0, nextOffset }],
    ...rest,
  }
}

function position(nextOffset: number, startMs: number, endMs = startMs + 1): GroupOperation {
  return { type: 'position', partition: 0, nextOffset, startMs, endMs }
}

const own = (client: string, startMs: number, endMs: number): GroupOperation => ({
  type: 'own',
  client,
  partition: 0,
  startMs,
  endMs,
})
const end = (offset: number, logStart = 0, lost = 0): GroupOperation => ({
  type: 'end',
  ends: [offset],
  logStarts: [logStart],
  lost,
})
const PARKED: GroupOperation = { type: 'parked', records: [{ partition: 0, offset: 0 }] }
const REPLAY: GroupOperation = { ...PARKED, type: 'replay' }

function check(group: CheckedGroup, operations: Iterable<GroupOperation>) {
  const checker = new GroupHistoryChecker(group)
  for (const operation of operations) checker.add(operation)
  return checker.finish()
}

/** Each `wrong` ending of the history has exactly this anomaly. Each `right` ending is similar, but has none. */
interface Case {
  readonly group: CheckedGroup
  readonly history: GroupOperation[]
  readonly wrong: GroupOperation[][]
  readonly right: GroupOperation[][]
}

const CASES: Record<GroupAnomalyName, Case> = {
  'delivered-after-ack': {
    group: QUEUE,
    history: [work(0, 0)],
    wrong: [[work(0, 50)], [seek(0, 20), work(0, 50)]],
    right: [[seek(0, 20), work(0, 50, { source: 'second' })]],
  },
  unprocessed: {
    group: QUEUE,
    history: [work(1, 0), end(2)],
    wrong: [
      [],
      [work(0, 0, FAILED)],
      [work(0, 0), seek(1, 50)],
      [seek(2, 50, { outcome: 'failed' })],
      [seek(2, 50, { isBackward: true })],
    ],
    right: [
      [work(0, 0, UNCONFIRMED)],
      [work(0, 0), seek(2, 50, { isBackward: true })],
      [PARKED],
      [seek(2, 50)],
      [work(0, 0), seek(1, 50, { outcome: 'unknown' })],
    ],
  },
  'wrong-lost-count': {
    group: QUEUE,
    history: [work(0, 0, UNCONFIRMED)],
    wrong: [[end(3, 3, 1)], [end(3, 3, 4)]],
    right: [[end(3, 3, 2)], [end(3, 3, 3)]],
  },
  'shared-record': {
    group: QUEUE,
    history: [work(0, 0, { finishedMs: 500, ...UNCONFIRMED })],
    wrong: [[work(0, 99)], [seek(0, 20), work(0, 50, { source: 'second' })]],
    right: [[work(0, 100)], [work(0, 50, { askedMs: -200, leaseEndMs: -100, ...UNCONFIRMED })]],
  },
  'shared-partition': {
    group: ORDERED,
    history: [own('a', 0, 100)],
    wrong: [[own('b', 99, 200)], [own('a', 1, 2), work(0, 50, { fence: 2 })]],
    right: [[own('b', 100, 200)], [work(0, 50, { client: 'a', fence: 2 })]],
  },
  'position-regressed': {
    group: ORDERED,
    history: [position(5, 10, 20)],
    wrong: [[position(4, 30)], [seek(0, 0), position(4, 30)], [seek(5, 25), position(4, 30)]],
    right: [
      [position(4, 15, 30)],
      [seek(0, 25), position(4, 30)],
      [seek(0, 0, { outcome: 'unknown' }), position(4, 30)],
    ],
  },
  'skipped-record': {
    group: ORDERED,
    history: [work(1, 50, { fence: 2 })],
    wrong: [[], [work(0, 0, { fence: 1, ...FAILED })], [work(0, 70, { fence: 2 })]],
    right: [[work(0, 0, { fence: 1 })], [work(0, 50, { fence: 2 })], [PARKED], [seek(1, 0)], [end(2, 1, 1)]],
  },
  'too-many-attempts': {
    group: QUEUE,
    history: [work(0, 0, FAILED)],
    wrong: [[work(0, 50, { attempt: 3 })], [work(0, 20, FAILED), work(0, 50)]],
    right: [
      [work(0, 20, { attempt: 2, result: 'released' }), work(0, 50, { attempt: 2 })],
      [work(0, 20, { attempt: 2, ...FAILED }), PARKED, REPLAY, work(0, 50)],
    ],
  },
  'early-retry': {
    group: QUEUE,
    history: [work(0, 200, { attempt: 2 })],
    wrong: [[work(0, 0, { ...FAILED, delayMs: 210 })]],
    right: [
      [work(0, 0, { ...FAILED, delayMs: 190 })],
      [work(0, 0, { ...FAILED, delayMs: 900, confirmedMs: 150 })],
    ],
  },
  'key-overtaken': {
    group: KEYED,
    history: [work(1, 50)],
    wrong: [[work(0, 45)], [work(0, 0, FAILED)], [work(0, 70, FAILED), PARKED]],
    right: [
      [work(0, 0)],
      [work(0, 45, { key: 'other' })],
      [work(0, 0, FAILED), PARKED],
      [PARKED, REPLAY, work(0, 70)],
    ],
  },
  'lost-update': {
    group: QUEUE,
    history: [seek(0, 0, { ifRevision: 1, revision: 2 })],
    wrong: [[seek(0, 0, { ifRevision: 1, revision: 3 })], [seek(0, -9, { revision: 2 })]],
    right: [[seek(0, 9, { ifRevision: 2, revision: 3 })], [seek(0, 0, { revision: 2 })]],
  },
  'repeated-seek': {
    group: QUEUE,
    history: [work(0, 0), seek(0, 20), work(0, 30, { source: 'second' }), work(0, 60, { source: 'third' })],
    wrong: [[], [seek(0, 50, { outcome: 'failed' })]],
    right: [[seek(0, 50, { outcome: 'unknown' })]],
  },
  'stale-ack': {
    group: QUEUE,
    history: [work(0, 0, { finishedMs: 200, confirmedMs: 201 })],
    wrong: [[work(0, 195, { attempt: 2 })], [work(0, 300, { attempt: 2, askedMs: 0 })]],
    right: [[], [work(0, 150, { attempt: 2 })]],
  },
}

for (const [name, { rule, about }] of Object.entries(GROUP_ANOMALIES))
  test(`finds ${name} (${rule}): ${about}`, () => {
    const { group, history, wrong, right } = CASES[name as GroupAnomalyName]
    for (const ending of [...wrong, ...right]) {
      const operations = [...history, ...ending]
      for (const order of [operations, operations.toReversed()])
        assert.deepEqual(
          [...check(group, order).anomalies.keys()],
          wrong.includes(ending) ? [name] : [],
          JSON.stringify(ending),
        )
    }
  })

test('reports how much work was repeated, and why', () => {
  const firsts: Partial<WorkOperation>[] = [
    FAILED,
    { result: 'released' },
    { result: 'abandoned' },
    { result: 'abandoned', cause: 'worker killed' },
    { finishedMs: 150, ...UNCONFIRMED },
    UNCONFIRMED,
    { confirmedMs: 300 },
    { source: 'earlier' },
  ]
  const operations = firsts.flatMap((first, offset) => [work(offset, 0, first), work(offset, 200)])
  const { records, attempts, doneTwice, repeats } = check(QUEUE, operations).work
  assert.deepEqual({ records, attempts, doneTwice }, { records: 8, attempts: 15, doneTwice: 3 })
  assert.deepEqual(
    [...repeats],
    ['failed', 'abandoned', 'worker killed', 'lease expired', 'ack lost', 'ack late', 'seek'].map((cause) => [
      cause,
      1,
    ]),
  )
})

test('finds the one missing record in a long history', () => {
  const count = Number(process.env['HISTORY_RECORDS'] ?? 50_000)
  function* history(): Generator<GroupOperation> {
    for (let offset = 0; offset < count; offset++)
      if (offset !== 31_000)
        yield work(offset, 20 * offset, { client: `worker-${offset % 8}`, key: `k${offset % 100}` })
    yield end(count)
  }
  assert.deepEqual(
    [...check(KEYED, history()).anomalies],
    [['unprocessed', { count: 1, examples: ['0@31000 was neither acknowledged nor parked.'] }]],
  )
})
