import { once } from 'node:events'
import { connect, createServer, type Server, type Socket } from 'node:net'
import { setTimeout as pause } from 'node:timers/promises'
import { connect as connectTls, createServer as createTlsServer } from 'node:tls'
import { HEADER } from '../../../../src/replication/transport/http-messages.ts'
import type { Gate } from './commands.ts'
import { Pipe, type Link } from './link.ts'

const PORT_RETRY_MS = 100
const PORT_WAIT_MS = 60_000
const HEAD_BYTES_MAX = 16 * 1024
const OPENER = new RegExp(`\\r\\n${HEADER.FROM}: *(\\d+)\\r\\n`, 'i')

/**
 * A proxy for one broker's internal port, at the address that its peers know. The first request header identifies the
 * dialer, so each pair of brokers has its own link in each direction. To read that header, it ends TLS and begins it again.
 */
export class BrokerProxy {
  readonly #port: number
  readonly #targetPort: number
  readonly #tls: Gate['tls']
  readonly #linkFrom: (opener: number) => Link
  readonly #linkTo: (opener: number) => Link
  readonly #sockets = new Set<Socket>()
  #server: Server | undefined

  constructor(options: {
    readonly port: number
    readonly targetPort: number
    readonly tls?: Gate['tls']
    /** The links from a dialer to this broker and back. */
    readonly linkFrom: (opener: number) => Link
    readonly linkTo: (opener: number) => Link
  }) {
    this.#port = options.port
    this.#targetPort = options.targetPort
    this.#tls = options.tls
    this.#linkFrom = options.linkFrom
    this.#linkTo = options.linkTo
  }

  /** Starts accepting connections. Call it when the broker's process starts. */
  async open(): Promise<void> {
    if (this.#server !== undefined) return
    const options = { allowHalfOpen: true, ...this.#tls }
    const accept = (near: Socket): void => this.#accept(near)
    const server = this.#tls === undefined ? createServer(options, accept) : createTlsServer(options, accept)
    this.#server = server
    await this.#listen(server)
  }

  /** An outgoing connection may have taken the port while it was free, but only temporarily. */
  async #listen(server: Server): Promise<void> {
    for (const startMs = performance.now(); ; await pause(PORT_RETRY_MS))
      try {
        server.listen(this.#port, '127.0.0.1')
        return void (await once(server, 'listening'))
      } catch (error) {
        const isTaken = (error as NodeJS.ErrnoException).code === 'EADDRINUSE'
        if (!isTaken || performance.now() - startMs > PORT_WAIT_MS) throw error
      }
  }

  /** Refuses new connections, as a machine does after the process has exited. Data in flight is still delivered. */
  refuse(): void {
    this.#server?.close()
    this.#server = undefined
  }

  close(): void {
    this.refuse()
    for (const socket of this.#sockets) socket.destroy()
  }

  #accept(near: Socket): void {
    this.#keep(near)
    const chunks: Buffer[] = []
    const onHead = (chunk: Buffer): void => {
      chunks.push(chunk)
      const head = Buffer.concat(chunks)
      if (!head.includes('\r\n\r\n') && head.length < HEAD_BYTES_MAX) return
      near.pause()
      near.off('data', onHead)
      near.off('end', onEarlyEnd)
      const opener = Number(OPENER.exec(head.toString('latin1'))?.[1])
      if (!Number.isSafeInteger(opener)) return void near.destroy()
      near.unshift(head)
      this.#join(near, opener)
    }
    const onEarlyEnd = (): void => void near.destroy()
    near.on('data', onHead)
    near.on('end', onEarlyEnd)
  }

  #join(near: Socket, opener: number): void {
    const forward = new Pipe(this.#linkFrom(opener), near)
    const target = { port: this.#targetPort, host: '127.0.0.1', allowHalfOpen: true }
    const far =
      this.#tls === undefined ? connect(target) : connectTls({ ...target, rejectUnauthorized: false })
    this.#keep(far)
    const backward = new Pipe(this.#linkTo(opener), far)
    forward.connect(far)
    backward.connect(near)
    near.resume()
  }

  #keep(socket: Socket): void {
    this.#sockets.add(socket)
    socket.setNoDelay(true)
    // A close follows, which is passed on.
    socket.on('error', () => undefined)
    socket.on('close', () => this.#sockets.delete(socket))
  }
}
