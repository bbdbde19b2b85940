import { hasCode, isTransient } from '../../base/errors.ts'
import { sleep } from '../../base/time/clock.ts'
import type { PartitionPlacement, Topic } from '../../base/topic.ts'
import { withStartDeadline, type Call } from '../../replication/routing/call.ts'
import type { Router } from '../../replication/routing/router.ts'
import { requireWhole } from '../log/port/copy.ts'
import type { Pending } from './coordinator/kafka/classic-requests.ts'
import { describeKafkaGroup, listKafkaGroups, readKafkaOffsets } from './coordinator/kafka/reports.ts'
import type { CoordinatorHost } from './coordinator/leadership.ts'
import type { KafkaCommand, KafkaResults } from './machine/kafka/commands.ts'
import {
  isKafkaRejection,
  type ClassicJoin,
  type ClassicSync,
  type ClassicWait,
  type KafkaClaim,
  type KafkaCommit,
  type KafkaGroupRef,
  type KafkaGroups,
  type KafkaGroupSummary,
  type KafkaMemberId,
} from './port/kafka.ts'
import { shardIndex, type ShardRouter } from './shard-router.ts'

/** The poll interval of a waiting JoinGroup or SyncGroup: this fraction of the time waited so far, within these bounds. */
const POLL = { share: 1 / 8, minMs: 10, maxMs: 500 }
/** Polling ignores transient errors for this long. A client that gets an error may rejoin with a new id, leaving a stale member. */
const FAILOVER_MS_MAX = 10_000

function defineCalls(shards: ShardRouter) {
  return {
    submit: withStartDeadline(
      shards.define('kafka.submit', 'idempotent', ({ leadership, classic }, command: KafkaCommand) => {
        if (command.kind === 'store') classic.hearCommit(command.name, command)
        return leadership.submit(command)
      }),
    ),
    generation: shards.define('kafka.generation', 'read-only', ({ classic }, ask: [string, KafkaMemberId]) =>
      classic.generation(...ask),
    ),
    assignment: shards.define('kafka.assignment', 'idempotent', ({ classic }, ask: [string, ClassicSync]) =>
      classic.assignment(...ask),
    ),
    heartbeat: shards.define('kafka.heartbeat', 'read-only', ({ classic }, ask: [string, KafkaClaim]) =>
      classic.heartbeat(...ask),
    ),
    offsets: shards.define(
      'kafka.offsets',
      'read-only',
      ({ leadership }, { name, topicIds }: { name: string; topicIds: readonly string[] | undefined }) =>
        readKafkaOffsets(leadership, name, topicIds),
    ),
    describe: shards.define('kafka.describe', 'read-only', ({ leadership }, name: string) =>
      describeKafkaGroup(leadership, name),
    ),
    list: shards.define<null, KafkaGroupSummary[]>('kafka.list', 'read-only', ({ leadership }) =>
      listKafkaGroups(leadership),
    ),
  }
}

interface Parts {
  readonly shards: ShardRouter
  readonly host: CoordinatorHost
  readonly router: Pick<Router, 'leaderOf'>
}

/** Serves Kafka's groups at the client's broker. */
export class KafkaGroupCalls implements KafkaGroups {
  readonly #parts: Parts
  readonly #calls: ReturnType<typeof defineCalls>

  constructor(parts: Parts) {
    this.#parts = parts
    this.#calls = defineCalls(parts.shards)
  }

  async leaderOf(name: string) {
    const shard = await this.#existingShardOf(name)
    return shard && this.#parts.router.leaderOf(shard.group)
  }

  async locate(name: string) {
    return { shard: (await this.shardOf(name)).group }
  }

  async commit(ref: KafkaGroupRef, { topics, ...commit }: KafkaCommit) {
    for (const { topic } of topics) requireWhole(topic)
    const stored = topics.map(({ topic: { id, partitions }, offsets }) => ({
      topicId: id,
      partitions: partitions.length,
      offsets,
    }))
    return this.submit(ref, { ...commit, kind: 'store', name: ref.name, topics: stored })
  }

