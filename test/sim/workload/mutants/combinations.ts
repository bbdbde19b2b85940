import { Lease } from 'synod-client/internal/groups/lease'
import { Lookahead } from '../../../../src/services/groups/coordinator/lookahead.ts'
import { OrderedPartitions } from '../../../../src/services/groups/machine/ordered-partitions.ts'
import { CopyLog } from '../../../../src/services/log/copies/copy-log.ts'
import { TopicDirectory } from '../../../../src/services/metadata/topics.ts'
import { together, wrapping } from '../../harness/mutant.ts'
import { CALM, type WorkloadMutant } from './mutant.ts'

/** The input is still there, but its group does not deliver it again. */
const SKIPPED_JOB = /the job \S+ has no output/
const acksWithoutCommit = wrapping(Lease, 'replacementOf', () => () => undefined)

/** Bugs that show only where two features meet. */
export const COMBINATION_MUTANTS: readonly WorkloadMutant[] = [
  {
    name: 'backup-stops-at-open-transaction',
    about: 'A backup has acks, but not the outputs that lie behind an open transaction.',
    firstSeed: 24,
    symptom: SKIPPED_JOB,
    ...CALM,
    plan: { ...CALM.plan, features: ['queues', 'kafka-transactions', 'restore'], stallRate: 0.1 },
    install: wrapping(CopyLog, 'bounds', (bounds) => async (...given) => {
      const found = await bounds(...given)
      return { ...found, logEnd: found.end, open: [] }
    }),
  },
  {
    name: 'acks-after-reconnect',
    about: 'The library acknowledges an input whose transaction has failed because of a reconnect.',
    symptom: SKIPPED_JOB,
    ...CALM,
    plan: {
      ...CALM.plan,
      features: ['ordered-groups', 'http-transactions'],
      mishaps: ['reconnects'],
      mishapRate: 0.2,
    },
    install: acksWithoutCommit,
  },
  {
    name: 'compaction-takes-held-batch',
    about:
      'A position passes a compacted record that a member holds, so its batch is acknowledged without outputs.',
    firstSeed: 13,
    symptom: SKIPPED_JOB,
    ...CALM,
    plan: {
      ...CALM.plan,
      features: ['ordered-groups', 'http-transactions', 'compaction'],
      keyCount: 8,
      mishaps: ['holds'],
      mishapRate: 0.5,
    },
    install: together(
      // A status call moves the positions over gaps, as if no member owned the partitions.
      wrapping(Lookahead, 'look', (look, lookahead) => async (group, ...rest) => {
        const byteCount = await look(group, ...rest)
        const owners = group.partitions.map(({ owner }) => owner)
        for (const partition of group.partitions) partition.owner = undefined
        lookahead.readOn(group, () => {})
        for (const partition of group.partitions) partition.owner = owners[partition.index]
        return byteCount
      }),
      wrapping(OrderedPartitions, 'skipGap', (_, partitions) => partitions.passGap.bind(partitions)),
      acksWithoutCommit,
    ),
  },
  {
    name: 'restore-continues-the-term',
    about: 'A restored topic continues the history of its source, so an old cursor skips new records.',
    symptom: /a cursor of the former \S+ skips/,
    ...CALM,
    plan: { ...CALM.plan, features: ['restore'], partitions: 1 },
    install: wrapping(TopicDirectory, 'inheritTerms', (inherit) => (topic, terms, ends, by) => {
      return inherit(
        topic,
        terms,
        ends.map((end) => end + 1e6),
        by,
      )
    }),
  },
]
