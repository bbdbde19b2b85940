import type { StoreId } from '../../base/ids.ts'
import type { StoreStart } from './heartbeat.ts'

/** How many of a store's latest starts are saved and reported. */
export const STARTS_MAX = 8

/** The contents of `starts.json`. */
export interface NotedStarts {
  readonly storeId: StoreId
  readonly starts: readonly StoreStart[]
}

/**
 * Adds this startup to `noted`, the contents of `starts.json`. The result must be durable before the first heartbeat. Malformed contents,
 * or those of another store, are ignored; peers then compare this startup with every LSN that they saw the store report.
 */
export function withStart(noted: unknown, storeId: StoreId, start: StoreStart): NotedStarts {
  const { storeId: owner, starts: list } = (noted ?? {}) as Record<string, unknown>
  const before = owner === storeId && Array.isArray(list) && list.every(isStart) ? list : []
  return { storeId, starts: [...before, start].slice(-STARTS_MAX) }
}

/** Whether an earlier startup recovered a higher LSN than the latest. That proves data loss, because recovery syncs what it finds. */
export function hasShrunk(starts: readonly StoreStart[]): boolean {
  const last = starts.at(-1)
  return last !== undefined && starts.some(({ recovered }) => recovered > last.recovered)
}

function isStart(value: unknown): value is StoreStart {
  const { bootId, recovered } = (value ?? {}) as Record<string, unknown>
  return typeof bootId === 'string' && Number.isSafeInteger(recovered)
}
