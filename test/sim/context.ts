import type { BrokerId, GroupId } from '../../src/types/ids.ts'
import type { Configuration } from '../../src/paxos/state.ts'
import type { Atlas } from './faults/faulty-disks.ts'
import type { EventQueue } from '../support/event-queue.ts'
import type { Membership } from './membership.ts'
import type { Mutant } from './mutants/mutants.ts'
import type { Network } from '../support/simulation/network.ts'
import type { SimulatedBroker } from './broker/broker.ts'
import type { Oracles } from './oracles/oracles.ts'
import type { RotAtRest } from './faults/corruption.ts'
import type { Swarm } from './swarm.ts'
import type { Trace } from '../support/simulation/trace.ts'

/** What all parts of a run share. */
export interface Scene {
  readonly queue: EventQueue
  readonly network: Network
  readonly oracles: Oracles
  readonly trace: Trace
  readonly swarm: Swarm
  readonly mutant: Mutant
  readonly configuration: Configuration
  readonly membership: Membership
  readonly groups: readonly GroupId[]
  readonly atlas: Atlas
  rotOf(broker: BrokerId): RotAtRest | undefined
  readonly brokers: ReadonlyMap<BrokerId, SimulatedBroker>
  /** The phase of faults is over. */
  readonly isHealed: boolean
  /** Something asynchronous was begun or answered: it has to come to rest before the next event. */
  stir(): void
  /** Something threw where nobody can catch it: the run ends with it. */
  failed(error: unknown): void
}
