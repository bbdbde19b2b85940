import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { createServer, type Server, type Socket } from 'node:net'
import { BACKLOG, TCP_OPTIONS } from '../../base/listener/listener.ts'
import { FairQueue } from '../../base/pools/fair-queue.ts'
import { plainAddress, anonymousHolder } from '../../base/pools/holder.ts'
import { Pool, type Claim } from '../../base/pools/pool.ts'
import { connectionsWithin, openFilesMax } from '../../broker/config/open-files.ts'
import { SILENT_MS, type ToBroker, type ToSupervisor } from './messages.ts'

interface Worker {
  readonly child: ChildProcess
  /** Undefined until the broker's first report. */
  reportedAtMs?: number
  reason: string | undefined
  isClosed: boolean
  /** The connection that the broker has not confirmed yet. It gets no other meanwhile, so a hung broker blocks only this one. */
  offered: Socket | undefined
  reportsSinceOffer: number
}

/**
 * The public port of a machine. It gives each connection to a broker before any byte is read, so the broker terminates TLS and sees the
 * client's address. It also tells the brokers whether all of them are ready. DESIGN.md says why it is not `reusePort`.
 */
export class SharedPort {
  readonly #server: Server
  /** The processes by broker id, in round-robin order. Undefined while a process does not run. */
  readonly #workers: Map<string, Worker | undefined>
  /** Connections not yet offered to a broker. Client addresses take turns, and a full queue drops from the address with the most. */
  readonly #waiting = new FairQueue<{ readonly socket: Socket; readonly claim: Claim }>()
  readonly #pool: Pool

  /** The default capacity leaves enough file descriptors free to restart a broker. */
  constructor(ids: readonly string[], capacity = Math.min(BACKLOG, connectionsWithin(openFilesMax()))) {
    this.#workers = new Map(ids.map((id) => [id, undefined]))
    this.#pool = new Pool({ name: 'waiting', unit: 'waiting connections', capacity, loser: 'oldest' })
    this.#server = createServer({ ...TCP_OPTIONS, pauseOnConnect: true }, (socket) => {
      this.#enqueue(socket.on('error', () => socket.destroy()))
      this.#distribute()
    })
  }

  /** Rejects with socket errors such as EADDRINUSE. Later errors go to `onError`, and the port stays open. */
  async listen(
    { host, port }: { readonly host: string; readonly port: number },
    onError: (error: Error) => void,
  ): Promise<void> {
    await once(this.#server.listen({ host, port, backlog: BACKLOG }), 'listening')
    this.#server.on('error', onError)
  }

  /** New connections are refused, which tells a client that it can safely try another machine. */
  close(): void {
    this.#server.close()
  }

  add(id: string, child: ChildProcess): void {
    const worker: Worker = {
      child,
      reason: 'It is starting.',
      isClosed: false,
      offered: undefined,
      reportsSinceOffer: 0,
    }
    this.#workers.set(id, worker)
    child.on('message', (message: ToSupervisor) => {
      this.#received(worker, message)
      this.#distribute()
    })
    child.once('close', () => {
      worker.offered?.destroy()
      if (this.#workers.get(id) === worker) this.#workers.set(id, undefined)
      this.#distribute()
    })
  }

  /** The cluster has removed this broker, so the machine is ready without it. */
  remove(id: string): void {
    this.#workers.delete(id)
  }

  #enqueue(socket: Socket): void {
    // A connection that was reset has no address.
    if (socket.remoteAddress === undefined) return void socket.destroy()
    const holder = anonymousHolder(plainAddress(socket.remoteAddress))
    const drop = (): void => {
      this.#waiting.delete(entry)
      socket.destroy()
    }
    const entry = { socket, claim: this.#pool.claim(holder, drop) }
    if (entry.claim.take(1)) this.#waiting.add(holder.caller, entry)
    else drop()
  }

  #received(worker: Worker, message: ToSupervisor): void {
    if (message.kind === 'report') {
      worker.reportedAtMs = performance.now()
      worker.reason = message.reason
      send(worker, { kind: 'machine', reason: this.#whyNotReady() })
      // Give up on a connection that was passed to the broker if three readiness reports arrive without a confirmation of it. Node drops a
      // passed socket if the receiving process has no free file descriptor.
      if (++worker.reportsSinceOffer > 2) {
        worker.offered?.destroy()
        worker.offered = undefined
      }
      return
    }
    const { offered } = worker
    worker.offered = undefined
    worker.isClosed = !message.isTaken
    // The broker now has the connection, so `destroy` closes only the supervisor's copy of the descriptor.
    if (message.isTaken) offered?.destroy()
    else if (offered !== undefined) this.#enqueue(offered)
  }

  #whyNotReady(): string | undefined {
    const reasons = [...this.#workers].flatMap(([id, worker]) => {
      const reason = reasonOf(worker)
      return reason === undefined ? [] : [`Broker ${id} on this machine is not ready. ${reason}`]
    })
    return reasons.sort()[0]
  }

  /** Hands waiting connections to ready brokers. If none is ready, unready ones get them, so that a probe learns the reason. */
  #distribute(): void {
    if (this.#waiting.size === 0) return
    const open = [...this.#workers].flatMap(([id, worker]) =>
      worker?.reportedAtMs === undefined || worker.isClosed || !worker.child.connected ? [] : { id, worker },
    )
    const ready = open.filter(({ worker }) => reasonOf(worker) === undefined)
    for (const { id, worker } of ready.length > 0 ? ready : open) {
      if (worker.offered !== undefined) continue
      const next = this.#waiting.shift()
      if (next === undefined) return
      next.claim.release()
      worker.offered = next.socket
      worker.reportsSinceOffer = 0
      send(worker, { kind: 'connection' }, worker.offered)
      this.#workers.delete(id)
      this.#workers.set(id, worker)
    }
  }
}

function reasonOf(worker: Worker | undefined): string | undefined {
  if (worker === undefined) return 'Its process has ended, and is about to be restarted.'
  const isSilent = performance.now() - (worker.reportedAtMs ?? Infinity) > SILENT_MS
  return isSilent ? 'Its process does not respond.' : worker.reason
}

function send({ child }: Worker, message: ToBroker, socket?: Socket): void {
  // Sending fails only if the process has ended, which 'close' reports.
  child.send(message, socket, { keepOpen: true }, () => {})
}
