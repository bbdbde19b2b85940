import { isInternalTopic, type Topic } from '../../base/topic.ts'
import type { Node, RunningService } from '../../replication/node.ts'
import type { GroupState, Inspector } from '../../replication/routing/inspect.ts'
import type { MetadataGroup } from '../metadata/machine/metadata-group.ts'
import type { Metadata } from '../metadata/machine/metadata.ts'
import type { Leaderships } from '../metadata/placement/leadership-reports.ts'
import type { PartitionState, Topics } from '../metadata/port/topics.ts'
import { ClusterStatus } from './cluster-status.ts'
import { ClusterEvents } from './cluster-events.ts'
import { statisticsService } from './statistics/service.ts'
import type { Sources } from './statistics/sources.ts'
import { StopChecks } from './stop-checks.ts'
import { Traces } from './traces.ts'

interface Uses {
  readonly metadataGroup: MetadataGroup
  readonly inspector: Inspector
  readonly leaderships: Leaderships
}

/** Shows the state of the cluster, and changes nothing. */
export function insightService(node: Node<Metadata>, { disk }: Pick<Sources, 'disk'>) {
  return ({ metadataGroup: group, inspector, leaderships }: Uses) => {
    const { metadata, router } = node
    const parts = { ...node, self: node.self.broker, group }
    const status = new ClusterStatus({
      ...parts,
      leaderships,
      fencedReason: () => node.voteEligibility.reason,
    })
    const events = new ClusterEvents({ ...parts, status })
    const stopChecks = new StopChecks({ ...node, brokers: () => status.members() })
    const traces = new Traces(node)
    const statistics = statisticsService({
      ...node,
      disk,
      liveBrokers: () =>
        metadata.brokers().flatMap(({ id }) => (router.calls.routes.reaches(id) ? [id] : [])),
      isInternal: (partition) => isInternalTopic(metadata.partition(partition)?.topic.name ?? ''),
    })
    const topics: Pick<Topics, 'describe' | 'paxos' | 'trace'> = {
      describe: async (topic) => describe(topic, await inspector.topic(topic)),
      paxos: async (topic, partition) => {
        const past = traces.past(topic.partitions[partition]!.group)
        return Object.assign(...(await Promise.all([inspector.partition(topic, partition), past])))
      },
      trace: (topic, partition, slot) => traces.watch(topic.partitions[partition]!.group, slot),
    }
    const cluster = {
      controller: status.controller.bind(status),
      name: status.name.bind(status),
      featureLevel: status.featureLevel.bind(status),
      brokers: status.members.bind(status),
      describe: status.describe,
      watch: events.watch.bind(events),
      checkStop: stopChecks.check.bind(stopChecks),
    }
    return {
      ports: { topics, cluster, statistics },
      provides: { status, events, stopChecks, traces, statistics },
      ready: () => events.caughtUp(),
      stop: () => events.stop(),
    } satisfies RunningService
  }
}

function describe(topic: Topic, states: readonly (GroupState | undefined)[]): readonly PartitionState[] {
  return topic.partitions.map(({ partition, replicas }) => {
    const state = states[partition]
    const isLeaders = state?.role === 'leader'
    const whole = state?.isPartial === true ? undefined : state
    return {
      partition,
      leader: state?.leader,
      replicas,
      inSync: isLeaders
        ? state.replicas.filter((voter) => voter.inSync).map((voter) => voter.broker)
        : undefined,
      logStart: whole?.logStart,
      highWatermark: whole?.highWatermark,
      sizeBytes: whole?.sizeBytes,
    }
  })
}
