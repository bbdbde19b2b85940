import { Metadata } from '../../controller/metadata/metadata.ts'
import type { StoredGroup } from '../../partition/hosting/group-kind.ts'
import type { StateMachine } from '../../partition/replica/state-machine.ts'

export function heldMetadata(stored: StoredGroup): Metadata {
  return replayHeld(new Metadata(), stored)
}

/** Replays a stored log, including entries that may not be chosen, up to its end or first damaged entry. */
export function replayHeld<Machine extends StateMachine<unknown>>(
  machine: Machine,
  { rows, applied, recovered }: StoredGroup,
): Machine {
  machine.restore(rows, applied)
  for (const [index, entry] of recovered.tail.entries()) {
    if (entry.slot !== applied.slot + index + 1) break
    machine.apply(entry)
  }
  return machine
}
