import { emptyThrough, firstSlotOf, type GroupLog } from '../index/group-log.ts'
import { groupNumberOf, runKey } from '../keys.ts'
import type { LogIndex } from '../index/log-index.ts'
import { runAtOrBelow } from '../index/index-resolve.ts'
import { readRun, runEntry, type EntryRun } from '../index/rows.ts'
import type { Slot } from '../../../base/ids.ts'
import { DamagedEntryError } from '../storage-errors.ts'
import { STRETCH_SLOTS_MAX, type KeptRows } from './kept-rows.ts'

const PAGE = 64

/** Slots `first` to `last` within one journal record. All were part of the log at the time of the lookup. */
export interface RunSlice {
  readonly run: EntryRun
  readonly first: number
  readonly last: number
}

export interface SlotRange {
  readonly from: number
  readonly to: number
  readonly bytesMax: number
}

/**
 * Finds the journal records that hold a range of slots, in slot order, up to `bytesMax` but at least one entry. Where records overlap, the
 * newest wins. After a truncation at slot c, newer records hold all live slots from c on, and all outdated index rows are at c or above. A
 * lookup therefore never reaches an outdated row, even if it is still in the database.
 */
export async function locate(
  index: LogIndex,
  log: GroupLog,
  range: SlotRange,
  kept?: KeptRows<RunSlice>,
): Promise<readonly RunSlice[]> {
  const isKept = kept !== undefined && range.from >= firstSlotOf(log) && range.to <= log.applied.slot
  const slices = await (isKept ? keptSlices(index, log, range, kept) : loadSlices(index, log, range))
  return withRepairs(log, slices)
}

async function keptSlices(
  index: LogIndex,
  log: GroupLog,
  range: SlotRange,
  kept: KeptRows<RunSlice>,
): Promise<readonly RunSlice[]> {
  const { from, to } = range
  const slices = await kept.find(log, {
    from,
    slotCount: to - from + 1,
    isEnough: (rows) => rows.at(-1)!.last >= to,
    load: () => loadSlices(index, log, range),
    loadAhead(slotCount) {
      const ahead = { from, to: Math.min(from + slotCount - 1, log.applied.slot), bytesMax: Infinity }
      return loadSlices(index, log, ahead, STRETCH_SLOTS_MAX)
    },
  })
  const found: Found = { slices: [], slot: from, to, bytesLeft: range.bytesMax, isFull: false }
  for (const { run, last } of slices) {
    if (found.isFull || found.slot > to) break
    takeSlice(log, found, run, last)
  }
  return found.slices
}

async function loadSlices(
  index: LogIndex,
  log: GroupLog,
  range: SlotRange,
  pageCount = PAGE,
): Promise<readonly RunSlice[]> {
  const from = Math.max(range.from, firstSlotOf(log))
  const to = Math.min(range.to, log.lastSlot)
  if (from > to) return []
  const inMemory = memoryRuns(index, log)
  const memoryFrom = inMemory[0]?.first ?? Infinity
  const found: Found = { slices: [], slot: from, to, bytesLeft: range.bytesMax, isFull: false }
  let run = from < memoryFrom ? await runAtOrBelow(index.base, log.group, from) : undefined
  let rest: EntryRun[] = []
  while (!found.isFull && found.slot <= to && found.slot < memoryFrom) {
    if (rest.length === 0)
      rest = await nextRuns(
        index,
        log,
        { from: (run?.first ?? 0) + 1, below: Math.min(memoryFrom, to + 1) },
        pageCount,
      )
    const next: EntryRun | undefined = rest.shift()
    takeSlice(log, found, run, Math.min(memoryFrom, next?.first ?? Infinity) - 1)
    run = next
  }
  inMemory.forEach((candidate, at) => {
    const end = (inMemory[at + 1]?.first ?? Infinity) - 1
    if (!found.isFull && found.slot <= Math.min(to, end)) takeSlice(log, found, candidate, end)
  })
  return found.slices
}

