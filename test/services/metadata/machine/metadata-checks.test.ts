import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StoredState } from '../../../../src/replication/replica/row-machine.ts'
import { GROUP_ID_MAX, topicId } from '../../../../src/base/ids.ts'
import { DEFAULT_TOPIC_CONFIG } from '../../../../src/base/topic-settings.ts'
import { PARTITIONS_PER_CLUSTER_MAX, PARTITIONS_PER_TOPIC_MAX } from '../../../../src/base/topic.ts'
import {
  groupCountProblem,
  placementProblem,
  topicDifferences,
} from '../../../../src/services/metadata/machine/commands/topic-checks.ts'
import { sameBroker } from '../../../../src/services/metadata/machine/commands/cluster-commands.ts'
import { MemberTable } from '../../../../src/services/metadata/machine/tables/member-table.ts'
import { brokerInfo, ids, member, placedOn } from '../command-arbitrary.ts'

const brokers = new MemberTable(new StoredState())
for (const id of [1, 2, 3]) brokers.put(member(id))

test('replicas are as many as asked for, on different brokers that are registered', () => {
  assert.equal(placementProblem([ids(1, 2), ids(3, 1)], 2, brokers), undefined)
  assert.equal(placementProblem([ids(1, 2), ids(3)], 2, brokers)?.code, 'invalid-config')
  assert.equal(placementProblem([ids(1, 1)], 2, brokers)?.code, 'not-enough-brokers')
  assert.match(placementProblem([ids(1, 4)], 2, brokers)!.detail, /Broker 4/)
})

test('partitions fit exactly up to both bounds', () => {
  const problem = (before: number, added: number, inCluster: number, nextGroup = 1) =>
    groupCountProblem({ before, added, inCluster, nextGroup })
  assert.equal(problem(1, PARTITIONS_PER_TOPIC_MAX - 1, 1), undefined)
  assert.match(problem(1, PARTITIONS_PER_TOPIC_MAX, 1)!.hint!, /topic/)
  assert.equal(problem(0, 1, PARTITIONS_PER_CLUSTER_MAX - 1), undefined)
  assert.match(problem(0, 1, PARTITIONS_PER_CLUSTER_MAX)!.hint!, /cluster/)
  assert.equal(problem(0, 1, 0, GROUP_ID_MAX), undefined)
  assert.match(problem(0, 2, 0, GROUP_ID_MAX)!.hint!, /including deleted/)
})

test('omitted values do not count as differences', () => {
  const partitions = [placedOn(0, 1, 1, 2)]
  const about = { id: topicId('t1'), name: 'a', config: DEFAULT_TOPIC_CONFIG, createdAtMs: 0, revision: 1 }
  const topic = { ...about, partitions }
  assert.deepEqual(topicDifferences(topic, { config: {} }), [])
  assert.deepEqual(
    topicDifferences(topic, { partitions: 1, replicationFactor: 2, config: { closed: false } }),
    [],
  )
  assert.deepEqual(topicDifferences(topic, { partitions: 2, config: { closed: true } }), [
    { field: 'partitions', asked: 2, actual: 1 },
    { field: 'config.closed', asked: true, actual: false },
  ])
})

test('a broker has changed when its address, domain or version has', () => {
  const broker = brokerInfo(1)
  assert.ok(sameBroker(broker, { ...broker }))
  const changes = [
    { publicUrl: 'x' },
    { internalHost: 'x' },
    { internalPort: 1 },
    { failureDomain: 'x' },
    { version: 'x' },
  ]
  for (const change of changes) assert.ok(!sameBroker(broker, { ...broker, ...change }))
})
