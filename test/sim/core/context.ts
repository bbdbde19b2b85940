import type { Configuration } from '../../../src/consensus/paxos/state.ts'
import type { BrokerId, GroupId } from '../../../src/base/ids.ts'
import type { SimulationContext } from '../harness/context.ts'
import type { OfflineCorruption } from '../harness/corruption.ts'
import type { SimulatedBroker } from './broker/broker.ts'
import type { FaultyDisks } from './faults/faulty-disks.ts'
import type { Membership } from './membership.ts'
import type { Mutant } from './mutants/mutant.ts'
import type { Oracles } from './oracles/oracles.ts'
import type { Recording } from './recording.ts'
import type { Swarm } from './swarm.ts'

/** The state that all parts of a run share. */
export interface CoreContext extends SimulationContext {
  readonly oracles: Oracles
  /** Undefined unless the run is recorded for the specification. */
  readonly recording: Recording | undefined
  readonly swarm: Swarm
  readonly mutant: Mutant
  readonly configuration: Configuration
  readonly membership: Membership
  readonly groups: readonly GroupId[]
  readonly faultyDisks: FaultyDisks
  corruptionOf(broker: BrokerId): OfflineCorruption | undefined
  readonly brokers: ReadonlyMap<BrokerId, SimulatedBroker>
}
