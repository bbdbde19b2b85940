import { VoteEligibility } from '../../../src/broker/membership/vote-eligibility.ts'
import { DamageWatch } from '../../../src/broker/monitors/damage-watch.ts'
import { CallTable } from '../../../src/partition/routing/call-table.ts'
import { JournaledStore } from '../../../src/storage/journaled-store.ts'
import { PeerUnreachable } from '../../../src/transport/transport.ts'
import { replaced } from '../../support/simulation/mutant.ts'
import type { BrokersSwarm } from '../swarm.ts'
import type { BrokersMutant } from './mutant.ts'

/** One disk rots fast. */
const CORRUPTING: Partial<BrokersSwarm> = {
  brokerCount: 3,
  crashEveryMs: 600,
  downMeanMs: 200,
  produceEveryMs: 20,
  bitFlipEveryMs: 60,
  offlineCorruptionsMax: 10,
  scrubEveryMs: 300,
}

/** Bugs in what a broker makes of damage on its disk. */
export const DAMAGE_MUTANTS: readonly BrokersMutant[] = [
  {
    name: 'damage-not-reported',
    about: 'A broker that finds damage on its disk does not announce its replicas.',
    swarm: CORRUPTING,
    install: () => replaced(DamageWatch.prototype, 'met', () => () => {}),
  },
  {
    name: 'no-read-fallback',
    about: 'A broker that cannot read a page asks no other replica for it.',
    swarm: CORRUPTING,
    install: () =>
      replaced(
        CallTable.prototype,
        'at',
        (at) =>
          function (this: CallTable, broker, call, request, context) {
            if (call.name === 'read' && (request as { isAnyReplica: boolean }).isAnyReplica)
              return Promise.reject(new PeerUnreachable('Nobody is asked.'))
            return at.call(this, broker, call, request, context) as never
          },
      ),
  },
  {
    name: 'ignores-fencing',
    about: 'A broker that is reported that its disk has forgotten goes on as if nothing were.',
    swarm: { brokerCount: 3, dataLoss: 'restore' },
    install: () => replaced(VoteEligibility.prototype, 'forgotten', () => () => {}),
  },
  {
    name: 'recovery-ignores-damage',
    about: 'A start takes damaged entries for whole ones.',
    swarm: CORRUPTING,
    install: () =>
      replaced(
        JournaledStore.prototype,
        'recover',
        (recover) =>
          async function (this: JournaledStore) {
            return (await recover.call(this)).map((group) => ({ ...group, damaged: [] }))
          },
      ),
  },
]
