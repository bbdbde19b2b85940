import { PartitionSaver } from '../../../../src/cli/backup/save-records.ts'
import { Follower } from '../../../../src/cli/backup/standby/follower.ts'
import { Promotion } from '../../../../src/cli/backup/standby/promotion.ts'
import { settledPart } from '../../../../src/cli/backup/standby/series.ts'
import { TopicDirectory } from '../../../../src/services/metadata/topics.ts'
import { wrapping } from '../../harness/mutant.ts'
import { CALM, type WorkloadMutant } from './mutant.ts'

const symptom = /differs from a fresh restore/
const OPEN_TRANSACTIONS = {
  ...CALM,
  plan: {
    ...CALM.plan,
    features: ['standby', 'kafka-transactions'],
    abortRate: 0.05,
    stallRate: 0.2,
    transactionMs: 2_000,
  },
  symptom,
} as const

export const STANDBY_MUTANTS: readonly WorkloadMutant[] = [
  {
    name: 'follows-whole-cuts',
    firstSeed: 4,
    about: 'The follower appends each backup whole, with its gaps for open transactions.',
    ...OPEN_TRANSACTIONS,
    install: wrapping(Follower, 'partOf', () => (saved) => saved),
  },
  {
    name: 'promotes-stable-offsets',
    about: 'A promoted partition ends at its first open transaction.',
    ...OPEN_TRANSACTIONS,
    install: wrapping(Promotion, 'restore', (restore) => (job, plan) => {
      const topics = plan.topics.map(({ saved, ...topic }) => ({
        ...topic,
        saved: { ...saved, partitions: saved.partitions.map(settledPart) },
      }))
      return restore(job, { ...plan, topics })
    }),
  },
  {
    name: 'keeps-lineage',
    about: 'A topic keeps its lineage after an erasure, so the standby keeps the erased records.',
    ...CALM,
    plan: { ...CALM.plan, features: ['standby', 'erasure'] },
    symptom,
    install: wrapping(PartitionSaver, 'hasOnlyGrown', () => () => true),
  },
  {
    name: 'follows-unannounced',
    about: 'The follower copies a backup without announcing it, so a promotion can pin an earlier one.',
    ...CALM,
    plan: { ...CALM.plan, features: ['standby'], partitions: 1 },
    symptom,
    install: wrapping(
      Follower,
      'renew',
      (renew) => (change) => renew(change?.backup === undefined ? change : {}),
    ),
  },
  {
    name: 'switches-while-open',
    about: 'A planned switch takes its last backup although the topics still accept records.',
    ...CALM,
    plan: { ...CALM.plan, features: ['standby', 'closing'], partitions: 1 },
    symptom: /a planned switch has lost/,
    install: wrapping(
      TopicDirectory,
      'setRole',
      (setRole) => (role, by) => setRole({ ...role, closedTopics: [] }, by),
    ),
  },
]
