import type { BrokerId } from '../../../src/base/ids.ts'
import type { Switchboard } from '../../support/memory/sockets.ts'
import type { SimulationContext } from '../harness/context.ts'
import type { SimulatedBroker } from './broker/broker.ts'
import type { BrokersMutant } from './mutants/mutant.ts'
import type { BrokersSwarm } from './swarm.ts'

/** The state that all parts of a run share. */
export interface BrokersContext extends SimulationContext {
  readonly board: Switchboard
  readonly swarm: BrokersSwarm
  readonly mutant: BrokersMutant
  readonly brokers: ReadonlyMap<BrokerId, SimulatedBroker>
  /** The brokers that bootstrap the cluster. The others join later. */
  readonly founders: readonly BrokerId[]
  /** Brokers that are currently kept unavailable. */
  readonly absent: ReadonlySet<BrokerId>
  /** Brokers whose disks get corrupted. */
  readonly victims: ReadonlySet<BrokerId>
  /** The minimum replication factor. Runs that damage or lose a disk need more than one replica. */
  readonly replicasMin: number
}

/** Lets virtual time pass. */
export function sleep({ queue }: Pick<BrokersContext, 'queue'>, delayMs: number): Promise<void> {
  return new Promise((resolve) => queue.after(delayMs, resolve))
}
