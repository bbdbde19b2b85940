import type { ConsumerGroups, GroupRef } from './port/groups.ts'
import type { Coordinator } from './coordinator/coordinator.ts'
import type { GroupKey } from './coordinator/leadership.ts'
import { decodeToken } from './delivery-token.ts'
import type { StageCommand } from './machine/commands.ts'
import { toRuns } from './machine/runs.ts'
import { groupKey, type ShardRouter } from './shard-router.ts'

type StageCall = [GroupKey, Omit<StageCommand, 'kind' | 'group'>]

/** The calls with which a transaction acknowledges records. Its marker goes to the `Shard`. */
export function transactionAcks(shards: ShardRouter): Pick<ConsumerGroups, 'participantOf' | 'stage'> {
  const stage = shards.define('groups.stage', 'idempotent', stageAtCoordinator)
  return {
    participantOf: async (ref: GroupRef) => (await shards.shardOf(ref)).group,
    async stage(ref, transaction, ack) {
      const done = ack.done && toRuns(ack.done)
      if ('fence' in ack)
        return shards.call(ref, stage, [groupKey(ref), { transaction, holder: ack.fence, done }])
      const { group: id, delivery: holder, runs } = decodeToken(ref, ack.delivery)
      return shards.call(ref, stage, [groupKey({ ...ref, id }), { transaction, holder, runs, done }])
    },
  }
}

async function stageAtCoordinator({ leadership }: Coordinator, [key, fields]: StageCall): Promise<void> {
  const { group, topic } = await leadership.reach(key)
  // Check a member's offsets against the log end. Unlike those of a delivery, they are not bounded by a lease.
  const named = fields.runs === undefined ? (fields.done ?? []) : []
  const nextOffset = Math.max(0, ...named.map(([, first, count]) => first + count))
  if (named.length > 0) await leadership.host.ends.check(topic, [{ partition: named[0]![0], nextOffset }])
  await leadership.submit({ ...fields, kind: 'stage', group: group.id })
}
