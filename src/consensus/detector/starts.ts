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
 * Adds this start to the saved ones. The result must be durable before the first heartbeat. A malformed note, or one
 * from another store, is ignored; peers then compare this start with all their sightings.
 */
export function withStart(noted: unknown, storeId: StoreId, start: StoreStart): NotedStarts {
  const { storeId: owner, starts: list } = (noted ?? {}) as Record<string, unknown>
  const before = owner === storeId && Array.isArray(list) && list.every(isStart) ? list : []
  return { storeId, starts: [...before, start].slice(-STARTS_MAX) }
}

/** Whether an earlier start recovered more than the latest. That proves a loss: recovered data is synced first. */
export function hasShrunk(starts: readonly StoreStart[]): boolean {
  const last = starts.at(-1)
  return last !== undefined && starts.some(({ recovered }) => recovered > last.recovered)
}

function isStart(value: unknown): value is StoreStart {
  const { bootId, recovered } = (value ?? {}) as Record<string, unknown>
  return typeof bootId === 'string' && Number.isSafeInteger(recovered)
}
