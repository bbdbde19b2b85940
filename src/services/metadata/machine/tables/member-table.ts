import type { BrokerId } from '../../../../base/ids.ts'
import { invariant } from '../../../../base/invariant.ts'
import type { Member } from '../../../../base/topic.ts'
import type { StoredState } from '../../../../replication/replica/row-machine.ts'
import { JsonTable, numberBytes } from './json-table.ts'

/** All brokers. Removed ones are kept so that their stores cannot rejoin. */
export class MemberTable extends JsonTable<BrokerId, Member> {
  constructor(stored: StoredState) {
    super(stored, { tag: 2, keyOf: ({ id }) => id, keyBytes: (id) => numberBytes(id, 2) })
  }

  /** Finds a broker by its id, unless it was removed from the cluster. */
  present(id: BrokerId): Member | undefined {
    const member = this.get(id)
    return member?.membership === 'removed' ? undefined : member
  }

  /** All brokers that have not been removed, sorted by id. */
  allPresent(): readonly Member[] {
    return this.all().filter(({ membership }) => membership !== 'removed')
  }

  /** Sorted by id. */
  all(): readonly Member[] {
    return [...this.entries.values()].sort((a, b) => a.id - b.id)
  }

  /** The brokers that may receive new replicas. */
  active(): readonly Member[] {
    return this.all().filter(({ membership }) => membership === 'active')
  }

  become(id: BrokerId, membership: Member['membership']): Member {
    const before = this.get(id)
    invariant(before !== undefined, 'A broker is registered when its membership changes.', id)
    const member = { ...before, membership }
    this.put(member)
    return member
  }
}
