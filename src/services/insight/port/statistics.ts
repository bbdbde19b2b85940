import type { StageLatencies } from '../../../base/observability/stages.ts'
import type { BrokerId, GroupId } from '../../../base/ids.ts'
import type { Topic } from '../../../base/topic.ts'

/** Measurements of the whole cluster. No call fails because a broker is down: the result says what is missing. */
export interface Statistics {
  /** Returns statistics in the order of `topics`. Asks each broker only once, however many topics there are. */
  topics(topics: readonly Topic[]): Promise<readonly TopicStats[]>
  rates(topics: readonly Topic[], query: RatesQuery): Promise<Rates>
  histogram(topic: Topic, query: HistogramQuery): Promise<Histogram>
  /** Notes that the topic's schema has refused a write at this broker. */
  countRefusal(topic: Topic): void
  /** Adds up what the brokers have counted since they started. It is incomplete if one of them does not respond. */
  refusals(topic: Topic): Promise<{ readonly count: number; readonly incomplete: boolean }>
  /** Contains the brokers that responded. */
  brokers(): Promise<ReadonlyMap<BrokerId, BrokerStats>>
  /** This broker's own disk. */
  disk(): DiskStats & { replicaBytes(group: GroupId): number }
}

export interface DiskStats {
  readonly freeBytes: number | undefined
  readonly sizeBytes: number | undefined
}

/** The sums cover only the partitions of which a replica responded. */
export interface TopicStats {
  readonly leaders: readonly (BrokerId | undefined)[]
  readonly missingCount: number
  readonly records: number
  /** If true, `records` is an upper bound. */
  readonly hasGaps: boolean
  /** On the disk of one replica of each partition. */
  readonly sizeBytes: number
  readonly archivedBytes: number
  readonly recordsPerSecond: number
  /** The records of the last 15 minutes. */
  readonly recentRecords: number
}

export interface RatesQuery {
  readonly by: 'broker' | 'topic'
  readonly minutes: number
}

export interface Rates {
  readonly fromMs: number
  readonly stepMs: number
  readonly stepCount: number
  /** The time from which the rates are complete. Earlier ones may be too low, as replicas lose their counts when they restart. */
  readonly completeFromMs: number
  readonly missingCount: number
  /** The series, by the id of the broker or the name of the topic. A series without records may be absent. */
  readonly series: ReadonlyMap<string, Series>
}

/** In records per second. */
export interface Series {
  readonly current: number
  readonly values: readonly number[]
}

export interface HistogramQuery {
  readonly partition: number | undefined
  readonly fromMs: number | undefined
  readonly toMs: number | undefined
  readonly bucketsMax: number
}

export interface Histogram {
  readonly fromMs: number
  /** Exclusive. The last bucket ends here, even if that makes it shorter. */
  readonly toMs: number
  readonly bucketMs: number
  readonly counts: readonly number[]
  readonly missingPartitions: readonly number[]
}

export interface BrokerStats {
  readonly diskFreeBytes: number | undefined
  readonly diskSizeBytes: number | undefined
  readonly recordsPerSecond: number
  readonly stages: StageLatencies
}
