import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { TOPIC_CONFIGS } from '../../../../src/api/kafka/admin/topic-config-table.ts'
import { produceRulesOf } from '../../../../src/api/kafka/admin/topic-config.ts'
import { KAFKA_ERROR } from '../../../../src/api/kafka/wire/errors.ts'
import type { TopicConfig } from '../../../../src/base/topic-settings.ts'
import { eventually } from '../../../support/eventually.ts'
import { BY_OPERATOR } from '../../../support/operator.ts'
import { produceTo, recordBatch } from '../support/record-batches.ts'
import { client, cluster, other } from '../support/topic-cluster.ts'

const [TOPIC, BROKER] = [2, 4]
const [SET, DELETE, APPEND, SUBTRACT] = [0, 1, 2, 3]
const MIB = 1024 * 1024

const configOf = (name: string) => cluster.ports.topics.known(name)!.config
const overHttp = (name: string, config: Partial<TopicConfig>) =>
  cluster.ports.topics.alter(name, { partitions: undefined, config }, undefined, BY_OPERATOR)

async function edit(
  resourceName: string,
  name: string,
  value: string | null,
  configOperation = SET,
  at = client,
) {
  const resources = [{ resourceType: TOPIC, resourceName, configs: [{ name, value, configOperation }] }]
  return (await at.call('IncrementalAlterConfigs', { resources })).responses[0]!.errorCode
}

/** As another broker reports them. */
async function described(resourceName: string, which: 'set' | 'all' = 'set') {
  const resources = [{ resourceType: TOPIC, resourceName, configurationKeys: null }]
  const { configs } = (await other.call('DescribeConfigs', { resources })).results[0]!
  const wanted = configs.filter(({ configSource }) => which === 'all' || configSource === 1)
  return Object.fromEntries(wanted.map(({ name, value }) => [name, value]))
}

test('a setting takes effect within Synod’s bounds, and is reported back as it was set', async () => {
  const { config: defaults } = await cluster.topic('mapped')
  const retentionFrom = 'timestamp'
  const cases: [string, string, Partial<TopicConfig>][] = [
    ['retention.ms', '60000', { retentionMs: 60_000, retentionFrom }],
    ['retention.ms', '1', { retentionMs: 1_000, retentionFrom }],
    ['retention.ms', '-1', {}],
    ['retention.ms', '9223372036854775807', { retentionMs: Number.MAX_SAFE_INTEGER, retentionFrom }],
    ['retention.bytes', '5', { retentionBytes: MIB }],
    ['local.retention.ms', '60000', { localRetentionMs: 60_000 }],
    ['local.retention.ms', '-2', {}],
    ['local.retention.ms', '-1', { localRetentionMs: Number.MAX_SAFE_INTEGER }],
    ['local.retention.bytes', '5', { localRetentionBytes: MIB }],
    ['remote.storage.enable', 'false', {}],
    ['cleanup.policy', 'compact', { cleanup: 'compact' }],
    ['cleanup.policy', 'delete,compact', { cleanup: 'compact-delete' }],
    ['cleanup.policy', '', { cleanup: 'none' }],
    ['delete.retention.ms', '900', { tombstoneMs: 1_000 }],
    ['min.compaction.lag.ms', '5000', { compactAfterMs: 5_000 }],
    ['max.compaction.lag.ms', '5000', { compactWithinMs: 5_000 }],
    ['max.compaction.lag.ms', '9223372036854775807', { compactWithinMs: null }],
    ['min.insync.replicas', '1', {}],
    ['min.insync.replicas', '5', { minInSync: 3 }],
    ['max.message.bytes', '100', {}],
    ['max.message.bytes', String(2 * MIB + 12), { maxRecordBytes: 2 * MIB }],
    ['segment.bytes', '1048576', {}],
    ['message.format.version', '2.8-IV1', {}],
  ]
  for (const [name, value, effect] of cases) {
    assert.equal(await edit('mapped', name, value), 0)
    assert.deepEqual(configOf('mapped'), { ...defaults, ...effect, kafkaSettings: `${name}=${value}` })
    assert.deepEqual(await described('mapped'), { [name]: value })
    assert.equal(await edit('mapped', name, null, DELETE), 0)
    assert.deepEqual(configOf('mapped'), defaults)
  }
})

