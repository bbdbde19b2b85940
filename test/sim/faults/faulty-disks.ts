import type { BrokerId, Replica } from '../../../src/types/ids.ts'
import type { Random } from '../../support/random.ts'
import type { Swarm } from '../swarm.ts'

/**
 * Whose disks are spoiled in a run. They are a minority of every configuration that there is or may be: beyond that no copy of a
 * slot would have to be left, and too few would vote to go on.
 */
export class FaultyDisks {
  /** Disks that rot, and are repaired. */
  readonly corrupted: ReadonlySet<BrokerId>
  /** The disk that forgets: it never votes again. */
  readonly lossy: BrokerId | undefined

  constructor(corrupted: ReadonlySet<BrokerId>, lossy: BrokerId | undefined) {
    this.corrupted = corrupted
    this.lossy = lossy
  }

  isMinorityOf(voters: readonly Replica[]): boolean {
    const faulty = voters.filter(({ broker }) => broker === this.lossy || this.corrupted.has(broker))
    return faulty.length * 2 < voters.length
  }
}

/** Draws the brokers whose disks rot, of those that vote at the beginning. */
export function drawCorrupted(
  swarm: Swarm,
  ids: readonly BrokerId[],
  lossy: BrokerId | undefined,
  random: Random,
): ReadonlySet<BrokerId> {
  if (swarm.offlineCorruptionsMax === 0) return new Set()
  const left = ids.filter((id) => id !== lossy)
  const countMax = Math.floor((ids.length - 1) / 2) - (lossy === undefined ? 0 : 1)
  if (countMax < 1) return new Set()
  const count = 1 + random.integer(countMax)
  const drawn = Array.from(
    { length: count },
    () => left.splice(random.integer(left.length), 1)[0] as BrokerId,
  )
  // Where voters change small configurations are to be possible.
  return new Set(swarm.reconfigureEveryMs === Infinity ? drawn : drawn.slice(0, 1))
}
