import type { Lease } from './lease.ts'

const NAMED_MAX = 5
/** If a lease is lost within this time after the process was blocked, the warning mentions the block as the probable cause. */
const STALL_MEMORY_MS = 30_000

/** Everything that a consumer tells the person who runs it. */
export class Warnings {
  readonly #warn: (message: string) => void
  readonly #topic: string
  readonly #group: string
  #stall = { durationMs: 0, atMs: -Infinity }

  constructor(
    warn: (message: string) => void,
    { topic, group }: { readonly topic: string; readonly group: string },
  ) {
    this.#warn = warn
    this.#topic = topic
    this.#group = group
  }

  /** Aborts the leases, and warns of those that a handler was working on. */
  lose(leases: readonly Lease[], why: string): void {
    const running = leases.filter(({ isRunning }) => isRunning)
    for (const lease of leases) if (lease.outcome === undefined) lease.abort(why)
    if (running.length > 0)
      this.#warn(
        `Lost the lease of ${this.#name(running)}: ${why}.${this.#recentStall()} Another worker may repeat the work.`,
      )
  }

  late(records: readonly Pick<Lease, 'id'>[], why: string): void {
    this.#warn(
      `The ack of ${this.#name(records)} may have come too late: ${why}.${this.#recentStall()} Another worker may repeat the work.`,
    )
  }

  stalled(running: readonly Lease[], durationMs: number, leaseMs: number): void {
    this.#stall = { durationMs, atMs: performance.now() }
    if (running.length === 0) return
    this.#warn(
      `This process was blocked for ${seconds(durationMs)} while it worked on ${this.#name(running)}, and a lease lasts ${seconds(leaseMs)}. ` +
        'Code held the event loop, or the process was paused. Move long computations to a worker thread, or raise the leaseMs of the group.',
    )
  }

  outage(running: readonly Lease[]): void {
    this.#warn(
      `No broker answers for group '${this.#group}'. The work on ${this.#name(running)} goes on, and is acknowledged when a broker is back. ` +
        'No new work starts until then.',
    )
  }

  failed(leases: readonly Lease[], reason: string, isParked: boolean): void {
    const attempt = leases.length === 1 ? ` on attempt ${leases[0]?.attempt}` : ''
    this.#warn(`The work on ${this.#name(leases)} failed${isParked ? ' permanently' : attempt}: ${reason}`)
  }

  uncommitted(leases: readonly Lease[]): void {
    this.#warn(
      `No transaction has committed ${this.#name(leases)}, so the work is not acknowledged and comes again.`,
    )
  }

  stopped(leases: readonly Lease[], stopTimeoutMs: number): void {
    this.#warn(
      `The work on ${this.#name(leases)} did not end within stopTimeoutMs (${seconds(stopTimeoutMs)}). It was aborted and released.`,
    )
  }

  unacknowledged(leases: readonly Lease[]): void {
    this.#warn(
      `The loop waits for another record, and has not acknowledged ${this.#name(leases)} for a whole lease. ` +
        'The next record may only come after that. To collect records, use consumeBatches.',
    )
  }

  trimmed(count: number): void {
    this.#warn(`${count} records of '${this.#topic}' were trimmed before group '${this.#group}' read them.`)
  }

  unconfirmed(): void {
    this.#warn(
      `No broker confirmed the last acks of group '${this.#group}'. Some records may be delivered again.`,
    )
  }

  #name(records: readonly Pick<Lease, 'id'>[]): string {
    const ids = records
      .slice(0, NAMED_MAX)
      .map(({ id }) => id)
      .join(', ')
    const more = records.length > NAMED_MAX ? ` and ${records.length - NAMED_MAX} more` : ''
    return `${records.length === 1 ? 'record' : 'records'} ${ids}${more} of '${this.#topic}'`
  }

  #recentStall(): string {
    const { durationMs, atMs } = this.#stall
    return performance.now() - atMs < STALL_MEMORY_MS
      ? ` This process was blocked for ${seconds(durationMs)} before that.`
      : ''
  }
}

function seconds(durationMs: number): string {
  return `${Math.round(durationMs / 100) / 10} s`
}
