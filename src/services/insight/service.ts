import { SynodError } from '../../base/errors.ts'
import { CONTROLLER_GROUP, type BrokerId } from '../../base/ids.ts'
import { Throttle } from '../../base/time/throttle.ts'
import type { Node, RunningService } from '../../replication/node.ts'
import type { Inspector } from '../../replication/routing/inspect.ts'
import type { MetadataGroup } from '../metadata/machine/metadata-group.ts'
import type { Metadata } from '../metadata/machine/metadata.ts'
import type { Topics } from '../metadata/port/topics.ts'
import { ClusterEvents } from './cluster-events.ts'
import { clusterStatus, describePartitions, paxosState } from './cluster-status.ts'
import { Survey } from './cluster-view.ts'
import type { DiskStats } from './port/statistics.ts'
import { clusterStatistics } from './statistics.ts'
import { assessStop } from './stop-checks.ts'
import { Traces } from './traces.ts'

interface Uses {
  readonly metadataGroup: MetadataGroup
  readonly inspector: Inspector
}

/** Shows the state of the cluster, and changes nothing. */
export function insightService(node: Node<Metadata>, { disk }: { readonly disk: DiskStats }) {
  return ({ metadataGroup, inspector }: Uses) => {
    const survey = new Survey(node)
    // Checks of whether a broker can safely stop have their own throttle. Behind other requests, their data would go stale.
    const stopChecks = new Throttle(node.clock)
    const status = clusterStatus(node, survey)
    const events = new ClusterEvents({ ...node, group: metadataGroup, status, survey })
    const traces = new Traces(node)
    const topics: Pick<Topics, 'describe' | 'paxos' | 'trace'> = {
      describe: async (topic) => describePartitions(topic, await survey.partitions(topic.partitions)),
      async paxos(topic, partition) {
        const [state, past] = await Promise.all([
          paxosState({ self: node.self.broker, survey, inspector }, topic, partition),
          traces.past(topic.partitions[partition]!.group),
        ])
        return { ...state, ...past }
      },
      trace: (topic, partition, slot) => traces.watch(topic.partitions[partition]!.group, slot),
    }
    const cluster = {
      ...status,
      watch: events.watch.bind(events),
      async paxos() {
        const state = await inspector.leaderState({ group: CONTROLLER_GROUP, replicas: metadataGroup.voters })
        if (state === undefined) throw new SynodError('no-leader', 'The cluster has no controller.')
        return state
      },
      async checkStop(broker: BrokerId) {
        const view = await survey.leaders()
        return stopChecks.run(() => assessStop(broker, view, status.brokers(), node.metadata))
      },
    }
    return {
      ports: { topics, cluster, statistics: clusterStatistics(node, survey, disk) },
      provides: {},
      ready: () => events.caughtUp(),
      stop: () => events.stop(),
    } satisfies RunningService
  }
}
