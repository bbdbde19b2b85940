import type { TransactionProtocol } from '../../../src/api/service/transactions/producer-session.ts'
import type { Random } from '../../support/random.ts'

/** The parameters of the transactions of a run. Rates are probabilities for each request. */
export interface TransactionsSwarm {
  readonly protocol: TransactionProtocol
  readonly timeoutMs: number
  readonly abortRate: number
  /** The client gives up on a request and repeats it on a new connection. The original arrives later. */
  readonly lateRate: number
  /** The worker pauses for up to twice its timeout. */
  readonly stallRate: number
  /** For each transaction: another process starts with the same id, and the old one dies or goes on. */
  readonly restartRate: number
  /** For each transaction: the other worker takes the group over. */
  readonly rebalanceRate: number
  /**
   * Participants remember only one ended transaction instead of 10,000. The rules assume that no marker and no duplicate is
   * that late, so only the other runs repeat those.
   */
  readonly isForgetful: boolean
}

export function drawTransactionsSwarm(random: Random): TransactionsSwarm {
  return {
    protocol: random.pick([1, 2] as const),
    timeoutMs: random.pick([700, 2_000]),
    abortRate: random.pick([0.05, 0.4]),
    lateRate: random.pick([0.01, 0.1]),
    stallRate: random.pick([0, 0.01]),
    restartRate: random.pick([0, 0.1]),
    rebalanceRate: random.pick([0.02, 0.2]),
    isForgetful: random.chance(0.4),
  }
}
