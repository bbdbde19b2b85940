import type { Topic } from '../../../base/topic.ts'
import { NO_RECORD, type LogPosition } from '../../../services/log/port/log.ts'
import type { Caller } from '../caller.ts'
import { ONE_BATCH } from '../log-reads.ts'
import { readNeed } from './key-readers.ts'

/** Offset lookups are linearizable, because a stale end offset would look like a log truncation to the client. */
const CONFIRMED = { consistency: 'linearizable' } as const

/** Where an existing partition begins or ends. */
export async function lookUpBound(
  caller: Caller,
  topic: Topic,
  partition: number,
  kind: 'earliest' | 'latest' | 'end',
): Promise<number> {
  caller.authorize({ rule: 'see-topic', topic: topic.name })
  return caller.log.resolve(topic, partition, { kind }, CONFIRMED)
}

/**
 * Finds out where a partition's records are stored. The brokers' disks have the offsets from `localFrom` on,
 * and the archive has those below `archivedBelow`. Returns undefined if no record is archived.
 */
export async function lookUpTiers(
  caller: Caller,
  topic: Topic,
  partition: number,
): Promise<{ readonly localFrom: number; readonly archivedBelow: number } | undefined> {
  caller.authorize({ rule: 'see-topic', topic: topic.name })
  if (!topic.config.archive) return undefined
  const ref = { topic, partition, holder: caller.meter.holder }
  const page = await caller.ports.archive.files(ref, { from: 0, limit: 1 })
  return page.files.length === 0 ? undefined : page
}

/** The record that a search by producers' timestamps finds, if any. */
export async function lookUpTimestamp(
  caller: Caller,
  topic: Topic,
  partition: number,
  search: Extract<LogPosition, { kind: 'timestamp' }>,
): Promise<{ readonly offset: number; readonly timestampMs: number } | undefined> {
  const need = readNeed(topic.name)
  caller.authorize(need)
  const fromOffset = await caller.log.resolve(topic, partition, search, CONFIRMED)
  if (fromOffset === NO_RECORD) return undefined
  const { isUncommitted } = search
  const freshness = { consistency: 'local', afterOffset: fromOffset } as const
  const [batch] = (
    await caller.log.read({ topic, partition, fromOffset, ...ONE_BATCH, isUncommitted, freshness })
  ).batches
  caller.authorizeAgain(need)
  if (batch === undefined) return undefined
  caller.meter.pay('readBytesPerSecond', batch.byteLength)
  const index = batch.indexAt(fromOffset)
  const [timestampMs = NaN] = batch.spans(index, index + 1).timestamps
  return {
    offset: batch.offsetOf(index),
    timestampMs: Number.isNaN(timestampMs) ? batch.appendedAtMsOf(index) : timestampMs,
  }
}
