import type { Socket } from 'node:net'
import type { WebSocket } from 'ws'
import type { Meter } from '../../../../services/access/limits/meter.ts'
import { disconnect } from '../../../../base/listener/raw-socket.ts'
import { PauseDetector } from '../../../../base/time/pause-detector.ts'
import type { ConnectionAccount } from '../../../service/resources/connection-account.ts'
import { STALL_MS_MAX } from '../../options.ts'
import { drained, DrainMonitor, SWEEP_GAP_MS_MAX } from '../../server/drain-monitor.ts'
import { CLOSE_CODE } from './close-code.ts'
import { FramePace, type FrameCost } from './frame-pace.ts'
import { FrameReader } from './frame-reader.ts'
import { UnfinishedMessage } from './unfinished-message.ts'

const PING_MS = 20_000
/** Close a connection without traffic in either direction for this long. A client with a backlog gets STALL_MS_MAX. */
const SILENCE_MS_MAX = 40_000
/** The size on the wire of an empty ping frame from the server. */
const PING_BYTES = 2
/** With more unsent bytes than this, heartbeats are skipped, and only the client's latest ping gets a (delayed) pong. */
const CONTROL_BACKLOG_BYTES_MAX = 64 * 1024
/** The close codes of a client that left on purpose: a normal close, a closed browser page, and a close frame without a code. */
const LEAVING_CODES = [1000, 1001, 1005]

/** Handles a client's message, and returns its cost category for rate limiting. */
type Take = (data: Buffer, isBinary: boolean) => FrameCost

/**
 * One client's socket: liveness, backpressure and writes. Pre-encoded frames bypass `ws` and go directly to the socket,
 * so that clients can share their bytes. This class and `ws` both write complete frames, so frames never interleave.
 */
export class WebSocketConnection {
  readonly pace: FramePace
  readonly #reader: FrameReader
  readonly account: ConnectionAccount
  readonly unfinished: UnfinishedMessage
  readonly #webSocket: WebSocket
  readonly #socket: Socket
  readonly #meter: Meter | undefined
  readonly #drain: DrainMonitor
  #isCorked = false
  #isGivenUp = false
  #isClosedHere = false
  /** Bytes of pings and heartbeats. Sending them does not prove that the client is alive. */
  #keepaliveBytes = 0
  #isPingWaiting = false
  #latePong: Buffer | undefined
  #ready: Promise<void> | undefined
  #bytesRead: number
  #pingedAtMs: number
  #aliveAtMs: number
  readonly #pauses: PauseDetector
  /** `bytesWritten` at the time when data last arrived from the client. */
  #heardAtBytes = 0
  #take: Take | undefined
  /** The latest message is still being handled. */
  #isHandling = false
  /** Whether reading from the client is paused, for its rate limit or to let other connections run. */
  #isPaced = false
  /** Whether the client sent more bytes than `limitInput` allowed. Its socket is then never read again. */
  #isCutOff = false
  #countInput: ((chunk: Buffer) => void) | undefined

