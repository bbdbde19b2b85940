import { plural } from '../../base/display/words.ts'
import { durationText } from '../../base/time/duration.ts'
import { createOnly, resolveOffset } from '../client/calls.ts'
import { isWorthRetrying } from '../client/errors.ts'
import { CommandError } from '../process/errors.ts'
import { mapConcurrently } from '../../base/collections.ts'
import { contentsOf, type TopicContents } from './catalog.ts'
import { totalOf } from './format.ts'
import { BLOCKS_AT_ONCE, type BackupJob, type RestoringJob } from './job.ts'
import { readBounds, restorePartition } from './records.ts'
import { retentionMsOf, type PlannedTopic, type RestorePlan } from './restore-plan.ts'
import { restoreLists } from './topic-lists.ts'

export interface RestoredTopic extends Omit<TopicContents, 'bytes'> {
  /** The topic's name in the backup. */
  readonly formerName: string
  readonly replicationFactor: number
}

export interface FailedTopic {
  readonly name: string
  readonly error: CommandError
}

export interface RestoreOutcome {
  /** Neither `restored` nor `failed` includes the topics that an earlier run has finished. */
  readonly restored: readonly RestoredTopic[]
  readonly failed: readonly FailedTopic[]
}

const TOPIC = '/v1/topics/{topic}'
/** After this many temporary failures in a row, the cluster is probably down. Each further topic would only wait for the same error. */
const FAILURES_IN_A_ROW_MAX = 2 * BLOCKS_AT_ONCE

/** Tracks failures by topic, so that one failed topic does not stop the others. */
class TopicFailures {
  readonly #errors = new Map<PlannedTopic, CommandError>()
  #inARow: CommandError[] = []

  /** Skips the work if the topic has failed. */
  async attempt<Result>(topic: PlannedTopic, work: () => Promise<Result>): Promise<Result | undefined> {
    if (this.of(topic) !== undefined) return undefined
    try {
      if (this.#inARow.length >= FAILURES_IN_A_ROW_MAX) throw this.#inARow[0]
      const result = await work()
      this.#inARow = []
      return result
    } catch (error) {
      if (!(error instanceof CommandError)) throw error
      if (isWorthRetrying(error)) this.#inARow.push(error)
      this.#errors.set(topic, error)
      return undefined
    }
  }

  of(topic: PlannedTopic): CommandError | undefined {
    return topic.error ?? this.#errors.get(topic)
  }
}

/**
 * Creates the topics read-only, fills them, and makes the complete ones writable. Each step can be repeated, and the topics themselves show
 * how far a restore has come.
 */
export async function restoreTopics(job: RestoringJob, plan: RestorePlan): Promise<RestoreOutcome> {
  const failures = new TopicFailures()
  const unfinished = plan.topics.filter(({ state }) => state !== 'finished')
  // Create all topics before filling any, so that no producer can auto-create a topic with one of their names meanwhile.
  await mapConcurrently(
    unfinished.filter(({ state }) => state === 'missing'),
    BLOCKS_AT_ONCE,
    (topic) => failures.attempt(topic, () => createReadOnly(job, topic)),
  )
  const storedCounts = await restoreRecords(job, unfinished, plan.until, failures)
  const restored = await mapConcurrently(unfinished, BLOCKS_AT_ONCE, (topic) =>
    failures.attempt(topic, () => complete(job, topic, storedCounts.get(topic.name)!, plan.until)),
  )
  return {
    restored: restored.filter((each) => each !== undefined),
    failed: failedAmong(unfinished, failures),
  }
}

/** What `restoreTopics` would do, as far as the plan shows. */
export function expectedOutcome({ topics }: RestorePlan): RestoreOutcome {
  const unfinished = topics.filter(({ state }) => state !== 'finished')
  return {
    restored: unfinished.filter(({ error }) => error === undefined).map(whenRestored),
    failed: failedAmong(unfinished, new TopicFailures()),
  }
}

function failedAmong(topics: readonly PlannedTopic[], failures: TopicFailures): FailedTopic[] {
  return topics.flatMap((topic) => {
    const error = failures.of(topic)
    return error === undefined ? [] : { name: topic.name, error }
  })
}

async function createReadOnly({ cluster }: BackupJob, planned: PlannedTopic): Promise<void> {
  const { name: topic, saved, replicationFactor, config, origin } = planned
  const readOnly = { ...config, origin, closed: false }
  const body = { partitions: saved.partitions.length, replicationFactor, config: readOnly }
  await createOnly((headers) => cluster.api.PUT(TOPIC, { params: { path: { topic } }, headers, body }))
}

/** Restores the groups, schedules and webhooks of a topic whose records are stored, and makes it writable. */
async function complete(
  job: RestoringJob,
  topic: PlannedTopic,
  recordCount: number,
  until: string | undefined,
): Promise<RestoredTopic> {
  const { api } = job.cluster
  const params = { path: { topic: topic.name } }
  await api.POST(`${TOPIC}/terms`, { params, body: { inherited: topic.saved.terms } })
  const listCounts = await restoreLists(job, topic)
  await warnOfExpiry(job, topic)
  const whole = whenRestored(topic)
  if (recordCount === 0 && whole.recordCount > 0)
    job.reporter.warn(`${topic.name} is empty, because the backup has no record of it from before ${until}.`)
  const { closed, retentionMs } = topic.config
  await api.PATCH(TOPIC, { params, body: { config: { origin: null, closed, retentionMs } } })
  return { ...whole, recordCount, ...listCounts }
}

/** Describes the topic as it will be once all records of the backup are restored. */
function whenRestored({ saved, name, replicationFactor }: PlannedTopic): RestoredTopic {
  const { bytes: _, ...contents } = contentsOf(saved)
  return { ...contents, name, formerName: saved.name, replicationFactor }
}

async function restoreRecords(
  job: BackupJob,
  topics: readonly PlannedTopic[],
  until: string | undefined,
  failures: TopicFailures,
): Promise<Map<string, number>> {
  const tasks = topics
    .filter((topic) => failures.of(topic) === undefined)
    .flatMap((topic) =>
      topic.saved.partitions.map((saved, partition) => ({
        topic,
        path: { topic: topic.name, partition },
        saved,
      })),
    )
  job.reporter.begin(
    totalOf(
      tasks.flatMap(({ saved }) => saved.blocks),
      'plainBytes',
    ),
  )
  const counts = new Map<string, number>()
  await mapConcurrently(tasks, BLOCKS_AT_ONCE, async ({ topic, path, saved }) => {
    const count = await failures.attempt(topic, () => restorePartition(job, path, saved, until))
    counts.set(path.topic, (count ?? 0) + (counts.get(path.topic) ?? 0))
  })
  return counts
}

/** Warns about restored records that retention will delete as soon as the restore ends, because they keep their original times. */
async function warnOfExpiry(
  { cluster, reporter }: BackupJob,
  { name, saved, config }: PlannedTopic,
): Promise<void> {
  const retentionMs = retentionMsOf(config)
  if (retentionMs > Date.now()) return
  const at = new Date(Date.now() - retentionMs).toISOString()
  let count = 0
  for (const partition of saved.partitions.keys()) {
    const path = { topic: name, partition }
    const { logStart } = await readBounds(cluster, path)
    count += (await resolveOffset(cluster, path, { at, consistency: 'linearizable' })) - logStart
  }
  if (count > 0)
    reporter.warn(
      `Retention now deletes up to ${plural(count, 'record')} of ${name}, older than ${durationText(retentionMs)}. A restore with --retention off keeps them.`,
    )
}
