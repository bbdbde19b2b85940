import type { BackgroundTask } from '../../../base/time/background-task.ts'
import { SynodError } from '../../../base/errors.ts'
import type { Logger } from '../../../base/observability/logger.ts'
import type { Peers } from '../../../replication/hosting/heartbeats.ts'
import type { Node } from '../../../replication/node.ts'
import type { GroupAdmin } from '../../../replication/routing/group-admin.ts'
import type { MetadataGroup } from '../machine/metadata-group.ts'
import type { Metadata } from '../machine/metadata.ts'
import type { LeadershipReports } from './leadership-reports.ts'
import { decideMoves, type Move } from './leader-moves.ts'
import { TransferBackoff } from './transfer-backoff.ts'

/** The interval between checks while no leader needs to move. `ROUND_MS` applies while transfers are being requested. */
const IDLE_MS = 10_000
const ROUND_MS = 1_000

export interface BalanceOptions extends Pick<Node, 'clock' | 'tasks'> {
  readonly logger: Pick<Logger, 'info'>
  readonly peers: Pick<Peers, 'isVoting'>
  readonly metadata: Pick<Metadata, 'brokers' | 'load'>
  readonly metadataGroup: Pick<MetadataGroup, 'isController'>
  readonly leaderships: Pick<LeadershipReports, 'of'>
  readonly admin: Pick<GroupAdmin, 'moveLeaderFrom'>
}

/** Returns partitions to their preferred leaders. Runs on the controller; its only state is the backoff. */
export class LeaderBalancer {
  readonly #options: BalanceOptions
  readonly #backoff = new TransferBackoff()
  readonly #task: BackgroundTask

  constructor(options: BalanceOptions) {
    this.#options = options
    this.#task = options.tasks.add({ subject: () => 'The balancing of leaders', run: () => this.#tick() })
  }

  start(): void {
    this.#task.wake(IDLE_MS)
  }

  stop(): void {
    this.#task.stop()
  }

  async #tick(): Promise<void> {
    this.#task.wake((await this.#round()) > 0 ? ROUND_MS : IDLE_MS)
  }

  /** Returns the number of requested transfers. */
  async #round(): Promise<number> {
    const { metadata, metadataGroup, peers, leaderships, clock, logger } = this.#options
    if (!metadataGroup.isController) return 0
    const brokers = () => metadata.brokers().map(({ id }) => id)
    // A broker that does not respond is left out of this round.
    const reports = await leaderships.of(brokers().filter(peers.isVoting))
    if (this.#task.isStopped || !this.#options.metadataGroup.isController) return 0
    for (const broker of this.#backoff.update(reports, clock.nowMs()))
      logger.info({ broker }, 'Pausing leader transfers to a broker, because most recent ones failed.')
    for (const [broker, report] of reports)
      reports.set(broker, this.#backoff.without(report, broker, clock.nowMs()))
    const moves = decideMoves(reports, new Map(brokers().map((id) => [id, metadata.load(id).leaderCount])))
    const ordered = moves.map(async (move) => ({ ...move, isAccepted: await this.#move(move) }))
    this.#backoff.ordered(await Promise.all(ordered), clock.nowMs())
    return moves.length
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
