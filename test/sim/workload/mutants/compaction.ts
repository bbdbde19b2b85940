import { LatestOffsets } from '../../../../src/services/log/compaction/latest-offsets.ts'
import { Round } from '../../../../src/services/log/compaction/round.ts'
import { RecordMachine } from '../../../../src/services/log/records/record-machine.ts'
import { Rounds } from '../../../../src/services/log/records/rounds.ts'
import { CommittedRecords } from '../../../../src/services/log/replica/committed-records.ts'
import { wrapping, replaced } from '../../harness/mutant.ts'
import { CALM, type WorkloadMutant } from './mutant.ts'

/** The rows of `Rounds.survivors`. */
const SURVIVORS_TAG = 6
const COMPACTED = {
  ...CALM,
  plan: { ...CALM.plan, features: ['compaction'], keyCount: 20, durationMs: 5_000 },
} as const
const RESTARTED = { ...COMPACTED, swarm: { ...CALM.swarm, crashEveryMs: 1_000, downMeanMs: 100 } }

export const COMPACTION_MUTANTS: readonly WorkloadMutant[] = [
  {
    name: 'keeps-first',
    about: 'A round notes the first offset of a key instead of the last.',
    ...COMPACTED,
    install: wrapping(
      LatestOffsets,
      'set',
      (set, table) => (hash, offset) => set(hash, table.get(hash) ?? offset),
    ),
  },
  {
    name: 'activates-early',
    about: 'A round becomes active with its first batch of survivors.',
    ...COMPACTED,
    plan: { ...COMPACTED.plan, largeRate: 0.5 },
    install: wrapping(Rounds, 'apply', (apply, rounds) => (step, at) => {
      apply(step, at)
      if (step.kind === 'copy')
        apply({ ...rounds.state, kind: 'activate', round: step.round, batchCount: 1 }, at)
    }),
  },
  {
    name: 'frees-at-begin',
    about: 'Replicas drop the old entries when a round begins, instead of when it ends.',
    ...RESTARTED,
    swarm: { ...RESTARTED.swarm, brokerCount: 3, downMeanMs: 1_500 },
    aimed: { ...CALM.aimed, stepCrashRate: 0.2 },
    install: wrapping(Rounds, 'apply', (apply) => (step, at) => {
      apply(step, at)
      if (step.kind === 'begin') apply({ kind: 'free', throughSlot: at.slot }, at)
    }),
  },
  {
    name: 'forgets-survivors',
    about: 'A restart forgets where the survivors are.',
    ...RESTARTED,
    install: wrapping(
      RecordMachine,
      'restore',
      (restore) => (rows, applied) =>
        restore(
          rows.filter(({ key }) => key[0] !== SURVIVORS_TAG),
          applied,
        ),
    ),
  },
  {
    name: 'early-tombstones',
    about: 'Tombstones expire although older records of their keys are left.',
    ...COMPACTED,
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
    ...CALM,
    plan: { ...CALM.plan, features: ['erasure'] },
    install: wrapping(
      Round,
      'run',
      (run) => (isOnlyErasing) => (isOnlyErasing ? Promise.resolve() : run(false)),
    ),
  },
  {
    name: 'stops-at-gap',
    firstSeed: 8,
    about: 'A read that finds only a gap does not advance.',
    ...CALM,
    plan: { ...CALM.plan, features: ['erasure'], keyCount: 1, pauseMs: 1_500 },
    install: () =>
      replaced(
        CommittedRecords.prototype,
        'find',
        (find) =>
          async function (this: CommittedRecords, from, limits) {
            const found = await find.call(this, from, limits)
            return found.batches.length === 0 && 'waitMs' in limits ? { ...found, nextOffset: from } : found
          },
      ),
  },
]
