import { DEFAULT_TUNING } from '../../../../src/consensus/paxos/options.ts'
import type { Rule } from '../../harness/judge.ts'
import type { Swarm } from '../swarm.ts'

/** The rules that detect a durability or quorum bug before a client is affected. */
export const EARLY_RULES: ReadonlySet<Rule> = new Set<Rule>([
  'durable',
  'commit',
  'chosen',
  'ballot-order',
  'one-value-per-ballot',
  'accepted-prefix',
  'leader-completeness',
  'proposal-order',
  'holes',
  'recovery',
])

/** Many short-lived leaders. */
export const LEADER_CHURN: Partial<Swarm> = {
  brokerCount: 3,
  producerCount: 8,
  produceEveryMs: 3,
  partitionEveryMs: 150,
  partitionMeanMs: 100,
  crashEveryMs: 150,
  downMeanMs: 100,
  wrongViewEveryMs: 60,
  resignEveryMs: 200,
  isOneLeftDown: false,
}

/** Slow disks, and power cuts that hit several brokers at once. */
export const BLACKOUTS: Partial<Swarm> = {
  ...LEADER_CHURN,
  diskMeanMs: 40,
  diskMaxMs: 200,
  crashEveryMs: 100,
  togetherRate: 0.6,
  partitionEveryMs: Infinity,
  wrongViewEveryMs: 40,
  delayMeanMs: 3,
  lossRate: 0,
}

/** One disk of three is corrupted at each of many restarts. */
export const CORRUPTING: Partial<Swarm> = {
  ...LEADER_CHURN,
  crashEveryMs: 120,
  bitFlipEveryMs: 100,
  offlineCorruptionsMax: 10,
  corruptsRecords: false,
  scrubEveryMs: Infinity,
  dataLoss: 'none',
  indexLossWeights: [0, 0, 0, 1, 1],
}

/** Frequent trims while followers are often unreachable. */
export const TRIMMING: Partial<Swarm> = {
  brokerCount: 3,
  trimEveryMs: 60,
  crashEveryMs: 300,
  downMeanMs: 400,
  partitionEveryMs: 300,
  partitionMeanMs: 400,
  produceEveryMs: 10,
}

/** Immediate garbage collection in the journal, and crashes that lose much of the index. */
export const INDEX_LOSS: Partial<Swarm> = {
  crashEveryMs: 300,
  indexLossWeights: [0, 1, 2, 2, 2],
  storeTuning: {
    indexDelayMs: 20,
    indexBatchBytes: 500,
    indexSettleBytes: 1_000,
    sweepCountMin: 1,
    sweepCountMax: 1_000,
  },
}

export const RECONFIGURING: Partial<Swarm> = { spareCount: 2, brokerCount: 3, reconfigureEveryMs: 150 }

/** Few voters that change often, with slow disks and many crashes. */
export const RAPID_RECONFIGURATION: Partial<Swarm> = {
  brokerCount: 1,
  spareCount: 2,
  groupCount: 4,
  dataLoss: 'none',
  isOneLeftDown: false,
  bitFlipEveryMs: Infinity,
  offlineCorruptionsMax: 0,
  reconfigureEveryMs: 60,
  diskMeanMs: 40,
  diskMaxMs: 200,
  crashEveryMs: 400,
  stallEveryMs: 200,
  downMeanMs: 100,
}

/** Disables consistency checks and reconfiguration, which could expose a bug before a client is affected. */
export const NO_CROSS_CHECKS: Partial<Swarm> = {
  digestEveryMs: Infinity,
  quietMs: 0,
  reconfigureEveryMs: Infinity,
}

/** A broker loses writes and restarts repeatedly, while the peers that could detect it are often unreachable. */
export const CRASH_LOOP: Partial<Swarm> = {
  ...LEADER_CHURN,
  reconfigureEveryMs: Infinity,
  dataLoss: 'truncate',
  groupCount: 2,
  crashEveryMs: 60,
  downMeanMs: 30,
  pauseEveryMs: 80,
  pauseMaxMs: 1_000,
  partitionEveryMs: 80,
  partitionMeanMs: 300,
}

/** Very fast elections on healthy disks, so that one run has dozens of ballots. */
const FAST_ELECTIONS: Partial<Swarm> = {
  ...LEADER_CHURN,
  dataLoss: 'none',
  offlineCorruptionsMax: 0,
  spareCount: 0,
  reconfigureEveryMs: Infinity,
  trimEveryMs: Infinity,
  pauseEveryMs: Infinity,
  clogEveryMs: Infinity,
  stallEveryMs: Infinity,
  faultPhaseMs: 4_000,
  delayMeanMs: 2,
  diskMeanMs: 1,
  lossRate: 0,
  heartbeatMs: 20,
  suspectMs: 60,
  togetherRate: 0,
  groupCount: 1,
  retryAfterMs: 20,
  tuning: {
    ...DEFAULT_TUNING,
    preVoteJitterMs: 10,
    preVoteRankMs: 5,
    electionTimeoutMs: 60,
    retransmitMs: 30,
  },
}

/** Leaders resign with entries that are not replicated, so replicas often have conflicting tails. */
export const DIVERGING_LOGS: Partial<Swarm> = {
  ...FAST_ELECTIONS,
  lossRate: 0.3,
  produceEveryMs: 20,
  crashEveryMs: Infinity,
  resignEveryMs: 50,
  digestEveryMs: 20,
  syncChunkBytesMax: 1,
  isOrdered: false,
}

/** Brokers crash with stalled writes, and restart while the previous leader is still active. */
export const QUICK_RESTARTS: Partial<Swarm> = {
  ...FAST_ELECTIONS,
  partitionEveryMs: Infinity,
  crashEveryMs: 60,
  downMeanMs: 1,
  diskMeanMs: 5,
  stallEveryMs: 100,
  stalledMs: 200,
  wrongViewEveryMs: 15,
  clogEveryMs: 100,
  clogMaxMs: 300,
}
