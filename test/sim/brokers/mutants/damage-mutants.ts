import { VoteEligibility } from '../../../../src/replication/hosting/vote-eligibility.ts'
import { StorageLossDetector } from '../../../../src/consensus/detector/storage-loss-detector.ts'
import { DamageMonitor } from '../../../../src/broker/monitors/damage-monitor.ts'
import { CallTable } from '../../../../src/replication/routing/call-table.ts'
import { JournaledStore } from '../../../../src/replication/storage/journaled-store.ts'
import { PeerUnreachable } from '../../../../src/replication/transport/transport.ts'
import { replaced } from '../../harness/mutant.ts'
import type { BrokersSwarm } from '../swarm.ts'
import type { BrokersMutant } from './mutant.ts'

/** One disk is corrupted frequently. */
const CORRUPTING: Partial<BrokersSwarm> = {
  brokerCount: 3,
  crashEveryMs: 600,
  downMeanMs: 200,
  produceEveryMs: 20,
  bitFlipEveryMs: 60,
  offlineCorruptionsMax: 10,
  scrubEveryMs: 300,
}

/** A power cut and a damaged log, after a short fault phase. */
export const DAMAGING_LOG: Partial<BrokersSwarm> = {
  dataLoss: 'damaged-log',
  brokerCount: 3,
  faultPhaseMs: 500,
  bitFlipEveryMs: Infinity,
  offlineCorruptionsMax: 0,
}

/** Bugs in the handling of disk damage. */
export const DAMAGE_MUTANTS: readonly BrokersMutant[] = [
  {
    name: 'trusts-leveldb',
    about: 'LevelDB opens a damaged log, and drops the rest of its block.',
    swarm: DAMAGING_LOG,
    trustsLevelDb: true,
    firstSeed: 2,
  },
  {
    name: 'votes-in-doubt',
    about: 'A store votes although its last write is unreadable.',
    firstSeed: 6,
    swarm: DAMAGING_LOG,
    install: () => replaced(StorageLossDetector.prototype, 'setInDoubt', () => () => {}),
  },
  {
    name: 'damage-not-reported',
    about: 'A broker does not report disk damage to its replicas.',
    swarm: CORRUPTING,
    install: () => replaced(DamageMonitor.prototype, 'onDamage', () => () => {}),
  },
  {
    name: 'no-read-fallback',
    about: 'A broker that cannot read a page does not try another replica.',
    swarm: CORRUPTING,
    install: () =>
      replaced(
        CallTable.prototype,
        'at',
        (at) =>
          function (this: CallTable, broker, call, request, context) {
            if (call.name === 'read' && (request as { isAnyReplica: boolean }).isAnyReplica)
              return Promise.reject(new PeerUnreachable('The mutant skips this request.'))
            return at.call(this, broker, call, request, context) as never
          },
      ),
  },
  {
    name: 'ignores-fencing',
    about: 'A broker ignores the report that its disk has lost writes.',
    swarm: { brokerCount: 3, dataLoss: 'restore' },
    install: () => replaced(VoteEligibility.prototype, 'onLostWrites', () => () => {}),
  },
  {
    name: 'recovery-ignores-damage',
    about: 'Recovery treats damaged entries as intact.',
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
