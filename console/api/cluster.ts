import { computed, signal } from '@preact/signals'
import { withEvents, type Cluster, type ClusterEvent } from './cluster-state.ts'
import { openStream } from './streams.ts'
import type { Problem } from './types.ts'

/** The cluster as the current broker sees it, live. Undefined until the first snapshot. It stays while no broker responds. */
export const cluster = signal<Cluster | undefined>(undefined)
/** Why the cluster's feed has stopped. */
export const clusterProblem = signal<Problem | undefined>(undefined)

/** A string, so that its readers render again only when it changes. */
const downIds = computed(() =>
  (cluster.value?.brokers ?? []).flatMap(({ id, state }) => (state === 'dead' ? id : [])).join(' '),
)

export function isBrokerDown(broker: string | number): boolean {
  return downIds.value.split(' ').includes(String(broker))
}

openStream('feed', { feed: 'cluster' }, (update) => {
  clusterProblem.value = update.problem
  if (update.problem === undefined)
    cluster.value = withEvents(cluster.peek(), update.events as ClusterEvent[])
})
