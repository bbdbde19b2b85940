import { invalidField, hasCode, SynodError } from '../../../../base/errors.ts'
import type { Claim } from '../../../../base/pools/pool.ts'
import type { GroupMode } from '../../../../services/groups/port/settings.ts'
import type { Need } from '../../../service/caller.ts'
import { recordIdText, RELEASE_DELAY_MS } from '../../../service/groups/deliveries.ts'
import { consumeNeed, findGroupTarget, fullGroupId } from '../../../service/groups/lookup.ts'
import { GroupSubscription } from '../../../service/groups/subscription.ts'
import type { MemberEvent, WorkerAck, WorkerEnding } from '../../../service/groups/worker.ts'
import { granted, type Credit } from '../../../service/read/credit.ts'
import type { Chunk } from '../../../service/read/chunk.ts'
import { someKeysNeed } from '../../../service/read/key-readers.ts'
import { fromCursor } from '../../../service/read/start-position.ts'
import { findTarget, resumeStart } from '../../../service/read/start.ts'
import { positionList, progressOf, TopicSubscription } from '../../../service/read/subscription.ts'
import { draining } from '../../../service/service.ts'
import { checkHold, parseFailure, parseRecordId } from '../../api/group-schemas.ts'
import { pumpFeed, type FeedSink } from '../../feeds/feed.ts'
import { FEEDS } from '../../feeds/feeds.ts'
import { fieldError } from '../../records/batch-body.ts'
import { Flow } from '../socket/flow.ts'
import { frameSizedParts } from '../socket/frame-size.ts'
import { GroupSocket, type Pings } from '../socket/group-socket.ts'
import type { ClientFrameOf, ServerFrame, SubscriptionState } from './session-frames.ts'
import type { SessionLink } from './session-link.ts'

/** The most bytes that a subscription reads at once. It is small, because they stay in memory while the client has no credit. */
const CHUNK_BYTES_MAX = 64 * 1024
const RECORDS_PER_PING = 100
/** The memory of a pending ack, besides its frame. */
const ACK_OVERHEAD_BYTES = 1_024

export type GroupFrame = ClientFrameOf<'ack' | 'release' | 'drain' | 'pause'>
type SubscribeFrame = ClientFrameOf<'subscribe'>
type Seek = (frame: ClientFrameOf<'seek'>) => Promise<void>
/** Called when the subscription has failed after its start, and sends nothing more. */
type Fail = (error: unknown) => void

/** A session's interface to a subscription to a topic, a group or a feed. */
export interface SessionSubscription {
  /** Starts the subscription. Resolves once the reply to its `subscribe` or `watch` frame is sent. */
  start(): Promise<void>
  /** The state to report in a `heartbeat` frame. Undefined if there is nothing to report. */
  state(): Omit<SubscriptionState, 'sid'> | undefined
  grant(grant: Credit): void
  /** Returns the function that performs a seek, or an error if seeking is unsupported. Undefined until the subscription has started. */
  seeker(): Seek | SynodError | undefined
  toGroup?(frame: GroupFrame, frameBytes: number): Promise<void>
  /** Notifies the subscription that the broker is shutting down. */
  announceClose?(): void
  /** Sends no more records. */
  stop(): void
  /** Leaves or detaches from the consumer group. Called after `stop`, and never rejects. */
  end?(how: WorkerEnding): Promise<void>
}

export function subscribeNeed(topic: string, group: string | undefined): Need {
  return group === undefined ? someKeysNeed(topic) : consumeNeed({ topic, group })
}

/** A session's subscription to a topic. Its frames carry an `epoch`, which rises whenever a seek or a trim makes the position jump. */
export class TopicInSession implements SessionSubscription {
  readonly #link: SessionLink
  readonly #frame: SubscribeFrame
  readonly #fail: Fail
  #current: { readonly subscription: TopicSubscription; readonly flow: Flow } | undefined
  /** The flow-control credit that the client has granted while the start position is still being looked up. */
  #earlyCredit: Credit
  #epoch = -1
  #isStopped = false

