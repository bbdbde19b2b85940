/** Where the socket connects. A new `caller` needs a new socket; a new `token` does not. */
export interface SocketTarget {
  readonly url: string
  readonly caller: string | undefined
  readonly token: string | undefined
}

export type ToWorker =
  | { readonly type: 'connect'; readonly target: SocketTarget | undefined }
  | { readonly type: 'open'; readonly sid: string; readonly kind: string; readonly request: unknown }
  | { readonly type: 'command'; readonly sid: string; readonly command: unknown }
  | { readonly type: 'close'; readonly sid: string }

export type FromWorker =
  | { readonly type: 'update'; readonly sid: string; readonly update: unknown }
  | { readonly type: 'connected' | 'disconnected' }

/** A frame of a session (docs/reference/sessions.md). */
export interface Frame {
  readonly type: string
  readonly [field: string]: unknown
}

/** A stream's connections to the broker and to the page. */
export interface StreamLink<Update> {
  /**
   * Adds the stream's `sid` and, except to `credit`, an `id`. Frames are dropped while there is no socket. A stream with
   * several subscriptions numbers them with `part`, and ends them itself.
   */
  send(frame: Frame, part?: number): void
  /** The body of a GET request to the socket's broker. Rejects with SynodProblem. */
  readonly get: (path: string) => Promise<string>
  post(update: Update): void
}

/** One subscription on the shared socket. */
export interface Stream<Command> {
  /** Called for each new socket. The stream must subscribe again, from its last position. */
  start(): void
  /** `values` holds the concatenated values of a `records` frame. */
  onFrame(frame: Frame, values: Uint8Array, part: number): void
  onCommand?(command: Command): void
  /** The worker unsubscribes; the stream only has to stop its timers. */
  close?(): void
}

/** The function that creates each kind of stream. The module of a stream adds its kind here, and the worker lists them all. */
export interface StreamKinds {}

/** What the page sends to a kind of stream, and what it gets back. */
export type StreamTypes<Kind extends keyof StreamKinds> = StreamKinds[Kind] extends (
  request: infer Request,
  link: StreamLink<infer Update>,
) => Stream<infer Command>
  ? { request: Request; update: Update; command: Command }
  : never
