// A cluster's part in a pair of regions. `synod backup` sets it, and src/cli/backup/standby/DESIGN.md explains the rules.
import { z } from 'zod'

const id = (description: string) =>
  z
    .string()
    .regex(/^[\da-f-]{1,32}$/)
    .describe(description)
const count = (description: string) =>
  z.int().min(0).max(Number.MAX_SAFE_INTEGER).meta({ description, format: 'int64' })

export const STANDBY_STATE = z.strictObject({
  series: id('Names the source, and the topics of its backups.'),
  backup: id('The newest backup that a follower has begun to copy.'),
  copiedMs: count('When the newest backup that it has copied was taken, in epoch milliseconds, or 0.'),
  outdatedCount: count('The topics of that backup that wait to be copied again.').optional(),
  follower: z
    .string()
    .regex(/^[ -~]{1,40}$/)
    .optional()
    .describe('The process that holds the lease.'),
  pinned: id('The backup that a promotion has chosen.').optional(),
  hasKeys: z.boolean().optional().describe('That promotion has restored API keys, but not yet all topics.'),
})
export type StandbyState = Readonly<z.output<typeof STANDBY_STATE>>

/** An ordinary cluster has neither `standby` nor `closedTopics`. */
export interface ClusterRole {
  /** Grows with each change. A change that gives it takes effect only if no other came first. */
  readonly revision?: number | undefined
  readonly standby?: StandbyState | undefined
  /** At the source of a planned switch: the patterns of the topics that take no records. */
  readonly closedTopics?: readonly string[] | undefined
}
