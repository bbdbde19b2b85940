import type { Schemas } from './types.ts'

/** The most cluster events that the page keeps. It is enough for the whole history that a broker keeps. */
const EVENTS_MAX = 2_000

export type Snapshot = Schemas['SnapshotEvent']
export type ClusterEvent =
  Schemas[`${'Broker' | 'Leader' | 'Controller' | 'Replica' | 'Topic' | 'Operation'}Event`]

/** The latest snapshot, and the events that led to it, oldest first. */
export interface Cluster extends Snapshot {
  readonly events: readonly ClusterEvent[]
}

/** Applies a batch of the cluster's feed. */
export function withEvents(
  before: Cluster | undefined,
  batch: readonly (Snapshot | ClusterEvent)[],
): Cluster | undefined {
  let snapshot: Snapshot | undefined = before
  let events = [...(before?.events ?? [])]
  for (const event of batch) {
    if (event.type === 'snapshot') snapshot = event
    else events.push(event)
    if (event.type === 'snapshot' && event.reset) events = []
  }
  // The events of different brokers arrive in any order.
  events.sort((one, other) => Date.parse(one.time) - Date.parse(other.time))
  return snapshot && { ...snapshot, events: events.slice(-EVENTS_MAX) }
}