  constructor(
    webSocket: WebSocket,
    socket: Socket,
    startedAtMs: number,
    account: ConnectionAccount,
    meter?: Meter,
  ) {
    this.account = account
    this.#meter = meter
    this.#webSocket = webSocket
    this.#socket = socket
    this.#drain = new DrainMonitor(socket)
    this.#drain.moved()
    this.#bytesRead = socket.bytesRead
    this.#pingedAtMs = startedAtMs
    this.#aliveAtMs = startedAtMs
    this.#pauses = new PauseDetector(SWEEP_GAP_MS_MAX, startedAtMs)
    // Ignore errors, because `ws` already closes the connection after a protocol violation.
    webSocket.on('error', () => undefined)
    this.pace = new FramePace(account, meter, () => this.isOpen)
    this.#reader = new FrameReader(webSocket, socket, {
      isHolding: () => this.isHolding || this.#isCutOff,
      onFrame: () => {
        this.pace.countFrame()
        this.#keepPace()
      },
    })
    this.unfinished = new UnfinishedMessage({ webSocket, socket }, account, this.#reader)
    this.onData(() => this.pace.beginRead())
    webSocket.on('message', (data: Buffer, isBinary: boolean) => this.#deliver(data, isBinary))
    webSocket.on('ping', (data: Buffer) => this.#answerPing(data))
    for (const name of ['ping', 'pong'])
      webSocket.on(name, (data: Buffer) => this.pace.charge('small', data.length))
  }

  /** Whether the broker has paused reading from the client. Silence then does not mean that the client is dead. */
  get isHolding(): boolean {
    return this.#isHandling || this.#isPaced
  }

  get isOpen(): boolean {
    return this.#webSocket.readyState === this.#webSocket.OPEN
  }

  /**
   * Resolves when either side has closed the socket, with whether the client chose to leave. Call it before any `await`,
   * or the event may be missed.
   */
  closed(): Promise<boolean> {
    return new Promise((resolve) =>
      this.#webSocket.once('close', (code) => resolve(!this.#isClosedHere && LEAVING_CODES.includes(code))),
    )
  }

  /**
   * Writes complete frames. All frames of one tick share a system call. `onFlushed` runs when the last frame has been
   * passed to the operating system.
   */
  write(frames: readonly Buffer[], onFlushed?: () => void): void {
    if (!this.#isCorked) {
      this.#isCorked = true
      this.#socket.cork()
      process.nextTick(() => {
        this.#isCorked = false
        this.#socket.uncork()
      })
    }
    for (const [index, frame] of frames.entries()) {
      if (onFlushed !== undefined && index === frames.length - 1) this.#socket.write(frame, onFlushed)
      else this.#socket.write(frame)
      this.account.wrote(frame)
    }
  }

  /** Writes frames, and charges them to the caller's read rate limit. Wait for `readyForData` first. */
  writeRecords(frames: readonly Buffer[], onFlushed?: () => void): void {
    for (const frame of frames) this.#meter?.pay('readBytesPerSecond', frame.length)
    this.write(frames, onFlushed)
  }

  /** Returns a promise if records must wait for the send buffer or the caller's read rate limit. Call it again once that resolves. */
  readyForData(): Promise<void> | undefined {
    return this.ready() ?? this.#meter?.pause('readBytesPerSecond')
  }

  /** Writes a heartbeat unless there is a backlog. */
  writeHeartbeat(frame: Buffer): void {
    if (!this.isOpen || this.#drain.waitingBytes > CONTROL_BACKLOG_BYTES_MAX) return
    this.#keepaliveBytes += frame.length
    this.pace.expect(1)
    this.write([frame])
  }

  /**
   * Returns undefined if more can be written now, or else a promise that resolves on drain or close. Until then, the broker reads
   * neither from the log for this client nor from the client.
   */
  ready(): Promise<void> | undefined {
    if (this.account.unsentBytes <= this.account.bufferBytesMax) return undefined
    this.#ready ??= drained(this.#socket).finally(() => {
      this.#ready = undefined
      this.#answerLatePing()
    })
    return this.#ready
  }

  /** Delivers the client's messages. Reading pauses while too many responses are buffered. */
  onMessage(take: Take): void {
    this.#take = take
  }

  /** Delivers no message until `until` resolves. */
  holdMessages(until: Promise<void>): void {
    this.#isHandling = true
    this.#webSocket.pause()
    void until.then(() => {
      this.#isHandling = false
      this.#resume()
    })
  }

  /** Caps the client's total input: beyond `bytesMax`, reading stops and `onExceeded` runs. Not enforced while a message is handled. */
  limitInput(bytesMax: number, onExceeded: () => void): void {
    let byteCount = 0
    // This listener runs after `ws` has parsed the chunk, so an `auth` message in it may already have lifted the input limit.
    this.#countInput = (chunk) => {
      byteCount += chunk.length
      if (byteCount <= bytesMax || this.#countInput === undefined || this.#isHandling) return
      this.#isCutOff = true
      this.#webSocket.pause()
      onExceeded()
    }
    this.#socket.on('data', this.#countInput)
  }

  unlimitInput(): void {
    if (this.#countInput !== undefined) this.#socket.off('data', this.#countInput)
    this.#countInput = undefined
  }

  /** Calls back whenever bytes arrive, before they are parsed. */
  onData(listener: () => void): void {
    this.#socket.prependListener('data', listener)
  }

  onPong(listener: (data: Buffer) => void): void {
    this.#webSocket.on('pong', listener)
  }

  /** Closes the connection to free its memory at once. The close frame reaches the client only if no unsent data is ahead of it. */
  evict(): void {
    this.close(CLOSE_CODE.TRY_LATER, 'overloaded')
    this.#webSocket.pause()
    setImmediate(() => this.terminate())
  }

  /** Sends pings and closes a dead connection. Called every few seconds. */
  sweep(nowMs: number): void {
    const hasHeard = this.#socket.bytesRead !== this.#bytesRead
    const hasSent = this.#drain.moved(this.#keepaliveBytes)
    this.#bytesRead = this.#socket.bytesRead
    const wasPaused = this.#pauses.check(nowMs) > 0
    // Also count the client as alive while reading is paused, because the broker could not have heard from it.
    if (hasHeard || hasSent || wasPaused || this.isHolding) this.#aliveAtMs = nowMs
    if (this.#isGivenUp) return this.terminate()
    // Allow a longer silence if much was sent since the client was last heard: the ping queues behind that data, which delays the pong.
    if (hasHeard) this.#heardAtBytes = this.#socket.bytesWritten
    const unheardBytes = this.#socket.bytesWritten - this.#heardAtBytes
    const silenceMsMax = unheardBytes > CONTROL_BACKLOG_BYTES_MAX ? STALL_MS_MAX : SILENCE_MS_MAX
    if (nowMs - this.#aliveAtMs >= silenceMsMax) return this.giveUp(CLOSE_CODE.SILENT, 'Idle timeout')
    if (nowMs - this.#pingedAtMs < PING_MS || this.#isPingWaiting || !this.isOpen) return
    this.#pingedAtMs = nowMs
    this.#keepaliveBytes += PING_BYTES
    this.pace.expect(1)
    this.#isPingWaiting = true
    this.#webSocket.ping('', false, () => (this.#isPingWaiting = false))
  }

  /** Sends a close frame, and destroys the socket at the next periodic check even if the client has not replied. */
  giveUp(code: number, reason: string): void {
    this.#isGivenUp = true
    this.close(code, reason)
  }

  close(code: number, reason: string): void {
    this.#isClosedHere ||= this.isOpen
    this.#webSocket.close(code, reason)
  }

  terminate(): void {
    disconnect(this.#socket)
    this.#webSocket.terminate()
  }

  #deliver(data: Buffer, isBinary: boolean): void {
    // Drop a frame if the previous one, on which it may depend, is still being handled. Normally reading is paused meanwhile, so this
    // affects only the buffered frames that are flushed when the socket ends.
    if (this.#isHandling) return
    this.pace.charge(this.#take?.(data, isBinary) ?? 'small', data.length)
    const ready = this.ready()
    if (ready === undefined || this.#webSocket.isPaused) return
    this.#webSocket.pause()
    void ready.then(() => this.#resume())
  }

  #keepPace(): void {
    const wait = this.#isPaced ? undefined : this.pace.wait()
    if (wait === undefined) return
    this.#isPaced = true
    this.#webSocket.pause()
    void wait.then(() => {
      this.#isPaced = false
      this.#keepPace()
      this.#resume()
    })
  }

  #resume(): void {
    if (this.isHolding || this.#isCutOff) return
    this.#webSocket.resume()
    this.#reader.pump()
  }

  /** Replies to a ping. If the client is not reading, only its latest ping gets a pong (RFC 6455 allows it), so the buffer cannot grow. */
  #answerPing(data: Buffer): void {
    if (!this.isOpen) return
    if (this.#drain.waitingBytes <= CONTROL_BACKLOG_BYTES_MAX) {
      this.#webSocket.pong(data)
      return
    }
    const isFirst = this.#latePong === undefined
    this.#latePong = Buffer.from(data)
    if (isFirst) this.#socket.once('drain', () => this.#answerLatePing())
  }

  #answerLatePing(): void {
    const data = this.#latePong
    this.#latePong = undefined
    if (data !== undefined && this.isOpen) this.#webSocket.pong(data)
  }
}
