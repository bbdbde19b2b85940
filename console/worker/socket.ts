import type { Frame, SocketTarget } from '../api/stream-protocol.ts'

const LENGTH_BYTES = 4
/** A frozen broker keeps its sockets open, so the worker pings it, and gives up after two silent intervals. */
const PING_MS = 2_000
const RECONNECT_MS = { first: 250, max: 4_000 }

export interface SocketListener {
  onOpen(): void
  onFrame(frame: Frame, values: Uint8Array): void
  onEnd(): void
}

/** The tab's only WebSocket. It reconnects to its target until the page names another one. */
export class Socket {
  readonly #listener: SocketListener
  #target: SocketTarget | undefined
  #socket: WebSocket | undefined
  #timer: number | undefined
  #silentIntervals = 0
  #reconnectMs = RECONNECT_MS.first

  constructor(listener: SocketListener) {
    this.#listener = listener
  }

  get target(): SocketTarget | undefined {
    return this.#target
  }

  get isOpen(): boolean {
    return this.#socket?.readyState === WebSocket.OPEN
  }

  connect(target: SocketTarget | undefined): void {
    const old = this.#target
    this.#target = target
    if (target?.url !== old?.url || target?.caller !== old?.caller) this.#open()
    else if (target?.token !== old?.token) this.#authenticate()
  }

  send(frame: Frame): void {
    if (!this.isOpen) return
    const header = new TextEncoder().encode(JSON.stringify(frame))
    const message = new Uint8Array(LENGTH_BYTES + header.length)
    new DataView(message.buffer).setUint32(0, header.length)
    message.set(header, LENGTH_BYTES)
    this.#socket?.send(message)
  }

  #open(): void {
    this.#close()
    if (this.#target === undefined) return
    const socket = new WebSocket(`${this.#target.url.replace('http', 'ws')}/v1/ws`, 'synod.v1.bin')
    this.#socket = socket
    socket.binaryType = 'arraybuffer'
    socket.onopen = () => {
      this.#authenticate()
      this.#listener.onOpen()
    }
    socket.onmessage = ({ data }: MessageEvent<ArrayBuffer>) => this.#receive(data)
    socket.onclose = () => this.#fail()
    this.#silentIntervals = 0
    this.#timer = setInterval(() => {
      if (++this.#silentIntervals > 2) this.#fail()
      else this.send({ type: 'ping' })
    }, PING_MS)
  }

  #authenticate(): void {
    const token = this.#target?.token
    if (token !== undefined) this.send({ type: 'auth', id: 'auth', token })
  }

  #receive(data: ArrayBuffer): void {
    this.#silentIntervals = 0
    const header = new Uint8Array(data, LENGTH_BYTES, new DataView(data).getUint32(0))
    const frame = JSON.parse(new TextDecoder().decode(header)) as Frame
    if (frame.type === 'goaway') return this.#fail()
    if (frame.type === 'pong') this.#reconnectMs = RECONNECT_MS.first
    this.#listener.onFrame(frame, new Uint8Array(data, LENGTH_BYTES + header.length))
  }

  #fail(): void {
    this.#close()
    this.#timer = setTimeout(() => this.#open(), this.#reconnectMs)
    this.#reconnectMs = Math.min(RECONNECT_MS.max, this.#reconnectMs * 2)
    this.#listener.onEnd()
  }

  #close(): void {
    clearTimeout(this.#timer)
    const socket = this.#socket
    this.#socket = undefined
    if (socket === undefined) return
    socket.onopen = socket.onmessage = socket.onclose = null
    socket.close()
  }
}
