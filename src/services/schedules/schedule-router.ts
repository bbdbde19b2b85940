import { crc32 } from 'node:zlib'
import { SynodError } from '../../base/errors.ts'
import type { GroupId } from '../../base/ids.ts'
import type { Holder } from '../../base/pools/holder.ts'
import type { PartitionPlacement, Topic } from '../../base/topic.ts'
import type { Node } from '../../replication/node.ts'
import { withStartDeadline, type CallDefinition } from '../../replication/routing/call.ts'
import { Shards, type ShardSource } from '../../replication/shards/shards.ts'
import { keyHash } from '../log/port/key-hash.ts'
import type { Metadata } from '../metadata/machine/metadata.ts'
import { scheduleNotFound } from './changes.ts'
import type { Schedules } from './port/schedules.ts'
import type { ShardLeader } from './shard-leader.ts'

const CALL_MS = 10_000

/** Implements the `Schedules` port at any broker. All schedules of a topic are in one shard, and calls run at its leader. */
export function scheduleRouter(node: Node<Metadata>, source: ShardSource<ShardLeader>): Schedules {
  const reword = { 'outcome-unknown': unconfirmed }
  const shards = new Shards(node, { ...source, subject: 'schedule', timeoutMs: CALL_MS, reword })
  const calls = defineCalls(shards)
  const find = async (topic: Topic) => shardOf(await shards.all(), topic)
  const holding = async (topic: Topic, name: string) => {
    const shard = await find(topic)
    if (shard === undefined) throw scheduleNotFound(name)
    return shard
  }
  return {
    async put(topic, request, holder) {
      shards.requireWritable()
      return calls.put(shardOf(await shards.create(), topic)!, { ...request, topic: idOf(topic), holder })
    },
    cancel: async (topic, target, holder) =>
      calls.cancel(await holding(topic, target.name), { ...target, topic: idOf(topic), holder }),
    move: async (topic, target, holder) =>
      calls.move(await holding(topic, target.name), { ...target, topic: idOf(topic), holder }),
    get: async (topic, name, holder) =>
      calls.get(await holding(topic, name), { name, topic: idOf(topic), holder }),
    async list(topic, query, holder) {
      const shard = await find(topic)
      return shard === undefined
        ? { items: [], total: 0 }
        : calls.list(shard, { ...query, topic: idOf(topic), holder })
    },
    async ownedBy(group, holder) {
      const parts = await Promise.all(
        (await shards.all()).map((shard) => calls.ownedBy(shard, { group, holder })),
      )
      return parts.flat().sort((a, b) => (a.topic < b.topic ? -1 : 1))
    },
    async transfer(group, to, holder) {
      shards.requireWritable()
      for (const shard of await shards.all())
        for (let step = { next: 0, isDone: false }; !step.isDone;)
          step = await calls.transfer(shard, { group, to, from: step.next, holder })
    },
    async erase(topic, keys, holder) {
      const all = await shards.all()
      const { clusterId } = node.metadata
      const keyHashes = keys.map((key) => keyHash(clusterId, key))
      const ends = all.map(async (shard) => {
        const isHome = topic !== undefined && keys.length > 0 && shardOf(all, topic) === shard
        const request = { topic: isHome ? idOf(topic) : undefined, clusterId, keyHashes, holder }
        let step = { next: 0, isDone: false }
        while (!step.isDone) step = await calls.erase(shard, { ...request, from: step.next })
        return { group: shard.group, beforeOffset: step.next }
      })
      return (await Promise.all(ends)).filter(({ beforeOffset }) => beforeOffset > 0)
    },
  }
}

/** Defines the calls to a shard's leader. They bypass this broker's concurrency limit, as the leader bounds waiting changes itself. */
function defineCalls(shards: Shards<ShardLeader>) {
  const define = <Request, Reply>(
    name: string,
    effect: CallDefinition<Request, Reply>['effect'],
    method: (leader: ShardLeader) => (request: Request) => Promise<Reply>,
  ) => {
    const call = withStartDeadline(
      shards.define(`schedules.${name}`, effect, (leader, request) => method(leader)(request)),
    )
    return (shard: PartitionPlacement, request: Request & { readonly holder: Holder }) =>
      shards.atShard(shard, call, request, 0, request.holder)
  }
  return {
    // Retry a put only if it has a request id. Otherwise the retry could overwrite what another caller has stored meanwhile.
    put: define(
      'put',
      ({ requestId }: Parameters<ShardLeader['put']>[0]) =>
        requestId === '' ? 'not-idempotent' : 'idempotent',
      (leader) => leader.put.bind(leader),
    ),
    cancel: define('cancel', 'not-idempotent', (leader) => leader.cancel.bind(leader)),
    move: define('move', 'not-idempotent', (leader) => leader.move.bind(leader)),
    get: define('get', 'read-only', (leader) => leader.get.bind(leader)),
    list: define('list', 'read-only', (leader) => leader.list.bind(leader)),
    ownedBy: define('ownedBy', 'read-only', (leader) => leader.ownedBy.bind(leader)),
    transfer: define('transfer', 'idempotent', (leader) => leader.transfer.bind(leader)),
    erase: define('erase', 'idempotent', (leader) => leader.erase.bind(leader)),
  }
}

function idOf({ partitions }: Topic): GroupId {
  return partitions[0]!.group
}

/** The shard that stores a topic's schedules. This mapping must never change, or stored schedules would no longer be found. */
function shardOf(shards: readonly PartitionPlacement[], topic: Topic): PartitionPlacement | undefined {
  return shards[crc32(String(idOf(topic))) % shards.length]
}

function unconfirmed(cause: SynodError): SynodError {
  const detail = 'The change of the schedule was not confirmed, so it may or may not be stored.'
  const hint = 'Repeat the request with the same Idempotency-Key, or look at the schedule.'
  return new SynodError(cause.code, detail, { hint, isSafeToRetry: cause.isSafeToRetry, cause })
}
