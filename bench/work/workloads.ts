import assert from 'node:assert/strict'
import { fetchFrom, produceTo, recordBatch } from '../../test/api/kafka/support/record-batches.ts'
import { WireClient } from '../../test/api/kafka/support/wire-client.ts'
import type { DevCluster } from '../../test/support/dev-cluster.ts'
import { within } from '../../test/support/eventually.ts'
import { call, json, topicOf } from '../../test/system/api.ts'
import { Connection, deliveryOf, put } from '../groups/workers.ts'
import { FrameSocket } from '../support/frame-socket.ts'
import { produceLoad, requestBytes } from '../support/http-load.ts'
import { sizedRecords } from '../support/json-records.ts'

/** A workload whose topic exists. */
export interface Load {
  /** Broker ids in the order of their turns. The first leads the partition, or coordinates the group. */
  readonly order: readonly string[]
  readonly steps: number
  readonly recordsPerStep: number
  readonly connect: () => Promise<void>
  /** Writes its requests before it returns, and resolves when all responses have arrived. */
  readonly step: () => Promise<unknown>
}

/** These steps are not counted. They compile the code and fill the caches. */
export const WARM_UP_STEPS = 4
const SETUP_MS = 60_000
const QUEUE = { workers: 12, limit: 10, steps: 10, text: 'x'.repeat(100) }
/** Batches of 16 KiB with five in flight, as Kafka's Java client sends them by default. */
const KAFKA = { records: 15, inFlight: 5, steps: 8, batchesPerFetch: 20 }

export const WORKLOADS: Readonly<Record<string, (cluster: DevCluster) => Promise<Load>>> = {
  W1: (cluster) => producers(cluster, 'w1', 64, 8),
  W4: (cluster) => producers(cluster, 'w4', 1, 40),
  W5: subscribed,
  queue,
  'kafka-produce': kafkaProducer,
  'kafka-fetch': kafkaConsumer,
}

function startingWith(cluster: DevCluster, ...first: readonly string[]): string[] {
  return [...new Set([...first, ...cluster.brokers().map(({ id }) => id)])]
}

/** Creates a topic of one partition, and returns its leader once that has no reason to change. */
async function settledTopic(cluster: DevCluster, topic: string): Promise<string> {
  const { url } = cluster.brokers()[0]!
  return within(SETUP_MS, async () => {
    await put(url, `/v1/topics/${topic}`, { partitions: 1 })
    const { leader, replicas, inSync } = (await topicOf(url, topic)).partitions[0]!
    assert.ok(leader !== undefined && leader === replicas[0] && inSync?.length === replicas.length)
    return leader
  })
}

async function connections(urls: readonly string[]): Promise<Connection[]> {
  const all = urls.map((url) => new Connection(url))
  await Promise.all(all.map(({ opened }) => opened))
  return all
}

async function producers(cluster: DevCluster, topic: string, inFlight: number, steps: number): Promise<Load> {
  const leader = await settledTopic(cluster, topic)
  const { url } = cluster.broker(leader)
  const request = requestBytes(produceLoad(`${url}/v1/topics/${topic}`, 1))
  let all: readonly Connection[] = []
  return {
    order: startingWith(cluster, leader),
    steps,
    recordsPerStep: inFlight,
    step: () => Promise.all(all.map((connection) => connection.send(request))),
    connect: async () => void (all = await connections(Array.from({ length: inFlight }, () => url))),
  }
}

async function subscribed(cluster: DevCluster): Promise<Load> {
  const load = await producers(cluster, 'w5', 1, 40)
  let arrived = (): void => undefined
  const url = `${cluster.broker(load.order[0]!).url}/v1/topics/w5/subscribe?values=only&from=latest`
  return {
    ...load,
    step: () => Promise.all([new Promise<void>((resolve) => (arrived = resolve)), load.step()]),
    async connect() {
      await load.connect()
      await new FrameSocket(url, undefined, () => arrived()).opened
    },
  }
}

