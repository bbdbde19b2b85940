// Rules for leases and retries that both modes share.
import { GROUP_LIMITS, type GroupConfig } from '../port/settings.ts'
import type { RecordId } from '../port/status.ts'
import type { LogRange, EmptyReason } from './commands.ts'
import { lowerBound, type RecordOutcome } from './runs.ts'
import type { Delivery, ConsumerGroup, GroupPartition } from './state.ts'
import type { Availability } from './views.ts'

const EXPIRIES_BEFORE_ISOLATION = 2
const JITTER = 0.25
/** Added to `timeoutMs`. A worker's own timer starts later than the lease, and it must stop before another gets the record. */
const TIMEOUT_GRACE_MS = 1_000

export const EXPIRED: RecordOutcome = {
  as: 'abandoned',
  reason: 'The lease expired: the worker crashed, froze or lost its connection.',
}

/** The delay before the given retry, counted from 1. The jitter keeps records that failed together from returning together. */
export function backoffMs(
  { retryMs, maxRetryMs }: GroupConfig,
  retry: number,
  { partition, offset }: RecordId,
): number {
  const delayMs = Math.min(Math.max(retryMs, maxRetryMs), retryMs * 2 ** Math.min(retry - 1, 30))
  // Multiples of the golden ratio spread evenly, and are the same on every replica.
  const spread = (Math.imul(offset + 7_919 * partition + 104_729 * retry, 0x9e3779b1) >>> 0) / 2 ** 32
  return Math.floor(delayMs * (1 + JITTER * spread))
}

/** The retry delay after an expired lease. The first expiry is usually the worker's fault; later ones back off so other records run. */
export function expiryDelayMs(config: GroupConfig, expiries: number, id: RecordId): number {
  return expiries < EXPIRIES_BEFORE_ISOLATION ? 0 : backoffMs(config, expiries - 1, id)
}

/** The end of a lease that begins or is extended `now`. */
export function leaseEndAt(config: GroupConfig, leasedAt: number, now: number): number {
  return Math.min(now + config.leaseMs, timeoutAt(config, leasedAt))
}

/** The outcome of the records of an expired delivery: failed if it has reached `timeoutMs`, otherwise abandoned. */
export function expiryOf({ group: { config }, leasedAt, expiresAt }: Delivery): RecordOutcome {
  if (expiresAt < timeoutAt(config, leasedAt)) return EXPIRED
  return {
    as: 'failed',
    reason: `The attempt exceeded the time limit of the group (timeoutMs: ${config.timeoutMs}).`,
  }
}

function timeoutAt({ timeoutMs }: GroupConfig, leasedAt: number): number {
  return leasedAt + (timeoutMs ?? Infinity) + TIMEOUT_GRACE_MS
}

export function isExhausted({ maxAttempts }: GroupConfig, attempts: number): boolean {
  return maxAttempts !== null && attempts >= maxAttempts
}

/** A record that may be crashing its workers is leased alone, so that no other record is parked because of it. */
export function needsIsolation(config: GroupConfig, past: { attempts: number; expiries: number }): boolean {
  return (
    past.expiries >= EXPIRIES_BEFORE_ISOLATION ||
    (past.expiries > 0 && isExhausted(config, past.attempts + 1))
  )
}

/** Truncates a failure reason at a character boundary. The result is a copy, so it does not keep a long original in memory. */
export function storedReason({ reason }: RecordOutcome): string | undefined {
  if (reason === undefined) return undefined
  const bytes = Buffer.from(reason)
  let end = Math.min(bytes.length, GROUP_LIMITS.reasonBytes)
  while (((bytes[end] ?? 0) & 0xc0) === 0x80) end--
  return bytes.toString('utf8', 0, end)
}

/**
 * Whether a non-Kafka member may be working on the records at the position, in which case its broker skips gaps itself. Kafka's consumers
 * are excluded: they do not skip gaps, and they commit positions instead of records.
 */
export function isWithMember({ group, owner, retryAt }: GroupPartition): boolean {
  return owner !== undefined && retryAt === undefined && group.members.get(owner)?.kafka === undefined
}

/** The delay after a failure. `backoff` is what the group's settings demand. */
export function failureDelayMs({ delayMs, delayMsMin = 0 }: RecordOutcome, backoff: number): number {
  return Math.max(delayMs ?? backoff, delayMsMin)
}

/** Sorts the logs in round-robin order, starting with the partition that the group's next lease should try first. */
export function inTurn({ turn, partitions }: ConsumerGroup, logs: readonly LogRange[]): readonly LogRange[] {
  // Skip the sort for a single log, which is the usual case. Even that sort would allocate several hundred bytes.
  if (logs.length < 2) return logs
  const distance = ({ partition }: LogRange): number =>
    (partition - turn + partitions.length) % partitions.length
  return logs.toSorted((a, b) => distance(a) - distance(b))
}

/** How far the records of a partition may fill `maxOpen`. Each priority leaves places to the more urgent ones, about a tenth in all. */
export function openMaxOf({ config, hasPriorities, partitions }: ConsumerGroup, partition: number): number {
  if (!hasPriorities || partition === 0) return config.maxOpen
  return Math.max(1, config.maxOpen - partition * Math.ceil(config.maxOpen / 10 / (partitions.length - 1)))
}

/** The time that is left of a hold by `holdGroup`, or undefined if there is none. */
export function heldForMs({ holdEndsAt = 0 }: ConsumerGroup, at: number): number | undefined {
  return holdEndsAt > at ? holdEndsAt - at : undefined
}

/** The offset from which the group reads new records: its position or the log start, whichever is higher. Works for new partitions too. */
export function positionIn(group: ConsumerGroup, { partition, start }: LogRange): number {
  return Math.max(start, group.partitions[partition]?.next ?? 0)
}

/** The retained records from the group's position on. */
export function unreadCount(group: ConsumerGroup, log: LogRange): number {
  const position = positionIn(group, log)
  const { end, sparse } = log
  if (sparse === undefined) return Math.max(0, end - position)
  // If a seek has moved the position back since the coordinator listed the offsets, the list is unusable, so report none.
  return position < sparse.from ? 0 : sparse.offsets.length - lowerBound(sparse.offsets, position)
}

export function available(count: number, deliveries = count): Availability {
  const records = Math.min(count, GROUP_LIMITS.recordsPerDelivery)
  return { records, deliveries: Math.min(records, deliveries), why: undefined, retryAt: undefined }
}

export function unavailable(why: EmptyReason, retryAt = Infinity): Availability {
  return { records: 0, deliveries: 0, why, retryAt: retryAt === Infinity ? undefined : retryAt }
}
