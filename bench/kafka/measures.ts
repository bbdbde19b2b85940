import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import kafkajs, { type Admin } from 'kafkajs'
import { within } from '../../test/support/eventually.ts'
import { kafkajsOf } from '../../test/stress/outside/kafka/apache-kafka.ts'
import { kafkaTool } from '../../test/stress/outside/kafka/java.ts'
import { Program } from '../../test/stress/outside/kafka/program.ts'
import { jsonRecords } from '../support/json-records.ts'
import { cpuSeconds, ownMiB } from '../support/processes.ts'
import type { Brokers } from './systems.ts'

const WAIT_MS = 180_000
/** Both compilers, so that the client does not limit the result. */
const CLIENT_JVM = ['-Xmx512m']
const PROBE = 'probe'
/** The producer picks its records from this many, so that a batch rarely has one twice. */
const PAYLOAD_COUNT = 20_000

export interface Load {
  readonly records: number
  readonly warmUpRecords: number
  readonly partitions: number
  readonly compression: 'none' | 'zstd'
}

export interface Throughput {
  readonly producedPerSecond: number
  readonly consumedPerSecond: number
  /** Of all brokers, while the measured producer runs. */
  readonly cpuMicrosPerRecord: number
  /** Of all brokers, after the load, without mapped files. */
  readonly ownMiB: number
  /** The bytes on one disk, to one follower and to the consumer, in percent of those that the producer has sent. */
  readonly diskPercent: number
  readonly followerPercent: number
  readonly consumerPercent: number
}

/** From the start of the processes until a new topic with three replicas has acknowledged a record. */
export async function firstRecordMs(brokers: Brokers): Promise<number> {
  await createTopic(brokers, PROBE, 1, {})
  const producer = kafkajsOf(brokers.addresses, { retries: 0 }).producer({
    createPartitioner: kafkajs.Partitioners.DefaultPartitioner,
    allowAutoTopicCreation: false,
  })
  try {
    await within(WAIT_MS, async () => {
      await producer.connect()
      await producer.send({ topic: PROBE, messages: [{ value: 'first' }] })
    })
    return performance.now() - brokers.startedAtMs
  } finally {
    await producer.disconnect()
  }
}

/** ProducerPerformance and then ConsumerPerformance on a new topic. */
export async function throughput(
  brokers: Brokers,
  folder: string,
  topic: { readonly name: string; readonly settings: Readonly<Record<string, string>> },
  { records, warmUpRecords, partitions, compression }: Load,
): Promise<Throughput> {
  await createTopic(brokers, topic.name, partitions, topic.settings)
  // Unwritten pages of an earlier load would slow down the syncs of this one.
  execFileSync('sync')
  const total = warmUpRecords + records
  const run = (line: string): Promise<string> =>
    new Program(
      kafkaTool(
        `${line} --bootstrap-server ${brokers.addresses.join(',')} --topic ${topic.name} --num-records ${total}`,
        CLIENT_JVM,
      ),
      folder,
    ).finish()
  const payloads = join(folder, 'payloads')
  writeFileSync(payloads, jsonRecords(PAYLOAD_COUNT).join('\n'))
  const [cpuBefore, diskBefore, networkBefore] = [
    cpuSeconds(brokers.pids),
    diskBytes(folder),
    loopbackBytes(),
  ]
  const produced = await run(
    `ProducerPerformance --warmup-records ${warmUpRecords} --payload-file ${payloads} --throughput -1 --print-metrics --command-property compression.type=${compression}`,
  )
  const sentBytes = metric(produced, 'producer-metrics:outgoing-byte-total')
  const followerBytes = (loopbackBytes() - networkBefore - sentBytes) / 2
  const cpuMicrosPerRecord = ((cpuSeconds(brokers.pids) - cpuBefore) * 1e6) / total
  const [, sent, rate] = /^(\d+) steady state records sent, ([\d.]+) records\/sec/m.exec(produced) ?? []
  assert.equal(Number(sent), records, `ProducerPerformance printed:\n${produced}`)
  // The first pass warms up the brokers. The last column leaves out the time to join the group.
  await run('ConsumerPerformance --timeout 60000')
  const output = await run('ConsumerPerformance --timeout 60000 --print-metrics')
  const consumed = /^\d{4}-.*$/m.exec(output)![0].split(', ')
  assert.equal(Number(consumed[4]), total, `ConsumerPerformance printed:\n${consumed.join(', ')}`)
  return {
    producedPerSecond: Number(rate),
    consumedPerSecond: Number(consumed.at(-1)),
    cpuMicrosPerRecord,
    ownMiB: ownMiB(brokers.pids),
    diskPercent: (100 * (diskBytes(folder) - diskBefore)) / 3 / sentBytes,
    followerPercent: (100 * followerBytes) / sentBytes,
    consumerPercent: (100 * metric(output, 'consumer-metrics:incoming-byte-total')) / sentBytes,
  }
}

