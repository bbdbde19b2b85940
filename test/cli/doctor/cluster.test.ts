import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Schemas } from 'synod-client/internal/tools-api'
import type { BrokerReadiness } from '../../../src/cli/client/probe.ts'
import { checkCluster } from '../../../src/cli/doctor/cluster.ts'
import type { Finding } from '../../../src/cli/doctor/finding.ts'
import { checkPartitions } from '../../../src/cli/doctor/partitions.ts'
import type { BrokerView, PartitionView } from '../../../src/cli/doctor/probe.ts'

/** Undefined removes a member. */
type Loose<Fields> = { [Name in keyof Fields]?: Fields[Name] | undefined }
type Changes = Loose<Omit<BrokerView, 'own' | 'report'>>

/** With `report` null, the broker has sent none. */
function broker(
  id: string,
  report: Loose<Schemas['HealthReport']> | null = {},
  changes: Changes = {},
  own: Partial<BrokerReadiness> = {},
): BrokerView {
  const usual = {
    ready: true,
    controller: '1',
    encryption: 'loopback',
    unheard: [],
    conditions: [],
    fingerprints: [],
    certificates: [],
  }
  return {
    id,
    url: `http://b${id}`,
    state: 'alive',
    version: '1.0',
    ...(report && { report: { ...usual, ...report }, failedProbes: [] }),
    ...changes,
    own: { broker: id, isReady: true, reason: undefined, clockAheadMs: 400, ...own },
  } as BrokerView
}

const THREE = ['1', '2', '3'].map((id) => broker(id))
const NO_RESPONSE = { broker: undefined }
const ALONE = { controller: undefined }

function issuesOf(findings: readonly Finding[]): readonly string[] {
  return findings.filter(({ level }) => level !== 'ok').map(({ level, sentence }) => `${level}: ${sentence}`)
}

const findingsOf = (...brokers: BrokerView[]) => checkCluster({ id: 'c', asked: '1', brokers })
const judged = (...brokers: BrokerView[]) => issuesOf(findingsOf(...brokers))

