// Reads the topics of a running cluster in the order that makes them a consistent cut. DESIGN.md gives the reason for each step.
import type { Schemas } from 'synod-client/api'
import { groupBy, mapConcurrently } from '../../base/collections.ts'
import { isInternalTopic } from '../../base/topic.ts'
import { TRANSACTION_SHARDS } from '../../services/transactions/port/transactions.ts'
import { listTopics } from '../client/calls.ts'
import { dataOf, type ClusterClient } from '../client/cluster-client.ts'
import { isProblemWith } from '../client/errors.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { BoundsReader } from './bounds.ts'
import { isTopicChosen } from './catalog.ts'
import type { OmittedTopic, SavedTopic } from './format.ts'
import { BLOCKS_AT_ONCE, type SavingJob } from './job.ts'
import { saveSchedules, saveWorkers } from './save-lists.ts'
import { PartitionSaver, ShortLogError, type IsDecided } from './save-records.ts'

type LiveTopic = Schemas['TopicSummary']

export interface CutJob extends SavingJob {
  /** The id of the backup. */
  readonly id: string
  /** The patterns of `--topics`. */
  readonly selection: readonly string[] | undefined
  /** The topics in the last backup, by id. */
  readonly earlier: ReadonlyMap<string, SavedTopic>
  /** The replication factor of a topic that was created without one. */
  readonly defaultFactor: number
}

interface Source {
  readonly topic: LiveTopic
  readonly saver: PartitionSaver
}

/** The maximum number of concurrent requests that carry no records. */
const LOOKUPS_MAX = 16
const PASSES_MAX = 10
/** The error codes that a request can get after its topic was deleted, and perhaps created again. */
const DELETION_CODES = ['topic-not-found', 'topic-deleted', 'partition-not-found', 'offset-out-of-range']
/** With these error codes, a partition cannot be read although the rest of the cluster may work. */
const UNREADABLE_CODES = [
  'archive-damaged',
  'archive-unavailable',
  'replica-damaged',
  'partition-stopped',
  'no-leader',
  'no-quorum',
]

/** Lists the non-internal topics that match the patterns. The list is linearizable: it has every change confirmed before the call. */
export async function chosenTopics(
  cluster: ClusterClient,
  patterns: readonly string[] | undefined,
): Promise<LiveTopic[]> {
  const all = await listTopics(cluster, '', { consistency: 'linearizable' })
  return all.filter(({ name }) => !isInternalTopic(name) && isTopicChosen(name, patterns))
}

/**
 * Saves all topics, in repeated passes until the snapshot is consistent. Topics that cannot be read, or are still inconsistent in the last pass,
 * are omitted, so that no tenant can block the whole backup. Fails with exit code `tryAgain` if an unsafe recovery happens meanwhile.
 */
export async function saveCut(job: CutJob): Promise<{ topics: SavedTopic[]; omitted: OmittedTopic[] }> {
  const cut = new Cut(job)
  for (let count = 1; ; count++) {
    const topics = await cut.pass()
    const unreadable = [...cut.unreadable.values()]
    // A backup without any topic would become the newest one, which a restore takes by default.
    if (topics.length === 0 && unreadable.length > 0) throw unreadable[0]!.error
    const savers = topics.flatMap(({ id }) => cut.saversOf(id))
    const omitted = topics.flatMap(({ id, name }) => {
      const spoiled = cut.saversOf(id).find(({ fault }) => fault !== undefined)
      if (spoiled === undefined) return []
      return {
        name,
        reason: `It had no consistent cut in ${count} passes. During the last one, ${spoiled.name} ${spoiled.fault}.`,
      }
    })
    const { deleted } = cut
    const trimmed = savers.filter(({ wasTrimmed }) => wasTrimmed)
    if (omitted.length > 0 && count < PASSES_MAX) continue
    // If records were deleted or trimmed during the first pass, make a second one. Workers may have processed those records meanwhile, and
    // the backup would otherwise have neither the records nor the results that the workers produced.
    if (count === 1 && deleted.length + trimmed.length > 0) continue
    // Under retention, frequent backups would repeat this warning all the time.
    for (const { name, saved } of job.keepsTrimmed ? [] : trimmed)
      job.reporter.warn(`${name} was trimmed meanwhile, so its backup begins at offset ${saved!.start}.`)
    for (const name of deleted)
      job.reporter.warn(
        topics.some((topic) => topic.name === name)
          ? `${name} was deleted and created again meanwhile, so this backup has only the new topic.`
          : `${name} was deleted meanwhile, so it is not in this backup.`,
      )
    for (const { name, config } of topics)
      if (config.origin !== null)
        job.reporter.warn(`${name} is still being restored, so its backup is incomplete.`)
    return {
      topics: topics.filter(({ name }) => !omitted.some((each) => each.name === name)),
      omitted: [...omitted, ...unreadable.map(({ name, reason }) => ({ name, reason }))],
    }
  }
}

