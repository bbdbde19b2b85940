// Narrows a backup to the part that `restore --until` restores, while keeping it consistent (DESIGN.md).
import { mapConcurrently } from '../../base/collections.ts'
import type { TransactionSpan } from '../../services/log/port/copy.ts'
import { recordsOfSegment } from '../../services/log/records/segments.ts'
import { TRANSACTION_LIMITS, TRANSACTION_SHARDS } from '../../services/transactions/port/transactions.ts'
import { namesText } from '../process/text.ts'
import { readList, readRecordBlock, readSpans } from './checks.ts'
import {
  newestFirst,
  unlessDamaged,
  type Block,
  type Manifest,
  type RecordBlock,
  type SavedPartition,
  type SavedTopic,
} from './format.ts'
import { BLOCKS_AT_ONCE, type BackupJob } from './job.ts'
import { isSameSeries } from './prune.ts'

type Job = Pick<BackupJob, 'store' | 'codec' | 'reporter'>

/** A partition as `--until` restores it. */
export interface CutPartition extends SavedPartition {
  /** Whether an offset range belongs to a transaction with records both before and after the `--until` time. */
  readonly isLeftOut?: (span: TransactionSpan) => boolean
}

/**
 * Returns the chosen topics as of `until`: with groups and schedules from an earlier backup, and without transactions that span that time.
 * It examines all topics, so that topics restored one by one still fit together. It warns of what it cannot repair.
 */
export async function topicsUntil(
  job: Job,
  backup: Manifest,
  chosen: readonly SavedTopic[],
  until: string,
): Promise<SavedTopic[]> {
  const untilMs = Date.parse(until)
  const isCut = chosen.length > 0 && !endsBefore(backup, untilMs)
  const isLeftOut = isCut ? await straddlingTransactions(job, backup, untilMs) : () => false
  const earlier = isCut ? await lastBackupBefore(job, backup, untilMs) : undefined
  const formerTopics = new Map(earlier?.topics.map((topic) => [topic.id, topic]))
  if (isCut) {
    warnOfLists(job, earlier, until)
    for (const topic of chosen) await warnOfGroupsAhead(job, topic, formerTopics.get(topic.id))
    warnOfCopiedRecords(job, backup, untilMs)
  }
  return chosen.map((topic) => ({
    ...withFormerLists(topic, formerTopics.get(topic.id)),
    partitions: topic.partitions.map((partition): CutPartition => ({ ...partition, isLeftOut })),
  }))
}

function endsBefore({ topics }: Manifest, untilMs: number): boolean {
  return topics.every(({ partitions }) =>
    partitions.every(({ blocks }) => blocks.every(({ latestMs }) => latestMs < untilMs)),
  )
}

/** The newest backup whose records all predate `--until`. Its groups and schedules therefore reflect no work done after that time. */
async function lastBackupBefore(
  { store }: Job,
  backup: Manifest,
  untilMs: number,
): Promise<Manifest | undefined> {
  const forks = backup.topics.flatMap(({ partitions }) =>
    partitions.flatMap(({ forkedAt }) => forkedAt ?? []),
  )
  for await (const { manifest: other } of newestFirst(store)) {
    if (other === undefined || other.createdAt >= backup.createdAt || !isSameSeries(other, backup)) continue
    if (endsBefore(other, untilMs) && forks.every((forkedAt) => forkedAt <= other.createdAt)) return other
  }
  return undefined
}

/** Adds the groups, schedules and webhooks of an older backup, `former`. If both have an item, the older wins, except for webhooks. */
function withFormerLists(topic: SavedTopic, former: SavedTopic | undefined): SavedTopic {
  if (former === undefined) return topic
  const { groups, schedules, webhooks } = topic.lists
  return {
    ...topic,
    lists: {
      groups: [...groups, ...former.lists.groups],
      schedules: [...schedules, ...former.lists.schedules],
      webhooks: [...former.lists.webhooks, ...webhooks],
    },
    deadLetterTopics: [...new Set([...topic.deadLetterTopics, ...former.deadLetterTopics])],
  }
}

