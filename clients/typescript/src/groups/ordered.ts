import type { Assignment, RecordsFrame, ServerFrame } from '../frames.ts'
import { SID } from '../socket.ts'
import { DONE, Lease } from './lease.ts'
import type { Link } from './link.ts'
import type { Intake, Mode } from './mode.ts'
import type { Warnings } from './warnings.ts'

/** How many records to request at a time. The broker serves partitions in rotation, so small requests fill the buffer evenly. */
const GRANT_RECORDS = 50
const BUFFER_MAX = { records: 2_000, bytes: 8 * 1_024 * 1_024 }
/** After an outage, a partition that the broker has not assigned back within this time counts as lost to another worker. */
const RETURN_MS = 5_000
const MOVED = 'its partition went to another worker'

interface Partition {
  readonly index: number
  /**
   * `ending`: the client has failed or released a record, or released the partition, so the broker will end this assignment.
   * `suspended`: the connection or the member's lease has ended, but the partition may be assigned back.
   */
  state: 'owned' | 'revoking' | 'ending' | 'suspended' | 'gone'
  suspendedAtMs: number
  fence: number
  source: string
  /** All records below this offset are done. It is kept when the partition is assigned again, and reset by a seek. */
  nextOffset: number
  advancedAtMs: number
  /** The records handed to the application, from `nextOffset` on. They are kept across a reconnect or an expired lease. */
  readonly open: Lease[]
  /** The records that have arrived, but have not been handed to the application yet. */
  readonly buffer: Lease[]
  /** The number of running handlers. It is kept across assignments, so that two handlers never work on one partition. */
  handlerCount: number
}

/** Ordered mode. The broker renews the member's lease while the connection is alive. */
export class OrderedMode implements Mode {
  /** Always undefined, because offset commits get no replies. The broker reports an outage with a `revoked` frame. */
  readonly waitingSinceMs = undefined
  readonly #link: Link
  readonly #warnings: Warnings
  readonly #intake: Intake
  readonly #partitions = new Map<number, Partition>()
  /** The partitions with buffered records, in round-robin order. */
  readonly #turns = new Set<Partition>()
  readonly #paused = new Set<Partition>()
  readonly #buffered = { records: 0, bytes: 0 }
  /** When the last outage ended. Infinity until `onCurrent` reports that, because an overdue tick can run just before that call. */
  #currentAtMs = 0
  #extendedAtMs = 0

  constructor(link: Link, warnings: Warnings, intake: Intake) {
    this.#link = link
    this.#warnings = warnings
    this.#intake = intake
  }

  get isFlushed(): boolean {
    return !this.#some(({ state }) => state === 'suspended')
  }

