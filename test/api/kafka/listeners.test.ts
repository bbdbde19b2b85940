import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect } from 'node:tls'
import { KAFKA_ERROR } from '../../../src/api/kafka/wire/errors.ts'
import type { RunningBroker } from '../../../src/broker/broker.ts'
import { brokerId } from '../../../src/base/ids.ts'
import { eventually } from '../../support/eventually.ts'
import { startLocalBroker } from '../../support/local-broker.ts'
import { test } from '../../support/runner/tiers.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { TestCertificates } from '../../support/tls/certificates.ts'
import { startKafkaCluster } from './support/kafka-cluster.ts'
import { fetchFrom, produceTo, recordBatch } from './support/record-batches.ts'
import { ConnectionClosed, WireClient } from './support/wire-client.ts'

/** The bound port of a second listener that advertises no other. */
async function secondPortOf({ ports: { cluster } }: RunningBroker): Promise<number> {
  const port = () => cluster.brokers().find(({ id }) => id === cluster.broker)?.kafkaSecond?.port
  await eventually(() => assert.ok(port()))
  return port()!
}

/** The ports of the brokers in each API that names some. */
async function namedPorts(client: WireClient) {
  const coordinators = async (keyType: number) =>
    (await client.call('FindCoordinator', { keyType, coordinatorKeys: ['a', 'b', 'c'] })).coordinators
  const topics = [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }]
  const named = [
    (await client.call('Metadata', { topics: [] })).brokers,
    (await client.call('DescribeCluster', {})).brokers,
    (await client.call('DescribeQuorum', { topics })).nodes.flatMap(({ listeners }) => listeners),
    await coordinators(0),
    await coordinators(1),
  ]
  return new Set(named.flat().map(({ port }) => port))
}

test('a client learns only the addresses of its listener, and the brokers that have it serve all partitions @long', async (t) => {
  const cluster = await startKafkaCluster(t, 3, (id) => (id === 3 ? {} : { 'kafka.second.port': '0' }))
  const ports = await Promise.all(cluster.brokers.slice(0, 2).map(secondPortOf))
  const [first, second] = [await cluster.connect(), await WireClient.connect(ports[0]!)]
  t.after(() => second.close())
  await eventually(async () => {
    assert.deepEqual(await namedPorts(first), new Set(cluster.brokers.map(({ kafkaPort }) => kafkaPort)))
    assert.deepEqual(await namedPorts(second), new Set(ports))
  })
  const topic = await cluster.topic('orders', 3)
  const ask = () => second.call('Metadata', { topics: [{ name: 'orders' }] })
  const { topics } = await ask()
  // Broker 3 stays the recorded leader of its partition, however often clients of the second listener ask.
  await eventually(
    async () => {
      await cluster.ports.topics.moveLeader(topic, 0, brokerId(3))
      await cluster.brokers[2]!.ports.namedLeaders.claim()
      await ask()
      assert.equal(cluster.ports.namedLeaders.of(topic.partitions[0]!.group)?.broker, 3)
      const { leaderId, leaderEpoch } = (await ask()).topics[0]!.partitions[0]!
      assert.deepEqual(
        [leaderId === 3, leaderEpoch],
        [false, cluster.ports.namedLeaders.of(topic.partitions[0]!.group)!.epoch],
      )
    },
    { timeoutMs: 30_000 },
  )
  for (const { partitionIndex, leaderId } of topics[0]!.partitions) {
    assert.ok([1, 2].includes(leaderId))
    await produceTo(second, topic, recordBatch(['a']), partitionIndex)
  }
  await eventually(async () => {
    const values = (await fetchFrom(first, topic, [0, 0, 0])).flatMap((partition) => partition.values)
    assert.deepEqual(values, ['a', 'a', 'a'])
  })
})

test('the second listener has the certificates of the public port, its own, or none @long', async (t) => {
  const [shared, own] = [await TestCertificates.create(tempDir(t)), await TestCertificates.create(tempDir(t))]
  const files = (port: string, { certFile, keyFile }: TestCertificates) => ({
    [`${port}.tls.certFile`]: certFile,
    [`${port}.tls.keyFile`]: keyFile,
  })
  const start = (flags: object) =>
    startLocalBroker(t, { 'kafka.port': '0', 'kafka.second.port': '0', ...files('public', shared), ...flags })
  const ask = async (port: number, trusted?: TestCertificates) => {
    const socket = trusted && connect({ host: '127.0.0.1', port, ca: trusted.ca })
    if (socket !== undefined) await once(socket, 'secureConnect')
    const client = socket === undefined ? await WireClient.connect(port) : new WireClient(socket)
    await client.call('Metadata', { topics: [] }).finally(() => client.close())
  }
  for (const [flags, trusted] of [
    [{}, shared],
    [files('kafka.second', own), own],
    [{ 'kafka.second.plaintext': true }, undefined],
  ] as const) {
    const broker = await start(flags)
    const port = await secondPortOf(broker)
    await ask(port, trusted)
    if (trusted !== undefined) await assert.rejects(ask(port), ConnectionClosed)
    await ask(broker.kafkaPort!, shared)
    await assert.rejects(ask(broker.kafkaPort!), ConnectionClosed)
  }
})

test('a second listener that is advertised to other machines closes a broker without keys @long', async (t) => {
  const flags = { 'kafka.second.port': '0', 'kafka.second.advertised': 'log.example.com:9094' }
  const cluster = await startKafkaCluster(t, 1, flags)
  await cluster.topic('orders')
  const { topics } = await (await cluster.connect()).call('Metadata', { topics: [{ name: 'orders' }] })
  assert.equal(topics[0]!.errorCode, KAFKA_ERROR.TOPIC_AUTHORIZATION_FAILED)
})