  async offsets(ref: KafkaGroupRef, topics: readonly Topic[] | undefined) {
    // Refuse during a restore, because a consumer that finds no offsets starts over.
    topics?.forEach(requireWhole)
    const request = { name: ref.name, topicIds: topics?.map(({ id }) => id) }
    return this.look(ref, this.#calls.offsets, request, { topics: [] })
  }

  deleteOffsets(ref: KafkaGroupRef, topics: Parameters<KafkaGroups['deleteOffsets']>[1]) {
    return this.submit(ref, { kind: 'unstore', name: ref.name, topics })
  }

  async join(ref: KafkaGroupRef, join: ClassicJoin, wait: ClassicWait) {
    const { member, instance } = join
    const result = await this.submit(ref, { ...join, kind: 'classicJoin', name: ref.name })
    if (isKafkaRejection(result)) return result
    return this.#poll(wait, () => this.call(ref, this.#calls.generation, [ref.name, { member, instance }]))
  }

  sync(ref: KafkaGroupRef, sync: ClassicSync, wait: ClassicWait) {
    // Omit the assignments from repeated polls. Only the group's leader has any to send, and it never has to wait.
    return this.#poll(wait, (isWaiting) =>
      this.call(ref, this.#calls.assignment, [ref.name, isWaiting ? { ...sync, assignments: [] } : sync]),
    )
  }

  heartbeat(ref: KafkaGroupRef, claim: KafkaClaim) {
    return this.call(ref, this.#calls.heartbeat, [ref.name, claim])
  }

  async leave(ref: KafkaGroupRef, members: readonly KafkaMemberId[]) {
    return (await this.submit(ref, { kind: 'classicLeave', name: ref.name, members })).answers
  }

  async list({ includes, holder }: Parameters<KafkaGroups['list']>[0]) {
    const { shards } = this.#parts
    const own = (await shards.writable()).filter(({ replicas }) => includes(replicas))
    const lists = own.map((shard) => shards.limited(shard, this.#calls.list, null, holder))
    return (await Promise.all(lists)).flat()
  }

  describe(ref: KafkaGroupRef) {
    return this.look(ref, this.#calls.describe, ref.name, { rejected: 'GROUP_ID_NOT_FOUND' })
  }

  delete(ref: KafkaGroupRef, groups: readonly number[]) {
    return this.submit(ref, { kind: 'deleteKafkaGroup', name: ref.name, groups })
  }

  /** Creates the shards if there are none. */
  async shardOf(name: string): Promise<PartitionPlacement> {
    const shard = await this.#existingShardOf(name)
    return shard ?? (await this.#parts.shards.create().then(() => this.#existingShardOf(name)))!
  }

  async #existingShardOf(name: string): Promise<PartitionPlacement | undefined> {
    const all = await this.#parts.shards.writable()
    return all.length === 0 ? undefined : all[shardIndex(name, all.length)]
  }

  /** Like `call`, but read-only. If the cluster has no shards yet, it returns `none` instead of creating them. */
  async look<Request, Reply>(
    ref: KafkaGroupRef,
    call: Call<Request, Reply>,
    request: Request,
    none: NoInfer<Reply>,
  ) {
    const shard = await this.#existingShardOf(ref.name)
    return shard === undefined ? none : this.#parts.shards.limited(shard, call, request, ref.holder)
  }

  /** Runs a call at the group's coordinator. The call must not be a long poll, because it counts against a limit on concurrent calls. */
  async call<Request, Reply>(ref: KafkaGroupRef, call: Call<Request, Reply>, request: Request) {
    return this.#parts.shards.limited(await this.shardOf(ref.name), call, request, ref.holder)
  }

  async submit<Own extends KafkaCommand>(ref: KafkaGroupRef, command: Own) {
    return (await this.call(ref, this.#calls.submit, command)) as KafkaResults[Own['kind']]
  }

  /** Repeats `ask` until it has a result. A long call per member would use up the broker links, and have to survive failovers. */
  async #poll<Result>(wait: ClassicWait, ask: (isWaiting: boolean) => Promise<Pending<Result>>) {
    const { clock } = this.#parts.host
    const startMs = clock.nowMs()
    let answeredAtMs: number | undefined
    for (;;) {
      const answer = await ask(answeredAtMs !== undefined).catch((error: unknown) => {
        const isPassing = isTransient(error, 'read') || hasCode(error, 'outcome-unknown')
        if (!isPassing || clock.nowMs() - (answeredAtMs ?? startMs) > FAILOVER_MS_MAX) throw error
        return undefined
      })
      wait.signal.throwIfAborted()
      if (answer === null) answeredAtMs = clock.nowMs()
      else if (answer !== undefined) return answer
      await sleep(clock, Math.min(POLL.maxMs, Math.max(POLL.minMs, POLL.share * (clock.nowMs() - startMs))))
      wait.signal.throwIfAborted()
      wait.pay()
    }
  }
}
