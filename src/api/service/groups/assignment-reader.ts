import { SynodError } from '../../../base/errors.ts'
import type { Topic } from '../../../base/topic.ts'
import { otherTermAt } from '../../../base/terms.ts'
import type { Assignment } from '../../../services/groups/port/groups.ts'
import { creditBytesOf, recordsAllowed } from '../read/credit.ts'
import { firstRecords, recordsOf, type Chunk } from '../read/chunk.ts'
import { withLatestTerms } from '../read/history.ts'
import { READER_SCHEDULER } from '../read/scheduler.ts'
import { TopicSubscription } from '../read/subscription.ts'
import type { GroupTarget } from './lookup.ts'
import type { ConnectedWorker } from './worker.ts'

/** The most bytes read at once. It is small, because a member that is not ready for more records keeps one chunk in memory. */
const CHUNK_BYTES_MAX = 64 * 1024
/** When reads alternate between partitions, each may take at least this many records. Smaller reads would reload a batch too often. */
const TURN_RECORDS_MIN = 50

export interface AssignedPosition {
  readonly assignment: Assignment
  /** The next offset to send. */
  sentOffset: number
}

interface ReaderListener<Position> {
  /** Called when the records from `fromOffset` up to the new position were skipped, because they have been trimmed from the log. */
  onTrimmed(position: Position, fromOffset: number): void
  /** Called when the offsets from `fromOffset` up to the new position hold no records for this member. */
  onGap(position: Position, fromOffset: number): void
  /** The most records that may be sent now. When this rises from 0, call `ConnectedWorker.wake` so that sending resumes. */
  recordsMax(): number
}

/**
 * Reads and sends the records of a group member's partitions. A new assignment discards the records that were read ahead, so that no stale
 * record follows the event that announces it.
 */
export class AssignmentReader<Position extends AssignedPosition> {
  readonly #worker: ConnectedWorker
  readonly #listener: ReaderListener<Position>
  readonly #selection: GroupTarget['selection']
  #topic: Topic
  #positions: ReadonlyMap<number, Position> = new Map()
  #subscription: TopicSubscription | undefined
  #isRunning = false
  /** The most records that the member has asked for at once. */
  #turnRecords = TURN_RECORDS_MIN

  constructor(
    worker: ConnectedWorker,
    { group, selection }: GroupTarget,
    listener: ReaderListener<Position>,
  ) {
    this.#worker = worker
    this.#topic = group.topic
    this.#selection = selection
    this.#listener = listener
    worker.signal.addEventListener('abort', () => this.#subscription?.stop())
  }

  get highWatermarks(): ReadonlyMap<number, number> | undefined {
    return this.#subscription?.highWatermarks
  }

  /** Reads only these partitions from now on, and advances their positions. */
  read(positions: readonly Position[]): void {
    this.#positions = new Map(positions.map((position) => [position.assignment.partition, position]))
    this.#subscription?.stop()
    this.#worker.wake()
    if (!this.#isRunning) this.#run().catch(this.#worker.fail)
  }

  async #run(): Promise<void> {
    const worker = this.#worker
    this.#isRunning = true
    while (this.#positions.size > 0 && worker.isOpen) {
      const last = Math.max(...this.#positions.keys())
      if (last < this.#topic.partitions.length) await this.#follow(this.#positions)
      else this.#topic = await worker.retry(() => this.#findTopicWith(last), worker.signal)
    }
    this.#isRunning = false
  }

  /** Fetches topic metadata that includes the partition. The coordinator can assign a new partition before this broker knows it. */
  async #findTopicWith(partition: number): Promise<Topic> {
    const { name, id } = this.#topic
    const topic = await this.#worker.caller.ports.topics.find(name, { linearizable: true })
    if (topic?.id !== id) throw new SynodError('topic-deleted', `The topic '${name}' was deleted.`)
    if (partition < topic.partitions.length) return topic
    throw new SynodError('replica-behind', `This broker does not know partition ${partition} yet.`)
  }

  /** Reads and sends the records of the owned partitions, until the assignment changes or trimmed records have to be skipped. */
  async #follow(owned: ReadonlyMap<number, Position>): Promise<void> {
    const worker = this.#worker
    const positions = new Map([...owned].map(([partition, { sentOffset }]) => [partition, sentOffset]))
    const topic = withLatestTerms(worker.caller, this.#topic)
    const start = { topic, isWholeTopic: false, positions, selection: this.#selection }
    const subscription = new TopicSubscription(worker.caller, start, {
      bytesMax: CHUNK_BYTES_MAX,
      // Limit the records per read if there are several partitions, so that one partition's backlog cannot fill the member's buffer.
      turnRecords: () => (owned.size === 1 ? Infinity : this.#turnRecords),
      givesUp: true,
      isAssigned: true,
      onRevoked: worker.fail,
    })
    this.#subscription = subscription
    try {
      while (worker.isOpen) {
        const chunk = await subscription.next()
        if (chunk === undefined) return
        await this.#send(chunk, owned, subscription.topic)
        subscription.advance(chunk.partition, chunk.fromOffset, chunk.nextOffset)
      }
    } catch (error) {
      if (this.#positions !== owned || !worker.isOpen) return
      const { partition, fromOffset, lost } = subscription.skipTrimmed(error)
      const position = owned.get(partition)!
      position.sentOffset += lost
      this.#listener.onTrimmed(position, fromOffset)
    } finally {
      subscription.stop()
    }
  }

  async #send(chunk: Chunk, positions: ReadonlyMap<number, Position>, topic: Topic): Promise<void> {
    const worker = this.#worker
    const position = positions.get(chunk.partition)!
    const { partition, source, fence, nextOffset, attempt } = position.assignment
    await READER_SCHEDULER.enter(chunk.byteLength, worker.caller.account.turn)
    const isReady = () => this.#positions !== positions || this.#listener.recordsMax() > 0
    const upTo = (count: number) => firstRecords({ ...chunk, fromOffset: position.sentOffset }, count)
    while (position.sentOffset < chunk.nextOffset && this.#positions === positions) {
      // Skip any offsets without records first. That needs no flow-control credit from the client.
      this.#moveTo(position, upTo(0).nextOffset)
      if (position.sentOffset === chunk.nextOffset) return
      const allowance = await worker.allowance(isReady)
      if (allowance === undefined || !worker.isOpen || this.#positions !== positions) return
      this.#turnRecords = Math.max(this.#turnRecords, allowance.records)
      const next = recordsOf(upTo(Math.min(allowance.records, this.#listener.recordsMax())))
      const records = next
        .slice(0, recordsAllowed(allowance, next.map(creditBytesOf), true))
        .map((record) => ({
          partition,
          record,
          attempt: record.offset === nextOffset ? attempt : 1,
          term: otherTermAt(topic, partition, record.offset),
        }))
      for (const { record } of records) {
        this.#moveTo(position, record.offset)
        position.sentOffset++
      }
      worker.send(records, { source, fence })
    }
  }

  #moveTo(position: Position, offset: number): void {
    const fromOffset = position.sentOffset
    position.sentOffset = offset
    if (offset > fromOffset) this.#listener.onGap(position, fromOffset)
  }
}
