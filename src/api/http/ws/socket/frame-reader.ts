import type { Socket } from 'node:net'
import type { WebSocket } from 'ws'
import { takeDataListener } from '../../../../base/listener/node-internals.ts'

const CLOSE_OPCODE = 0x8
const FIN = 0x80
const MASK_BYTES = 4
/** The most buffered frames that are still handled after the socket ends, such as a worker's last acks and its close frame. */
const LAST_FRAMES_MAX = 64

export interface FrameReaderOptions {
  /** While this returns true, no frames are passed to `ws`. Call `pump` once it is false again. */
  readonly isHolding: () => boolean
  /** Called after the `ws` library has handled each frame. */
  readonly onFrame: () => void
}

/**
 * Passes a client's bytes to `ws` one frame at a time. By itself, `ws` parses all that one read returns even if it is paused.
 * That can be 10,000 frames, so a thousand sockets could block the broker for ten seconds.
 */
export class FrameReader {
  readonly #options: FrameReaderOptions
  readonly #parse: (bytes: Buffer) => void
  /** Received bytes that were not passed to `ws` yet. The socket is paused meanwhile, so they come from a single read. */
  #unread: Buffer | undefined
  /** The current frame's header so far, without its mask. */
  readonly #header: number[] = []
  /** How many bytes of the current frame are still to come. Undefined until its header is complete. */
  #leftBytes: number | undefined
  /** Whether the `ws` library is in the middle of a fragmented message. */
  #isFragmented = false
  #isOver = false

  /** Takes over the socket's input from `ws`. Call it right after the upgrade, while the last `data` listener is still that of `ws`. */
  constructor(webSocket: WebSocket, socket: Socket, options: FrameReaderOptions) {
    this.#options = options
    this.#parse = takeDataListener(socket)
    const receive = (chunk: Buffer): void => {
      this.#add(chunk)
      this.pump()
    }
    socket.on('data', receive)
    const end = (): void => {
      socket.off('data', receive)
      // Take the socket's buffered bytes first. Otherwise `ws` would parse them itself, and skip the earlier frames that are queued here.
      const buffered =
        socket.readableLength === 0 ? null : (socket.read(socket.readableLength) as Buffer | null)
      if (buffered !== null) this.#add(buffered)
      for (let count = 0; count < LAST_FRAMES_MAX && this.#unread !== undefined; count++)
        this.#passFrame(this.#unread)
      this.#stop()
    }
    socket.prependListener('end', end).prependListener('close', end)
    webSocket.on('error', () => this.#stop())
  }

  /** Neither this reader nor `ws` holds a part of a message. */
  get isEmpty(): boolean {
    return this.#unread === undefined && this.#header.length === 0 && !this.#isFragmented
  }

  pump(): void {
    while (this.#unread !== undefined && !this.#options.isHolding()) this.#passFrame(this.#unread)
  }

  #add(chunk: Buffer): void {
    if (!this.#isOver)
      this.#unread = this.#unread === undefined ? chunk : Buffer.concat([this.#unread, chunk])
  }

  #stop(): void {
    this.#isOver = true
    this.#unread = undefined
  }

  /** Passes on the rest of the current frame, or as much of it as has arrived. */
  #passFrame(bytes: Buffer): void {
    let end = 0
    while (this.#leftBytes === undefined && end < bytes.length) {
      this.#header.push(bytes[end++]!)
      this.#leftBytes = bytesAfter(this.#header)
    }
    if (this.#leftBytes !== undefined) {
      const count = Math.min(this.#leftBytes, bytes.length - end)
      this.#leftBytes -= count
      end += count
    }
    this.#unread = end === bytes.length ? undefined : bytes.subarray(end)
    const piece = end === bytes.length ? bytes : bytes.subarray(0, end)
    const [opcode, isFinal] = [this.#header[0]! & 0x0f, (this.#header[0]! & FIN) !== 0]
    this.#parse(this.#leftBytes === 0 && isFinal ? piece : detached(piece))
    if (this.#leftBytes !== 0) return
    if (opcode === CLOSE_OPCODE) return this.#stop()
    if (opcode < CLOSE_OPCODE) this.#isFragmented = !isFinal
    this.#header.length = 0
    this.#leftBytes = undefined
    this.#options.onFrame()
  }
}

/** Copies a view into its own buffer. `ws` keeps the parts of an unfinished message, and a tiny view would retain a whole socket read. */
function detached(piece: Buffer): Buffer {
  if (piece.byteLength === piece.buffer.byteLength) return piece
  const copy = Buffer.allocUnsafeSlow(piece.byteLength)
  copy.set(piece)
  return copy
}

/** The size of a frame's mask and payload, or undefined if its header is incomplete (RFC 6455, 5.2). `ws` rejects invalid headers. */
function bytesAfter(header: readonly number[]): number | undefined {
  if (header.length < 2) return undefined
  const short = header[1]! & 0x7f
  if (short < 126) return MASK_BYTES + short
  if (header.length < (short === 126 ? 4 : 10)) return undefined
  return MASK_BYTES + header.slice(2).reduce((length, byte) => length * 256 + byte, 0)
}
