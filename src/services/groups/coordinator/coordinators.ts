import { EventEmitter } from 'node:events'
import { ignoreExpected } from '../../../base/errors.ts'
import { notLeader } from '../../../replication/errors.ts'
import type { Registry } from '../../../replication/hosting/registry.ts'
import { Ticker } from '../../../base/time/ticker.ts'
import type { GroupId } from '../../../base/ids.ts'
import { Coordinator } from './coordinator.ts'
import { ShardLeadership, type CoordinatorHost } from './leadership.ts'
import { LogFollower } from './log-follower.ts'
import type { Shard, ShardTopic } from './shard.ts'

/** A new leader rejects read barriers until the log that it inherited is chosen. */
const BARRIER_RETRY_MS = 10

/** Keeps one coordinator for each shard that this broker leads. */
export class Coordinators {
  /** `change`: `all` may return other coordinators than before. */
  readonly events = new EventEmitter<{ change: [] }>()
  readonly #host: CoordinatorHost
  readonly #registry: Registry
  readonly #starting = new Map<GroupId, Ticker>()
  readonly #running = new Map<GroupId, Coordinator>()
  readonly follower: LogFollower
  #isStopped = false

  constructor(topic: ShardTopic, registry: Registry, host: CoordinatorHost) {
    this.#host = host
    this.#registry = registry
    this.follower = new LogFollower(host, () => this.all())
    topic.events.on('role', (shard) => {
      this.#end(shard.replica.group)
      if (shard.isLeader && !this.#isStopped) this.#start(shard)
    })
  }

  /** Error: 'no-leader', with a hint for the router. */
  of(shardId: GroupId): Coordinator {
    const coordinator = this.#running.get(shardId)
    if (coordinator === undefined) throw notLeader(this.#registry.replica(shardId)?.paxos.leader)
    return coordinator
  }

  all(): Coordinator[] {
    return [...this.#running.values()]
  }

  stop(): void {
    this.#isStopped = true
    this.follower.stop()
    for (const shardId of [...this.#starting.keys(), ...this.#running.keys()]) this.#end(shardId)
  }

  #start(shard: Shard): void {
    const shardId = shard.replica.group
    const attempts = new Ticker(this.#host.clock, BARRIER_RETRY_MS, async () => {
      const slot = await shard.replica.readBarrier().catch(ignoreExpected)
      if (slot === undefined || attempts.isStopped) return
      this.#end(shardId)
      const coordinator = new Coordinator(new ShardLeadership(shard, this.#host))
      this.#running.set(shardId, coordinator)
      this.follower.follow(coordinator)
      this.#registry.leaderChanges.wake(shardId)
      this.events.emit('change')
    })
    this.#starting.set(shardId, attempts)
    attempts.runNow()
  }

  #end(shardId: GroupId): void {
    this.#starting.get(shardId)?.stop()
    this.#starting.delete(shardId)
    this.#running.get(shardId)?.leadership.end()
    if (this.#running.delete(shardId)) this.events.emit('change')
  }
}
