import type { GroupConfig } from '../../../src/services/groups/port/settings.ts'
import type { Random } from '../../support/random.ts'
import { PERMANENT_NAMES } from '../brokers/clients/clients.ts'
import { drawBrokersSwarm, type BrokersSwarm } from '../brokers/swarm.ts'

/** The shortest lease that a group can have. */
export const LEASE_MS = 5_000

/** `keyed` is a queue with `order: key`. The last three are ordered groups, and borrowers fetch without joining. */
export const STYLES = ['queue', 'keyed', 'members', 'borrowers', 'mixed'] as const
export type Style = (typeof STYLES)[number]

export const ADMIN_ACTIONS = ['describe', 'seek', 'pause', 'lease', 'unpark', 'remove', 'grow'] as const

export interface GroupsSwarm
  extends
    BrokersSwarm,
    Pick<
      GroupConfig,
      'maxAttempts' | 'retryMs' | 'maxOpen' | 'timeoutMs' | 'maxConcurrency' | 'ratePerSecond'
    > {
  /** One group for each. */
  readonly styles: readonly Style[]
  readonly consumedTopic: string
  /** With either of these two, the groups consume a `SparseTopic` instead. */
  readonly isCompacted: boolean
  readonly selection: 'prefix' | 'filter' | undefined
  readonly clientsPerGroup: number
  readonly hasDeadLetters: boolean
  readonly hasOutputs: boolean
  /** Whether a client keeps creating and deleting further groups. */
  readonly hasChurn: boolean
  readonly adminActions: readonly (typeof ADMIN_ACTIONS)[number][]
  readonly adminEveryMs: number
  /** The share of records that always fail or kill their worker. */
  readonly poisonRate: number
  /** The probability of each kind of client fault, per step of a client. */
  readonly mishapRate: number
  readonly coordinatorCrashEveryMs: number
  readonly coordinatorMoveEveryMs: number
  readonly coordinatorPauseEveryMs: number
  readonly coordinatorCutEveryMs: number
  readonly clusterPauseEveryMs: number
}

export function hasGaps({ isCompacted, selection }: GroupsSwarm): boolean {
  return isCompacted || selection !== undefined
}

/** The fault phase must span several leases. It is this many times as long, and its events are as much rarer. */
const STRETCH = 6

export function drawGroupsSwarm(random: Random): GroupsSwarm {
  const base = drawBrokersSwarm(random.fork('brokers'))
  const stretched = Object.entries(base).filter(([name]) => /EveryMs$|^faultPhaseMs$/.test(name))
  const every = (probability: number) =>
    random.chance(probability) ? random.between(4_000, 15_000) : Infinity
  return {
    ...base,
    ...Object.fromEntries(stretched.map(([name, ms]) => [name, ms * STRETCH])),
    // A client must wake up well within the time limit for stopping.
    operateEveryMs: 2 * base.operateEveryMs,
    administerEveryMs: 3 * base.administerEveryMs,
    trimEveryMs: 3 * base.trimEveryMs,
    retentionMs: base.retentionMs && 2_500,
    exchangeMs: Math.max(base.exchangeMs, 2_000),
    // Any single command must fit, such as the removal of many members.
    appendQueueBytesMax: Math.max(base.appendQueueBytesMax, 8_000),
    producerCount: 2,
    produceEveryMs: random.pick([200, 600]),
    recordsMax: 4,
    consumerCount: 0,
    keyCount: random.pick([2, 6]),
    groupShards: random.pick([1, 1, 2]),
    styles: Array.from({ length: 2 }, () => random.pick(STYLES)),
    consumedTopic: random.pick(PERMANENT_NAMES),
    clientsPerGroup: 2 + random.integer(2),
    maxAttempts: random.pick([2, 3, 5, null]),
    retryMs: random.pick([0, 100]),
    maxOpen: random.pick([6, 10_000]),
    hasDeadLetters: random.chance(0.3),
    hasOutputs: random.chance(0.25),
    hasChurn: random.chance(0.25),
    adminActions: ADMIN_ACTIONS.filter((action) => action === 'describe' || random.chance(0.5)),
    adminEveryMs: random.pick([1_000, 4_000]),
    poisonRate: random.pick([0, 0.03, 0.15]),
    mishapRate: random.pick([0.005, 0.03, 0.08]),
    coordinatorCrashEveryMs: every(0.4),
    coordinatorMoveEveryMs: every(0.4) / 3,
    coordinatorPauseEveryMs: every(0.3),
    coordinatorCutEveryMs: every(0.3),
    clusterPauseEveryMs: every(0.1),
    timeoutMs: random.pick([null, null, 1.5 * LEASE_MS]),
    maxConcurrency: random.pick([null, null, 4]),
    ratePerSecond: random.pick([null, null, 100]),
    isCompacted: random.chance(0.25),
    selection: random.chance(0.2) ? random.pick(['prefix', 'filter'] as const) : undefined,
  }
}
