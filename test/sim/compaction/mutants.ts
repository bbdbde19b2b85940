import { LatestOffsets } from '../../../src/services/log/compaction/latest-offsets.ts'
import { Round } from '../../../src/services/log/compaction/round.ts'
import { RecordMachine } from '../../../src/services/log/records/record-machine.ts'
import { Rounds } from '../../../src/services/log/records/rounds.ts'
import { CommittedRecords } from '../../../src/services/log/replica/committed-records.ts'
import { FAST_IO, type BrokersMutant } from '../brokers/mutants/mutant.ts'
import { wrapping } from '../harness/mutant.ts'
import { replaced } from '../harness/mutant.ts'

const swarm = { ...FAST_IO, brokerCount: 3, isFormedFirst: true }
/** Most of these bugs also keep the brokers busy, which says less. */
const ignored = new Set(['idle'] as const)

export const COMPACTION_MUTANTS: readonly BrokersMutant[] = [
  {
    name: 'keeps-first',
    about: 'A round notes the first offset of a key instead of the last.',
    swarm,
    ignored,
    install: wrapping(
      LatestOffsets,
      'set',
      (set, table) => (hash, offset) => set(hash, table.get(hash) ?? offset),
    ),
  },
  {
    name: 'activates-early',
    about: 'A round becomes active with its first batch of survivors.',
    swarm,
    ignored,
    install: wrapping(Rounds, 'apply', (apply, rounds) => (step, at) => {
      apply(step, at)
      if (step.kind === 'copy')
        apply({ ...rounds.state, kind: 'activate', round: step.round, batchCount: 1 }, at)
    }),
  },
  {
    name: 'frees-at-begin',
    about: 'Replicas drop the old entries when a round begins, instead of when it ends.',
    swarm: { ...swarm, crashEveryMs: 700, downMeanMs: 1_500 },
    install: wrapping(Rounds, 'apply', (apply) => (step, at) => {
      apply(step, at)
      if (step.kind === 'begin') apply({ kind: 'free', throughSlot: at.slot }, at)
    }),
  },
  {
    name: 'forgets-survivors',
    about: 'A restart forgets where the survivors are.',
    swarm: { ...swarm, crashEveryMs: 700 },
    install: wrapping(
      RecordMachine,
      'restore',
      (restore) => (rows, applied) =>
        restore(
          rows.filter(({ key }) => key[0] !== 6),
          applied,
        ),
    ),
  },
  {
    name: 'early-tombstones',
    about: 'Tombstones expire although older records of their keys are left.',
    swarm,
    ignored,
    install: wrapping(
      Rounds,
      'apply',
      (apply) => (step, at) =>
        apply(
          step.kind === 'activate'
            ? { ...step, tombstonesBelow: step.compactedBelow + 10, tombstonesSinceMs: 0 }
            : step,
          at,
        ),
    ),
  },
  {
    name: 'skips-erasure',
    about: 'An erasure reports its end without a round.',
    swarm,
    ignored,
    install: wrapping(
      Round,
      'run',
      (run) => (isOnlyErasing) => (isOnlyErasing ? Promise.resolve() : run(false)),
    ),
  },
  {
    name: 'stops-at-gap',
    about: 'A read that finds only a gap does not advance.',
    swarm,
    ignored,
    install: () =>
      replaced(
        CommittedRecords.prototype,
        'find',
        (find) =>
          async function (this: CommittedRecords, from, limits) {
            const found = await find.call(this, from, limits)
            return found.batches.length === 0 && limits.holder === undefined && 'waitMs' in limits
              ? { ...found, nextOffset: from }
              : found
          },
      ),
  },
]
