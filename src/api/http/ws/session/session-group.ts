import { SynodError } from '../../../../base/errors.ts'
import type { Claim } from '../../../../base/pools/pool.ts'
import type { Timers } from '../../../../base/time/clock.ts'
import { fullGroupId } from '../../../service/groups/lookup.ts'
import { fieldError } from '../../records/batch-body.ts'
import { recordIdText } from '../../records/group-fields.ts'
import { topicIdentity, type RequestContext } from '../../server/context.ts'
import type { WebSocketConnection } from '../socket/connection.ts'
import { findGroupTarget, GroupSubscription, type GroupRequest } from '../../../service/groups/subscription.ts'
import type { Pings } from '../socket/group-socket.ts'
import { readAck } from './read-ack.ts'
import type { SessionCodec } from './session-codec.ts'
import type { ClientFrameOf, ServerFrame } from './session-frames.ts'
import type { SessionParts } from './session-produces.ts'

const RECORDS_PER_PING = 100
/** The memory of a pending ack, besides its frame. */
const ACK_OVERHEAD_BYTES = 1_024

export type GroupFrame = ClientFrameOf<'ack' | 'release' | 'drain' | 'pause'>

export interface SessionGroupOptions {
  readonly parts: SessionParts
  readonly codec: SessionCodec
  readonly timers: Timers
  readonly connection: WebSocketConnection
  readonly pings: Pings
  readonly send: (frame: ServerFrame) => void
  readonly onFailed: (error: unknown) => void
}

/** A group subscription that speaks in session frames. */
export class SessionGroup extends GroupSubscription {
  readonly #options: SessionGroupOptions

  constructor(
    { sid, topic: topicName, credit, group }: ClientFrameOf<'subscribe'>,
    options: SessionGroupOptions,
  ) {
    const { parts, codec, timers, connection, pings, send, onFailed } = options
    super({
      gateway: parts.gateway,
      timers,
      connection,
      pings,
      credit,
      isAutoAck: group?.ack === 'auto',
      output: {
        recordsPerPing: RECORDS_PER_PING,
        encode: (records, lease) => codec.groupRecords(records, { topicName, sid, lease }),
        report: (event) => send(Object.assign({ type: event.type, sid }, event)),
      },
      onFailed,
    })
    this.#options = options
  }

  /** Errors: 'invalid-field', and those of `findGroupTarget` and `start`. */
  async subscribe(
    frame: ClientFrameOf<'subscribe'>,
    group: GroupRequest,
    context: RequestContext,
  ): Promise<void> {
    const { send } = this.#options
    const { id, sid, topic: topicName, from } = frame
    const excluded = (['cursor', 'partitions'] as const).find((field) => frame[field] !== undefined)
    if (excluded !== undefined) {
      const hint = 'Leave it out. A group assigns the partitions and stores the positions itself.'
      throw fieldError(
        'invalid-field',
        `/${excluded}`,
        `The frame has both \`group\` and \`${excluded}\`.`,
        hint,
      )
    }
    const target = await findGroupTarget(context, { topicName, from }, group)
    const { mode, group: ref, terms } = target
    const { leaseMs } = terms
    const about = {
      timeoutMs: terms.timeoutMs ?? undefined,
      groupId: fullGroupId(ref, ref.id),
      topicId: topicIdentity(context, ref.topic),
    }
    await this.start(target, (member) =>
      send({ type: 'subscribed', id, sid, epoch: 0, positions: [], mode, member, leaseMs, ...about }),
    )
  }

  /** Errors: 'not-found', 'overloaded', and those of `readAck` and `ack`. */
  async handle(frame: GroupFrame, frameBytes: number): Promise<void> {
    const { connection, send, onFailed } = this.#options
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
      claim = connection.account.take('bodies', frameBytes + ACK_OVERHEAD_BYTES)
      const { lost, leaseMs } = await this.ack(ack)
      if (frame.type === 'ack' && frame.id !== undefined)
        send({ type: 'acked', id: frame.id, sid, lost: [...new Set(lost.map(recordIdText))], leaseMs })
    } catch (error) {
      // If the ack named a failed record, the client's next position would skip it.
      if (error instanceof SynodError && error.code === 'overloaded') onFailed(error)
      throw error
    } finally {
      claim?.release()
    }
  }
}
