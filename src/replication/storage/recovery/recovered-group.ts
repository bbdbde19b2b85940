import type { DamagedEntry, Entry } from '../../../consensus/paxos/state.ts'
import { type Slot } from '../../../base/ids.ts'
import { isDamaged, readSlots, readValue, type LogSource } from '../read/entry-reader.ts'
import { emptyThrough, firstSlotOf } from '../index/group-log.ts'
import { decodeRecord, linksTo } from '../journal/journal-record.ts'
import { recordKey } from '../keys.ts'
import type { RecoveredGroup } from '../log-store.ts'
import { checkParts } from '../read/part-reader.ts'
import { chainAt, locate } from '../read/run-reader.ts'
import { DamagedEntryError, DamagedStoreError } from '../storage-errors.ts'

const PAGE_BYTES = 8 * 1024 * 1024
/** Also limit a page by count, because a small entry takes far more memory than its body. */
const PAGE_SLOTS = 8_192
/** Approximate memory overhead of an entry that has its own journal record. */
const ENTRY_BYTES = 800

interface ReadTail {
  readonly replayedThrough: Slot
  readonly tail: readonly Entry[]
  readonly damaged: readonly DamagedEntry[]
}

/** Remaining memory budget for chosen but unapplied entries. */
interface ByteBudget {
  bytes: number
}

/**
 * Loads a group after the journal has been replayed. Throws if the log is incomplete. Entries that lost only their
 * contents are returned as `damaged`. `suspects` are the slots whose bodies failed their checksums during replay.
 */
export async function recoverGroup(
  source: LogSource,
  found: { readonly isRebuilt: boolean; readonly suspects: readonly Slot[]; readonly budget: ByteBudget },
): Promise<RecoveredGroup> {
  const { index, log } = source
  const { group, state, applied, lastSlot } = log
  if (state === undefined) throw new DamagedStoreError(`Group ${group} has entries but no state record.`)
  if (lastSlot < state.lastSlot || lastSlot < emptyThrough(state)) {
    throw new DamagedStoreError(
      `Group ${group} ends at slot ${lastSlot}, before slot ${state.lastSlot} that it promised to hold.`,
    )
  }
  if (applied.slot > lastSlot) {
    throw new DamagedStoreError(
      `Group ${group} has applied slot ${applied.slot}, but its log ends at ${lastSlot}.`,
    )
  }
  try {
    if (found.isRebuilt) {
      await checkCoverage(source)
      await checkParts(index, log)
    }
    const isWhole = applied.slot === lastSlot && log.chain !== undefined
    const chainAtApplied = isWhole ? (log.chain ?? 0) : await chainAt(index, log, applied.slot)
    const older = await readSuspects(source, found.suspects)
    const known = await readKnown(source)
    const { replayedThrough, tail, damaged } = await readTail(source, {
      chainAtApplied,
      known,
      budget: found.budget,
    })
    return {
      group,
      state,
      applied: { ...applied, slot: applied.slot as Slot },
      chainAtApplied,
      known,
      replayedThrough,
      tail,
      damaged: [...older, ...damaged],
    }
  } catch (error) {
    if (error instanceof DamagedEntryError && !error.isIndexSuspect)
      throw new DamagedStoreError(error.message, { cause: error })
    throw error
  }
}

/**
 * Reads the commit index from the newest record that defines the end of the log. An older record may refer to entries
 * that have been replaced. If the record is lost, returns the applied slot, and the replica learns the rest from peers.
 */
async function readKnown({ journal, index, log }: LogSource): Promise<Slot> {
  const { applied, lastSlot, stateLsn, group } = log
  if (applied.slot === lastSlot) return lastSlot as Slot
  const [end] = await locate(index, log, { from: lastSlot, to: lastSlot, bytesMax: 1 })
  const key = recordKey(Math.max(stateLsn, end?.run.lsn ?? 0))
  const value = await readValue(journal, key)
  const record = value === undefined ? undefined : decodeRecord(key, value)
  const isOurs = record?.kind === 'persist' && record.group === group
  return Math.max(applied.slot, isOurs ? record.known : 0) as Slot
}

/** Checks that a rebuilt index covers every live slot. */
async function checkCoverage({ index, log }: LogSource): Promise<void> {
  for (let slot = firstSlotOf(log); slot <= log.lastSlot;) {
    const to = Math.min(slot + PAGE_SLOTS - 1, log.lastSlot)
    await locate(index, log, { from: slot, to, bytesMax: Infinity })
    slot = to + 1
  }
}

/** Rereads applied entries that failed their checksums during replay, and returns those that no later record has replaced. */
async function readSuspects(source: LogSource, suspects: readonly Slot[]): Promise<readonly DamagedEntry[]> {
  const damaged: DamagedEntry[] = []
  const { applied } = source.log
  const slots = new Set(suspects.filter((slot) => slot <= applied.slot).sort((a, b) => a - b))
  for (const slot of slots) {
    const read = await readSlots(source, { from: slot, to: slot, bytesMax: 1 })
    damaged.push(...read.filter(isDamaged))
  }
  return damaged
}

/** Reads the unapplied entries and verifies their chain. Chosen entries that exceed the budget stay on disk. */
async function readTail(
  source: LogSource,
  { chainAtApplied, known, budget }: { chainAtApplied: number; known: Slot; budget: ByteBudget },
): Promise<ReadTail> {
  const { log } = source
  const deferrable = Math.min(known, log.lastSlot - 1)
  let replayedThrough = log.applied.slot
  let tail: Entry[] = []
  const damaged: DamagedEntry[] = []
  let chain = chainAtApplied
  for (let slot = log.applied.slot + 1; slot <= log.lastSlot;) {
    const to = Math.min(slot + PAGE_SLOTS - 1, log.lastSlot)
    const part = await readSlots(source, { from: slot, to, bytesMax: PAGE_BYTES })
    const [first] = part
    const follows =
      first?.slot === slot && (isDamaged(first) ? first.chainBefore === chain : linksTo(chain, first))
    if (!follows)
      throw new DamagedEntryError(log.group, slot as Slot, 'it does not follow the slot before it')
    for (const read of part) {
      if (isDamaged(read)) damaged.push(read)
      else tail.push(read)
    }
    slot += part.length
    chain = part.at(-1)?.chain ?? chain
    // The caller cannot replay past a damaged entry, so all entries after one are returned in memory.
    if (damaged.length > 0 || replayedThrough >= deferrable || bytesOf(tail) <= budget.bytes) continue
    replayedThrough = Math.max(replayedThrough, Math.min(slot - 1, deferrable))
    tail = tail.filter((entry) => entry.slot > replayedThrough)
  }
  budget.bytes -= bytesOf(tail)
  return { replayedThrough: replayedThrough as Slot, tail, damaged }
}

function bytesOf(entries: readonly Entry[]): number {
  return entries.reduce((sum, { body }) => sum + ENTRY_BYTES + body.length, 0)
}
