import { GROUP_ID_MAX, type GroupId } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'

/** How often a group's replica may be deleted and recreated on one broker: enough for once a minute over thirty years. */
export const INCARNATIONS_MAX = 0xffffff
const INCARNATION_STEP = GROUP_ID_MAX + 1

/** The `minConfiguration` of a group that was deleted on all brokers and never returns. */
export const PERMANENT = 0

/**
 * A deleted replica may be created again while its old rows are still being freed. The journal and the index therefore
 * identify each incarnation of a group by its own number: the group id in the lower 24 bits, and the count of earlier
 * incarnations in the upper 24. They treat incarnations as unrelated groups, so their data cannot mix.
 */
export class GroupIncarnations {
  /** The id under which each group's newest replica is stored. No entry if the group was never recreated on this broker. */
  readonly #newest = new Map<GroupId, GroupId>()
  /** For the storage id of each deleted replica: PERMANENT, or the configuration above which the next replica may vote. */
  readonly #ended = new Map<GroupId, number>()

  /** The id under which the group's newest replica is stored. It changes each time the replica is deleted and recreated. */
  numberOf(group: GroupId): GroupId {
    return this.#newest.get(group) ?? group
  }

  /** Registers the storage id of a replica that recovery found. */
  found(number: GroupId): void {
    const group = groupOfIncarnation(number)
    if (number > this.numberOf(group)) this.#newest.set(group, number)
  }

  /** Marks the replica with this storage id as deleted. With PERMANENT, the group can never have another one here. */
  end(number: GroupId, minConfiguration: number): void {
    this.#ended.set(number, minConfiguration)
  }

  /** Whether the group's newest replica on this broker has been deleted. */
  hasEnded(group: GroupId): boolean {
    return this.#ended.has(this.numberOf(group))
  }

  isDeleted(group: GroupId): boolean {
    return this.#ended.get(this.numberOf(group)) === PERMANENT
  }

  /** The configuration above which a new replica may vote, or 0 if this broker had no earlier replica. */
  minConfigurationOf(group: GroupId): number {
    return this.#ended.get(this.numberOf(group)) ?? 0
  }

  /** Returns the storage id to write the group's data under. Allocates a new one if the previous replica was deleted. */
  begin(group: GroupId): GroupId {
    invariant(group <= GROUP_ID_MAX, 'A group id must not exceed the maximum.', group)
    if (!this.hasEnded(group)) return this.numberOf(group)
    invariant(!this.isDeleted(group), 'A deleted group must not be written to.', group)
    const number = (this.numberOf(group) + INCARNATION_STEP) as GroupId
    invariant(
      number <= lastNumberOf(group),
      'A group must not exceed the maximum number of incarnations.',
      group,
    )
    this.#newest.set(group, number)
    return number
  }
}

/** Extracts the group id from a replica's storage id, which also counts how often the replica was recreated. */
export function groupOfIncarnation(number: GroupId): GroupId {
  return (number % INCARNATION_STEP) as GroupId
}

function lastNumberOf(group: GroupId): number {
  return group + INCARNATIONS_MAX * INCARNATION_STEP
}
