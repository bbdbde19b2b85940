import type { Moment } from '../../consensus/paxos/effects.ts'
import type { Message } from '../../consensus/paxos/messages.ts'
import type { LogStore } from '../storage/log-store.ts'
import { NO_SLOT, type GroupId } from '../../base/ids.ts'
import type { Loop, LoopTask } from './loop.ts'
import { SYNC_CHUNK_BYTES_MAX } from './serve.ts'

/** The limit of bytes that wait for the disk, including requested chunks that have not arrived yet. */
export const CATCH_UP_BYTES_MAX = 32 * 1024 * 1024
/**
 * Catch-up also pauses once a write has waited this long. This is well below the 2 s after which the detector reports a
 * stalled disk, because chunks that were already requested still arrive.
 */
const WRITE_WAIT_MS_MAX = 250
/** How often delayed requests check the disk's write queue. Short enough that no disk drains the queue in between. */
const POLL_MS = 10
/** After this long, a response is no longer expected: the core has asked another replica or given up. */
const RESPONSE_MS_MAX = 500

/**
 * Delays catch-up requests while the disk is busy. The core requests the next chunk as soon as one arrives, so a
 * network that is faster than the disk would overflow the journal's queue. All groups of a broker share one instance,
 * because they share one disk.
 */
export class CatchUpPace implements LoopTask {
  readonly #store: Pick<LogStore, 'usage'>
  readonly #loop: Pick<Loop, 'clock' | 'wake'>
  /** The newest delayed request of each group. */
  readonly #waiting = new Map<GroupId, () => void>()
  /** When each outstanding request was sent, oldest first. */
  readonly #askedAtMs = new Map<GroupId, number>()

  constructor(store: Pick<LogStore, 'usage'>, loop: Pick<Loop, 'clock' | 'wake'>) {
    this.#store = store
    this.#loop = loop
  }

  /**
   * Sends a request now or later. A newer request of the same group replaces it and keeps its position in the queue. An
   * obsolete request is harmless: it only fetches entries that are already here.
   */
  ask(group: GroupId, request: Extract<Message, { kind: 'syncRequest' }>, send: () => void): void {
    // Never delay checkpoint parts. They are written only once all have arrived, and a late part would make the core
    // start over with another replica.
    if (request.resetSlot !== NO_SLOT) {
      this.#waiting.delete(group)
      return send()
    }
    this.#askedAtMs.delete(group)
    this.#waiting.set(group, send)
    this.#sendWaiting()
    if (this.#waiting.size > 0) this.#loop.wake(this)
  }

  /** Call this before each message is processed: a response frees capacity for the next request. */
  heard(group: GroupId, { kind }: Message): void {
    if (kind !== 'syncChunk' && kind !== 'syncReset') return
    if (this.#askedAtMs.delete(group)) this.#sendWaiting()
  }

  takeTurn({ nowMs }: Moment): number | undefined {
    this.#sendWaiting()
    return this.#waiting.size > 0 ? nowMs + POLL_MS : undefined
  }

  offerProposals(): undefined {}

  #sendWaiting(): void {
    const nowMs = this.#loop.clock.nowMs()
    for (const [group, send] of this.#waiting) {
      if (!this.#hasCapacity(nowMs)) return
      this.#waiting.delete(group)
      this.#askedAtMs.set(group, nowMs)
      send()
    }
  }

  #hasCapacity(nowMs: number): boolean {
    for (const [group, atMs] of this.#askedAtMs) {
      if (nowMs - atMs < RESPONSE_MS_MAX) break
      this.#askedAtMs.delete(group)
    }
    const { pendingBytes, oldestPendingMs } = this.#store.usage()
    const comingBytes = (this.#askedAtMs.size + 1) * SYNC_CHUNK_BYTES_MAX
    return oldestPendingMs <= WRITE_WAIT_MS_MAX && pendingBytes + comingBytes <= CATCH_UP_BYTES_MAX
  }
}
