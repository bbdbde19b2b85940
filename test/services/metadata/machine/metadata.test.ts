import assert from 'node:assert/strict'
import fc from 'fast-check'
import {
  BROKERS_PER_CLUSTER_MAX,
  brokerId,
  groupId,
  storeId,
  type BrokerId,
} from '../../../../src/base/ids.ts'
import { InvariantError } from '../../../../src/base/invariant.ts'
import {
  PARTITIONS_PER_CLUSTER_MAX,
  PARTITIONS_PER_TOPIC_MAX,
  type BrokerInfo,
  type Topic,
} from '../../../../src/base/topic.ts'
import { ENTRY_KIND } from '../../../../src/consensus/paxos/state.ts'
import { type CommandOf, type MetadataCommand } from '../../../../src/services/metadata/machine/commands.ts'
import { Metadata } from '../../../../src/services/metadata/machine/metadata.ts'
import type { MetadataApplied } from '../../../../src/services/metadata/machine/outcomes.ts'
import type { Row } from '../../../../src/replication/replica/state-machine.ts'
import { entryAt, noopAt } from '../../../replication/entries.ts'
import { RowStore } from '../../../replication/log-arbitrary.ts'
import { pluck } from '../../../support/lists.ts'
import {
  brokerInfo,
  commandAt,
  createTopic,
  formedMetadata,
  ids,
  member,
  metadataLogArbitrary,
  placedOn,
  restoreFrom,
} from '../command-arbitrary.ts'
import { scaled, test } from '../../../support/runner/tiers.ts'

function open(brokerCount = 3) {
  const { metadata, run } = formedMetadata(brokerCount)
  metadata.takeRows()
  const alter = (name: string, change: Omit<Partial<CommandOf<'alterTopic'>>, 'kind' | 'name'>) =>
    run({ kind: 'alterTopic', name, requestId: `alter ${metadata.appliedSlot}`, ...change })
  return { metadata, run, alter }
}

function kindOf({ outcome }: MetadataApplied): string {
  if (outcome.kind === 'rejected') return outcome.problem.code
  return outcome.kind === 'done' && outcome.result.created === true ? 'created' : outcome.kind
}

function factsOf({ outcome, events }: MetadataApplied): unknown {
  assert.ok(outcome.kind === 'rejected' && events.length === 0)
  return outcome.problem.facts
}

const done = (result: object = {}) => ({ kind: 'done', result })

test('a cluster is formed once, and nothing happens before', () => {
  const metadata = new Metadata()
  assert.equal(kindOf(metadata.apply(commandAt(1, createTopic({ name: 'a' })))), 'internal')
  const result = metadata.apply(commandAt(2, { kind: 'formCluster', clusterId: 'first' }))
  assert.deepEqual(result.events, [{ kind: 'cluster-formed', clusterId: 'first' }])
  const again = metadata.apply(commandAt(3, { kind: 'formCluster', clusterId: 'second' }))
  assert.deepEqual(again, { outcome: { kind: 'ignored' }, events: [] })
  assert.equal(metadata.clusterId, 'first')
})

test('a broker may change its address, and its store never', () => {
  const { metadata, run } = open()
  const moved = member(2, 'active', { internalPort: 7 })
  const said = brokerInfo(2, { internalPort: 7 })
  assert.deepEqual(run({ kind: 'registerBroker', broker: said }).events, [
    { kind: 'broker-changed', broker: moved },
  ])
  assert.deepEqual(run({ kind: 'registerBroker', broker: said }), {
    outcome: done(),
    events: [],
  })
  const other = brokerInfo(2, { store: 'f'.repeat(32) })
  assert.deepEqual(factsOf(run({ kind: 'registerBroker', broker: other })), { registeredStore: moved.store })
  assert.deepEqual(metadata.broker(brokerId(2)), moved)
  assert.deepEqual(pluck(metadata.brokers(), 'id'), [1, 2, 3])
})

