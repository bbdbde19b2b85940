import type { ClientFrame, ServerFrame } from './frames.ts'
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

/** Lets many subscriptions share few sessions. Each gets a channel that behaves like a socket of its own. */
export class SharedSockets {
  readonly #sessions = new Set<SharedSession>()

  open(options: SocketOptions, listener: SocketListener): Channel {
    let session = [...this.#sessions].find((each) => each.url === options.url && each.hasRoom)
    if (session === undefined) {
      const created: SharedSession = new SharedSession(options, () => this.#sessions.delete(created))
      this.#sessions.add((session = created))
    }
    return session.add(listener)
  }
}

class SharedSession {
  readonly url: string
  readonly #socket: FrameSocket
  /** The listeners by subscription id (sid). A sid is never reused, and also serves as the id of the subscription's requests. */
  readonly #listeners = new Map<string, SocketListener>()
  #sidCount = 0

  constructor(options: SocketOptions, onEnd: () => void) {
    this.url = options.url
    this.#socket = new FrameSocket(options, {
      onOpen: () => {
        for (const listener of this.#listeners.values()) listener.onOpen()
      },
      onFrame: (frame) => this.#route(frame),
      onError: ({ id, sid = id, problem }) => {
        if (sid === undefined || sid === AUTH_ID) this.#socket.fail(new SynodProblem(problem))
        else this.#remove(sid, { kind: 'failed', error: new SynodProblem(problem) })
      },
      onEnd: (end) => {
        onEnd()
        for (const sid of this.#listeners.keys()) this.#remove(sid, end)
      },
    })
  }

  get hasRoom(): boolean {
    return this.#listeners.size < SUBSCRIPTIONS_MAX
  }

  add(listener: SocketListener): Channel {
    const sid = String(++this.#sidCount)
    const socket = this.#socket
    const isActive = () => this.#listeners.has(sid)
    const leave = (end: SessionEnd): void => {
      if (isActive()) socket.send({ type: 'unsubscribe', id: sid, sid })
      this.#remove(sid, end)
    }
    this.#listeners.set(sid, listener)
    // Call `onOpen` asynchronously, because the listener cannot send until this method has returned its channel.
    if (socket.hasOpened) queueMicrotask(() => listener.onOpen())
    return {
      get hasOpened() {
        return socket.hasOpened
      },
      send(frame) {
        const own = { ...('id' in frame && { id: sid }), ...('sid' in frame && { sid }) }
        if (isActive()) socket.send({ ...frame, ...own } as ClientFrame)
      },
      drop: () => socket.drop(),
      fail: (error) => leave({ kind: 'failed', error }),
      close: () => leave({ kind: 'broken' }),
    }
  }

  /** Passes a frame to its subscription. A frame without a subscription id goes to all, as a sign that the broker is alive. */
  #route(frame: ServerFrame): void {
    const { sid } = frame as { sid?: string }
    if (sid !== undefined) this.#listeners.get(sid)?.onFrame(frame)
    else for (const listener of this.#listeners.values()) listener.onFrame(frame)
  }

  #remove(sid: string, end: SessionEnd): void {
    const listener = this.#listeners.get(sid)
    this.#listeners.delete(sid)
    listener?.onEnd(end)
    if (this.#listeners.size === 0) this.#socket.close()
  }
}
