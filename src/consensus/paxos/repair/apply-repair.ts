import { isCopyOf } from './damage.ts'
import type { Core } from '../core.ts'
import type { Entry } from '../state.ts'
import type { Slot } from '../../../base/ids.ts'

/**
 * Repairs the damaged slots that `entries` has copies of, and returns whether there were any. The chain value proves
 * that a copy is right, so the entries may come from any message (docs/explanation/protocol-disks.md#repair).
 */
export function repairFrom(core: Core, entries: readonly Entry[]): boolean {
  const { log } = core
  if (log.damage.count === 0) return false
  let hasRepaired = false
  for (const entry of entries) {
    const damaged = log.damage.at(entry.slot)
    if (damaged === undefined || !isCopyOf(damaged, entry, core.checksum)) continue
    log.repair(entry)
    writeRepair(core, entry)
    hasRepaired = true
  }
  return hasRepaired
}

/** Persists a repaired entry. Remembers the pending write, because the store keeps reporting the damage until it is durable. */
export function writeRepair(core: Core, entry: Entry): void {
  const persistId = core.persist([{ kind: 'repair', entry }])
  core.repairs = core.repairs.filter((repair) => repair.persistId > core.durablePersist)
  core.repairs.push({ slot: entry.slot, persistId })
}

export function isBeingRepaired(core: Core, slot: Slot): boolean {
  return core.repairs.some((repair) => repair.slot === slot && repair.persistId > core.durablePersist)
}
