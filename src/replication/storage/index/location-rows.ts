import { repeated, struct, u64 } from '../../../base/codec/layout.ts'
import { SLOT } from '../../paxos-codec.ts'
import type { WriteOperation } from '../key-value.ts'
import { groupNumberOf, markKey, sealed } from '../keys.ts'
import type { OffsetMark } from '../log-store.ts'

/** A trade-off: each put has a high fixed cost, but a read decodes the whole row. */
export const MARKS_PER_ROW = 32

const [encodeMarks, readMarks] = sealed(
  repeated(struct<Omit<OffsetMark, 'baseOffset'>>({ slot: SLOT, recordCount: u64, appendedAtMs: u64 })),
)

/** Packs contiguous marks into rows. The key holds the first offset, and the record counts give the others. */
export function markPuts(group: number, marks: readonly OffsetMark[]): readonly WriteOperation[] {
  const puts: WriteOperation[] = []
  for (let from = 0; from < marks.length;) {
    const row = rowFrom(marks, from)
    const key = markKey(group, row[0]!.baseOffset)
    puts.push({ type: 'put', key, value: encodeMarks(key, row) })
    from += row.length
  }
  return puts
}

function rowFrom(marks: readonly OffsetMark[], from: number): readonly OffsetMark[] {
  let below = from + 1
  for (; below < marks.length && below < from + MARKS_PER_ROW; below++) {
    const { baseOffset, recordCount } = marks[below - 1]!
    if (marks[below]!.baseOffset !== baseOffset + recordCount) break
  }
  return marks.slice(from, below)
}

/** Returns undefined if the row is damaged. */
export function readMarkRow(key: Uint8Array, bytes: Uint8Array): readonly OffsetMark[] | undefined {
  const stored = readMarks(key, bytes)
  if (stored === undefined || stored.length === 0) return undefined
  let nextOffset = groupNumberOf(key)
  return stored.map(({ slot, recordCount, appendedAtMs }) => {
    const baseOffset = nextOffset
    nextOffset += recordCount
    return { slot, baseOffset, recordCount, appendedAtMs }
  })
}

/** The offset after the last mark's records. */
export function marksEnd(marks: readonly OffsetMark[]): number {
  const last = marks.at(-1)
  return last === undefined ? 0 : last.baseOffset + last.recordCount
}
