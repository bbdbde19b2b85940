import type { Slot } from '../../../base/ids.ts'
import type { Core } from '../core.ts'
import { stepDown } from '../election/role.ts'
import { chainEntry } from '../entry.ts'
import { learnChosen } from '../log/learner.ts'
import { ENTRY_KIND, type EntryKind } from '../state.ts'
import { encodeStopSign } from './stop-sign.ts'

/** The last slot that `onChooseTail` commits. It excludes a final stop-sign, because committing that would start a configuration. */
export function tailEnd({ log }: Core): number {
  return log.endsWithStopSign ? log.lastSlot - 1 : log.lastSlot
}

/** Begins an unsafe recovery: commits and applies the undecided entries, so the host can see where the log ends before it grows. */
export function onChooseTail(core: Core): void {
  // Nothing to do if an earlier attempt has already made this replica the only voter.
  if (core.voters.length === 1 && core.isVoter && !core.awaitsSurvey) return
  stepDown(core)
  core.endPull()
  learnChosen(core, tailEnd(core), 'held')
}

/**
 * Continues without a majority (docs/explanation/protocol-disks.md#unsafe-recovery): the whole local log counts as chosen, and a
 * stop-sign that no majority has accepted makes this replica the only voter. The host must first ensure that the old
 * configuration can choose nothing more.
 */
export function onTakeOver(core: Core, number: number, body: Uint8Array | undefined): void {
  const { log } = core
  if (core.configuration.number >= number || log.isAbstaining) return
  stepDown(core)
  core.endPull()
  learnChosen(core, log.lastSlot, 'held')
  // Done if the log already ended with the stop-sign, written by an earlier attempt that a crash interrupted.
  if (core.configuration.number >= number) return
  // Make up a ballot for the recovery's entries. No leader ever had it, and it is above all that the lost voters may have used.
  const origin = { config: number - 1, round: 1, broker: core.self }
  const append = (kind: EntryKind, bytes: Uint8Array) => {
    const slot = (log.lastSlot + 1) as Slot
    const facts = { slot, origin, kind, recordCount: 0, crc: core.checksum(bytes, 0) }
    return core.append([chainEntry(log.chainAt(log.lastSlot), facts, bytes, core.checksum)])
  }
  core.persist([
    ...(body === undefined ? [] : append(ENTRY_KIND.DATA, body)),
    ...append(ENTRY_KIND.STOPSIGN, encodeStopSign({ number, voters: [core.replica] })),
  ])
  learnChosen(core, log.lastSlot, 'held')
}
