import { recordsIn } from '../../api/kafka/support/record-batches.ts'
import type { Entry, SeenRecord } from '../model.ts'
import { Failure, type Client, type Stage } from '../stage.ts'

const TRIMMED = 'offset-trimmed'
const READ_COMMITTED = 1

/** One pass through a topic from its beginning. It tells the model what it gets, and what it does not get. */
export class Reader {
  readonly entries: Entry[] = []
  readonly topic: string
  cursor: string | undefined
  /** From the latest page. */
  end: string | undefined
  readonly #stage: Stage
  readonly #source: string
  readonly nextOffsets: number[] = []

  /** The records of a copy are judged as those of its `source`. */
  constructor(stage: Stage, topic: string, source = topic) {
    this.#source = source
    this.#stage = stage
    this.topic = topic
  }

  got(record: SeenRecord, askedAtMs?: number): void {
    const { partition, offset } = record
    const topic = this.#source
    this.#stage.model.passed({ topic, partition, from: this.nextOffsets[partition] ?? 0, next: offset })
    this.nextOffsets[partition] = offset + 1
    this.entries.push(
      this.#stage.model.saw({ ...record, topic }, topic === this.topic ? askedAtMs : undefined),
    )
  }

  /** Returns the failure, if a page fails with one that faults explain or that is `expected`. */
  async readToEnd(client: Client, ...expected: string[]): Promise<Failure | undefined> {
    const stage = this.#stage
    for (let sameCount = 0; ;) {
      const { cursor, topic } = this
      const askedAtMs = performance.now()
      const options = { cursor, limit: stage.isLoading ? stage.random.pick([3, 100]) : 1_000, maxTries: 3 }
      const page = await stage.attempt(client.readPage(topic, options), TRIMMED, ...expected)
      if (page instanceof Failure) return page
      for (const record of page.records) this.got(record, askedAtMs)
      if (!stage.model.isClosed) this.cursor = page.cursor
      this.end = page.end
      if (page.upToDate) return undefined
      sameCount = page.cursor === cursor ? sameCount + 1 : 0
      stage.model.demand(sameCount < 20, 'progress', `a read of ${topic} does not advance`)
      if (stage.model.isClosed) return undefined
    }
  }
}

/** For each topic, a reader of pages that changes brokers and sometimes starts over. The inputs also have a subscriber. */
export function startReaders(stage: Stage): ReadonlyMap<string, Reader> {
  const readers = new Map(stage.run.topics.map((topic) => [topic, new Reader(stage, topic)]))
  for (const topic of stage.run.topics)
    stage.repeat('reader', topic === stage.inputs ? 400 : 1_000, async () => {
      const reader = stage.random.chance(0.2) ? new Reader(stage, topic) : readers.get(topic)!
      const failure = await reader.readToEnd(stage.connect())
      if (failure?.problem?.code === TRIMMED) readers.set(topic, new Reader(stage, topic))
    })
  const subscribe = async () => {
    const reader = new Reader(stage, stage.inputs)
    for await (const record of stage
      .connect()
      .subscribe(stage.inputs, { from: 'earliest', signal: stage.signal }))
      reader.got(record)
  }
  stage.spawn('subscriber', async () => {
    while (!stage.signal.aborted) await stage.attempt(subscribe(), TRIMMED).then(() => stage.rest(200))
  })
  if (stage.has('kafka-transactions') || stage.has('archive'))
    stage.repeat('Kafka reader', 1_000, () => fetchOnce(stage))
  return readers
}

/** Reads the beginning of a partition through Kafka's port, which has its own way to hide aborted records. */
async function fetchOnce(stage: Stage): Promise<void> {
  const [topic, link] = [stage.anyTopic(), stage.connectKafka()]
  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1024 * 1024 }]
  // A Fetch gets archived records only if it waits for them.
  const wait = stage.has('archive') && { minBytes: 1, maxWaitMs: 500 }
  const response = await link.call(
    'Fetch',
    { isolationLevel: READ_COMMITTED, ...wait, topics: [{ topic, partitions }] },
    12,
  )
  link.close()
  const reader = new Reader(stage, topic)
  for (const { offset, key, value, headers, isControl } of recordsIn(
    response?.responses[0]?.partitions[0]?.records ?? null,
  )) {
    if (isControl) continue
    const content = value === null ? { headers: { id: String(headers[0]?.[1]) } } : { text: String(value) }
    reader.got({ topic, partition: 0, offset, key: String(key), ...content })
  }
}

/** Reads all topics. Returns the reason if that fails. */
export async function readEverything(stage: Stage, client: Client): Promise<Entry[] | string> {
  const entries: Entry[] = []
  for (const topic of stage.run.topics) {
    const reader = new Reader(stage, topic)
    const failure = await reader.readToEnd(client)
    if (failure !== undefined) return `${client.url} cannot read ${topic}: ${failure.problem?.detail}`
    entries.push(...reader.entries)
  }
  return entries
}

/** A cursor from an earlier generation of a topic must be rejected, or lead to all records that are new. */
export async function checkOldCursor(stage: Stage, { topic, cursor }: Reader): Promise<void> {
  const client = stage.connect()
  const ids = new Set<string>()
  const earlier = [...stage.model.entries.values()].filter(({ offset }) => offset !== undefined)
  for (let isOver = false; !isOver;) {
    const page = await client.readPage(topic, { cursor, limit: 1_000 }).catch(() => undefined)
    if (page === undefined) return
    for (const record of page.records) ids.add(stage.model.saw(record).id)
    ;[cursor, isOver] = [page.cursor, page.upToDate]
  }
  const skipped = earlier.find(
    (each) =>
      each.topic === topic &&
      each.fate === 'stored' &&
      !each.isInherited &&
      !ids.has(each.id) &&
      stage.model.removalOf(each) === undefined,
  )
  stage.model.demand(
    !skipped,
    'cursor',
    `a cursor of the former ${topic} skips the new record ${skipped?.id}`,
  )
}
