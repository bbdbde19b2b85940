import { EventEmitter } from 'node:events'
import { ignoreExpected } from '../../../base/errors.ts'
import { notLeader } from '../../../replication/errors.ts'
import type { Registry } from '../../../replication/hosting/registry.ts'
import { Ticker } from '../../../base/time/ticker.ts'
import type { GroupId } from '../../../base/ids.ts'
import type { TickCommand } from '../machine/commands.ts'
import { encodeCommands } from '../machine/entry-codec.ts'
import { encodeStateCopy } from '../machine/rows.ts'
import { GROUP_RULES_LEVEL } from '../port/settings.ts'
import { Coordinator } from './coordinator.ts'
import { COMMAND_TIMEOUT_MS, ShardLeadership, type CoordinatorHost } from './leadership.ts'
import type { Shard, ShardTopic } from './shard.ts'

/** A new leader rejects read barriers until the log that it inherited is chosen. */
const BARRIER_RETRY_MS = 10
/** How often a coordinator looks for the next step of an unfinished upgrade. */
const UPGRADE_POLL_MS = 100

/** Keeps one coordinator for each shard that this broker leads. */
export class Coordinators {
  /** `change`: `all` may return other coordinators than before. */
  readonly events = new EventEmitter<{ change: [] }>()
  readonly #host: CoordinatorHost
  readonly #registry: Registry
  readonly #starting = new Map<GroupId, Ticker>()
  readonly #running = new Map<GroupId, Coordinator>()
  #isStopped = false

  constructor(topic: ShardTopic, registry: Registry, host: CoordinatorHost) {
    this.#host = host
    this.#registry = registry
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
    for (const shardId of [...this.#starting.keys(), ...this.#running.keys()]) this.#end(shardId)
  }

  #start(shard: Shard): void {
    const shardId = shard.replica.group
    const attempts = new Ticker(this.#host.clock, BARRIER_RETRY_MS, async () => {
      const slot = await shard.replica.readBarrier().catch(ignoreExpected)
      if (slot === undefined || attempts.isStopped) return
      const versions = this.#versions()
      if (shard.machine.level < GROUP_RULES_LEVEL && !(await this.#shareState(shard, attempts))) return
      this.#end(shardId)
      const leadership = new ShardLeadership(shard, this.#host)
      this.#running.set(shardId, new Coordinator(leadership))
      if (shard.machine.level < GROUP_RULES_LEVEL) this.#restartAfter(versions, shard, leadership)
      this.#registry.leaderChanges.wake(shardId)
      this.events.emit('change')
    })
    this.#starting.set(shardId, attempts)
    attempts.runNow()
  }

  /**
   * Older brokers apply the same log by other rules, so the replicas of a shard drift apart during an upgrade. This gives
   * the leader's state to all upgraded ones. Returns false if it has failed, or if the leadership has ended.
   */
  async #shareState(shard: Shard, attempts: Ticker): Promise<boolean> {
    const { metadata, logger } = this.#host
    const tick = async (fields: Omit<TickCommand, 'kind'>) => {
      const proposed = shard.propose(encodeCommands([{ kind: 'tick', ...fields }]), COMMAND_TIMEOUT_MS)
      return (await proposed.catch(ignoreExpected)) !== undefined && !attempts.isStopped
    }
    // The copy must include the commands that the previous coordinator has left in the queue.
    if (!(await tick({}))) return false
    const state = encodeStateCopy(shard.machine.allRows())
    if (state === undefined)
      logger.warn(
        { group: shard.replica.group },
        'A shard of consumer groups is too large to copy to its replicas, so they may differ after the upgrade. Recreate its groups.',
      )
    return tick({ state, level: metadata.level })
  }

  /** A broker that has just been upgraded has ignored the last copy of the state, so it needs another one. */
  #restartAfter(versions: string, shard: Shard, { clock, signal }: ShardLeadership): void {
    const poll = new Ticker(clock, UPGRADE_POLL_MS, () => {
      if (this.#versions() === versions) return
      this.#end(shard.replica.group)
      this.#start(shard)
    })
    signal.addEventListener('abort', () => poll.stop())
    poll.start()
  }

  #versions(): string {
    const { metadata } = this.#host
    return [metadata.level, ...metadata.brokers().map(({ levels }) => levels?.max)].join()
  }

  #end(shardId: GroupId): void {
    this.#starting.get(shardId)?.stop()
    this.#starting.delete(shardId)
    this.#running.get(shardId)?.leadership.end()
    if (this.#running.delete(shardId)) this.events.emit('change')
  }
}
