import { OperationReconciler } from '../../../../src/services/metadata/operations/operation-reconciler.ts'
import { Heartbeats } from '../../../../src/replication/hosting/heartbeats.ts'
import { Hosting } from '../../../../src/replication/hosting/hosting.ts'
import { Router } from '../../../../src/replication/routing/router.ts'
import type { BrokerId, GroupId } from '../../../../src/base/ids.ts'
import { replaced } from '../../harness/mutant.ts'
import type { BrokersSwarm } from '../swarm.ts'
import type { BrokersMutant } from './mutant.ts'

/** Frequent replica moves, interrupted by controller crashes. */
const MOVES: Partial<BrokersSwarm> = {
  brokerCount: 3,
  joinerCount: 2,
  operateEveryMs: 100,
  controllerCrashEveryMs: 700,
  downMeanMs: 200,
  produceEveryMs: 20,
}

/** Two of three brokers are lost, in a run that has no other loss. */
export const LOST_MAJORITY: Partial<BrokersSwarm> = {
  brokerCount: 3,
  joinerCount: 0,
  operateEveryMs: Infinity,
  dataLoss: 'none',
  bitFlipEveryMs: Infinity,
  offlineCorruptionsMax: 0,
  faultPhaseMs: 500,
}

/** Bugs in long-running operations. */
export const OPERATION_MUTANTS: readonly BrokersMutant[] = [
  {
    name: 'unknown-store-votes',
    about: 'A broker that has not named its store yet is taken for the lost one, and gets its vote.',
    swarm: { ...LOST_MAJORITY, lostMajority: 'empty-before', firstHeartbeatMs: 3_000 },
    install: () =>
      replaced(
        Heartbeats.prototype,
        'votesWith',
        (votesWith) =>
          function (this: Heartbeats, broker, store) {
            const isUnknown = this.isAlive(broker) && this.view?.peers.get(broker)?.store === undefined
            return isUnknown || votesWith.call(this, broker, store)
          },
      ),
  },
  {
    name: 'lost-stores-return',
    about: 'A recovery does not shut the lost stores out, so they form a second majority when they return.',
    swarm: { ...LOST_MAJORITY, lostMajority: 'with-old-disks' },
    install: () => replaced(Heartbeats.prototype, 'giveUp', () => () => {}),
  },
  {
    name: 'operations-not-resumed',
    about: 'A new controller does not resume running operations.',
    swarm: MOVES,
    install: () => {
      let isFirst = true
      return replaced(
        OperationReconciler.prototype,
        'start',
        (start) =>
          function (this: OperationReconciler) {
            if (isFirst) start.call(this)
            isFirst = false
          },
      )
    },
  },
  {
    name: 'keeps-copies',
    about: 'A broker keeps a replica that has moved elsewhere.',
    swarm: MOVES,
    install: () =>
      replaced(
        Hosting.prototype,
        'placed',
        (placed) =>
          function (this: Hosting, topic, placement) {
            if (placement.learners.length > 0) placed.call(this, topic, placement)
          },
      ),
  },
  {
    name: 'stale-leader-hint',
    about: 'A broker keeps an outdated leader hint after its replica has moved away.',
    swarm: MOVES,
    install: () => {
      const led = new WeakMap<Router, Map<GroupId, BrokerId>>()
      return replaced(
        Router.prototype,
        'leaderOf',
        (leaderOf) =>
          function (this: Router, group) {
            const last = led.get(this) ?? new Map<GroupId, BrokerId>()
            led.set(this, last)
            const leader = leaderOf.call(this, group) ?? last.get(group)
            if (leader !== undefined) last.set(group, leader)
            return leader
          },
      )
    },
  },
]
