import type { ClusterChange } from '../port/cluster-events.ts'

/** Of changes to partitions, and again of all others. A failure with 20,000 elections thus cannot push out its own cause. */
const KEPT_MAX = 1_000

/** A change with a key that is equal at all brokers that have seen it. */
export interface KeyedChange {
  readonly key: string
  readonly change: ClusterChange
}

export interface LoggedChange extends KeyedChange {
  readonly sequence: number
  /** This broker has seen the change. Only such changes go to peers, so none can circle. */
  readonly isOwn: boolean
}

/** A follower's account of an election. It is the fallback for the leader's own, which is lost when the leader restarts. */
export function isSecondHand(change: ClusterChange): boolean {
  return 'leadership' in change && change.leadership.seenBy !== change.leadership.leader
}

/** The latest changes that this broker has seen or fetched from its peers, each of them once. */
export class ChangeLog {
  readonly #ofPartitions = new Shelf()
  readonly #others = new Shelf()
  #sequence = 0

  /** The number of the latest change. */
  get sequence(): number {
    return this.#sequence
  }

  /** Returns false if the change is already known. */
  add({ key, change }: KeyedChange, isOwn: boolean): boolean {
    const shelf = 'partition' in change ? this.#ofPartitions : this.#others
    const known = shelf.byKey.get(key)
    const isBetter = known !== undefined && isSecondHand(known.change) && !isSecondHand(change)
    if (known === undefined ? !isOwn && change.timeMs <= shelf.droppedThroughMs : !isBetter) return false
    shelf.put({ key, change, sequence: ++this.#sequence, isOwn: isOwn || known?.isOwn === true })
    return true
  }

  /** The changes after this sequence number that are still kept, in order of time. */
  after(sequence: number): LoggedChange[] {
    if (sequence >= this.#sequence) return []
    return [...this.#others.byKey.values(), ...this.#ofPartitions.byKey.values()]
      .filter((logged) => logged.sequence > sequence)
      .sort((one, other) => one.change.timeMs - other.change.timeMs)
  }

  /** Whether `after` returns every change since this sequence number. */
  isComplete(sequence: number): boolean {
    const dropped = Math.max(this.#ofPartitions.droppedSequence, this.#others.droppedSequence)
    return sequence >= dropped && sequence <= this.#sequence
  }
}

class Shelf {
  /** In order of their sequence numbers. */
  readonly byKey = new Map<string, LoggedChange>()
  droppedSequence = 0
  /** A peer's change from before this time may be one that was already here. */
  droppedThroughMs = -Infinity

  put(logged: LoggedChange): void {
    this.byKey.delete(logged.key)
    this.byKey.set(logged.key, logged)
    if (this.byKey.size <= KEPT_MAX) return
    const oldest = this.byKey.values().next().value!
    this.byKey.delete(oldest.key)
    this.droppedSequence = oldest.sequence
    this.droppedThroughMs = Math.max(this.droppedThroughMs, oldest.change.timeMs)
  }
}
