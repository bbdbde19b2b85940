// Finds the records in entries of any kind, even those that no reader gets.
import { ENTRY_KIND, type Entry } from '../../../consensus/paxos/state.ts'
import { isOversized, splitBatch } from './batch-parts.ts'
import { batchBody, committedBatch, encodedRecords, type EncodedRecord } from './committed-batch.ts'
import { decodeStep, isCompactionStep } from './compaction-steps.ts'
import { batchOf } from './duplicates.ts'
import { isTombstoneRecord, keyOfRecord } from './record-codec.ts'
import { batchesOfSegment, offeredSegment } from './segments.ts'

export function isKeysTombstone({ bytes }: EncodedRecord): boolean {
  return isTombstoneRecord(bytes) && keyOfRecord(bytes) !== undefined
}

/** Whether each record of a well-formed batch deletes a key. */
export function onlyDeletes(batch: Uint8Array): boolean {
  return partsOf(batch).every((part) => encodedRecords(committedBatch(part, 0)).every(isKeysTombstone))
}

/** Yields the records in pages, because one entry may have too many to hash at once. Their offsets have no meaning. */
export function* recordsOfEntries(
  entries: readonly Entry[],
  countMax: number,
): Generator<readonly EncodedRecord[]> {
  const page: EncodedRecord[] = []
  for (const body of entries.flatMap(batchesIn)) {
    page.push(...encodedRecords(committedBatch(body, 0)))
    if (page.length >= countMax) yield page.splice(0)
  }
  yield page
}

function batchesIn(entry: Entry): readonly Uint8Array[] {
  if (entry.kind !== ENTRY_KIND.DATA) return []
  if (isCompactionStep(entry.body)) {
    const step = decodeStep(entry.body)
    if (step.kind === 'restore')
      return offeredSegment(step.segment) === undefined
        ? []
        : batchesOfSegment(step.segment, {}).map(batchBody)
    return step.kind === 'copy' ? [step.batch] : []
  }
  return batchOf(entry) === undefined ? [] : partsOf(entry.body)
}

function partsOf(batch: Uint8Array): readonly Uint8Array[] {
  return isOversized(batch) ? splitBatch(batch) : [batch]
}
