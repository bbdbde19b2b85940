import { EventEmitter, setMaxListeners } from 'node:events'
import { ignoreExpected } from '../../base/errors.ts'
import type { GroupId } from '../../base/ids.ts'
import { Ticker } from '../../base/time/ticker.ts'
import type { Clock } from '../../base/time/clock.ts'
import { notLeader } from '../errors.ts'
import type { Placements } from '../hosting/group-kind.ts'
import type { Registry } from '../hosting/registry.ts'

/** A new leader rejects read barriers until the log that it inherited is chosen. */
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
  /** May run inside the replica's turn. `signal` is aborted with a 'no-leader' error when the leadership ends. */
  readonly start: (shard: GroupId, signal: AbortSignal) => Coordinator
}

/** Keeps a coordinator for each shard of one service that this broker leads. Each ballot gets a new coordinator. */
export class Coordinators<Coordinator> {
  /** `change`: `all` may return other coordinators than before. */
  readonly events = new EventEmitter<{ change: [] }>()
  readonly topic: string
  readonly #host: Host
  readonly #options: Options<Coordinator>
  /** Includes the shards that still wait for their barrier. */
  readonly #led = new Map<GroupId, AbortController>()
  readonly #running = new Map<GroupId, Coordinator>()

  constructor(host: Host, options: Options<Coordinator>) {
    this.topic = options.topic
    this.#host = host
    this.#options = options
    host.registry.events.on('role', this.#roleChanged)
    for (const { group } of host.registry.led()) this.#roleChanged(group)
  }

  /** Error: 'no-leader', with a hint for the router. */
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
