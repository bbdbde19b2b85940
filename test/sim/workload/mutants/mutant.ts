import { Random } from '../../../support/random.ts'
import { FAST_IO, type BrokersMutant } from '../../brokers/mutants/mutant.ts'
import { drawBrokersSwarm } from '../../brokers/swarm.ts'
import type { Plan } from '../../../workload/plan.ts'
import type { AimedFaults } from '../faults.ts'

/** A mutant fixes some parameters instead of drawing them, so that few and cheap seeds expose its bug. */
export interface WorkloadMutant extends BrokersMutant {
  readonly plan?: Partial<Plan>
  readonly aimed?: Partial<AimedFaults>
  /** The violation that the test demands, if the bug could also cause others. */
  readonly symptom?: RegExp
}

const RATES = Object.keys(drawBrokersSwarm(new Random(0))).filter((name) => name.endsWith('EveryMs'))

/** One broker without faults. */
export const CALM = {
  swarm: {
    ...Object.fromEntries(RATES.map((name) => [name, Infinity])),
    ...FAST_IO,
    brokerCount: 1,
    joinerCount: 0,
    balance: undefined,
    isFormedFirst: true,
    absence: 'none',
    dataLoss: 'none',
    offlineCorruptionsMax: 0,
    turnDelayMsMax: 0,
  },
  plan: {
    pauseMs: 150,
    mishaps: ['lost', 'late'],
    mishapRate: 0,
    largeRate: 0,
    cleansOutputs: false,
    cancelsJobs: false,
  },
  aimed: {
    leaderCrashEveryMs: Infinity,
    deposeEveryMs: Infinity,
    wrongClockEveryMs: Infinity,
    stepCrashRate: 0,
    repeatRate: 0,
    isForgetful: false,
    unreadAfterAccepts: Infinity,
    clone: undefined,
  },
} as const satisfies Partial<WorkloadMutant>

/** Commands overlap while the disk writes. */
export const SLOW_DISK = { ...CALM.swarm, diskMeanMs: 30, diskMaxMs: 200 } as const

/** Three brokers whose leaders keep changing. */
export const CHURN = {
  ...CALM,
  swarm: { ...CALM.swarm, brokerCount: 3, crashEveryMs: 600, downMeanMs: 200, resignEveryMs: 300 },
} as const
