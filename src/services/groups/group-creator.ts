import { ignoreExpected, overloaded, SynodError } from '../../base/errors.ts'
import { withStartDeadline } from '../../replication/routing/call.ts'
import { GROUP_LIMITS } from './port/settings.ts'
import type { PartitionPlacement } from '../../base/topic.ts'
import type { CreateCommand, Results } from './machine/commands.ts'
import { mayExpire } from './machine/kafka/expiry.ts'
import { shardIndex, type ShardRouter } from './shard-router.ts'

const ROUND_CREATES_MAX = 256
const QUEUED_PER_TOPIC_MAX = 10_000

interface Queued {
  readonly command: CreateCommand
  resolve(result: Results['create']): void
  reject(error: unknown): void
}

/**
 * Creates groups within the limit per topic. A topic's groups are spread over all shards, so no single shard can enforce it. Instead one
 * coordinator per topic handles all creations in batches, and counts the existing groups before each batch.
 */
export class GroupCreator {
  readonly #shards: ShardRouter
  readonly #calls
  /** The pending group creations, by topic id. A topic has an entry only while its creations are being processed. */
  readonly #queues = new Map<string, Queued[]>()

  constructor(shards: ShardRouter) {
    this.#shards = shards
    this.#calls = {
      admit: withStartDeadline(
        shards.define('groups.admit', 'idempotent', (_, command: CreateCommand) => this.#admit(command)),
      ),
      count: shards.define(
        'groups.count',
        'read-only',
        // Leave out Kafka's groups. Their creation ignores this limit, so their leftovers could use it up.
        ({ leadership }, topicId: string) =>
          leadership.machine.groups(topicId).filter((group) => !mayExpire(group)).length,
      ),
      create: withStartDeadline(
        shards.define('groups.create', 'idempotent', ({ leadership }, command: CreateCommand) =>
          leadership.submit(command),
        ),
      ),
    }
  }

  /** Creates a group; the shards must exist. If the topic is at its limit, even an existing name fails with 'too-many-groups'. */
  async create(command: CreateCommand): Promise<Results['create']> {
    const all = await this.#shards.all()
    return this.#shards.limited(all[shardIndex(command.topicId, all.length)]!, this.#calls.admit, command)
  }

  async roomFor(topicId: string): Promise<number> {
    return Math.max(0, await this.#headroom(topicId, await this.#shards.all()))
  }

  async #headroom(topicId: string, all: readonly PartitionPlacement[]): Promise<number> {
    // A shard without a leader counts as empty, so that it does not block groups on other shards.
    const counts = await Promise.all(
      all.map((shard) => this.#shards.atShard(shard, this.#calls.count, topicId).catch(ignoreExpected)),
    )
    return counts.reduce<number>((left, own = 0) => left - own, GROUP_LIMITS.groupsPerTopic)
  }

  async #admit(command: CreateCommand): Promise<Results['create']> {
    const { topicId } = command
    const all = await this.#shards.all()
    const queue = this.#queues.get(topicId) ?? []
    if (queue.length >= QUEUED_PER_TOPIC_MAX) throw overloaded('Too many groups are being created at once.')
    return new Promise((resolve, reject) => {
      queue.push({ command, resolve, reject })
      if (!this.#queues.has(topicId)) void this.#rounds(topicId, queue, all)
    })
  }

  async #rounds(topicId: string, queue: Queued[], all: readonly PartitionPlacement[]): Promise<void> {
    const shards = this.#shards
    const { create } = this.#calls
    this.#queues.set(topicId, queue)
    while (queue.length > 0) {
      const headroom = await this.#headroom(topicId, all)
      if (headroom <= 0) for (const { reject } of queue.splice(0)) reject(tooManyGroups())
      const creating = queue
        .splice(0, Math.min(headroom, ROUND_CREATES_MAX))
        .map(({ command, resolve, reject }) =>
          shards.atShard(all[shardIndex(command.name, all.length)]!, create, command).then(resolve, reject),
        )
      await Promise.all(creating)
    }
    this.#queues.delete(topicId)
  }
}

function tooManyGroups(): SynodError {
  return new SynodError('too-many-groups', `The topic already has ${GROUP_LIMITS.groupsPerTopic} groups.`)
}
