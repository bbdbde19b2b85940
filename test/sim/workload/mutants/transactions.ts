import { ProducerSession } from '../../../../src/api/service/transactions/producer-session.ts'
import { KafkaGroupCalls } from '../../../../src/services/groups/kafka-groups.ts'
import { KafkaOffsets } from '../../../../src/services/groups/machine/kafka/offsets.ts'
import { Participation } from '../../../../src/services/log/port/participation.ts'
import type { TransactionRef } from '../../../../src/services/log/port/transaction.ts'
import { PartitionTransactions } from '../../../../src/services/log/records/partition-transactions.ts'
import { TransactionCoordinator } from '../../../../src/services/transactions/coordinator.ts'
import { StraySweeper } from '../../../../src/services/transactions/stray-sweeper.ts'
import { IdTable, type IdState } from '../../../../src/services/transactions/machine/id-table.ts'
import { TransactionMachine } from '../../../../src/services/transactions/machine/transaction-machine.ts'
import { MarkerSender } from '../../../../src/services/transactions/marker-sender.ts'
import { together, wrapping } from '../../harness/mutant.ts'
import { CALM, type WorkloadMutant } from './mutant.ts'

const STEADY = {
  ...CALM.plan,
  features: ['kafka-transactions', 'kafka-groups'],
  pauseMs: 50,
  abortRate: 0.1,
  stallRate: 0,
  restartRate: 0,
  rebalanceRate: 0,
} as const

const BOTH_KINDS = ['kafka-transactions', 'http-transactions'] as const

