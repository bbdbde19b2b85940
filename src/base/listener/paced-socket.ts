import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import type { Claim } from '../pools/pool.ts'
import { continueInput, divertInput, emitInput, suspendedSockets } from './node-internals.ts'
import { PARSER_WORK, type ReadPace } from './read-pace.ts'

/** This many lines of each request are not charged, so an ordinary request never is. */
const FREE_LINES = 40
/** A new connection skips its caller's queue if its first read has no more lines than this. */
const USUAL_LINES_MAX = 256
/** The parser spends more time on a smaller chunk than the broker spends on its bytes. */
const SMALL_CHUNK_BYTES = 256
/** The size line of a large chunk, and the line break after its content. */
const CHUNK_FRAMING_BYTES = 10
/** The memory of an idle connection. */
const POOL_SLOT_BYTES = 11 * 1024
/** The memory of a buffered chunk besides its content. */
export const CHUNK_OVERHEAD_BYTES = 512
const WAITING_CHECK_MS = 1_000
const CRLF = Buffer.from('\r\n')

type Done = (error?: Error | null) => void

/**
 * The stream that Node's HTTP server gets in place of a socket. It passes input to the parser only while the caller need not
 * wait, and charges the caller for the parser's work. It has only those members of `net.Socket` that the server and handlers use.
 */
export class PacedSocket extends Duplex {
  /** The TCP or TLS socket. */
  readonly socket: Socket
  declare readonly encrypted?: true
  readonly #claim: Claim
  readonly #pace: ReadPace
  readonly #endDiversion: () => void
  /** The input that the parser may not have yet, and its memory. The socket does not read meanwhile. */
  readonly #held: Buffer[] = []
  #heldBytes = 0
  /** Set while the connection waits for its turn. */
  #leaveQueue: (() => void) | undefined
  #maySkipQueue: boolean
  #freeLines = FREE_LINES
  /** The bytes of the current read that were not large parts of a body, and the work that it has caused besides its lines. */
  #framingBytes = 0
  #work = 0
  /** Completes the write that the kernel has not taken yet. */
  #finishWrite: Done | undefined

