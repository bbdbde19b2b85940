import type { Chore, ChoreSpec } from '../../../base/time/chore.ts'
import type { ConsumerGroup } from '../machine/state.ts'
import type { ShardLeadership } from './leadership.ts'

interface GroupWork extends Pick<ChoreSpec, 'pauseMs'> {
  /** Names the work in messages, such as "The copying of dead letters". */
  readonly subject: string
  readonly isDue: (group: ConsumerGroup) => boolean
  /** Does a part of the work. It is called again while the work is due. */
  readonly step: (group: ConsumerGroup) => Promise<unknown>
}

/** One kind of background work of a shard. Each group has a chore while its work is due, so one that fails delays no other. */
export class GroupChores {
  readonly #leadership: ShardLeadership
  readonly #work: GroupWork
  readonly #chores = new Map<ConsumerGroup, Chore>()

  constructor(leadership: ShardLeadership, work: GroupWork) {
    this.#leadership = leadership
    this.#work = work
    leadership.signal.addEventListener('abort', () => this.#chores.forEach((chore) => chore.stop()))
  }

  /** Checks each group now, and after each of its changes. */
  followChanges(): void {
    this.#leadership.events.on('changed', (group) => this.check(group))
    for (const group of this.#leadership.machine.groups()) this.check(group)
  }

  /** Starts the group's work if it is due. */
  check(group: ConsumerGroup): void {
    if (!this.#isDue(group) || this.#chores.has(group)) return
    const { host, clock } = this.#leadership
    const { subject, step, pauseMs } = this.#work
    const chore = host.chores.add({
      subject: () =>
        `${subject} of group '${group.name}' of topic '${host.topics.byId(group.topicId)?.name}'`,
      run: () => {
        if (this.#isDue(group)) return step(group)
        chore.stop()
        this.#chores.delete(group)
        return undefined
      },
      // Defer each step, so that it never runs while the replica applies entries, and cached reads cannot block the event loop.
      onFree: () => clock.soon(() => chore.wake()),
      ...(pauseMs && { pauseMs }),
    })
    this.#chores.set(group, chore)
    clock.soon(() => chore.wake())
  }

  hasFailed(group: ConsumerGroup): boolean {
    return this.#chores.get(group)?.error !== undefined
  }

  #isDue(group: ConsumerGroup): boolean {
    return this.#work.isDue(group) && !group.isDeleted && !this.#leadership.signal.aborted
  }
}
