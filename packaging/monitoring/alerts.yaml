# Alert rules for Prometheus (docs/guides/monitoring.md). The name of the scrape job must contain "synod", with one job per cluster.
groups:
  - name: synod
    rules:
      - alert: SynodBrokerDown
        expr: up{job=~".*synod.*"} == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'Prometheus cannot scrape {{ $labels.instance }}.'
          runbook: 'Start the broker. If it runs, check the network and the API key of the scrape job.'
      - alert: SynodNoMetrics
        expr: absent(synod_ready)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'No broker reports metrics, so no other alert can fire.'
          runbook: 'Check that the brokers run, and that Prometheus lists them as targets.'
      - alert: SynodNoController
        expr: max by (job) (synod_controller_known) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'No broker of {{ $labels.job }} reaches a controller.'
          runbook: 'Start the missing brokers or repair the network, until a majority is connected.'
      - alert: SynodBrokerNotReady
        expr: synod_ready == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is not ready.'
          runbook: 'Run `synod doctor`, which gives the reason. A long recovery of the store ends by itself.'
      - alert: SynodPeerUnreachable
        expr: synod_condition{name=~"peer-down|link-down"} > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has no working link to broker {{ $labels.peer }}.'
          runbook: 'Run `synod doctor`, which says whether the broker or the link is down, and in which direction.'
      - alert: SynodPartitionsWithoutLeader
        expr: max by (job) (synod_partitions_without_leader) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'A broker reaches no leader for {{ $value }} partitions.'
          runbook: 'Start the brokers that hold their replicas. `synod doctor` names the partitions and any broken link.'
      - alert: SynodPartitionsRejectWrites
        expr: sum by (job) (synod_partitions_below_min_in_sync) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} partitions have too few replicas in sync to accept records.'
          runbook: 'Start the missing brokers, or lower `minInSync` of the topic.'
      - alert: SynodPartitionsUnderReplicated
        expr: sum by (job) (synod_partitions_under_replicated) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} partitions have a replica that is not in sync.'
          runbook: 'Stop no further broker. Run `synod doctor` to find the broker, the disk or the link that holds the replicas back.'
      - alert: SynodBrokerFenced
        expr: synod_condition{name=~"fenced"} > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is fenced and does not vote.'
          runbook: 'Run `synod doctor`, which says whether to restart the broker or to wait.'
      - alert: SynodBackgroundWorkStuck
        expr: synod_condition{name=~"background-work-waiting|background-work-failing|schedules-waiting"} > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Background work of {{ $labels.instance }} makes no progress.'
          runbook: 'Run `synod doctor`, which names the work and what it waits for.'
      - alert: SynodArchiveBehind
        expr: synod_archive_overdue_seconds > 600
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: 'Records at {{ $labels.instance }} should have been archived {{ $value | humanizeDuration }} ago, and stay on the disks.'
          runbook: 'Run `synod doctor`, which names the partitions and any error of the store. Watch the free disk space.'
      - alert: SynodArchiveDamaged
        expr: synod_archive_damaged_partitions > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} partitions that {{ $labels.instance }} leads have a missing or corrupt file in the archive.'
          runbook: 'Run `synod doctor`, and follow "A missing or corrupt file" in docs/guides/archive-operations.md.'
      - alert: SynodStandbyBehind
        expr: synod_standby_age_seconds > 300
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The standby of {{ $labels.instance }} has no backup of the last 5 minutes.'
          runbook: 'See the output of `synod backup restore --follow`, and of `synod backup create --every` beside the source.'
      - alert: SynodDiskSlow
        expr: synod_condition{name=~"disk-slow"} > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The disk of {{ $labels.instance }} syncs slowly.'
          runbook: 'Check the disk, its quota of operations, and other programs that use it.'
      - alert: SynodDiskStalled
        expr: synod_condition{name=~"disk-stalled"} > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The disk of {{ $labels.instance }} does not complete writes.'
          runbook: 'Check the disk and its mount. The other brokers lead meanwhile.'
      - alert: SynodDiskFilling
        expr: predict_linear(synod_disk_free_bytes[1h], 6 * 3600) < 0 and synod_disk_free_bytes / synod_disk_size_bytes < 0.3
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'The disk of {{ $labels.instance }} will be full within six hours.'
          runbook: 'Add space, or shorten the retention of the largest topics.'
      - alert: SynodDiskFull
        expr: synod_condition{name=~"disk-full"} > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The disk of {{ $labels.instance }} is nearly full.'
          runbook: 'Add space, or delete or trim topics. The broker exits if a write fails.'
      - alert: SynodDamagedEntries
        expr: synod_damaged_entries > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} cannot repair {{ $value }} corrupt log entries.'
          runbook: 'Start the brokers that hold the other replicas, and then replace the disk.'
      - alert: SynodReplicaStopped
        expr: synod_replicas_stopped > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has stopped {{ $value }} replicas because their state machines failed.'
          runbook: 'Run synod doctor, keep the logs, and follow "A stopped partition" in docs/guides/recovery.md.'
      - alert: SynodReplicasDiffer
        expr: synod_consistency_check_failures_total > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} found replicas with different data.'
          runbook: 'Keep the data folders and the logs of all brokers, and report this as a bug.'
      - alert: SynodClockWrong
        expr: synod_condition{name=~"clock-skew"} > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The clock of {{ $labels.instance }} differs from those of most brokers.'
          runbook: 'Check its time service (NTP). Meanwhile the broker uses the time of the others.'
      - alert: SynodRequestsFail
        expr: sum by (job) (rate(synod_requests_total{status=~"5..", operation!~"get(Live|Ready|Started|Writable)"}[5m])) / sum by (job) (rate(synod_requests_total[5m])) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value | humanizePercentage }} of the requests fail with a server error.'
          runbook: 'Look up the most frequent code of `synod_errors_total` at `/problems/CODE` on any broker.'
      - alert: SynodInternalErrors
        expr: increase(synod_errors_total{code="internal"}[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} had an unexpected error.'
          runbook: 'Find the error in its log, and report it as a bug.'
      - alert: SynodTransactionHoldsReaders
        expr: synod_held_back_seconds > 300
        labels: { severity: warning }
        annotations:
          summary: 'A transaction has kept records at {{ $labels.instance }} from all readers for {{ $value | humanizeDuration }}.'
          runbook: 'Run `synod transaction list` to find its producer. If that is gone, abort the transaction.'
      - alert: SynodGroupLags
        expr: max by (job, topic, group) (synod_group_lag_seconds) > 600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Group {{ $labels.group }} of {{ $labels.topic }} is {{ $value | humanizeDuration }} behind.'
          runbook: 'Run `synod group show` to see whether its workers are missing, slow or failing.'
      - alert: SynodGroupHasParkedRecords
        expr: max by (job, topic, group) (synod_group_parked_records) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Group {{ $labels.group }} of {{ $labels.topic }} has {{ $value }} parked records, which no worker will get.'
          runbook: 'Run `synod group errors` to see why. Then replay or dismiss them.'
      - alert: SynodGroupLosesRecords
        expr: max by (job, topic, group) (increase(synod_group_lost_records_total[15m])) > 0
        labels: { severity: critical }
        annotations:
          summary: 'Records of {{ $labels.topic }} were deleted before group {{ $labels.group }} had processed them.'
          runbook: 'Raise the retention of the topic, and add workers.'
      - alert: SynodCertificateExpires
        expr: synod_certificate_expires_seconds < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: 'The {{ $labels.listener }} certificate of {{ $labels.instance }} expires within 14 days.'
          runbook: 'Replace its files. No restart is needed.'
      - alert: SynodIssuerKeysOld
        expr: synod_issuer_keys_age_seconds > 3600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot refresh the keys of an issuer.'
          runbook: 'Run `synod issuer list`, which shows the cause.'