  /** `unused` is input that was already read from the socket. */
  constructor(socket: Socket, claim: Claim, pace: ReadPace, unused: readonly Buffer[] = []) {
    super({ decodeStrings: false })
    this.socket = socket
    if ('encrypted' in socket) this.encrypted = true
    this.#claim = claim
    this.#pace = pace
    this.#maySkipQueue = this.#mustWait()
    // The server removes its own error listener at an upgrade.
    this.on('resume', this.#passHeld).on('error', () => {})
    socket.on('end', this.#passHeld).on('timeout', () => this.emit('timeout'))
    socket.on('error', (error) => this.destroy(error)).on('close', () => this.destroy())
    for (const chunk of unused) this.#hold(chunk)
    this.#endDiversion = divertInput(socket, (chunk) => this.#receive(chunk))
  }

  get remoteAddress(): string | undefined {
    return this.socket.remoteAddress
  }

  get localAddress(): string | undefined {
    return this.socket.localAddress
  }

  get localPort(): number | undefined {
    return this.socket.localPort
  }

  setTimeout(ms: number): void {
    this.socket.setTimeout(ms)
  }

  destroySoon(): void {
    this.end(() => this.destroy())
  }

  /** The parser has found the head of a request. */
  noteRequest(): void {
    this.#freeLines = FREE_LINES
  }

  /** The parser has found a request behind another one that has no response yet. */
  notePipelined(): void {
    this.#work += PARSER_WORK.pipelinedRequest
  }

  /** The parser has found a part of a body. */
  noteBody({ length }: Buffer): void {
    if (length >= SMALL_CHUNK_BYTES) this.#framingBytes -= length + CHUNK_FRAMING_BYTES
  }

  /** Calls back when the parser has had the chance to read what has arrived, unless the connection closes first. */
  afterReading(call: () => void): void {
    setImmediate(() => {
      if (this.destroyed) return
      if (this.#leaveQueue === undefined && !suspendedSockets.has(this.socket)) call()
      else setTimeout(() => this.afterReading(call), WAITING_CHECK_MS)
    })
  }

  /** Ends the pacing at an upgrade, and returns the socket, which is paused. */
  release(): Socket {
    this.#endDiversion()
    return this.socket.off('end', this.#passHeld).pause()
  }

  #receive(chunk: Buffer): boolean {
    if (this.#heldBytes === 0 && this.readableFlowing === true && !this.#mustWait()) this.#parse(chunk)
    else {
      this.#hold(chunk)
      // Until the stream has begun to flow, its first `resume` event is still to come.
      if (this.readableFlowing !== null) this.#passHeld()
    }
    return this.#heldBytes === 0
  }

  #hold(chunk: Buffer): void {
    this.#held.push(chunk)
    this.#heldBytes += chunk.length + CHUNK_OVERHEAD_BYTES
  }

  #mustWait(): boolean {
    this.#leaveQueue ??= this.#pace.wait(this.#claim.holder, this.#onTurn)
    return this.#leaveQueue !== undefined
  }

  readonly #onTurn = (): void => {
    this.#leaveQueue = undefined
    this.#maySkipQueue = false
    this.#passHeld(true)
  }

  /** Passes on the held input if the parser may have it, and then the end of the input. What stays held is charged. */
  readonly #passHeld = (hasTurn = false): void => {
    const [socket, held, claim] = [this.socket, this.#held, this.#claim]
    const isWanted = this.#heldBytes > 0 && this.readableFlowing === true && !socket.destroyed
    if (isWanted && (hasTurn || this.#maySkipQueue || !this.#mustWait())) {
      const bytes = held.length === 1 ? held.pop()! : Buffer.concat(held.splice(0))
      this.#heldBytes = 0
      // Many clients can share an indebted address, so an ordinary request skips the queue. Its key then identifies the real caller.
      if (this.#maySkipQueue && countLines(bytes, USUAL_LINES_MAX + 1) > USUAL_LINES_MAX) this.#hold(bytes)
      else {
        continueInput(socket)
        this.#parse(bytes)
      }
      this.#maySkipQueue = false
    }
    if (socket.destroyed) return
    const more = 1 + Math.floor(this.#heldBytes / POOL_SLOT_BYTES) - claim.amount
    if (more < 0) claim.give(-more)
    else if (more > 0 && !claim.take(more)) this.destroy()
    // The end comes an iteration later, as it would from the network, so that the server can still reject the last bytes.
    if (socket.readableEnded && this.#heldBytes === 0) setImmediate(() => this.push(null))
  }

  #parse(bytes: Buffer): void {
    // A request can name another caller. Charging that one would let each connection of this one do the same without waiting.
    const payer = this.#claim.holder
    this.#leaveQueue?.()
    this.#leaveQueue = undefined
    this.#framingBytes = bytes.length
    this.#work = 0
    emitInput(this, bytes)
    if (this.#claim.holder.isAdmin) return
    const lineCount = countLines(bytes, this.#framingBytes / CRLF.length)
    const work = this.#work + Math.max(0, lineCount - this.#freeLines) * PARSER_WORK.line
    this.#freeLines = Math.max(0, this.#freeLines - lineCount)
    if (work > 0) this.#pace.charge(payer, work)
  }

  override _read(): void {}

  override _write(chunk: Buffer | string, encoding: BufferEncoding, done: Done): void {
    this.socket.write(chunk, encoding, this.#onWritten)
    this.#finishWrite = done
    this.#onWritten()
  }

  override _writev(parts: { chunk: Buffer | string; encoding: BufferEncoding }[], done: Done): void {
    this.socket.cork()
    for (const { chunk, encoding } of parts) this.socket.write(chunk, encoding, this.#onWritten)
    this.socket.uncork()
    this.#finishWrite = done
    this.#onWritten()
  }

  /** A write that the kernel takes at once also completes at once, so that this stream has a backlog only if the socket has. */
  readonly #onWritten = (): void => {
    const done = this.#finishWrite
    if (done === undefined || this.socket.writableLength > 0) return
    this.#finishWrite = undefined
    done(this.socket.errored)
  }

  override _final(done: Done): void {
    this.socket.end(done)
  }

  override _destroy(error: Error | null, done: Done): void {
    this.#leaveQueue?.()
    this.socket.destroy()
    done(error)
  }
}

/** Node's types say that a request has a `net.Socket`. Behind a listener, it has a `PacedSocket`. */
export function asPaced(stream: Duplex): PacedSocket {
  return stream as PacedSocket
}

/** The TCP or TLS socket of a connection, whether it is paced or not. */
export function socketOf(stream: Duplex): Socket {
  return stream instanceof PacedSocket ? stream.socket : (stream as Socket)
}

function countLines(bytes: Buffer, countMax: number): number {
  let count = 0
  for (let at = -1; count < countMax && (at = bytes.indexOf(CRLF, at + 1)) !== -1;) count++
  return count
}
