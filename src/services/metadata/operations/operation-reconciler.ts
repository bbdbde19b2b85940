import { hasCode, messageWithHint } from '../../../base/errors.ts'
import type { BackgroundTask } from '../../../base/time/background-task.ts'
import type { BrokerId, ReplicaId } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'
import { machineOf } from '../../../base/topic.ts'
import type { Operation } from '../port/operation.ts'
import {
  controllerVoters,
  isStuck,
  planChanges,
  planGrowth,
  snapshotOf,
  type PlanningSnapshot,
  type PlannedChange,
} from './operation-plan.ts'
import { plannedMoves, isCaughtUp, movesTo, newBrokersOf, recordedVoters } from './operation-steps.ts'
import {
  endOperation,
  PartitionPoller,
  retryNextRound,
  startAutomatic,
  type ReconcilerHost,
} from './reconciler-host.ts'
import { releaseMove, renewMove, reserveMove } from './move-space.ts'
import { planRebalance } from './rebalance-plan.ts'
import { StoreReplacer } from './store-replacer.ts'
import { isReplacement } from '../machine/store-replacement.ts'
import { DownBrokerTracker, LevelRaiser } from './grace-periods.ts'

/** The interval of the controller's loop while operations are running. `IDLE_MS` applies when none is. */
const ROUND_MS = 200
const IDLE_MS = 1_000
/** Limits the concurrent moves that the controller plans, since each move copies a whole log. */
export const CHANGES_MAX = 8
/** If the target broker of a move that the controller planned is down for this long, the move restarts with another broker. */
const ABANDON_AFTER_MS = 10_000
/** After an operator cancels the restoration of replicas, no new one starts for this long. */
export const RESTORE_PAUSE_MS = 600_000

/**
 * Drives operations on the controller. All progress is stored in the metadata and the groups, and every step is
 * idempotent, so a new controller continues where the previous one stopped.
 */
export class OperationReconciler {
  readonly #host: ReconcilerHost
  readonly #downBrokers: DownBrokerTracker
  readonly #replacements: StoreReplacer
  readonly #downLearners = new DownBrokerTracker(ABANDON_AFTER_MS)
  readonly #task: BackgroundTask
  readonly #poller: PartitionPoller
  readonly #levels: LevelRaiser
  readonly #retryNextRound: (error: unknown) => void

  constructor(host: ReconcilerHost) {
    this.#host = host
    this.#retryNextRound = retryNextRound(host)
    this.#task = host.tasks.add({ subject: () => 'The work on operations', run: () => this.#tick() })
    this.#downBrokers = new DownBrokerTracker(host.config.replaceAfterMs)
    this.#replacements = new StoreReplacer(host)
    this.#poller = new PartitionPoller(host)
    this.#levels = new LevelRaiser(host.config.upgrade)
  }

  start(): void {
    this.#task.wake(IDLE_MS)
  }

  stop(): void {
    this.#task.stop()
  }

