import { invariant } from '../../../base/invariant.ts'
import type { StoredRecord } from '../../../services/log/port/record.ts'

/**
 * Flow control: how many more records, and bytes of keys and values, a subscriber accepts. The remaining `bytes` are negative after an
 * oversized record, and later grants repay that first.
 */
export interface Credit {
  readonly records: number
  readonly bytes: number
}

/** The highest flow-control credit: practically unlimited, but still an exact integer. */
export const CREDIT_MAX = Number.MAX_SAFE_INTEGER

/** Adds the credit that a subscriber has just granted to its remaining credit, up to CREDIT_MAX. */
export function granted(credit: Credit, grant: Credit): Credit {
  invariant(isCount(grant.records) && isCount(grant.bytes), 'A grant consists of non-negative integers.')
  return {
    records: Math.min(credit.records + grant.records, CREDIT_MAX),
    bytes: Math.min(credit.bytes + grant.bytes, CREDIT_MAX),
  }
}

/**
 * How many of the next records may be sent now. If nothing is in flight (`isIdle`), one record may exceed the remaining
 * bytes. Otherwise a subscriber whose credit is smaller than that record would wait forever.
 */
export function recordsAllowed(credit: Credit, sizesBytes: readonly number[], isIdle: boolean): number {
  if (credit.records <= 0 || credit.bytes <= 0) return 0
  let count = 0
  let sumBytes = 0
  for (const sizeBytes of sizesBytes) {
    // Stop when either credit is used up, even before a zero-byte record, so the total sent does not depend on how records are batched.
    if (count === credit.records || sumBytes === credit.bytes) break
    sumBytes += sizeBytes
    if (sumBytes > credit.bytes) break
    count++
  }
  return count === 0 && isIdle && sizesBytes.length > 0 ? 1 : count
}

/** The credit after sending these records. `recordsAllowed` must have allowed them. */
export function spent(credit: Credit, sizesBytes: readonly number[]): Credit {
  if (sizesBytes.length === 0) return credit
  const sumBytes = sizesBytes.reduce((sum, sizeBytes) => sum + sizeBytes, 0)
  invariant(sizesBytes.length <= credit.records, 'No more records are sent than were granted.')
  invariant(
    sumBytes <= credit.bytes || (sizesBytes.length === 1 && credit.bytes > 0),
    'Only a single record may exceed the byte credit.',
  )
  return { records: credit.records - sizesBytes.length, bytes: credit.bytes - sumBytes }
}

/** The byte credit that a record costs. */
export function creditBytesOf({ key, value }: StoredRecord): number {
  return value.byteLength + (key === undefined ? 0 : Buffer.byteLength(key))
}

function isCount(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0
}
