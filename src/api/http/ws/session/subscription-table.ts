import type { Principal } from '../../../../services/access/principal.ts'
import { SynodError } from '../../../../base/errors.ts'
import { draining } from '../../problem.ts'
import { checkRule, type Need } from '../../server/credentials.ts'
import { logOf, type RequestContext } from '../../server/context.ts'
import type { Ending } from '../groups/consumer.ts'
import type { GroupRequest } from '../../../service/groups/subscription.ts'
import { Pings } from '../socket/group-socket.ts'
import { needOf } from './frame-access.ts'
import { SessionFeed } from './session-feed.ts'
import type { ClientFrameOf, SubscriptionState } from './session-frames.ts'
import { SessionGroup, type GroupFrame, type SessionGroupOptions } from './session-group.ts'
import { findStart, SessionSubscription } from './subscriptions.ts'

/** Concurrent subscriptions per session. */
export const SUBSCRIPTIONS_MAX = 64
/** Pending start lookups, including those of subscriptions that have since ended, and groups that are being left. */
const STARTS_MAX = SUBSCRIPTIONS_MAX

type Subscription = SessionSubscription | SessionGroup | SessionFeed

export interface SubscriptionTableOptions extends Omit<SessionGroupOptions, 'pings' | 'onFailed'> {
  readonly sendError: (
    error: unknown,
    about: { readonly id?: string | undefined; readonly sid?: string },
  ) => void
  /** The context with the session's current principal. */
  readonly context: () => RequestContext
  readonly sendHeartbeat: () => void
  /** The request `id` asked for one subscription too many. */
  readonly onFull: (error: SynodError, id: string) => void
  /** A running subscription has ended with this error, which the client has been sent. */
  readonly onFailed: (error: unknown) => void
}

/** The subscriptions of one session, and the frames that address them by `sid`. */
export class SubscriptionTable {
  readonly #options: SubscriptionTableOptions
  readonly #subscriptions = new Map<string, Subscription>()
  readonly #needs = new WeakMap<Subscription, Need>()
  /** The id of each pending `subscribe` or `seek`. */
  readonly #starting = new Map<Subscription, string>()
  readonly #endings = new Set<Promise<void>>()
  #pings: Pings | undefined

  constructor(options: SubscriptionTableOptions) {
    this.#options = options
  }

  get size(): number {
    return this.#subscriptions.size
  }

  has(sid: string): boolean {
    return this.#subscriptions.has(sid)
  }

