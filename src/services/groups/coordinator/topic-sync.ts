import { ignoreExpected } from '../../../base/errors.ts'
import { sharedRun } from '../../../base/time/shared-run.ts'
import type { LogRange } from '../machine/commands.ts'
import type { ConsumerGroup } from '../machine/state.ts'
import type { ShardLeadership } from './leadership.ts'
import type { Alarm } from '../../../replication/shards/shard-time.ts'

const RETRY_MS = 1_000

/** Adds new partitions to the groups of a shard, and deletes the groups of deleted topics. */
export class TopicSync {
  readonly #leadership: ShardLeadership
  readonly #alarm: Alarm

  constructor(leadership: ShardLeadership) {
    this.#leadership = leadership
    this.#alarm = leadership.alarm(() => void this.#sync())
    const check = ({ topicId, partitions }: { topicId: string; partitions: number }) => {
      if (leadership.host.topics.byId(topicId)?.partitions.length !== partitions) this.wake()
    }
    // The topic may have changed while the command that created the group was on its way.
    leadership.events.on('applied', ({ commands }) => {
      for (const command of commands) {
        if (command.kind === 'create') check(command)
        else if (command.kind === 'store' || command.kind === 'consumerBeat') command.topics.forEach(check)
      }
    })
    this.wake()
  }

  wake(): void {
    this.#alarm.setIn(0)
  }

  readonly #sync = sharedRun(async () => {
    try {
      await Promise.all([this.#grow(), this.#delete()])
    } catch (error) {
      ignoreExpected(error)
      this.#alarm.setIn(RETRY_MS)
    }
  })

  async #grow(): Promise<void> {
    const leadership = this.#leadership
    for (const topicId of [...leadership.machine.topicIds()]) {
      const partitions = leadership.host.topics.byId(topicId)?.partitions.length ?? 0
      const behind = [...leadership.machine.groups(topicId)].filter(
        (group) => group.partitions.length < partitions,
      )
      await Promise.all(behind.map(({ id }) => leadership.submit({ kind: 'grow', group: id, partitions })))
    }
  }

  async #delete(): Promise<void> {
    const leadership = this.#leadership
    const deleted = await leadership.host.topics.deletedAmong(leadership.machine.topicIds())
    await Promise.all(deleted.map((topicId) => leadership.submit({ kind: 'deleteTopic', topicId })))
  }
}

/** Counts the records that retention has removed as lost. Undefined if the group has lost none. */
export function recordTrims(
  leadership: ShardLeadership,
  group: ConsumerGroup,
  known: readonly LogRange[],
): Promise<unknown> | undefined {
  const logs = known.filter(({ partition, start }) => {
    const own = group.partitions[partition]
    return own !== undefined && start > own.start && (start > own.next || group.open + group.backlogCount > 0)
  })
  return logs.length === 0 ? undefined : leadership.submit({ kind: 'trim', group: group.id, logs })
}