const MUTANTS: readonly WorkloadMutant[] = [
  {
    name: 'reads-past-open',
    about: 'Readers go beyond the stable offset.',
    install: wrapping(PartitionTransactions, 'write', (write, self) => (...written) => {
      write(...written)
      self.firstOpenOffset = Infinity
    }),
  },
  {
    name: 'shows-aborted',
    about: 'Readers get aborted records.',
    install: wrapping(PartitionTransactions, 'isAborted', () => () => false),
  },
  {
    name: 'marker-ignores-serial',
    about: 'A marker ends whatever its producer has open.',
    plan: { features: ['kafka-transactions'], pauseMs: 10, abortRate: 0.4, partitions: 1 },
    aimed: { repeatRate: 0.2 },
    install: wrapping(Participation<unknown>, 'mark', (mark, self) => (marker) => {
      return mark({ ...marker, serial: self.openOf(marker.producerId)?.serial ?? marker.serial })
    }),
  },
  {
    name: 'forgets-ended',
    about: 'A participant accepts a write of a transaction that has ended.',
    plan: { protocol: 1, features: BOTH_KINDS },
    aimed: { repeatRate: 0.2 },
    install: wrapping(Participation<unknown>, 'refusal', () => () => undefined),
  },
  {
    name: 'caches-in-protocol-1',
    about: 'A connection keeps the serial for further writes under protocol 1.',
    plan: { protocol: 1, features: BOTH_KINDS },
    aimed: { isForgetful: true },
    install: wrapping(ProducerSession, 'forWrite', (forWrite) => (port, producer, participants) => {
      return forWrite(port, producer, participants, 2)
    }),
  },
  {
    name: 'no-inquiry',
    about: 'Participants never ask about an old transaction.',
    plan: { features: BOTH_KINDS },
    aimed: { repeatRate: 0.2, isForgetful: true },
    install: wrapping(StraySweeper, 'sweep', () => async () => {}),
  },
  {
    name: 'stale-inquiry',
    firstSeed: 11,
    about: 'A deposed coordinator answers an inquiry, and does not know the newer transactions.',
    plan: { stallRate: 0.1, transactionMs: 2_000 },
    install: wrapping(
      TransactionCoordinator,
      'holds',
      (holds) => async (asked: readonly TransactionRef[]) => {
        return (await holds(asked)).map((isHeld, index) => isHeld && asked[index]!.serial === 1)
      },
    ),
  },
  {
    name: 'done-early',
    about: 'A transaction is done after its first marker, so a new leader does not send the others.',
    install: wrapping(MarkerSender, 'send', (send) => (participants, marker, isWanted, done) => {
      send(marker.serial % 10 === 0 ? participants.slice(0, 1) : participants, marker, isWanted, done)
    }),
  },
  {
    name: 'end-is-unbound',
    about: 'The end of a transaction of protocol 1 is not bound to its connection.',
    plan: { protocol: 1, mishapRate: 0.15, abortRate: 0.4 },
    install: wrapping(ProducerSession, 'end', (end, self) => {
      return (port, producer, isCommit, protocol) => {
        const given = [port, producer, isCommit, protocol, async () => {}] as const
        if (UNBOUND.has(self)) return end(...given)
        const fresh = new ProducerSession()
        UNBOUND.add(fresh)
        return fresh.end(...given)
      }
    }),
  },
  {
    name: 'first-end-is-trusted',
    firstSeed: 8,
    about: 'An EndTxn of protocol 1 that is the first request of its connection ends whatever is open.',
    plan: { protocol: 1, mishapRate: 0.15, abortRate: 0.4 },
    install: wrapping(ProducerSession, 'end', (end) => (port, producer, isCommit, protocol) => {
      return end(port, producer, isCommit, protocol, async () => {})
    }),
  },
  {
    name: 'init-keeps-epoch',
    about: 'A new producer does not fence the previous one.',
    plan: { protocol: 1, restartRate: 0.2 },
    install: together(
      keepingEpoch((before, after) => after.request !== before.request),
      wrapping(TransactionMachine, 'apply', (apply, machine) => (entry) => {
        const applied = apply(entry)
        const epochOf = (producerId: number) =>
          [...machine.states()].find((each) => each.producerId === producerId)?.epoch
        const results = applied.results.map((result) =>
          typeof result === 'object'
            ? { ...result, epoch: epochOf(result.producerId) ?? result.epoch }
            : result,
        )
        return { ...applied, results }
      }),
    ),
  },
  {
    name: 'timeout-keeps-epoch',
    about: 'A timeout does not fence the producer.',
    plan: { stallRate: 0.05, transactionMs: 200 },
    install: keepingEpoch((_, { last }) => last !== undefined && last.by === undefined),
  },
  {
    name: 'unstable-position',
    about: 'A worker gets a position while a transaction has staged another.',
    swarm: { diskMeanMs: 20, diskMaxMs: 100 },
    plan: { rebalanceRate: 0.5, stallRate: 0.03, transactionMs: 700, durationMs: 8_000 },
    install: wrapping(KafkaGroupCalls, 'offsets', (offsets) => async (group, topics) => {
      const found = await offsets(group, topics)
      return 'topics' in found ? { topics: found.topics.map((each) => ({ ...each, unstable: [] })) } : found
    }),
  },
  {
    name: 'no-generation-check',
    about: 'A former member may stage a position.',
    plan: { rebalanceRate: 0.2 },
    install: wrapping(KafkaOffsets, 'check', (check) => (command, isTransactional) => {
      return check({ ...command, generation: -1, member: '', instance: undefined }, isTransactional)
    }),
  },
]

const UNBOUND = new WeakSet<ProducerSession>()

export const TRANSACTION_MUTANTS: readonly WorkloadMutant[] = MUTANTS.map((mutant) => ({
  ...mutant,
  swarm: { ...CALM.swarm, ...mutant.swarm },
  plan: { ...STEADY, ...mutant.plan },
  aimed: { ...CALM.aimed, ...mutant.aimed },
}))

function keepingEpoch(isKept: (before: IdState, after: IdState) => boolean): () => () => void {
  return wrapping(IdTable, 'set', (set, table) => (id, state) => {
    const before = table.get(id)
    set(id, before !== undefined && isKept(before, state) ? { ...state, epoch: before.epoch } : state)
  })
}
