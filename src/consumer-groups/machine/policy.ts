// Rules for leases and retries that both modes share.
import { GROUP_LIMITS, type GroupConfig } from '../../types/group-settings.ts'
import type { LogRange, WhyEmpty } from './commands.ts'
import type { Outcome } from './runs.ts'
import type { Group } from './state.ts'
import type { Availability } from './views.ts'

const BACKOFF_MAX_MS = 300_000
const EXPIRIES_BEFORE_ISOLATION = 2

export const EXPIRED: Outcome = { as: 'abandoned', reason: 'The lease expired.' }

/** The delay before the given retry, counted from 1. */
export function backoffMs({ retryMs }: GroupConfig, retry: number): number {
  return Math.min(BACKOFF_MAX_MS, retryMs * (1 << Math.min(retry - 1, 20)))
}

export function isExhausted({ attemptsMax }: GroupConfig, attempts: number): boolean {
  return attemptsMax !== null && attempts >= attemptsMax
}

/** A record that may be killing its workers is leased alone, so that no other record is parked because of it. */
export function needsIsolation(config: GroupConfig, past: { attempts: number; expiries: number }): boolean {
  return (
    past.expiries >= EXPIRIES_BEFORE_ISOLATION ||
    (past.attempts > 0 && isExhausted(config, past.attempts + 1))
  )
}

/** Cuts between characters. The result is a copy, so it does not keep a long original in memory. */
export function storedReason({ reason }: Outcome): string | undefined {
  if (reason === undefined) return undefined
  const bytes = Buffer.from(reason)
  let end = Math.min(bytes.length, GROUP_LIMITS.reasonBytes)
  while (((bytes[end] ?? 0) & 0xc0) === 0x80) end--
  return bytes.toString('utf8', 0, end)
}

export function countOutcome({ counters }: Group, { as }: Outcome): void {
  counters[as === 'abandoned' ? 'silent' : as]++
}

/** Round robin, from the partition whose turn it is. */
export function inTurn({ turn, partitions }: Group, logs: readonly LogRange[]): LogRange[] {
  const distance = ({ partition }: LogRange): number =>
    (partition - turn + partitions.length) % partitions.length
  return logs.toSorted((a, b) => distance(a) - distance(b))
}

/** The retained records from the group's position on. The group need not have the partition yet. */
export function unreadCount(group: Group, { partition, start, end }: LogRange): number {
  return Math.max(0, end - Math.max(start, group.partitions[partition]?.next ?? 0))
}

export function available(count: number, deliveries = count): Availability {
  const records = Math.min(count, GROUP_LIMITS.recordsPerDelivery)
  return { records, deliveries: Math.min(records, deliveries), why: undefined, retryAt: undefined }
}

export function unavailable(why: WhyEmpty, retryAt = Infinity): Availability {
  return { records: 0, deliveries: 0, why, retryAt: retryAt === Infinity ? undefined : retryAt }
}
