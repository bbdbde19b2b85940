// Calls every operation that only reads, over HTTP and Kafka's protocol, and checks that no log has grown. The one exception is the first
// Metadata request for a partition, which gives its leader an epoch.
import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { Registry } from '../../../src/replication/hosting/registry.ts'
import type { AnyReplica } from '../../../src/replication/hosting/group-kind.ts'
import { LogFollower } from '../../../src/services/groups/coordinator/log-follower.ts'
import { wholeDocument } from '../../api/http/support/document-check.ts'
import { WireMember } from '../../api/kafka/groups/wire-member.ts'
import { startKafkaCluster } from '../../api/kafka/support/kafka-cluster.ts'
import type { WireClient } from '../../api/kafka/support/wire-client.ts'
import { eventually, within } from '../../support/eventually.ts'
import { call, json } from '../api.ts'

const GROUPS = ['queue', 'ordered', 'selecting', 'kafka']
/** The values for the parameters in paths. A route with a new one fails the test until it is listed here. */
const VALUES: Record<string, readonly string[]> = {
  topic: ['table', 'missing'],
  group: [...GROUPS, 'missing'],
  partition: ['0'],
  offset: ['3'],
  record: ['0@0', '0@3', '0@99'],
  key: ['b'],
  schedule: ['daily'],
  webhook: ['missing'],
  broker: ['1'],
  operation: ['op1'],
  apiKey: ['missing'],
  issuer: ['missing'],
  owner: ['missing'],
}

async function start(t: TestContext) {
  const registries = new Set<Registry>()
  const { partitions } = Registry.prototype
  t.mock.method(Registry.prototype, 'partitions', function (this: Registry) {
    registries.add(this)
    return partitions.call(this)
  })
  const cluster = await startKafkaCluster(t, 1, { groupShards: '2' })
  await eventually(() => assert.equal(registries.size, 1))
  const [registry] = registries
  const lengthOf = ({ group, paxos }: AnyReplica) => `group ${group} has ${paxos.lastSlot} slots`
  const logLengths = () => Array.from(registry!.replicas(), lengthOf)
  const send = async (method: string, path: string, body: unknown = {}) => {
    const response = await fetch(`${cluster.url}/v1/topics/table${path}`, json(method, body))
    const text = await response.text()
    assert.ok(response.ok, text)
    return JSON.parse(text) as Record<string, unknown>
  }
  const client = await cluster.connect()
  /** Checks that the first Metadata request adds one entry to the metadata and nothing else. Returns the new lengths. */
  const nameLeaders = async () => {
    const [metadata, ...others] = logLengths()
    await client.call('Metadata', { topics: null }, 12)
    const grown = metadata!.replace(/\d+(?= slots)/, (count) => String(Number(count) + 1))
    assert.deepEqual(logLengths(), [grown, ...others])
    return logLengths()
  }
  return { ...cluster, client, logLengths, nameLeaders, send }
}

function expand(template: string): string[] {
  const name = /\{(\w+)\}/.exec(template)?.[1]
  if (name === undefined) return [template]
  assert.ok(name in VALUES, `The test has no value for {${name}}.`)
  return VALUES[name]!.flatMap((value) => expand(template.replace(`{${name}}`, value)))
}

/** Returns how many requests have succeeded. */
async function lookOverHttp(url: string): Promise<number> {
  const { paths } = wholeDocument() as { paths: Record<string, { get?: object }> }
  const all = Object.keys(paths).flatMap((path) => (paths[path]!.get === undefined ? [] : expand(path)))
  const looks = [...all, '/v1/groups?sort=worst', '/v1/topics/table/groups/queue/records?state=waiting'].map(
    async (path) => {
      const response = await fetch(url + path)
      assert.notEqual(response.status, 500, path)
      // Streams and feeds never end.
      if (/stream|ndjson/.test(response.headers.get('content-type') ?? '')) await response.body?.cancel()
      else await response.arrayBuffer()
      return response.ok
    },
  )
  return (await Promise.all(looks)).filter(Boolean).length
}

