// Each file describes its partition and topic, so that the files can be restored without their cluster (src/cli/backup/archive/DESIGN.md).
import { allTerms, type TopicTerm } from '../../../base/terms.ts'
import { DEFAULT_TOPIC_CONFIG, topicSettings, type TopicConfig } from '../../../base/topic-settings.ts'
import {
  REPLICATION_FACTOR_DEFAULT,
  replicationFactorOf,
  type PartitionPlacement,
  type Topic,
} from '../../../base/topic.ts'

export interface LabelOffsets {
  /** The range of this file. A file without records has no row group that would give it. */
  readonly from: number
  readonly next: number
  /** The range that the partition's files cover once this one is stored, without trimmed records. */
  readonly start: number
  readonly end: number
}

/** Stored as JSON in the footer of the file. No broker reads it. */
export interface FileLabel extends LabelOffsets {
  readonly partition: number
  readonly writtenAtMs: number
  /** If so, the writer may have been one side of a fork. */
  readonly areDeletionsPaused: boolean
  readonly topic: Pick<Topic, 'name' | 'id' | 'createdAtMs' | 'revision'> & {
    readonly partitionCount: number
    /** Undefined unless it exceeds the default. */
    readonly replicationFactor: number | undefined
    readonly terms: readonly TopicTerm[]
    /** The settings that differ from their defaults. */
    readonly config: Partial<TopicConfig>
  }
}

export function fileLabel(
  { topic, placement }: { readonly topic: Topic; readonly placement: PartitionPlacement },
  offsets: LabelOffsets,
  nowMs: number,
  areDeletionsPaused: boolean,
): string {
  const { name, id, createdAtMs, revision, partitions, config } = topic
  const changed = topicSettings.names.filter((setting) => config[setting] !== DEFAULT_TOPIC_CONFIG[setting])
  const replicaCount = replicationFactorOf(placement)
  return JSON.stringify({
    ...offsets,
    partition: placement.partition,
    writtenAtMs: Math.floor(nowMs),
    areDeletionsPaused,
    topic: {
      name,
      id,
      createdAtMs,
      revision,
      partitionCount: partitions.length,
      // Fewer replicas may only mean that the cluster had fewer brokers.
      replicationFactor: replicaCount > REPLICATION_FACTOR_DEFAULT ? replicaCount : undefined,
      terms: allTerms(topic),
      config: Object.fromEntries(changed.map((setting) => [setting, config[setting]])),
    },
  } satisfies FileLabel)
}
