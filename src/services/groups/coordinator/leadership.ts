import { EventEmitter } from 'node:events'
import { SynodError } from '../../../base/errors.ts'
import type { Logger } from '../../../base/observability/logger.ts'
import { notLeader } from '../../../replication/errors.ts'
import type { TaskRunner } from '../../../base/time/background-task.ts'
import { sleep, type Clock, type Timer } from '../../../base/time/clock.ts'
import { sharedRun } from '../../../base/time/shared-run.ts'
import type { BrokerId, GroupId } from '../../../base/ids.ts'
import type { Owners } from '../../access/owner.ts'
import { DEFERRED_MS_MAX } from '../port/settings.ts'
import type { FailedReadsOf } from '../../log/archive/failed-reads.ts'
import type { PartitionLog } from '../../log/partition-log.ts'
import type { RecordTime } from '../../log/retention/checkpoint-ages.ts'
import type { Metadata } from '../../metadata/machine/metadata.ts'
import type { Topic } from '../../../base/topic.ts'
import type { ConsumedTopics, TopicKey } from '../consumed/consumed-topics.ts'
import type { LogEnds } from '../consumed/log-ends.ts'
import { isRefusal, type ShardCommand, type Results } from '../machine/commands.ts'
import { encodeCommands } from '../machine/entry-codec.ts'
import type { AppliedEntry, ShardMachine } from '../machine/shard-machine.ts'
import type { ConsumerGroup } from '../machine/state.ts'
import type { Alarm, ShardTime } from '../../../replication/shards/shard-time.ts'
import type { Shard } from './shard.ts'

export const COMMAND_TIMEOUT_MS = 5_000
const GROWTH_MS = 2_000
const POLL_MS = { min: 1, max: 50 }

/** What all coordinators of a broker share. */
export interface CoordinatorHost {
  readonly self: BrokerId
  readonly clock: Clock
  /** The cluster's time, in epoch milliseconds. */
  readonly wallMs: () => number
  readonly time: RecordTime
  readonly newId: () => string
  readonly logger: Logger
  readonly tasks: TaskRunner
  readonly metadata: Pick<Metadata, 'level'>
  readonly owners: Owners
  readonly log: PartitionLog
  readonly failedReadsOf: FailedReadsOf
  readonly topics: ConsumedTopics
  readonly ends: LogEnds
  readonly offsetsExpiryMs: number
  /** Tests let groups become idle after this time, instead of 15 minutes. */
  readonly idleMs: number | undefined
}

/** A `GroupRef` as it travels between brokers. */
export interface GroupKey extends TopicKey {
  readonly name: string
  readonly id?: number | undefined
}

/**
 * One period in which this broker leads a shard. It gives access to the shard's state and clock, and submits commands. It begins after a
 * read barrier, so the machine has applied all entries of earlier leaders.
 */
export class ShardLeadership {
  readonly host: CoordinatorHost
  readonly clock: Clock
  readonly shardId: GroupId
  readonly machine: ShardMachine
  readonly time: ShardTime
  /** Emits synchronously while the replica applies log entries. `changed` also fires for a group that was deleted. */
  readonly events = new EventEmitter<{ applied: [entry: AppliedEntry]; changed: [group: ConsumerGroup] }>()
  readonly #shard: Shard
  /** Aborted with a 'no-leader' error when the leadership ends. */
  readonly signal: AbortSignal
  readonly #deferred: { submit(): void; isUrgent(): boolean }[] = []
  /** Set while commands are deferred. */
  #deferral: Timer | undefined

