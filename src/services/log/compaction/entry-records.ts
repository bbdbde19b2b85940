// Finds the records in entries of any kind, even those that no reader gets.
import { CODEC } from '../../../base/codec/kafka/batch-format.ts'
import { loadCodec } from '../../../base/codec/kafka/compression.ts'
import { ENTRY_KIND, type Entry } from '../../../consensus/paxos/state.ts'
import { batchBody, committedBatch, encodedRecords, type EncodedRecord } from '../records/committed-batch.ts'
import { decodeStep, isCompactionStep } from '../records/compaction-steps.ts'
import { batchOf } from '../records/duplicates.ts'
import { openBatch } from '../records/packing.ts'
import { batchesOfSegment, offeredSegment } from '../records/segments.ts'

/** Yields the records in pages, because one entry may have too many to hash at once. Their offsets have no meaning. */
export async function* recordsOfEntries(
  entries: readonly Entry[],
  limits: { readonly recordsMax: number; readonly bytesMax: number },
): AsyncGenerator<readonly EncodedRecord[]> {
  const page: EncodedRecord[] = []
  let byteCount = 0
  for (const body of entries.flatMap(batchesIn)) {
    const loading = loadCodec(committedBatch(body, 0).packing?.codec ?? CODEC.none)
    if (loading !== undefined) await loading
    for (const part of openBatch(body)) {
      page.push(...encodedRecords(committedBatch(part, 0)))
      byteCount += part.length
      if (page.length < limits.recordsMax && byteCount < limits.bytesMax) continue
      byteCount = 0
      yield page.splice(0)
    }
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
  return batchOf(entry) === undefined ? [] : [entry.body]
}
