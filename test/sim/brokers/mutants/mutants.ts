import { AppliedWaiters } from '../../../../src/services/metadata/machine/metadata-group.ts'
import { RequestHistory } from '../../../../src/services/metadata/machine/tables/request-history.ts'
import { Detector } from '../../../../src/consensus/detector/detector.ts'
import { SynodError } from '../../../../src/base/errors.ts'
import type { AnyReplica } from '../../../../src/replication/hosting/group-kind.ts'
import { Heartbeats } from '../../../../src/replication/hosting/heartbeats.ts'
import { Partition } from '../../../../src/services/log/replica/partition.ts'
import { RecordMachine } from '../../../../src/services/log/records/record-machine.ts'
import { Proposals } from '../../../../src/replication/replica/proposals.ts'
import { Replica } from '../../../../src/replication/replica/replica.ts'
import { Router } from '../../../../src/replication/routing/router.ts'
import type { Effect } from '../../../../src/consensus/paxos/effects.ts'
import { Paxos } from '../../../../src/consensus/paxos/paxos.ts'
import { JournaledStore } from '../../../../src/replication/storage/journaled-store.ts'
import type { AppliedPosition } from '../../../../src/replication/digest.ts'
import { groupId } from '../../../../src/base/ids.ts'
import { indexBeforeJournal } from '../../core/mutants/store-mutants.ts'
import { replaced } from '../../harness/mutant.ts'
import type { BrokersSwarm } from '../swarm.ts'
import { DAMAGE_MUTANTS } from './damage-mutants.ts'
import { FAST_IO, LEADER_CHURN, type BrokersMutant } from './mutant.ts'
import { OPERATION_MUTANTS } from './operation-mutants.ts'
import { RELAY_MUTANTS } from './relay-mutants.ts'
import { TRIM_MUTANTS } from './trim-mutants.ts'