  constructor(shard: Shard, host: CoordinatorHost, signal: AbortSignal) {
    this.#shard = shard
    this.host = host
    this.clock = host.clock
    this.shardId = shard.replica.group
    this.machine = shard.machine
    this.signal = signal
    this.time = shard.lead(host.clock, signal, (entry) => {
      this.events.emit('applied', entry)
      for (const group of entry.changed) this.events.emit('changed', group)
      if (this.#deferral !== undefined && this.#deferred.some((each) => each.isUrgent()))
        this.#submitDeferred()
    })
    signal.addEventListener('abort', this.#submitDeferred)
  }

  alarm(run: () => void): Alarm {
    return this.time.alarm(run)
  }

  /** Commands enter the log in the order of the calls. A refusal by the machine is thrown as an error. */
  async submit<Own extends ShardCommand>(command: Own): Promise<Results[Own['kind']]> {
    this.signal.throwIfAborted()
    if (this.#deferral !== undefined) this.#submitDeferred()
    const { level } = this.host.metadata
    // If the cluster's feature level has risen, raise the shard's with a `tick`, so all replicas switch rules at the same entry.
    const commands: ShardCommand[] =
      level > this.machine.level ? [{ kind: 'tick', level }, command] : [command]
    const applied = await this.#shard.propose(encodeCommands(commands), COMMAND_TIMEOUT_MS)
    const result = applied.result.results.at(-1)!
    if (!isRefusal(result)) return result as Results[Own['kind']]
    const facts = result.error === 'group-not-found' ? { deleted: true } : (result.facts ?? {})
    throw new SynodError(result.error, result.detail, { facts, hint: result.hint })
  }

  /** Like `submit`, but waits for the shard's next command to share its entry. `isUrgent` ends the wait, and is asked after each entry. */
  submitWithNext<Own extends ShardCommand>(
    command: Own,
    isUrgent: () => boolean,
  ): Promise<Results[Own['kind']]> {
    if (isUrgent()) return this.submit(command)
    this.#deferral ??= this.clock.later(this.#submitDeferred, DEFERRED_MS_MAX)
    return new Promise((resolve) =>
      this.#deferred.push({ submit: () => resolve(this.submit(command)), isUrgent }),
    )
  }

  readonly #submitDeferred = (): void => {
    this.#deferral?.cancel()
    this.#deferral = undefined
    for (const each of this.#deferred.splice(0)) each.submit()
  }

  /** Resolves once a quorum has confirmed this leader, so that the machine is not stale. Error: 'no-leader'. */
  readonly confirm = sharedRun(async () => {
    await this.#shard.replica.readBarrier()
    this.signal.throwIfAborted()
  })

  /** Confirms the leadership with a quorum, then waits until all entries that were already proposed are applied. */
  readonly flush = sharedRun(async () => {
    await this.confirm()
    const { lastSlot } = this.#shard.replica.paxos
    await this.waitUntil(() => this.appliedSlot >= lastSlot, COMMAND_TIMEOUT_MS)
    if (this.appliedSlot < lastSlot) throw notLeader(undefined)
  })

  /** Polls until `isOver` returns true or `waitMs` has passed. Queries use it to await a background change. Error: 'no-leader'. */
  async waitUntil(isOver: () => boolean, waitMs: number): Promise<void> {
    const endMs = this.clock.nowMs() + waitMs
    for (
      let pauseMs = POLL_MS.min;
      !isOver() && this.clock.nowMs() < endMs;
      pauseMs = Math.min(2 * pauseMs, POLL_MS.max)
    ) {
      await sleep(this.clock, pauseMs)
      this.signal.throwIfAborted()
    }
  }

  get appliedSlot(): number {
    return this.#shard.replica.appliedSlot
  }

  find({ topicId, name, id }: GroupKey): ConsumerGroup | undefined {
    const group = this.machine.find(topicId, name)
    return id === undefined || group?.id === id ? group : undefined
  }

  /** Finds a group and its topic, and adds any new partitions to the group. Errors: 'group-not-found', 'topic-deleted'. */
  async reach(key: GroupKey): Promise<{ readonly group: ConsumerGroup; readonly topic: Topic }> {
    const found = await this.#withTopic(key)
    const [group, partitions] = [found.group, found.topic.partitions.length]
    if (partitions > group.partitions.length) await this.submit({ kind: 'grow', group: group.id, partitions })
    return found
  }

  /** Finds a group and its topic without writing. If the topic has grown, it waits briefly for the group to get the new partitions. */
  async view(key: GroupKey): Promise<{ readonly group: ConsumerGroup; readonly topic: Topic }> {
    const { group, topic } = await this.#withTopic(key)
    await this.waitUntil(
      () => group.partitions.length >= topic.partitions.length || group.isDeleted,
      GROWTH_MS,
    )
    return { group, topic }
  }

  async #withTopic(key: GroupKey) {
    if (this.find(key) === undefined) await this.confirm()
    const group = this.find(key)
    const known = Math.max(key.partitions, group?.partitions.length ?? 0)
    const topic = await this.host.topics.current({ ...key, partitions: known })
    if (group === undefined) throw groupNotFound(key, key.id !== undefined)
    return { group, topic }
  }
}

/** Set `wasReached` if the caller has seen the group before. The error then says it was deleted, so that it is not recreated. */
export function groupNotFound(
  { topic, name }: { topic: string; name: string },
  wasReached: boolean,
): SynodError {
  if (!wasReached) return new SynodError('group-not-found', `Topic '${topic}' has no group '${name}'.`)
  const detail = `Group '${name}' of topic '${topic}' was deleted.`
  return new SynodError('group-not-found', detail, { facts: { deleted: true } })
}
