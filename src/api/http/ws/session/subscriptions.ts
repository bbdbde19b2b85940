import { SynodError } from '../../../../base/errors.ts'
import type { StageTime } from '../../../../base/observability/stages.ts'
import type { Timers } from '../../../../base/time/clock.ts'
import { invariant } from '../../../../base/invariant.ts'
import type { Topic } from '../../../../base/topic.ts'
import { encodeCursor } from '../../../service/read/cursor.ts'
import { TopicFollower, type Chunk } from '../../../service/read/follower.ts'
import { resolveCursor, resolvePlan, trimmedTo } from '../../../service/read/start.ts'
import { UNREADABLE_MS_MAX } from '../../../service/log-reads.ts'
import { CURSOR_PREFIX } from '../../../service/read/start-position.ts'
import { findTarget } from '../../follow/target.ts'
import type { Ports } from '../../../service/ports.ts'
import { type LookupContext, type RequestContext } from '../../server/context.ts'
import type { WebSocketConnection } from '../socket/connection.ts'
import { granted, type Credit, type CreditGrant } from '../../../service/read/credit.ts'
import { Flow } from '../socket/flow.ts'
import { frameSizedParts } from '../socket/frame-size.ts'
import type { ServerFrame, SubscriptionState } from './session-frames.ts'
import type { RecordsHead } from './session-codec.ts'

/** Small, since a subscription without credit holds one. */
const CHUNK_BYTES_MAX = 64 * 1024

export interface SessionSubscriptionOptions {
  readonly ports: Pick<Ports, 'log' | 'topics'>
  readonly timers: Timers
  readonly sid: string
  readonly connection: WebSocketConnection
  readonly credit: Credit
  readonly send: (frame: ServerFrame) => void
  readonly encode: (chunk: Chunk, head: RecordsHead) => readonly Buffer[]
  readonly fanOut: StageTime
  /** The subscription has failed and sends nothing more. */
  readonly onFailed: (error: unknown) => void
}

interface EpochState {
  readonly topic: Topic
  readonly isWholeTopic: boolean
  readonly epoch: number
  readonly flow: Flow
  readonly follower: TopicFollower
  /** The next offset to send, by partition. */
  readonly positions: Map<number, number>
}

/**
 * One subscription of a session. Each seek or reset starts a new epoch with its own flow, so no record of the old
 * position can follow it.
 */
export class SessionSubscription {
  readonly #options: SessionSubscriptionOptions
  #current: EpochState | undefined
  #credit: Credit
  #isStopped = false

  constructor(options: SessionSubscriptionOptions) {
    this.#options = options
    this.#credit = options.credit
  }

