import assert from 'node:assert/strict'
import type { Ports } from '../../../../src/api/service/ports.ts'
import type { Topic } from '../../../../src/base/topic.ts'
import type { RecordDraft, StoredRecord } from '../../../../src/services/log/port/record.ts'
import { recordLength, writeRecord } from '../../../../src/services/log/records/record-codec.ts'
import { encodeSegment } from '../../../../src/services/log/records/segments.ts'
import { readAll, textRecord } from '../../../support/cluster.ts'

export const RESTORING = { origin: 'a backup' } as const
/** An hour before the clocks of a `TestCluster` begin. */
export const EARLIER_MS = 1_700_000_000_000 - 3_600_000

type Given = Partial<RecordDraft> & { readonly offset: number; readonly appendedAtMs?: number }

/** By default, a record is a text with its offset, and was appended `offset` milliseconds after `EARLIER_MS`. */
export function segment(from: number, next: number, given: readonly (number | Given)[]): Buffer {
  const records = given.map((each) => {
    const {
      offset,
      appendedAtMs = EARLIER_MS + (offset % 1e6),
      ...fields
    } = typeof each === 'number' ? ({ offset: each } as Given) : each
    const draft = { ...textRecord(`record ${offset}`), ...fields }
    const bytes = Buffer.alloc(recordLength(draft))
    writeRecord(bytes, draft, 0)
    return { offset, appendedAtMs, bytes }
  })
  return encodeSegment(from, next, records).bytes
}

/** All pages of partition 0. */
export async function pagesOf({ copies }: Pick<Ports, 'copies'>, topic: Topic) {
  const place = { topic, partition: 0 }
  const { logStart, end } = await copies.bounds(place)
  const pages: Buffer[] = []
  for (let from = logStart; from < end;) {
    const { body, next } = await copies.read(place, from, end)
    pages.push(body)
    from = next
  }
  return { pages, logStart, end }
}

export async function copyRecords(ports: Pick<Ports, 'copies'>, from: Topic, to: Topic): Promise<void> {
  const { pages, logStart: start } = await pagesOf(ports, from)
  for (const body of pages.length > 0 ? pages : [Buffer.alloc(0)])
    await ports.copies.append({ topic: to, partition: 0 }, { body, start })
}

/** What an ordinary reader gets from partition 0, with small reads. */
export async function contentOf({ log }: Pick<Ports, 'log'>, topic: Topic, recordsMax = 7) {
  const start = await log.resolve(topic, 0, { kind: 'earliest' })
  const end = await log.resolve(topic, 0, { kind: 'latest' })
  const records: (StoredRecord & { appendedAtMs: number })[] = []
  for (let fromOffset = start; fromOffset < end;) {
    const read = await log.read({ ...readAll(topic), fromOffset, recordsMax })
    assert.ok(read.nextOffset > fromOffset, `The read at ${fromOffset} does not advance.`)
    for (const batch of read.batches)
      for (let index = batch.indexAt(fromOffset); index < batch.recordCount; index++)
        records.push({ ...batch.records[index]!, appendedAtMs: batch.appendedAtMsOf(index) })
    fromOffset = read.nextOffset
  }
  return { start, end, records, offsets: records.map(({ offset }) => offset) }
}