/** Workers at all brokers take records from a backlog. Each request also acknowledges the previous delivery. */
async function queue(cluster: DevCluster): Promise<Load> {
  const leader = await settledTopic(cluster, 'jobs')
  const { url } = cluster.broker(leader)
  const recordsPerStep = QUEUE.workers * QUEUE.limit
  const records = Array.from({ length: recordsPerStep }, () => ({ text: QUEUE.text }))
  for (let step = 0; step < WARM_UP_STEPS + QUEUE.steps; step++)
    assert.equal((await call(url, '/v1/topics/jobs/batches', json('POST', { records }))).status, 201)
  const { path, coordinator } = await groupAwayFrom(url, leader)
  const order = startingWith(cluster, coordinator, leader)
  const urls = Array.from({ length: QUEUE.workers }, (_, at) => cluster.broker(order[at % order.length]!).url)
  const done = urls.map(() => '')
  let workers: readonly Connection[] = []
  const fetchNext = async (worker: Connection, at: number): Promise<void> => {
    const body = await worker.post(`${path}/fetch?limit=${QUEUE.limit}&wait=10s&done=${done[at]}`)
    assert.equal((JSON.parse(body.toString()) as { records: unknown[] }).records.length, QUEUE.limit)
    done[at] = deliveryOf(body)!
  }
  return {
    order,
    steps: QUEUE.steps,
    recordsPerStep,
    step: () => Promise.all(workers.map(fetchNext)),
    connect: async () => void (workers = await connections(urls)),
  }
}

/** The counts depend on whether the coordinator also leads the partition. Usually it does not. */
function groupAwayFrom(url: string, leader: string): Promise<{ path: string; coordinator: string }> {
  let count = 0
  return within(SETUP_MS, async () => {
    const path = `/v1/topics/jobs/groups/workers-${count++}`
    await put(url, path, { mode: 'queue' })
    const { coordinator } = (await call(url, path)).body
    assert.ok(typeof coordinator === 'string' && coordinator !== leader)
    return { path, coordinator }
  })
}

/** An idempotent producer at the leader of a new topic. `send` writes its request before it returns. */
async function kafkaTopic(cluster: DevCluster, name: string) {
  const leader = await settledTopic(cluster, name)
  const client = await WireClient.connect(cluster.broker(leader).kafka)
  const { topics } = await client.call('Metadata', { topics: [{ name }] })
  const topic = { name, kafkaId: topics[0]!.topicId }
  const { producerId: id, producerEpoch: epoch } = await within(SETUP_MS, async () => {
    const response = await client.call('InitProducerId', { transactionalId: null })
    assert.equal(response.errorCode, 0)
    return response
  })
  const records = sizedRecords(1_024).slice(0, KAFKA.records)
  let batchCount = 0
  const send = async (): Promise<void> => {
    const batch = recordBatch(records, { producer: { id, epoch, seq: KAFKA.records * batchCount++ } })
    assert.equal((await produceTo(client, topic, batch)).errorCode, 0)
  }
  const load = { order: startingWith(cluster, leader), steps: KAFKA.steps, connect: () => Promise.resolve() }
  return { client, topic, send, load, batchBytes: recordBatch(records).length }
}

async function kafkaProducer(cluster: DevCluster): Promise<Load> {
  const { send, load } = await kafkaTopic(cluster, 'kafka-produce')
  const step = () => Promise.all(Array.from({ length: KAFKA.inFlight }, send))
  return { ...load, recordsPerStep: KAFKA.inFlight * KAFKA.records, step }
}

/** A consumer reads a backlog from the disk. */
async function kafkaConsumer(cluster: DevCluster): Promise<Load> {
  const { client, topic, send, load, batchBytes } = await kafkaTopic(cluster, 'kafka-fetch')
  for (let count = 0; count < (WARM_UP_STEPS + KAFKA.steps + 1) * KAFKA.batchesPerFetch; count++) await send()
  const recordsPerStep = KAFKA.batchesPerFetch * KAFKA.records
  let offset = 0
  const step = async (): Promise<void> => {
    for (const end = offset + recordsPerStep; offset < end;) {
      const partitionMaxBytes = Math.round(((end - offset) / KAFKA.records + 0.5) * batchBytes)
      const [fetched] = await fetchFrom(client, topic, [offset], { partitionMaxBytes })
      assert.equal(fetched!.errorCode, 0)
      offset += fetched!.values.length
    }
  }
  return { ...load, recordsPerStep, step }
}
