import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withEvents, type ClusterEvent } from '../../console/api/cluster-state.ts'
import { historyOf } from '../../console/overview/history.ts'
import { rateSeries } from '../../console/ui/rate-series.ts'
import { statusOf, type Situation } from '../../console/overview/status.ts'

type Broker = Situation['brokers'][number]

const at = (ms: number): string => new Date(ms).toISOString()
const copies = (inSyncCount: number, partitionCount = 6, replicaCount = 3) => ({
  replicaCount,
  inSyncCount,
  inSyncNeeded: (replicaCount >> 1) + 1,
  partitionCount,
})
const DEAD = { state: 'dead', since: at(1_000), cause: 'process-ended' } as const
const DEATH: ClusterEvent = {
  type: 'broker',
  time: at(1_000),
  broker: '2',
  state: 'dead',
  cause: 'process-ended',
}

function election(partition: number, leaderlessMs: number, leader = '1'): ClusterEvent {
  const cause = { previous: '2', reason: 'failure', leaderlessMs } as const
  return {
    type: 'leader',
    time: at(1_000 + leaderlessMs),
    topic: 'a',
    partition,
    ballot: `1.2.${leader}`,
    leader,
    ...cause,
  }
}
const FAILOVER = [DEATH, election(1, 321), election(4, 381)]

/** A healthy cluster with these differences. The first three brokers vote. */
function situation(differences: Partial<Broker>[], more: Partial<Situation> = {}): Situation {
  const brokers = differences.map((difference, index): Broker => {
    const usual = { state: 'alive', membership: 'active', leaderCount: 2, laggingCount: 0 } as const
    return { id: String(index + 1), url: '', voter: index < 3, ...usual, ...difference }
  })
  const partitions = {
    topicCount: 1,
    partitionCount: 6,
    copies: [copies(3)],
    topics: [],
    groups: { items: [] },
  }
  const view = {
    type: 'snapshot',
    time: at(0),
    broker: '1',
    reset: false,
    majority: true,
    controller: '1',
  } as const
  return {
    ...view,
    ...partitions,
    brokers,
    operations: [],
    events: [],
    nowMs: 10_000,
    isStuck: false,
    isInDoubt: false,
    dev: undefined,
    ...more,
  }
}

const DRAIN = {
  id: 'op7',
  kind: 'drain-broker',
  broker: '3',
  state: 'running',
  stepsDone: 2,
  stepsTotal: 6,
  startedAt: at(0),
} as const
const WORSE = { operations: [DRAIN], copies: [copies(2)] }

/** Each state also has the faults of the states below it, which proves their order. */
const STATES: readonly (readonly [Situation, title: string, lead: RegExp])[] = [
  [
    situation([{}, DEAD, DEAD], { majority: false, copies: [copies(0, 4), copies(3, 2)] }),
    'Writes have stopped. There is no majority.',
    /2 of 3 votes.* none from brokers 2 and 3.*still be read. Start brokers 2 and 3 again with `synod serve`/,
  ],
  [
    situation([{}, DEAD, DEAD, {}, {}], { majority: false, copies: [copies(0, 2), copies(3, 4)] }),
    'The cluster has no majority.',
    /2 partitions cannot store records/,
  ],
  [
    situation([{}, DEAD, {}], { copies: [copies(0, 1, 1), copies(2, 5)] }),
    '1 partition cannot store records.',
    /Broker 2 is down.*other partitions continue/,
  ],
  [
    situation([{}, DEAD, {}], { copies: [{ ...copies(2, 1), inSyncNeeded: 3 }, copies(2, 5)] }),
    '1 partition cannot store records.',
    /Broker 2 is down.*`minInSync`/,
  ],
  [
    situation([{}, {}, {}], { copies: [copies(1)], isStuck: true }),
    '6 partitions cannot store records.',
    /`synod doctor`/,
  ],
  [
    situation([{}, DEAD, {}], { copies: [copies(0, 2), copies(2, 4)] }),
    'Broker 2 is down. Electing new leaders…',
    /2 partitions wait/,
  ],
  [
    situation([{ disk: 'full' }, DEAD, { disk: 'full' }], WORSE),
    'Writes have stopped. The disks are nearly full.',
    /still be read. Free some/,
  ],
  [
    situation([{ disk: 'full' }, DEAD, {}], { ...WORSE, copies: [copies(2, 4)], isInDoubt: true }),
    'The state of 2 partitions is unknown.',
    /^Broker 2 is down.*`synod doctor`/,
  ],
  [
    situation([{ disk: 'full' }, DEAD, {}, { disk: 'full' }, {}], WORSE),
    'Broker 2 is down, and brokers 1 and 4 are running out of disk space.',
    /^Partitions that have no other replica reject writes. Free some/,
  ],
  [
    situation([{ disk: 'full' }, { state: 'fenced' }, {}], WORSE),
    'Broker 2 cannot lead, and broker 1 is running out of disk space.',
    /^Each partition still has a replica with space/,
  ],
  [
    situation([{}, DEAD, {}], { ...WORSE, events: FAILOVER, dev: { restartAfterMs: 5_000 } }),
    'Broker 2 is down. Writes continue.',
    /^Its 2 partitions had new leaders within 381 ms.*Another failure would stop writes\. .*restarts after 5 s/,
  ],
  [
    situation([{}, { ...DEAD, cause: 'silent' }, {}], WORSE),
    'Broker 2 is down. Writes continue.',
    /^No acknowledged record.*`synod doctor`/,
  ],
  [
    situation([{}, { state: 'fenced', laggingCount: 6 }, {}], WORSE),
    'Broker 2 is fenced. Writes continue.',
    /does not vote.*Another failure/,
  ],
  [
    situation([{}, { disk: 'stalled', laggingCount: 6 }, {}], WORSE),
    'Broker 2 has a stalled disk. Writes continue.',
    /Another failure/,
  ],
  [
    situation([{ disk: 'full' }, { laggingCount: 6 }, { disk: 'full' }], WORSE),
    'Brokers 1 and 3 are running out of disk space.',
    /Free some/,
  ],
  [situation([{}, { laggingCount: 6 }, {}], WORSE), 'Broker 2 is behind. Writes continue.', /6 replicas lag/],
  [situation([{}, {}, {}], WORSE), 'Draining broker 3.', /2 of 6 steps are done.*wait op7/],
  [
    situation([{}, {}, {}], { copies: [copies(2, 2), copies(3, 4)], isInDoubt: true }),
    '2 partitions have a replica that is not in sync.',
    /a link/,
  ],
  [
    situation([{}, { since: at(7_000) }, {}], { events: FAILOVER }),
    'Everything is up.',
    /^Broker 2 was down for 6 s, and is back. Its 2 partitions had new leaders within 381 ms/,
  ],
  [
    // An election of a new topic is no trouble.
    situation([{}, { since: at(7_000) }, {}], { events: FAILOVER, nowMs: 600_000, copies: [copies(0)] }),
    'Everything is up.',
    /^A record is stored once two of the three.*if any one broker fails\.$/,
  ],
  [
    situation([{}, {}, {}], { copies: [copies(1, 2, 1), copies(3)] }),
    'Everything is up.',
    /would stop writes to 2 partitions/,
  ],
  [
    situation([{}], { copies: [copies(1, 6, 1)] }),
    'Everything is up.',
    /^One broker.*A failure would stop writes:/,
  ],
  [
    situation([{}, {}, {}], { groups: { items: [], totals: { groups: 900, problems: 1, warnings: 6 } } }),
    'The brokers are up, but 7 consumer groups need attention.',
    /^A record is stored/,
  ],
  [
    situation([{}, {}, {}], { groups: { items: [], incomplete: true } }),
    'The brokers are up, but the state of some consumer groups is unknown.',
    /^A record is stored/,
  ],
  [situation([{}, {}, {}], { groups: undefined }), 'The brokers are up.', /^A record is stored/],
]

