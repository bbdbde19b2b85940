import { SynodError } from '../../base/errors.ts'
import type { GroupId, Slot } from '../../base/ids.ts'

/**
 * Durable data is missing or corrupt. Promises may be lost, so the broker must not vote with this store. `message` is
 * one sentence for the operator.
 */
export class DamagedStoreError extends Error {
  override readonly name = 'DamagedStoreError'
}

/** The index is inconsistent or unreadable. No data is lost, because it can be rebuilt from the journal. */
export class DamagedIndexError extends Error {
  override readonly name = 'DamagedIndexError'
}

/** One entry is corrupt or missing. The read returned no data. */
export class DamagedEntryError extends Error {
  override readonly name = 'DamagedEntryError'
  readonly group: GroupId
  readonly slot: Slot
  /** The index may be at fault, because no damage was found in the journal record itself. */
  readonly isIndexSuspect: boolean

  constructor(group: GroupId, slot: Slot, reason: string, isIndexSuspect = false) {
    super(`Slot ${slot} of group ${group} is damaged: ${reason}.`)
    this.group = group
    this.slot = slot
    this.isIndexSuspect = isIndexSuspect
  }
}

/** The log was trimmed before or during the read. This is not damage. */
export class TrimmedSlotError extends Error {
  override readonly name = 'TrimmedSlotError'

  constructor(group: GroupId, firstSlot: number, options?: ErrorOptions) {
    super(`Group ${group} now begins at slot ${firstSlot}.`, options)
  }
}

/** The broker cannot use the data folder, temporarily or permanently. Its contents were not changed. */
export class DataFolderError extends Error {
  override readonly name = 'DataFolderError'
}

/** Returns the error's message if rebuilding the index may fix it, and undefined otherwise. */
export function indexDamageOf(error: unknown): string | undefined {
  if (error instanceof DamagedIndexError) return error.message
  return error instanceof DamagedEntryError && error.isIndexSuspect ? error.message : undefined
}

/** The error for reading a group that was deleted before or during the read. */
export function groupGone(group: GroupId, cause?: unknown): SynodError {
  return new SynodError('not-found', `Group ${group} was deleted.`, { cause })
}

/** Ends background work when the store closes or fails. */
export function storeStopped(): Error {
  return new Error('Its store is closing, or its index is damaged. Restart the broker.')
}
