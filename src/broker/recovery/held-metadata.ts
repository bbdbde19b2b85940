import { Metadata } from '../../controller/metadata/metadata.ts'
import type { Entry } from '../../paxos/state.ts'
import type { Row } from '../../storage/log-store.ts'
import type { Slot } from '../../types/ids.ts'

/** Replays the stored metadata log, including entries that may not be chosen, up to its end or first damaged entry. */
export function heldMetadata(held: {
  readonly rows: readonly Row[]
  readonly applied: Slot
  readonly tail: readonly Entry[]
}): Metadata {
  const metadata = new Metadata()
  metadata.restore(held.rows, { slot: held.applied, nextOffset: 0, lastAppendedAtMs: 0 })
  for (const entry of held.tail) {
    if (entry.slot !== metadata.appliedSlot + 1) break
    metadata.apply(entry)
  }
  return metadata
}
