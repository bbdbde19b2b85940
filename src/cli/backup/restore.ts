import { mapConcurrently } from '../../base/collections.ts'
import { limitsOf } from '../../base/display/record-loss.ts'
import { plural } from '../../base/display/words.ts'
import { bytesText } from '../../base/sizes.ts'
import { durationText } from '../../base/time/duration.ts'
import { getTopic, resolveOffset } from '../client/calls.ts'
import { isWorthRetrying } from '../client/errors.ts'
import { withRetries } from '../client/retry.ts'
import { RETRY_MS } from '../process/arguments.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { readTopicBounds } from './bounds.ts'
import { contentsOf, type TopicContents } from './catalog.ts'
import { totalOf } from './format.ts'
import { BLOCKS_AT_ONCE, type BackupJob, type RestoringJob } from './job.ts'
import { restorePartition } from './records.ts'
import { retentionMsOf, type PlannedTopic, type RestorePlan, type TopicToFill } from './restore-plan.ts'
import { restoreLists } from './topic-lists.ts'
import { prepareCopy } from './topics.ts'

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

/** Makes sure that the cluster has the topic, read-only, and returns its id. */
type Prepare = (topic: TopicToFill) => Promise<string>

interface FilledTopic {
  readonly id: string
  recordCount: number
}

const MIB = 2 ** 20
const TOPIC = '/v1/topics/{topic}'
/** After this many temporary failures in a row, the cluster is probably down. Each further topic would only wait for the same error. */
const FAILURES_IN_A_ROW_MAX = 2 * BLOCKS_AT_ONCE

/** Tracks failures by topic, so that one failed topic does not stop the others. */
class TopicFailures {
  readonly #errors = new Map<TopicToFill, CommandError>()
  #inARow: CommandError[] = []