test('a pending store is recorded, and cleared when the registered store returns', () => {
  const { metadata, run } = open()
  const two = metadata.broker(brokerId(2))!
  const store = 'f'.repeat(32)
  const request = { kind: 'replaceStore', broker: brokerId(2), store } as const
  const pending = { ...two, pendingStore: store }
  assert.deepEqual(run(request), {
    outcome: done(),
    events: [{ kind: 'broker-changed', broker: pending }],
  })
  assert.deepEqual(run(request).events, [], 'A second request changes nothing.')
  assert.deepEqual(factsOf(run({ kind: 'registerBroker', broker: brokerInfo(2, { store }) })), {
    registeredStore: two.store,
  })
  assert.deepEqual(metadata.broker(brokerId(2)), pending)
  assert.deepEqual(run({ ...request, store: two.store }).events, [])
  run({ kind: 'registerBroker', broker: brokerInfo(2) })
  assert.deepEqual(metadata.broker(brokerId(2)), two)
  assert.equal(kindOf(run({ ...request, broker: brokerId(9) })), 'not-enough-brokers')
})

test('a topic gets an id and its partitions get groups, counted up', () => {
  const { metadata, run } = open()
  const result = run(createTopic({ name: 'a', partitions: [ids(1, 2, 3), ids(2, 3, 1)] }))
  const topic = metadata.topic('a')!
  assert.deepEqual(result, {
    outcome: done({ created: true, topicId: 't1' }),
    events: [{ kind: 'partitions-created', topic, placements: topic.partitions }],
  })
  assert.deepEqual(topic.partitions, [placedOn(0, 1, 1, 2, 3), placedOn(1, 2, 2, 3, 1)])
  assert.equal(topic.id, 't1')
  assert.equal(topic.revision, 1)
  assert.deepEqual(metadata.partition(groupId(2)), { topic, placement: topic.partitions[1] })
})

test('a recreated topic gets a new id and new groups', () => {
  const { metadata, run } = open()
  run(createTopic({ name: 'a' }))
  const deleted = run({ kind: 'deleteTopic', name: 'a' })
  assert.equal(kindOf(deleted), 'done')
  assert.deepEqual(
    deleted.events.map((event) => event.kind === 'topic-deleted' && event.groups),
    [[1]],
  )
  assert.equal(metadata.topic('a'), undefined)
  run(createTopic({ name: 'a', requestId: 'again', id: 't2' }))
  assert.equal(metadata.topic('a')!.id, 't2')
  assert.equal(metadata.topic('a')!.partitions[0]!.group, 2)
})

test('the status of a deleted group stays known', () => {
  const { metadata, run } = open()
  run(createTopic({ name: 'a' }))
  run(createTopic({ name: 'b' }))
  run({ kind: 'deleteTopic', name: 'a' })
  assert.deepEqual(
    [0, 1, 2, 3].map((id) => metadata.groupStatus(groupId(id))),
    ['unknown', 'deleted', 'placed', 'unknown'],
  )
})

test('creating an existing topic succeeds if it matches, and reports the differences otherwise', () => {
  const { run } = open()
  run(createTopic({ name: 'a', config: { maxLagMs: 500 } }))
  const ask = (asked: Parameters<typeof createTopic>[0]['asked'], requestId = 'another') =>
    run(createTopic({ name: 'a', asked: asked!, requestId }))
  const same = { outcome: done({ created: false, topicId: 't1' }), events: [] }
  assert.deepEqual(ask({ config: {} }), same)
  assert.deepEqual(ask({ partitions: 1, replicationFactor: 3, config: { maxLagMs: 500 } }), same)
  const different = ask({ partitions: 2, replicationFactor: 1, config: { maxLagMs: 501, closed: false } })
  assert.equal(kindOf(different), 'topic-config-differs')
  assert.deepEqual((factsOf(different) as { differences: unknown }).differences, [
    { field: 'partitions', asked: 2, actual: 1 },
    { field: 'replicationFactor', asked: 1, actual: 3 },
    { field: 'config.maxLagMs', asked: 501, actual: 500 },
  ])
})

