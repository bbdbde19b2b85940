import type { Assignment, RecordsFrame, ServerFrame } from '../frames.ts'
import { SID } from '../socket.ts'
import { Lease, receivedOf, type Outcome, type Received } from './lease.ts'
import type { Mode, Send } from './mode.ts'

/** Partitions take turns at the broker, so small grants spread the buffer over them. */
const GRANT_RECORDS = 50
const BUFFER_MAX = { records: 2_000, bytes: 8 * 1_024 * 1_024 }

interface Partition {
  readonly index: number
  /** `suspended`: the connection broke, and the next one may get the partition back. */
  state: 'owned' | 'revoking' | 'suspended' | 'gone'
  suspendedUntilMs: number
  fence: number
  source: string
  /** All records below this offset are done. It outlives the assignment, but not the source. */
  nextOffset: number
  /** A record stays here until it is done. */
  readonly buffer: Received[]
  /** Outlives the assignment too, so that two handlers never work on one partition. */
  running: Lease | undefined
}

/** Ordered mode. The broker renews the member's lease while the connection is alive. */
export class OrderedMode implements Mode {
  readonly #send: Send
  readonly #partitions = new Map<number, Partition>()
  /** The partitions with buffered records, in the order of their turns. */
  readonly #turns = new Set<Partition>()
  readonly #buffered = { records: 0, bytes: 0 }

  constructor(send: Send) {
    this.#send = send
  }

  get isFlushed(): boolean {
    return [...this.#partitions.values()].every(({ state }) => state !== 'suspended')
  }

  onFrame(frame: ServerFrame): void {
    if (frame.type === 'records') this.#receive(frame)
    else if (frame.type === 'assigned') for (const assignment of frame.partitions) this.#assign(assignment)
    else if (frame.type === 'revoking' || frame.type === 'revoked') {
      for (const claim of frame.partitions) {
        const partition = this.#held(claim.partition, claim.fence)
        if (partition === undefined) continue
        if (frame.type === 'revoked') this.#end(partition, `its partition was revoked (${frame.reason})`)
        else if (partition.running === undefined) this.#release(partition)
        else partition.state = 'revoking'
      }
    }
  }

  onDisconnected(safeUntilMs: number): void {
    for (const partition of this.#partitions.values()) {
      if (!isHeld(partition)) continue
      partition.state = 'suspended'
      partition.suspendedUntilMs = safeUntilMs
      this.#discard(partition, Infinity)
    }
  }

  tick(nowMs: number): void {
    for (const partition of this.#partitions.values())
      if (partition.state === 'suspended' && nowMs >= partition.suspendedUntilMs)
        this.#end(partition, 'no broker confirmed its partition for half a lease')
  }

  creditFor(): number {
    return this.#buffered.records < BUFFER_MAX.records && this.#buffered.bytes < BUFFER_MAX.bytes ? GRANT_RECORDS : 0
  }

  take(): Lease | undefined {
    for (const partition of this.#turns) {
      const [received] = partition.buffer
      if (received === undefined || partition.running !== undefined) continue
      this.#turns.delete(partition)
      this.#turns.add(partition)
      const lease: Lease = new Lease(received, (outcome) => this.#settle(partition, lease, outcome))
      partition.running = lease
      return lease
    }
    return undefined
  }

  finish(lease: Lease): void {
    const partition = this.#partitions.get(lease.record.partition)
    if (partition?.running !== lease) return
    partition.running = undefined
    if (partition.state === 'revoking') this.#release(partition)
  }

  /** A released partition would only be assigned to this member again. They all move when it leaves. */
  releaseIdle(): void {}

  #assign({ partition: index, fence, source, nextOffset }: Assignment): void {
    const partition = this.#partitions.get(index)
    if (partition === undefined) {
      const fresh = { index, fence, source, nextOffset, suspendedUntilMs: 0, buffer: [], running: undefined }
      return void this.#partitions.set(index, { ...fresh, state: 'owned' })
    }
    if (partition.fence === fence && partition.source === source) {
      // This cancels `revoking`, unless a release or a failure has already ended the fence.
      if (partition.state === 'revoking') partition.state = 'owned'
      return
    }
    if (partition.source !== source) {
      this.#end(partition, 'a seek moved the group')
      partition.nextOffset = nextOffset
    }
    partition.state = 'owned'
    partition.fence = fence
    partition.source = source
    if (partition.nextOffset > nextOffset) this.#commit(partition)
    else partition.nextOffset = nextOffset
  }

  #receive(frame: RecordsFrame): void {
    for (const received of receivedOf(frame)) {
      const partition = this.#held(received.fields.partition, frame.fence)
      if (partition === undefined || received.fields.offset < partition.nextOffset) continue
      partition.buffer.push(received)
      this.#buffered.records++
      this.#buffered.bytes += received.sizeBytes
      this.#turns.add(partition)
    }
  }

  /** A released record is still in the buffer. So is, after the reconnect, one that failed without a connection. */
  #settle(partition: Partition, { id, record, outputs }: Lease, outcome: Outcome): void {
    if (record.source !== partition.source || record.offset < partition.nextOffset) return
    if (outcome === 'done') {
      partition.nextOffset = record.offset + 1
      this.#discard(partition, partition.nextOffset)
      if (isHeld(partition)) this.#commit(partition)
    } else if (outcome === 'released') {
      // The broker rejects a different output under the same fence, so the next attempt needs a new one.
      if (outputs.size > 0 && isHeld(partition)) this.#release(partition)
    } else if (isHeld(partition)) {
      this.#send({ type: 'ack', sid: SID, failed: [{ record: id, fence: partition.fence, ...outcome }] })
      this.#end(partition, 'it failed')
    }
  }

  #commit({ index, fence, nextOffset }: Partition): void {
    this.#send({ type: 'ack', sid: SID, positions: [{ partition: index, fence, nextOffset }] })
  }

  #release(partition: Partition): void {
    this.#send({ type: 'release', sid: SID, partitions: [{ partition: partition.index, fence: partition.fence }] })
    this.#end(partition, 'its partition was released')
  }

  #end(partition: Partition, why: string): void {
    partition.state = 'gone'
    this.#discard(partition, Infinity)
    partition.running?.lose(why)
  }

  #discard(partition: Partition, belowOffset: number): void {
    const { buffer } = partition
    while (buffer[0] !== undefined && buffer[0].fields.offset < belowOffset) {
      this.#buffered.records--
      this.#buffered.bytes -= buffer[0].sizeBytes
      buffer.shift()
    }
    if (buffer.length === 0) this.#turns.delete(partition)
  }

  #held(index: number, fence: number | undefined): Partition | undefined {
    const partition = this.#partitions.get(index)
    return partition !== undefined && isHeld(partition) && partition.fence === fence ? partition : undefined
  }
}

function isHeld({ state }: Partition): boolean {
  return state === 'owned' || state === 'revoking'
}
