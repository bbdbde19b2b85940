// Counts what frequent backups read. A light load is the hard case, because its short blocks are read again to be merged.
import { once } from 'node:events'
import { createServer, request as forward } from 'node:http'
import type { AddressInfo } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import kafkajs from 'kafkajs'
import { kafkaJs } from '../../test/api/kafka/support/kafka-cluster.ts'
import type { DevBroker } from '../../test/support/dev-cluster.ts'
import { createTopic } from '../../test/system/api.ts'
import type { Bucket } from '../archive/bucket.ts'
import { spreadText } from '../compare/table.ts'
import { withCluster } from '../support/run.ts'
import { addRecords, drawRecords, RECORD_BYTES, startBackups } from './source.ts'

const TOPICS = { plain: {}, transactions: {}, retention: { retentionMs: 120_000 } }
const PARTITIONS = 20
const HISTORY_RECORDS = 500 * PARTITIONS
/** Each partition gets 20 KiB between two backups. */
const STEP = { ms: 2_000, records: 4 * PARTITIONS }

export function measureReads(bucket: Bucket, minutes: number): Promise<void> {
  return withCluster(
    async (cluster) => {
      const broker = cluster.brokers()[0]!
      for (const [topic, config] of Object.entries(TOPICS)) {
        await createTopic(broker.url, topic, { partitions: PARTITIONS, config })
        await addRecords(broker.url, topic, HISTORY_RECORDS, PARTITIONS)
      }
      const meter = await startMeter(broker.url)
      const backups = startBackups(meter.url, 's3://bench/reads')
      const nextBackup = (afterMs = Date.now()) =>
        backups.result(({ createdAt }) => Date.parse(createdAt) > afterMs)
      const printReads = (title: string, recordCount: number) => {
        const ratioOf = (topic: string) =>
          (meter.bytes.get(topic)! + meter.bytes.get('')!) / recordCount / RECORD_BYTES
        const ratios = Object.keys(TOPICS).map((topic) => `${topic} ${ratioOf(topic).toFixed(2)}`)
        console.log(`  ${title.padEnd(24)}${ratios.join(', ')}`)
        meter.bytes.clear()
      }
      console.log('Bytes that backups read from the source ÷ bytes of the new values (goal: at most 3)')
      await nextBackup()
      printReads('the first backup', HISTORY_RECORDS)
      const stepCount = (minutes * 60_000) / STEP.ms
      await write(broker, stepCount)
      await nextBackup()
      printReads(`${backups.results.length - 1} more in ${minutes} min`, stepCount * STEP.records)
      const starts = backups.results.map(({ createdAt }) => Date.parse(createdAt) / 1_000)
      const gaps = starts.slice(1).map((start, index) => start - starts[index]!)
      console.log(`  They began ${spreadText(gaps, 1)} s apart.`)

      // After a slow backup, the next one has already begun, and its first requests would not count.
      await nextBackup()
      meter.requestCount = bucket.requestCount = 0
      await nextBackup()
      console.log(
        `  An idle backup of these topics, with ${PARTITIONS} partitions each, sends ${meter.requestCount} requests to the source, and ${bucket.requestCount} to the bucket.`,
      )
      await backups.end('SIGTERM')
      process.stderr.write(backups.notes)
    },
    ['--brokers', '1'],
  )
}

/** Each transaction stays open for its whole step, so nearly every backup meets one in each partition. */
async function write({ url, kafka }: DevBroker, stepCount: number): Promise<void> {
  const producer = kafkaJs([kafka]).producer({
    transactionalId: 'bench',
    createPartitioner: kafkajs.Partitioners.DefaultPartitioner,
  })
  await producer.connect()
  const startMs = performance.now()
  for (let step = 1; step <= stepCount; step++) {
    const transaction = await producer.transaction()
    const messages = drawRecords(STEP.records, PARTITIONS).map(({ text, partition }) => ({
      value: text,
      partition,
    }))
    await transaction.send({ topic: 'transactions', messages })
    for (const topic of ['plain', 'retention']) await addRecords(url, topic, STEP.records, PARTITIONS)
    await sleep(Math.max(0, startMs + step * STEP.ms - performance.now()))
    await transaction.commit()
  }
  await producer.disconnect()
}

/** A proxy that adds up the bodies of all responses by topic. Those without a topic are under '', and count against each. */
async function startMeter(brokerUrl: string) {
  const server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
    const { method, url: path = '', headers } = request
    const topic = /^\/v1\/topics\/(\w+)/.exec(path)?.[1] ?? ''
    meter.requestCount++
    const upstream = forward(brokerUrl + path, { method, headers }, (answer) => {
      answer.on('data', ({ length }: Buffer) =>
        meter.bytes.set(topic, (meter.bytes.get(topic) ?? 0) + length),
      )
      answer.pipe(response.writeHead(answer.statusCode!, answer.headers))
    })
    request.pipe(upstream.on('error', () => response.destroy()))
  })
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const meter = { url, requestCount: 0, bytes: new Map<string, number>() }
  return meter
}
