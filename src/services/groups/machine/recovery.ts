// Adapts a shard to a recovery or a new term, in which its own log and the consumed logs may each have lost their end.
import type { GroupPosition } from '../port/status.ts'
import type { RecoverCommand } from './commands.ts'
import type { KafkaMachine } from './kafka/kafka-machine.ts'
import type { OrderedPartitions } from './ordered-partitions.ts'
import type { QueueRecords } from './queue-records.ts'
import type { ShardState } from './shard-state.ts'
import { REQUESTS_REMEMBERED, sortedById, type ConsumerGroup } from './state.ts'
import type { Staging } from './staging.ts'

/** How far a recovery advances the counter of ids and fencing tokens, to pass those that lost entries issued and clients still know. */
const SERIALS_SKIPPED = 1_000_000_000
/** The same for the revision of each group, which is part of its ETag. */
const REVISIONS_SKIPPED = 100_000

interface Parts {
  readonly state: ShardState
  readonly partitions: OrderedPartitions
  readonly deliveries: { readonly queue: QueueRecords }
  readonly staging: Staging
  readonly kafka: KafkaMachine
}

export function recoverGroups(parts: Parts, { topics }: RecoverCommand): void {
  const { state, kafka } = parts
  const due = topics.flatMap(({ topicId, ends, term }) =>
    sortedById(state.topics.get(topicId) ?? new Map<string, ConsumerGroup>())
      .filter(({ alterRequests }) => term === undefined || !alterRequests.includes(term))
      .map((group) => ({ group, ends, term })),
  )
  state.passLostSerials()
  // Jump the id counter past any lost ids, but not for a duplicate command that changes no group: repeated jumps could exhaust it.
  if (topics.length === 0 || due.length > 0) state.serial += SERIALS_SKIPPED
  // A command without topics follows the recovery of the shard's own log.
  if (topics.length === 0)
    for (const groups of state.topics.values())
      for (const group of groups.values()) {
        group.revision += REVISIONS_SKIPPED
        state.save(group)
      }
  for (const { group, ends, term } of due) {
    if (term !== undefined) {
      group.alterRequests = [...group.alterRequests, term].slice(-REQUESTS_REMEMBERED)
      state.save(group)
    }
    truncate(
      parts,
      group,
      ends ?? group.partitions.map((_, partition) => ({ partition, nextOffset: Infinity })),
    )
    if (ends !== undefined) kafka.sought(group)
  }
}

/**
 * Cuts a group back to `ends`, from where new records will reuse offsets. Even a group that is behind gets new producer ids for its outputs
 * (`Assignment.source`). Otherwise an output topic could drop the results of those new records as duplicates.
 */
function truncate(parts: Parts, group: ConsumerGroup, ends: readonly GroupPosition[]): void {
  const { state, partitions, staging } = parts
  const { queue } = parts.deliveries
  // Expire all deliveries, except those with acks in an open transaction, which may already have committed their outputs.
  if (group.mode === 'queue')
    for (const delivery of sortedById(group.deliveries))
      if (!state.staged.has(delivery.id)) queue.expire(delivery)
  for (const { partition: index, nextOffset: end } of ends) {
    const partition = group.partitions[index]
    if (partition === undefined) continue
    const { seekFence } = partition
    partition.start = Math.min(partition.start, end)
    if (group.mode === 'queue') queue.truncate(partition, end)
    else {
      partitions.truncate(partition, end)
      staging.truncated(partition, end, seekFence)
    }
  }
}