/** Finds the transactions with records both before and after `untilMs`. The result may include some that lie wholly after it. */
async function straddlingTransactions(job: Job, { topics }: Manifest, untilMs: number) {
  const cuts = topics.flatMap(({ name, partitions }) => partitions.map(({ blocks }) => ({ name, blocks })))
  const unreadable = new Set<string>()
  const eachSpan = (isEarly: boolean, visit: (shard: number, serial: number) => void) =>
    mapConcurrently(cuts, BLOCKS_AT_ONCE, async ({ name, blocks }) => {
      const at = blocks.findIndex(({ latestMs }) => latestMs >= untilMs)
      const cut = blocks[at]
      try {
        const offset =
          cut?.spans === undefined ? (cut?.from ?? Infinity) : await firstOffsetAt(job, cut, untilMs)
        for (const block of blocks.filter(({ from, next }) => (isEarly ? from < offset : next > offset)))
          for (const [from, , producerId, serial] of await readSpans(job.store, block))
            if (from < offset === isEarly) visit(producerId % TRANSACTION_SHARDS, serial)
      } catch (error) {
        unlessDamaged(error)
        unreadable.add(name)
      }
    })
  // Each shard numbers its transactions in order. `lastEarly` is the highest number with a record before `untilMs`. `late` holds the
  // numbers with a record after it, but only up to `lastEarly`, to save memory.
  const shards = Array.from({ length: TRANSACTION_SHARDS }, () => ({ lastEarly: 0, late: new Set<number>() }))
  await eachSpan(
    true,
    (shard, serial) => (shards[shard]!.lastEarly = Math.max(shards[shard]!.lastEarly, serial)),
  )
  await eachSpan(
    false,
    (shard, serial) => serial <= shards[shard]!.lastEarly && shards[shard]!.late.add(serial),
  )
  if (unreadable.size > 0)
    job.reporter.warn(
      `The backup of ${namesText([...unreadable])} is damaged, so other topics may get a part of a transaction that also wrote there.`,
    )
  return ([, , producerId, serial]: TransactionSpan) =>
    shards[producerId % TRANSACTION_SHARDS]!.late.has(serial)
}

async function firstOffsetAt(job: Job, block: RecordBlock, untilMs: number): Promise<number> {
  for (const segment of await readRecordBlock(job, block)) {
    const first = recordsOfSegment(segment).find(({ appendedAtMs }) => appendedAtMs >= untilMs)
    if (first !== undefined) return first.offset
  }
  return block.next
}

function warnOfLists({ reporter }: Job, earlier: Manifest | undefined, until: string): void {
  reporter.warn(
    earlier === undefined
      ? `There is no backup from before ${until}. A schedule that fired after that time has lost its record, and does not fire again.`
      : `Groups and schedules go back to the backup ${earlier.id}, because their later outputs are cut off. Work since that backup is repeated, ` +
          `and schedules that were cancelled or erased since return. A schedule that was put after it and fired after ${until} is lost.`,
  )
}

/**
 * Warns of consumer groups that cannot be rewound to `--until`, because the older backup lacks them. It ignores damaged files, which the
 * restore reports later.
 */
async function warnOfGroupsAhead(
  { store, reporter }: Job,
  topic: SavedTopic,
  former: SavedTopic | undefined,
): Promise<void> {
  const namesIn = async (blocks: readonly Block[] = []) => {
    const pages = await mapConcurrently(
      blocks,
      1,
      async (block) =>
        (await readList(store, 'groups', block).catch(unlessDamaged))?.map(({ name }) => name) ?? [],
    )
    return new Set(pages.flat())
  }
  const known = await namesIn(former?.lists.groups)
  const ahead = [...(await namesIn(topic.lists.groups))].filter((name) => !known.has(name))
  if (ahead.length > 0)
    reporter.warn(
      `No earlier backup has these groups of ${topic.name}, so they skip the jobs whose outputs are cut off: ${ahead.join(', ')}. ` +
        `To repeat those jobs, move each back with \`synod group seek\`.`,
    )
}

function warnOfCopiedRecords({ reporter }: Job, { topics }: Manifest, untilMs: number): void {
  const isBlind = ({ blocks, copiedBelow }: SavedPartition) =>
    blocks.some(
      ({ from, latestMs }) => from < copiedBelow && latestMs >= untilMs - TRANSACTION_LIMITS.timeoutMs,
    )
  const names = topics
    .filter(({ config, partitions }) => config.transactions && partitions.some(isBlind))
    .map(({ name }) => name)
  if (names.length > 0)
    reporter.warn(
      `A transaction that wrote to ${namesText(names)} around that time may be restored in part. Compaction, an erasure or a restore has copied those records, and copies do not name their transactions.`,
    )
}