describe('doctor on a cluster', () => {
  test('finds no problem in a healthy cluster', () => {
    assert.deepEqual(judged(broker('1'), broker('2'), broker('3', {}, { state: 'draining' })), [])
  })

  test('finds no problem if public URLs on loopback lead nowhere, or to another broker, as in a container', () => {
    const findings = findingsOf(
      broker('1'),
      broker('2', {}, { url: 'https://localhost:8081' }, NO_RESPONSE),
      broker('3', {}, { url: 'https://localhost:8080' }, { broker: '1', clockAheadMs: 9_000 }),
    )
    assert.deepEqual(issuesOf(findings), [])
    assert.equal(
      findings.filter(({ sentence }) => sentence.includes('cannot be checked from here')).length,
      2,
    )
  })

  test('reports dead brokers, fenced brokers and a missing controller', () => {
    const dead = broker('2', null, { state: 'dead' }, NO_RESPONSE)
    const deaf = { unheard: ['2'] }
    assert.deepEqual(judged(broker('1', deaf), dead, broker('3', deaf)), [
      'problem: Broker 2 at http://b2 is down.',
    ])
    const fenced = broker('3', { ...deaf, ...ALONE }, { state: 'fenced', reason: 'Its disk is another one.' })
    assert.deepEqual(judged(broker('1', { ...deaf, ...ALONE }), dead, fenced), [
      'problem: Cluster c has no controller: no majority of its brokers is connected.',
      'problem: Broker 2 at http://b2 is down, or cut off from broker 1.',
      'problem: Broker 3 is fenced and does not vote: Its disk is another one.',
    ])
  })

  test('distinguishes an isolated broker from a dead one, from both sides', () => {
    const deaf = { unheard: ['2'] }
    assert.deepEqual(judged(broker('1', deaf), broker('2', null, { state: 'dead' }), broker('3', deaf)), [
      'problem: Broker 2 runs, but no other broker gets its heartbeats.',
    ])
    const other = (id: string) => broker(id, { unheard: ['1'], controller: '2' }, { state: 'dead' })
    assert.deepEqual(judged(broker('1', { unheard: ['2', '3'], ...ALONE }), other('2'), other('3')), [
      'problem: Broker 1 reaches no controller, although other brokers do.',
      'problem: Broker 1 runs, but is cut off from all other brokers.',
    ])
  })

  test('names a link that is down or drops large packets, and its direction', () => {
    assert.deepEqual(judged(broker('1'), broker('2', { unheard: ['3'] }), broker('3', { unheard: ['2'] })), [
      'problem: The link between brokers 2 and 3, in both directions, is down.',
    ])
    assert.deepEqual(
      judged(broker('1', { unheard: ['3'] }), broker('2'), broker('3', {}, { state: 'dead' })),
      ['problem: The link from broker 3 to broker 1 is down.'],
    )
    const failedProbes: Schemas['FailedProbe'][] = [
      { peer: '1', outcome: 'drops-large' },
      { peer: '3', outcome: 'no-response' },
    ]
    assert.deepEqual(judged(broker('1'), broker('2', {}, { failedProbes }), broker('3')), [
      'problem: The link from broker 2 to broker 1 drops large packets: small messages arrive, and 16 KiB do not.',
      'problem: The link from broker 2 to broker 3 carries heartbeats, but no requests: it may drop large packets.',
    ])
  })

  test('does not call a broker healthy that has not reported', () => {
    assert.deepEqual(
      judged(broker('1'), broker('2', null, { disk: 'full' }), broker('3', {}, { failedProbes: undefined })),
      [
        'problem: Broker 2 reports: The disk is nearly full.',
        'warning: Broker 2 runs, but sent no report: its disk, its clock and its links are unknown.',
        'warning: It is unknown whether large messages from broker 3 arrive: it sent no results of its probes.',
      ],
    )
  })

  test('blames the certificate of a broker that runs, instead of calling the broker down', () => {
    const own = { ...NO_RESPONSE, tlsFailure: { message: 'The certificate has expired.' } }
    assert.deepEqual(
      judged(
        broker('1', { unheard: ['2'] }),
        broker('2', null, { state: 'dead' }, own),
        broker('3', { unheard: ['2'] }),
      ),
      ['problem: The TLS handshake with broker 2 fails. The certificate has expired.'],
    )
  })

  test('advises a restart for a fenced store, and waiting for a new store', () => {
    const fenced = (changes: Changes) =>
      findingsOf(
        broker('1'),
        broker('2'),
        broker('3', {}, { state: 'fenced', reason: 'It lost.', ...changes }),
      ).find(({ level }) => level === 'problem')
    assert.match(fenced({})?.sentence ?? '', /does not vote: It lost\.$/)
    assert.match(fenced({})?.todo ?? '', /^Restart it/)
    assert.match(fenced({ pendingStore: 'abc' })?.todo ?? '', /^Leave it running/)
  })

  test('advises against a restart if the store may be the newest copy', () => {
    const findings = findingsOf(
      broker('1', ALONE),
      broker('3', ALONE, { state: 'fenced', reason: 'It lost.' }),
    )
    const fenced = findings.find(({ sentence }) => sentence.startsWith('Broker 3'))
    assert.match(fenced?.todo ?? '', /^Do not restart it until the other brokers have a majority/)
  })

  test('reports unreachable and unready brokers, clock skew and mixed versions', () => {
    assert.deepEqual(
      judged(
        broker('1', {}, {}, NO_RESPONSE),
        broker('2', { ready: false, reason: 'it recovers' }),
        broker('3', { controller: '3' }, { version: '2.0' }, { clockAheadMs: -7_100 }),
      ),
      [
        'warning: The brokers name different controllers: 1, 3.',
        'warning: Broker 1 runs, but does not respond at http://b1 from here.',
        'problem: Broker 2 is not ready: it recovers.',
        'warning: The clock of broker 3 differs from the local clock by 7 s.',
        'warning: Brokers run different versions: 1.0, 2.0.',
      ],
    )
  })

  test('warns if the cluster tolerates no failure', () => {
    assert.deepEqual(judged(broker('1')), ['warning: A cluster of one broker tolerates no failure.'])
  })

  const partition = (number: number, changes: Loose<PartitionView> = {}) =>
    ({
      topic: 'orders',
      partition: number,
      leader: '1',
      replicas: ['1', '2', '3'],
      inSync: ['1', '2', '3'],
      ...changes,
    }) as PartitionView

  test('warns about too few replicas if more brokers are available', () => {
    const few = [partition(0), partition(1, { replicas: ['1', '2'], inSync: ['1', '2'] })]
    assert.deepEqual(issuesOf(checkPartitions(few, THREE.slice(1))), [])
    assert.deepEqual(issuesOf(checkPartitions(few, THREE)), [
      'warning: 1 of 2 partitions have fewer than three replicas and tolerate no failure: orders/1.',
    ])
  })

  test('counts partitions without a leader or with replicas behind, and names some', () => {
    assert.deepEqual(issuesOf(checkPartitions([], THREE)), [])
    assert.deepEqual(issuesOf(checkPartitions([partition(0), partition(1, { inSync: undefined })], THREE)), [
      'warning: 1 of 2 partitions are in an unknown state, because their leader did not respond: orders/1.',
    ])
    const leaderless = [0, 1, 2, 3].map((number) => partition(number, { leader: undefined }))
    assert.deepEqual(issuesOf(checkPartitions([...leaderless, partition(4, { inSync: ['1'] })], THREE)), [
      'problem: 4 of 5 partitions have no leader: orders/0, orders/1, orders/2, ….',
      'problem: 1 of 5 partitions refuse writes because too few replicas are in sync: orders/4.',
    ])
  })
})