test('a duplicate command returns the same outcome and takes effect once', () => {
  const { metadata, run } = open()
  const create = createTopic({ name: 'a', asked: { partitions: 1, config: {} } })
  run(create)
  assert.deepEqual(run(create), { outcome: done({ created: true, topicId: 't1' }), events: [] })
  const alter: MetadataCommand = {
    kind: 'alterTopic',
    name: 'a',
    requestId: 'r',
    ifRevision: 1,
    addPartitions: { after: 1, replicas: [ids(3, 1, 2)] },
  }
  assert.equal(kindOf(run(alter)), 'done')
  assert.deepEqual(run(alter), { outcome: done({ topicId: 't1' }), events: [] })
  assert.equal(metadata.topic('a')!.partitions.length, 2)
  assert.equal(metadata.topic('a')!.revision, 2)
})

test('a change of the configuration counts the revision up and is checked', () => {
  const { metadata, run, alter } = open()
  run(createTopic({ name: 'a' }))
  const result = alter('a', { config: { closed: true } })
  const topic = metadata.topic('a')!
  assert.deepEqual(result, {
    outcome: done({ topicId: 't1' }),
    events: [{ kind: 'topic-altered', topic }],
  })
  assert.equal(topic.config.closed, true)
  assert.equal(topic.revision, 2)
  assert.deepEqual(alter('a', { config: { closed: true } }), { outcome: done({ topicId: 't1' }), events: [] })
  assert.equal(kindOf(alter('a', { config: { minInSync: 1 } })), 'invalid-config')
  assert.equal(kindOf(alter('a', { config: { dedupWindowMs: 1_000 } })), 'invalid-config')
  assert.equal(kindOf(alter('b', { config: { closed: true } })), 'topic-not-found')
  assert.equal(metadata.topic('a')!.revision, 2)
})

test('a change or delete of another revision than expected does nothing', () => {
  const { metadata, run, alter } = open()
  run(createTopic({ name: 'a' }))
  alter('a', { config: { closed: true } })
  assert.equal(kindOf(alter('a', { ifRevision: 1, config: { closed: false } })), 'etag-mismatch')
  assert.equal(kindOf(run({ kind: 'deleteTopic', name: 'a', ifRevision: 1 })), 'etag-mismatch')
  assert.equal(kindOf(run({ kind: 'deleteTopic', name: 'a', topicId: 't9' })), 'topic-not-found')
  assert.ok(metadata.topic('a'))
  assert.equal(kindOf(run({ kind: 'deleteTopic', name: 'a', ifRevision: 2, topicId: 't1' })), 'done')
  assert.equal(kindOf(run({ kind: 'deleteTopic', name: 'a' })), 'topic-not-found')
})

test('partitions are added once, after those they were placed for', () => {
  const { metadata, run, alter } = open()
  run(createTopic({ name: 'a' }))
  const result = alter('a', { addPartitions: { after: 1, replicas: [ids(2, 3, 1), ids(3, 1, 2)] } })
  const topic = metadata.topic('a')!
  const added = topic.partitions.slice(1)
  assert.deepEqual(result.events, [{ kind: 'partitions-created', topic, placements: added }])
  assert.deepEqual(added, [placedOn(1, 2, 2, 3, 1), placedOn(2, 3, 3, 1, 2)])
  const add = (after: number, placed: BrokerId[]) =>
    kindOf(alter('a', { addPartitions: { after, replicas: [placed] } }))
  assert.equal(add(1, ids(1, 2, 3)), 'etag-mismatch')
  // A retry that its first attempt has overtaken.
  assert.equal(add(2, ids(1, 2, 3)), 'done')
  assert.equal(metadata.topic('a'), topic)
  assert.equal(add(3, ids(1, 2)), 'invalid-config')
})

