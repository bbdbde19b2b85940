import { z } from 'zod'
import { doneWith, IGNORED } from '../outcomes.ts'
import { defineCommand, FIELD } from './definition.ts'

/** The most partitions in one `nameLeaders` command. */
export const NAMED_LEADERS_MAX = 5_000

/** Kafka's protocol has an int32 for the epoch. */
const EPOCH_MAX = 2 ** 31 - 1
/** The clock can use up only half of the epochs, so that a wrong one leaves enough to count on. */
const EPOCH_BY_CLOCK_MAX = 2 ** 30
const CLOCK_ORIGIN_MS = Date.UTC(2026, 0)

const leaders = z
  .array(z.strictObject({ group: FIELD.group, broker: FIELD.broker }))
  .max(NAMED_LEADERS_MAX)
  .readonly()

/**
 * Gives the partitions whose named leader changes the cluster's next epoch. That is at least the controller's time in seconds, so epochs
 * also rise for a client that outlives the metadata: after an unsafe recovery, or a restore into a new cluster.
 */
const nameLeaders = defineCommand({
  kind: 'nameLeaders',
  effect: 'idempotent',
  fields: { leaders, atMs: FIELD.whole },
  prepare: (request: { readonly leaders: z.output<typeof leaders> }, controller) => ({
    leaders: request.leaders,
    atMs: Math.round(controller.wallMs()),
  }),
  apply(command, tables) {
    const { cluster, topics, namedLeaders } = tables
    const changed = command.leaders.filter(
      ({ group, broker }) =>
        topics.partition(group) !== undefined && namedLeaders.get(group)?.broker !== broker,
    )
    if (changed.length === 0) return IGNORED
    const byClock = Math.min(Math.floor((command.atMs - CLOCK_ORIGIN_MS) / 1_000), EPOCH_BY_CLOCK_MAX)
    const epoch = Math.min(Math.max((cluster.leaderEpoch ?? 0) + 1, byClock), EPOCH_MAX)
    tables.cluster = { ...cluster, leaderEpoch: epoch }
    for (const { group, broker } of changed) namedLeaders.put({ group, broker, epoch })
    return doneWith({})
  },
})

export const LEADER_COMMANDS = [nameLeaders]
