import type { Moment } from '../../paxos/effects.ts'
import type { Message } from '../../paxos/messages.ts'
import type { LogStore } from '../../storage/log-store.ts'
import { CONTROLLER_GROUP, NO_SLOT, type GroupId } from '../../types/ids.ts'
import type { Loop, TurnTaker } from './loop.ts'
import { SYNC_CHUNK_BYTES_MAX } from './serve.ts'

/** What may wait for the disk, with what is asked for and on its way. */
export const CATCH_UP_BYTES_MAX = 32 * 1024 * 1024
/**
 * A write that has waited so long shows a slow disk, for which even that is too much. More comes before it shows, and after 2 s the
 * detector calls the disk stalled.
 */
const WRITE_WAIT_MS_MAX = 250
/** Who waits looks again after this; no disk writes all that may wait in so short a time. */
const LOOK_AGAIN_MS = 10
/** An answer that takes longer is not counted on: the core has asked somebody else by then, or has given up. */
const ANSWER_MS_MAX = 500

/**
 * Holds back requests for chosen entries while the disk has enough to do. The core asks for the next ones as soon as the last ones
 * have come, so a network that is faster than the disk would fill the journal's queue until the broker has to stop. All groups of a
 * broker share one pace: a thousand that catch up at once have one disk.
 */
export class CatchUpPace implements TurnTaker {
  readonly #store: Pick<LogStore, 'usage'>
  readonly #loop: Pick<Loop, 'clock' | 'wake'>
  /** Requests that are held back: of each group the last one, at the place of its first. */
  readonly #waiting = new Map<GroupId, () => void>()
  /** When the request of a group left that is not answered yet, the oldest first. */
  readonly #askedAtMs = new Map<GroupId, number>()

  constructor(store: Pick<LogStore, 'usage'>, loop: Pick<Loop, 'clock' | 'wake'>) {
    this.#store = store
    this.#loop = loop
  }

  /**
   * Sends a request now or later. A later one of the same group takes its place in the queue: it says better where the group stands.
   * One that has become needless meanwhile brings entries that are there already, which changes nothing.
   */
  ask(group: GroupId, request: Extract<Message, { kind: 'syncRequest' }>, send: () => void): void {
    // The metadata is small and says which groups there are. Parts of a checkpoint are not written before all of them are there,
    // and if one came too late the core would begin anew with another replica's.
    if (group === CONTROLLER_GROUP || request.resetSlot !== NO_SLOT) {
      this.#waiting.delete(group)
      return send()
    }
    this.#askedAtMs.delete(group)
    this.#waiting.set(group, send)
    this.#sendWaiting()
    if (this.#waiting.size > 0) this.#loop.wake(this)
  }

  /** To be called with each message before it is worked off: an answer makes room for the next request. */
  heard(group: GroupId, { kind }: Message): void {
    if (kind !== 'syncChunk' && kind !== 'syncReset') return
    if (this.#askedAtMs.delete(group)) this.#sendWaiting()
  }

  takeTurn({ nowMs }: Moment): number | undefined {
    this.#sendWaiting()
    return this.#waiting.size > 0 ? nowMs + LOOK_AGAIN_MS : undefined
  }

  /** It has none. */
  offerProposals(): undefined {}

  #sendWaiting(): void {
    const nowMs = this.#loop.clock.nowMs()
    for (const [group, send] of this.#waiting) {
      if (!this.#hasRoom(nowMs)) return
      this.#waiting.delete(group)
      this.#askedAtMs.set(group, nowMs)
      send()
    }
  }

  #hasRoom(nowMs: number): boolean {
    for (const [group, atMs] of this.#askedAtMs) {
      if (nowMs - atMs < ANSWER_MS_MAX) break
      this.#askedAtMs.delete(group)
    }
    const { pendingBytes, oldestPendingMs } = this.#store.usage()
    const comingBytes = (this.#askedAtMs.size + 1) * SYNC_CHUNK_BYTES_MAX
    return oldestPendingMs <= WRITE_WAIT_MS_MAX && pendingBytes + comingBytes <= CATCH_UP_BYTES_MAX
  }
}
