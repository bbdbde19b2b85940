import type { BackgroundTask } from '../../../base/time/background-task.ts'
import type { ShardLeadership } from './leadership.ts'

const RETRY_MS = { min: 1_000, max: 5_000 }

/** Adds new partitions to the groups of a shard, and deletes the groups of deleted topics. */
export class TopicSync {
  readonly #leadership: ShardLeadership
  readonly #task: BackgroundTask

  constructor(leadership: ShardLeadership) {
    this.#leadership = leadership
    this.#task = leadership.host.tasks.add({
      subject: () => 'The update of groups after a change of their topics',
      run: () => Promise.all([this.#grow(), this.#delete()]),
      pauseMs: RETRY_MS,
    })
    leadership.signal.addEventListener('abort', () => this.#task.stop())
    const check = ({ topicId, partitions }: { topicId: string; partitions: number }) => {
      if (leadership.host.topics.byId(topicId)?.partitions.length !== partitions) this.wake()
    }
    // Check the topic of each new group, because it may have grown or been deleted while the creating command was in flight.
    leadership.events.on('applied', ({ commands }) => {
      for (const command of commands) {
        if (command.kind === 'create') check(command)
        else if (command.kind === 'store' || command.kind === 'consumerBeat') command.topics.forEach(check)
      }
    })
    this.wake()
  }

  wake(): void {
    this.#task.wake(0)
  }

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
