import http from 'node:http'
import { syncBuiltinESMExports } from 'node:module'
import net from 'node:net'
import { Duplex } from 'node:stream'
import type { EventQueue } from '../../support/event-queue.ts'
import type { Random } from '../../support/random.ts'
import { replaced } from '../harness/mutant.ts'

const FIRST_FREE_PORT = 30_000
const DELAY_MEAN_MS = 1

/** Runs an event's callback: at once, after a pause of the process, or never if it has ended. */
type InProcess = (run: () => void) => void

/** One end of a connection, with as much of `net.Socket` as servers and clients use. */
class VirtualSocket extends Duplex {
  readonly remoteAddress = '127.0.0.1'
  readonly localAddress = '127.0.0.1'
  bytesRead = 0
  bytesWritten = 0
  peer!: VirtualSocket
  inProcess: InProcess = (run) => run()
  readonly #carry: (arrive: () => void) => void
  /** Those on their way here, oldest first. */
  readonly #packets: (() => void)[] = []

  constructor(carry: (arrive: () => void) => void, allowHalfOpen: boolean) {
    super({ allowHalfOpen })
    this.#carry = carry
  }

  receive(packet: () => void): void {
    this.#packets.push(packet)
    this.#carry(() => this.inProcess(this.#packets.shift()!))
  }

  override _read(): void {}

  override _writev(chunks: { chunk: Buffer }[], done: () => void): void {
    const bytes = Buffer.concat(chunks.map(({ chunk }) => chunk))
    const { peer } = this
    this.bytesWritten += bytes.length
    peer.receive(() => {
      peer.bytesRead += bytes.length
      if (!peer.destroyed) peer.push(bytes)
    })
    done()
  }

  override _final(done: () => void): void {
    this.peer.receive(() => this.peer.push(null))
    done()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    const { peer } = this
    if (!peer.destroyed) peer.receive(() => peer.destroy())
    done(error)
  }

  readonly destroySoon = () => this.end(() => this.destroy())
  readonly resetAndDestroy = () => this.destroy()
  readonly setTimeout = () => this
  readonly setNoDelay = () => this
  readonly setKeepAlive = () => this
  readonly ref = () => this
  readonly unref = () => this
}

/** Replaces this process's TCP and `fetch` with connections in virtual time. Brokers reach each other in another way. */
export class VirtualNetwork {
  /** By port: the simulated process that listens there. */
  readonly processes = new Map<number, InProcess>()
  readonly #servers = new Map<number, net.Server>()
  readonly #accepted = new Map<VirtualSocket, number>()
  readonly #agent = new http.Agent({ keepAlive: true })
  readonly #carry: (arrive: () => void) => void
  #freePort = FIRST_FREE_PORT

  constructor(queue: EventQueue, random: Random) {
    this.#carry = (arrive) => queue.after(random.exponential(DELAY_MEAN_MS), arrive)
  }

  /** Returns the function that ends it. */
  install(): () => void {
    const listen = (server: net.Server, port: number, onListening?: () => void) =>
      this.#listen(server, port || this.#freePort++, onListening)
    const connect = ({ port }: { port: number | string }) => this.#connect(Number(port))
    const set = (owner: object, name: string, value: unknown) =>
      replaced(owner as Record<string, unknown>, name, () => value)
    const restores = [
      set(
        net.Server.prototype,
        'listen',
        function (this: net.Server, at: { port: number }, done?: () => void) {
          return listen(this, at.port, done)
        },
      ),
      set(net, 'connect', connect),
      set(http.Agent.prototype, 'createConnection', connect),
      set(globalThis, 'fetch', (url: string, init: RequestInit) => this.#fetch(url, init)),
    ]
    syncBuiltinESMExports()
    return () => {
      for (const server of this.#servers.values()) server.close()
      for (const restore of restores) restore()
      syncBuiltinESMExports()
    }
  }

  /** The process at this port has died. */
  cutOff(port: number): void {
    this.#servers.delete(port)
    for (const [socket, at] of this.#accepted) if (at === port) socket.destroy()
  }

  #listen(server: net.Server, port: number, onListening?: () => void): net.Server {
    this.#servers.set(port, server)
    server.address = () => ({ address: '127.0.0.1', family: 'IPv4', port })
    server.once('close', () => this.#servers.get(port) === server && this.#servers.delete(port))
    if (onListening !== undefined) server.once('listening', onListening)
    process.nextTick(() => server.emit('listening'))
    return server
  }

  #connect(port: number): VirtualSocket {
    const [dialer, accepted] = [new VirtualSocket(this.#carry, false), new VirtualSocket(this.#carry, true)]
    dialer.peer = accepted
    accepted.peer = dialer
    const server = this.#servers.get(port)
    if (server === undefined) {
      const refusal = Object.assign(new Error('refused'), { code: 'ECONNREFUSED', syscall: 'connect' })
      accepted.destroy = () => accepted
      dialer.receive(() => dialer.destroy(refusal))
      return dialer
    }
    accepted.inProcess = this.processes.get(port) ?? accepted.inProcess
    this.#accepted.set(accepted, port)
    accepted.once('close', () => this.#accepted.delete(accepted))
    accepted.receive(() => accepted.destroyed || server.emit('connection', accepted))
    return dialer
  }

  /** Node's own `fetch` keeps timers that no seed decides. This one buffers the response. */
  #fetch(url: string, { method, headers, body, signal }: RequestInit): Promise<Response> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted()
      const options = { method, headers: headers as Record<string, string>, agent: this.#agent }
      const request = http.request(url, options, (response) => {
        const chunks: Buffer[] = []
        response.on('error', reject).on('data', (chunk: Buffer) => chunks.push(chunk))
        response.on('end', () => {
          const init = { status: response.statusCode!, headers: response.headers as Record<string, string> }
          resolve(new Response(chunks.length === 0 ? null : Buffer.concat(chunks), init))
        })
      })
      signal?.addEventListener('abort', () => request.destroy(new Error('timed out')))
      request.on('error', (cause) => reject(new TypeError('fetch failed', { cause }))).end(body ?? undefined)
    })
  }
}
