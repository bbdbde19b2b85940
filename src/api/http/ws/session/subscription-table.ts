import { invalidField, SynodError } from '../../../../base/errors.ts'
import type { Need } from '../../../service/caller.ts'
import type { WorkerEnding } from '../../../service/groups/worker.ts'
import { CLOSE_CODE, closeCodeOf } from '../socket/close-code.ts'
import { Pings } from '../socket/group-socket.ts'
import type { ClientFrameOf, SubscriptionState } from './session-frames.ts'
import type { SessionControl, SessionLink } from './session-link.ts'
import {
  FeedInSession,
  GroupInSession,
  TopicInSession,
  type GroupFrame,
  type SessionSubscription,
} from './subscriptions.ts'

/** Concurrent subscriptions per session. */
export const SUBSCRIPTIONS_MAX = 64
/** The most subscribe, seek and leave-group operations in progress per session. Each counts until done, even if its subscription ends. */
const STARTS_MAX = SUBSCRIPTIONS_MAX

type StartFrame = ClientFrameOf<'subscribe' | 'watch'>

interface Entry {
  readonly sid: string
  readonly subscription: SessionSubscription
  readonly unwatch: () => void
  /** The request id of this subscription's unanswered `subscribe`, `watch` or `seek` frame. */
  pendingId: string | undefined
  isEnding: boolean
}

/** The subscriptions of one session, and the frames that address them by `sid`. */
export class SubscriptionTable {
  readonly #link: SessionLink
  readonly #session: SessionControl
  readonly #entries = new Map<string, Entry>()
  readonly #endings = new Set<Promise<void>>()
  #startCount = 0
  #pings: Pings | undefined

  constructor(link: SessionLink, session: SessionControl) {
    this.#link = link
    this.#session = session
  }

  get size(): number {
    return this.#entries.size
  }

  has(sid: string): boolean {
    return this.#entries.has(sid)
  }

