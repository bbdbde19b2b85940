import type { BrokerId } from '../ids.ts'

interface ConditionKind {
  /** `problem`: something does not work. `warning`: it works, but is degraded or at risk. */
  readonly level: 'warning' | 'problem'
  readonly advice: string
  /** The message that is logged when the condition ends. */
  readonly ended: string
  /** Log again whenever the message changes while the condition lasts, because a different message means a different fault. */
  readonly logsEachMessage?: true
}

const CHECK_CLOCK = 'Check the time service (NTP).'

/** The unhealthy states that a broker detects. The log, the metrics and `synod doctor` use these names. */
export const CONDITIONS = {
  'peer-down': {
    level: 'problem',
    advice: 'Start it, or check the network between the internal ports.',
    ended: 'The peer is up again.',
  },
  'link-down': {
    level: 'problem',
    advice: 'Check the firewall and the route between the internal ports of the two brokers.',
    ended: 'The link works again in both directions.',
  },
  'no-controller': {
    level: 'problem',
    advice: 'Start the missing brokers, or repair the network between them.',
    ended: 'This broker reaches a controller again.',
  },
  'partitions-without-leader': {
    level: 'problem',
    advice: 'Start the brokers that hold their replicas, or repair the network between them.',
    ended: 'This broker no longer sees a partition without a leader.',
  },
  'partitions-below-min-in-sync': {
    level: 'problem',
    advice: 'Start the missing brokers, add replicas, or lower minInSync of the topic.',
    ended: 'This broker no longer leads a partition with too few replicas in sync to accept records.',
  },
  'partitions-under-replicated': {
    level: 'warning',
    advice: 'Start any missing brokers and wait for the replicas to catch up.',
    ended: 'This broker no longer leads a partition with a replica that is out of sync.',
  },
  'transaction-open': {
    level: 'warning',
    advice: 'Check its producer. To see its owner, or to abort it: synod transaction list',
    ended: 'This broker no longer leads a partition that a transaction has held back for long.',
  },
  'schedules-waiting': {
    level: 'problem',
    advice: 'No record is lost. Remove the cause, and they are appended: synod schedule list TOPIC',
    ended: 'This broker no longer has due schedules that wait.',
  },
  'background-work-waiting': {
    level: 'warning',
    advice: 'No record is lost. Remove the cause, and the work goes on by itself.',
    ended: 'This broker no longer has background work that waits.',
  },
  'background-work-failing': {
    level: 'problem',
    advice:
      "Search the broker's log for 'Background work failed', and check its disk. If the disk is sound, report a bug.",
    ended: 'This broker no longer has background work that fails.',
  },
  'replicas-stopped': {
    level: 'problem',
    advice: 'The replica keeps its data. See docs/guides/recovery.md#a-stopped-partition.',
    ended: 'This broker no longer has a stopped replica.',
  },
  'replicas-differ': {
    level: 'problem',
    advice: 'This is a bug or faulty memory. See docs/guides/recovery.md#a-stopped-partition.',
    ended: 'This broker no longer has a replica whose state differs from that of another.',
  },
  'disk-slow': {
    level: 'warning',
    advice: 'Check the disk, its quota of operations, and other programs that use it.',
    ended: 'The disk has had no series of slow syncs for 30 s.',
  },
  'disk-stalled': {
    level: 'problem',
    advice: 'Check the disk and its mount.',
    ended: 'The disk completes writes again.',
  },
  'disk-full': {
    level: 'problem',
    advice: 'Add space, or lower the retention of a topic: synod topic set TOPIC retentionBytes=SIZE',
    ended: 'The disk has room again.',
  },
  'disk-space-unknown': {
    level: 'warning',
    advice: 'Check the mount of the data folder.',
    ended: 'The free disk space can be read again.',
  },
  'damaged-entries': {
    level: 'warning',
    advice:
      'Check the disk. If synod_damaged_entries does not fall, see docs/guides/damage.md#salvaging-a-data-folder.',
    ended: 'No corrupt log entry waits for its repair.',
  },
  abstaining: {
    level: 'problem',
    advice:
      'Start the other brokers. If one has lost its disk, see docs/guides/damage.md#an-unreadable-last-write.',
    ended: 'The other replicas have shown that this broker lacks nothing that it confirmed: it votes again.',
  },
  fenced: {
    level: 'problem',
    advice: 'See docs/guides/recovery.md#replacing-a-disk.',
    ended: 'The store of this broker has been replaced: it votes again in all its groups.',
    logsEachMessage: true,
  },
  'pool-full': {
    level: 'warning',
    advice:
      'Limit or revoke that caller (`synod api-key show ID` names an API key). If it is honest, raise `memory`.',
    ended: 'No caller has exceeded its share of a pool for a minute.',
    logsEachMessage: true,
  },
  'foreign-seeds': {
    level: 'warning',
    advice: 'Export the topics of a broker before you empty its data folder.',
    ended: 'No seed belongs to another cluster.',
    logsEachMessage: true,
  },
  'clock-skew': {
    level: 'warning',
    advice: CHECK_CLOCK,
    ended: 'The clock of this machine agrees with those of most brokers again.',
  },
  'clock-jump': {
    level: 'warning',
    advice: CHECK_CLOCK,
    ended: 'The clock of this machine has not jumped for an hour.',
    logsEachMessage: true,
  },
  'future-records': {
    level: 'warning',
    advice: CHECK_CLOCK,
    ended: 'No partition ends with records that are dated in the future.',
  },
} as const satisfies Record<string, ConditionKind>

export type ConditionName = keyof typeof CONDITIONS
export const CONDITION_NAMES = Object.keys(CONDITIONS) as [ConditionName, ...ConditionName[]]

export interface Condition {
  readonly name: ConditionName
  /** The other broker, for `peer-down` and `link-down`. */
  readonly peer: BrokerId | undefined
  readonly message: string
  readonly lastedMs: number
}

/** What one broker knows about itself and about its links. */
export interface HealthReport {
  /** Undefined if the broker is ready. */
  readonly whyNotReady: string | undefined
  readonly controller: BrokerId | undefined
  /** The brokers whose heartbeats do not arrive at this one. */
  readonly unheard: readonly BrokerId[]
  readonly conditions: readonly Condition[]
  /** The fingerprints of the cluster secrets. The broker signs with the first. */
  readonly fingerprints: readonly string[]
  /** A checksum of the Kafka settings that all brokers should share. Undefined without a Kafka port. */
  readonly kafkaSettings?: string | undefined
  /** How the broker's connections to other brokers are encrypted. */
  readonly encryption: string
  readonly certificates: readonly { readonly listener: string; readonly expiresInMs: number }[]
}

/** A link that carries heartbeats, but not requests. `drops-large`: a small request passed, and a large one did not. */
export interface FailedProbe {
  readonly peer: BrokerId
  readonly outcome: 'no-response' | 'drops-large'
}

/** One broker's health report and link probes. Each is undefined if the broker did not send it. */
export interface BrokerHealth {
  readonly id: BrokerId
  readonly report: HealthReport | undefined
  readonly failedProbes: readonly FailedProbe[] | undefined
}
