import { toBytes } from '../../src/base/codec/layout.ts'
import { place, type BrokerLoad } from '../../src/services/metadata/placement/placement.ts'
import type { Heartbeat } from '../../src/consensus/detector/heartbeat.ts'
import { GOSSIP_MAX } from '../../src/consensus/detector/seen-stores.ts'
import { STARTS_MAX } from '../../src/consensus/detector/starts.ts'
import { HEARTBEAT } from '../../src/replication/transport/codec/heartbeat-codec.ts'
import { brokerId, type BrokerId, type StoreId } from '../../src/base/ids.ts'

const REPLICATION_FACTOR = 3
const HEARTBEATS_PER_SECOND = 10
/** A boot id is a UUID. */
const UUID_LENGTH = 36

export interface PlacementFigures {
  readonly replicasMin: number
  readonly replicasMax: number
  readonly leadersMin: number
  readonly leadersMax: number
  /** The fewest brokers that share the leaderships of any one failed broker. */
  readonly heirsMin: number
  /** The most leaderships that one broker takes over from any one failed broker. */
  readonly inheritedMax: number
}

/** Runs the real placement for a new cluster. */
export function placementFigures(
  brokerCount: number,
  domainCount: number,
  partitionCount: number,
): PlacementFigures {
  const brokers: BrokerLoad[] = idsOf(brokerCount).map((id) => ({
    id,
    failureDomain: `d${id % domainCount}`,
    replicaCount: 0,
    leaderCount: 0,
  }))
  const sets = place({ partitionCount, replicationFactor: REPLICATION_FACTOR, brokers, seed: 1 })
  const replicas = new Map(brokers.map(({ id }) => [id, 0]))
  const leaders = new Map(replicas)
  const heirs = new Map(brokers.map(({ id }) => [id, new Map<BrokerId, number>()]))
  for (const set of sets) {
    for (const id of set) replicas.set(id, replicas.get(id)! + 1)
    const [leader, second] = set
    leaders.set(leader!, leaders.get(leader!)! + 1)
    const inherited = heirs.get(leader!)!
    inherited.set(second!, (inherited.get(second!) ?? 0) + 1)
  }
  return {
    replicasMin: Math.min(...replicas.values()),
    replicasMax: Math.max(...replicas.values()),
    leadersMin: Math.min(...leaders.values()),
    leadersMax: Math.max(...leaders.values()),
    heirsMin: Math.min(...[...heirs.values()].map((each) => each.size)),
    inheritedMax: Math.max(...[...heirs.values()].flatMap((each) => [...each.values()])),
  }
}

export interface HeartbeatFigures {
  /** The encoded size of a heartbeat, without frame, HTTP and TCP overhead. */
  readonly payloadBytes: number
  readonly clusterMessagesPerSecond: number
  readonly brokerBytesPerSecond: number
}

/** Every 100 ms, each broker sends each peer a heartbeat that lists all its live peers. */
export function heartbeatFigures(brokerCount: number): HeartbeatFigures {
  const payloadBytes = encodedHeartbeat(brokerCount).length
  const peers = brokerCount - 1
  return {
    payloadBytes,
    clusterMessagesPerSecond: brokerCount * peers * HEARTBEATS_PER_SECOND,
    brokerBytesPerSecond: peers * HEARTBEATS_PER_SECOND * payloadBytes,
  }
}

/** A heartbeat of maximum size, as in a long-running cluster. */
export function encodedHeartbeat(brokerCount: number): Buffer {
  const bootId = 'b'.repeat(UUID_LENGTH)
  const storeId = 'a'.repeat(32) as StoreId
  const lsn = 1_000_000_000
  const heartbeat: Heartbeat = {
    bootId,
    sequence: 10_000_000,
    acknowledged: 10_000_000,
    wallMs: 1_767_225_600_000,
    heard: idsOf(brokerCount - 1),
    stalled: false,
    draining: false,
    full: false,
    store: {
      storeId,
      starts: Array.from({ length: STARTS_MAX }, () => ({ bootId, recovered: lsn })),
      durableLsn: lsn,
      isFenced: false,
      view: { bootId, lost: 0 },
      seen: Array.from({ length: GOSSIP_MAX }, () => ({ storeId, bootId, lsn })),
    },
  }
  return toBytes(HEARTBEAT, heartbeat)
}

function idsOf(count: number): BrokerId[] {
  return Array.from({ length: count }, (_, index) => brokerId(index + 1))
}
