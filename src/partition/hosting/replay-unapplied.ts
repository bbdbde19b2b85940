import type { Entry } from '../../paxos/state.ts'
import type { LogStore, RecoveredGroup, Row } from '../../storage/log-store.ts'
import { slot, type GroupId, type Slot } from '../../types/ids.ts'
import type { DedupWindow } from '../records/idempotency-keys.ts'
import { RecordMachine } from '../records/record-machine.ts'

/** A partition as a start finds it, with the rows of its machine. */
export interface FoundPartition extends RecoveredGroup {
  readonly rows: readonly Row[]
}

/** What applying takes of a start. */
export interface StartOfPartitions {
  /** The window of the group's topic; undefined while that is not known. Asked only for groups that have something to apply. */
  windowOf(group: GroupId): DedupWindow | undefined
  isStopped(): boolean
}

/** Entries that are in memory at once; of small ones many go into few bytes. */
const PAGE_BYTES = 8 * 1024 * 1024
const PAGE_SLOTS = 8_192

/**
 * Applies what a start left on the disk because it was too much at once: mostly nothing, after the loss of the index the whole
 * log. Without the window of the topic nothing can be applied yet, and all is held in memory. Ends early when the broker stops: its
 * store is closed then.
 */
export async function replayUnapplied(
  store: LogStore,
  found: RecoveredGroup,
  start: StartOfPartitions,
): Promise<FoundPartition> {
  const rows = await store.recoverRows(found.group)
  if (found.replayedThrough === found.applied.slot) return { ...found, rows }
  const window = start.windowOf(found.group)
  if (window !== undefined)
    return await applyDeferred(store, { ...found, rows }, { window, isStopped: () => start.isStopped() })
  const left: Entry[] = []
  for await (const page of deferredPages(store, found)) left.push(...page)
  return { ...found, rows, replayedThrough: found.applied.slot, tail: [...left, ...found.tail] }
}

async function applyDeferred(
  store: LogStore,
  found: FoundPartition,
  { window, isStopped }: { readonly window: DedupWindow; isStopped(): boolean },
): Promise<FoundPartition> {
  const { group } = found
  const machine = new RecordMachine(window)
  machine.restore(found.rows, found.applied)
  let { logBytes } = found.applied
  let chainAtApplied = found.chainAtApplied
  const applied = () => {
    const { appliedSlot, nextOffset, lastAppendedAtMs } = machine
    return { slot: appliedSlot, nextOffset, lastAppendedAtMs, logBytes }
  }
  for await (const page of deferredPages(store, found)) {
    if (isStopped()) break
    for (const entry of page) {
      machine.apply(entry)
      logBytes += entry.body.length
      chainAtApplied = entry.chain
      const marks = machine.mark === undefined ? [] : [machine.mark]
      store.indexApplied({ group, ...applied(), marks, rows: machine.takeRows() })
    }
    await store.indexRelieved()
  }
  return { ...found, applied: applied(), chainAtApplied, rows: [...machine.allRows()] }
}

async function* deferredPages(store: LogStore, found: RecoveredGroup): AsyncGenerator<readonly Entry[]> {
  const { group, replayedThrough } = found
  for (let next: Slot = slot(found.applied.slot + 1); next <= replayedThrough;) {
    const to = slot(Math.min(next + PAGE_SLOTS - 1, replayedThrough))
    const page = await store.readEntries(group, next, to, PAGE_BYTES)
    next = slot(next + page.length)
    yield page
  }
}
