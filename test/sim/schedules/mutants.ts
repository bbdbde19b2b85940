import { SCHEDULES_TOPIC } from '../../../src/base/topic.ts'
import { ClusterTime } from '../../../src/consensus/detector/cluster-time.ts'
import { PartitionLog } from '../../../src/services/log/partition-log.ts'
import { SCHEDULE_LIMITS } from '../../../src/services/schedules/port/schedules.ts'
import { ScheduleTable } from '../../../src/services/schedules/schedule-table.ts'
import { ShardLog } from '../../../src/services/schedules/shard-log.ts'
import { FAST_IO, type BrokersMutant } from '../brokers/mutants/mutant.ts'
import { wrapping } from '../harness/mutant.ts'
import { replaced } from '../harness/mutant.ts'

const CHURN = {
  ...FAST_IO,
  brokerCount: 3,
  isFormedFirst: true,
  operateEveryMs: Infinity,
  resignEveryMs: 300,
  downMeanMs: 200,
}

export const SCHEDULE_MUTANTS: readonly BrokersMutant[] = [
  {
    name: 'fires-by-cluster-time',
    about: 'Records are due by the time that stamps records, which one wrong clock can move.',
    swarm: CHURN,
    install: wrapping(ClusterTime, 'agreed', (agreed, time) => () => ({
      ...agreed(),
      earliestMs: time.nowMs(),
    })),
  },
  {
    name: 'delay-by-own-clock',
    about: 'A delay counts from the clock of the leader alone.',
    swarm: CHURN,
    install: wrapping(ClusterTime, 'agreed', (agreed, time) => () => ({ ...agreed(), nowMs: time.ownMs })),
  },
  {
    name: 'ends-outside-transaction',
    about: 'A schedule ends even if the transaction with its record is aborted.',
    swarm: CHURN,
    install: wrapping(ShardLog, 'write', (write) => (schedules) => write(schedules)),
  },
  {
    name: 'record-outside-transaction',
    about: 'A record stays even if the transaction that ends its schedule is aborted.',
    swarm: CHURN,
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
    swarm: CHURN,
    install: wrapping(
      ScheduleTable,
      'offsetOf',
      (offsetOf) => (id) => ('offset' in id ? (id.offset as number) : offsetOf(id)),
    ),
  },
  {
    name: 'forgets-replaced-request',
    about: 'A leader remembers only the last request for each name.',
    swarm: CHURN,
    install: wrapping(
      ShardLog,
      'latest',
      (latest) => async (id) => (id.name.includes('~') ? undefined : latest(id)),
    ),
  },
  {
    name: 'forgets-ends',
    about: 'A leader forgets at once that a schedule has ended.',
    swarm: CHURN,
    install: () => replaced(SCHEDULE_LIMITS, 'endedMs', () => 0),
  },
]
