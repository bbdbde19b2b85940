import { Lease } from '../../../../clients/typescript/src/groups/lease.ts'
import { CopyLog } from '../../../../src/services/log/copies/copy-log.ts'
import { TopicDirectory } from '../../../../src/services/metadata/topics.ts'
import { wrapping } from '../../harness/mutant.ts'
import { CALM, type WorkloadMutant } from './mutant.ts'

/** Bugs that show only where two features meet. */
export const COMBINATION_MUTANTS: readonly WorkloadMutant[] = [
  {
    name: 'backup-stops-at-open-transaction',
    about: 'A backup has acks, but not the outputs that lie behind an open transaction.',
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
    ...CALM,
    plan: {
      ...CALM.plan,
      features: ['ordered-groups', 'http-transactions'],
      mishaps: ['reconnects'],
      mishapRate: 0.2,
    },
    install: wrapping(Lease, 'replacementOf', () => () => undefined),
  },
  {
    name: 'restore-continues-the-term',
    about: 'A restored topic continues the history of its source, so an old cursor skips new records.',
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
