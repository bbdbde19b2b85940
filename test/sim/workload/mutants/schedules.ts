import { SCHEDULES_TOPIC } from '../../../../src/base/topic.ts'
import { ClusterTime } from '../../../../src/consensus/detector/cluster-time.ts'
import { PartitionLog } from '../../../../src/services/log/partition-log.ts'
import { SCHEDULE_LIMITS } from '../../../../src/services/schedules/port/schedules.ts'
import { ScheduleTable } from '../../../../src/services/schedules/schedule-table.ts'
import { ShardLog } from '../../../../src/services/schedules/shard-log.ts'
import { wrapping, replaced } from '../../harness/mutant.ts'
import { CALM, CHURN, type WorkloadMutant } from './mutant.ts'

const plan = { ...CALM.plan, features: ['schedules'] } as const
const WRONG_CLOCK = {
  swarm: { ...CALM.swarm, brokerCount: 3, transferEveryMs: 100 },
  plan: { ...plan, pauseMs: 400, durationMs: 6_000 },
  aimed: { ...CALM.aimed, wrongClockEveryMs: 700 },
}

export const SCHEDULE_MUTANTS: readonly WorkloadMutant[] = [
  {
    name: 'fires-by-cluster-time',
    about: 'Records are due by the time that stamps records, which one wrong clock can move.',
    firstSeed: 5,
    ...WRONG_CLOCK,
    install: wrapping(ClusterTime, 'agreed', (agreed, time) => () => ({
      ...agreed(),
      earliestMs: time.nowMs(),
    })),
  },
  {
    name: 'delay-by-own-clock',
    firstSeed: 5,
    about: 'A delay counts from the clock of the leader alone.',
    ...WRONG_CLOCK,
    install: wrapping(ClusterTime, 'agreed', (agreed, time) => () => ({ ...agreed(), nowMs: time.ownMs })),
  },
  {
    name: 'ends-outside-transaction',
    firstSeed: 61,
    about: 'A schedule ends even if the transaction with its record is aborted.',
    ...CHURN,
    plan: { ...plan, pauseMs: 50 },
    install: wrapping(ShardLog, 'write', (write) => (schedules) => write(schedules)),
  },
  {
    name: 'record-outside-transaction',
    about: 'A record stays even if the transaction that ends its schedule is aborted.',
    ...CALM,
    plan,
    aimed: { ...CALM.aimed, repeatRate: 0.2 },
    install: wrapping(
      PartitionLog,
      'append',
      (append) => (request, callOf) =>
        append(
          request.topic.name === SCHEDULES_TOPIC ? request : { ...request, transaction: undefined },
          callOf,
        ),
    ),
  },
  {
    name: 'fires-changed-schedule',
    about: 'A firing does not check that its schedules are unchanged.',
    ...CALM,
    swarm: { ...CALM.swarm, stallEveryMs: 1_000 },
    plan: { ...plan, pauseMs: 10, durationMs: 15_000 },
    install: wrapping(
      ScheduleTable,
      'offsetOf',
      (offsetOf) => (id) => ('offset' in id ? (id.offset as number) : offsetOf(id)),
    ),
  },
  {
    name: 'forgets-replaced-request',
    about: 'A leader remembers only the last request for each name.',
    ...CALM,
    plan,
    install: wrapping(
      ShardLog,
      'latest',
      (latest) => async (id) => (id.name.includes('~') ? undefined : latest(id)),
    ),
  },
  {
    name: 'forgets-ends',
    about: 'A leader forgets at once that a schedule has ended.',
    ...CALM,
    plan,
    install: () => replaced(SCHEDULE_LIMITS, 'endedMs', () => 0),
  },
]
