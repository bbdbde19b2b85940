import { PartitionLog } from '../../../../src/services/log/partition-log.ts'
import { wrapping } from '../../harness/mutant.ts'
import { CALM, CHURN, SLOW_DISK, type WorkloadMutant } from './mutant.ts'

const LINEARIZABLE = { consistency: 'linearizable' } as const
const symptom = /got the end before/

export const END_MUTANTS: readonly WorkloadMutant[] = [
  {
    name: 'ends-without-seal',
    about: 'The end of a closed topic is the end of its log, although appends may be on their way.',
    ...CHURN,
    swarm: { ...CHURN.swarm, diskMeanMs: SLOW_DISK.diskMeanMs, diskMaxMs: SLOW_DISK.diskMaxMs },
    plan: { ...CALM.plan, features: ['closing'], pauseMs: 30 },
    symptom,
    install: wrapping(
      PartitionLog,
      'finalEnd',
      (_, log) => (topic, partition) => log.resolve(topic, partition, { kind: 'end' }, LINEARIZABLE),
    ),
  },
  {
    name: 'ends-before-transaction',
    about: 'The end of a closed topic is its high watermark, although a transaction is open.',
    ...CALM,
    plan: { ...CALM.plan, features: ['closing', 'kafka-transactions'], abortRate: 0.05 },
    symptom,
    install: wrapping(PartitionLog, 'finalEnd', (finalEnd, log) => async (topic, partition) => {
      await finalEnd(topic, partition)
      return log.resolve(topic, partition, { kind: 'latest' }, LINEARIZABLE)
    }),
  },
]
