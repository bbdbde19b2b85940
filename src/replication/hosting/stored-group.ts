import type { Entry, StateRecord } from '../../consensus/paxos/state.ts'
import type { LogStore, RecoveredGroup } from '../storage/log-store.ts'
import { NO_SLOT, slot, type GroupId } from '../../base/ids.ts'
import { appliedPoint, machineFailure, type StateMachine } from '../replica/state-machine.ts'
import type { StoredGroup } from './group-kind.ts'

/** Limits of one page of a replay. Small entries reach the limit on slots first. */
const PAGE_BYTES = 8 * 1024 * 1024
const PAGE_SLOTS = 8_192

export function emptyGroup(group: GroupId, state: StateRecord): StoredGroup {
  return {
    group,
    recovered: { state, commit: NO_SLOT, chainAtCommit: 0, tail: [] },
    rows: [],
    applied: { slot: NO_SLOT, nextOffset: 0, lastAppendedAtMs: 0, logBytes: 0 },
  }
}

/**
 * Loads a group at startup. Recovery leaves chosen entries on disk if they are too many for memory: usually none, but the whole log after
 * the index was lost. `replay.machine` applies them page by page; without it, they are loaded for the replica to apply.
 */
export async function loadGroup(
  store: LogStore,
  found: RecoveredGroup,
  replay?: { machine(): StateMachine<unknown> | undefined; isStopped(): boolean },
): Promise<StoredGroup> {
  const { group, state, known, damaged, replayedThrough } = found
  let { applied, chainAtApplied: chainAtCommit } = found
  const rows = await store.recoverRows(group)
  const machine = replayedThrough > applied.slot ? replay?.machine() : undefined
  const failed = (cause: unknown, at: number) => ({
    ...emptyGroup(group, state),
    failure: machineFailure(cause, at),
  })
  try {
    machine?.restore(rows, applied)
  } catch (error) {
    return failed(error, applied.slot)
  }
  const unapplied: Entry[] = []
  for (let next = applied.slot + 1; next <= replayedThrough;) {
    const last = Math.min(next + PAGE_SLOTS - 1, replayedThrough)
    const page = await store.readEntries(group, slot(next), slot(last), PAGE_BYTES)
    next += page.length
    // End the replay if the broker has stopped, because its closed store accepts no writes.
    if (replay?.isStopped() === true) break
    if (machine === undefined) {
      unapplied.push(...page)
      continue
    }
    for (const entry of page) {
      let changed
      try {
        machine.apply(entry)
        changed = machine.takeRows()
      } catch (error) {
        return failed(error, entry.slot)
      }
      applied = { ...appliedPoint(machine, entry.slot), logBytes: applied.logBytes + entry.body.length }
      chainAtCommit = entry.chain
      const locations = machine.location === undefined ? [] : [machine.location]
      store.indexApplied({ group, ...applied, locations, rows: changed })
    }
    await store.indexRelieved()
  }
  return {
    group,
    recovered: {
      state,
      commit: applied.slot,
      chainAtCommit,
      known,
      damaged,
      tail: [...unapplied, ...found.tail],
    },
    rows: machine === undefined ? rows : [...machine.allRows()],
    applied,
  }
}
