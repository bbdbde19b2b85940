import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { CLUSTER_OWNER } from '../../../support/operator.ts'
import type { TopicConfig } from '../../../../src/base/topic-settings.ts'
import { Shard } from '../../../../src/services/groups/coordinator/shard.ts'
import { shardIndex } from '../../../../src/services/groups/shard-router.ts'
import type { Fetched, FetchRequest, Settlement } from '../../../../src/services/groups/port/groups.ts'
import type { GroupConfig, GroupMode } from '../../../../src/services/groups/port/settings.ts'
import type { Selection } from '../../../../src/services/log/port/selection.ts'
import { TestCluster, type ClusterOptions } from '../../../support/cluster.ts'

interface SceneOptions extends ClusterOptions {
  readonly mode?: GroupMode
  readonly group?: Partial<GroupConfig>
  readonly selection?: Selection
  readonly topic?: Partial<TopicConfig>
  readonly partitions?: number
  readonly replicationFactor?: number
}

export const PLAIN_SPEC = { mode: undefined, config: {}, starts: [] }
export const ALL_GROUPS = { topic: undefined, prefix: '', after: undefined, limit: 10_000, grants: ['admin'] }

/** An in-memory cluster with the topic 'orders' and its group 'mailer'. Calls go through a broker that does not coordinate it. */
export async function groupScene(t: TestContext, options: SceneOptions = {}) {
  const { mode = 'queue', partitions = 1, replicationFactor } = options
  const cluster = await TestCluster.start(t, { ...options, config: { groupShards: 2, ...options.config } })
  const first = cluster.services(1)
  const { topic } = await cluster.finish(
    first.directory.create('orders', { partitions, replicationFactor, config: options.topic ?? {} }),
  )
  const ref = { topic, name: 'mailer' }
  const config = { leaseMs: 5_000, ...options.group }
  const spec = { mode, selection: options.selection, config, deadLetterOwner: CLUSTER_OWNER, starts: [] }
  await cluster.finish(first.groups.create(ref, spec))
  await cluster.until(() => {
    for (const { group, replicas } of topic.partitions)
      for (const id of replicas) assert.ok(cluster.broker(id).node.router.reachesLeader(group))
  })
  const shards = cluster.broker(1).node.metadata.topic('_synod.groups')!.partitions
  const shardId = shards[shardIndex(ref.name, shards.length)]!.group
  const coordinator = () => cluster.others().find((id) => shard(id).replica.isLeader)!
  const shard = (at: number = coordinator()): Shard => cluster.broker(at).node.registry.get(shardId, Shard)!
  const [gateway, third] = cluster.others(coordinator()) as [number, number]
  const groups = (at = gateway) => cluster.services(at).groups
  const startFetch = (more: Partial<FetchRequest> = {}, at = gateway) =>
    groups(at).fetch(ref, {
      mode,
      limit: 10,
      bytesMax: 1_000_000,
      waitMs: 60_000,
      signal: undefined,
      ...more,
    })
  return {
    cluster,
    topic,
    ref,
    gateway,
    third,
    coordinator,
    shard,
    groups,
    startFetch,
    fetch: (more: Partial<FetchRequest> = {}, at = gateway) =>
      cluster.finish(startFetch({ waitMs: 0, ...more }, at)),
    settle: (settlement: Settlement, at = gateway) => cluster.finish(groups(at).settle(ref, settlement)),
    describe: () => cluster.finish(groups().describe(ref)),
    /** One record for each character. */
    produce: (letters: string, partition = 0) =>
      cluster.finish(cluster.append(gateway, topic, letters.split(''), { partition })),
    waiting: (count: number) =>
      cluster.until(() =>
        assert.equal(cluster.services(coordinator()).coordinators.of(shardId).fetches.waitingCount, count),
      ),
  }
}

export function valuesOf({ records }: Fetched): string {
  return records.map(({ record }) => Buffer.from(record.value).toString()).join('')
}

export function all({ delivery }: Fetched, as: 'done' | 'failed', more = {}): Settlement {
  return { delivery: delivery!, rest: { as, ...more } }
}

/** Records the requests between brokers from now on. */
export function watchRequests(cluster: TestCluster) {
  const seen = { kinds: [] as string[], pending: 0, pendingMax: 0, afterReply: (_kind: string): void => {} }
  for (const { transport } of cluster.brokers) {
    const send = transport.request.bind(transport)
    transport.request = async (to, request, options) => {
      seen.kinds.push(request.kind)
      seen.pendingMax = Math.max(seen.pendingMax, ++seen.pending)
      const reply = await send(to, request, options).finally(() => seen.pending--)
      seen.afterReply(request.kind)
      return reply
    }
  }
  return seen
}
