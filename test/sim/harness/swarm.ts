import type { StoreTuning } from '../../../src/replication/storage/options.ts'
import type { Random } from '../../support/random.ts'

/** How one disk loses synced data: it loses the end of its journal, is restored from an old backup, or is wiped. */
export type DataLoss = 'none' | 'damaged-log' | 'truncate' | 'restore' | 'wipe'

/** The parameters of a run that both simulators draw from the seed. */
export interface SharedSwarm {
  readonly delayMeanMs: number
  readonly lossRate: number
  readonly duplicateRate: number
  /** Whether each link preserves the order of its messages. */
  readonly isOrdered: boolean
  /** The fraction of messages on a cut link that arrive when the partition ends. The others are lost. */
  readonly heldRate: number

  /** Each `...EveryMs` is the mean time between two such faults. Infinity means never. */
  readonly crashEveryMs: number
  readonly downMeanMs: number
  /** The probability that a power cut hits another broker too. */
  readonly togetherRate: number
  readonly partitionEveryMs: number
  readonly partitionMeanMs: number
  readonly pauseEveryMs: number
  readonly pauseMaxMs: number
  readonly clogEveryMs: number
  readonly clogMaxMs: number
  readonly stallEveryMs: number
  readonly resignEveryMs: number
  /** Leader transfers to a random broker in any state. */
  readonly transferEveryMs: number
  /** Wrong verdicts of the failure detector. Only the core simulator injects them. */
  readonly wrongViewEveryMs: number

  readonly diskMeanMs: number
  readonly diskMaxMs: number
  readonly storeTuning: Partial<StoreTuning> & Pick<StoreTuning, 'indexSettleBytes'>
  /**
   * Weights of the index losses in a power cut: nothing, a suffix, random batches, all unsynced batches, everything.
   */
  readonly indexLossWeights: readonly number[]

  /** Bit flips in entry bodies on a minority of the running brokers. */
  readonly bitFlipEveryMs: number
  /** At most this many journal values are corrupted while such a broker is down. */
  readonly offlineCorruptionsMax: number
  readonly corruptsRecords: boolean
  readonly scrubEveryMs: number

  /** The maximum relative error of a clock's speed. */
  readonly clockDrift: number

  /** Models a busy CPU: a turn of the loop starts up to this late, so messages and timers can come first. */
  readonly turnDelayMsMax: number
  readonly dataLoss: DataLoss
}

/** Draws the mean time between faults of a kind, or Infinity if the run does not use them. */
export type DrawEvery = (probability: number, low: number, high: number) => number

export function drawNetwork(random: Random, pace: number) {
  return {
    delayMeanMs: random.chance(0.5) ? random.between(1, 10) : random.between(1, 100 * Math.sqrt(pace)),
    lossRate: random.chance(0.5) ? random.between(0, 0.3) : 0,
    duplicateRate: random.chance(0.4) ? random.between(0, 0.5) : 0,
    isOrdered: random.chance(0.4),
    heldRate: random.pick([0, 0.5, 1]),
  }
}

export function drawFaults(random: Random, every: DrawEvery, pace: number) {
  return {
    crashEveryMs: every(0.7, 300, 3_000),
    downMeanMs: random.between(50, 1_500) * pace,
    togetherRate: random.pick([0, 0.15, 0.6]),
    partitionEveryMs: every(0.6, 300, 2_500),
    partitionMeanMs: random.between(200, 2_500) * pace,
    pauseEveryMs: every(0.35, 500, 4_000),
    pauseMaxMs: random.pick([500, 3_000, 10_000]) * pace,
    clogEveryMs: every(0.3, 300, 2_000),
    clogMaxMs: random.pick([500, 5_000]) * pace,
    stallEveryMs: every(0.3, 800, 4_000),
    resignEveryMs: every(0.3, 300, 2_000),
    wrongViewEveryMs: every(0.4, 100, 1_000),
  }
}

export function drawDisk(random: Random) {
  return {
    diskMeanMs: random.pick([0.5, 3, 20, 100]),
    diskMaxMs: random.pick([20, 200, 1_000]),
    indexLossWeights: random.pick([
      [1, 0, 0, 0, 0],
      [1, 1, 1, 1, 1],
      [0, 1, 0, 0, 0],
      [0, 0, 1, 0, 0],
      [0, 0, 1, 2, 2],
    ]),
    storeTuning: {
      indexDelayMs: random.pick([20, 200, 1_000]),
      indexBatchBytes: random.pick([500, 1024 * 1024]),
      indexSettleBytes: random.pick([2_000, 10_000, 12 * 1024 * 1024]),
      sweepCountMin: random.pick([1, 10, 1_000]),
      sweepCountMax: random.pick([3, 1_000]),
      sweepWindowBytes: 4_000,
      purgeDelayMs: random.pick([300, 30_000]),
    },
  }
}