  /** Skips the work if the topic has failed. */
  async attempt<Result>(topic: TopicToFill, work: () => Promise<Result>): Promise<Result | undefined> {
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

  of(topic: TopicToFill): CommandError | undefined {
    return topic.error ?? this.#errors.get(topic)
  }

  among(topics: readonly TopicToFill[]): FailedTopic[] {
    return topics.flatMap((topic) => {
      const error = this.of(topic)
      return error === undefined ? [] : { name: topic.name, error }
    })
  }
}

/**
 * Creates the topics read-only, fills them, and makes the complete ones writable. Each step can be repeated, and the topics themselves show
 * how far a restore has come.
 */
export async function restoreTopics(
  job: RestoringJob,
  plan: RestorePlan,
  prepare: Prepare = (topic) => prepareCopy(job.cluster, topic),
): Promise<RestoreOutcome> {
  const unfinished = plan.topics.filter(({ state }) => state !== 'finished')
  const { filled, failures } = await fillTopics(job, unfinished, prepare, plan.until)
  const restored = await mapConcurrently(unfinished, BLOCKS_AT_ONCE, (topic) =>
    failures.attempt(topic, () => complete(job, topic, filled.get(topic)!, plan.until)),
  )
  return {
    restored: restored.filter((each) => each !== undefined),
    failed: failures.among(unfinished),
  }
}

/** What `restoreTopics` would do, as far as the plan shows. */
export function expectedOutcome({ topics }: RestorePlan): RestoreOutcome {
  const unfinished = topics.filter(({ state }) => state !== 'finished')
  return {
    restored: unfinished.filter(({ error }) => error === undefined).map(whenRestored),
    failed: new TopicFailures().among(unfinished),
  }
}

/** Restores the groups, schedules and webhooks of a topic whose records are stored, and makes it writable. */
async function complete(
  job: RestoringJob,
  topic: PlannedTopic,
  { id, recordCount }: FilledTopic,
  until: string | undefined,
): Promise<RestoredTopic> {
  const { api } = job.cluster
  const params = { path: { topic: topic.name } }
  await api.POST(`${TOPIC}/terms`, { params, body: { inherited: topic.saved.terms } })
  const listCounts = await restoreLists(job, topic)
  await warnOfExpiry(job, topic, id)
  const whole = whenRestored(topic)
  if (recordCount === 0 && whole.recordCount > 0)
    job.reporter.warn(`${topic.name} is empty, because the backup has no record of it from before ${until}.`)
  const { closed, retentionMs } = topic.config
  const retentionBytes = await limitThatKeeps(job, topic)
  await api.PATCH(TOPIC, { params, body: { config: { origin: null, closed, retentionMs, retentionBytes } } })
  return { ...whole, recordCount, ...listCounts }
}

/** The `retentionBytes` under which the restored records stay. They can take far more room than a producer's own compression did. */
async function limitThatKeeps(
  { cluster, reporter }: BackupJob,
  { name, saved, config }: PlannedTopic,
): Promise<number | null> {
  const limit = limitsOf(config).bytes
  if (config.archive || limit === Infinity) return config.retentionBytes
  const sizes = await withRetries({ forMs: RETRY_MS, note() {} }, async () =>
    (await getTopic(cluster, name)).partitions.map(({ sizeBytes, partition }) => {
      if (sizeBytes === undefined)
        throw new CommandError(EXIT.tryAgain, `The leader of ${name}/${partition} does not report its size.`)
      return sizeBytes
    }),
  )
  // A partition that retention was already trimming may have exceeded its limit by a third.
  if (sizes.every((size, index) => size <= (saved.partitions[index]?.start === 0 ? limit : (4 / 3) * limit)))
    return limit
  const raised = Math.ceil(Math.max(...sizes) / MIB) * MIB
  reporter.warn(
    `retentionBytes of ${name} is raised from ${bytesText(limit)} to ${bytesText(raised)}, because it would delete restored records, which take more room here. Lower it when they are no longer needed.`,
  )
  return raised
}

/** Describes the topic as it will be once all records of the backup are restored. */
function whenRestored({ saved, name, replicationFactor }: PlannedTopic): RestoredTopic {
  const { bytes: _, ...contents } = contentsOf(saved)
  return { ...contents, name, formerName: saved.name, replicationFactor }
}

/** Stores the records that the topics lack, and leaves them read-only. */
export async function fillTopics(
  job: BackupJob,
  topics: readonly TopicToFill[],
  prepare: Prepare,
  until?: string,
) {
  const failures = new TopicFailures()
  const filled = new Map<TopicToFill, FilledTopic>()
  // Create all topics before filling any, so that no producer can auto-create a topic with one of their names meanwhile.
  await mapConcurrently(topics, BLOCKS_AT_ONCE, (topic) =>
    failures.attempt(topic, async () => filled.set(topic, { id: await prepare(topic), recordCount: 0 })),
  )
  const tasksByTopic = await mapConcurrently(topics, BLOCKS_AT_ONCE, (topic) =>
    failures.attempt(topic, async () => {
      const { name, saved } = topic
      const { id } = filled.get(topic)!
      const bounds = await readTopicBounds(job.cluster, { name, id }, saved.partitions.length)
      return bounds.map(({ logStart, end }, partition) => ({
        topic,
        destination: { path: { topic: name, partition }, topicId: id, logStart, end },
        saved: saved.partitions[partition]!,
      }))
    }),
  )
  const tasks = tasksByTopic.flatMap((own) => own ?? [])
  job.reporter.begin(
    totalOf(
      tasks.flatMap(({ saved }) => saved.blocks),
      'plainBytes',
    ),
  )
  await mapConcurrently(tasks, BLOCKS_AT_ONCE, async ({ topic, destination, saved }) => {
    const count = await failures.attempt(topic, () => restorePartition(job, destination, saved, until))
    filled.get(topic)!.recordCount += count ?? 0
  })
  return { filled, failures }
}

/** Warns about restored records that retention will delete as soon as the restore ends, because they keep their original times. */
async function warnOfExpiry(
  { cluster, reporter }: BackupJob,
  { name, saved, config }: PlannedTopic,
  id: string,
): Promise<void> {
  const retentionMs = retentionMsOf(config)
  if (retentionMs > Date.now()) return
  const at = new Date(Date.now() - retentionMs).toISOString()
  let count = 0
  const bounds = await readTopicBounds(cluster, { name, id }, saved.partitions.length)
  for (const [partition, { logStart }] of bounds.entries()) {
    const path = { topic: name, partition }
    count += (await resolveOffset(cluster, path, { at, consistency: 'linearizable' })) - logStart
  }
  if (count > 0)
    reporter.warn(
      `Retention now deletes up to ${plural(count, 'record')} of ${name}, older than ${durationText(retentionMs)}. A restore with --retention off keeps them.`,
    )
}