test('doctor passes on what each broker reports about its disk, its clock and internal topics', () => {
  const reporting = (id: string, name: string) =>
    broker(id, { conditions: [{ name, message: `It is ${name}.`, lastedMs: 0 }] })
  const brokers = [
    'disk-full',
    'disk-slow',
    'clock-jump',
    'of-a-newer-version',
    'partitions-without-leader',
  ].map((name, at) => reporting(String(at + 1), name))
  assert.deepEqual(
    [...judged(...brokers), ...issuesOf(checkPartitions([], brokers))],
    [
      'problem: Broker 1 reports: It is disk-full.',
      'warning: Broker 2 reports: It is disk-slow.',
      'warning: Broker 3 reports: It is clock-jump.',
      'warning: Broker 4 reports: It is of-a-newer-version.',
      'problem: Broker 5 reports: It is partitions-without-leader.',
    ],
  )
})

test('doctor reports partitions that have a leader and still refuse writes', () => {
  const led = { partition: 0, leader: '1', replicas: ['1', '2', '3'] }
  const partitions: PartitionView[] = [
    { ...led, topic: 'a', inSync: ['1', '2'], config: { minInSync: 3 } },
    {
      ...led,
      topic: 'b',
      inSync: led.replicas,
      sizeBytes: 9,
      config: { onFull: 'reject', retentionBytes: 9 },
    },
    { ...led, topic: 'c', config: { closed: true }, inSync: ['1', '2'] },
  ]
  assert.deepEqual(issuesOf(checkPartitions(partitions, THREE)), [
    'problem: 1 of 3 partitions refuse writes because too few replicas are in sync: a/0.',
    'problem: 1 of 3 partitions are full and refuse writes: b/0.',
    'warning: 1 of 3 partitions refuse writes because their topic is closed: c/0.',
    'warning: 1 of 3 partitions have replicas that are not in sync: c/0.',
  ])
})

test('doctor warns of a shared Kafka address, and of Kafka settings that differ', () => {
  const serving = (id: string, kafkaSecond: string, kafkaSettings: string) => ({
    ...broker(id, { kafkaSettings }),
    kafka: `b${id}:9092`,
    kafkaSecond,
  })
  assert.deepEqual(judged(serving('1', 'a:1', 'x'), serving('2', 'b:1', 'x'), broker('3')), [])
  const [address, settings] = judged(
    serving('1', 'a:1', 'x'),
    serving('2', 'b:1', 'x'),
    serving('3', 'b:1', 'y'),
  )
  assert.match(address!, /Brokers 2 and 3 advertise the same Kafka address, b:1\./)
  assert.match(settings!, /differ between brokers 1, 2 and broker 3\./)
})
