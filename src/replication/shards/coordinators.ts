import { EventEmitter, setMaxListeners } from 'node:events'
import { ignoreExpected } from '../../base/errors.ts'
import type { GroupId } from '../../base/ids.ts'
import { Ticker } from '../../base/time/ticker.ts'
import type { Clock } from '../../base/time/clock.ts'
import { notLeader } from '../errors.ts'
import type { Placements } from '../hosting/group-kind.ts'
import type { Registry } from '../hosting/registry.ts'

/** How often a new leader retries its read barrier, which fails until the log that it inherited is chosen. */
const BARRIER_RETRY_MS = 10

interface Host {
  readonly registry: Registry
  readonly metadata: Pick<Placements, 'partition'>
  readonly clock: Clock
}

interface Options<Coordinator> {
  /** The name of the internal topic whose partitions are the shards. */
  readonly topic: string
  /** Delays `start` until the replica has applied all entries of earlier leaders. */
  readonly needsBarrier?: boolean
  /** Creates a coordinator, possibly inside the replica's turn. `signal` aborts with a 'no-leader' error when the leadership ends. */
  readonly start: (shard: GroupId, signal: AbortSignal) => Coordinator
}

/** Keeps a coordinator for each shard of one service that this broker leads. Each ballot gets a new coordinator. */
export class Coordinators<Coordinator> {
  /** Emits `change` when a coordinator has started or ended. */
  readonly events = new EventEmitter<{ change: [] }>()
  readonly topic: string
  readonly #host: Host
  readonly #options: Options<Coordinator>
  /** The shards that this broker leads, including those whose coordinator still waits for earlier leaders' entries to be applied. */
  readonly #led = new Map<GroupId, AbortController>()
  readonly #running = new Map<GroupId, Coordinator>()

  constructor(host: Host, options: Options<Coordinator>) {
    this.topic = options.topic
    this.#host = host
    this.#options = options
    host.registry.events.on('role', this.#roleChanged)
    for (const { group } of host.registry.led()) this.#roleChanged(group)
  }

  /** The shard's coordinator on this broker. Throws 'no-leader', with a hint for the router, if it does not run here. */
  of(shard: GroupId): Coordinator {
    const coordinator = this.#running.get(shard)
    if (coordinator === undefined) throw notLeader(this.#host.registry.replica(shard)?.paxos.leader)
    return coordinator
  }

  all(): Coordinator[] {
    return [...this.#running.values()]
  }

  stop(): void {
    this.#host.registry.events.off('role', this.#roleChanged)
    for (const shard of this.#led.keys()) this.#end(shard)
  }

  readonly #roleChanged = (shard: GroupId): void => {
    const { registry, metadata, clock } = this.#host
    this.#end(shard)
    const replica = registry.replica(shard)
    if (replica?.isLeader !== true || metadata.partition(shard)?.topic.name !== this.topic) return
    const leadership = new AbortController()
    const { signal } = leadership
    setMaxListeners(0, signal)
    this.#led.set(shard, leadership)
    if (this.#options.needsBarrier !== true) return this.#start(shard, signal)
    const attempts = new Ticker(clock, BARRIER_RETRY_MS, async () => {
      const slot = await replica.readBarrier().catch(ignoreExpected)
      if (slot === undefined || signal.aborted) return
      attempts.stop()
      this.#start(shard, signal)
    })
    signal.addEventListener('abort', () => attempts.stop())
    attempts.runNow()
  }

  #start(shard: GroupId, signal: AbortSignal): void {
    this.#running.set(shard, this.#options.start(shard, signal))
    this.#host.registry.leaderChanges.wake(shard)
    this.events.emit('change')
  }

  #end(shard: GroupId): void {
    this.#led.get(shard)?.abort(notLeader(undefined))
    this.#led.delete(shard)
    if (this.#running.delete(shard)) this.events.emit('change')
  }
}
