import type { BrokerId } from '../../src/types/ids.ts'
import type { SimulationContext } from '../support/simulation/context.ts'
import type { SimulatedBroker } from './broker/broker.ts'
import type { Lanes } from './broker/lanes.ts'
import type { BrokersMutant } from './mutants/mutant.ts'
import type { BrokersSwarm } from './swarm.ts'

/** What all parts of a run share. */
export interface BrokersContext extends SimulationContext {
  readonly lanes: Lanes
  readonly swarm: BrokersSwarm
  readonly mutant: BrokersMutant
  readonly brokers: ReadonlyMap<BrokerId, SimulatedBroker>
  /** The first ones, which form the cluster; the others join it. */
  readonly founders: readonly BrokerId[]
  /** Brokers that the others have to do without for now. */
  readonly absent: ReadonlySet<BrokerId>
  /** Brokers whose disks rot. */
  readonly victims: ReadonlySet<BrokerId>
  /** So many replicas every partition has at least: where a disk is damaged or lost one copy is not enough. */
  readonly replicasMin: number
}

/** Lets virtual time pass. */
export function sleep({ queue }: Pick<BrokersContext, 'queue'>, delayMs: number): Promise<void> {
  return new Promise((resolve) => queue.after(delayMs, resolve))
}