  constructor(link: SessionLink, frame: SubscribeFrame, fail: Fail) {
    this.#link = link
    this.#frame = frame
    this.#fail = fail
    this.#earlyCredit = frame.credit
  }

  start(): Promise<void> {
    return this.#moveTo(this.#frame)
  }

  state(): Omit<SubscriptionState, 'sid'> | undefined {
    if (this.#current === undefined) return undefined
    const { positions, highWatermarks } = this.#current.subscription
    return { ...progressOf(positions, highWatermarks), creditLeft: this.#credit }
  }

  grant(grant: Credit): void {
    if (this.#current === undefined) this.#earlyCredit = granted(this.#earlyCredit, grant)
    else this.#current.flow.grant(grant)
  }

  seeker(): Seek | undefined {
    return this.#current === undefined ? undefined : (frame) => this.#moveTo(frame)
  }

  stop(): void {
    this.#isStopped = true
    this.#current?.flow.stop()
  }

  get #credit(): Credit {
    return this.#current?.flow.credit ?? this.#earlyCredit
  }

  /** Starts reading at the frame's position, and sends `subscribed`. Throws if the topic cannot be read or the position is invalid. */
  async #moveTo({ id, from, cursor }: ClientFrameOf<'subscribe' | 'seek'>): Promise<void> {
    const { caller } = this.#link
    const { sid, topic: topicName, partitions, selection } = this.#frame
    if (cursor !== undefined && from !== undefined)
      throw invalidField('The frame has both `from` and `cursor`.', 'Give one of the two.')
    const wanted = cursor === undefined ? from : fromCursor(cursor)
    const target = await findTarget(caller, {
      topicName,
      partitions,
      from: wanted,
      until: this.#current?.subscription.until ?? this.#frame.until,
      fallback: 'latest',
      selection,
    })
    const start = await resumeStart(caller, target)
    if (this.#isStopped) return
    const options = { bytesMax: CHUNK_BYTES_MAX, givesUp: true, onRevoked: this.#fail }
    const subscription = new TopicSubscription(caller, start, options)
    this.#current?.flow.stop()
    const flow = this.#flowOf(subscription)
    this.#current = { subscription, flow }
    const positions = positionList(subscription.positions)
    this.#link.send({
      type: 'subscribed',
      id,
      sid,
      epoch: ++this.#epoch,
      positions,
      cursor: subscription.cursor,
      until: subscription.until,
      olderMayExist: start.olderMayExist,
    })
    if (start.reset?.reason === 'offset-trimmed') this.#sendReset(subscription, start.reset.lost)
    flow.run().catch((error: unknown) => {
      if (!this.#isStopped && this.#current?.flow === flow) this.#fail(error)
    })
  }

  #flowOf(subscription: TopicSubscription): Flow {
    const { caller, connection, codec } = this.#link
    const { sid, topic: topicName } = this.#frame
    const encode = (part: Chunk): readonly Buffer[] => {
      subscription.advance(part.partition, part.fromOffset, part.nextOffset)
      return codec.records(part, { topicName, sid, epoch: this.#epoch, cursor: subscription.cursor })
    }
    return new Flow({
      subscription,
      connection,
      credit: this.#credit,
      encode: (chunk) => frameSizedParts(chunk).flatMap(encode),
      recover: (error) => {
        const { lost } = subscription.skipTrimmed(error)
        this.#epoch++
        this.#sendReset(subscription, lost)
      },
      onEnd: (end) =>
        this.#link.send({ type: 'complete', sid, epoch: this.#epoch, end, cursor: subscription.cursor }),
      fanOut: caller.options.stages.fanOut,
    })
  }

  #sendReset({ positions, cursor }: TopicSubscription, lost: number): void {
    const { sid } = this.#frame
    const resumeFrom = positionList(positions)
    this.#link.send({
      type: 'reset',
      sid,
      epoch: this.#epoch,
      reason: 'offset-trimmed',
      lost,
      resumeFrom,
      cursor,
    })
  }
}

