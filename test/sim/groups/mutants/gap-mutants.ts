import { Lookahead } from '../../../../src/services/groups/coordinator/lookahead.ts'
import { ConsumerGroupAdmin } from '../../../../src/services/groups/machine/group-admin.ts'
import { KeyBacklogs } from '../../../../src/services/groups/machine/key-backlogs.ts'
import { OrderedPartitions } from '../../../../src/services/groups/machine/ordered-partitions.ts'
import { wrapping } from '../../harness/mutant.ts'
import { focused, type GroupsMutant } from './mutant.ts'

const MUTANTS: readonly GroupsMutant[] = [
  {
    name: 'skips-too-far',
    firstSeed: 8,
    about: 'A gap swallows the record behind it.',
    rule: 'G2',
    swarm: { styles: ['queue'], isCompacted: true, adminActions: ['describe', 'seek'] },
    install: wrapping(
      ConsumerGroupAdmin,
      'skip',
      (skip) => (group, gaps) =>
        skip(
          group,
          gaps.map(([partition, first, count]) => [partition, first, count + 1]),
        ),
    ),
  },
  {
    name: 'passes-a-record',
    firstSeed: 5,
    about: 'An ordered position jumps over the record behind a gap.',
    rule: 'G4',
    swarm: { styles: ['borrowers'], selection: 'prefix' },
    install: wrapping(OrderedPartitions, 'skipGap', (skip) => (partition, end) => skip(partition, end + 1)),
  },
  {
    name: 'loses-vanished',
    about: 'Records that vanish from the backlog of a key count as lost.',
    rule: 'G2',
    swarm: { styles: ['keyed'], isCompacted: true, maxOpen: 6, keyCount: 2, mishapRate: 0.08 },
    install: wrapping(KeyBacklogs, 'refill', (refill) => (group, command) => {
      const backlog = group.partitions[command.partition]?.backlogs?.get(command.key)
      if (backlog !== undefined) backlog.wasTrimmed = true
      refill(group, command)
    }),
  },
  {
    name: 'leases-unseen',
    about: 'A lease takes records that the coordinator has not tested against the selection.',
    rule: 'G13',
    swarm: { styles: ['queue'], selection: 'prefix' },
    install: wrapping(Lookahead, 'leasable', () => (_, known) => known),
  },
]

/** Bugs in the handling of gaps and selections. */
export const GAP_MUTANTS = MUTANTS.map(focused)
