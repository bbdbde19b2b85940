import { DEFAULT_TUNING, type PaxosTuning } from '../../../src/consensus/paxos/options.ts'
import type { Random } from '../../support/random.ts'
import {
  drawDisk,
  drawFaults,
  drawNetwork,
  type DrawEvery,
  type DataLoss,
  type SharedSwarm,
} from '../harness/swarm.ts'

/**
 * The parameters of a run, drawn from its seed. One run has a slow disk and a perfect network; the next loses every
 * fourth message and never crashes. This is swarm testing: a few frequent faults find more bugs than many rare ones.
 */
export interface Swarm extends SharedSwarm {
  /** The number of initial voters. `spareCount` more brokers start without a replica. */
  readonly brokerCount: number
  readonly spareCount: number
  readonly groupCount: number
  readonly faultPhaseMs: number

  readonly reconfigureEveryMs: number
  /** Deletions of replicas that neither vote nor learn. They may be recreated later. */
  readonly dropEveryMs: number
  /** Marks in the log, most of which also trim it. */
  readonly trimEveryMs: number
  readonly partBytesMax: number
  /** The interval of the consistency checks. Infinity disables them. */
  readonly digestEveryMs: number
  /** Clients stop sending new requests this long before the fault phase ends. With 0, they continue. */
  readonly quietMs: number

  readonly producerCount: number
  readonly produceEveryMs: number
  readonly recordsMax: number
  readonly retryAfterMs: number
  readonly readEveryMs: number
  /** Whether proposals wait for the journal writer to be idle (group commit). */
  readonly isCoalescing: boolean
  /** Whether one broker stays down after the fault phase. */
  readonly isOneLeftDown: boolean
  readonly syncChunkBytesMax: number
  readonly proposeTimeoutMs: number
  readonly heartbeatMs: number
  readonly suspectMs: number
  readonly stalledMs: number
  readonly tuning: PaxosTuning
}

const BROKER_COUNTS = [3, 3, 3, 3, 3, 3, 3, 3, 5, 5, 5, 4, 4, 2, 1, 6, 7]

export function drawSwarm(random: Random): Swarm {
  const brokerCount = random.pick(BROKER_COUNTS)
  // Half of the runs shorten most durations to a fifth, which gives many leader changes in few events.
  const pace = random.chance(0.5) ? 0.2 : 1
  const every: DrawEvery = (probability, low, high) =>
    random.chance(probability) ? random.between(low, high) * pace : Infinity
  const membership = drawMembership(random.fork('membership'), brokerCount, pace)
  const dataLoss = drawDataLoss(random.fork('harm'), brokerCount)
  // Data loss on one disk and corruption on another need at least five brokers.
  const corruption = drawCorruption(
    random.fork('rot'),
    dataLoss === 'none' || brokerCount >= 5 ? brokerCount : 0,
    pace,
  )
  // A small configuration may not survive both a lost disk and a broker that stays down.
  const mayLeave = dataLoss === 'none' || membership.reconfigureEveryMs === Infinity
  const heartbeatMs = random.between(brokerCount > 4 ? 150 : 80, brokerCount > 4 ? 250 : 200) * pace
  return {
    brokerCount,
    groupCount: random.chance(0.25) ? 2 : 1,
    faultPhaseMs: random.between(3_000, brokerCount > 4 ? 6_000 : 9_000) * Math.max(pace, 0.4),
    ...drawNetwork(random, pace),
    ...drawFaults(random, every, pace),
    transferEveryMs: drawTransfers(random.fork('transfer'), pace),
    ...corruption,
    ...membership,
    ...drawTrims(random.fork('trim'), pace),
    ...drawDisk(random),
    clockDrift: random.chance(0.5) ? 0.02 : 0,
    ...drawDigests(random.fork('digests'), pace),
    ...drawClients(random, every, pace),
    isOneLeftDown:
      brokerCount >= 3 && random.chance(0.3) && corruption.offlineCorruptionsMax === 0 && mayLeave,
    dataLoss,
    heartbeatMs,
    suspectMs: heartbeatMs * random.between(3, 10),
    stalledMs: random.pick([500, 2_000]) * pace,
    tuning: drawTuning(random, pace),
    turnDelayMsMax: random.pick([0, 0, 2, 20]) * pace,
    proposeTimeoutMs: random.pick([300, 10_000]) * pace,
  }
}