test('replicas are registered brokers, different ones, as many for each partition', () => {
  const { metadata, run } = open()
  const create = (partitions: number[][]) => kindOf(run(createTopic({ name: 'a', partitions })))
  assert.equal(create([[1, 2, 9]]), 'not-enough-brokers')
  assert.equal(create([[1, 1, 2]]), 'not-enough-brokers')
  assert.equal(create([ids(1, 2, 3), ids(1, 2)]), 'invalid-config')
  assert.equal(kindOf(run(createTopic({ name: 'a', config: { minInSync: 1 } }))), 'invalid-config')
  assert.equal([...metadata.topics()].length, 0)
  assert.deepEqual(metadata.takeRows(), [])
})

test('a topic and a cluster hold as many partitions as their bounds say @long', () => {
  const { metadata, run, alter } = open()
  const full = Array.from({ length: PARTITIONS_PER_TOPIC_MAX }, () => [1])
  run(createTopic({ name: 'x1', partitions: full }))
  const more = { after: PARTITIONS_PER_TOPIC_MAX, replicas: [ids(1)] }
  assert.equal(kindOf(alter('x1', { addPartitions: more })), 'invalid-config')
  for (let index = 2; index <= PARTITIONS_PER_CLUSTER_MAX / PARTITIONS_PER_TOPIC_MAX; index++) {
    assert.equal(kindOf(run(createTopic({ name: `x${index}`, partitions: full }))), 'created')
  }
  assert.equal(metadata.partitionCount, PARTITIONS_PER_CLUSTER_MAX)
  assert.equal(kindOf(run(createTopic({ name: 'more', partitions: [[1]] }))), 'invalid-config')
  run({ kind: 'deleteTopic', name: 'x1' })
  assert.equal(kindOf(run(createTopic({ name: 'more', partitions: [[1]] }))), 'created')
})

test('a cluster has as many brokers as its bound says', () => {
  const { metadata, run } = open(BROKERS_PER_CLUSTER_MAX)
  const register = (broker: BrokerInfo) => kindOf(run({ kind: 'registerBroker', broker }))
  assert.equal(register(brokerInfo(BROKERS_PER_CLUSTER_MAX + 1)), 'overloaded')
  assert.equal(metadata.brokers().length, BROKERS_PER_CLUSTER_MAX)
  assert.equal(register(brokerInfo(1, { version: '0.2.0' })), 'done')
})

test('names of Object.prototype members are ordinary topic names', () => {
  const { metadata, run } = open()
  for (const name of ['constructor', 'toString', 'hasOwnProperty']) {
    assert.equal(metadata.topic(name), undefined)
    assert.equal(kindOf(run(createTopic({ name }))), 'created')
  }
  assert.equal([...metadata.topics()].length, 3)
})

test('an entry without a readable command changes nothing', () => {
  const { metadata } = open()
  const at = metadata.appliedSlot
  assert.deepEqual(metadata.apply(noopAt(at + 1)), { outcome: { kind: 'ignored' }, events: [] })
  assert.equal(
    kindOf(metadata.apply(entryAt(at + 2, ENTRY_KIND.DATA, Buffer.from('{}')))),
    'malformed-request',
  )
  assert.deepEqual(metadata.takeRows(), [])
  assert.throws(() => metadata.apply(noopAt(at + 2)), InvariantError)
})

test('rows are written for what changed only', () => {
  const { metadata, run, alter } = open()
  run(createTopic({ name: 'a' }))
  run(createTopic({ name: 'b' }))
  assert.equal(metadata.takeRows().length, 3)
  alter('a', { config: { closed: true } })
  assert.equal(metadata.takeRows().length, 1)
  run({ kind: 'deleteTopic', name: 'b' })
  assert.deepEqual(
    metadata.takeRows().map(({ key, value }) => [Buffer.from(key).toString('latin1'), value !== undefined]),
    [
      ['\x05\0\0\0\0\0\x01', true],
      ['\x03b', false],
    ],
  )
  assert.deepEqual(metadata.takeRows(), [])
})

