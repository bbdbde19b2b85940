import type { BackgroundTask, TaskSpec } from '../../../base/time/background-task.ts'
import type { ConsumerGroup } from '../machine/state.ts'
import type { ShardLeadership } from './leadership.ts'

interface GroupWork extends Pick<TaskSpec, 'pauseMs'> {
  /** Names the work in messages, such as "The copying of dead letters". */
  readonly subject: string
  readonly isDue: (group: ConsumerGroup) => boolean
  /** Does a part of the work. It is called again while the work is due. */
  readonly step: (group: ConsumerGroup) => Promise<unknown>
}

/** One kind of background work of a shard. Each group has a task while its work is due, so one that fails delays no other. */
export class GroupTasks {
  readonly #leadership: ShardLeadership
  readonly #work: GroupWork
  readonly #tasks = new Map<ConsumerGroup, BackgroundTask>()

  constructor(leadership: ShardLeadership, work: GroupWork) {
    this.#leadership = leadership
    this.#work = work
    leadership.signal.addEventListener('abort', () => this.#tasks.forEach((task) => task.stop()))
  }

  /** Checks each group now, and after each of its changes. */
  followChanges(): void {
    this.#leadership.events.on('changed', (group) => this.check(group))
    for (const group of this.#leadership.machine.groups()) this.check(group)
  }

  /** Starts the group's work if it is due. */
  check(group: ConsumerGroup): void {
    if (!this.#isDue(group) || this.#tasks.has(group)) return
    const { host, clock } = this.#leadership
    const { subject, step, pauseMs } = this.#work
    const task = host.tasks.add({
      subject: () =>
        `${subject} of group '${group.name}' of topic '${host.topics.byId(group.topicId)?.name}'`,
      run: () => {
        if (this.#isDue(group)) return step(group)
        task.stop()
        this.#tasks.delete(group)
        return undefined
      },
      // Defer each step, so that it never runs while the replica applies entries, and cached reads cannot block the event loop.
      onFree: () => clock.soon(() => task.wake()),
      ...(pauseMs && { pauseMs }),
    })
    this.#tasks.set(group, task)
    clock.soon(() => task.wake())
  }

  hasFailed(group: ConsumerGroup): boolean {
    return this.#tasks.get(group)?.error !== undefined
  }

  #isDue(group: ConsumerGroup): boolean {
    return this.#work.isDue(group) && !group.isDeleted && !this.#leadership.signal.aborted
  }
}
