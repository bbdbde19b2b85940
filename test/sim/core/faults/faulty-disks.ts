import type { BrokerId, ReplicaId } from '../../../../src/base/ids.ts'
import type { Random } from '../../../support/random.ts'
import type { Swarm } from '../swarm.ts'

/**
 * The brokers with faulty disks. They must be a minority in every possible configuration. Otherwise a slot could lose
 * its last copy, or a group its quorum.
 */
export class FaultyDisks {
  /** Disks that are corrupted and later repaired. */
  readonly corrupted: ReadonlySet<BrokerId>
  /** The disk that loses synced writes. Its store never votes again. */
  readonly lossy: BrokerId | undefined

  constructor(corrupted: ReadonlySet<BrokerId>, lossy: BrokerId | undefined) {
    this.corrupted = corrupted
    this.lossy = lossy
  }

  isMinorityOf(voters: readonly ReplicaId[]): boolean {
    const faulty = voters.filter(({ broker }) => broker === this.lossy || this.corrupted.has(broker))
    return faulty.length * 2 < voters.length
  }
}

/** Picks the initial voters whose disks get corrupted. */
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
  // With reconfiguration, pick only one, so that small configurations remain possible.
  return new Set(swarm.reconfigureEveryMs === Infinity ? drawn : drawn.slice(0, 1))
}
