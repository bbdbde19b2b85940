import type { Random } from '../support/random.ts'

export const FEATURES = [
  'retention',
  'trims',
  'compaction',
  'conditions',
  'erasure',
  'http-transactions',
  'kafka-transactions',
  'ordered-groups',
  'queues',
  'keyed-queues',
  'kafka-groups',
  'schedules',
  'webhooks',
  'added-partitions',
  'recreation',
  'revocations',
  'restore',
  'copies',
  'closing',
  'schemas',
  'archive',
  'standby',
] as const
export type Feature = (typeof FEATURES)[number]

/** Conditions need the key index, which fixes the number of partitions. */
const EXCLUSIVE: readonly Feature[] = ['conditions', 'added-partitions']
/** A topic with an archive can have neither compaction nor the key index. */
const NOT_WITH_ARCHIVE: readonly Feature[] = ['compaction', 'conditions']

export function canMeet(pair: readonly Feature[]): boolean {
  if (pair.includes('archive')) return !pair.some((feature) => NOT_WITH_ARCHIVE.includes(feature))
  return !pair.every((feature) => EXCLUSIVE.includes(feature))
}

/**
 * What goes wrong at a client. The response to a request is `lost`, or the request arrives `late`, after its retry. A worker
 * `reconnects` while its request is on its way, `holds` its records for seconds, or `fails` its job.
 */
const MISHAPS = ['lost', 'late', 'reconnects', 'holds', 'fails'] as const
export type Mishap = (typeof MISHAPS)[number]

/** What a seed chooses. A rate is a probability for each request. */
export interface Plan {
  readonly features: readonly Feature[]
  /** How long the clients write to one generation of the topics. */
  readonly durationMs: number
  /** The mean pause of a writer. */
  readonly pauseMs: number
  readonly partitions: number
  /** Whether the group of `queues` has `concurrencyPerKey` and a rate, and its workers hold it instead of failing. */
  readonly limitsQueue: boolean
  /** See `hasPriorities`. */
  readonly wantsPriorities: boolean
  readonly keyCount: number
  /** Whether retention, trims and compaction also apply to the outputs. They then excuse many a missing one. */
  readonly cleansOutputs: boolean
  /** Of records so large that a round of compaction needs several batches. */
  readonly largeRate: number
  readonly mishaps: readonly Mishap[]
  readonly mishapRate: number
  /** With `keyed-queues`: whether a client cancels jobs. */
  readonly cancelsJobs: boolean
  /** Of Kafka's transactions (KIP-890). */
  readonly protocol: 1 | 2
  readonly transactionMs: number
  readonly abortRate: number
  /** A Kafka producer pauses for up to twice `transactionMs`. */
  readonly stallRate: number
  /** For each transaction: another process starts with the same id, and the old one dies or goes on. */
  readonly restartRate: number
  /** For each transaction: the other producer takes the group over. */
  readonly rebalanceRate: number
}

/** With an archive, the writers get this head start, so that consumers find the first records only there. */
export function consumerDelayOf({ features }: Plan): number {
  return features.includes('archive') ? 2_000 : 0
}

/** Whether the partitions of the inputs are priorities. Those allow no key index, compaction or growth. */
export function hasPriorities({ wantsPriorities, partitions, features }: Plan): boolean {
  return (
    wantsPriorities &&
    partitions > 1 &&
    !features.some((feature) => feature === 'compaction' || EXCLUSIVE.includes(feature))
  )
}

export function drawPlan(random: Random): Plan {
  const share = random.pick([0.25, 0.4, 0.6])
  const excluded = random.pick(EXCLUSIVE)
  const hasArchive = random.fork('archive').chance(0.25)
  const features = FEATURES.filter((feature) =>
    feature === 'archive'
      ? hasArchive
      : feature === 'standby'
        ? random.fork(feature).chance(share)
        : random.chance(share) && feature !== excluded && !(hasArchive && NOT_WITH_ARCHIVE.includes(feature)),
  )
  return {
    features,
    durationMs: 3_000,
    // Each feature adds actors, or work for each record. This keeps the cost of a seed about the same.
    pauseMs: 150 * Math.max(2, features.length),
    partitions: random.pick([1, 2]),
    limitsQueue: random.fork('limits').chance(0.5),
    wantsPriorities: random.fork('priorities').chance(0.7),
    keyCount: random.pick([2, 8, 20]),
    cleansOutputs: random.chance(0.3),
    largeRate: random.pick([0, 0, 0.05]),
    mishaps: MISHAPS.filter(() => random.chance(0.6)),
    mishapRate: random.pick([0.03, 0.15]),
    cancelsJobs: random.fork('cancels').chance(0.5),
    protocol: random.pick([1, 2] as const),
    transactionMs: random.pick([700, 2_000]),
    abortRate: random.pick([0.05, 0.4]),
    stallRate: random.pick([0, 0.03]),
    restartRate: random.pick([0, 0.1]),
    rebalanceRate: random.pick([0.02, 0.2]),
  }
}
