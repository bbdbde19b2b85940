import { hasCode, SynodError } from '../../../../base/errors.ts'
import type { Topic } from '../../../../base/topic.ts'
import { planAppend } from '../../../service/produce/plan.ts'
import { ProduceRequest } from '../../../service/produce/write.ts'
import { draining } from '../../../service/service.ts'
import { resultsJson } from '../../records/receipts.ts'
import { CLOSE_CODE } from '../socket/close-code.ts'
import type { ClientFrameOf } from './session-frames.ts'
import type { SessionControl, SessionLink } from './session-link.ts'

/** Concurrent produces per session, the same limit as for requests per HTTP connection. */
const PRODUCES_MAX = 1_000
/** A session remembers the epochs of this many recent producers. */
export const OWN_PRODUCERS_MAX = 64

type ProduceFrame = ClientFrameOf<'produce'>
type Producer = NonNullable<ProduceFrame['producer']>

/** Handles the `produce` frames of one WebSocket session. */
export class SessionProduces {
  readonly #link: SessionLink
  readonly #session: SessionControl
  /** The highest epoch that this session has used, by producer id. */
  readonly #epochs = new Map<string, number>()
  /** The latest pending metadata lookup for each topic. Later produces wait for it, which keeps them in order. */
  readonly #lookups = new Map<string, Promise<unknown>>()
  #count = 0
  #isFenced = false
  #whenFinished: (() => void) | undefined

  constructor(link: SessionLink, session: SessionControl) {
    this.#link = link
    this.#session = session
  }

  get isIdle(): boolean {
    return this.#count === 0
  }

  /** Whether another client has fenced one of this session's producer ids with a newer epoch. The session must then store nothing more. */
  get isFenced(): boolean {
    return this.#isFenced
  }

  /** Rejects further produces, and calls back once the pending ones have their responses. */
  finish(onFinished: () => void): void {
    this.#whenFinished = onFinished
    if (this.isIdle) onFinished()
  }

  async store(frame: ProduceFrame, data: Buffer): Promise<void> {
    const { id, producer, acks = 'majority' } = frame
    const link = this.#link
    const { caller, codec, connection } = link
    if (this.#whenFinished !== undefined) return link.sendError(draining(), { id })
    const claim = caller.service.pools.bodies.claim(caller.meter.holder)
    if (this.#count === PRODUCES_MAX || !claim.take(data.length))
      return link.sendError(new SynodError('overloaded', 'Too many produces are in progress.'), { id })
    this.#count++
    // Track the producer, so that the session closes if it is fenced. Producers with `gaps` are exempt: a group worker uses one for each
    // partition that it consumes, so fencing may only mean that the partition has moved to another worker.
    const ownProducer = producer?.gaps === true ? undefined : producer
    if (ownProducer !== undefined) this.#remember(ownProducer)
    const idempotency = producer === undefined ? undefined : ({ kind: 'producer', ...producer } as const)
    let write: ProduceRequest | undefined
    let failure: unknown
    let release: (() => void) | undefined
    try {
      write = new ProduceRequest(caller, frame.topic, data.length)
      const records = codec.recordsOf(data, frame)
      // Make later produces wait for a conditional one. They would otherwise overtake it while the leader checks its condition.
      const isConditional = records.some(({ expected }) => expected !== undefined)
      // They also wait while this one is checked against a schema.
      const found = write.findTopic(records)
      const hold =
        isConditional || found instanceof Promise || found.config.schema !== null
          ? new Promise<void>((resolve) => (release = resolve))
          : undefined
      const topic = await this.#inOrder(frame.topic, Promise.resolve(found), hold)
      const planned = planAppend(caller, topic, records, { idempotency, expectedOffset: undefined, acks })
      const plan = planned instanceof Promise ? await planned : planned
      const appending = write.append(plan)
      if (!isConditional) release?.()
      const results = resultsJson(caller, plan, await appending)
      if (connection.isOpen) connection.write([codec.produced(id, results)])
    } catch (error) {
      failure = error
      link.sendError(error, { id }, idempotency !== undefined)
      this.#isFenced ||= this.#isTakenOver(error, ownProducer)
    } finally {
      write?.end()
      release?.()
      claim.release()
      if (--this.#count === 0) this.#becameIdle()
      if (failure !== undefined && caller.service.isolation.isCutOff) this.#session.workFailed(failure)
    }
  }

  #becameIdle(): void {
    if (this.#isFenced) this.#session.close(CLOSE_CODE.FENCED, 'producer-fenced')
    this.#whenFinished?.()
  }

  /** Awaits the topic lookup `found` and all earlier ones for that topic, to keep produces in order. Later calls also wait for `hold`. */
  async #inOrder(topicName: string, found: Promise<Topic>, hold?: Promise<void>): Promise<Topic> {
    const before = this.#lookups.get(topicName)
    const scheduled = before === undefined ? found : Promise.allSettled([before, found])
    const last = hold === undefined ? scheduled : Promise.allSettled([scheduled, hold])
    const forget = () => this.#lookups.get(topicName) === last && this.#lookups.delete(topicName)
    this.#lookups.set(topicName, last)
    try {
      await scheduled
      return await found
    } finally {
      if (hold === undefined) forget()
      else void last.then(forget)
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

  /** Whether the error means that another client has fenced the producer. False if this session itself has moved on to a newer epoch. */
  #isTakenOver(error: unknown, producer: Producer | undefined): boolean {
    if (!hasCode(error, 'producer-fenced') || producer === undefined) return false
    return (this.#epochs.get(producer.id) ?? producer.epoch) <= producer.epoch
  }
}