export class GroupInSession extends GroupSubscription implements SessionSubscription {
  readonly #link: SessionLink
  readonly #frame: SubscribeFrame
  readonly #fail: Fail

  constructor(link: SessionLink, frame: SubscribeFrame, fail: Fail, pings: Pings) {
    const { sid, topic: topicName, credit, group } = frame
    const socket = new GroupSocket(link.connection, pings, {
      recordsPerPing: RECORDS_PER_PING,
      encode: (records, lease) => link.codec.groupRecords(records, { topicName, sid, lease }),
      report: (event) => link.send(memberFrame(sid, event)),
      fail,
    })
    super(link.caller, socket, { credit, isAutoAck: group?.ack === 'auto' })
    this.#link = link
    this.#frame = frame
    this.#fail = fail
  }

  /** Joins the consumer group, and sends `subscribed`. Errors: 'draining', 'invalid-field', or a failure to find or join the group. */
  async start(): Promise<void> {
    const { caller } = this.#link
    const { id, sid, topic, from, selection, group } = this.#frame
    if (caller.service.closing.aborted) throw draining()
    const excluded = (['cursor', 'partitions', 'until'] as const).find(
      (field) => this.#frame[field] !== undefined,
    )
    if (excluded !== undefined) {
      const hint = 'Leave it out. A group assigns the partitions and stores the positions itself.'
      throw fieldError(
        'invalid-field',
        `/${excluded}`,
        `The frame has both \`group\` and \`${excluded}\`.`,
        hint,
      )
    }
    const target = await findGroupTarget(caller, { ...group, topic, group: group!.name, from, selection })
    const { mode, group: ref, terms } = target
    const about = {
      leaseMs: terms.leaseMs,
      timeoutMs: terms.timeoutMs ?? undefined,
      groupId: fullGroupId(ref, ref.id),
      topicId: ref.topic.id,
    }
    await this.join(target, (member) =>
      this.#link.send({ type: 'subscribed', id, sid, epoch: 0, positions: [], mode, member, ...about }),
    )
  }

  seeker(): SynodError {
    return invalidField(
      `The subscription '${this.#frame.sid}' belongs to a group.`,
      'Move the whole group with POST /v1/topics/{topic}/groups/{group}/seek.',
    )
  }

  /** Handles `ack`, `release`, `drain` and `pause`. Errors: 'not-found', 'overloaded', 'invalid-field', or a failure to store the ack. */
  async toGroup(frame: GroupFrame, frameBytes: number): Promise<void> {
    const { sid } = frame
    if (this.mode === undefined)
      throw new SynodError('not-found', `The subscription '${sid}' is not active.`, {
        hint: 'Send this frame after `subscribed` and before `unsubscribe`.',
      })
    if (frame.type === 'drain') return this.drain()
    if (frame.type === 'pause') return this.pause(frame.partitions)
    const ack = readAck(frame, this.mode)
    let claim: Claim | undefined
    try {
      claim = this.#link.caller.account.take('bodies', frameBytes + ACK_OVERHEAD_BYTES)
      const { lost, leaseMs, paused } = await this.ack(ack)
      if (frame.type === 'ack' && frame.id !== undefined)
        this.#link.send({
          type: 'acked',
          id: frame.id,
          sid,
          lost: [...new Set(lost.map(recordIdText))],
          leaseMs,
          paused,
        })
    } catch (error) {
      // End the subscription if overload made the broker drop this ack. The ack may have marked a record as failed, and the client's next
      // ack would then commit past that record as if it had succeeded.
      if (hasCode(error, 'overloaded')) this.#fail(error)
      throw error
    } finally {
      claim?.release()
    }
  }

  /** Stops delivering the consumer group's records, because this broker is shutting down. */
  announceClose(): void {
    this.stop()
  }
}