  /** Starts a new epoch in response to the `subscribe` or `seek` request `id`. */
  begin(start: SessionStart, id: string): void {
    if (this.#isStopped) return
    const current = this.#enter(start)
    const { sid, send } = this.#options
    send({
      type: 'subscribed',
      id,
      sid,
      epoch: current.epoch,
      positions: positionsOf(current.positions),
      cursor: cursorOf(current),
    })
    if (start.lostCount > 0) this.#sendReset(current, start.lostCount)
    void this.#run(current)
  }

  grant(grant: CreditGrant): void {
    // A client may grant credit before the start is resolved.
    if (this.#current === undefined) this.#credit = granted(this.#credit, grant)
    else this.#current.flow.grant(grant)
  }

  /** The topic and partitions for a seek. Undefined until the subscription has started. */
  get target():
    { readonly topicName: string; readonly partitions: readonly number[] | undefined } | undefined {
    const current = this.#current
    if (current === undefined) return undefined
    return {
      topicName: current.topic.name,
      partitions: current.isWholeTopic ? undefined : [...current.positions.keys()],
    }
  }

  /** Undefined until the subscription has started. */
  state(): Omit<SubscriptionState, 'sid'> | undefined {
    const current = this.#current
    if (current === undefined) return undefined
    let highWatermark = 0
    let lag = 0
    for (const [partition, nextOffset] of current.positions) {
      const known = Math.max(nextOffset, current.follower.highWatermarks.get(partition) ?? 0)
      highWatermark += known
      lag += known - nextOffset
    }
    return { highWatermark, lag, creditLeft: current.flow.credit ?? this.#credit }
  }

  stop(): void {
    this.#isStopped = true
    this.#current?.flow.stop()
  }

  #enter({ topic, isWholeTopic, starts }: SessionStart): EpochState {
    const before = this.#current
    before?.flow.stop()
    this.#credit = before?.flow.credit ?? this.#credit
    const { ports, timers, connection, fanOut } = this.#options
    const follower = new TopicFollower(ports.log, topic, starts, {
      account: connection.account,
      ends: undefined,
      bytesMax: CHUNK_BYTES_MAX,
      timers,
      retryForMs: UNREADABLE_MS_MAX,
      topics: isWholeTopic ? ports.topics : undefined,
    })
    const flow = new Flow({
      follower,
      connection,
      credit: this.#credit,
      encode: (chunk) => frameSizedParts(chunk).flatMap((part) => this.#encode(current, part)),
      fanOut,
    })
    const epoch = before === undefined ? 0 : before.epoch + 1
    const current: EpochState = { topic, isWholeTopic, epoch, flow, follower, positions: new Map(starts) }
    this.#current = current
    return current
  }

  #encode(current: EpochState, chunk: Chunk): readonly Buffer[] {
    const { positions, topic, epoch } = current
    addNewPartitions(current)
    const next = positions.get(chunk.partition) ?? 0
    invariant(chunk.fromOffset === next, 'Records of a partition are sent without gap or repetition.')
    positions.set(chunk.partition, chunk.nextOffset)
    const { sid, encode } = this.#options
    return encode(chunk, { topicName: topic.name, sid, epoch, cursor: cursorOf(current) })
  }

  async #run(current: EpochState): Promise<void> {
    try {
      await current.flow.run()
    } catch (error) {
      if (this.#isStopped || this.#current !== current) return
      const logStart = trimmedTo(error)
      if (logStart === undefined) this.#options.onFailed(error)
      else this.#resumeAfterTrim(current, logStart, error)
    }
  }

  /**
   * Reports how many records were trimmed before delivery, and continues at the new log start. The other partitions are
   * not resolved again, so one that is briefly without a leader cannot fail the subscription.
   */
  #resumeAfterTrim(current: EpochState, logStart: number, loss: unknown): void {
    addNewPartitions(current)
    const { positions, follower, isWholeTopic } = current
    const partition = follower.failedPartition
    const lost = partition === undefined ? 0 : logStart - (positions.get(partition) ?? 0)
    // Restarting without progress would loop forever.
    if (partition === undefined || lost <= 0) return this.#options.onFailed(loss)
    const starts = new Map(positions).set(partition, logStart)
    const next = this.#enter({ topic: follower.topic, isWholeTopic, starts, lostCount: lost })
    this.#sendReset(next, lost)
    void this.#run(next)
  }

  #sendReset(current: EpochState, lost: number): void {
    const { sid, send } = this.#options
    send({
      type: 'reset',
      sid,
      epoch: current.epoch,
      reason: 'offset-trimmed',
      lost,
      resumeFrom: positionsOf(current.positions),
      cursor: cursorOf(current),
    })
  }
}

/** Adds all new partitions at offset 0, because a cursor of a whole topic must have no gaps. */
function addNewPartitions({ isWholeTopic, follower, positions }: EpochState): void {
  const count = isWholeTopic ? follower.topic.partitions.length : 0
  for (let added = positions.size; added < count; added++) positions.set(added, 0)
}

function positionsOf(positions: ReadonlyMap<number, number>): { partition: number; nextOffset: number }[] {
  return [...positions].map(([partition, nextOffset]) => ({ partition, nextOffset }))
}

function cursorOf({ topic, isWholeTopic, positions }: EpochState): string {
  return encodeCursor({ topicId: topic.id, isWholeTopic, positions, firstPartition: 0 })
}

/** Where a subscription begins. */
export interface SessionStart {
  readonly topic: Topic
  readonly isWholeTopic: boolean
  readonly starts: ReadonlyMap<number, number>
  /** Records after the cursor that have been trimmed. */
  readonly lostCount: number
}

export interface StartRequest {
  readonly topicName: string
  readonly partitions: readonly number[] | undefined
  readonly from: string | undefined
  readonly cursor: string | undefined
}

/**
 * Finds the topic and the first offset of each partition. A trimmed explicit offset is an error. A trimmed cursor is
 * not: the reader learns how many records it lost, and continues. Errors: those of `findTarget` and `resolvePlan`.
 */
export async function findStart(
  context: LookupContext & Pick<RequestContext, 'meter'>,
  timers: Timers,
  request: StartRequest,
): Promise<SessionStart> {
  const { cursor, from } = request
  if (cursor !== undefined && from !== undefined)
    throw new SynodError('invalid-field', 'The frame has both `from` and `cursor`.', {
      hint: 'Give one of the two.',
    })
  const target = await findTarget(context, {
    topicName: request.topicName,
    partition: undefined,
    partitions: request.partitions,
    from: cursor === undefined ? from : `${CURSOR_PREFIX}${cursor}`,
    fallback: 'latest',
  })
  const { topic, isWholeTopic } = target
  const canLose = cursor !== undefined || from?.startsWith(CURSOR_PREFIX) === true
  const found = canLose
    ? await resolveCursor(context, target, timers)
    : { starts: await resolvePlan(context, target, timers), lostCount: 0 }
  return { topic, isWholeTopic, ...found }
}