  onFrame(frame: ServerFrame, nowMs: number): void {
    if (frame.type === 'records') this.#receive(frame, nowMs)
    else if (frame.type === 'assigned') for (const assignment of frame.partitions) this.#assign(assignment)
    else if (frame.type === 'revoked' && frame.reason === 'unconfirmed') this.#link.drop()
    else if (frame.type === 'revoking' || frame.type === 'revoked') {
      for (const claim of frame.partitions) {
        const partition = this.#partitions.get(claim.partition)
        if (partition?.fence !== claim.fence || partition.state === 'gone') continue
        if (frame.type === 'revoking') this.#revoke(partition)
        else if (frame.reason === 'lease') this.#suspend(partition, nowMs)
        else
          this.#end(
            partition,
            frame.reason === 'seek'
              ? 'a seek moved the group'
              : `its partition was revoked (${frame.reason})`,
          )
      }
    }
  }

  onDisconnected(nowMs: number): void {
    this.#paused.clear()
    for (const partition of this.#partitions.values()) this.#suspend(partition, nowMs)
  }

  onCurrent(nowMs: number): void {
    this.#currentAtMs = nowMs
  }

  tick(nowMs: number): void {
    if (
      nowMs >= this.#extendedAtMs + this.#link.leaseMs / 3 &&
      this.#some(({ state }) => state === 'revoking')
    ) {
      this.#extendedAtMs = nowMs
      this.#link.send({ type: 'ack', sid: SID, extend: true })
    }
    if (!this.#link.isCurrent) this.#currentAtMs = Infinity
    for (const partition of this.#partitions.values())
      if (
        partition.state === 'suspended' &&
        nowMs >= Math.max(partition.suspendedAtMs, this.#currentAtMs) + RETURN_MS
      )
        this.#loseToOther(partition)
  }

  creditFor(): number {
    if (this.#isFull()) {
      // The buffer is full of records for busy handlers. If another partition is idle, pause the buffered ones to let its records in.
      if (
        !this.#some(
          ({ state, buffer, handlerCount }) => state === 'owned' && buffer.length + handlerCount === 0,
        )
      )
        return 0
      const pausedCount = this.#paused.size
      for (const partition of this.#turns) this.#paused.add(partition)
      if (this.#paused.size > pausedCount) this.#sendPaused()
    }
    return Math.max(GRANT_RECORDS, this.#intake.limit)
  }

  take(dueMs: number): readonly Lease[] | undefined {
    const { limit, isManual } = this.#intake
    for (const partition of this.#turns) {
      const { buffer, open } = partition
      if (partition.state !== 'owned' || (partition.handlerCount > 0 && !isManual)) continue
      const first = buffer[0] as Lease
      // Retry a record alone. A failed batch counts against its first record, which must not be parked for another record's fault.
      const count = first.attempt > 1 ? 1 : limit
      if (buffer.length < count && first.receivedAtMs > dueMs && !this.#isFull()) continue
      const leases = this.#unbuffer(partition, count)
      if (this.#turns.delete(partition)) this.#turns.add(partition)
      for (const lease of leases) {
        lease.previous = open.at(-1)
        open.push(lease)
      }
      partition.handlerCount++
      return leases
    }
    return undefined
  }

  report(leases: readonly Lease[], nowMs: number): void {
    const first = leases[0] as Lease
    const partition = this.#partitions.get(first.partition) as Partition
    if (first.source !== partition.source) return
    const committedOffset = partition.nextOffset
    // Advance past a finished record even if its lease was lost and it has left `partition.open`, so that it is still acknowledged.
    const isNext = first.outcome === DONE && !first.isBehind
    if (isNext) partition.nextOffset = Math.max(partition.nextOffset, first.offset + 1)
    if (first.outcome === DONE) partition.advancedAtMs = nowMs
    this.#flush(partition, committedOffset)
    if (isNext && first.isAborted && partition.state === 'gone') this.#warnings.late(leases, MOVED)
  }

  finish(leases: readonly Lease[]): void {
    const partition = this.#partitions.get((leases[0] as Lease).partition) as Partition
    partition.handlerCount--
    if (partition.state === 'revoking') this.#revoke(partition)
  }

  /** Nothing to do in ordered mode: a stopping consumer sends `drain`, and the broker then revokes all its partitions. */
  releaseIdle(): void {}

  #assign({ partition: index, fence, source, nextOffset, attempt }: Assignment): void {
    const partition = this.#partitions.get(index)
    if (partition === undefined) {
      const fresh = {
        index,
        fence,
        source,
        nextOffset,
        suspendedAtMs: 0,
        advancedAtMs: -Infinity,
        handlerCount: 0,
      }
      return void this.#partitions.set(index, { ...fresh, state: 'owned', open: [], buffer: [] })
    }
    if (partition.fence === fence && partition.source === source && partition.state !== 'suspended') {
      // A repeated assignment cancels a revocation, unless the client has already ended the assignment by a release or a failure.
      if (partition.state === 'revoking') partition.state = 'owned'
      return
    }
    const [first] = partition.open
    if (partition.source !== source) {
      this.#end(partition, 'a seek moved the group')
      partition.nextOffset = nextOffset
    } else if (
      first?.outcome !== undefined &&
      (nextOffset > first.offset || (nextOffset === first.offset && attempt > first.attempt))
    ) {
      // The broker has already counted this failure.
      this.#end(partition, 'an earlier record failed')
    } else if (partition.state === 'suspended' && nextOffset > (first?.offset ?? partition.nextOffset))
      this.#loseToOther(partition)
    partition.state = 'owned'
    partition.fence = fence
    for (const lease of partition.open) lease.fence = fence
    partition.source = source
    partition.nextOffset = Math.max(partition.nextOffset, nextOffset)
    this.#flush(partition, nextOffset)
  }

  #receive(frame: RecordsFrame, nowMs: number): void {
    for (const lease of Lease.allOf(frame, nowMs)) {
      const partition = this.#partitions.get(lease.partition)
      if (partition === undefined || !isHeld(partition) || partition.fence !== frame.fence) continue
      if (lease.offset < partition.nextOffset || lease.offset <= (partition.open.at(-1)?.offset ?? -1))
        continue
      partition.buffer.push(lease)
      this.#buffered.records++
      this.#buffered.bytes += lease.sizeBytes
      this.#turns.add(partition)
    }
  }

  /** Advances `nextOffset` past the finished records, and sends the new position, or the next record's failure or release. */
  #flush(partition: Partition, committedOffset: number): void {
    const { index, fence, open, buffer } = partition
    while (open[0] !== undefined && (open[0].outcome === DONE || open[0].offset < partition.nextOffset))
      partition.nextOffset = Math.max(partition.nextOffset, (open.shift() as Lease).offset + 1)
    while (buffer[0] !== undefined && buffer[0].offset < partition.nextOffset) this.#unbuffer(partition, 1)
    const [first] = open
    if (first !== undefined) first.previous = undefined
    if (!isHeld(partition)) return
    const outcome = first?.outcome
    if (first === undefined || outcome === undefined || outcome.type === 'done') {
      const { nextOffset } = partition
      if (nextOffset > committedOffset)
        this.#link.send({ type: 'ack', sid: SID, positions: [{ partition: index, fence, nextOffset }] })
      return
    }
    // The record stays in `open` until a `revoked` frame confirms its outcome, so that the outcome can be sent again.
    if (outcome.type === 'failed')
      this.#link.send({ type: 'ack', sid: SID, failed: [{ record: first.id, fence, ...outcome.failure }] })
    else this.#link.send({ type: 'ack', sid: SID, released: [first.id], fence, delayMs: outcome.delayMs })
    partition.state = 'ending'
    this.#unbuffer(partition, Infinity)
    for (const lease of open.splice(1))
      if (lease.outcome === undefined) lease.abort('an earlier record of its partition comes again')
  }

  /** Releases the partition, or waits for its handlers first. */
  #revoke(partition: Partition): void {
    if (!isHeld(partition)) return
    partition.state = 'revoking'
    if (partition.handlerCount > 0) return
    this.#link.send({
      type: 'release',
      sid: SID,
      partitions: [{ partition: partition.index, fence: partition.fence }],
    })
    // The partition is not `gone` until the broker sends `revoked`, because the last offset commit may not have arrived.
    partition.state = 'ending'
    this.#unbuffer(partition, Infinity)
  }

  #suspend(partition: Partition, nowMs: number): void {
    if (partition.state === 'gone' || partition.state === 'suspended') return
    partition.state = 'suspended'
    partition.suspendedAtMs = nowMs
    this.#unbuffer(partition, Infinity)
  }

  #loseToOther(partition: Partition): void {
    const { index, open, nextOffset, advancedAtMs, suspendedAtMs } = partition
    if (open.length === 0 && advancedAtMs > suspendedAtMs - this.#link.leaseMs)
      this.#warnings.late([{ id: `${index}@${nextOffset - 1}` }], MOVED)
    this.#end(partition, MOVED)
  }

  #end(partition: Partition, why: string): void {
    partition.state = 'gone'
    this.#unbuffer(partition, Infinity)
    this.#warnings.lose(partition.open.splice(0), why)
  }

  #unbuffer(partition: Partition, count: number): Lease[] {
    const { buffer } = partition
    const leases = count === 1 ? [buffer.shift() as Lease] : buffer.splice(0, count)
    this.#buffered.records -= leases.length
    for (const { sizeBytes } of leases) this.#buffered.bytes -= sizeBytes
    if (buffer.length > 0) return leases
    this.#turns.delete(partition)
    if (this.#paused.delete(partition)) this.#sendPaused()
    return leases
  }

  #sendPaused(): void {
    this.#link.send({ type: 'pause', sid: SID, partitions: [...this.#paused].map(({ index }) => index) })
  }

  #isFull(): boolean {
    return this.#buffered.records >= BUFFER_MAX.records || this.#buffered.bytes >= BUFFER_MAX.bytes
  }

  #some(isMatch: (partition: Partition) => boolean): boolean {
    for (const partition of this.#partitions.values()) if (isMatch(partition)) return true
    return false
  }
}

function isHeld({ state }: Partition): boolean {
  return state === 'owned' || state === 'revoking'
}