test('max.compaction.lag.ms counts from the append, whichever lag is set first', async () => {
  await cluster.topic('lags')
  await edit('lags', 'max.compaction.lag.ms', '60000')
  await edit('lags', 'min.compaction.lag.ms', '20000')
  assert.deepEqual([configOf('lags').compactAfterMs, configOf('lags').compactWithinMs], [20_000, 40_000])
  assert.equal(await edit('lags', 'min.compaction.lag.ms', '60001'), KAFKA_ERROR.INVALID_CONFIG)
})

test('Kafka clients see what HTTP clients have set, and leave alone what they cannot express', async () => {
  await cluster.topic('shared', 1, { maxRecordBytes: 500, retentionBytes: 2 * MIB })
  const all = await described('shared', 'all')
  assert.deepEqual(
    [all['retention.ms'], all['min.insync.replicas'], all['max.message.bytes']],
    ['-1', '2', '1048588'],
  )
  await edit('shared', 'retention.ms', '5000')
  await overHttp('shared', { retentionMs: 7_000 })
  assert.deepEqual(await described('shared'), { 'retention.ms': '7000', 'retention.bytes': String(2 * MIB) })
  await edit('shared', 'retention.ms', '5000')
  assert.deepEqual([configOf('shared').retentionMs, configOf('shared').maxRecordBytes], [5_000, 500])

  await overHttp('shared', {
    kafkaSettings: 'x max.message.bytes=NaN constructor=1 message.timestamp.type=LogAppendTime',
  })
  const { batchBytesMax, usesAppendTime } = produceRulesOf(configOf('shared'))
  assert.deepEqual([batchBytesMax, usesAppendTime], [1_048_588, true])
})

test('lists grow and shrink, and an invalid edit changes nothing', async () => {
  await cluster.topic('lists')
  await edit('lists', 'cleanup.policy', ' compact', APPEND)
  assert.equal(configOf('lists').cleanup, 'compact-delete')
  await edit('lists', 'cleanup.policy', 'delete', SUBTRACT)
  const before = configOf('lists')
  assert.equal(before.cleanup, 'compact')
  const throttled = Array.from({ length: 500 }, (_, index) => `${index}:1`).join()
  assert.equal(await edit('lists', 'leader.replication.throttled.replicas', throttled), 0)
  for (const [name, value, operation] of [
    ['follower.replication.throttled.replicas', throttled, SET],
    ['retention.ms', '1', APPEND],
    ['retention.ms', '1 day', SET],
    ['retention.ms', '9223372036854775808', SET],
    ['cleanup.policy', 'none', SET],
    ['remote.storage.enable', 'true', SET],
    ['__proto__', '1', SET],
    ['no.such', null, DELETE],
  ] as const)
    assert.equal(await edit('lists', name, value, operation), KAFKA_ERROR.INVALID_CONFIG, name)
  await edit('lists', 'leader.replication.throttled.replicas', null, DELETE)
  assert.deepEqual(configOf('lists'), before)
  assert.equal(await edit('missing', 'flush.ms', '1'), KAFKA_ERROR.UNKNOWN_TOPIC_OR_PARTITION)
})

test('concurrent edits at different brokers all hold', async () => {
  await cluster.topic('busy')
  const names = ['flush.ms', 'segment.ms', 'flush.messages', 'segment.jitter.ms', 'file.delete.delay.ms']
  const codes = names.map(async (name, index) =>
    edit('busy', name, '7', SET, await cluster.connect(index % 3)),
  )
  assert.deepEqual(await Promise.all(codes), [0, 0, 0, 0, 0])
  assert.deepEqual(Object.keys(await described('busy')).sort(), names.toSorted())
})

