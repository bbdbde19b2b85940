import { SynodError } from '../../base/errors.ts'
import type { BrokerId } from '../../base/ids.ts'
import type { Timers } from '../../base/time/clock.ts'
import type { Call } from './call.ts'
import type { CallTable } from './call-table.ts'
import type { DiskSpace } from '../storage/folder.ts'
import type { LogStore } from '../storage/log-store.ts'

const MIB = 1024 * 1024
const TIMEOUT_MS = 2_000
/** A reservation of disk space expires after this long, because the broker that made it may have died. */
const LEASE_MS = 30_000
/** How often a task renews its reservation of disk space, with the bytes that it has yet to write. */
export const RENEWAL_MS = 2_000
/** The extra free space that a new reservation requires, because LevelDB holds a table twice while it rewrites it. */
const MARGIN = { bytes: 16 * MIB, share: 1 / 8 }
/** The share of a disk's minimum free space (`reserveBytes`) that a task may use if it frees space when it ends. */
const BORROWED_SHARE = 1 / 2

export interface DiskClaim {
  /** Identifies the reservation. A request replaces an earlier reservation of the same name. */
  readonly name: string
  /** The bytes that the work has yet to write. 0 ends the reservation. */
  readonly bytes: number
  /**
   * - `new`: the task must fit beside all other reservations, without using the disk's minimum free space.
   * - `freeing`: a new task that frees more than it writes. On a disk that is full already, it may use part of that minimum.
   * - `begun`: a running task. It frees space only by finishing, so it may use part of that minimum too.
   */
  readonly stage: 'new' | 'freeing' | 'begun'
}

/**
 * Reserves disk space for background work that writes a copy of a log (../DESIGN.md#disk-reservations). Each broker keeps the
 * reservations of its own disk, in memory.
 */
export class DiskReservations {
  readonly #store: Pick<LogStore, 'space'>
  readonly #clock: Pick<Timers, 'nowMs'>
  readonly #calls: CallTable
  /** Asks a broker to reserve space. It responds with the bytes that it lacks, or with 0 on success. */
  readonly #call: Call<DiskClaim, number>
  readonly #held = new Map<string, { readonly bytes: number; readonly untilMs: number }>()

  constructor(store: Pick<LogStore, 'space'>, clock: Pick<Timers, 'nowMs'>, calls: CallTable) {
    this.#store = store
    this.#clock = clock
    this.#calls = calls
    this.#call = calls.define({
      name: 'reserve-room',
      effect: 'idempotent',
      run: (claim) => this.#take(claim),
    })
  }

  /** Reserves the space on all of these brokers that respond, or on none. Error: 'disk-full'. */
  async reserve(brokers: readonly BrokerId[], claim: DiskClaim): Promise<void> {
    const replies = await this.#calls.askAll(brokers, this.#call, claim, { timeoutMs: TIMEOUT_MS })
    const [broker, missing] = [...replies].find(([, bytes]) => bytes > 0) ?? []
    if (missing === undefined) return
    await this.release(brokers, claim.name)
    throw new SynodError(
      'disk-full',
      `It needs room for a copy of ${mebibytes(claim.bytes)}, and the disk of broker ${broker} lacks ${mebibytes(missing)} for that.`,
      { hint: 'Free some space there, or add some.' },
    )
  }

  async release(brokers: readonly BrokerId[], name: string): Promise<void> {
    await this.#calls.askAll(brokers, this.#call, { name, bytes: 0, stage: 'new' }, { timeoutMs: TIMEOUT_MS })
  }

  /** Whether background tasks have reserved the remaining disk space, so that storing more records would keep them from finishing. */
  isNeeded({ freeBytes, reserveBytes = 0 }: DiskSpace): boolean {
    const reserved = this.#reservedBytes()
    return reserved > 0 && freeBytes - reserved < reserveBytes * (1 - BORROWED_SHARE) + 2 * MARGIN.bytes
  }

  async #take({ name, bytes, stage }: DiskClaim): Promise<number> {
    if (bytes === 0) {
      this.#held.delete(name)
      return 0
    }
    const { freeBytes, full, reserveBytes = 0 } = await this.#store.space()
    this.#held.delete(name)
    const mayBorrow = stage === 'begun' || (stage === 'freeing' && full)
    const keptBytes = mayBorrow
      ? reserveBytes * (1 - BORROWED_SHARE)
      : reserveBytes + MARGIN.bytes + bytes * MARGIN.share
    const missing = Math.ceil(bytes + this.#reservedBytes() + keptBytes - freeBytes)
    if (missing > 0 || (full && !mayBorrow)) return Math.max(1, missing)
    this.#held.set(name, { bytes, untilMs: this.#clock.nowMs() + LEASE_MS })
    return 0
  }

  #reservedBytes(): number {
    let sum = 0
    for (const [name, { bytes, untilMs }] of this.#held) {
      if (untilMs > this.#clock.nowMs()) sum += bytes
      else this.#held.delete(name)
    }
    return sum
  }
}

/** Formats a size in MiB, rounded up to two significant digits, so that a message stays the same while free space fluctuates. */
function mebibytes(bytes: number): string {
  const count = Math.ceil(bytes / MIB)
  const step = 10 ** Math.max(0, String(count).length - 2)
  return `${Math.ceil(count / step) * step} MiB`
}
