// Work in which each step causes the next, and the check that a restored cluster has lost none of it.
import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { dataOf } from '../../../src/cli/client/cluster-client.ts'
import type { Marker } from '../../../src/services/log/port/transaction.ts'
import { Partition } from '../../../src/services/log/replica/partition.ts'
import { kafkaJs } from '../../api/kafka/support/kafka-cluster.ts'
import { eventually } from '../../support/eventually.ts'
import type { Site } from './backup-scene.ts'
import { cleanUpAfter } from '../../support/runner/scope.ts'

export const WITH_KAFKA = { flags: { 'kafka.port': '0' } }
const CHAIN_TOPICS = ['dead', 'done', 'jobs', 'ledger', 'middle']

const GROUP = '/v1/topics/{topic}/groups/{group}'

/** Delays the markers of all partitions in this process. `wait` gets the partition's group. */
export function beforeMarkers(t: TestContext, wait: (group: number) => Promise<void> | undefined): void {
  // oxlint-disable-next-line typescript/unbound-method
  const { applyMarker } = Partition.prototype
  t.mock.method(
    Partition.prototype,
    'applyMarker',
    async function (this: Partition, marker: Marker, timeoutMs: number) {
      await wait(this.group)
      return applyMarker.call(this, marker, timeoutMs)
    },
  )
}

/** Sorted. */
export async function textsOf(site: Site, topic: string): Promise<string[]> {
  const lines = (await site.exported(topic)).split('\n').filter((line) => line.startsWith('{'))
  return lines.map((line) => (JSON.parse(line) as { text: string }).text).toSorted()
}

export async function createQueue({ api }: Pick<Site, 'api'>, topic: string, config = {}): Promise<void> {
  const body = { mode: 'queue', from: 'earliest', config } as const
  await api.PUT(GROUP, { params: { path: { topic, group: 'workers' } }, body })
}

/** Leases the next records of the topic's queue. */
export async function take({ api }: Pick<Site, 'api'>, topic: string, limit = 1_000) {
  const path = { topic, group: 'workers' }
  const { delivery, records } = await dataOf(
    api.POST(`${GROUP}/fetch`, { params: { path, query: { limit, wait: '0s' } } }),
  )
  return { path, delivery: delivery!, records, texts: records.map(({ text }) => text!) }
}

/** Finishes the next job in one transaction, which writes its text to these topics. */
export async function finishJob(site: Site, outputs: readonly string[]): Promise<void> {
  const { path, delivery, texts } = await take(site, 'jobs', 1)
  if (texts.length === 0) return
  const records = outputs.map((topic) => ({ topic, text: texts[0]! }))
  await site.api.POST('/v1/transactions', {
    body: { records, settle: [{ ...path, delivery, rest: 'done' }] },
  })
}

/** Returns a function that begins a transaction, which has written a record to each of these topics. */
export async function kafkaProducer(t: TestContext, { broker }: Site, transactionalId: string) {
  const producer = kafkaJs([broker.kafkaAddress!]).producer({
    transactionalId,
    idempotent: true,
    maxInFlightRequests: 1,
    transactionTimeout: 600_000,
  })
  cleanUpAfter(t, () => producer.disconnect())
  await producer.connect()
  return async (value: string, ...topics: readonly string[]) => {
    const transaction = await producer.transaction()
    for (const topic of topics) await transaction.send({ topic, messages: [{ key: value, value }] })
    return transaction
  }
}

/**
 * A job becomes a dead letter, or a transaction that writes it to `middle` and `ledger`. From `middle`, a second worker takes it to
 * `done`, directly or by a schedule. Kafka's transactions also write to `middle` and `ledger`, and each overlaps with the next.
 */
export async function startChain(t: TestContext, site: Site) {
  for (const name of CHAIN_TOPICS) await site.topic(name, 0, `--partitions ${name === 'jobs' ? 2 : 1}`)
  await createQueue(site, 'jobs', { deadLetterTopic: 'dead' })
  await createQueue(site, 'middle')
  const producers = [await kafkaProducer(t, site, 'even'), await kafkaProducer(t, site, 'odd')]
  let [jobCount, kafkaCount] = [0, 0]
  let open = await producers[0]!('kafka-0', 'middle', 'ledger')
  const passOn = async (write: (text: string) => Promise<unknown>) => {
    const { path, delivery, texts } = await take(site, 'middle', 1)
    if (texts.length === 0) return
    await write(texts[0]!)
    await site.api.POST(`${GROUP}/settle`, { params: { path }, body: { delivery, rest: 'done' } })
  }
  return {
    addJob: () => site.put('jobs', { text: `job-${++jobCount}` }),
    finishJob: () => finishJob(site, ['middle', 'ledger']),
    async parkJob() {
      const { path, delivery, records } = await take(site, 'jobs', 1)
      const failed = records.map(({ partition, offset }) => ({
        record: `${partition}@${offset}`,
        park: true,
      }))
      if (failed.length > 0)
        await site.api.POST(`${GROUP}/settle`, { params: { path }, body: { delivery, failed } })
    },
    passOn: () => passOn((text) => site.put('done', { text })),
    passOnLater: () =>
      passOn((text) =>
        site.api.PUT('/v1/topics/{topic}/schedules/{schedule}', {
          params: { path: { topic: 'done', schedule: text } },
          body: { delay: '100ms', text },
        }),
      ),
    /** Only one call at a time. */
    async overlap() {
      const older = open
      open = await producers[++kafkaCount % 2]!(`kafka-${kafkaCount}`, 'ledger', 'middle')
      await (kafkaCount % 4 === 0 ? older.abort() : older.commit())
    },
  }
}

/** Returns how many jobs and records of `middle` the restored groups had finished. It leases all others. */
export async function checkChain(site: Site): Promise<number> {
  const middle = await textsOf(site, 'middle')
  assert.deepEqual(middle, await textsOf(site, 'ledger'), 'Each transaction is whole.')
  assert.deepEqual(
    middle.filter((text) => text.startsWith('kafka-') && Number(text.slice(6)) % 4 === 3),
    [],
    'None was aborted.',
  )
  let finishedCount = 0
  for (const [input, ...outputs] of [
    ['jobs', 'middle', 'dead'],
    ['middle', 'done'],
  ] as const) {
    const waiting = new Set<string>()
    const texts = await textsOf(site, input)
    // Parked records and schedules are still on their way.
    await eventually(async () => {
      for (const text of (await take(site, input)).texts) waiting.add(text)
      const stored = new Set((await Promise.all(outputs.map((topic) => textsOf(site, topic)))).flat())
      assert.deepEqual(
        texts.filter((text) => !waiting.has(text) && !stored.has(text)),
        [],
        `No work of ${input} is lost.`,
      )
    })
    finishedCount += texts.length - waiting.size
  }
  return finishedCount
}
