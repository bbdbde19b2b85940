import type { Assignment, RecordsFrame, ServerFrame } from '../frames.ts'
import { SID } from '../socket.ts'
import { DONE, Lease } from './lease.ts'
import type { Link } from './link.ts'
import type { Intake, Mode } from './mode.ts'
import type { Warnings } from './warnings.ts'

/** Partitions take turns at the broker, so small grants spread the buffer over them. */
const GRANT_RECORDS = 50
const BUFFER_MAX = { records: 2_000, bytes: 8 * 1_024 * 1_024 }
/** A suspended partition that a working broker has not assigned again within this time has another owner. */
const RETURN_MS = 5_000
const MOVED = 'its partition went to another worker'

interface Partition {
  readonly index: number
  /**
   * `ending`: a failure or a release of a record or the partition is on its way, and will end the fence.
   * `suspended`: the connection or the member's lease has ended, but the partition may come back.
   */
  state: 'owned' | 'revoking' | 'ending' | 'suspended' | 'gone'
  suspendedAtMs: number
  fence: number
  source: string
  /** All records below this offset are done. It outlives the assignment, but not the source. */
  nextOffset: number
  advancedAtMs: number
  /** The records that the application has got, from `nextOffset` on. They outlive a suspension. */
  readonly open: Lease[]
  /** The records after those. */
  readonly buffer: Lease[]
  /** Outlives the assignment too, so that two handlers never work on one partition. */
  handlerCount: number
}

/** Ordered mode. The broker renews the member's lease while the connection is alive. */
export class OrderedMode implements Mode {
  /** Commits get no replies. The broker reports an outage with `revoked`. */
  readonly waitingSinceMs = undefined
  readonly #link: Link
  readonly #warnings: Warnings
  readonly #intake: Intake
  readonly #partitions = new Map<number, Partition>()
  /** The partitions with buffered records, in the order of their turns. */
  readonly #turns = new Set<Partition>()
  readonly #paused = new Set<Partition>()
  readonly #buffered = { records: 0, bytes: 0 }
  /** Infinity until `onCurrent` reports the end of an outage, because an overdue tick can run just before that call. */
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
      // All buffered records wait for busy handlers. They must not keep the records of other partitions out.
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
      // The failure of a batch counts for its first record. Alone, that record cannot be parked for the fault of another.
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
    // A record that was lost is no longer open, but its work is still worth an ack.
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

  /** After `drain`, the broker revokes all partitions. */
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
      // This cancels `revoking`, unless a release or a failure has already ended the fence.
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

  /** Moves the position over the records that are done, and tells the broker what it does not know yet. */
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
    // The record stays open until `revoked` confirms its outcome, which is otherwise sent again.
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
    // Until `revoked`, the last commit may not have arrived.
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
