import type { Paxos } from '../../../src/consensus/paxos/paxos.ts'
import { Replica } from '../../../src/replication/replica/replica.ts'
import { KeyDatabase } from '../../../src/services/log/keys/key-database.ts'
import { Indexer } from '../../../src/services/log/keys/indexer.ts'
import { ConditionGuards } from '../../../src/services/log/keys/guards.ts'
import { WRITE_ROWS } from '../../../src/services/log/keys/rows.ts'
import { Partition } from '../../../src/services/log/replica/partition.ts'
import { FAST_IO, LEADER_CHURN, type BrokersMutant } from '../brokers/mutants/mutant.ts'
import { together, wrapping } from '../harness/mutant.ts'
import { replaced } from '../harness/mutant.ts'

/** The other clients do little, so that a seed is cheap. */
const CHURN = {
  ...LEADER_CHURN,
  ...FAST_IO,
  isFormedFirst: true,
  producerCount: 0,
  consumerCount: 0,
  absence: 'none' as const,
}

export const REGISTER_MUTANTS: readonly BrokersMutant[] = [
  {
    name: 'checks-before-the-old-tail',
    about: 'A new leader reports a failed condition before it has applied the entries of its predecessor.',
    swarm: CHURN,
    install: skipBarriers(({ canServeReads }) => !canServeReads),
  },
  {
    name: 'ignores-proposals-in-flight',
    about: 'A check ignores the entries that are proposed but not yet chosen.',
    swarm: CHURN,
    install: wrapping(ConditionGuards, 'admit', (admit) => (queue) => admit(queue, () => [])),
  },
  {
    name: 'ignores-the-queue',
    about: 'A check ignores the proposals that wait for a slot before it.',
    swarm: CHURN,
    install: wrapping(
      ConditionGuards,
      'admit',
      (admit) => (queue, undecided) => queue.flatMap((waiting) => admit([waiting], undecided)),
    ),
  },
  {
    name: 'trusts-an-old-lookup',
    about: 'A check ignores the entries that were applied between its lookup and its proposal.',
    swarm: CHURN,
    install: wrapping(ConditionGuards, 'applied', () => () => {}),
  },
  {
    name: 'deposed-leader-refuses',
    about: 'A leader reports a failed condition without asking a majority whether it still leads.',
    swarm: { ...CHURN, crashEveryMs: Infinity, resignEveryMs: Infinity, heartbeatMs: 80, suspectMs: 250 },
    install: skipBarriers(({ canServeReads }) => canServeReads),
  },
  {
    name: 'refuses-a-retry',
    about: 'A retry fails on the change that its own first attempt has made.',
    swarm: CHURN,
    install: wrapping(Partition, 'isRepeated', () => () => false),
  },
  {
    name: 'trusts-a-database-with-holes',
    about: 'A start does not notice that the key index has lost a write and kept later ones.',
    swarm: { ...CHURN, crashEveryMs: 300, indexLossWeights: [0, 0, 1, 0, 0] },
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
