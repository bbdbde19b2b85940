import { ConsumerGroupAdmin } from '../../../../src/services/groups/machine/group-admin.ts'
import { GroupMembership } from '../../../../src/services/groups/machine/membership.ts'
import { OpenRecords, UNTRIED } from '../../../../src/services/groups/machine/open-records.ts'
import { OrderedPartitions } from '../../../../src/services/groups/machine/ordered-partitions.ts'
import { QueueRecords } from '../../../../src/services/groups/machine/queue-records.ts'
import { ShardMachine } from '../../../../src/services/groups/machine/shard-machine.ts'
import { ShardState } from '../../../../src/services/groups/machine/shard-state.ts'
import { wrapping } from '../../harness/mutant.ts'
import { focused, type GroupsMutant } from './mutant.ts'

const MUTANTS: readonly GroupsMutant[] = [
  {
    name: 'drops-acks',
    about: 'Some acks are confirmed but not stored.',
    rule: 'G1',
    swarm: { styles: ['queue'] },
    install: wrapping(QueueRecords, 'settle', (settle) => (group, command) => {
      const rest = command.rest?.as === 'done' ? undefined : command.rest
      return settle(group, command.delivery % 7 === 0 ? { ...command, ack: undefined, rest } : command)
    }),
  },
  {
    name: 'release-acks',
    about: 'A released record counts as done.',
    rule: 'G2',
    swarm: { styles: ['queue'] },
    install: wrapping(
      QueueRecords,
      'settleRecord',
      (settle) => (group, delivery, id, outcome) =>
        settle(group, delivery, id, outcome.as === 'released' ? { as: 'done' } : outcome),
    ),
  },
  {
    name: 'hides-lost',
    about: 'Trimmed records are not counted as lost.',
    rule: 'G2',
    swarm: { styles: ['borrowers'], consumedTopic: 'lasting-1', trimEveryMs: 100, mishapRate: 0.08 },
    install: wrapping(ShardState, 'countLost', () => () => {}),
  },
  {
    name: 'seeks-at-once',
    about: 'A seek in a queue does not wait for the running leases.',
    rule: 'G3',
    swarm: { styles: ['queue'], adminActions: ['seek'] },
    install: wrapping(QueueRecords, 'seek', (seek, self) => (partition, offset) => {
      seek(partition, offset)
      self.finishSeek(partition)
    }),
  },
  {
    name: 'seek-drops-retries',
    about: 'A backward seek in a queue also discards the open records before its target.',
    rule: 'G2',
    swarm: { styles: ['queue'], adminActions: ['seek'] },
    install: wrapping(ShardState, 'closeRecords', (close) => (partition, isChosen) => {
      // A trim never chooses the highest offsets.
      const isSeek = isChosen(Infinity, UNTRIED)
      return close(partition, isSeek ? () => true : isChosen)
    }),
  },
  {
    name: 'commits-backwards',
    about: 'A delayed commit moves the position back.',
    rule: 'G4',
    swarm: { styles: ['members'], mishapRate: 0.08 },
    install: wrapping(OrderedPartitions, 'commit', (commit) => (partition, next) => {
      partition.next = Math.min(partition.next, next - 1)
      commit(partition, next)
    }),
  },
  {
    name: 'skips-failed',
    about: 'An ordered group passes a record that has failed.',
    rule: 'G4',
    swarm: { styles: ['borrowers'], poisonRate: 0.15 },
    install: wrapping(
      OrderedPartitions,
      'fail',
      (_, self) => (partition) => self.commit(partition, partition.next + 1),
    ),
  },
  {
    name: 'ignores-delay',
    about: 'A failed record is retried at once.',
    rule: 'G5',
    firstSeed: 3,
    swarm: { styles: ['queue'], mishapRate: 0.05 },
    install: wrapping(
      QueueRecords,
      'retry',
      (retry) => (partition, offset, record, outcome) =>
        retry(partition, offset, record, { ...outcome, delayMs: 0 }),
    ),
  },
  {
    name: 'forgets-attempts',
    about: 'Some failures do not count as attempts.',
    rule: 'G5',
    swarm: { styles: ['queue'], maxAttempts: 2, poisonRate: 0.15 },
    install: wrapping(
      QueueRecords,
      'retry',
      (retry) => (partition, offset, record, outcome) =>
        retry(partition, offset, record, record.delivery % 2 === 0 ? { as: 'released' } : outcome),
    ),
  },
  {
    name: 'ignores-keys',
    about: 'A new record is leased although its key is busy.',
    rule: 'G6',
    swarm: { styles: ['keyed'] },
    install: wrapping(OpenRecords, 'isKeyBusy', () => () => false),
  },
  {
    name: 'exceeds-open-max',
    about: 'A queue opens one record too many.',
    rule: 'G7',
    swarm: { styles: ['keyed'], maxOpen: 3 },
    install: wrapping(
      ShardState,
      'headroom',
      (headroom) => (group) => headroom({ ...group, open: group.open - 1 }),
    ),
  },
  {
    name: 'ignores-revision',
    about: 'A change overwrites a later one.',
    rule: 'G8',
    swarm: { styles: ['queue'], adminActions: ['pause'], adminEveryMs: 50 },
    install: wrapping(
      ConsumerGroupAdmin,
      'alter',
      (alter) => (group, command) => alter(group, { ...command, ifRevision: undefined }),
    ),
  },
  {
    name: 'forgets-extensions',
    about: 'An extension is confirmed but not stored.',
    rule: 'G9',
    swarm: { styles: ['queue'], mishapRate: 0.2, clientsPerGroup: 12, produceEveryMs: 100 },
    install: wrapping(
      ShardState,
      'extend',
      (_, state) =>
        ({ group }) =>
          state.now + group.config.leaseMs,
    ),
  },
  {
    name: 'never-rebalances',
    about: 'A member keeps the partitions above its quota.',
    rule: 'G10',
    swarm: { styles: ['members'], partitionsMax: 8, faultPhaseMs: 2_000 },
    install: wrapping(OrderedPartitions, 'setReleaseBy', () => () => {}),
  },
  {
    name: 'restores-without-attempts',
    about: 'A restored replica forgets the failures of an ordered partition.',
    rule: 'G11',
    swarm: { styles: ['members'], poisonRate: 0.15, maxAttempts: null },
    install: wrapping(ShardMachine, 'restore', (restore, machine) => (rows) => {
      restore(rows)
      for (const partition of machine.groups().flatMap(({ partitions }) => partitions)) partition.attempts = 0
    }),
  },
  {
    name: 'ignores-fences',
    about: 'A member can commit under a former fence.',
    rule: 'G12',
    swarm: { styles: ['members'], adminActions: ['seek'], mishapRate: 0.08 },
    install: wrapping(
      GroupMembership,
      'owned',
      (owned) =>
        (group, member, { partition }) =>
          owned(group, member, { partition, fence: group.partitions[partition]!.fence }),
    ),
  },
  {
    name: 'any-delivery-settles',
    about: 'A former delivery can settle a record that another worker holds.',
    rule: 'G12',
    swarm: { styles: ['queue'], mishapRate: 0.15, clientsPerGroup: 6 },
    install: wrapping(
      QueueRecords,
      'settleRecord',
      (settle) => (group, delivery, id, outcome) =>
        settle(
          group,
          group.partitions[id.partition]?.records?.get(id.offset)?.delivery ?? delivery,
          id,
          outcome,
        ),
    ),
  },
]

/** Bugs in the state machine of a shard. */
export const MACHINE_MUTANTS = MUTANTS.map(focused)
