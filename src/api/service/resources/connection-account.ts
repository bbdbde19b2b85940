import type { Socket } from 'node:net'

import type { SynodError } from '../../../base/errors.ts'
import { socketOf } from '../../../base/listener/paced-socket.ts'
import type { Claim } from '../../../base/pools/pool.ts'
import { disconnect } from '../../../base/listener/raw-socket.ts'
import { turnOf, type Holder } from '../../../base/pools/holder.ts'
import type { Pools } from './pools.ts'

const BUFFER_BYTES_MAX = 1024 * 1024
const CROWDED_BUFFER_BYTES_MAX = 64 * 1024
/** The estimated memory overhead of one buffered socket write, in Node and in this class. */
const WRITE_OVERHEAD_BYTES = 200

/** The connections that hold each batch or buffer. Only the first is charged, so a record buffered for 1,000 clients counts once. */
const sharers = new WeakMap<
  object,
  { readonly byteCount: number; readonly accounts: Set<ConnectionAccount> }
>()

/** Charges a connection's memory and other resources to its caller, and ends the connection if a full pool evicts it. */
export class ConnectionAccount {
  /** Ends the connection when a full pool evicts it. A WebSocket replaces this callback, to send a close code first. */
  onEvicted: (error: SynodError) => void
  /** The `changeCount` of the topics at which the client was last seen to keep this connection open. */
  openAtChange = -1
  readonly #socket: Socket
  readonly #pools: Pools
  /** The connection's slot in its listener's pool. */
  readonly #poolSlot: Claim
  readonly #backlog: Claim
  #holder: Holder
  /** How many times this connection holds each object. */
  #held: Map<object, number> | undefined
  /** The buffers written since the socket last drained. The next two fields are their size, and the part not shared with other sockets. */
  #unsent: object[] = []
  #unsentBytes = 0
  #ownBytes = 0
  #isEnded = false
  readonly #evict = (error: SynodError): void => {
    if (this.#isEnded) return
    this.#isEnded = true
    this.onEvicted(error)
  }

  constructor(socket: Socket, pools: Pools, poolSlot: Claim) {
    this.#socket = socket
    this.#pools = pools
    this.#poolSlot = poolSlot
    this.#holder = poolSlot.holder
    this.#backlog = pools.backlogs.claim(poolSlot.holder, this.#evict)
    this.onEvicted = () => disconnect(socket)
  }

  get holder(): Holder {
    return this.#holder
  }

  /** The connection is closed or evicted, so work for it can stop. */
  get isEnded(): boolean {
    return this.#isEnded
  }

  /** The client has closed at least its own direction of the connection. */
  get hasInputEnded(): boolean {
    return this.#isEnded || socketOf(this.#socket).readableEnded || this.#socket.destroyed
  }

  get turn(): string {
    return turnOf(this.#holder)
  }

  /** The bytes buffered since the socket last drained. They stay charged until it drains, so a writer must eventually wait for that. */
  get unsentBytes(): number {
    return this.#unsentBytes
  }

  /** A writer waits while more than this is unsent. The limit is lower while slow readers hold much of their pool. */
  get bufferBytesMax(): number {
    const { used, capacity } = this.#pools.backlogs
    return used > capacity / 2 ? CROWDED_BUFFER_BYTES_MAX : BUFFER_BYTES_MAX
  }

  /** Charges the connection to the caller of its latest request. Before the first request, it is charged to its IP address. */
  identify(holder: Holder): void {
    this.#holder = holder
    this.#poolSlot.moveTo(holder)
    this.#backlog.moveTo(holder)
  }

  /** Creates an empty reservation in a resource pool. If the pool later evicts it, this connection is ended. */
  claim(pool: keyof Pools): Claim {
    return this.#pools[pool].claim(this.#holder, this.#evict)
  }

  /** Reserves `amount` in a resource pool, or throws 'overloaded'. If the pool later evicts it, this connection is ended. */
  take(pool: keyof Pools, amount: number): Claim {
    return this.#pools[pool].take(this.#holder, amount, this.#evict)
  }

  /** Enlarges one of this connection's reservations, or ends the connection if the pool refuses. */
  grow(claim: Claim, amount: number): void {
    if (this.#isEnded) return
    claim.moveTo(this.#holder)
    if (!claim.take(amount)) this.#evict(claim.pool.overloaded())
  }

  /** Charges the memory of a batch or buffer that is queued for this client, until `drop` is called the same number of times. */
  hold(object: object, byteCount: number): void {
    if (this.#isEnded) return
    const held = (this.#held ??= new Map())
    const count = held.get(object) ?? 0
    held.set(object, count + 1)
    if (count > 0) return
    const others = sharers.get(object)
    if (others !== undefined) return void others.accounts.add(this)
    sharers.set(object, { byteCount, accounts: new Set([this]) })
    this.grow(this.#backlog, byteCount)
  }

  drop(object: object): void {
    const count = this.#held?.get(object)
    if (count === undefined) return
    if (count > 1) this.#held!.set(object, count - 1)
    else this.#forget(object)
  }

  /** Charges written data that the socket has to buffer. Call it after each write; it costs one comparison while the client keeps up. */
  wrote(data: Uint8Array | string): void {
    if (!this.#socket.writableNeedDrain) return
    if (this.#unsentBytes === 0) this.#socket.prependOnceListener('drain', () => this.#onDrain())
    const ownBytes = WRITE_OVERHEAD_BYTES + (typeof data === 'string' ? data.length : 0)
    this.#unsentBytes += WRITE_OVERHEAD_BYTES + data.length
    this.#ownBytes += ownBytes
    this.grow(this.#backlog, ownBytes)
    if (typeof data === 'string') return
    // Charge for the whole underlying buffer, because a view keeps all of it in memory.
    this.#unsent.push(data.buffer)
    this.hold(data.buffer, data.buffer.byteLength)
  }

  /** Call it when the socket has closed. */
  close(): void {
    this.#isEnded = true
    this.#unsent = []
    this.#unsentBytes = 0
    for (const object of this.#held?.keys() ?? []) this.#forget(object)
    this.#backlog.release()
  }

  #onDrain(): void {
    this.#backlog.give(this.#ownBytes)
    this.#unsentBytes = this.#ownBytes = 0
    for (const part of this.#unsent.splice(0)) this.drop(part)
  }

  #forget(object: object): void {
    const { byteCount, accounts } = sharers.get(object)!
    const [payer, heir] = accounts
    this.#held!.delete(object)
    accounts.delete(this)
    if (payer !== this) return
    this.#backlog.give(byteCount)
    if (heir === undefined) sharers.delete(object)
    else heir.grow(heir.#backlog, byteCount)
  }
}