  async #tick(): Promise<void> {
    await this.#round()
    this.#task.wake(this.#isBusy ? ROUND_MS : IDLE_MS)
  }

  get #isBusy(): boolean {
    const { metadataGroup, metadata } = this.#host
    return (
      metadataGroup.isController &&
      (metadata.runningOperations().length > 0 || metadata.changing().length > 0)
    )
  }

  async #round(): Promise<void> {
    const { metadataGroup, metadata } = this.#host
    if (!metadataGroup.isController) {
      this.#downBrokers.reset()
      this.#downLearners.reset()
      this.#levels.reset()
      return
    }
    await this.#attempt(() => this.#abandon())
    await this.#attempt(() => this.#replacements.begin())
    await this.#attempt(() => this.#advanceMoves())
    await this.#attempt(() => this.#reconcileVoters())
    for (const operation of metadata.runningOperations()) await this.#attempt(() => this.#advance(operation))
    await this.#attempt(() => this.#repair())
    await this.#attempt(() => this.#restoreReplicas())
    await this.#attempt(() => this.#raiseLevel())
  }

  async #attempt(step: () => Promise<void>): Promise<void> {
    if (this.#task.isStopped || !this.#host.metadataGroup.isController) return
    for (const each of this.#host.archives ?? []) each.wake()
    await step().catch(this.#retryNextRound)
  }

  async #raiseLevel(): Promise<void> {
    const { metadata, metadataGroup, peers, clock, logger } = this.#host
    const voterIds = metadataGroup.voterReplicas.map(({ broker }) => broker)
    const level = this.#levels.due(metadata, voterIds, peers.isVoting, clock.nowMs())
    if (level === undefined) return
    await metadataGroup.submit({ kind: 'raiseLevel', level })
    if (metadata.level === level)
      logger.info({ featureLevel: level }, 'Raised the feature level. The upgrade is finished.')
  }

  /** Starts to add replicas as soon as brokers can take them. */
  async #restoreReplicas(): Promise<void> {
    const { metadata, logger } = this.#host
    const isRestoring = ({ kind }: Operation['subject']) => kind === 'restore-replicas'
    if (metadata.runningOperations().some(({ subject }) => isRestoring(subject))) return
    const steps = planGrowth(this.#snapshot(), Infinity).length
    if (steps === 0 || this.#wasCancelled(isRestoring, RESTORE_PAUSE_MS)) return
    await startAutomatic(this.#host, { kind: 'restore-replicas', steps })
    logger.info({ partitions: steps }, 'Adding replicas to partitions that have too few.')
  }

  /** Abandons moves to brokers that are down, so that the next plan chooses others. */
  async #abandon(): Promise<void> {
    const { metadata, metadataGroup, peers, clock } = this.#host
    const moves = plannedMoves(metadata)
    const down = new Set(moves.flatMap(newBrokersOf).filter((id) => !peers.isVoting(id)))
    const gone = this.#downLearners.update([...down], clock.nowMs())
    for (const placement of moves) {
      const { group, change } = placement
      if (change === undefined || !newBrokersOf(placement).some((broker) => gone.includes(broker))) continue
      const reverts = change.phase === 'switching' && ({ reverts: true } as const)
      await metadataGroup.submit({ kind: 'abandonChange', operation: change.operation, group, ...reverts })
    }
  }

  #advanceMoves(): Promise<void> {
    const { metadata, metadataGroup, admin, peers } = this.#host
    return this.#poller.poll(metadata.changing(), async (placement, state, routed) => {
      const { group, configuration, change, learners } = placement
      invariant(change !== undefined, 'A moving partition has a change.')
      // Wait until every target broker is alive and can vote. The leader tracks catch-up by broker id, so it may report a broker as caught
      // up although that broker has lost its store since.
      if (!newBrokersOf(placement).every((broker) => peers.isVoting(broker))) return
      if (change.phase === 'switching')
        await admin.reconfigure(routed, recordedVoters(placement, change.target, metadata), configuration)
      else if (!learners.every((broker) => isCaughtUp(state, broker)))
        await renewMove(this.#host, placement, state)
      else {
        await metadataGroup.submit({ kind: 'switchReplicas', operation: change.operation, group })
        await releaseMove(this.#host, placement)
      }
    })
  }

  async #advance(operation: Operation): Promise<void> {
    const { metadata } = this.#host
    if (isReplacement(operation)) return this.#replacements.advance(operation)
    const { subject, id } = operation
    // Nothing to drive here: the broker that runs an unsafe recovery sends all its commands itself.
    if (subject.kind === 'replace-store' || subject.kind === 'unsafe-recover') return
    // An erasure waits for slow and dead brokers, so it has its own loop.
    if (subject.kind === 'erase') return this.#host.eraser?.wake()
    if (subject.kind === 'restore-replicas') return this.#followPlan(operation, planGrowth)
    if (subject.kind === 'rebalance') {
      // Plan only while all brokers are up. A plan that leaves out a restarting broker could find nothing to move, and end the rebalance.
      if (metadata.loads().every((broker) => this.#host.peers.isVoting(broker.id)))
        await this.#followPlan(operation, planRebalance)
      return
    }
    if (subject.kind === 'move-replicas') {
      if (metadata.partition(subject.group)?.placement.change?.operation === id) return
      const problem = `Topic '${subject.topic}' was deleted.`
      await endOperation(this.#host, id, problem)
      return
    }
    if (subject.kind === 'remove-broker' && subject.isForced) await this.#cancelMovesTo(subject.broker)
    if (metadata.load(subject.broker).replicaCount === 0) {
      const isVoter = this.#host.metadataGroup.voterReplicas.some(({ broker }) => broker === subject.broker)
      if (subject.kind === 'remove-broker' && isVoter) return
      await endOperation(this.#host, id)
      this.#host.logger.info(
        { operation: id, kind: subject.kind, subject: subject.broker },
        'Finished an operation.',
      )
      return
    }
    const snapshot = this.#snapshot()
    const planned = planChanges(subject, snapshot, this.#freeMoves(snapshot))
    await this.#begin(id, planned)
    if (planned.length > 0 || this.#isMoving(id) || !isStuck(subject, snapshot)) return
    const problem = `No other broker can hold the replicas that are left on broker ${subject.broker}.`
    await endOperation(this.#host, id, problem)
  }

  /** Begins the next moves of a plan, and ends the operation when the plan has none left. */
  async #followPlan(
    { id, subject }: Operation,
    plan: (snapshot: PlanningSnapshot, countMax: number) => PlannedChange[],
  ): Promise<void> {
    const { logger } = this.#host
    const snapshot = this.#snapshot()
    const countMax = this.#freeMoves(snapshot)
    if (countMax === 0) return
    const planned = plan(snapshot, countMax)
    if (planned.length > 0 || this.#isMoving(id)) return this.#begin(id, planned)
    await endOperation(this.#host, id)
    logger.info({ operation: id, kind: subject.kind }, 'Finished an operation.')
  }

  /** Begins the moves that fit on their target disks. If a move does not fit, the operation reports why it waits. */
  async #begin(operation: string, planned: readonly PlannedChange[]): Promise<void> {
    const { metadata, metadataGroup } = this.#host
    const blockers = planned.map(async (change) => {
      const { topic, placement } = metadata.partition(change.group)!
      try {
        await reserveMove(this.#host, topic.name, placement, change.target)
      } catch (error) {
        if (!hasCode(error, 'not-enough-brokers')) throw error
        return `The operation is waiting. ${messageWithHint(error)}`
      }
      // The plan is valid only for the configuration that it was computed from.
      if (metadata.partition(change.group)?.placement.configuration === placement.configuration)
        await metadataGroup.submit({ kind: 'changeReplicas', operation, ...change })
      return undefined
    })
    const problem = (await Promise.all(blockers)).find((text) => text !== undefined)
    if (problem !== metadata.operation(operation)?.problem)
      await metadataGroup.submit({ kind: 'reportProgress', operation, stepsDone: 0, recordCount: 0, problem })
  }

  #isMoving(operation: string): boolean {
    return this.#host.metadata.changing().some(({ change }) => change?.operation === operation)
  }

  /** How many more moves may start. Moves without a majority may stall forever, so they do not count against the limit. */
  #freeMoves(snapshot: PlanningSnapshot): number {
    const copying = plannedMoves(this.#host.metadata).filter((placement) => snapshot.hasMajority(placement))
    return Math.max(0, CHANGES_MAX - copying.length)
  }

  /** Cancels the moves that operators requested to a broker that is being removed by force, since they can never finish. */
  async #cancelMovesTo(broker: BrokerId): Promise<void> {
    const { metadata, metadataGroup, wallMs, logger } = this.#host
    for (const operation of movesTo(broker, metadata)) {
      await metadataGroup.submit({ kind: 'cancelOperation', operation, atMs: wallMs() })
      logger.info({ operation, broker }, 'Cancelled a move because its target broker is being removed.')
    }
  }

  /** Adapts the voters of the metadata group when brokers join, leave or replace their stores. */
  async #reconcileVoters(): Promise<void> {
    const { metadata, metadataGroup, self, peers } = this.#host
    const leaving = metadata
      .runningOperations()
      .flatMap(({ subject }) => (subject.kind === 'remove-broker' ? [subject.broker] : []))
    const gone = new Set([...leaving, ...metadata.removedBrokers().map(({ id }) => id)])
    // The metadata group's voters include initial brokers of the cluster that have not registered yet.
    const voterIds = metadataGroup.voterReplicas.map(({ broker }) => broker)
    const members = new Set([...voterIds, ...metadata.brokers().map(({ id }) => id)])
    const staying = [...members].filter((id) => !gone.has(id)).sort((a, b) => a - b)
    if (staying.length === 0) return
    const next = controllerVoters({
      voters: voterIds,
      staying,
      self: self.broker,
      isVoting: peers.isVoting,
      machineOf: (id) => {
        const broker = metadata.broker(id)
        return broker === undefined ? String(id) : machineOf(broker)
      },
    })
    if (next === undefined) {
      const onPresentStores = this.#replacements.ownVoters()
      if (onPresentStores !== undefined) await metadataGroup.reconfigure(onPresentStores)
      return
    }
    const kept = metadataGroup.voterReplicas.filter(({ broker }) => next.includes(broker))
    const added = next.filter((broker) => !voterIds.includes(broker))
    await metadataGroup.reconfigure([...kept, ...this.#replicasOf(added)])
  }

  /** Starts a repair for each broker that has been down too long, and cancels it if the broker returns. */
  async #repair(): Promise<void> {
    const { metadata, metadataGroup, peers, clock, wallMs, config } = this.#host
    const { replaceAfterMs = 0 } = config
    const brokers = metadata.brokers().map(({ id }) => id)
    const gone = this.#downBrokers.update(
      brokers.filter((id) => !peers.isVoting(id)),
      clock.nowMs(),
    )
    for (const { id, subject } of metadata.runningOperations()) {
      if (subject.kind === 'repair-broker' && peers.isVoting(subject.broker))
        await metadataGroup.submit({ kind: 'cancelOperation', operation: id, atMs: wallMs() })
    }
    for (const broker of gone) {
      const spec = { kind: 'repair-broker', broker } as const
      const isRepair = (other: Operation['subject']) => other.kind === spec.kind && other.broker === broker
      if (metadata.operationOn(broker) !== undefined || this.#wasCancelled(isRepair, replaceAfterMs)) continue
      if (planChanges(spec, this.#snapshot(), 1).length === 0) continue
      await startAutomatic(this.#host, spec)
      this.#host.logger.info(
        { missing: broker },
        'A broker has been down too long. Rebuilding its replicas elsewhere.',
      )
    }
  }

  /** Whether such an operation was cancelled within `withinMs`. Without this check, the controller would restart it at once. */
  #wasCancelled(matches: (subject: Operation['subject']) => boolean, withinMs: number): boolean {
    const { metadata, wallMs } = this.#host
    const nowMs = wallMs()
    return metadata.operations().some(
      ({ subject, state, endedAtMs = 0 }) =>
        matches(subject) &&
        state === 'cancelled' &&
        // A date far in the future came from a wrong clock, and must not block the operation until then.
        Math.abs(nowMs - endedAtMs) < withinMs,
    )
  }

  #snapshot(): PlanningSnapshot {
    return snapshotOf(this.#host.metadata, this.#host.peers)
  }

  #replicasOf(brokers: readonly BrokerId[]): ReplicaId[] {
    return brokers.map((broker) => {
      const store = this.#host.metadata.currentStore(broker)
      invariant(store !== undefined, 'A broker is registered before it gets replicas.', broker)
      return { broker, store }
    })
  }
}
