import type { BrokerId } from '../../../../base/ids.ts'
import { invariant } from '../../../../base/invariant.ts'
import type { Member } from '../../../../base/topic.ts'

/** All brokers. Removed ones are kept so that their stores cannot rejoin. */
export class MemberTable {
  readonly #members = new Map<BrokerId, Member>()
  readonly #changed = new Set<BrokerId>()

  get size(): number {
    return this.#members.size
  }

  get(id: BrokerId): Member | undefined {
    return this.#members.get(id)
  }

  /** Like `get`, but excludes removed brokers. */
  present(id: BrokerId): Member | undefined {
    const member = this.#members.get(id)
    return member?.membership === 'removed' ? undefined : member
  }

  /** Like `all`, but excludes removed brokers. */
  allPresent(): readonly Member[] {
    return this.all().filter(({ membership }) => membership !== 'removed')
  }

  /** Sorted by id. */
  all(): readonly Member[] {
    return [...this.#members.values()].sort((a, b) => a.id - b.id)
  }

  /** The brokers that may receive new replicas. */
  active(): readonly Member[] {
    return this.all().filter(({ membership }) => membership === 'active')
  }

  put(member: Member): void {
    this.#members.set(member.id, member)
    this.#changed.add(member.id)
  }

  become(id: BrokerId, membership: Member['membership']): Member {
    const before = this.#members.get(id)
    invariant(before !== undefined, 'A broker is registered when its membership changes.', id)
    const member = { ...before, membership }
    this.put(member)
    return member
  }

  restore(member: Member): void {
    this.#members.set(member.id, member)
  }

  takeChanged(): readonly Member[] {
    const changed = [...this.#changed].map((id) => this.#members.get(id)!)
    this.#changed.clear()
    return changed
  }
}