class Cut {
  /** The names of the topics that were deleted while the backup ran. */
  deleted: readonly string[] = []
  /** The topics with a partition that cannot be read, by id. */
  readonly unreadable = new Map<string, OmittedTopic & { readonly error: CommandError }>()
  /** Each topic as this backup has first seen it, by id. */
  readonly #seen = new Map<string, LiveTopic>()
  readonly #job: CutJob
  readonly #savers = new Map<string, PartitionSaver[]>()
  /** The errors from saving each topic, by topic id. An error is ignored if its topic turns out to have been deleted meanwhile. */
  readonly #failures = new Map<string, unknown>()

  constructor(job: CutJob) {
    this.#job = job
  }

  saversOf(topicId: string): readonly PartitionSaver[] {
    return this.#savers.get(topicId) ?? []
  }

  /**
   * One attempt at a snapshot: saves consumer groups, then schedules, then records. It lists the topics again between these steps, because
   * a worker may have written its results to a topic that was created meanwhile.
   */
  async pass(): Promise<SavedTopic[]> {
    const job = this.#job
    const isFirst = this.#savers.size === 0
    const workers = await this.#ofEach(await this.#topics(), saveWorkers)
    const known = await this.#topics()
    const schedules = await this.#ofEach(known, saveSchedules)
    for (const sources of this.#inTurns(known, isFirst).toReversed())
      await this.#lookUp(sources, (saver) => saver.beforeCut())
    const isDecided = await readDecided(job.cluster)
    const live = await this.#topics()
    const turns = this.#inTurns(live, isFirst)
    job.reporter.begin(turns.flat().reduce((sum, { saver }) => sum + saver.offsetCount, 0))
    for (const sources of turns) {
      await this.#lookUp(sources, (saver) => saver.afterCut(isDecided))
      const urgentFirst = sources.toSorted((a, b) => Number(b.saver.isUrgent) - Number(a.saver.isUrgent))
      await mapConcurrently(urgentFirst, BLOCKS_AT_ONCE, ({ topic, saver }) =>
        this.#unlessUnreadable(topic, saver.name, () => saver.save()),
      )
    }
    // Compare topic ids at the end. Requests use the topic's name, so they also succeed if it was deleted and created again.
    const remaining = new Set((await this.#topics()).map(({ id }) => id))
    this.deleted = [...this.#seen.values()].filter(({ id }) => !remaining.has(id)).map(({ name }) => name)
    for (const id of this.unreadable.keys()) if (!remaining.has(id)) this.unreadable.delete(id)
    return live
      .filter(({ id }) => remaining.has(id) && !this.unreadable.has(id))
      .map(({ name, id, terms, config, replicationFactor: factor }) => {
        if (this.#failures.has(id)) throw this.#failures.get(id)
        const { groups = [], webhooks = [], deadLetterTopics = [] } = workers.get(id) ?? {}
        const hasOnlyGrown = this.saversOf(id).every((saver) => saver.hasOnlyGrown())
        return {
          name,
          id,
          lineage: (hasOnlyGrown ? job.earlier.get(id)?.lineage : undefined) ?? job.id,
          terms,
          config,
          replicationFactor: factor === job.defaultFactor ? undefined : factor,
          partitions: this.saversOf(id).map(({ saved }) => saved!),
          lists: { groups, schedules: schedules.get(id) ?? [], webhooks },
          deadLetterTopics,
        }
      })
  }

  async #topics(): Promise<LiveTopic[]> {
    const topics = await chosenTopics(this.#job.cluster, this.#job.selection)
    for (const topic of topics) {
      const first = this.#seen.get(topic.id) ?? topic
      this.#seen.set(topic.id, first)
      if (topic.terms.at(-1)!.id !== first.terms.at(-1)!.id)
        throw new CommandError(
          EXIT.tryAgain,
          `${topic.name} was recovered during the backup, which could mix its lost and its new records.`,
          { hint: 'Take the backup again.' },
        )
    }
    return topics
  }

  /** Splits the partitions into batches to read in order. When a snapshot is retried, those that compaction could change come first. */
  #inTurns(topics: readonly LiveTopic[], isFirst: boolean): Source[][] {
    const sources = topics.flatMap((topic) => {
      const savers = this.#savers.get(topic.id) ?? []
      const earlier = this.#job.earlier.get(topic.id)?.partitions
      const source = { topic, bounds: new BoundsReader(this.#job.cluster, topic) }
      while (savers.length < topic.partitionCount)
        savers.push(new PartitionSaver(this.#job, source, savers.length, earlier?.[savers.length]))
      this.#savers.set(topic.id, savers)
      return savers.map((saver) => ({ topic, saver }))
    })
    const turnOf = ({ saver }: Source) => (saver.holdsSchemas ? 2 : isFirst || saver.isUrgent ? 0 : 1)
    return [0, 1, 2].map((turn) => sources.filter((source) => turnOf(source) === turn))
  }

  async #ofEach<List>(topics: readonly LiveTopic[], save: (job: SavingJob, topic: string) => Promise<List>) {
    const lists = await mapConcurrently(topics, LOOKUPS_MAX, (topic) =>
      this.#unlessDeleted(topic, () => save(this.#job, topic.name)),
    )
    return new Map(topics.map(({ id }, index) => [id, lists[index]]))
  }

  /** The partitions of a topic take the step together, so that they share their requests for bounds. */
  async #lookUp(sources: readonly Source[], step: (saver: PartitionSaver) => Promise<void>): Promise<void> {
    await mapConcurrently(
      groupBy(sources, ({ topic }) => topic),
      LOOKUPS_MAX,
      ([topic, own]) =>
        this.#unlessUnreadable(topic, 'A partition', () =>
          mapConcurrently(own, own.length, ({ saver }) => step(saver)),
        ),
    )
  }

  async #unlessUnreadable(topic: LiveTopic, part: string, work: () => Promise<unknown>): Promise<void> {
    try {
      if (!this.unreadable.has(topic.id)) await this.#unlessDeleted(topic, work)
    } catch (error) {
      if (!isProblemWith(error, ...UNREADABLE_CODES)) throw error
      this.unreadable.set(topic.id, {
        name: topic.name,
        reason: `${part} could not be read. ${error.message}`,
        error,
      })
    }
  }

  async #unlessDeleted<Result>({ id }: LiveTopic, work: () => Promise<Result>): Promise<Result | undefined> {
    try {
      return this.#failures.has(id) ? undefined : await work()
    } catch (error) {
      if (!(error instanceof ShortLogError) && !isProblemWith(error, ...DELETION_CODES)) throw error
      this.#failures.set(id, error)
      return undefined
    }
  }
}

async function readDecided({ api }: ClusterClient): Promise<IsDecided> {
  const { shards } = await dataOf(api.GET('/v1/copy/transactions'))
  const uncommitted = shards.map((shard) => new Set(shard.uncommitted))
  return (producerId, serial) => {
    const shard = producerId % TRANSACTION_SHARDS
    return serial <= (shards[shard]?.lastSerial ?? 0) && !uncommitted[shard]!.has(serial)
  }
}
