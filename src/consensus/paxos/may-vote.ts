import type { BrokerId, StoreId } from '../../base/ids.ts'
import { majority } from '../../base/majority.ts'
import type { Configuration } from './state.ts'

/** What this process knows about the integrity of its store (docs/explanation/protocol-disks.md#lost-writes). */
export interface StoreStatus {
  /** The store has lost durable writes and never votes again. */
  readonly isFenced: boolean
  /** The store's last write is unreadable, so its replicas may have forgotten votes (repair/doubt.ts). */
  readonly isInDoubt?: boolean
  /** The peer stores that have confirmed, since this process started, that the local store lost no writes. The set only grows. */
  readonly answers: ReadonlySet<StoreId>
  /** The stores that an unsafe recovery has declared lost. They will never answer. */
  readonly givenUp?: ReadonlySet<StoreId>
}

/**
 * Whether enough voters to form a majority with this store have confirmed that it lost no writes. A dead minority therefore blocks nothing.
 * Only stores that hold a vote count, because a replacement store may know nothing of earlier writes. See
 * docs/explanation/protocol-disks.md#may-this-replica-vote for the other conditions.
 */
export function mayVote(self: BrokerId, configuration: Configuration, storeStatus: StoreStatus): boolean {
  if (storeStatus.isFenced) return false
  const { voters } = configuration
  let answers = 0
  for (const { broker, store } of voters) if (broker !== self && storeStatus.answers.has(store)) answers++
  // If an unsafe recovery declared a majority lost, the remaining voters suffice. Otherwise they could never learn of the recovery.
  const remaining = voters.length - countGivenUp(configuration, storeStatus)
  return answers + 1 >= Math.min(majority(voters.length), remaining)
}

function countGivenUp({ voters }: Configuration, { givenUp }: StoreStatus): number {
  return givenUp === undefined ? 0 : voters.filter(({ store }) => givenUp.has(store)).length
}