/** The first slot that does not lie within the first `bytes` of the log's bodies. It reads only the index. */
export async function slotAfter(index: LogIndex, log: GroupLog, bytes: number): Promise<number> {
  let next = firstSlotOf(log)
  for (let left = bytes; ;) {
    const slices = await locate(index, log, { from: next, to: next + PAGE * PAGE, bytesMax: Infinity })
    if (slices.length === 0) return next
    for (const { run, first, last } of slices) {
      for (next = first; next <= last; next++) {
        left -= runEntry(run, next).bodyLength
        if (left < 0) return next
      }
    }
  }
}

/** Redirects repaired slots to their repair records. */
function withRepairs({ repaired }: GroupLog, slices: readonly RunSlice[]): readonly RunSlice[] {
  if (repaired === undefined || repaired.size === 0) return slices
  return slices.flatMap(({ run, first, last }) => {
    const parts: RunSlice[] = []
    let next = first
    for (let slot = first; slot <= last; slot++) {
      const repair = repaired.get(slot)
      if (repair === undefined) continue
      if (slot > next) parts.push({ run, first: next, last: slot - 1 })
      parts.push({ run: repair, first: slot, last: slot })
      next = slot + 1
    }
    if (next <= last) parts.push({ run, first: next, last })
    return parts
  })
}

/** The chain value at a slot that the log holds, or just before its first one. */
export async function chainAt(index: LogIndex, log: GroupLog, slot: number): Promise<number> {
  const { state } = log
  if (state !== undefined && slot === emptyThrough(state)) return state.logStart.chain
  const [slice] = await locate(index, log, { from: slot, to: slot, bytesMax: 1 })
  if (slice === undefined) throw new DamagedEntryError(log.group, slot as Slot, 'it is outside the log', true)
  return runEntry(slice.run, slot).chain
}

interface Found {
  readonly slices: RunSlice[]
  /** The next slot to find. */
  slot: number
  readonly to: number
  bytesLeft: number
  isFull: boolean
}

/** Adds one journal record's slots to `found`, up to `end`. A newer journal record has overwritten any slots beyond `end`. */
function takeSlice(log: GroupLog, found: Found, run: EntryRun | undefined, end: number): void {
  const first = found.slot
  if (run === undefined || run.first > first || run.last < first) {
    throw new DamagedEntryError(log.group, first as Slot, 'it is missing from the index', true)
  }
  const limit = Math.min(run.last, end, found.to)
  while (found.slot <= limit) {
    const { bodyLength } = runEntry(run, found.slot)
    const isFirst = found.slices.length === 0 && found.slot === first
    if (bodyLength > found.bytesLeft && !isFirst) {
      found.isFull = true
      break
    }
    found.bytesLeft -= bodyLength
    found.slot++
  }
  if (found.slot > first) found.slices.push({ run, first, last: found.slot - 1 })
}

/** The group's unflushed index rows for entries, in slot order, without those that a later change has truncated. */
function memoryRuns(index: LogIndex, log: GroupLog): readonly EntryRun[] {
  const older = index.flushing?.groups.get(log.group)
  const newer = index.pending.groups.get(log.group)
  if (older === undefined) return newer === undefined ? [] : [...newer.runs]
  if (newer === undefined) return older.runs
  return [...older.runs.filter((run) => run.first < newer.cutFrom), ...newer.runs]
}

async function nextRuns(
  index: LogIndex,
  log: GroupLog,
  { from, below }: { readonly from: number; readonly below: number },
  countMax: number,
): Promise<EntryRun[]> {
  if (from >= below) return []
  const top = Math.min(below, log.lastSlot + 1)
  const pairs = await index.base.scan({
    from: runKey(log.group, from),
    below: runKey(log.group, top),
    countMax,
  })
  return pairs.map(({ key, value }) => {
    const run = readRun(key, groupNumberOf(key), value)
    if (run === undefined)
      throw new DamagedEntryError(
        log.group,
        groupNumberOf(key) as Slot,
        'its index row fails its checksum',
        true,
      )
    return run
  })
}
