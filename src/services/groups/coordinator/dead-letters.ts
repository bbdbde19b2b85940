import { createHash } from 'node:crypto'
import { hasCode, SynodError } from '../../../base/errors.ts'
import { requireWhole } from '../../log/port/copy.ts'
import { HEADERS_PER_RECORD_MAX } from '../../log/records/record-codec.ts'
import { hashPartition } from '../../log/port/partitioner.ts'
import { whyCopyingStopped, type OwnedDeadLetters } from '../port/groups.ts'
import type { ParkedRecord } from '../port/status.ts'
import type { RecordHeader } from '../../log/port/record.ts'
import { defaultPriority, isCompacted } from '../../../base/topic-settings.ts'
import type { Topic } from '../../../base/topic.ts'
import { parkedRecords } from '../machine/queries.ts'
import type { ConsumerGroup } from '../machine/state.ts'
import { GroupTasks } from './group-tasks.ts'
import type { CoordinatorHost, ShardLeadership } from './leadership.ts'
import { isSelected } from './lease-logs.ts'
import { skipGaps } from './lost-records.ts'

/** Records that one group copies at a time. */
const BATCH_RECORDS = 16
const OWN_HEADER = /^synod-(from|attempts|reason)$/i

/**
 * Copies parked records to their group's dead-letter topic, then removes them from the group. Each copy has an idempotency key, because a
 * new coordinator may repeat it after a failover. A record that cannot be copied stays parked.
 */
export class DeadLetters {
  readonly #leadership: ShardLeadership

  constructor(leadership: ShardLeadership) {
    this.#leadership = leadership
  }

  start(): void {
    new GroupTasks(this.#leadership, {
      subject: 'The copying to the dead-letter topic',
      isDue: hasDeadLetters,
      step: (group) => this.#moveBatch(group),
    }).followChanges()
  }

  async #moveBatch(group: ConsumerGroup): Promise<void> {
    const leadership = this.#leadership
    const { topics, owners, newId } = leadership.host
    const name = group.config.deadLetterTopic!
    const target = await topics.byName(name)
    // Stop if the setting changed during the lookup, because the rights check below must apply to the current target.
    if (group.config.deadLetterTopic !== name) return
    if (target === undefined) throw new SynodError('topic-not-found', `There is no topic '${name}'.`)
    if (isCompacted(target.config)) throw new SynodError('invalid-config', `Topic '${name}' is compacted.`)
    if (target.config.schema !== null) throw new SynodError('invalid-config', `Topic '${name}' has a schema.`)
    const source = topics.withPartitions(group.topicId, group.partitions.length)
    // Copy nothing while the topic is being restored. If the restore is interrupted and resumed, it loads the group's parked records from
    // the backup again, and they would reach the dead-letter topic twice.
    requireWhole(source)
    const problem = whyCopyingStopped(owners, group.deadLetterOwner, source.name, name)
    if (problem !== undefined)
      throw new SynodError('forbidden', problem, { hint: 'Set deadLetterTopic again, or change it.' })
    const parked = parkedRecords(group, BATCH_RECORDS)
    const moves = parked.map(async (record) => {
      const { partition, offset } = record
      try {
        if (!(await this.#copy(group, record, source, target)))
          return await skipGaps(leadership, group, [[partition, offset, 1]])
        await leadership.submit({
          kind: 'act',
          group: group.id,
          request: newId(),
          action: 'dismiss',
          runs: [[partition, offset, 1]],
        })
      } catch (error) {
        if (!hasCode(error, 'offset-trimmed')) throw error
        const logs = [{ partition, start: error.facts['logStart'] as number }]
        await leadership.submit({ kind: 'trim', group: group.id, logs })
      }
    })
    await Promise.all(moves)
  }

  /** Copies one record to the dead-letter topic. Returns false if it no longer exists, or is outside the group's selection. */
  async #copy(group: ConsumerGroup, parked: ParkedRecord, source: Topic, target: Topic): Promise<boolean> {
    const { host, shardId, signal } = this.#leadership
    const { partition, offset, attempts, reason, parkedAtMs } = parked
    const batch = await host.log.batchAt(source, partition, offset)
    if (typeof batch === 'number') return false
    const index = batch.indexAt(offset)
    const record = batch.records[index]!
    if (record.offset !== offset || !isSelected(group, batch, index)) return false
    const added: RecordHeader[] = [
      ['synod-from', `${source.name}/${group.name}/${partition}@${offset}`],
      ['synod-attempts', String(attempts)],
    ]
    if (reason !== undefined) added.push(['synod-reason', reason])
    const kept = record.headers.filter(([name]) => !OWN_HEADER.test(name))
    const headers = [...kept.slice(0, HEADERS_PER_RECORD_MAX - added.length), ...added]
    // The idempotency key of the copy. It contains spaces, so it cannot collide with a client's key.
    const key = `dead letter ${shardId} ${group.id} ${partition}@${offset} ${parkedAtMs}`
    signal.throwIfAborted()
    await host.log.append({
      topic: target,
      partition:
        priorityOfCopy(source, partition, target) ??
        hashPartition(target.config.partitioner, record.key ?? key, target.partitions.length),
      records: [{ ...record, headers }],
      idempotency: { kind: 'key', key, fingerprint: createHash('sha256').update(key).digest() },
      expectedOffset: undefined,
      acks: 'majority',
    })
    return true
  }
}

/** A dead letter keeps its priority as far as the target has it. Undefined if the target has no priorities. */
function priorityOfCopy(source: Topic, partition: number, { config }: Topic): number | undefined {
  if (source.config.priorities === null || config.priorities === null) return defaultPriority(config)
  return Math.min(partition, config.priorities - 1)
}

export type DeadLetterBlocker = 'gone' | 'compacted' | 'typed' | { readonly whyForbidden: string }

/** Why parked records cannot be copied to the dead-letter topic: it is missing, forbidden, compacted or has a schema. */
export function deadLetterBlocker(
  { topics, owners }: CoordinatorHost,
  group: ConsumerGroup,
  source: Topic,
): DeadLetterBlocker | undefined {
  const name = group.config.deadLetterTopic
  if (name === null) return undefined
  const target = topics.known(name)
  if (target === undefined) return 'gone'
  if (isCompacted(target.config)) return 'compacted'
  if (target.config.schema !== null) return 'typed'
  const problem = whyCopyingStopped(owners, group.deadLetterOwner, source.name, name)
  return problem === undefined ? undefined : { whyForbidden: problem }
}

export async function ownedDeadLetters(
  leadership: ShardLeadership,
  ownerGroup: string,
): Promise<OwnedDeadLetters[]> {
  await leadership.confirm()
  return leadership.machine
    .groups()
    .flatMap(({ id, revision, name, topicId, config, deadLetterOwner: owner }) => {
      const [topic, target] = [leadership.host.topics.byId(topicId)?.name, config.deadLetterTopic]
      if (owner?.group !== ownerGroup || topic === undefined || target === null) return []
      return { id, revision, topic, group: name, target, owner }
    })
}

/** Whether the principal that set `deadLetterTopic` lacks the rights to copy records there. The state of that topic is ignored. */
export function areDeadLettersStopped(
  { owners }: CoordinatorHost,
  group: ConsumerGroup,
  source: string,
): boolean {
  const target = group.config.deadLetterTopic
  return target !== null && whyCopyingStopped(owners, group.deadLetterOwner, source, target) !== undefined
}

function hasDeadLetters(group: ConsumerGroup): boolean {
  return group.parked > 0 && group.config.deadLetterTopic !== null
}
