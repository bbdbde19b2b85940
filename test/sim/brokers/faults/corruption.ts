import type { BrokerId } from '../../../../src/base/ids.ts'
import type { Random } from '../../../support/random.ts'
import type { OfflineCorruption } from '../../harness/corruption.ts'
import { POLL_EVERY_MS, PROGRESS_MAX_MS, type Runner } from '../../harness/runner.ts'
import type { SimulatedBroker } from '../broker/broker.ts'
import type { BrokersContext } from '../context.ts'
import { replicasOf, whyNotConverged } from '../oracles/settled.ts'
import type { BrokersSwarm } from '../swarm.ts'

/** A disk must be clean after this many scrub passes. */
const SCRUBS_MAX = 5

/**
 * Picks at most one broker whose disk gets corrupted. Such runs have at least three replicas per partition and no other
 * data loss, so no slot is ever damaged on a majority.
 */
export function drawVictims(
  { bitFlipEveryMs, offlineCorruptionsMax, dataLoss }: BrokersSwarm,
  ids: readonly BrokerId[],
  random: Random,
): ReadonlySet<BrokerId> {
  return new Set(
    dataLoss === 'none' && (bitFlipEveryMs < Infinity || offlineCorruptionsMax > 0) ? [random.pick(ids)] : [],
  )
}

export function offlineCorruptionOf({
  offlineCorruptionsMax,
  corruptsRecords,
}: BrokersSwarm): OfflineCorruption | undefined {
  return offlineCorruptionsMax === 0
    ? undefined
    : { valuesMax: offlineCorruptionsMax, corruptsRecords: corruptsRecords }
}

/** Returns the number of damaged entries on the disk, or 0 if the broker is not ready. */
export async function scrub(broker: SimulatedBroker): Promise<number> {
  const { process } = broker
  if (process === undefined || !broker.isReady) return 0
  try {
    return (await process.store.scrub(Infinity)).damagedCount
  } catch (error) {
    if (broker.process === process) throw error
    return 0
  }
}

/** The number of entries that the current process has repaired. */
export function repairedCount({ process }: SimulatedBroker): number {
  if (process === undefined) return 0
  return replicasOf(process).reduce((sum, replica) => sum + replica.repairedCount, 0)
}

export async function scrubUntilClean(
  context: BrokersContext,
  broker: SimulatedBroker,
  runner: Runner,
): Promise<void> {
  for (let damagedCount = 1, pass = 1; damagedCount > 0; pass++) {
    damagedCount = await runner.finish(scrub(broker))
    context.judge.demand(
      damagedCount === 0 || pass < SCRUBS_MAX,
      'repair',
      () => `broker ${broker.id} still has ${damagedCount} damaged entries`,
    )
    // Replicas process damage reports in their next turn.
    await runner.pass(POLL_EVERY_MS)
    await runner.until(PROGRESS_MAX_MS, () => whyNotConverged(context))
  }
}
