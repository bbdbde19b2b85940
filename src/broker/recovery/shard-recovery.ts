import { SHARD_TOPIC_NAME } from '../../consumer-groups/coordinator/shard.ts'
import type { Command } from '../../consumer-groups/machine/commands.ts'
import { encodeCommands, stampEntry } from '../../consumer-groups/machine/entry-codec.ts'
import { ShardMachine } from '../../consumer-groups/machine/shard-machine.ts'
import type { Metadata } from '../../controller/metadata/metadata.ts'
import { loadGroup } from '../../partition/hosting/stored-group.ts'
import { RecordMachine } from '../../partition/records/record-machine.ts'
import type { StateMachine } from '../../partition/replica/state-machine.ts'
import type { LogStore, RecoveredGroup } from '../../storage/log-store.ts'
import type { GroupPosition } from '../../types/group-status.ts'
import type { GroupId } from '../../types/ids.ts'
import type { Topic } from '../../types/topic.ts'
import { replayHeld } from './held-metadata.ts'

/**
 * One entry for each recovered shard, which tells its consumer groups where the recovered logs end. A running broker
 * could not find that out, because producers may reuse the lost offsets before a coordinator looks.
 */
export async function shardRecoveries(
  store: LogStore,
  metadata: Metadata,
  lost: readonly RecoveredGroup[],
  wallMs: number,
): Promise<Map<GroupId, Uint8Array>> {
  const logs = new HeldLogs(store, lost)
  const known = new Map<string, Topic>(Array.from(metadata.topics(), (topic) => [topic.id, topic]))
  const entries = new Map<GroupId, Uint8Array>()
  for (const { group } of metadata.topic(SHARD_TOPIC_NAME)?.partitions ?? []) {
    const shard = await logs.replay(group, () => new ShardMachine())
    if (shard === undefined) continue
    const deletions: Command[] = []
    const topics = []
    for (const topicId of shard.topicIds()) {
      const topic = known.get(topicId)
      // If the metadata has lost a topic, a new topic will get its id.
      if (topic === undefined) deletions.push({ kind: 'deleteTopic', topicId })
      else topics.push({ topicId, ends: await logs.endsOf(topic) })
    }
    const body = encodeCommands([...deletions, { kind: 'recover', topics }])
    stampEntry(body, shard.now, wallMs)
    entries.set(group, body)
  }
  return entries
}

/** The logs that are being recovered, with all their entries counted as chosen. */
class HeldLogs {
  readonly #store: LogStore
  readonly #lost: ReadonlyMap<GroupId, RecoveredGroup>
  readonly #ends = new Map<Topic, GroupPosition[]>()

  constructor(store: LogStore, lost: readonly RecoveredGroup[]) {
    this.#store = store
    this.#lost = new Map(lost.map((found) => [found.group, found]))
  }

  async replay<Machine extends StateMachine<unknown>>(group: GroupId, machine: () => Machine) {
    const found = this.#lost.get(group)
    return (
      found && replayHeld(machine(), await loadGroup(this.#store, found, { machine, isStopped: () => false }))
    )
  }

  async endsOf(topic: Topic): Promise<GroupPosition[]> {
    let ends = this.#ends.get(topic)
    if (ends !== undefined) return ends
    this.#ends.set(topic, (ends = []))
    for (const { partition, group } of topic.partitions) {
      const log = await this.replay(group, () => new RecordMachine(topic.config))
      if (log !== undefined) ends.push({ partition, nextOffset: log.nextOffset })
    }
    return ends
  }
}