function memberFrame(sid: string, event: MemberEvent): ServerFrame {
  if (event.type !== 'reset') return Object.assign({ type: event.type, sid }, event)
  const { type, ...loss } = event
  return { type, sid, epoch: 0, reason: 'offset-trimmed', ...loss }
}

const OTHER_MODES_FIELDS = {
  ordered: ['delivery', 'done', 'holdGroup'],
  queue: ['positions', 'partitions', 'fence'],
} as const

const HINTS = {
  ordered:
    'Commit a position, such as "positions":[{"partition":0,"nextOffset":18}]. The broker renews the lease.',
  queue: 'Name records in `done`, `failed` or `released` of an `ack`, such as "done":["0@17"].',
} as const

/** Converts a frame to an ack. Throws 'invalid-field' if it uses a queue-mode field in an ordered group, or vice versa. */
function readAck(frame: ClientFrameOf<'ack' | 'release'>, mode: GroupMode): WorkerAck {
  const fields: Readonly<Record<string, unknown>> = frame
  const wrong = OTHER_MODES_FIELDS[mode].find((field) => isUsed(fields[field]))
  if (wrong !== undefined)
    throw fieldError(
      'invalid-field',
      `/${wrong}`,
      `A group in ${mode} mode does not accept '${wrong}'.`,
      HINTS[mode],
    )
  if (frame.type === 'release') return { release: frame.partitions }
  const { positions, delivery, extend, fence, holdGroup, delayMs = RELEASE_DELAY_MS } = frame
  const released = frame.released?.map(parseRecordId)
  const failed = frame.failed?.map(parseFailure)
  checkHold(holdGroup, isUsed(released))
  if (mode === 'queue')
    return { delivery, extend, done: frame.done?.map(parseRecordId), failed, released, delayMs, holdGroup }
  if (released === undefined) return { positions, extend, failed }
  const postponed = released.map((record) => ({ ...record, fence, delayMs, isReleased: true }))
  return { positions, extend, failed: [...(failed ?? []), ...postponed] }
}

/** Whether the client has set a field. An empty list and `false` do not count, because generated clients send them for unset fields. */
function isUsed(value: unknown): boolean {
  return Array.isArray(value) ? value.length > 0 : value !== undefined && value !== false
}

/** A session's subscription to an event feed. It needs no flow-control credit, because the socket's backpressure paces it. */
export class FeedInSession implements SessionSubscription {
  readonly #link: SessionLink
  readonly #frame: ClientFrameOf<'watch'>
  readonly #fail: Fail
  readonly #stop = new AbortController()

  constructor(link: SessionLink, frame: ClientFrameOf<'watch'>, fail: Fail) {
    this.#link = link
    this.#frame = frame
    this.#fail = fail
  }

  start(): Promise<void> {
    const { caller, connection, codec } = this.#link
    const { signal } = this.#stop
    const frame = this.#frame
    let id: string | undefined = frame.id
    return new Promise((resolve, reject) => {
      const sink: FeedSink = {
        ready: () => (connection.isOpen ? connection.readyForData() : undefined),
        write: (events, cursor) => {
          if (!connection.isOpen) return this.stop()
          const copies = events.map((event) => ({ ...event }))
          connection.writeRecords([
            codec.frame({ type: 'events', id, sid: frame.sid, events: copies, cursor }),
          ])
          id = undefined
          resolve()
        },
      }
      pumpFeed(FEEDS[frame.feed].open(caller, frame, signal), sink, signal).then(resolve, (error: unknown) =>
        id === undefined ? this.#fail(error) : reject(error),
      )
    })
  }

  state(): undefined {
    return undefined
  }

  grant(): void {}

  seeker(): SynodError {
    return invalidField(
      `The subscription '${this.#frame.sid}' is a feed.`,
      'Send `unsubscribe`, and then `watch` with `after`.',
    )
  }

  stop(): void {
    this.#stop.abort()
  }
}
