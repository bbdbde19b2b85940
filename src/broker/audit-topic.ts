import type { AuditDestination } from '../services/access/audit/topic-writer.ts'
import type { Metadata } from '../services/metadata/machine/metadata.ts'
import type { TopicDirectory } from '../services/metadata/topics.ts'
import type { Log } from '../services/log/port/log.ts'
import { AUDIT_TOPIC } from '../base/topic.ts'

const RETENTION_MS = 90 * 24 * 3_600_000

/** Connects the audit log to its topic. */
export function auditTopic(metadata: Metadata, directory: TopicDirectory, log: Log): AuditDestination {
  return {
    log,
    isWanted: () => !metadata.access.isEmpty || metadata.topic(AUDIT_TOPIC) !== undefined,
    topic: () =>
      directory.internal({ name: AUDIT_TOPIC, level: 2, partitions: 1 }, { retentionMs: RETENTION_MS }),
  }
}
