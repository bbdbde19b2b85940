import { hasCode } from '../../../base/errors.ts'
import type { Clock } from '../../../base/time/clock.ts'
import {
  RENEWAL_MS,
  type DiskReservations,
  type DiskClaim,
} from '../../../replication/routing/disk-reservations.ts'
import type { AnyReplica } from '../../../replication/hosting/group-kind.ts'

/** While a round waits for disk space, reading the log to measure it takes at most this share of the time. */
const MEASURING_SHARE = 1 / 20

/** What a round reserves at a time once it has outgrown its estimate. Its gzip can compress worse than the producer's codec did. */
const EXTRA_BYTES = 16 * 1024 * 1024

/** What a round has yet to copy. */
export interface CopySize {
  /** An upper bound of the bytes to copy, unless they are compressed. It is known without reading the log. */
  readonly bytesMax: number
  /** The size of the entries that the round will free. */
  readonly logBytes: number
  /** Some of the round's copies are in the log already. */
  readonly hasBegun: boolean
  /** Reads the log, and returns the bytes of the survivors. */
  readonly measure: () => Promise<number>
}

/** Reserves disk space for one partition's rounds at all its replicas. Its methods fail with 'disk-full'. */
export class RoundReservation {
  readonly #disks: Pick<DiskReservations, 'reserve' | 'release'>
  readonly #replica: AnyReplica
  readonly #clock: Clock
  #leftBytes = 0
  #renewAtMs = Infinity
  /** The last disk reservation that was refused. Until `untilMs`, retries ask for the same size instead of measuring the log again. */
  #refused: (Omit<DiskClaim, 'name'> & { readonly untilMs: number }) | undefined

  constructor(disks: Pick<DiskReservations, 'reserve' | 'release'>, replica: AnyReplica, clock: Clock) {
    this.#disks = disks
    this.#replica = replica
    this.#clock = clock
  }

  /** Fails before a round reads anything, if the previous round lacked disk space and there still is not enough. */
  async checkRefused(): Promise<void> {
    const refused = this.#refused
    if (refused !== undefined && this.#clock.nowMs() < refused.untilMs) await this.#claim(refused)
    this.#refused = undefined
  }

  /** Reserves `bytesMax` of disk space. If that is refused, measures the records that compaction will keep, and reserves only that. */
  async reserve({ bytesMax, logBytes, hasBegun, measure }: CopySize, startedAtMs: number): Promise<void> {
    try {
      return await this.#claim({ bytes: bytesMax, stage: hasBegun ? 'begun' : 'new' })
    } catch (error) {
      if (!hasCode(error, 'disk-full')) throw error
    }
    const bytes = await measure()
    const stage = hasBegun ? 'begun' : 2 * bytes <= logBytes ? 'freeing' : 'new'
    const nowMs = this.#clock.nowMs()
    this.#refused = { bytes, stage, untilMs: nowMs + (nowMs - startedAtMs) / MEASURING_SHARE }
    await this.#claim({ bytes, stage })
    this.#refused = undefined
  }

  /** Renews the disk reservation when that is due. Call it after each step of a round, with the bytes that the step has copied. */
  async renew(copiedBytes: number): Promise<void> {
    if (copiedBytes > this.#leftBytes) return this.#claim({ bytes: EXTRA_BYTES, stage: 'begun' })
    this.#leftBytes = Math.max(1, this.#leftBytes - copiedBytes)
    if (this.#clock.nowMs() >= this.#renewAtMs) await this.#claim({ bytes: this.#leftBytes, stage: 'begun' })
  }

  /** Releases the disk reservation. A deposed leader leaves it in place, because the next leader continues the round with it. */
  async release(): Promise<void> {
    const isHeld = this.#renewAtMs !== Infinity
    this.#renewAtMs = Infinity
    if (isHeld && (this.#replica.isLeader || this.#replica.isStopped))
      await this.#disks.release(this.#brokers(), this.#name)
  }

  async #claim({ bytes, stage }: Omit<DiskClaim, 'name'>): Promise<void> {
    this.#renewAtMs = Infinity
    await this.#disks.reserve(this.#brokers(), { name: this.#name, bytes, stage })
    this.#leftBytes = bytes
    this.#renewAtMs = this.#clock.nowMs() + RENEWAL_MS
  }

  get #name(): string {
    return `round ${this.#replica.group}`
  }

  #brokers() {
    return this.#replica.paxos.progress(this.#clock.moment()).map(({ broker }) => broker)
  }
}
