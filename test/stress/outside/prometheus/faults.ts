/** For each alert: a series of one broker, with a sample per minute, and the first minute in which the alert fires. */
export type Fault = readonly [series: string, values: string, firesAtMinute: number]

/** A broker with nothing wrong. A fault replaces one of these series. */
export const HEALTHY: Readonly<Record<string, string>> = {
  up: '1x90',
  synod_ready: '1x90',
  synod_controller_known: '1x90',
  synod_partitions_without_leader: '0x90',
  synod_partitions_below_min_in_sync: '0x90',
  synod_partitions_under_replicated: '0x90',
  synod_damaged_entries: '0x90',
  synod_replicas_stopped: '0x90',
  synod_consistency_check_failures_total: '0x90',
  synod_disk_size_bytes: '10000x90',
  synod_disk_free_bytes: '2900-1x90',
  'synod_condition{name="disk-slow"}': '0x90',
  'synod_condition{name="clock-jump"}': '1x90',
  'synod_requests_total{operation="produceRecord",status="201"}': '0+100x90',
  'synod_requests_total{operation="produceRecord",status="503"}': '0+1x90',
  'synod_requests_total{operation="getReady",status="503"}': '0+50x90',
  'synod_errors_total{code="internal"}': '0x90',
  'synod_errors_total{code="topic-not-found"}': '0+9x90',
  synod_held_back_seconds: '60x90',
  // The records wait for an archiveWithinMs of a day.
  synod_archive_backlog_seconds: '80000+60x90',
  synod_archive_overdue_seconds: '5x90',
  synod_archive_damaged_partitions: '0x90',
  synod_standby_age_seconds: '40x90',
  'synod_group_lag_seconds{topic="t",group="g"}': '30x90',
  'synod_group_lost_records_total{topic="t",group="g"}': '7x90',
  'synod_certificate_expires_seconds{listener="public"}': '9000000x90',
  synod_issuer_keys_age_seconds: '600x90',
}

/** The fault begins in minute 10. */
const RISES = '0x9 1x80'
const FALLS = '1x9 0x80'

export const FAULTS: Readonly<Record<string, Fault>> = {
  SynodBrokerDown: ['up', FALLS, 12],
  SynodNoMetrics: ['synod_ready', '1x9 stale', 15],
  SynodNoController: ['synod_controller_known', FALLS, 11],
  SynodBrokerNotReady: ['synod_ready', FALLS, 20],
  SynodPeerUnreachable: ['synod_condition{name="link-down",peer="2"}', RISES, 12],
  SynodPartitionsWithoutLeader: ['synod_partitions_without_leader', RISES, 11],
  SynodPartitionsRejectWrites: ['synod_partitions_below_min_in_sync', RISES, 11],
  SynodPartitionsUnderReplicated: ['synod_partitions_under_replicated', RISES, 20],
  SynodBrokerFenced: ['synod_condition{name="fenced"}', RISES, 11],
  SynodBackgroundWorkStuck: ['synod_condition{name="background-work-waiting"}', RISES, 20],
  SynodArchiveBehind: ['synod_archive_overdue_seconds', '0x9 30+60x80', 50],
  SynodArchiveDamaged: ['synod_archive_damaged_partitions', RISES, 11],
  SynodStandbyBehind: ['synod_standby_age_seconds', '40x9 70+60x80', 15],
  SynodDiskSlow: ['synod_condition{name="disk-slow"}', RISES, 15],
  SynodDiskStalled: ['synod_condition{name="disk-stalled"}', RISES, 11],
  SynodDiskFilling: ['synod_disk_free_bytes', '3190-20x90', 25],
  SynodDiskFull: ['synod_condition{name="disk-full"}', RISES, 11],
  SynodDamagedEntries: ['synod_damaged_entries', RISES, 20],
  SynodReplicaStopped: ['synod_replicas_stopped', RISES, 10],
  SynodReplicasDiffer: ['synod_consistency_check_failures_total', RISES, 10],
  SynodClockWrong: ['synod_condition{name="clock-skew"}', RISES, 15],
  SynodRequestsFail: ['synod_requests_total{operation="produceRecord",status="503"}', '0x9 100+100x80', 15],
  SynodInternalErrors: ['synod_errors_total{code="internal"}', RISES, 10],
  SynodTransactionHoldsReaders: ['synod_held_back_seconds', '0x9 30+60x80', 15],
  SynodGroupHasParkedRecords: ['synod_group_parked_records{topic="t",group="g"}', '0x9 3x80', 25],
  SynodGroupLags: ['synod_group_lag_seconds{topic="t",group="g"}', '0x9 700+60x80', 15],
  SynodGroupLosesRecords: ['synod_group_lost_records_total{topic="t",group="g"}', RISES, 10],
  SynodCertificateExpires: ['synod_certificate_expires_seconds{listener="public"}', '1210170-60x90', 10],
  SynodIssuerKeysOld: ['synod_issuer_keys_age_seconds', '3030+60x90', 15],
}
