import { RESTORE_PAUSE_MS } from '../../../../src/services/metadata/operations/operation-reconciler.ts'
import type { AnyReplica } from '../../../../src/replication/hosting/group-kind.ts'
import { Partition } from '../../../../src/services/log/replica/partition.ts'
import type { Configuration } from '../../../../src/consensus/paxos/state.ts'
import { CONTROLLER_GROUP, type BrokerId, type GroupId } from '../../../../src/base/ids.ts'
import {
  isInternalTopic,
  SCHEDULES_TOPIC,
  REPLICATION_FACTOR_DEFAULT,
  replicationFactorOf,
  type Topic,
} from '../../../../src/base/topic.ts'
import { WALL_START_MS } from '../../harness/machine.ts'
import type { BrokerProcess } from '../broker/broker.ts'
import type { BrokersContext } from '../context.ts'
import { changesMembers } from '../swarm.ts'

/** More than a run creates. */
const TOPICS_MAX = 1_000_000
/**
 * The timers of an idle broker: heartbeats, disk space, consistency checks, saving the peers' journal positions, two
 * controller loops, peer reachability, and the checks of the clock, the seeds, the health and the lanes, and the next purge.
 */
const TIMERS_MAX = 12
/** Additional timers after membership changes: polling by a metadata learner, and notifying removed brokers. */
const CHANGE_TIMERS_MAX = 5

/** The topics in one broker's metadata. */
export function topicsOf(process: BrokerProcess): readonly Topic[] {
  return process.composition.ports.topics.list({ prefix: '', after: '', limit: TOPICS_MAX })
}

/** A workload has topics with this prefix to itself, and checks their records. */
export const OWN_TOPIC_PREFIX = 'own-'

/** The topics that all clients use. */
export function sharedTopicsOf(process: BrokerProcess): readonly Topic[] {
  return topicsOf(process).filter(({ name }) => !name.startsWith(OWN_TOPIC_PREFIX))
}

export function replicasOf({ composition }: BrokerProcess): readonly AnyReplica[] {
  const { registry } = composition.node
  const partitions = [...registry.partitions()].map(({ replica }) => replica)
  const controller = registry.replica(CONTROLLER_GROUP)
  return controller === undefined ? partitions : [controller, ...partitions]
}

/** The voters of the newest configuration that any broker knows. Undefined if no broker has a replica of the group. */
export function votersOf(context: BrokersContext, group: GroupId): readonly BrokerId[] | undefined {
  let newest: Configuration | undefined
  for (const { process } of context.brokers.values()) {
    const configuration = process?.composition.node.registry.replica(group)?.paxos.configuration
    if (configuration !== undefined && configuration.number > (newest?.number ?? -1)) newest = configuration
  }
  return newest?.voters.map(({ broker }) => broker)
}

/**
 * Whether the broker's disk can be lost safely: each group in which it votes has two other voters that are not leaving.
 */
export function isDispensable(context: BrokersContext, id: BrokerId): boolean {
  const groups = new Set<GroupId>()
  const leaving = new Set<BrokerId>()
  for (const { process } of context.brokers.values()) {
    if (process === undefined) continue
    for (const { group } of replicasOf(process)) groups.add(group)
    for (const { id: broker, membership } of process.composition.control?.group.metadata.brokers() ?? [])
      if (membership !== 'active') leaving.add(broker)
  }
  return [...groups].every((group) => {
    const voters = votersOf(context, group) ?? []
    return !voters.includes(id) || voters.filter((voter) => voter === id || !leaving.has(voter)).length >= 3
  })
}

/** Returns undefined if no operation is running and each broker has exactly its assigned replicas. */
export function whyNotPlaced(context: BrokersContext): string | undefined {
  for (const { id, process, isReady } of context.brokers.values()) {
    if (process === undefined || !isReady) return `broker ${id} is not ready`
    const { node, control } = process.composition
    const metadata = control!.group.metadata
    const [operation] = metadata.runningOperations()
    if (operation !== undefined) return `broker ${id} knows a running operation: ${JSON.stringify(operation)}`
    const [change] = metadata.changing()
    if (change !== undefined) return `broker ${id} knows a change: ${JSON.stringify(change)}`
    for (const topic of metadata.topics())
      for (const { partition, group, replicas } of topic.partitions)
        if (replicas.includes(id) !== (node.registry.partition(group) !== undefined))
          return `broker ${id} holds ${topic.name}/${partition} (g${group}), which is placed on ${replicas.join(', ')}, or does not`
  }
  return undefined
}