test('the load of each broker follows what is placed', () => {
  const { metadata, run } = open()
  run(createTopic({ name: 'a', partitions: [ids(1, 2), ids(2, 3), ids(2, 1)] }))
  const loads = () =>
    metadata.loads().map(({ id, replicaCount, leaderCount }) => [id, replicaCount, leaderCount])
  assert.deepEqual(loads(), [
    [1, 2, 1],
    [2, 3, 2],
    [3, 1, 0],
  ])
  run({ kind: 'deleteTopic', name: 'a' })
  assert.ok(metadata.loads().every((load) => load.replicaCount === 0 && load.leaderCount === 0))
})

/** The observable state of the metadata. */
function seen(metadata: Metadata): unknown {
  const topics: Topic[] = [...metadata.topics()]
  return {
    topics,
    brokers: metadata.brokers(),
    removed: metadata.removedBrokers(),
    loads: metadata.loads(),
    clusterId: metadata.clusterId,
    operations: metadata.operations(),
    running: metadata.runningOperations(),
    changing: metadata.changing(),
  }
}

test('two replicas that are fed the same log say the same and hold the same rows @long', () => {
  fc.assert(
    fc.property(metadataLogArbitrary, (log) => {
      const [one, two] = [new Metadata(), new Metadata()]
      const [oneRows, twoRows] = [new RowStore(), new RowStore()]
      for (const entry of log) {
        assert.deepEqual(one.apply(entry), two.apply(entry))
        oneRows.put(one.takeRows())
      }
      twoRows.put(two.takeRows())
      assert.deepEqual(oneRows.text, twoRows.text)
      assert.deepEqual(seen(one), seen(two))
    }),
    { numRuns: 200 },
  )
})

const parsed = ({ key, value }: Row): unknown => [key, JSON.parse(Buffer.from(value!).toString())]

test('metadata restored from rows at any slot goes on as if it had never stopped @scaled', () => {
  fc.assert(
    fc.property(metadataLogArbitrary, fc.nat(), (log, where) => {
      const cut = where % (log.length + 1)
      const metadata = new Metadata()
      const rows = new RowStore()
      for (const entry of log.slice(0, cut)) metadata.apply(entry)
      rows.put(metadata.takeRows())
      const restored = restoreFrom(rows.rows, cut)
      assert.deepEqual(seen(restored), seen(metadata))
      const checkpoint = metadata.allRows()
      const atCut = [...restored.allRows()]
      assert.deepEqual(pluck(atCut, 'key'), pluck(rows.rows, 'key'))
      const restoredRows = new RowStore()
      restoredRows.put(rows.rows)
      for (const entry of log.slice(cut)) assert.deepEqual(restored.apply(entry), metadata.apply(entry))
      assert.deepEqual(
        [...checkpoint].map(parsed),
        atCut.map(parsed),
        'Later commands do not change a checkpoint.',
      )
      rows.put(metadata.takeRows())
      restoredRows.put(restored.takeRows())
      // The order of an object's members may differ, because a restored object lacks those that were undefined.
      assert.deepEqual(restoredRows.rows.map(parsed), rows.rows.map(parsed))
    }),
    { numRuns: scaled(200) },
  )
})

test('the state after a finished replacement equals the state restored from its rows', () => {
  const { metadata, run } = formedMetadata()
  const store = storeId('f'.repeat(32))
  const spec = { kind: 'replace-store', broker: brokerId(2), store } as const
  run({ ...spec, kind: 'replaceStore' })
  run({ kind: 'startOperation', requestId: 'r', startedAtMs: 0, spec })
  run({ kind: 'endOperation', operation: 'op1', state: 'done', atMs: 0 })
  assert.equal(metadata.broker(brokerId(2))?.store, store)
  run(createTopic({ name: 'a', partitions: [ids(1, 2, 3)] }))
  const recorded = { kind: 'recordConfiguration', group: groupId(1), replicas: ids(2, 3, 1) } as const
  run({ ...recorded, number: 2, stores: [store, store, store], atMs: 0 })
  run({ ...recorded, number: 3, atMs: 0 })
  assert.equal(metadata.partition(groupId(1))?.placement.configuration, 3)
  const rows = new RowStore()
  rows.put(metadata.takeRows())
  assert.deepEqual(seen(restoreFrom(rows.rows)), seen(metadata))
})

