import type { BackgroundTask } from '../../../base/time/background-task.ts'
import { SynodError } from '../../../base/errors.ts'
import type { Logger } from '../../../base/observability/logger.ts'
import type { Peers } from '../../../replication/hosting/heartbeats.ts'
import type { Node } from '../../../replication/node.ts'
import type { GroupAdmin } from '../../../replication/routing/group-admin.ts'
import type { MetadataGroup } from '../machine/metadata-group.ts'
import type { Metadata } from '../machine/metadata.ts'
import type { LeadershipReports } from './leadership-reports.ts'
import type { Gathering } from './gathering.ts'
import { canTake, decideMoves, SETTLED_AFTER_MS, type Move } from './leader-moves.ts'
import { BALANCE_TUNING } from './topic-loads.ts'
import { TransferBackoff } from './transfer-backoff.ts'

/** The balancer checks once in each period, and this often while transfers are being requested. */
const ROUNDS_PER_PERIOD = 10

export interface BalanceOptions extends Pick<Node, 'clock' | 'tasks'> {
  readonly logger: Pick<Logger, 'info'>
  readonly peers: Pick<Peers, 'isVoting'>
  readonly metadata: Pick<Metadata, 'brokers'>
  readonly periodMs: number
  readonly gathering: Pick<Gathering, 'decide' | 'shares' | 'plannedLeader'>
  readonly metadataGroup: Pick<MetadataGroup, 'isController'>
  readonly leaderships: Pick<LeadershipReports, 'of'>
  readonly admin: Pick<GroupAdmin, 'moveLeaderFrom'>
}

/** Returns partitions to their preferred leaders. Runs on the controller. */
export class LeaderBalancer {
  readonly #options: BalanceOptions
  readonly #backoff = new TransferBackoff()
  readonly #task: BackgroundTask
  #periodEndMs = 0

  constructor(options: BalanceOptions) {
    this.#options = options
    this.#task = options.tasks.add({ subject: () => 'The balancing of leaders', run: () => this.#tick() })
  }

  start(): void {
    this.#task.wake(this.#options.periodMs)
  }

  stop(): void {
    this.#task.stop()
  }

  async #tick(): Promise<void> {
    const { periodMs } = this.#options
    this.#task.wake((await this.#round()) ? periodMs / ROUNDS_PER_PERIOD : periodMs)
  }

  /** Returns whether leaders are moving. */
  async #round(): Promise<boolean> {
    const { metadata, metadataGroup, peers, leaderships, gathering, periodMs, clock, logger } = this.#options
    if (!metadataGroup.isController) return false
    const brokers = () => metadata.brokers().map(({ id }) => id)
    const endsPeriod = clock.nowMs() >= this.#periodEndMs
    // Leave some slack, because a timer may fire a little early.
    if (endsPeriod) this.#periodEndMs = clock.nowMs() + 0.99 * periodMs
    // A broker that does not respond is left out of this round.
    const reports = await leaderships.of(brokers().filter(peers.isVoting), endsPeriod)
    if (this.#task.isStopped || !this.#options.metadataGroup.isController) return false
    // A broker may have reported before it knew of a newer plan, or of an operator's choice.
    for (const [broker, report] of reports) {
      const transferable = report.transferable.filter(
        ({ group, to, isMisplaced, isPlanned }) =>
          isMisplaced === true || gathering.plannedLeader(group) === (isPlanned ? to : undefined),
      )
      reports.set(broker, { ...report, transferable })
    }
    for (const broker of this.#backoff.update(reports, clock.nowMs()))
      logger.info({ to: broker }, 'Pausing leader transfers to a broker, because most recent ones failed.')
    for (const [broker, report] of reports)
      reports.set(broker, this.#backoff.without(report, broker, clock.nowMs()))
    const settledAfterMs = (SETTLED_AFTER_MS * periodMs) / BALANCE_TUNING.periodMs
    // If the plan changes, these reports are outdated. The next round brings the plan to the brokers.
    if (endsPeriod && gathering.decide(reports.values(), (id) => canTake(reports.get(id), settledAfterMs)))
      return true
    const moves = decideMoves(reports, gathering.shares(), settledAfterMs)
    const ordered = moves.map(async (move) => ({ ...move, isAccepted: await this.#move(move) }))
    this.#backoff.ordered(await Promise.all(ordered), clock.nowMs())
    return moves.length > 0
  }

  /** Whether the leader accepted the request. The next round shows whether the transfer succeeded. */
  async #move(move: Move): Promise<boolean> {
    try {
      await this.#options.admin.moveLeaderFrom(move.from, move.group, move.to)
      this.#options.logger.info({ ...move }, 'Transferring leadership to the preferred leader.')
      return true
    } catch (error) {
      if (!(error instanceof SynodError)) throw error
      return false
    }
  }
}