/**
 * Returns undefined if no partition lacks a replica that a broker could take. An idle controller looks for such
 * partitions only once a second, so a cluster can seem settled just before it starts to restore them.
 */
export function whyNotReplicated(context: BrokersContext): string | undefined {
  for (const { id, process, isReady } of context.brokers.values()) {
    if (process === undefined || !isReady) return `broker ${id} is not ready`
    const { metadata } = process.composition.control!.group
    const isPostponed = metadata
      .operations()
      .some(
        ({ subject, state, endedAtMs = 0 }) =>
          subject.kind === 'restore-replicas' &&
          state === 'cancelled' &&
          Math.abs(WALL_START_MS + context.queue.nowMs - endedAtMs) < RESTORE_PAUSE_MS,
      )
    if (isPostponed) continue
    const active = metadata.brokers().filter(({ membership }) => membership === 'active')
    for (const { name, partitions } of metadata.topics())
      for (const placement of partitions) {
        const { partition, replicas } = placement
        const least = isInternalTopic(name) ? REPLICATION_FACTOR_DEFAULT : 1
        const isShort = replicas.length < Math.max(least, replicationFactorOf(placement))
        if (isShort && active.some((broker) => !replicas.includes(broker.id)))
          return `broker ${id} knows that ${name}/${partition} is only on ${replicas.join(', ')}`
      }
  }
  return undefined
}

/** Returns undefined if all replicas of each group have committed the same log. */
export function whyNotConverged(context: BrokersContext): string | undefined {
  const lastSlots = new Map<GroupId, number>()
  const leaderCounts = new Map<GroupId, number>()
  const topics = new Set<string>()
  for (const broker of context.brokers.values()) {
    const { process } = broker
    if (process === undefined || !broker.isReady) return `broker ${broker.id} is not ready`
    topics.add(JSON.stringify(topicsOf(process)))
    for (const replica of replicasOf(process)) {
      const { group, paxos, isLeader } = replica
      leaderCounts.set(group, (leaderCounts.get(group) ?? 0) + (isLeader ? 1 : 0))
      const lastSlot = lastSlots.get(group) ?? paxos.lastSlot
      lastSlots.set(group, lastSlot)
      if (paxos.isVoter && process.composition.node.registry.get(group, Partition)?.isCurrent === false)
        return `g${group} broker ${broker.id} does not serve reads itself`
      if (paxos.damagedCount > 0)
        return `g${group} broker ${broker.id}: ${paxos.damagedCount} entries are damaged`
      if (paxos.lastSlot !== lastSlot || paxos.commit !== lastSlot)
        return `g${group} broker ${broker.id}: ${paxos.role} ${paxos.status}, commit ${paxos.commit}, through ${paxos.lastSlot} of ${lastSlot}`
    }
  }
  if (topics.size !== 1) return `brokers know ${topics.size} different lists of topics`
  for (const [group, count] of leaderCounts) if (count !== 1) return `g${group} has ${count} leaders`
  return undefined
}

/** Returns undefined if all brokers are idle. An idle group has no timer and no entries in memory. */
export function whyNotIdle(context: BrokersContext, spareTimerCount = 0): string | undefined {
  for (const broker of context.brokers.values()) {
    const { process } = broker
    if (process === undefined) return `broker ${broker.id} does not run`
    // A metadata learner polls permanently.
    const all = replicasOf(process)
    const voting = all.filter(({ paxos }) => paxos.isVoter)
    for (const { group, paxos } of voting)
      if (paxos.deadlineMs !== undefined || paxos.memoryBytes > 0)
        return `g${group} broker ${broker.id}: ${paxos.role}, tick at ${paxos.deadlineMs}, ${paxos.memoryBytes} bytes`
    const sweeps = process.composition.node.metadata.topic('_synod.transactions') === undefined ? 0 : 1
    // A broker follows the leadership of each shard of schedules, and its leader waits for the next due time.
    const shards = process.composition.node.metadata.topic(SCHEDULES_TOPIC)?.partitions.length ?? 0
    // A coordinator looks for abandoned Kafka groups once more after the last one is gone.
    const coordinators = process.composition.services.provided?.coordinators.all() ?? []
    const expiries = coordinators.filter(({ kafkaExpiry }) => kafkaExpiry.isScheduled).length
    const spare = sweeps + expiries + 2 * shards + (changesMembers(context.swarm) ? CHANGE_TIMERS_MAX : 0)
    if (process.clock.timerCount > TIMERS_MAX + spare + spareTimerCount)
      return `broker ${broker.id} has ${process.clock.timerCount} timers`
    if (process.store.isSyncing) return `broker ${broker.id} writes`
  }
  return undefined
}