test('all brokers obey a change as soon as it has its response, by either protocol', async (t) => {
  await cluster.topic('obeyed')
  const send = async (method: string, url: string, body: object) => {
    const headers = { 'content-type': 'application/json' }
    const response = await fetch(url, { method, headers, body: JSON.stringify(body) })
    return ((await response.json()) as { code?: string }).code ?? 'done'
  }
  // Look at the metadata first: a record takes long enough for the change to overtake it.
  const expectEverywhere = async (config: Partial<TopicConfig>, outcome: string) => {
    for (const { ports } of cluster.brokers) {
      const known = ports.topics.known('obeyed')!.config
      assert.deepEqual(known, { ...known, ...config })
    }
    for (const { publicUrl } of cluster.brokers)
      assert.equal(await send('POST', `${publicUrl}/v1/topics/obeyed/records`, {}), outcome)
  }
  for (const [index, { publicUrl, ports }] of cluster.brokers.entries()) {
    // On loopback, a change often wins the race against its response anyway. So count the waits for the other brokers too.
    const waits = t.mock.method(ports.topics, 'propagate').mock
    for (const method of ['PATCH', 'PUT'])
      for (const closed of [true, false]) {
        assert.equal(await send(method, `${publicUrl}/v1/topics/obeyed`, { config: { closed } }), 'done')
        await expectEverywhere({ closed }, closed ? 'topic-closed' : 'done')
      }
    // No setting of Kafka closes or reopens a topic.
    const at = await cluster.connect(index)
    for (const cleanup of ['compact', 'delete'] as const) {
      assert.equal(await edit('obeyed', 'cleanup.policy', cleanup, SET, at), 0)
      await expectEverywhere({ cleanup }, cleanup === 'compact' ? 'key-required' : 'done')
    }
    assert.equal(waits.callCount(), 6)
  }
})

test('kafkajs replaces all settings at once, unless it only validates', async (t) => {
  const admin = cluster.kafka().admin()
  t.after(() => admin.disconnect())
  await cluster.topic('replaced', 1, { retentionMs: 5_000 })
  const resources = [
    { type: TOPIC, name: 'replaced', configEntries: [{ name: 'preallocate', value: 'TRUE' }] },
  ]
  await admin.alterConfigs({ resources, validateOnly: true })
  assert.deepEqual(await described('replaced'), { 'retention.ms': '5000' })
  await admin.alterConfigs({ resources, validateOnly: false })
  const asked = [{ type: TOPIC, name: 'replaced', configNames: ['preallocate', 'retention.ms'] }]
  const { configEntries } = (await admin.describeConfigs({ resources: asked, includeSynonyms: true }))
    .resources[0]!
  assert.deepEqual(
    configEntries.map((each) => [each.configName, each.configValue, each.isDefault]),
    [
      ['retention.ms', '-1', true],
      ['preallocate', 'true', false],
    ],
  )
})

test('a broker shows its settings, and changes none', async () => {
  const resource = { resourceType: BROKER, resourceName: '1' }
  const { results } = await client.call('DescribeConfigs', {
    resources: [{ ...resource, configurationKeys: ['num.partitions'] }],
  })
  assert.deepEqual(
    results[0]!.configs.map(({ value, readOnly }) => [value, readOnly]),
    [['4', true]],
  )
  const configs = [{ name: 'num.partitions', value: '2' }]
  const { responses } = await client.call('AlterConfigs', { resources: [{ ...resource, configs }] })
  assert.equal(responses[0]!.errorCode, KAFKA_ERROR.INVALID_REQUEST)

  await cluster.topic('listed')
  const { configResources } = await client.call('ListConfigResources', { resourceTypes: [TOPIC, BROKER, 16] })
  const names = configResources.map(({ resourceType, resourceName }) => `${resourceType}/${resourceName}`)
  assert.ok(['2/listed', '4/1', '4/3'].every((name) => names.includes(name)))
})

test('min.insync.replicas above a majority makes a producer wait for all replicas', async (t) => {
  const topic = await cluster.topic('strict')
  const append = t.mock.method(cluster.ports.log, 'append')
  for (const value of ['2', '3']) {
    await edit('strict', 'min.insync.replicas', value)
    await eventually(async () =>
      assert.equal((await produceTo(client, topic, recordBatch(['a']))).errorCode, 0),
    )
    assert.equal(append.mock.calls.at(-1)!.arguments[0].acks, value === '3' ? 'all' : 'majority')
  }
})

test('the manual lists each topic setting, either with its effect or as having none', () => {
  const page = readFileSync('docs/reference/kafka-admin.md', 'utf8')
  const [, effective = '', ignored = ''] = page.split(
    /^#+ (?:Settings|Settings without meaning|Defaults of new topics)$/m,
  )
  for (const [name, { isIgnored }] of TOPIC_CONFIGS) {
    const rows = (isIgnored ? ignored : effective).match(/^\|[^|]+/gm)!
    assert.ok(
      rows.some((cell) => cell.includes(`\`${name}\``)),
      name,
    )
  }
})