function drawTransfers(random: Random, pace: number): number {
  return random.chance(0.4) ? random.between(100, 2_000) * pace : Infinity
}

function drawCorruption(random: Random, brokerCount: number, pace: number) {
  if (brokerCount < 3 || !random.chance(0.5))
    return {
      bitFlipEveryMs: Infinity,
      offlineCorruptionsMax: 0,
      corruptsRecords: false,
      scrubEveryMs: Infinity,
    }
  return {
    bitFlipEveryMs: random.chance(0.7) ? random.between(100, 2_000) * pace : Infinity,
    offlineCorruptionsMax: random.pick([1, 3, 10]),
    corruptsRecords: random.chance(0.5),
    scrubEveryMs: random.chance(0.7) ? random.between(100, 1_000) * pace : Infinity,
  }
}

/** With fewer than three brokers, a group cannot survive the loss of a disk. */
function drawDataLoss(random: Random, brokerCount: number): DataLoss {
  return brokerCount >= 3 && random.chance(0.35) ? random.pick(['truncate', 'restore', 'wipe']) : 'none'
}

/** A run has at most seven brokers. */
function drawMembership(random: Random, brokerCount: number, pace: number) {
  if (!random.chance(0.35)) return { spareCount: 0, reconfigureEveryMs: Infinity, dropEveryMs: Infinity }
  const spareCount = Math.min(random.pick([0, 1, 1, 2, 2, 4]), 7 - brokerCount)
  const reconfigureEveryMs = random.between(200, 2_000) * pace
  const dropEveryMs = random.chance(0.7) ? random.between(50, 1_000) * pace : Infinity
  return { spareCount, reconfigureEveryMs, dropEveryMs }
}

/** Without consistency checks a replica of an idle group may stay behind, so such runs need traffic until the end. */
function drawDigests(random: Random, pace: number) {
  if (random.chance(0.4)) return { digestEveryMs: Infinity, quietMs: 0 }
  const digestEveryMs = random.pick([200, 1_000, 4_000]) * pace
  return { digestEveryMs, quietMs: random.chance(0.5) ? random.between(200, 2_000) * pace : 0 }
}

function drawTrims(random: Random, pace: number) {
  return {
    trimEveryMs: random.chance(0.5) ? random.between(50, 800) * pace : Infinity,
    partBytesMax: random.pick([40, 300, 1_000_000]),
  }
}

function drawClients(random: Random, every: DrawEvery, pace: number) {
  return {
    producerCount: random.chance(0.2) ? 8 : 1 + random.integer(4),
    produceEveryMs: random.pick([15, 40, 120]) * Math.sqrt(pace),
    recordsMax: random.pick([1, 3]),
    retryAfterMs: random.pick([200, 800]) * pace,
    readEveryMs: every(0.4, 50, 500),
    isCoalescing: random.chance(0.5),
    syncChunkBytesMax: random.pick([1, 200, 1_000_000]),
  }
}

/** The limits are small, so that a short run reaches them. */
function drawTuning(random: Random, pace: number): PaxosTuning {
  return {
    ...DEFAULT_TUNING,
    maxLagMs: random.pick([500, 10_000]),
    maxLagSlots: random.pick([2, 8, 1_000]),
    preVoteJitterMs: random.pick([50, 300]) * pace,
    preVoteRankMs: DEFAULT_TUNING.preVoteRankMs * pace,
    electionTimeoutMs: random.pick([300, 1_000]) * pace,
    retransmitMs: random.pick([150, 500]) * pace,
    undecidedMs: random.pick([1_000, 5_000]) * pace,
    transferMs: DEFAULT_TUNING.transferMs * pace,
    quorumLossMs: random.pick([500, 1_000]) * pace,
    windowMessagesMax: random.pick([1, 4, 64]),
    uncommittedSlotsMax: random.pick([8, 1_024]),
    tailBytesMax: random.pick([300, 1024 * 1024]),
  }
}
