import type { SharedMutant } from '../../harness/mutant.ts'
import type { BrokersSwarm } from '../swarm.ts'

export interface BrokersMutant extends SharedMutant {
  /** Parameters that expose the bug more often than random ones. */
  readonly swarm?: Partial<BrokersSwarm>
}

/** Frequent leader changes under load. */
export const LEADER_CHURN: Partial<BrokersSwarm> = {
  brokerCount: 3,
  crashEveryMs: 600,
  downMeanMs: 200,
  resignEveryMs: 300,
  produceEveryMs: 20,
  retryAfterMs: 30,
}

/** Fast disks and a reliable network, so that many requests complete between two faults. */
export const FAST_IO: Partial<BrokersSwarm> = { lossRate: 0, diskMeanMs: 1, delayMeanMs: 2 }
