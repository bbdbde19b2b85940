import type { BrokerId, Slot } from '../../base/ids.ts'
import type { Clock } from '../../base/time/clock.ts'
import type { Learn, Message } from '../../consensus/paxos/messages.ts'

/** The longest delay of a Learn. A group with seven entries per second then needs none, because each Accept carries the commit index. */
export const LEARN_HOLD_MS = 150

interface UnreadFollower {
  acceptedSlot: Slot
  /** The newest Learn, unless an Accept has followed it. It stays after it was sent, so that a reader can make up for its loss. */
  learn: Learn | undefined
  /** Infinity unless `learn` is waiting. */
  dueMs: number
}

/** A leader's Learn messages to followers without readers. To Paxos, they are only late or lost (DESIGN.md#followers-without-readers). */
export class HeldLearns {
  /** When to call `sendDue`. It is too early if an Accept has replaced a Learn since. */
  dueMs = Infinity
  readonly #followers = new Map<BrokerId, UnreadFollower>()
  readonly #clock: Pick<Clock, 'nowMs'>
  readonly #send: (to: BrokerId, learn: Learn) => void

  constructor(clock: Pick<Clock, 'nowMs'>, send: (to: BrokerId, learn: Learn) => void) {
    this.#clock = clock
    this.#send = send
  }

  /** Returns true if the message only announces a reader. The core would take that repeated Accepted for the report of a gap. */
  received(from: BrokerId, message: Message): boolean {
    const follower = this.#followers.get(from)
    if (message.kind === 'accepted' && message.isUnread === true) {
      if (follower !== undefined) follower.acceptedSlot = message.lastSlot
      else this.#followers.set(from, { acceptedSlot: message.lastSlot, learn: undefined, dueMs: Infinity })
      return false
    }
    if (follower === undefined || message.kind === 'readAck') return false
    this.#followers.delete(from)
    if (follower.learn !== undefined) this.#send(from, follower.learn)
    return message.kind === 'accepted' && message.lastSlot === follower.acceptedSlot
  }

  /** Call this before sending any message. Returns true if it has kept the message for later. */
  holds(to: BrokerId, message: Message): boolean {
    const follower = this.#followers.get(to)
    if (follower === undefined) return false
    if (message.kind === 'learn') {
      follower.learn = message
      if (follower.dueMs === Infinity) follower.dueMs = this.#clock.nowMs() + LEARN_HOLD_MS
      this.dueMs = Math.min(this.dueMs, follower.dueMs)
      return true
    }
    if (message.kind === 'accept') follower.learn = undefined
    // After a Resign or a TransferNow, the Learn would come from a former leader.
    else if (follower.dueMs !== Infinity) this.#send(to, follower.learn!)
    follower.dueMs = Infinity
    return false
  }

  /** Sends the messages that are due by this time. */
  sendDue(untilMs: number): void {
    this.dueMs = Infinity
    for (const [to, follower] of this.#followers) {
      if (follower.dueMs > untilMs) this.dueMs = Math.min(this.dueMs, follower.dueMs)
      else if (follower.dueMs !== Infinity) {
        follower.dueMs = Infinity
        this.#send(to, follower.learn!)
      }
    }
  }
}
