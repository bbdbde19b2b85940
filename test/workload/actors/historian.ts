import { Failure, type Client, type Stage } from '../stage.ts'

/** Reads old records in the ways that use the archive's list of files: from a time, and backwards. */
export function startHistorian(stage: Stage): void {
  stage.repeat('historian', 800, async () => {
    const [topic, client] = [stage.anyTopic(), stage.connect()]
    await noteArchive(stage, client, topic)
    // Schedules come with wrong clocks, which a search by time corrects.
    if (stage.random.chance(0.5) && !stage.has('schedules')) await readFromTime(stage, client, topic)
    else await readBackwards(stage, client, topic)
  })
}

/** The archive has had an effect once a partition has several files, and its first records have left their original batches. */
export async function noteArchive(stage: Stage, client: Client, topic: string): Promise<void> {
  const bounds = await stage.attempt(client.get(`/v1/topics/${topic}/partitions/0/copy/bounds`))
  if (bounds instanceof Failure) return
  const { archived, copiedBelow, logStart } = bounds as {
    archived?: object
    copiedBelow: number
    logStart: number
  }
  if (archived !== undefined && copiedBelow > logStart) stage.met(topic, 'archive')
}

/** A read from the append time of a record must not begin after that record. Only Kafka's producers give timestamps of their own. */
async function readFromTime(stage: Stage, client: Client, topic: string): Promise<void> {
  const dated = [...stage.model.entries.values()].filter(
    (entry) => entry.topic === topic && entry.timestamp !== undefined && entry.batch === undefined,
  )
  if (dated.length === 0) return
  const { partition, offset, timestamp } = stage.random.pick(dated)
  const path = `/v1/topics/${topic}/partitions/${partition}/records?from=${timestamp}&limit=1`
  const page = await stage.attempt(client.get(path), 'offset-trimmed')
  if (page instanceof Failure) return
  const [first] = (page as { records: { offset: number; timestamp: string }[] }).records
  if (first !== undefined && first.offset > offset!)
    stage.model.passed({ topic, partition, from: offset!, next: first.offset })
}

async function readBackwards(stage: Stage, client: Client, topic: string): Promise<void> {
  const askedAtMs = performance.now()
  const reading = client.readPage(topic, { order: 'newest', limit: 100, maxTries: 2 })
  const page = await stage.attempt(reading, 'offset-trimmed')
  if (page instanceof Failure) return
  const later = new Map<number, number>()
  for (const record of page.records) {
    const { partition, offset } = record
    stage.model.saw(record, askedAtMs)
    stage.model.passed({ topic, partition, from: offset + 1, next: later.get(partition) ?? offset + 1 })
    later.set(partition, offset)
  }
}
