/**
 * What each feature level adds to the replicated data (docs/guides/upgrades.md). A broker proposes such data only when the
 * cluster's active level, `metadata.level`, allows it. Add one level per release that needs one.
 * test/services/levels/replicated-data.test.ts lists what each level may write.
 */
const FEATURE_LEVELS = {
  1: 'Everything in version 0.1.0.',
} as const

export type FeatureLevel = keyof typeof FEATURE_LEVELS

/** An inclusive range of feature levels. Plain numbers, because other brokers may support levels that this version does not know. */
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