  states(): SubscriptionState[] {
    return [...this.#entries.values()].flatMap(({ sid, subscription }) => {
      const state = subscription.state()
      return state === undefined ? [] : { sid, ...state }
    })
  }

  /** Starts a subscription. It ends as soon as the caller loses the right `need`, even while it is still starting. */
  subscribe(frame: StartFrame, need: Need): void {
    const { id, sid } = frame
    if (this.has(sid)) {
      const detail = `The subscription '${sid}' already exists.`
      return this.#link.sendError(invalidField(detail, 'Choose another sid.'), {
        id,
      })
    }
    if (this.size === SUBSCRIPTIONS_MAX) {
      const detail = `The session has reached its limit of ${SUBSCRIPTIONS_MAX} subscriptions.`
      const error = new SynodError('overloaded', detail, { hint: 'Open another session for more.' })
      return this.#session.fail(error, { id }, CLOSE_CODE.TOO_MANY_SUBSCRIPTIONS)
    }
    if (this.#rejectsStart(id)) return
    let unwatch: () => void
    try {
      unwatch = this.#link.caller.watch(need, { end: (error) => this.#drop(entry, error, entry.pendingId) })
    } catch (error) {
      // The frame was authorized a moment ago, so the credentials must have just expired. Close the whole session.
      return this.#session.lockOut(error, closeCodeOf(error))
    }
    const subscription = this.#open(frame, (error) => this.#fail(entry, error))
    const entry: Entry = { sid, subscription, unwatch, pendingId: undefined, isEnding: false }
    this.#entries.set(sid, entry)
    void this.#track(entry, id, subscription.start(), (error) => this.#drop(entry, error, id))
  }

  /** Adds flow-control credit to a subscription. An unknown `sid` is ignored: the frame may have been in flight when it ended. */
  grant(frame: ClientFrameOf<'credit'>): void {
    this.#entries.get(frame.sid)?.subscription.grant(frame)
  }

  /** Passes a frame to a group subscription. If a frame without a request id fails, the subscription ends, so that the client notices. */
  toGroup(frame: GroupFrame, frameBytes: number): void {
    const { sid } = frame
    const id = frame.type === 'ack' ? frame.id : undefined
    const entry = this.#entries.get(sid)
    const reject = (error: unknown): void => {
      if (id !== undefined) this.#link.sendError(error, { id })
      else if (entry !== undefined) this.#fail(entry, error)
    }
    if (entry === undefined) return reject(unknownSid(sid))
    if (entry.subscription.toGroup !== undefined)
      return void entry.subscription.toGroup(frame, frameBytes).catch(reject)
    const hint = 'Subscribe with `group`, or resume from the cursor instead.'
    reject(invalidField(`The subscription '${sid}' belongs to no group.`, hint))
  }

  /** Moves a subscription to another position. A failed seek leaves it unchanged. */
  seek(frame: ClientFrameOf<'seek'>): void {
    const { id, sid } = frame
    const entry = this.#entries.get(sid)
    const reject = (error: unknown): void => this.#link.sendError(error, { id })
    const seek = entry?.subscription.seeker() ?? unknownSid(sid)
    if (seek instanceof SynodError || entry === undefined) return reject(seek)
    if (entry.pendingId !== undefined)
      return reject(pendingError(`The subscription '${sid}' already has a pending seek.`))
    if (!this.#rejectsStart(id)) void this.#track(entry, id, seek(frame), reject)
  }

  async unsubscribe({ id, sid, rest }: ClientFrameOf<'unsubscribe'>): Promise<void> {
    const entry = this.#entries.get(sid)
    if (entry === undefined || entry.isEnding) return this.#link.sendError(unknownSid(sid), { id })
    const ending = this.#end(entry, rest === 'released' ? 'release' : 'leave')
    if (ending !== undefined) await ending
    // If a pending ack failed meanwhile, reply with an error. An `end` frame would wrongly imply that all acks are stored.
    if (!this.#isCurrent(entry)) return this.#link.sendError(unknownSid(sid), { id })
    this.#entries.delete(sid)
    this.#link.send({ type: 'end', id, sid })
  }

  announceClose(): void {
    for (const { subscription } of this.#entries.values()) subscription.announceClose?.()
  }

  stopAll(): void {
    for (const { subscription } of this.#entries.values()) subscription.stop()
  }

  async endAll(how: WorkerEnding): Promise<void> {
    for (const entry of this.#entries.values()) void this.#end(entry, how)
    this.#entries.clear()
    await Promise.all(this.#endings)
  }

  #open(frame: StartFrame, fail: (error: unknown) => void): SessionSubscription {
    const link = this.#link
    if (frame.type === 'watch') return new FeedInSession(link, frame, fail)
    if (frame.group === undefined) return new TopicInSession(link, frame, fail)
    this.#pings ??= new Pings(link.connection, link.caller.options.timers, () =>
      this.#session.sendHeartbeat(),
    )
    return new GroupInSession(link, frame, fail, this.#pings)
  }

  async #track(
    entry: Entry,
    id: string,
    starting: Promise<void>,
    reject: (error: unknown) => void,
  ): Promise<void> {
    entry.pendingId = id
    this.#startCount++
    try {
      await starting
    } catch (error) {
      if (this.#isCurrent(entry)) reject(error)
    } finally {
      entry.pendingId = undefined
      this.#startCount--
    }
  }

  #end(entry: Entry, how: WorkerEnding): Promise<void> | undefined {
    entry.isEnding = true
    entry.unwatch()
    entry.subscription.stop()
    const ending = entry.subscription.end?.(how)
    if (ending === undefined) return undefined
    this.#endings.add(ending)
    return ending.finally(() => this.#endings.delete(ending))
  }

  #fail(entry: Entry, error: unknown): void {
    if (!this.#isCurrent(entry)) return
    this.#drop(entry, error)
    this.#session.workFailed(error)
  }

  #drop(entry: Entry, error: unknown, id?: string): void {
    void this.#end(entry, 'detach')
    this.#entries.delete(entry.sid)
    this.#link.sendError(error, { id, sid: entry.sid })
  }

  #isCurrent(entry: Entry): boolean {
    return this.#entries.get(entry.sid) === entry
  }

  /** Sends an error and returns true if the session has too many pending subscribe or seek requests. */
  #rejectsStart(id: string): boolean {
    if (this.#startCount + this.#endings.size < STARTS_MAX) return false
    const detail = `The session already has ${STARTS_MAX} pending subscribe or seek requests.`
    this.#link.sendError(pendingError(detail), { id })
    return true
  }
}

function unknownSid(sid: string): SynodError {
  return new SynodError('not-found', `There is no active subscription '${sid}'.`, {
    hint: 'Subscribe first.',
  })
}

function pendingError(detail: string): SynodError {
  return new SynodError('overloaded', detail, { hint: 'Wait for a response first.' })
}
