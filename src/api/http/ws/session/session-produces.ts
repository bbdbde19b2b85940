import { SynodError } from '../../../../base/errors.ts'
import { draining } from '../../problem.ts'
import type { Topic } from '../../../../base/topic.ts'
import type { PlacedDraft, ProduceParts } from '../../../service/produce/plan.ts'
import { findTopicFor, storeBatch } from '../../records/receipts.ts'
import type { GatewayContext, RequestContext } from '../../server/context.ts'
import type { WebSocketConnection } from '../socket/connection.ts'
import type { SessionCodec } from './session-codec.ts'
import type { ClientFrameOf } from './session-frames.ts'

/** Concurrent produces per session, the same limit as for requests per HTTP connection. */
const PRODUCES_MAX = 1_000
/** A session remembers the epochs of this many recent producers. */
export const OWN_PRODUCERS_MAX = 64

type Producer = NonNullable<ClientFrameOf<'produce'>['producer']>

export interface SessionProducesOptions {
  readonly parts: SessionParts
  readonly codec: SessionCodec
  readonly connection: WebSocketConnection
  readonly sendError: (error: unknown, about: { readonly id: string }, isIdempotent: boolean) => void
  /** Called when the last pending produce has finished. */
  readonly onIdle: () => void
}

/** The produces of one session. */
export class SessionProduces {
  readonly #options: SessionProducesOptions
  /** The highest epoch that this session has used, by producer id. */
  readonly #epochs = new Map<string, number>()
  /** The latest pending lookup, by topic. */
  readonly #lookups = new Map<string, Promise<unknown>>()
  #count = 0
  #isFenced = false
  #whenFinished: (() => void) | undefined

  constructor(options: SessionProducesOptions) {
    this.#options = options
  }

  get isIdle(): boolean {
    return this.#count === 0
  }

  /** Another instance has taken over one of this session's producers. The session must store nothing more. */
  get isFenced(): boolean {
    return this.#isFenced
  }

  /** Rejects further produces, and calls back once the pending ones have their responses. */
  finish(onFinished: () => void): void {
    this.#whenFinished = onFinished
    if (this.isIdle) onFinished()
  }

  async store(frame: ClientFrameOf<'produce'>, data: Buffer, context: RequestContext): Promise<void> {
    const { id, topic, producer } = frame
    const { parts, codec, connection, sendError } = this.#options
    const { admission } = parts.produce
    if (this.#whenFinished !== undefined) return sendError(draining(), { id }, false)
    const claim = context.pools.bodies.claim(context.meter.holder)
    if (this.#count === PRODUCES_MAX || !claim.take(data.length)) {
      sendError(new SynodError('overloaded', 'Too many produces are in progress.'), { id }, false)
      return
    }
    let leave: (() => void) | undefined
    this.#count++
    // A producer with gaps stands for one input partition. Losing that partition must not end the whole session.
    const ownProducer = producer?.gaps === true ? undefined : producer
    if (ownProducer !== undefined) this.#remember(ownProducer)
    const idempotency = producer === undefined ? undefined : ({ kind: 'producer', ...producer } as const)
    try {
      leave = admission.enter(context.meter.writer, data.length)
      const appendOptions = { idempotency, expectedOffset: undefined, acks: 'majority' } as const
      const placed = codec.recordsOf(data, frame)
      const found = await this.#find(context, topic, placed)
      const { results } = await storeBatch(context, parts.produce, { topic: found, appendOptions, placed })
      if (connection.isOpen) connection.write([codec.produced(id, results)])
    } catch (error) {
      sendError(error, { id }, idempotency !== undefined)
      this.#isFenced ||= this.#isTakenOver(error, ownProducer)
    } finally {
      this.#count--
      leave?.()
      claim.release()
      if (this.#count === 0) this.#becameIdle()
    }
  }

  #becameIdle(): void {
    this.#options.onIdle()
    this.#whenFinished?.()
  }

  /**
   * Lookups of one topic complete in order, so that a later produce cannot overtake one that waits for the controller.
   */
  async #find(context: RequestContext, topicName: string, placed: readonly PlacedDraft[]): Promise<Topic> {
    const { parts } = this.#options
    const found = findTopicFor(context, parts.produce, { topicName, placed })
    const before = this.#lookups.get(topicName)
    const scheduled = before === undefined ? found : Promise.allSettled([before, found])
    this.#lookups.set(topicName, scheduled)
    try {
      await scheduled
      return await found
    } finally {
      if (this.#lookups.get(topicName) === scheduled) this.#lookups.delete(topicName)
    }
  }

  #remember({ id, epoch }: Producer): void {
    const known = this.#epochs.get(id)
    if (known !== undefined && known >= epoch) return
    this.#epochs.delete(id)
    this.#epochs.set(id, epoch)
    const [oldest] = this.#epochs.keys()
    if (this.#epochs.size > OWN_PRODUCERS_MAX && oldest !== undefined) this.#epochs.delete(oldest)
  }

  /** If this session started the newer epoch itself, a fenced request is merely late. */
  #isTakenOver(error: unknown, producer: Producer | undefined): boolean {
    if (!(error instanceof SynodError) || error.code !== 'producer-fenced' || producer === undefined)
      return false
    return (this.#epochs.get(producer.id) ?? producer.epoch) <= producer.epoch
  }
}

/** State that all sessions of a broker share. */
export interface SessionParts {
  readonly gateway: GatewayContext
  readonly produce: ProduceParts
}
