/**
 * What each feature level adds to the replicated data (docs/upgrades.md). A broker proposes such data only when the
 * cluster's active level, `metadata.level`, allows it. Add one level per release that needs one.
 * Brokers of commit e0c1003c claim level 2, so that level is closed. Level 3 is not released yet, so new features still
 * go into it. test/services/levels/replicated-data.test.ts lists what each level may write.
 */
const FEATURE_LEVELS = {
  1: 'Topics, records, operations and steps of append time.',
  2: 'Access control, consumer groups, checkpoints of the metadata, the topic setting `partitioner`, topic names that begin with `_`, binary keys and headers, `Producer-Gaps`, and capitals in header names.',
  3: 'Compaction, exact trims, restored records, groups and keys, Kafka’s records and producers, transactions, schedules, Kafka’s topic settings, SCRAM verifiers of keys, remembered replication factors, rebalancing, the cluster’s name, logins, claims and further algorithms of issuers, grants for record keys, webhooks, headers that records inherit from their request, and for consumer groups: time and rate limits, longer retry delays, actions on records, backlogs of keys, placement by name, and Kafka’s groups.',
} as const

export type FeatureLevel = keyof typeof FEATURE_LEVELS

/** Inclusive. Plain numbers, because other brokers may support levels that this version does not know. */
export interface LevelRange {
  readonly min: number
  readonly max: number
}

export const SUPPORTED_LEVELS: LevelRange = { min: 1, max: Object.keys(FEATURE_LEVELS).length }

/** Stops a broker that cannot read the cluster's data. Skipping the data would make it diverge from its peers. */
export class IncompatibleVersionError extends Error {
  override readonly name = 'IncompatibleVersionError'
}

export function unknownFeature(feature: string): IncompatibleVersionError {
  return new IncompatibleVersionError(
    `The cluster uses ${feature}, which this version of Synod does not support: upgrade this broker.`,
  )
}

export function unsupportedLevel(level: number, { min }: LevelRange): IncompatibleVersionError {
  if (level >= min) return unknownFeature(`feature level ${level}`)
  return new IncompatibleVersionError(
    `The cluster uses feature level ${level}, but this version of Synod needs at least ${min}: finish the upgrade to the previous version first.`,
  )
}