/** A value that one of Kafka's tools has printed for `--print-metrics`. */
function metric(output: string, name: string): number {
  const [, value] =
    new RegExp(`^${name}:.* : ([\\d.]+)$`, 'm').exec(output) ?? assert.fail(`${name} is not in:\n${output}`)
  return Number(value)
}

function diskBytes(folder: string): number {
  // A file that vanishes meanwhile makes du fail, but it still prints the sum.
  return 1024 * Number.parseInt(spawnSync('du', ['-sk', folder], { encoding: 'utf8' }).stdout)
}

/** All traffic between the processes of this machine, with the headers of TCP and with all responses. */
function loopbackBytes(): number {
  return Number(/^\s*lo:\s*(\d+)/m.exec(readFileSync('/proc/net/dev', 'utf8'))![1])
}

/** The longest time without a receipt after kill -9 of the leader, for a Java producer that sends a record every 10 ms. */
export async function pauseMs(brokers: Brokers, folder: string): Promise<number> {
  const line = `VerifiableProducer --bootstrap-server ${brokers.addresses.join(',')} --topic ${PROBE} --throughput 100 --acks -1`
  const producer = new Program(kafkaTool(line), folder)
  const receipts = () =>
    producer
      .events<{ name: string; timestamp: number }>()
      .filter(({ name }) => name === 'producer_send_success')
      .map(({ timestamp }) => timestamp)
  const receives = (count: number) =>
    within(WAIT_MS, () => assert.ok(receipts().length >= count, 'The producer gets no receipts.'))
  try {
    await receives(200)
    const { topics } = await withAdmin(brokers, (admin) => admin.fetchTopicMetadata({ topics: [PROBE] }))
    const before = receipts().length
    await brokers.kill(topics[0]!.partitions[0]!.leader)
    await receives(before + 100)
    const times = receipts().slice(before - 1)
    return Math.max(...times.slice(1).map((time, index) => time - times[index]!))
  } finally {
    await producer.kill()
  }
}

function createTopic(
  brokers: Brokers,
  topic: string,
  numPartitions: number,
  settings: Readonly<Record<string, string>>,
): Promise<boolean> {
  const configEntries = Object.entries(settings).map(([name, value]) => ({ name, value }))
  return withAdmin(brokers, (admin) =>
    admin.createTopics({
      topics: [{ topic, numPartitions, replicationFactor: 3, configEntries }],
      waitForLeaders: false,
    }),
  )
}

/** Retries without the client's growing delays, which would count as start time. */
function withAdmin<T>(brokers: Brokers, use: (admin: Admin) => Promise<T>): Promise<T> {
  return within(WAIT_MS, async () => {
    const admin = kafkajsOf(brokers.addresses, { retries: 0 }).admin()
    try {
      await admin.connect()
      return await use(admin)
    } finally {
      await admin.disconnect()
    }
  })
}
