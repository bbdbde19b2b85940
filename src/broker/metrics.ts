import type { Metrics } from '../observability/metrics.ts'
import type { HttpTransport } from '../transport/http-transport.ts'
import type { DiskWatch } from './monitors/disk-watch.ts'
import type { Engine } from './engine.ts'

/** Numbers of the broker's parts for `/metrics`, asked at each scrape: none of them costs anything between two. */
export function describeMetrics(
  metrics: Metrics,
  parts: { readonly engine: Engine; readonly transport: HttpTransport; readonly disk: DiskWatch },
): void {
  const { engine, transport, disk } = parts
  const { registry, store } = engine
  const { queued } = engine.host
  const { gauge, counter } = namedIn(metrics)
  gauge('replicas', 'Partitions that this broker holds a replica of.', () => registry.replicaCount)
  gauge('leaders', 'Partitions that this broker leads.', () => registry.leaderCount)
  counter(
    'consistency_checks_total',
    'Messages by which this broker told others what it holds, for comparison.',
    () => engine.digests.sentCount,
  )
  counter(
    'consistency_check_failures_total',
    'Times at which another broker held something else at the same slot: never, unless data is damaged.',
    () => engine.digests.differenceCount,
  )
  gauge('append_queue_bytes', 'Bytes that wait to be proposed.', () => queued.bytes)
  counter(
    'journal_bytes_total',
    'Bytes appended to the journal since the start.',
    () => store.usage().journalBytes,
  )
  counter('journal_syncs_total', 'Synced journal writes since the start.', () => store.usage().syncCount)
  counter(
    'journal_synced_writes_total',
    'Persists made durable since the start; several share one sync.',
    () => store.usage().syncedWriteCount,
  )
  gauge(
    'journal_oldest_pending_seconds',
    'Age of the oldest write that waits for its sync.',
    () => store.usage().oldestPendingMs / 1000,
  )
  gauge(
    'damaged_entries',
    'Entries that the disk does not give back and that are not fetched from another broker yet.',
    () => registry.damagedCount,
  )
  counter(
    'repaired_entries_total',
    'Entries that were damaged on the disk and are whole again, since the start.',
    () => registry.repairedCount,
  )
  gauge(
    'clock_correction_seconds',
    'What the clocks of most other brokers add to the one of this broker: 0 unless it is wrong.',
    () => engine.time.correctionMs / 1000,
  )
  gauge('disk_free_bytes', 'Free bytes of the disk that holds the data folder.', () => disk.freeBytes ?? 0)
  describeLanes(counter, transport)
}

type Describe = (name: string, help: string, read: () => number) => void

function namedIn(metrics: Metrics): { readonly gauge: Describe; readonly counter: Describe } {
  return {
    gauge: (name, help, read) => metrics.gauge({ name: `synod_${name}`, help }, read),
    counter: (name, help, read) => metrics.counter({ name: `synod_${name}`, help }, read),
  }
}

function describeLanes(counter: Describe, transport: HttpTransport): void {
  const lanes = Object.keys(transport.counters().lanes) as (keyof ReturnType<
    HttpTransport['counters']
  >['lanes'])[]
  for (const lane of lanes) {
    counter(
      `lane_${lane}_frames_sent_total`,
      `Frames sent on the ${lane} lanes.`,
      () => transport.counters().lanes[lane].framesOut,
    )
    counter(
      `lane_${lane}_bytes_sent_total`,
      `Bytes sent on the ${lane} lanes.`,
      () => transport.counters().lanes[lane].bytesOut,
    )
    counter(
      `lane_${lane}_dropped_total`,
      `Frames given up on the ${lane} lanes.`,
      () => transport.counters().lanes[lane].dropped,
    )
  }
}