test('the first sentence names the worst state, what it means, and what to do', () => {
  for (const [given, title, lead] of STATES) {
    const status = statusOf(given)
    assert.equal(status.title, title)
    assert.match(status.lead.filter(Boolean).join(' '), lead)
  }
})

test('the history groups like events, newest first, and links to the slowest election', () => {
  const many = [5, 6, 7, 8, 9, 9].map((partition) => election(partition, 400 + partition, '3'))
  const lines = historyOf([...FAILOVER, ...many, election(2, 60_000)])
  assert.deepEqual(
    lines.map(({ text }) => text.map((part) => (typeof part === 'string' ? part : part.text)).join('')),
    [
      'Broker 1 took over a/2',
      'Broker 3 took over 5 partitions',
      'Broker 1 took over a/1 and a/4',
      'Broker 2 is down',
    ],
  )
  assert.deepEqual(lines[2]?.note, {
    text: '381 ms without a leader',
    href: '/console/topics/a/4#ballot=1.2.1',
  })
})

test('a snapshot keeps the events unless it resets them', () => {
  const snapshot = situation([{}])
  const first = withEvents(undefined, [snapshot, election(1, 321), DEATH])
  assert.deepEqual(withEvents(first, [snapshot])?.events, [DEATH, election(1, 321)])
  assert.deepEqual(withEvents(first, [{ ...snapshot, reset: true }, DEATH])?.events, [DEATH])
})

test('the chart of a young cluster covers only its activity, and a dead broker ends at zero', () => {
  const rates = (busySteps: number) => {
    const values = Array.from({ length: 180 }, (_, step) => (step >= 180 - busySteps ? 7 : 0))
    const series = ['1', '2'].map((name) => ({ name, values, current: 9 }))
    return { from: at(0), to: at(900_000), completeFrom: at(0), stepMs: 5_000, missingPartitions: 0, series }
  }
  const young = rateSeries(rates(4), 902_000, (name) => name === '2')
  assert.equal(young.toMs - young.fromMs, 30_000)
  assert.deepEqual(
    young.series.map(({ values }) => values.slice(-2)),
    [
      [7, 9],
      [7, 0],
    ],
  )
  assert.equal(rateSeries(rates(180), 902_000).fromMs, 2_000)
  assert.equal(young.knownFromMs, young.fromMs)
})

test('the time before a restart of all replicas is shown as unknown, and not as a low rate', () => {
  const values = Array.from({ length: 180 }, (_, step) => (step > 176 ? 70 : step === 176 ? 20 : step % 2))
  const frame = { from: at(0), to: at(900_000), stepMs: 5_000, missingPartitions: 0 }
  const chart = rateSeries(
    { ...frame, completeFrom: at(883_000), series: [{ name: '1', values, current: 70 }] },
    902_000,
  )
  assert.deepEqual(chart.series[0]?.values, [70, 70, 70, 70])
  assert.equal(chart.toMs - chart.fromMs, 30_000)
  assert.equal(chart.knownFromMs, 887_500)

  // The current rate covers the last step too, so it is too low just after a restart.
  const series = [{ name: '1', values, current: 3 }]
  const fresh = rateSeries({ ...frame, completeFrom: at(899_000), series }, 902_000)
  assert.deepEqual([fresh.timesMs, fresh.series[0]?.values, fresh.knownFromMs], [[], [], 902_000])
})

test('a broker that shuts down is not up', () => {
  assert.equal(statusOf(situation([{}, { state: 'draining' }, {}])).title, 'Broker 2 is shutting down.')
})
