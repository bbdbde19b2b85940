import { computed, signal } from '@preact/signals'
import { withEvents, type Cluster, type ClusterEvent, type Snapshot } from './cluster-state.ts'
import { openStream } from './streams.ts'
import type { Problem } from './types.ts'

/** The cluster as the current broker sees it, live. Undefined until the first snapshot. It stays while no broker responds. */
export const cluster = signal<Cluster | undefined>(undefined)
/** Why the cluster's feed has stopped. */
export const clusterProblem = signal<Problem | undefined>(undefined)

/** How far the cluster's clock is ahead of the browser's. */
export const clockOffsetMs = signal(0)

/** The ids of the dead brokers, joined into a string so that components render again only when the set changes. */
const downIds = computed(() =>
  (cluster.value?.brokers ?? []).flatMap(({ id, state }) => (state === 'dead' ? id : [])).join(' '),
)

export function isBrokerDown(broker: string | number): boolean {
  return downIds.value.split(' ').includes(String(broker))
}

/** The brokers that accept no records as leaders, because their disks are nearly full. */
export function fullBrokers(): string[] {
  return (cluster.value?.brokers ?? []).flatMap(({ id, disk }) => (disk === 'full' ? id : []))
}

openStream('feed', { feed: 'cluster' }, (update) => {
  clusterProblem.value = update.problem
  if (update.problem !== undefined) return
  const events = update.events as (Snapshot | ClusterEvent)[]
  if (events[0]?.type === 'snapshot') clockOffsetMs.value = Date.parse(events[0].time) - Date.now()
  cluster.value = withEvents(cluster.peek(), events)
})