async function lookOverKafka(client: WireClient): Promise<void> {
  const groupIds = VALUES['group']!
  const topics = [{ name: 'table', partitionIndexes: [0] }]
  await client.call('Metadata', { topics: null }, 12)
  await client.call('FindCoordinator', { keyType: 0, coordinatorKeys: groupIds }, 4)
  await client.call('ListGroups', {}, 5)
  await client.call('DescribeGroups', { groups: groupIds }, 5)
  await client.call('ConsumerGroupDescribe', { groupIds }, 0)
  await client.call('ShareGroupDescribe', { groupIds }, 1)
  await client.call(
    'DescribeShareGroupOffsets',
    { groups: groupIds.map((groupId) => ({ groupId, topics: null })) },
    0,
  )
  for (const groupId of groupIds) await client.call('OffsetFetch', { groupId, topics }, 7)
  await client.call(
    'ListOffsets',
    { topics: [{ name: 'table', partitions: [{ partitionIndex: 0, timestamp: -2 }] }] },
    7,
  )
  await client.call('ListTransactions', {}, 0)
  await client.call('DescribeTransactions', { transactionalIds: ['missing'] }, 0)
  await client.call('DescribeProducers', { topics }, 0)
  await client.call(
    'DescribeConfigs',
    { resources: [{ resourceType: 2, resourceName: 'table', configurationKeys: null }] },
    4,
  )
  await client.call('DescribeLogDirs', { topics: null }, 4)
}

test('looking at a new cluster creates nothing', async (t) => {
  const { url, client, topic, logLengths, nameLeaders } = await start(t)
  await topic('table')
  await eventually(async () =>
    assert.equal((await call(url, '/v1/topics/table/partitions/0/offsets')).status, 200),
  )
  const before = await nameLeaders()
  await lookOverHttp(url)
  await lookOverKafka(client)
  assert.deepEqual(logLengths(), before)
})

test('looking changes no log, although groups have not heard of a trim and an erasure yet', async (t) => {
  const { url, client, topic, send, logLengths, nameLeaders } = await start(t)
  // Without the background work, each group has changes pending that a look could make for it.
  const follow = t.mock.method(LogFollower.prototype, 'follow', () => {})
  const removed = t.mock.method(LogFollower.prototype, 'removed', () => {})
  await topic('table', 1, { keyIndex: true })
  await send('PUT', '/groups/queue', { mode: 'queue' })
  await send('PUT', '/groups/ordered', { mode: 'ordered' })
  await send('PUT', '/groups/selecting', { mode: 'queue', selection: { keys: ['e'] } })
  await send('PUT', '/schedules/daily', { delay: '1h', text: 'report' })
  for (const key of 'aacbde') await send('POST', `/records?key=${key}`)
  const consumer = new WireMember(client, 'kafka')
  assert.equal(await consumer.commit(1, 'table'), 'NONE')
  const { delivery } = await send('POST', '/groups/queue/fetch?limit=4')
  const failed = [0, 1, 2, 3].map((offset) => ({ record: `0@${offset}`, park: true }))
  await send('POST', '/groups/queue/settle', { delivery, failed })
  await client.call(
    'DeleteRecords',
    { topics: [{ name: 'table', partitions: [{ partitionIndex: 0, offset: 2 }] }] },
    2,
  )
  const { id } = await send('POST', '/erase', { keys: ['c'] })
  await within(60_000, async () =>
    assert.equal(((await call(url, `/v1/operations/${String(id)}`)).body as { state: string }).state, 'done'),
  )

  const before = await nameLeaders()
  assert.ok((await lookOverHttp(url)) > 50)
  await lookOverKafka(client)
  assert.deepEqual(logLengths(), before)

  follow.mock.restore()
  removed.mock.restore()
  ;(removed.mock.calls[0]!.this as LogFollower).removed()
  const lostBy = async (group: string) =>
    ((await call(url, `/v1/topics/table/groups/${group}`)).body as { lost: number }).lost
  assert.deepEqual([await lostBy('queue'), await lostBy('ordered'), await lostBy('kafka')], [3, 2, 1])
  // Only the consumer may decide where it goes on. If it commits the same offset again, the record is not lost twice.
  assert.equal(await consumer.commit(1, 'table'), 'NONE')
  assert.deepEqual([await consumer.offsets('table'), await lostBy('kafka')], [[1], 1])
})
