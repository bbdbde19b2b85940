import { Metadata } from '../../../../src/services/metadata/machine/metadata.ts'
import { Partition } from '../../../../src/services/log/replica/partition.ts'
import { LogBounds } from '../../../../src/services/log/records/log-bounds.ts'
import { RecordMachine } from '../../../../src/services/log/records/record-machine.ts'
import { Replica } from '../../../../src/replication/replica/replica.ts'
import { ENTRY_KIND } from '../../../../src/consensus/paxos/state.ts'
import { decodeTrim, encodeTrim } from '../../../../src/consensus/paxos/trim/trim-body.ts'
import { replaced, replacingGetter, together } from '../../harness/mutant.ts'
import type { BrokersSwarm } from '../swarm.ts'
import { FAST_IO, LEADER_CHURN, type BrokersMutant } from './mutant.ts'

/** Operators trim often. */
const TRIMS: Partial<BrokersSwarm> = { trimEveryMs: 40, produceEveryMs: 20, retentionMs: 1_000 }
/** The first key byte of the row that stores the first visible offset. */
const SHOWN_ROW = 3
/** Brokers miss enough changes of topics to need a checkpoint of the metadata. */
const RESETS: Partial<BrokersSwarm> = {
  brokerCount: 3,
  crashEveryMs: 800,
  downMeanMs: 800,
  checkpointEntries: 1,
  administratorCount: 2,
  administerEveryMs: 100,
}

export const TRIM_MUTANTS: readonly BrokersMutant[] = [
  {
    name: 'reset-keeps-deleted',
    about:
      'A reset to a checkpoint of the metadata keeps the replicas of topics that were deleted meanwhile.',
    swarm: RESETS,
    install: () =>
      replaced(
        Metadata.prototype,
        'takeResetEvents',
        (take) =>
          function (this: Metadata) {
            return take.call(this).filter(({ kind }) => kind !== 'topic-deleted')
          },
      ),
  },
  {
    name: 'trims-beyond',
    about: 'A trim hides one record more than it was asked to.',
    swarm: TRIMS,
    install: replacingGetter(RecordMachine, 'logStart', ({ nextOffset }, start) =>
      start === 0 ? 0 : Math.min(start + 1, nextOffset),
    ),
  },
  {
    name: 'replica-local-trim',
    about: 'After a trim by age, the first visible offset differs between replicas.',
    swarm: TRIMS,
    install: together(
      () =>
        replaced(
          RecordMachine.prototype,
          'apply',
          (apply) =>
            function (this: RecordMachine, entry) {
              const upTo = entry.kind === ENTRY_KIND.TRIM ? (decodeTrim(entry.body)?.upTo ?? 0) : 0
              const body = upTo === 0 ? entry.body : encodeTrim({ upTo, beforeOffset: 0 })
              return apply.call(this, { ...entry, body })
            },
        ),
      // Each replica hides what it has freed, and no leader takes that for a loss.
      replacingGetter(Partition, 'logStart', ({ replica }, start) =>
        Math.max(start, replica.paxos.logStart.offset),
      ),
      replacingGetter(LogBounds, 'logStart', ({ stored }, start) => Math.max(start, stored.offset)),
      replacingGetter(LogBounds, 'unfreedCount', (_, count) => Math.max(0, count)),
    ),
  },
  {
    name: 'replay-drops-rows',
    about: 'A checkpoint that is rebuilt from the log lacks the deduplication state.',
    swarm: { ...TRIMS, retentionMs: null },
    install: () =>
      replaced(
        Replica.prototype,
        'startLogAt',
        (startLogAt) =>
          function (this: Replica<unknown>, checkpoint) {
            startLogAt.call(this, { ...checkpoint, partCount: 0 }, [])
          },
      ),
  },
  {
    name: 'acks-trim-early',
    about: 'A leader acknowledges a trim before it is in the log.',
    firstSeed: 11,
    swarm: { ...LEADER_CHURN, ...TRIMS },
    install: () =>
      replaced(
        Partition.prototype,
        'trim',
        (trim) =>
          function (this: Partition, beforeOffset, timeoutMs) {
            trim.call(this, beforeOffset, timeoutMs).catch(() => {})
            return Promise.resolve(beforeOffset)
          },
      ),
  },
  {
    name: 'forgets-trim',
    about: 'A restart exposes trimmed records that are still in the log.',
    swarm: {
      ...LEADER_CHURN,
      ...TRIMS,
      ...FAST_IO,
      retentionMs: null,
      crashEveryMs: 300,
      togetherRate: 0.8,
      trimEveryMs: 150,
      indexLossWeights: [1, 0, 0, 0, 0],
    },
    install: () =>
      replaced(
        RecordMachine.prototype,
        'restore',
        (restore) =>
          function (this: RecordMachine, rows, applied) {
            const others = rows.filter(({ key }) => key[0] !== SHOWN_ROW)
            restore.call(this, others, applied)
          },
      ),
  },
]
