import type { BrokerId } from '../../../base/ids.ts'
import type { BrokerHealth } from '../../../base/observability/health.ts'
import type { BrokerStatus, Health, MemberStatus, PaxosState, StopCheck } from '../../../base/status.ts'
import type { ClusterEvent, ClusterFeedOptions } from './cluster-events.ts'
import type { Feed } from './feed.ts'

export interface Cluster {
  readonly broker: BrokerId
  readonly clusterId: string
  /** The cluster's time, in epoch milliseconds. It stays right if this machine's clock is wrong. */
  wallMs(): number
  /** The bounds of the true time. They are far apart while too few clocks are known to outvote a wrong one. */
  timeBounds(): { readonly earliestMs: number; readonly latestMs: number }
  /** The name that an operator has given to the cluster. `clusterName` adds the default. */
  name(): string | undefined
  /** The controller, as far as this broker knows. */
  controller(): BrokerId | undefined
  featureLevel(): number | undefined
  /** Lists the members. The cost does not depend on the number of partitions, because even unauthenticated requests need it. */
  brokers(): readonly MemberStatus[]
  /** Whether calls can reach a majority of these brokers now, directly or through a relay. This broker reaches itself. */
  reachesMajority(brokers: readonly BrokerId[]): boolean
  /** Whether this broker reaches neither a majority of the metadata's voters nor one of all members. */
  isInMinority(): boolean
  /** Like `brokers`, but also counts partitions, and asks each broker for its exact `leaderCount`. */
  describe(): Promise<readonly BrokerStatus[]>
  /** A snapshot and the recent history, then each change. It needs no majority. */
  watch(options: ClusterFeedOptions): Feed<ClusterEvent>
  /** The Paxos state of the metadata, at the controller. Errors: 'no-leader'. */
  paxos(): Promise<PaxosState>
  /** Whether writes would continue without this broker. */
  checkStop(broker: BrokerId): Promise<StopCheck>
  /** A broker is ready once it has recovered its store and registered with the controller. */
  health(): Health
  /** Asks every member for its own view, and has it probe its links. */
  gatherHealth(): Promise<readonly BrokerHealth[]>
}
