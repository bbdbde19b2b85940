import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { FILE_DAMAGES, type FileDamage } from '../../flips/file-damage.ts'
import { Random } from '../../../support/random.ts'
import type { ChaosCluster } from '../chaos-cluster.ts'
import type { DamagedDisks } from './damaged-disks.ts'
import type { Fault } from '../schedule.ts'

export interface DamageNotes {
  readonly damagedDisks: DamagedDisks
  /** How many receipts the producers have had so far. */
  receiptCount(): number
  say(sentence: string): void
  wrong(sentence: string): void
}

/** Stops a broker and damages its data folder. Returns a function that restarts it. */
export async function damage(
  cluster: ChaosCluster,
  { kind, brokers, amount }: Fault,
  { damagedDisks, say }: DamageNotes,
): Promise<() => Promise<void>> {
  const id = damagedDisks.victim(brokers[0]!)
  const folder = cluster.dataFolderOf(id)
  const random = new Random(amount)
  damagedDisks.markDamaged(id, storeIdIn(folder))
  cluster.allowDamage(id)
  await cluster.end(id, kind !== 'wipe-disk' && random.chance(0.5) ? 'SIGTERM' : 'SIGKILL')
  const done = FILE_DAMAGES[kind as FileDamage](folder, random)
  // Otherwise the next power cut would undo the damage, or add to it.
  if (cluster.hasMachines) cluster.machine(id).disk.sync()
  say(`  broker ${id}: ${done}`)
  return () => cluster.launch(id)
}

/** Returns undefined if store.json is missing or unreadable. */
export function storeIdIn(folder: string): string | undefined {
  try {
    const { storeId } = JSON.parse(readFileSync(join(folder, 'store.json'), 'utf8')) as { storeId?: unknown }
    return typeof storeId === 'string' ? storeId : undefined
  } catch {
    return undefined
  }
}