/** Frequent power cuts that hit most brokers at once. */
const BLACKOUTS: Partial<BrokersSwarm> = {
  brokerCount: 3,
  crashEveryMs: 400,
  togetherRate: 0.8,
  downMeanMs: 100,
  diskMeanMs: 20,
  diskMaxMs: 200,
  produceEveryMs: 20,
}
export const MUTANTS: readonly BrokersMutant[] = [
  ...TRIM_MUTANTS,
  ...DAMAGE_MUTANTS,
  ...OPERATION_MUTANTS,
  ...RELAY_MUTANTS,
  {
    name: 'acks-before-append',
    about: 'A partition acknowledges records before it has stored them.',
    install: () =>
      replaced(
        Partition.prototype,
        'append',
        (append) =>
          async function (this: Partition, body, options) {
            const baseOffset = this.highWatermark
            const leader = this.replica.paxos.ballot.broker
            append.call(this, body, options).catch(() => {})
            return { baseOffset, recordCount: 1, appendedAtMs: 0, duplicate: false, leader }
          },
      ),
  },
  {
    name: 'position-ahead',
    firstSeed: 33,
    about: 'A restarted replica reports a position that it has not applied yet.',
    swarm: {
      ...BLACKOUTS,
      ...FAST_IO,
      turnDelayMsMax: 50,
      exchangeMs: 10,
      togetherRate: 0,
      indexLossWeights: [0, 0, 0, 1, 1],
    },
    install: () => {
      const { prototype } = Replica<unknown>
      const original = Object.getOwnPropertyDescriptor(prototype, 'position')!
      const position = original.get as (this: AnyReplica) => AppliedPosition
      Object.defineProperty(prototype, 'position', {
        ...original,
        get(this: AnyReplica) {
          const { commit: slot } = this.paxos
          return { ...position.call(this), slot, chain: this.paxos.chainAt(slot) ?? 0 }
        },
      })
      return () => Object.defineProperty(prototype, 'position', original)
    },
  },
  {
    name: 'sends-before-durable',
    firstSeed: 7,
    about: 'Messages do not wait for the writes that they depend on.',
    // A fast network lets a receipt overtake the slow disks.
    swarm: {
      ...BLACKOUTS,
      isFormedFirst: true,
      crashEveryMs: 1_000,
      diskMeanMs: 80,
      lossRate: 0,
      delayMeanMs: 1,
      partitionEveryMs: Infinity,
    },
    install: () =>
      replaced(
        Paxos.prototype,
        'step',
        (step) =>
          function (this: Paxos, event, moment) {
            return step
              .call(this, event, moment)
              .map((effect): Effect =>
                effect.kind === 'send' || effect.kind === 'serve' ? { ...effect, after: 0 } : effect,
              )
          },
      ),
  },
  {
    name: 'disk-lies',
    about: 'The disk acknowledges syncs of the journal without performing them.',
    swarm: BLACKOUTS,
    isDiskLying: true,
  },
  {
    name: 'index-ahead',
    about: 'The index is updated before the journal record is durable.',
    firstSeed: 11,
    swarm: BLACKOUTS,
    install: indexBeforeJournal,
  },
  {
    name: 'forgets-at-start',
    about: 'A restart loses the deduplication state.',
    swarm: LEADER_CHURN,
    install: () =>
      replaced(
        RecordMachine.prototype,
        'restore',
        (restore) =>
          function (this: RecordMachine, _rows, applied) {
            restore.call(this, [], applied)
          },
      ),
  },
  {
    name: 'forgets-at-takeover',
    firstSeed: 5,
    about: 'A new leader loses the deduplication state.',
    swarm: LEADER_CHURN,
    install: () =>
      replaced(
        Replica.prototype,
        'takeTurn',
        (takeTurn) =>
          function (this: Replica<unknown>, moment) {
            const wasLeader = this.isLeader
            const next = takeTurn.call(this, moment)
            const { machine, appliedSlot } = this
            const { nextOffset = 0, lastAppendedAtMs = 0 } = machine
            if (!wasLeader && this.isLeader && machine instanceof RecordMachine)
              machine.restore([], { slot: appliedSlot, nextOffset, lastAppendedAtMs })
            return next
          },
      ),
  },
  {
    name: 'rejects-unknown-outcome',
    firstSeed: 21,
    about: 'A proposal that times out is reported as certainly not stored.',
    swarm: {
      brokerCount: 3,
      producerCount: 9,
      produceEveryMs: 20,
      produceTimeoutMs: 600,
      partitionEveryMs: 500,
      partitionMeanMs: 900,
      heldRate: 1,
    },
    install: () =>
      replaced(
        Proposals.prototype,
        'add',
        (add) =>
          function (this: Proposals<unknown>, waiting) {
            add.call(this, {
              ...waiting,
              reject: (error) =>
                waiting.reject(
                  error.code === 'outcome-unknown' ? new SynodError('overloaded', 'No.') : error,
                ),
            })
          },
      ),
  },
  {
    name: 'coalesced-same-offset',
    about: 'All batches that share a slot are acknowledged with the offset of the first.',
    swarm: { brokerCount: 3, producerCount: 9, produceEveryMs: 5 },
    install: () =>
      replaced(
        Proposals.prototype,
        'takeQueue',
        (takeQueue) =>
          function (this: Proposals<unknown>) {
            const first = new Map<number, unknown>()
            return takeQueue.call(this).map((waiting) => ({
              ...waiting,
              resolve: ({ result, slot }) => {
                if (!first.has(slot)) first.set(slot, result)
                waiting.resolve({ result: first.get(slot), slot })
              },
            }))
          },
      ),
  },
  {
    name: 'sends-twice',
    about: 'The router retries a request that is not idempotent.',
    firstSeed: 121,
    swarm: { ...LEADER_CHURN, laneBreakEveryMs: 30 },
    install: () =>
      replaced(
        Router.prototype,
        'atLeader',
        (atLeader) =>
          function (this: Router, routed, call, ...rest) {
            return atLeader.call(this, routed, { ...call, effect: () => 'idempotent' }, ...rest) as never
          },
      ),
  },
  {
    name: 'deletes-wrong-group',
    about: 'Deleting a topic frees the data of another group.',
    swarm: { administratorCount: 2, administerEveryMs: 100, crashEveryMs: 500 },
    install: () =>
      replaced(
        JournaledStore.prototype,
        'deleteGroup',
        (deleteGroup) =>
          function (this: JournaledStore, group) {
            return deleteGroup.call(this, groupId(Math.max(1, group - 1)))
          },
      ),
  },
  {
    name: 'reads-beyond',
    about: 'The high watermark is one record too far.',
    install: () => {
      const { prototype } = Partition
      const original = Object.getOwnPropertyDescriptor(prototype, 'highWatermark')!
      Object.defineProperty(prototype, 'highWatermark', {
        ...original,
        get(this: Partition) {
          return this.replica.machine.nextOffset! + 1
        },
      })
      return () => Object.defineProperty(prototype, 'highWatermark', original)
    },
  },
  {
    name: 'copy-is-current',
    firstSeed: 5,
    about: 'A replica that is still copying its partition serves its part as the whole log.',
    swarm: { ...LEADER_CHURN, downMeanMs: 600, readEveryMs: 10, delayMeanMs: 20, partitionsMax: 1 },
    install: () => {
      const { prototype } = Partition
      const original = Object.getOwnPropertyDescriptor(prototype, 'isCurrent')!
      Object.defineProperty(prototype, 'isCurrent', { ...original, get: () => true })
      return () => Object.defineProperty(prototype, 'isCurrent', original)
    },
  },
  {
    name: 'responds-before-apply',
    firstSeed: 9,
    about: 'A broker responds to a topic change before it has applied the change.',
    swarm: { administratorCount: 2, administerEveryMs: 100 },
    install: () => replaced(AppliedWaiters.prototype, 'reached', () => () => Promise.resolve()),
  },
  {
    name: 'forgets-requests',
    about: 'A retried create or alter is recognized only if the topic has not changed since.',
    swarm: {
      ...FAST_IO,
      brokerCount: 3,
      administratorCount: 5,
      administerEveryMs: 30,
      faultPhaseMs: 5_000,
      lostCreationRate: 0.5,
      tagsCreates: true,
    },
    install: () => replaced(RequestHistory.prototype, 'find', () => () => undefined),
  },
  {
    name: 'no-barrier',
    about: 'A leader serves reads without confirming its leadership with a quorum.',
    swarm: {
      ...LEADER_CHURN,
      partitionEveryMs: 400,
      partitionMeanMs: 800,
      readEveryMs: 30,
      administratorCount: 2,
    },
    install: () =>
      replaced(
        Replica.prototype,
        'readBarrier',
        () =>
          function (this: Replica<unknown>) {
            return Promise.resolve(this.appliedSlot)
          },
      ),
  },
  {
    name: 'drops-rows',
    about: 'Some updates of the deduplication state never reach the index.',
    install: () => {
      let count = 0
      return replaced(
        RecordMachine.prototype,
        'takeRows',
        (takeRows) =>
          function (this: RecordMachine) {
            const rows = takeRows.call(this)
            return ++count % 5 === 0 ? [] : rows
          },
      )
    },
  },
  {
    name: 'never-stalled',
    about: 'A broker with a stalled disk reports that it is healthy.',
    swarm: { brokerCount: 3, absence: 'stalled' },
    install: () =>
      replaced(
        Detector.prototype,
        'setSelf',
        (setSelf) =>
          function (this: Detector, self) {
            setSelf.call(this, { ...self, oldestPendingMs: 0 })
          },
      ),
  },
  {
    name: 'leads-with-full-disk',
    about: 'A broker with a full disk rejects writes but keeps its leaderships.',
    swarm: { brokerCount: 3, absence: 'full' },
    install: () => replaced(Heartbeats.prototype, 'mayLead', () => () => false),
  },
]
