import type { BrokerId, GroupId, Slot } from '../../base/ids.ts'
import type { Accepted } from '../../consensus/paxos/messages.ts'
import type { Paxos } from '../../consensus/paxos/paxos.ts'
import type { ReplicaHost, ReplicaOptions } from './replica-host.ts'

/**
 * A follower is unread once it has sent this many Accepted messages since its last read. A reader that comes less often pays one round
 * trip, which is little next to the rounds in between. The simulator lowers the number.
 */
export const UNREAD = { afterAccepts: 128 }
/** A reader waits until a silent leader is suspected, and this much longer for the election. */
const ELECTION_MS = 1_000

/** Tells the leader whether this follower has readers, and lets the first one catch up (DESIGN.md#followers-without-readers). */
export class Readership {
  /** When the last Accept arrived. */
  acceptAtMs = -Infinity
  /** Set while readers wait until the replica has applied `slot`. The replica then calls `end`. */
  catchUp: { readonly slot: Slot; readonly done: Promise<void>; end(): void } | undefined
  readonly #group: GroupId
  readonly #host: ReplicaHost
  readonly #listener: { hasWaitingReaders?(): boolean }
  readonly #paxos: Paxos
  #acceptCount = 0
  /** The last Accepted, if it went out with `isUnread`. */
  #unread: Accepted | undefined
  #leader: BrokerId | undefined

  constructor(
    { group, host, listener }: Pick<ReplicaOptions<never>, 'group' | 'host' | 'listener'>,
    paxos: Paxos,
  ) {
    this.#group = group
    this.#host = host
    this.#listener = listener
    this.#paxos = paxos
  }

  /** Returns the message to send in place of this one. */
  marked(to: BrokerId, message: Accepted): Accepted {
    if (++this.#acceptCount <= UNREAD.afterAccepts) return message
    if (this.#unread === undefined && this.#listener.hasWaitingReaders?.() === true) return message
    this.#unread = message
    this.#leader = to
    const { kind, ballot, lastSlot, commit } = message
    return { kind, ballot, lastSlot, commit, isUnread: true }
  }

  /** Call this before serving a reader. Returns a promise, which never rejects, if the leader may have held back a commit. */
  beforeRead(): Promise<void> | undefined {
    this.#acceptCount = 0
    if (this.#unread !== undefined) this.#announceReader(this.#unread)
    return this.catchUp?.done
  }

  stop(): void {
    this.#unread = undefined
    this.catchUp?.end()
  }

  #announceReader(last: Accepted): void {
    this.#unread = undefined
    // A repeated Accepted takes the lane of the earlier ones, so none of them can overtake it and undo it.
    this.#host.send(this.#leader!, this.#group, last)
    const { clock } = this.#host.loop
    const { commit, lastSlot } = this.#paxos
    const waitMs = this.acceptAtMs + this.#host.suspectMs + ELECTION_MS - clock.nowMs()
    if (commit === lastSlot || waitMs <= 0) return
    this.catchUp?.end()
    let resolve: () => void
    const end = (): void => {
      timer.cancel()
      this.catchUp = undefined
      resolve()
    }
    const timer = clock.later(end, waitMs)
    this.catchUp = { slot: lastSlot, done: new Promise((given) => (resolve = given)), end }
  }
}
