import { SynodError } from '../../../base/errors.ts'
import type { Assignment } from '../../../services/groups/port/groups.ts'
import type { Topic } from '../../../base/topic.ts'
import { READER_SCHEDULER } from '../read/scheduler.ts'
import { recordsOf, TopicFollower, type Chunk } from '../read/follower.ts'
import { trimmedTo } from '../read/start.ts'
import { UNREADABLE_MS_MAX } from '../log-reads.ts'
import { creditBytesOf, recordsAllowed } from '../read/credit.ts'
import type { ConsumerContext } from '../../http/ws/groups/consumer.ts'
import type { Outbox } from './worker.ts'
import { retryCall } from '../../http/ws/groups/retry-call.ts'
import { logOf } from '../../http/server/context.ts'

/** Small, since a member without credit holds one. */
const CHUNK_BYTES_MAX = 64 * 1024
/** Shorter turns would read the same batch too often. */
const TURN_RECORDS_MIN = 50

export interface ReadPosition {
  readonly assignment: Assignment
  /** The next offset to send. */
  sentOffset: number
}

interface ReaderListener<Position> {
  /** The reader has skipped the records between `fromOffset` and the position. */
  onTrimmed(position: Position, fromOffset: number): void
  /** The most records that may be sent now. The outbox must be woken when it rises from 0. */
  recordsMax(): number
}

/**
 * Sends the records of a member's partitions. Each change of the partitions discards what was read ahead, so no record
 * can follow the frame that announces the change.
 */
export class AssignmentReader<Position extends ReadPosition> {
  readonly #context: ConsumerContext
  readonly #outbox: Outbox
  readonly #listener: ReaderListener<Position>
  #topic: Topic
  #positions: ReadonlyMap<number, Position> = new Map()
  #follower: TopicFollower | undefined
  #isRunning = false
  /** The most records that the member has asked for at once. */
  #turnRecords = TURN_RECORDS_MIN

  constructor(context: ConsumerContext, outbox: Outbox, listener: ReaderListener<Position>) {
    this.#context = context
    this.#outbox = outbox
    this.#listener = listener
    this.#topic = context.group.topic
    outbox.signal.addEventListener('abort', () => this.#follower?.stop())
  }

  highWatermarkOf({ assignment, sentOffset }: Position): number {
    return Math.max(sentOffset, this.#follower?.highWatermarks.get(assignment.partition) ?? 0)
  }

  /** Reads only these partitions from now on, and advances their positions. */
  read(positions: readonly Position[]): void {
    this.#positions = new Map(positions.map((position) => [position.assignment.partition, position]))
    this.#follower?.stop()
    this.#outbox.wake()
    if (!this.#isRunning) this.#run().catch(this.#context.fail)
  }

  async #run(): Promise<void> {
    this.#isRunning = true
    while (this.#positions.size > 0 && this.#outbox.isOpen) {
      const last = Math.max(...this.#positions.keys())
      if (last < this.#topic.partitions.length) await this.#follow(this.#positions)
      else this.#topic = await retryCall(this.#context, () => this.#findTopicWith(last), this.#outbox.signal)
    }
    this.#isRunning = false
  }

  /** The coordinator can assign an added partition before this broker has heard of it. */
  async #findTopicWith(partition: number): Promise<Topic> {
    const { name, id } = this.#topic
    const topic = await this.#context.gateway.ports.topics.find(name, { linearizable: true })
    if (topic?.id !== id) throw new SynodError('topic-deleted', `The topic '${name}' was deleted.`)
    if (partition < topic.partitions.length) return topic
    throw new SynodError('replica-behind', `This broker does not know partition ${partition} yet.`)
  }

  async #follow(positions: ReadonlyMap<number, Position>): Promise<void> {
    const { gateway, timers, group } = this.#context
    const starts = new Map([...positions].map(([partition, { sentOffset }]) => [partition, sentOffset]))
    const follower = new TopicFollower(logOf({ ports: gateway.ports, meter: group }), this.#topic, starts, {
      account: this.#context.account,
      ends: undefined,
      bytesMax: CHUNK_BYTES_MAX,
      // A member works on its partitions in parallel, so the backlog of one must not fill its buffer.
      turnRecords: () => (positions.size === 1 ? Infinity : this.#turnRecords),
      timers,
      retryForMs: UNREADABLE_MS_MAX,
      topics: undefined,
    })
    this.#follower = follower
    try {
      while (this.#outbox.isOpen) {
        const chunk = await follower.next()
        if (chunk === undefined) return
        await this.#send(chunk, positions)
      }
    } catch (error) {
      if (this.#positions === positions) this.#skipTrimmed(follower.failedPartition, error)
    } finally {
      follower.stop()
    }
  }

  async #send(chunk: Chunk, positions: ReadonlyMap<number, Position>): Promise<void> {
    const position = positions.get(chunk.partition)!
    const { partition, source, fence, nextOffset, attempt } = position.assignment
    await READER_SCHEDULER.enter(chunk.byteLength, this.#context.account.turn)
    const isReady = () => this.#positions !== positions || this.#listener.recordsMax() > 0
    while (position.sentOffset < chunk.nextOffset) {
      const allowance = await this.#outbox.allowance(isReady)
      if (allowance === undefined || !this.#outbox.isOpen || this.#positions !== positions) return
      this.#turnRecords = Math.max(this.#turnRecords, allowance.records)
      const fromOffset = position.sentOffset
      const endOffset = Math.min(
        chunk.nextOffset,
        fromOffset + Math.min(allowance.records, this.#listener.recordsMax()),
      )
      const next = recordsOf({ ...chunk, fromOffset, nextOffset: endOffset })
      const records = next
        .slice(0, recordsAllowed(allowance, next.map(creditBytesOf), true))
        .map((record) => ({ partition, record, attempt: record.offset === nextOffset ? attempt : 1 }))
      position.sentOffset += records.length
      this.#outbox.send(records, { source, fence })
    }
  }

  /** Rethrows any other error. */
  #skipTrimmed(partition: number | undefined, error: unknown): void {
    const position = partition === undefined ? undefined : this.#positions.get(partition)
    const logStart = trimmedTo(error)
    if (position === undefined || logStart === undefined || logStart <= position.sentOffset) throw error
    const fromOffset = position.sentOffset
    position.sentOffset = logStart
    this.#listener.onTrimmed(position, fromOffset)
  }
}
