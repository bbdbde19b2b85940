import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { checkCluster, type BrokerView, type Readiness } from '../../../src/cli/doctor/cluster.ts'
import type { Finding } from '../../../src/cli/doctor/finding.ts'
import { checkPartitions, type PartitionView } from '../../../src/cli/doctor/partitions.ts'

const WELL: Readiness = { hasResponded: true, isReady: true, reason: undefined, clockAheadMs: 400 }

function broker(
  id: string,
  changes: Partial<Omit<BrokerView, 'own'>> = {},
  own: Partial<Readiness> = {},
): BrokerView {
  return { id, url: `http://b${id}`, state: 'alive', version: '1.0', ...changes, own: { ...WELL, ...own } }
}

function issuesOf(findings: readonly Finding[]): readonly string[] {
  return findings.filter(({ level }) => level !== 'ok').map(({ level, sentence }) => `${level}: ${sentence}`)
}

function judged(controller: string | undefined, ...brokers: BrokerView[]): readonly string[] {
  return issuesOf(checkCluster({ id: 'c', controller, brokers }))
}

describe('doctor on a cluster', () => {
  test('finds no problem in a healthy cluster', () => {
    assert.deepEqual(judged('1', broker('1'), broker('2'), broker('3', { state: 'draining' })), [])
  })

  test('reports dead brokers, fenced brokers and a missing controller', () => {
    const silent = broker('2', { state: 'dead' }, { hasResponded: false })
    const fenced = broker('3', { state: 'fenced', reason: 'Its disk is another one.' })
    assert.deepEqual(judged(undefined, broker('1'), silent, fenced), [
      'problem: Cluster c has no controller: no majority of its brokers is connected.',
      'problem: Broker 2 at http://b2 is down.',
      'problem: Broker 3 is fenced and does not vote: Its disk is another one.',
    ])
  })

  test('distinguishes an isolated broker from a dead one', () => {
    assert.deepEqual(judged('1', broker('1'), broker('2', { state: 'dead' }), broker('3')), [
      'problem: Broker 2 responds at http://b2, but the other brokers cannot reach it.',
    ])
  })

  test('blames the certificate of a broker that runs, instead of calling the broker down', () => {
    const own = { hasResponded: false, tlsFailure: { message: 'The certificate has expired.' } }
    assert.deepEqual(judged('1', broker('1'), broker('2', { state: 'dead' }, own), broker('3')), [
      'problem: The TLS handshake with broker 2 fails. The certificate has expired.',
    ])
  })

  test('advises a restart for a fenced store, and waiting for a new store', () => {
    const fenced = (changes: Partial<BrokerView>) =>
      checkCluster({
        id: 'c',
        controller: '1',
        brokers: [broker('1'), broker('2'), broker('3', { state: 'fenced', reason: 'It lost.', ...changes })],
      }).find(({ level }) => level === 'problem')
    assert.match(fenced({})?.sentence ?? '', /does not vote: It lost\.$/)
    assert.match(fenced({})?.todo ?? '', /^Restart it/)
    assert.match(fenced({ pendingStore: 'abc' })?.todo ?? '', /^Leave it running/)
  })

  test('advises against a restart if the store may be the newest copy', () => {
    const broker3 = broker('3', { state: 'fenced', reason: 'It lost.' })
    const findings = checkCluster({ id: 'c', controller: undefined, brokers: [broker('1'), broker3] })
    const fenced = findings.find(({ sentence }) => sentence.startsWith('Broker 3'))
    assert.match(fenced?.todo ?? '', /^Do not restart it until the other brokers have a majority/)
  })

  test('reports unreachable and unready brokers, clock skew and mixed versions', () => {
    assert.deepEqual(
      judged(
        '1',
        broker('1', {}, { hasResponded: false }),
        broker('2', {}, { isReady: false, reason: 'it recovers' }),
        broker('3', { version: '2.0' }, { clockAheadMs: -7_100 }),
      ),
      [
        'problem: Broker 1 does not respond at http://b1, although the other brokers reach it.',
        'problem: Broker 2 is not ready: it recovers.',
        'warning: The clock of broker 3 differs from the local clock by 7 s.',
        'warning: Brokers run different versions: 1.0, 2.0.',
      ],
    )
  })

  test('warns if the cluster tolerates no failure', () => {
    assert.deepEqual(judged('1', broker('1')), ['warning: A cluster of one broker tolerates no failure.'])
  })

  const partition = (number: number, changes: Partial<PartitionView> = {}): PartitionView => ({
    topic: 'orders',
    partition: number,
    leader: '1',
    replicas: ['1', '2', '3'],
    inSync: ['1', '2', '3'],
    ...changes,
  })

  test('warns about too few replicas if more brokers are available', () => {
    const few = [partition(0), partition(1, { replicas: ['1', '2'], inSync: ['1', '2'] })]
    assert.deepEqual(issuesOf(checkPartitions(few, 2)), [])
    assert.deepEqual(issuesOf(checkPartitions(few, 3)), [
      'warning: 1 of 2 partitions have fewer than three replicas and tolerate no failure: orders/1.',
    ])
  })

  test('counts partitions without a leader or with replicas behind, and names some', () => {
    assert.deepEqual(issuesOf(checkPartitions([], 3)), [])
    assert.deepEqual(issuesOf(checkPartitions([partition(0), partition(1, { inSync: null })], 3)), [])
    const leaderless = [0, 1, 2, 3].map((number) => partition(number, { leader: null }))
    assert.deepEqual(issuesOf(checkPartitions([...leaderless, partition(4, { inSync: ['1'] })], 3)), [
      'problem: 4 of 5 partitions have no leader: orders/0, orders/1, orders/2, ….',
      'problem: 1 of 5 partitions refuse writes because too few replicas are in sync: orders/4.',
    ])
  })
})

test('doctor reports the disks and clocks of all brokers', () => {
  assert.deepEqual(
    judged(
      '1',
      broker('1', { disk: 'full' }),
      broker('2', { disk: 'stalled' }),
      broker('3', {}, { clockWarning: 'It jumped.' }),
    ),
    [
      'problem: The disk of broker 1 is nearly full: partitions that no other broker can lead refuse writes.',
      'problem: The disk of broker 2 does not complete writes.',
      'warning: Broker 3 reports: It jumped.',
    ],
  )
})

test('doctor reports partitions that have a leader and still refuse writes', () => {
  const led = { partition: 0, leader: '1', replicas: ['1', '2', '3'] }
  const partitions = [
    { ...led, topic: 'a', inSync: ['1', '2'], config: { minInSync: 3 } },
    { ...led, topic: 'b', sizeBytes: 9, config: { onFull: 'reject', retentionBytes: 9 } },
    { ...led, topic: 'c', config: { closed: true }, inSync: ['1', '2'] },
  ]
  assert.deepEqual(issuesOf(checkPartitions(partitions, 3)), [
    'problem: 1 of 3 partitions refuse writes because too few replicas are in sync: a/0.',
    'problem: 1 of 3 partitions are full and refuse writes: b/0.',
    'warning: 1 of 3 partitions refuse writes because their topic is closed: c/0.',
    'warning: 1 of 3 partitions have replicas that are not in sync: c/0.',
  ])
})
