import { EXCHANGE_MS } from '../../../src/replication/hosting/consistency-checks.ts'
import type { BalanceTuning } from '../../../src/services/metadata/placement/topic-loads.ts'
import type { Random } from '../../support/random.ts'
import {
  drawDisk,
  drawFaults,
  drawNetwork,
  type DrawEvery,
  type DataLoss,
  type SharedSwarm,
} from '../harness/swarm.ts'

/** How a minority is kept unavailable while the majority must make progress. With 'links', only links are down. */
export type Absence = 'none' | 'down' | 'isolated' | 'stalled' | 'paused' | 'full' | 'links'

/** How two lost brokers return: with empty disks, before or after the recovery, or with their old disks. */
export type LostMajority = 'none' | 'empty-before' | 'empty-after' | 'with-old-disks'

/** The parameters of a run, drawn from its seed. */
export interface BrokersSwarm extends SharedSwarm {
  readonly brokerCount: number
  readonly faultPhaseMs: number
  /** Lets light topics gather and spread out within a run. */
  readonly balance?: BalanceTuning | undefined
  /** Whether faults start only after the cluster has bootstrapped. */
  readonly isFormedFirst: boolean
  /** Graceful shutdowns, as with SIGTERM. */
  readonly shutdownEveryMs: number
  readonly ioErrorEveryMs: number
  readonly fullDiskEveryMs: number
  readonly clockJumpEveryMs: number
  readonly laneBreakEveryMs: number
  /** The interval of the consistency checks. */
  readonly exchangeMs: number
  readonly absence: Absence
  /** Replica moves, drains, removals and cancellations. */
  readonly operateEveryMs: number
  /** The number of brokers that join the running cluster. */
  readonly joinerCount: number
  readonly controllerCrashEveryMs: number
  readonly lostMajority: LostMajority
  /** A broker on a wiped disk sends other messages for this long before its first heartbeat arrives. */
  readonly firstHeartbeatMs: number

  /** Entries between two checkpoints of the metadata. */
  readonly checkpointEntries: number
  readonly groupShards: number
  readonly heartbeatMs: number
  readonly suspectMs: number
  readonly produceTimeoutMs: number
  readonly appendQueueBytesMax: number
  readonly batchCacheBytes: number
  /** What a lane may have on its way. Its queue holds a few times as much. Infinity keeps the real limits. */
  readonly tightLaneBytes: number
  /** Concurrent requests per peer during the fault phase. */
  readonly requestsMax: number

  readonly producerCount: number
  readonly produceEveryMs: number
  readonly retryAfterMs: number
  readonly recordsMax: number
  readonly valueBytesMax: number
  /** The number of different record keys. With 0, records have no key. */
  readonly keyCount: number
  readonly allAcksRate: number
  readonly consumerCount: number
  readonly readEveryMs: number
  readonly administratorCount: number
  readonly administerEveryMs: number
  /** Gives each create request a unique `maxLagMs`, so that a topic shows which request created it. */
  readonly tagsCreates: boolean
  /** The chance that the controller's reply is lost after it has created a topic. Broken lanes seldom hit that moment. */
  readonly lostCreationRate?: number
  readonly partitionsMax: number
  readonly maxLagSlots: number
  readonly maxLagMs: number
  readonly trimEveryMs: number
  /** The retention of topics that may be trimmed. Null means forever. */
  readonly retentionMs: number | null
}

const BROKER_COUNTS = [3, 3, 3, 3, 3, 3, 3, 3, 3, 4, 5, 5, 2, 1]

export function drawBrokersSwarm(random: Random): BrokersSwarm {
  const brokerCount = random.pick(BROKER_COUNTS)
  const every: DrawEvery = (probability, low, high) =>
    random.chance(probability) ? random.between(low, high) : Infinity
  return {
    brokerCount,
    faultPhaseMs: random.between(1_500, brokerCount > 3 ? 3_000 : 4_500),
    isFormedFirst: random.chance(0.8),
    ...drawNetwork(random, 0.2),
    ...drawFaults(random, every, 0.5),
    ...drawStore(random),
    ...drawBrokerFaults(every),
    clockDrift: random.chance(0.5) ? 0.02 : 0,
    absence: random.pick(['links', 'down', 'isolated', 'stalled', 'paused', 'full'] as const),
    ...drawSettings(random),
    ...drawClients(random),
    trimEveryMs: every(0.4, 50, 500),
    retentionMs: random.chance(0.3) ? random.pick([1_000, 2_500]) : null,
    ...drawCorruption(random.fork('rot'), brokerCount),
    ...drawOperations(random.fork('operations')),
    dataLoss: drawDataLoss(random.fork('harm'), brokerCount),
    checkpointEntries: random.fork('checkpoints').pick([1, 3, Infinity]),
    ...drawTurns(random.fork('turns')),
    ...drawReturns(random.fork('returns')),
  }
}

