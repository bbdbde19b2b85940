import { ERROR_CODES } from '../base/error-codes.ts'
import type { UsageTable } from '../services/access/limits/usage.ts'
import type { Metadata } from '../services/metadata/machine/metadata.ts'
import type { AuditLog } from '../services/access/audit/audit-log.ts'
import type { Metrics, Sample } from '../base/observability/metrics.ts'
import type { HttpTransport } from '../replication/transport/http-transport.ts'
import { CONDITION_NAMES } from '../base/observability/health.ts'
import type { BrokerId } from '../base/ids.ts'
import type { DiskMonitor } from './monitors/disk-monitor.ts'
import { partitionHealth, type PartitionHealth } from './monitors/health-monitor.ts'
import type { Composition } from './composition.ts'
import type { Node } from '../replication/node.ts'
import { secretFingerprint, type BrokerSecrets } from './secrets.ts'

export function describeMetrics(
  metrics: Metrics,
  parts: { readonly node: Node<Metadata>; readonly transport: HttpTransport; readonly disk: DiskMonitor },
): void {
  const { node, transport, disk } = parts
  const { registry, store } = node
  const { queued } = node.host
  const { gauge, counter } = metrics
  const usage = () => store.usage()
  const checks = node.consistencyChecks
  gauge('replicas', 'Partition replicas on this broker.', () => registry.replicaCount)
  gauge('leaders', 'Partitions that this broker leads.', () => registry.leaderCount)
  counter('consistency_checks_total', 'Consistency check messages sent to peers.', () => checks.sentCount)
  counter(
    'consistency_check_failures_total',
    'Consistency checks that found a difference between replicas. Must stay 0.',
    () => checks.differenceCount,
  )
  gauge('append_queue_bytes', 'Bytes waiting to be proposed.', () => queued.bytes)
  counter('journal_bytes_total', 'Bytes appended to the journal.', () => usage().journalBytes)
  counter('journal_syncs_total', 'Journal syncs. Each can cover many writes.', () => usage().syncCount)
  counter('journal_synced_writes_total', 'Journal writes made durable.', () => usage().syncedWriteCount)
  gauge(
    'journal_oldest_pending_seconds',
    'Age of the oldest write that is not synced yet.',
    () => usage().oldestPendingMs / 1000,
  )
  gauge('damaged_entries', 'Corrupt log entries that are not repaired yet.', () => registry.damagedCount)
  counter('repaired_entries_total', 'Corrupt log entries that were repaired.', () => registry.repairedCount)
  gauge(
    'clock_correction_seconds',
    'Correction added to the local clock to match the majority of brokers. Normally 0.',
    () => node.time.correctionMs / 1000,
  )
  gauge('disk_free_bytes', 'Free space on the disk of the data folder.', () => disk.freeBytes ?? 0)
  gauge('disk_size_bytes', 'The size of that disk.', () => disk.sizeBytes ?? 0)
  node.traffic.describe(metrics, {
    errorCodes: ERROR_CODES,
    hasTopic: (name) => node.metadata.topic(name) !== undefined,
  })
  describeHeartbeats(metrics, node)
  const { lanes } = transport.counters()
  for (const lane of Object.keys(lanes) as (keyof typeof lanes)[]) {
    const counts = () => transport.counters().lanes[lane]
    counter(`lane_${lane}_frames_sent_total`, `Frames sent on the ${lane} lanes.`, () => counts().framesOut)
    counter(`lane_${lane}_bytes_sent_total`, `Bytes sent on the ${lane} lanes.`, () => counts().bytesOut)
    counter(`lane_${lane}_dropped_total`, `Frames dropped on the ${lane} lanes.`, () => counts().dropped)
  }
}