test('a late duplicate does not recreate a deleted topic, even after a restart', () => {
  const { metadata, run } = open()
  const asked = createTopic({ name: 'a', requestId: 'first' })
  run(asked)
  run({ kind: 'deleteTopic', name: 'a' })
  const repeated = { outcome: done({ created: true, topicId: 't1' }), events: [] }
  assert.deepEqual(run(asked), repeated)
  run(createTopic({ name: 'a', requestId: 'second', id: 't2' }))
  assert.deepEqual(run(asked), repeated, 'The new topic of that name is another one.')
  assert.equal(metadata.topic('a')!.id, 't2')
  const rows = new RowStore()
  rows.put(metadata.takeRows())
  const { appliedSlot } = metadata
  const restarted = restoreFrom(rows.rows, appliedSlot)
  assert.deepEqual(restarted.apply(commandAt(appliedSlot + 1, asked)), repeated)
})

test('an alter that comes again after another one undoes nothing', () => {
  const { metadata, run } = open()
  run(createTopic({ name: 'a' }))
  const first = { kind: 'alterTopic', name: 'a', requestId: 'first', config: { closed: true } } as const
  run(first)
  run({ ...first, requestId: 'second', config: { closed: false } })
  const repeated = { outcome: done({ created: false, topicId: 't1' }), events: [] }
  assert.deepEqual(run(first), repeated)
  assert.deepEqual([metadata.topic('a')!.config.closed, metadata.topic('a')!.revision], [false, 3])
  run({ kind: 'deleteTopic', name: 'a' })
  for (const requestId of ['first', 'second']) assert.deepEqual(run({ ...first, requestId }), repeated)
})

test('after a recovery, no topic or API key repeats a lost revision', () => {
  const { metadata, run } = open()
  const key = (id: string) => ({ id, name: id, hash: id.padEnd(43), grants: [], limits: {}, createdAtMs: 0 })
  const [kept, lost] = ['K'.repeat(12), 'L'.repeat(12)]
  run(createTopic({ name: 'a' }))
  run({ kind: 'createApiKey', key: key(kept) })
  run({ kind: 'skipLostIds', count: 100 })
  run({ kind: 'restoreApiKeys', keys: [key(lost)] })
  run({ kind: 'alterApiKey', id: 'anonymous', change: { grants: ['read:a'] } })
  const all = [metadata.topic('a')!, ...[kept, lost, 'anonymous'].map((id) => metadata.access.key(id)!)]
  assert.deepEqual(pluck(all, 'revision'), [101, 101, 101, 101])
})

test('no group is ever given twice, and no request creates its topic twice @scaled', () => {
  fc.assert(
    fc.property(metadataLogArbitrary, (log) => {
      const metadata = new Metadata()
      const groups = new Set<number>()
      const requests = new Set<string>()
      for (const entry of log) {
        for (const event of metadata.apply(entry).events) {
          if (event.kind !== 'partitions-created') continue
          if (event.placements[0]!.partition === 0) {
            // The controller derives a topic's id from its request id. These logs derive it from the name, to make references match.
            const { requestId } = JSON.parse(Buffer.from(entry.body).toString()) as { requestId: string }
            const request = `${event.topic.name} ${requestId}`
            assert.ok(!requests.has(request))
            requests.add(request)
          }
          for (const { group } of event.placements) {
            assert.ok(!groups.has(group))
            groups.add(group)
          }
        }
      }
    }),
    { numRuns: scaled(200) },
  )
})
