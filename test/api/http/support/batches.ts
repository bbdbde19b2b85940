import assert from 'node:assert/strict'
import type { CommittedBatch, RecordForm, StoredRecord } from '../../../../src/services/log/port/record.ts'

/** A record with everything optional left out. */
export function storedRecord(
  offset: number,
  more: Partial<Omit<StoredRecord, 'value'>> & { readonly value?: string | Uint8Array } = {},
): StoredRecord {
  const value = more.value ?? `v${offset}`
  return {
    form: 'text' as RecordForm,
    key: undefined,
    contentType: undefined,
    timestampMs: 1_700_000_000_000 + offset,
    headers: [],
    ...more,
    offset,
    value: typeof value === 'string' ? Buffer.from(value) : value,
  }
}

/** A batch that counts how often its records are looked at: each encoding looks once. */
export function countedBatch(
  records: readonly StoredRecord[],
): CommittedBatch & { readonly looks: () => number } {
  let looks = 0
  return {
    ...denseSpan(records[0]?.offset ?? 0, records.length, 1_700_000_000_000),
    byteLength: records.reduce((sum, record) => sum + record.value.byteLength + 32, 0),
    get records() {
      looks++
      return records
    },
    looks: () => looks,
  }
}

/** The offsets and times of a batch without gaps. */
export function denseSpan(baseOffset: number, recordCount: number, appendedAtMs = 0) {
  return {
    baseOffset,
    endOffset: baseOffset + recordCount,
    recordCount,
    appendedAtMs,
    idempotency: undefined,
    packing: undefined,
    spans: () => assert.fail('Only the Kafka port reads spans.'),
    indexAt: (offset: number) => Math.min(recordCount, Math.max(0, offset - baseOffset)),
    offsetOf: (index: number) => baseOffset + index,
    appendedAtMsOf: () => appendedAtMs,
  }
}