/** Registers the health gauges, such as `ready`. Unlike the `condition` metric, they are current even before there is a controller. */
export function describeHealthMetrics({ gauge, labelled }: Metrics, { node, ports }: Composition): void {
  const { conditions, heartbeats, metadata, self } = node
  const peers = () => metadata.brokers().filter(({ id }) => id !== self.broker)
  gauge('ready', '1 if /readyz passes.', () => Number(ports.cluster.health().ready))
  gauge('controller_known', '1 if this broker reaches a controller.', () =>
    Number(ports.cluster.controller() !== undefined),
  )
  gauge('peers', 'The other members of the cluster.', () => peers().length)
  gauge(
    'peers_reachable',
    'The peers with which heartbeats pass in both directions.',
    () => peers().filter(({ id }) => heartbeats.view?.peers.get(id)?.links.has(self.broker)).length,
  )
  labelled('condition', '1 while an unhealthy state lasts.', ['name', 'peer'], async () => [
    ...CONDITION_NAMES.map((name): Sample => [[name, ''], 0]),
    ...conditions.current().map(({ name, peer }): Sample => [[name, String(peer ?? '')], 1]),
  ])

  // Cache one scan of the partitions until the next microtask, so that all gauges of a scrape share it.
  let shared: PartitionHealth | undefined
  const partitions = () => {
    if (shared === undefined) queueMicrotask(() => (shared = undefined))
    return (shared ??= partitionHealth(node))
  }
  gauge(
    'partitions_without_leader',
    'Partitions of which this broker knows that it reaches no leader.',
    () => partitions().withoutLeader.length,
  )
  gauge(
    'partitions_under_replicated',
    'Partitions that this broker leads, and that have a replica out of sync.',
    () => partitions().underReplicated.length,
  )
  gauge(
    'partitions_below_min_in_sync',
    'Partitions that this broker leads, and that reject records because too few replicas are in sync.',
    () => partitions().belowMinInSync.length,
  )
  gauge(
    'replicas_stopped',
    'Replicas on this broker that have failed or diverged.',
    () => node.registry.stoppedAt(self.broker).length,
  )
  gauge(
    'replicas_unknown',
    'Replicas of the partitions that this broker leads whose progress it does not know.',
    () => partitions().unknownReplicaCount,
  )
}

export function describeAccessMetrics(metrics: Metrics, audit: AuditLog, usage: UsageTable): void {
  const family = (name: string, help: string, labels: string[], read: () => Sample[]) =>
    metrics.labelled(name, help, labels, () => Promise.resolve(read()))
  const samplesOf = (counts: ReadonlyMap<string, number>) =>
    Array.from(counts, ([label, count]): Sample => [[label], count])
  family('refusals_total', 'Requests and frames whose caller lacked a right.', ['right'], () =>
    samplesOf(audit.refusalCounts),
  )
  family('rate_limited_total', 'Requests that a limit rejected, and pauses of streams.', ['limit'], () =>
    samplesOf(usage.limitedCounts),
  )
  metrics.gauge(
    'audit_buffered_events',
    'Audit events that wait for the audit topic.',
    () => audit.bufferedCount,
  )
  metrics.counter(
    'audit_lost_total',
    'Audit events that are missing from the audit topic.',
    () => audit.lostCount,
  )
}

/** Histogram buckets for the seconds between heartbeats. Most lie between the defaults of `heartbeatMs` and `suspectMs`. */
const GAP_BUCKETS = [0.11, 0.125, 0.15, 0.175, 0.2, 0.25, 0.3, 0.4, 0.5, 0.75, 1, 2, 5]

function describeHeartbeats(metrics: Metrics, { heartbeats, clock }: Node): void {
  const gaps = metrics.histogram(
    'heartbeat_gap_seconds',
    'Time between two heartbeats of a peer.',
    GAP_BUCKETS,
  )
  const heardAtMs = new Map<BrokerId, number>()
  heartbeats.events.on('heartbeat', (from, isNewProcess) => {
    const [beforeMs, nowMs] = [heardAtMs.get(from), clock.nowMs()]
    if (beforeMs !== undefined && !isNewProcess) gaps.observe((nowMs - beforeMs) / 1000)
    heardAtMs.set(from, nowMs)
  })
  let suspicions = 0
  let before = heartbeats.view
  heartbeats.events.on('change', (view) => {
    for (const [peer, { alive }] of view.peers)
      if (!alive && before?.peers.get(peer)?.alive === true) suspicions++
    before = view
  })
  metrics.counter('peer_suspicions_total', 'How often a live peer fell silent or stopped.', () => suspicions)
}

export function describeSecretMetrics({ labelled }: Metrics, secrets: BrokerSecrets): void {
  labelled('tls_handshakes_total', 'New connections on ports with TLS.', ['listener', 'outcome'], async () =>
    secrets.ports.flatMap(({ port, handshakes }) =>
      Object.entries(handshakes).map(([outcome, count]): Sample => [[port, outcome], count]),
    ),
  )
  labelled(
    'certificate_expires_seconds',
    'Time until the certificate of a port expires. Negative after that.',
    ['listener'],
    async () =>
      secrets.expiries().map(({ listener, expiresInMs }) => [[listener], Math.floor(expiresInMs / 1000)]),
  )
  labelled(
    'internal_encryption',
    "How the broker connects to other brokers: 'certificates', 'secret', 'plaintext', or 'loopback' for plaintext within one machine.",
    ['kind'],
    async () => [[[secrets.encryption], 1]],
  )
  labelled(
    'cluster_secret_position',
    'Position of each cluster secret in its file. The broker signs with number 1.',
    ['fingerprint'],
    async () => {
      const distinct = new Set(secrets.cluster.all().map(secretFingerprint))
      return [...distinct].map((fingerprint, index) => [[fingerprint], index + 1])
    },
  )
}
