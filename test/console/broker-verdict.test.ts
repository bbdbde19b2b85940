import assert from 'node:assert/strict'
import { test } from 'node:test'

import type { Schemas } from '../../console/api/types.ts'
import { listSummary, verdictOn } from '../../console/brokers/verdict.ts'

type Broker = Parameters<typeof verdictOn>[0]
type Check = Schemas['StopCheck']

const NONE = { spare: 0, noSpare: 0, unknown: 0, stops: 0 }
const SAFE: Check = {
  safe: true,
  metadata: 'no-spare',
  internalTopics: 'none',
  partitions: NONE,
  examples: [],
}
const brokers = (...changes: Partial<Broker>[]): Broker[] =>
  changes.map((change, index) => ({
    id: String(index + 1),
    state: 'alive',
    membership: 'active',
    replicaCount: 6,
    ...change,
  }))
const HEALTHY = brokers({}, {}, {})
const stopping = (replicaCount: number): Partial<Check> => ({
  safe: false,
  partitions: { ...NONE, stops: 1 },
  examples: [{ topic: 'orders', partition: 0, impact: 'stops', replicaCount }],
})

function sentence(all: readonly Broker[], check: Partial<Check> | undefined, hasController = true): string {
  const { title, text } = verdictOn(all[0]!, check && { ...SAFE, ...check }, all, hasController)
  return `${title} ${text}`.trim()
}

test('only a successful check allows a stop', () => {
  assert.match(sentence(HEALTHY, {}), /^You can stop broker 1\. .*Keep the other brokers running/)
  assert.match(sentence(HEALTHY, { metadata: 'spare' }), /would survive another failure/)
  assert.match(
    sentence(HEALTHY, { metadata: 'spare', partitions: { ...NONE, noSpare: 1 } }),
    /Keep the other/,
  )
  assert.equal(sentence(HEALTHY, undefined), 'Broker 1 is up.')
  assert.match(
    sentence(HEALTHY, { safe: false, metadata: 'unknown' }),
    /^Do not stop .*No leader has reported for the metadata/,
  )
})

test('a refusal names what would stop, and what helps', () => {
  assert.equal(
    sentence(brokers({}, {}, { state: 'dead' }), {
      ...stopping(3),
      metadata: 'stops',
      internalTopics: 'stops',
    }),
    'Do not stop broker 1 now. Without it, 1 partition, the internal topics and the metadata would not accept writes. ' +
      'First bring broker 3 back.',
  )
  assert.match(sentence(HEALTHY, stopping(1)), /Add replicas, or drain this broker first/)
  assert.match(
    sentence(HEALTHY, stopping(3)),
    /Wait until the other replicas are in sync, or lower minInSync/,
  )
  assert.match(sentence(brokers({}), { safe: false, metadata: 'stops' }), /needs three brokers/)
})

test('a broker that is down or fenced gets advice instead', () => {
  const [down, fenced] = [brokers({ state: 'dead' }, {}, {}), brokers({ state: 'fenced' }, {}, {})]
  assert.match(sentence(down, {}), /^Broker 1 is down\. Writes continue without it, but may stop/)
  assert.match(
    sentence(down, { safe: false, partitions: { ...NONE, unknown: 2 } }),
    /2 partitions, so writes may have stopped/,
  )
  assert.match(sentence(fenced, {}), /is fenced and does not vote\. Restart it\./)
  assert.match(sentence(fenced, {}, false), /Do not restart it/)
  assert.match(sentence(fenced, { safe: false }), /Restart it once every partition has a majority/)
  assert.match(sentence(brokers({ state: 'fenced', pendingStore: 'a' }), {}), /Leave it running/)
})

test('the sentence of the list names the brokers that are not simply up', () => {
  assert.equal(listSummary(HEALTHY), 'All are up.')
  const drained = { membership: 'draining', replicaCount: 0 } as const
  assert.equal(
    listSummary(brokers({}, { state: 'dead' }, drained, drained)),
    'Broker 2 is down. Brokers 3 and 4 are drained.',
  )
})

test('a safe check does not promise writes that full disks have stopped', () => {
  const FULL = { disk: 'full' } as const
  for (const first of [FULL, { state: 'dead' }] as const) {
    const all = sentence(brokers(first, FULL, FULL), {})
    assert.match(all, /Writes have stopped, because the disks are nearly full/)
    const some = sentence(brokers(first, FULL, {}), {})
    assert.match(some, /reject writes if their only running replicas are on brokers? (?:1 and )?2/)
    assert.doesNotMatch(all + some, /continue/)
  }
})
