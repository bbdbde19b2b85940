import type { Paxos } from '../../../../src/consensus/paxos/paxos.ts'
import { Replica } from '../../../../src/replication/replica/replica.ts'
import { KeyDatabase } from '../../../../src/services/log/keys/key-database.ts'
import { Indexer } from '../../../../src/services/log/keys/indexer.ts'
import { ConditionGuards } from '../../../../src/services/log/keys/guards.ts'
import { WRITE_ROWS } from '../../../../src/services/log/keys/rows.ts'
import { Partition } from '../../../../src/services/log/replica/partition.ts'
import { together, wrapping, replaced } from '../../harness/mutant.ts'
import { CALM, CHURN, SLOW_DISK, type WorkloadMutant } from './mutant.ts'

const RACES = {
  ...CHURN,
  plan: { ...CALM.plan, features: ['conditions'], pauseMs: 40, keyCount: 2 },
} as const

export const CONDITION_MUTANTS: readonly WorkloadMutant[] = [
  {
    name: 'checks-before-the-old-tail',
    firstSeed: 37,
    about: 'A new leader reports a failed condition before it has applied the entries of its predecessor.',
    ...RACES,
    swarm: { ...CALM.swarm, brokerCount: 3, resignEveryMs: 150, delayMeanMs: 5 },
    plan: { ...RACES.plan, pauseMs: 5, keyCount: 1, partitions: 1 },
    install: skipBarriers(({ canServeReads }) => !canServeReads),
  },
  {
    name: 'ignores-proposals-in-flight',
    about: 'A check ignores the entries that are proposed but not yet chosen.',
    ...RACES,
    swarm: { ...SLOW_DISK, brokerCount: 3, delayMeanMs: 20, diskMeanMs: 1 },
    install: wrapping(ConditionGuards, 'admit', (admit) => (queue) => admit(queue, () => [])),
  },
  {
    name: 'ignores-the-queue',
    about: 'A check ignores the proposals that wait for a slot before it.',
    ...RACES,
    swarm: SLOW_DISK,
    install: wrapping(
      ConditionGuards,
      'admit',
      (admit) => (queue, undecided) => queue.flatMap((waiting) => admit([waiting], undecided)),
    ),
  },
  {
    name: 'trusts-an-old-lookup',
    about: 'A check ignores the entries that were applied between its lookup and its proposal.',
    ...RACES,
    swarm: SLOW_DISK,
    install: wrapping(ConditionGuards, 'applied', () => () => {}),
  },
  {
    name: 'deposed-leader-refuses',
    firstSeed: 13,
    about: 'A leader reports a failed condition without asking a majority whether it still leads.',
    ...RACES,
    swarm: {
      ...CHURN.swarm,
      crashEveryMs: Infinity,
      resignEveryMs: Infinity,
      heartbeatMs: 80,
      suspectMs: 250,
    },
    aimed: { ...CALM.aimed, deposeEveryMs: 600 },
    install: skipBarriers(({ canServeReads }) => canServeReads),
  },
  {
    name: 'refuses-a-retry',
    about: 'A retry fails on the change that its own first attempt has made.',
    ...CALM,
    plan: { ...RACES.plan, mishapRate: 0.2 },
    install: wrapping(Partition, 'isRepeated', () => () => false),
  },
  {
    name: 'trusts-a-database-with-holes',
    about: 'A start does not notice that the key index has lost a write and kept later ones.',
    ...RACES,
    swarm: { ...CHURN.swarm, crashEveryMs: 300, indexLossWeights: [0, 0, 1, 0, 0] },
    install: () =>
      replaced(KeyDatabase, 'open', (open) => async (files) => {
        const rows = await files.open()
        const scan = rows.scan.bind(rows)
        rows.scan = async (range) => (await scan(range)).slice(range.from === WRITE_ROWS.from ? -1 : 0)
        return open({ ...files, open: async () => rows })
      }),
  },
]

/** A replica in such a state skips the read barriers that it is asked for while it has conditional appends. */
function skipBarriers(isSkipped: (paxos: Paxos) => boolean): () => () => void {
  const counts = new WeakMap<ConditionGuards, number>()
  const guardsOf = new WeakMap<object, ConditionGuards>()
  const count = (guards: ConditionGuards, more: number) =>
    counts.set(guards, (counts.get(guards) ?? 0) + more)
  return together(
    wrapping(Indexer, 'wake', (wake) => (index) => {
      guardsOf.set(index.partition.replica, index.guards)
      wake(index)
    }),
    wrapping(ConditionGuards, 'open', (open, guards) => (body, keys) => count(guards, 1) && open(body, keys)),
    wrapping(ConditionGuards, 'close', (close, guards) => (body) => count(guards, -1) && close(body)),
    wrapping(
      Replica,
      'readBarrier',
      (readBarrier, replica) => () =>
        counts.get(guardsOf.get(replica)!) && isSkipped(replica.paxos)
          ? Promise.resolve(replica.appliedSlot)
          : readBarrier(),
    ),
  )
}
