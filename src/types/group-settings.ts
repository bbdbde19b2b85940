/** `ordered`: each partition has one owner at a time. `queue`: each record is leased to one worker at a time. */
export const GROUP_MODES = ['ordered', 'queue'] as const
export type GroupMode = (typeof GROUP_MODES)[number]

export interface GroupConfig {
  readonly leaseMs: number
  readonly attemptsMax: number | null
  readonly retryMs: number
  readonly order: 'none' | 'key'
  readonly openMax: number
  readonly deadLetterTopic: string | null
}

export function defaultGroupConfig(mode: GroupMode): GroupConfig {
  const attemptsMax = mode === 'queue' ? 5 : null
  return {
    leaseMs: 30_000,
    attemptsMax,
    retryMs: 1_000,
    order: 'none',
    openMax: 10_000,
    deadLetterTopic: null,
  }
}

/** Replicas enforce these bounds while they apply commands, so changing one needs a new feature level. */
export const GROUP_LIMITS = {
  groupsPerTopic: 1_000,
  groupsPerShard: 10_000,
  membersPerGroup: 1_000,
  openPerShard: 200_000,
  recordsPerDelivery: 1_000,
  /** Runs of consecutive offsets. A delivery's token lists them all, and must fit into a URL. */
  runsPerDelivery: 10,
  reasonBytes: 200,
  memberBytes: 64,
} as const
