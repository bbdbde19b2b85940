import { resolveOffset } from '../client/calls.ts'
import { sideBySide } from '../process/side-by-side.ts'
import { countText, durationText } from '../process/text.ts'
import { contentsOf, type TopicContents } from './catalog.ts'
import { totalOf } from './format.ts'
import { BLOCKS_AT_ONCE, type BackupJob } from './job.ts'
import { readBounds, restorePartition } from './records.ts'
import { retentionMsOf, type PlannedTopic, type RestorePlan } from './restore-plan.ts'
import { restoreLists } from './topic-lists.ts'

export interface RestoredTopic extends Omit<TopicContents, 'bytes'> {
  /** In the backup. */
  readonly formerName: string
  readonly replicationFactor: number
}

const TOPIC = '/v1/topics/{topic}'

/**
 * Creates the topics read-only, fills them, and then opens them. Each step can be repeated, and the topics themselves show how far a
 * restore has come. The result lacks the topics that an earlier run has finished.
 */
export async function restoreTopics(job: BackupJob, plan: RestorePlan): Promise<RestoredTopic[]> {
  const { api } = job.cluster
  await withLastAlone(plan.topics, async ({ name: topic, saved, replicationFactor, config, state }) => {
    if (state !== 'missing') return
    const readOnly = { ...config, origin: plan.origin, closed: false }
    const body = { partitions: saved.partitions.length, replicationFactor, config: readOnly }
    await api.PUT(TOPIC, { params: { path: { topic } }, body })
  })
  const unfinished = plan.topics.filter(({ state }) => state !== 'finished')
  const storedCounts = await restoreRecords(job, unfinished, plan.until)
  const restored = await sideBySide(unfinished, BLOCKS_AT_ONCE, async (topic) => {
    const body = { inherited: topic.saved.terms }
    await api.POST(`${TOPIC}/terms`, { params: { path: { topic: topic.name } }, body })
    const listCounts = await restoreLists(job, topic, plan)
    await warnOfExpiry(job, topic)
    const [whole, recordCount] = [whenRestored(topic), storedCounts.get(topic.name)!]
    if (recordCount === 0 && whole.recordCount > 0)
      job.reporter.warn(
        `${topic.name} is empty, because the backup has no record of it from before ${plan.until}.`,
      )
    return { ...whole, recordCount, ...listCounts }
  })
  await withLastAlone(unfinished, async ({ name: topic, config: { closed, retentionMs } }) => {
    await api.PATCH(TOPIC, {
      params: { path: { topic } },
      body: { config: { origin: null, closed, retentionMs } },
    })
  })
  return restored
}

/** With all records of the backup. */
export function whenRestored({ saved, name, replicationFactor }: PlannedTopic): RestoredTopic {
  const { bytes: _, ...contents } = contentsOf(saved)
  return { ...contents, name, formerName: saved.name, replicationFactor }
}

async function withLastAlone(topics: readonly PlannedTopic[], work: (topic: PlannedTopic) => Promise<void>) {
  for (const some of [topics.slice(0, -1), topics.slice(-1)]) await sideBySide(some, BLOCKS_AT_ONCE, work)
}

async function restoreRecords(
  job: BackupJob,
  topics: readonly PlannedTopic[],
  until: string | undefined,
): Promise<Map<string, number>> {
  const tasks = topics.flatMap(({ name: topic, saved }) =>
    saved.partitions.map((each, partition) => ({ path: { topic, partition }, saved: each })),
  )
  job.reporter.begin(
    totalOf(
      tasks.flatMap(({ saved }) => saved.blocks),
      'plainBytes',
    ),
  )
  const counts = new Map<string, number>()
  await sideBySide(tasks, BLOCKS_AT_ONCE, async ({ path, saved }) => {
    const count = await restorePartition(job, path, saved, until)
    counts.set(path.topic, count + (counts.get(path.topic) ?? 0))
  })
  return counts
}

/** Records keep their times, so retention deletes the old ones as soon as the topic opens. */
async function warnOfExpiry(
  { cluster, reporter }: BackupJob,
  { name, saved, config }: PlannedTopic,
): Promise<void> {
  const retentionMs = retentionMsOf(config)
  if (retentionMs > Date.now()) return
  const at = `time:${new Date(Date.now() - retentionMs).toISOString()}`
  let count = 0
  for (const partition of saved.partitions.keys()) {
    const path = { topic: name, partition }
    const { logStart } = await readBounds(cluster, path)
    count += (await resolveOffset(cluster, path, { at, linearizable: 'true' })) - logStart
  }
  if (count > 0)
    reporter.warn(
      `Retention now deletes up to ${countText(count, 'record')} of ${name}, older than ${durationText(retentionMs)}. A restore with --retention off keeps them.`,
    )
}