function drawReturns(random: Random) {
  const ways = ['empty-before', 'empty-after', 'with-old-disks'] as const
  return {
    lostMajority: random.chance(0.15) ? random.pick(ways) : ('none' as const),
    firstHeartbeatMs: random.pick([0, 500, 3_000]),
  }
}

/** The loss of a majority loses no record only if no other fault or operator has reduced the copies. */
export function losesMajority(swarm: BrokersSwarm): boolean {
  const { lostMajority, brokerCount, operateEveryMs, dataLoss, offlineCorruptionsMax, bitFlipEveryMs } = swarm
  const isIntact = dataLoss === 'none' && offlineCorruptionsMax === 0 && bitFlipEveryMs === Infinity
  return lostMajority !== 'none' && brokerCount >= 3 && operateEveryMs === Infinity && isIntact
}

/** A small `unappliedBytesMax` makes a restart replay entries from disk, as it does after losing a large index. */
function drawStore(random: Random) {
  const disk = drawDisk(random)
  const unappliedBytesMax = random.fork('unapplied').pick([0, 500, 64 * 1024 * 1024])
  return { ...disk, storeTuning: { ...disk.storeTuning, unappliedBytesMax } }
}

function drawTurns(random: Random) {
  if (!random.chance(0.2)) return { turnDelayMsMax: 0, exchangeMs: EXCHANGE_MS }
  return { turnDelayMsMax: random.pick([2, 50]), exchangeMs: random.between(100, 1_000) }
}

function drawBrokerFaults(every: DrawEvery) {
  return {
    transferEveryMs: every(0.4, 100, 1_500),
    shutdownEveryMs: every(0.3, 700, 3_000),
    ioErrorEveryMs: every(0.25, 800, 4_000),
    fullDiskEveryMs: every(0.2, 500, 2_000),
    clockJumpEveryMs: every(0.4, 100, 1_500),
    laneBreakEveryMs: every(0.4, 100, 1_000),
  }
}

function drawCorruption(random: Random, brokerCount: number) {
  if (brokerCount < 3 || !random.chance(0.25))
    return {
      bitFlipEveryMs: Infinity,
      offlineCorruptionsMax: 0,
      corruptsRecords: false,
      scrubEveryMs: Infinity,
    }
  return {
    bitFlipEveryMs: random.chance(0.7) ? random.between(50, 800) : Infinity,
    offlineCorruptionsMax: random.pick([1, 3, 10]),
    corruptsRecords: random.chance(0.5),
    scrubEveryMs: random.chance(0.7) ? random.between(100, 1_000) : Infinity,
  }
}

function drawOperations(random: Random) {
  if (!random.chance(0.15))
    return { operateEveryMs: Infinity, joinerCount: 0, controllerCrashEveryMs: Infinity }
  return {
    operateEveryMs: random.between(100, 1_000),
    joinerCount: random.pick([0, 1, 1, 2]),
    controllerCrashEveryMs: random.chance(0.5) ? random.between(300, 2_000) : Infinity,
  }
}

/** Whether the run can change the cluster's members or replace a store. */
export function changesMembers(swarm: BrokersSwarm): boolean {
  return swarm.operateEveryMs < Infinity || swarm.dataLoss !== 'none' || losesMajority(swarm)
}

/** With fewer than three brokers, the cluster cannot survive the loss of a disk. */
function drawDataLoss(random: Random, brokerCount: number): DataLoss {
  return brokerCount >= 3 && random.chance(0.08)
    ? random.pick(['wipe', 'damaged-log', 'truncate', 'restore'] as const)
    : 'none'
}

function drawSettings(random: Random) {
  const heartbeatMs = random.between(80, 200)
  return {
    groupShards: 1,
    heartbeatMs,
    suspectMs: heartbeatMs * random.between(3, 8),
    produceTimeoutMs: random.pick([600, 2_000, 8_000]),
    appendQueueBytesMax: random.pick([1_500, 1024 * 1024]),
    batchCacheBytes: random.pick([0, 8_000, 4 * 1024 * 1024]),
    tightLaneBytes: random.pick([500, Infinity, Infinity, Infinity]),
    requestsMax: random.fork('requests').pick([2, Infinity, Infinity, Infinity]),
  }
}

function drawClients(random: Random) {
  return {
    producerCount: 2 + random.integer(4),
    produceEveryMs: random.pick([20, 60, 150]),
    retryAfterMs: random.pick([30, 300]),
    recordsMax: random.pick([1, 3]),
    valueBytesMax: random.pick([0, 300]),
    keyCount: 0,
    allAcksRate: random.pick([0, 0.3, 1]),
    consumerCount: 1 + random.integer(3),
    readEveryMs: random.pick([30, 150, 1_000]),
    administratorCount: random.integer(3),
    administerEveryMs: random.pick([100, 500]),
    tagsCreates: random.fork('tags').chance(0.3),
    partitionsMax: random.pick([1, 2, 4]),
    maxLagSlots: random.pick([2, 1_000]),
    maxLagMs: random.pick([500, 10_000]),
  }
}
