import { isConfirmation, type ClientFrame, type ServerFrame } from './frames.ts'
import { SynodProblem } from './problem.ts'
import {
  AUTH_ID,
  FrameSocket,
  type Channel,
  type SessionEnd,
  type SocketListener,
  type SocketOptions,
} from './socket.ts'

/** The most subscriptions that one WebSocket session can carry. */
const SUBSCRIPTIONS_MAX = 64
/** The statuses with which a broker refuses a frame that is malformed or too large. */
const INVALID_FRAME = new Set([400, 413, 422])

/** What a subscription needs of a session, after its last one has failed it. */
interface Needs {
  /** Only a session at the given URL will do. Otherwise any broker will. */
  readonly isPinned: boolean
  /** The session must get the client's current token first. */
  readonly needsNewToken: boolean
}

/** Lets many subscriptions share few sessions. Each gets a channel that behaves like a socket of its own. */
export class SharedSockets {
  readonly #sessions = new Set<SharedSession>()
  readonly #onConnection: ((isConnected: boolean) => void) | undefined
  #isConnected: boolean | undefined

  constructor(onConnection?: (isConnected: boolean) => void) {
    this.#onConnection = onConnection
  }

  open(options: SocketOptions, listener: SocketListener, { isPinned, needsNewToken }: Needs): Channel {
    const fits = ({ hasRoom, options: { url, WebSocket } }: SharedSession) =>
      hasRoom && WebSocket === options.WebSocket && (!isPinned || url === options.url)
    return ([...this.#sessions].find(fits) ?? this.#create(options)).add(listener, needsNewToken)
  }

  #create(options: SocketOptions): SharedSession {
    const session: SharedSession = new SharedSession(
      options,
      () => this.#report(),
      (isLost) => {
        this.#sessions.delete(session)
        if (isLost) this.#report()
      },
    )
    this.#sessions.add(session)
    return session
  }

  #report(): void {
    const isConnected = [...this.#sessions].some(({ isLive }) => isLive)
    // The application's code runs later, so that an error in it cannot break the socket.
    if (isConnected !== this.#isConnected) queueMicrotask(() => this.#onConnection?.(isConnected))
    this.#isConnected = isConnected
  }
}

class SharedSession {
  readonly options: SocketOptions
  /** Whether the broker has confirmed a subscription. */
  isLive = false
  readonly #socket: FrameSocket
  /** The listeners by subscription id (sid). A sid is never reused, and also serves as the id of the subscription's requests. */
  readonly #listeners = new Map<string, SocketListener>()
  readonly #opened: Promise<void>
  #renewal: Promise<void> | undefined
  /** The subscription whose first frame the broker has read last. */
  #latestSid: string | undefined
  #sidCount = 0

  constructor(options: SocketOptions, onLive: () => void, onEnd: (isLost: boolean) => void) {
    this.options = options
    let onOpen!: () => void
    this.#opened = new Promise((resolve) => (onOpen = resolve))
    this.#socket = new FrameSocket(options, {
      onOpen,
      onFrame: (frame) => {
        if (!this.isLive && isConfirmation(frame)) {
          this.isLive = true
          onLive()
        }
        if (frame.type === 'pong' && frame.id !== undefined) this.#latestSid = frame.id
        else this.#route(frame)
      },
      onError: ({ id, sid = id, problem }) => this.#onError(sid, new SynodProblem(problem)),
      onEnd: (end) => {
        onEnd(this.#listeners.size > 0)
        for (const sid of this.#listeners.keys()) this.#remove(sid, end)
      },
    })
  }

  get hasRoom(): boolean {
    return this.#listeners.size < SUBSCRIPTIONS_MAX
  }

  add(listener: SocketListener, needsNewToken: boolean): Channel {
    const sid = String(++this.#sidCount)
    const socket = this.#socket
    const isActive = () => this.#listeners.has(sid)
    const fail = (error: Error): void => this.#leave(sid, { kind: 'failed', error })
    this.#listeners.set(sid, listener)
    const ready = needsNewToken ? this.#refresh() : this.#opened
    ready.then(() => this.#start(sid)).catch(fail)
    return {
      url: socket.url,
      get hasOpened() {
        return socket.hasOpened
      },
      send(frame) {
        const own = { ...('id' in frame && { id: sid }), ...('sid' in frame && { sid }) }
        if (isActive()) socket.send({ ...frame, ...own } as ClientFrame)
      },
      drop: () => socket.drop(),
      fail,
      close: () => this.#leave(sid, { kind: 'broken' }),
    }
  }

  /** An invalid frame closes the whole socket, with an error that has no sid. So a ping goes ahead, whose pong shows who sent it. */
  #start(sid: string): void {
    if (this.#latestSid === undefined) this.#latestSid = sid
    else this.#socket.send({ type: 'ping', id: sid })
    this.#listeners.get(sid)?.onOpen()
  }

  #onError(sid: string | undefined, error: SynodProblem): void {
    if (sid !== undefined && sid !== AUTH_ID) return this.#remove(sid, { kind: 'failed', error })
    if (this.#latestSid === undefined || !INVALID_FRAME.has(error.problem.status))
      return this.#socket.fail(error)
    this.#remove(this.#latestSid, { kind: 'failed', error })
    this.#socket.drop()
  }

  /** Subscriptions that wait for a renewal share its failure, instead of each calling the token function in turn. */
  async #refresh(): Promise<void> {
    await (this.#renewal ??= this.#socket.refresh().finally(() => (this.#renewal = undefined)))
    // That renewal may have begun before this subscription was refused. If not, this does nothing.
    await this.#socket.refresh()
  }

  /** Passes a frame to its subscription. A frame without a subscription id goes to all, as a sign that the broker is alive. */
  #route(frame: ServerFrame): void {
    const { sid } = frame as { sid?: string }
    for (const each of sid === undefined ? this.#listeners.keys() : [sid]) {
      try {
        this.#listeners.get(each)?.onFrame(frame)
      } catch {
        // The frame is malformed, or the application's `onOpen` has thrown. Only this subscription starts again.
        this.#leave(each, { kind: 'broken' })
      }
    }
  }

  #leave(sid: string, end: SessionEnd): void {
    if (this.#listeners.has(sid)) this.#socket.send({ type: 'unsubscribe', id: sid, sid })
    this.#remove(sid, end)
  }

  #remove(sid: string, end: SessionEnd): void {
    const listener = this.#listeners.get(sid)
    this.#listeners.delete(sid)
    listener?.onEnd(end)
    if (this.#listeners.size === 0) this.#socket.close()
  }
}
