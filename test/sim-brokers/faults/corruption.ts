import type { BrokerId } from '../../../src/types/ids.ts'
import type { Random } from '../../support/random.ts'
import type { OfflineCorruption } from '../../support/simulation/corruption.ts'
import { POLL_EVERY_MS, PROGRESS_MAX_MS, type Runner } from '../../support/simulation/runner.ts'
import type { SimulatedBroker } from '../broker/broker.ts'
import type { BrokersContext } from '../context.ts'
import { replicasOf, whyNotConverged } from '../oracles/settled.ts'
import type { BrokersSwarm } from '../swarm.ts'

/** Passes over a disk that rotted until nothing is found any more. */
const SCRUBS_MAX = 5

/**
 * Draws the broker whose disk rots in this run: one, in runs in which every partition has three replicas or more, so that no slot
 * is damaged on a majority (the fault atlas): nobody could tell then what stood there. No run has a spoiled store besides.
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

/** What happens to a journal of a broker that does not run. */
export function offlineCorruptionOf({
  offlineCorruptionsMax,
  corruptsRecords,
}: BrokersSwarm): OfflineCorruption | undefined {
  return offlineCorruptionsMax === 0
    ? undefined
    : { valuesMax: offlineCorruptionsMax, corruptsRecords: corruptsRecords }
}

/** Searches a broker's whole disk; resolves with how much was found damaged, 0 when the broker is not ready. */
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

/** Entries that were damaged on a broker and that it has got back from others, since it started. */
export function repairedCount({ process }: SimulatedBroker): number {
  if (process === undefined) return 0
  return replicasOf(process).reduce((sum, replica) => sum + replica.repairedCount, 0)
}

/** Everything that rotted on a disk is found and mended. */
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
    // The replicas hear of it in their next turns.
    await runner.pass(POLL_EVERY_MS)
    await runner.until(PROGRESS_MAX_MS, () => whyNotConverged(context))
  }
}