  states(): SubscriptionState[] {
    return [...this.#subscriptions].flatMap(([sid, subscription]) => {
      const state = subscription instanceof SessionFeed ? undefined : subscription.state()
      return state === undefined ? [] : { sid, ...state }
    })
  }

  subscribe(frame: ClientFrameOf<'subscribe' | 'watch'>): void {
    const { id, sid } = frame
    const { sendError, onFull } = this.#options
    if (this.#subscriptions.has(sid)) {
      const detail = `The subscription '${sid}' already exists.`
      return sendError(new SynodError('invalid-field', detail, { hint: 'Choose another sid.' }), { id })
    }
    if (this.#subscriptions.size === SUBSCRIPTIONS_MAX) {
      const detail = `The session has reached its limit of ${SUBSCRIPTIONS_MAX} subscriptions.`
      return onFull(new SynodError('overloaded', detail, { hint: 'Open another session for more.' }), id)
    }
    if (this.#hasTooManyStarts()) return this.#rejectTooManyStarts(id)
    if (frame.type === 'watch') this.#watch(frame)
    else if (frame.group === undefined) this.#subscribeToTopic(frame)
    else this.#subscribeToGroup(frame, frame.group)
  }

  /** Ends the subscriptions that the principal may not have. */
  authorize(principal: Principal): void {
    for (const [sid, subscription] of this.#subscriptions) {
      const { requirement, target } = this.#needs.get(subscription)!
      try {
        checkRule(principal, requirement, target)
      } catch (error) {
        this.#drop(sid, subscription, error, this.#starting.get(subscription))
      }
    }
  }

  /** Ignores an unknown sid: the grant may have been in flight when the subscription ended. */
  grant(frame: ClientFrameOf<'credit'>): void {
    const subscription = this.#subscriptions.get(frame.sid)
    if (!(subscription instanceof SessionFeed)) subscription?.grant(frame)
  }

  /** A frame without an id has no response, so its error ends the subscription. The client must not miss it. */
  toGroup(frame: GroupFrame, frameBytes: number): void {
    const { sid } = frame
    const id = frame.type === 'ack' ? frame.id : undefined
    const subscription = this.#subscriptions.get(sid)
    if (subscription === undefined) return id === undefined ? undefined : this.#rejectUnknownSid(id, sid)
    const reject = (error: unknown): void =>
      id === undefined ? this.#fail(sid, subscription, error) : this.#options.sendError(error, { id })
    if (subscription instanceof SessionGroup) return void subscription.handle(frame, frameBytes).catch(reject)
    const hint = 'Subscribe with `group`, or resume from the cursor instead.'
    reject(new SynodError('invalid-field', `The subscription '${sid}' belongs to no group.`, { hint }))
  }

  async seek(frame: ClientFrameOf<'seek'>): Promise<void> {
    const { id, sid } = frame
    const { sendError } = this.#options
    const subscription = this.#subscriptions.get(sid)
    if (subscription instanceof SessionGroup) {
      const hint = 'Move the whole group with POST /v1/topics/{topic}/groups/{group}/seek.'
      return sendError(
        new SynodError('invalid-field', `The subscription '${sid}' belongs to a group.`, { hint }),
        { id },
      )
    }
    if (subscription instanceof SessionFeed) {
      const hint = 'Send `unsubscribe`, and then `watch` with `after`.'
      return sendError(new SynodError('invalid-field', `The subscription '${sid}' is a feed.`, { hint }), {
        id,
      })
    }
    const target = subscription?.target
    if (subscription === undefined || target === undefined) return this.#rejectUnknownSid(id, sid)
    if (this.#starting.has(subscription))
      return sendError(
        new SynodError('overloaded', `The subscription '${sid}' already has a pending seek.`),
        { id },
      )
    if (this.#hasTooManyStarts()) return this.#rejectTooManyStarts(id)
    await this.#trackStart(frame, subscription, this.#begin(frame, subscription, target))
  }

  async unsubscribe({ id, sid, rest }: ClientFrameOf<'unsubscribe'>): Promise<void> {
    const subscription = this.#subscriptions.get(sid)
    const isEnding = subscription instanceof SessionGroup && subscription.isEnding
    if (subscription === undefined || isEnding) return this.#rejectUnknownSid(id, sid)
    const ending = this.#end(subscription, rest === 'released' ? 'release' : 'leave')
    if (ending !== undefined) await ending
    // A pending ack has failed, so `end` would promise too much.
    if (this.#subscriptions.get(sid) !== subscription) return this.#rejectUnknownSid(id, sid)
    this.#subscriptions.delete(sid)
    this.#options.send({ type: 'end', id, sid })
  }

  /** Groups take no new work from a broker that is shutting down. */
  stopGroups(): void {
    for (const subscription of this.#subscriptions.values())
      if (subscription instanceof SessionGroup) subscription.stop()
  }

  stopAll(): void {
    for (const subscription of this.#subscriptions.values()) subscription.stop()
  }

  async endAll(how: Ending): Promise<void> {
    for (const subscription of this.#subscriptions.values()) void this.#end(subscription, how)
    this.#subscriptions.clear()
    await Promise.all(this.#endings)
  }

  #subscribeToTopic(frame: ClientFrameOf<'subscribe'>): void {
    const { sid, credit, topic: topicName, partitions } = frame
    const { parts, timers, codec, connection, send } = this.#options
    const subscription: SessionSubscription = new SessionSubscription({
      ports: { log: logOf(this.#options.context()), topics: parts.gateway.ports.topics },
      timers,
      sid,
      connection,
      credit,
      send,
      encode: (chunk, head) => codec.records(chunk, head),
      fanOut: parts.gateway.options.stages.fanOut,
      onFailed: (error) => this.#fail(sid, subscription, error),
    })
    this.#add(frame, subscription)
    void this.#trackStart(frame, subscription, this.#begin(frame, subscription, { topicName, partitions }))
  }

  #subscribeToGroup(frame: ClientFrameOf<'subscribe'>, group: GroupRequest): void {
    const { id, sid } = frame
    const { parts, connection, timers, sendHeartbeat, sendError } = this.#options
    if (parts.gateway.closing.aborted) return sendError(draining(), { id, sid })
    this.#pings ??= new Pings(connection, timers, sendHeartbeat)
    const subscription: SessionGroup = new SessionGroup(frame, {
      ...this.#options,
      pings: this.#pings,
      onFailed: (error) => this.#fail(sid, subscription, error),
    })
    this.#add(frame, subscription)
    void this.#trackStart(frame, subscription, subscription.subscribe(frame, group, this.#options.context()))
  }

  #watch(frame: ClientFrameOf<'watch'>): void {
    const { connection, codec, context } = this.#options
    const onFailed = (error: unknown): void => this.#fail(frame.sid, feed, error)
    const feed: SessionFeed = new SessionFeed({ connection, codec, onFailed })
    this.#add(frame, feed)
    void this.#trackStart(frame, feed, feed.start(frame, context()))
  }

  #add(frame: ClientFrameOf<'subscribe' | 'watch'>, subscription: Subscription): void {
    this.#subscriptions.set(frame.sid, subscription)
    this.#needs.set(subscription, needOf(frame)!)
  }

  async #begin(
    { id, from, cursor }: ClientFrameOf<'subscribe' | 'seek'>,
    subscription: SessionSubscription,
    target: NonNullable<SessionSubscription['target']>,
  ): Promise<void> {
    const { context, timers } = this.#options
    const start = await findStart(context(), timers, { ...target, from, cursor })
    subscription.begin(start, id)
  }

  /** A failed `subscribe` ends the subscription. A failed `seek` leaves it unchanged. */
  async #trackStart(
    { type, id, sid }: ClientFrameOf<'subscribe' | 'watch' | 'seek'>,
    subscription: Subscription,
    starting: Promise<void>,
  ): Promise<void> {
    this.#starting.set(subscription, id)
    try {
      await starting
    } catch (error) {
      if (this.#subscriptions.get(sid) !== subscription) return
      if (type === 'seek') this.#options.sendError(error, { id })
      else this.#drop(sid, subscription, error, id)
    } finally {
      this.#starting.delete(subscription)
    }
  }

  #end(subscription: Subscription, how: Ending): Promise<void> | undefined {
    subscription.stop()
    if (!(subscription instanceof SessionGroup)) return undefined
    const ending = subscription.end(how)
    this.#endings.add(ending)
    return ending.finally(() => this.#endings.delete(ending))
  }

  #fail(sid: string, subscription: Subscription, error: unknown): void {
    if (this.#subscriptions.get(sid) !== subscription) return
    this.#drop(sid, subscription, error)
    this.#options.onFailed(error)
  }

  #drop(sid: string, subscription: Subscription, error: unknown, id?: string): void {
    void this.#end(subscription, 'detach')
    this.#subscriptions.delete(sid)
    this.#options.sendError(error, { id, sid })
  }

  #hasTooManyStarts(): boolean {
    return this.#starting.size + this.#endings.size >= STARTS_MAX
  }

  #rejectTooManyStarts(id: string): void {
    const detail = `The session already has ${STARTS_MAX} pending subscribe or seek requests.`
    this.#options.sendError(new SynodError('overloaded', detail, { hint: 'Wait for a response first.' }), {
      id,
    })
  }

  #rejectUnknownSid(id: string, sid: string): void {
    const detail = `There is no active subscription '${sid}'.`
    this.#options.sendError(new SynodError('not-found', detail, { hint: 'Subscribe first.' }), { id })
  }
}
