import { Ticker } from '../../time/ticker.ts'
import type { BrokerId, Replica as ReplicaId } from '../../types/ids.ts'
import { invariant } from '../../types/invariant.ts'
import type { Operation } from '../../types/operation.ts'
import { LevelRaiser } from '../level-raiser.ts'
import { controllerVoters, isStuck, planChanges, planGrowth, type ClusterSnapshot } from './operation-plan.ts'
import {
  changesForBrokers,
  growthMoves,
  hasMajority,
  isCaughtUp,
  movesTo,
  votersOnRecord,
} from './operation-steps.ts'
import { PartitionPoller, retryNextRound, type ReconcilerHost } from './reconciler-host.ts'
import { StoreReplacer } from './store-replacer.ts'
import { isReplacement } from '../metadata/store-replacement.ts'
import { DownBrokerTracker } from './down-broker-tracker.ts'

/** The interval between rounds while operations run, and otherwise. */
const ROUND_MS = 200
const IDLE_MS = 1_000
/** Limits concurrent moves for drains, removals and repairs, since each move copies a whole log. */
export const CHANGES_MAX = 8
/** If the target of such a move is down for this long, the move restarts with another broker. */
const ABANDON_AFTER_MS = 10_000

/**
 * Drives operations on the controller. All progress is stored in the metadata and the groups, and every step is
 * idempotent, so a new controller continues where the previous one stopped.
 */
export class OperationReconciler {
  readonly #host: ReconcilerHost
  readonly #downBrokers: DownBrokerTracker
  readonly #replacements: StoreReplacer
  readonly #downLearners = new DownBrokerTracker(ABANDON_AFTER_MS)
  readonly #ticker: Ticker
  readonly #poller: PartitionPoller
  readonly #levels: LevelRaiser

  constructor(host: ReconcilerHost) {
    this.#host = host
    this.#ticker = new Ticker(host, IDLE_MS, () => this.#tick(), host.fatal)
    this.#downBrokers = new DownBrokerTracker(host.replaceAfterMs)
    this.#replacements = new StoreReplacer(host)
    this.#poller = new PartitionPoller(host)
    this.#levels = new LevelRaiser(host.upgrade)
  }

  start(): void {
    this.#ticker.start()
  }

  stop(): void {
    this.#ticker.stop()
  }

  async #tick(): Promise<void> {
    await this.#round()
    this.#ticker.intervalMs = this.#isBusy ? ROUND_MS : IDLE_MS
  }

  get #isBusy(): boolean {
    const { isController, metadata } = this.#host
    return isController() && (metadata.runningOperations().length > 0 || metadata.changing().length > 0)
  }

  async #round(): Promise<void> {
    const { isController, metadata } = this.#host
    if (!isController()) {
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
    await this.#attempt(() => this.#growInternalTopics())
    await this.#attempt(() => this.#raiseLevel())
  }

  async #attempt(step: () => Promise<void>): Promise<void> {
    if (this.#ticker.isStopped || !this.#host.isController()) return
    await step().catch(retryNextRound)
  }

  async #raiseLevel(): Promise<void> {
    const { metadata, voters, isAlive, nowMs, submit, say } = this.#host
    const voterIds = voters().map(({ broker }) => broker)
    const level = this.#levels.due(metadata, voterIds, isAlive, nowMs())
    if (level === undefined) return
    await submit({ kind: 'raiseLevel', level })
    if (metadata.level === level)
      say({ featureLevel: level }, 'Raised the feature level. The upgrade is finished.')
  }

  /** A cluster that began with one broker must not keep its internal topics on one. Other operations go first. */
  async #growInternalTopics(): Promise<void> {
    const { metadata, submit, requestId, wallMs } = this.#host
    if (this.#isBusy) return
    const snapshot = this.#snapshot()
    for (const { id: topicId, name, partitions } of metadata.internalTopics()) {
      for (const placement of partitions) {
        const target = planGrowth(placement, snapshot)
        if (target === undefined) continue
        const wish = {
          kind: 'move-replicas',
          topic: name,
          topicId,
          partition: placement.partition,
          target,
        } as const
        await submit({ kind: 'startOperation', requestId: requestId(), startedAtMs: wallMs(), wish })
        return
      }
    }
  }

  /** Abandons moves to brokers that are down, so that the next plan chooses others. */
  async #abandon(): Promise<void> {
    const { metadata, submit, isAlive, nowMs, wallMs } = this.#host
    const growing = growthMoves(metadata)
    const learning = [...changesForBrokers(metadata), ...growing].filter(
      ({ change }) => change?.phase === 'learning',
    )
    const down = new Set(learning.flatMap(({ learners }) => learners.filter((id) => !isAlive(id))))
    const gone = this.#downLearners.update([...down], nowMs())
    for (const { group, change, learners } of learning) {
      if (change === undefined || !learners.some((broker) => gone.includes(broker))) continue
      const { operation } = change
      if (growing.some((move) => move.group === group))
        await submit({ kind: 'cancelOperation', operation, atMs: wallMs() })
      else await submit({ kind: 'abandonChange', operation, group })
    }
  }

  #advanceMoves(): Promise<void> {
    const { metadata, submit, order, isAlive } = this.#host
    return this.#poller.poll(metadata.changing(), async (placement, state, routed) => {
      const { group, configuration, change, learners } = placement
      invariant(change !== undefined, 'A moving partition has a change.')
      // The leader counts progress by broker, so it may stem from a store that the broker has lost since.
      if (!change.target.every((broker) => placement.replicas.includes(broker) || isAlive(broker))) return
      if (change.phase === 'switching')
        await order(routed, votersOnRecord(placement, change.target, metadata), configuration)
      else if (learners.every((broker) => isCaughtUp(state, broker)))
        await submit({ kind: 'switchReplicas', operation: change.operation, group })
    })
  }

  async #advance(operation: Operation): Promise<void> {
    const { metadata, submit, wallMs } = this.#host
    if (isReplacement(operation)) return this.#replacements.advance(operation)
    const { subject, id } = operation
    // An unsafe recovery writes all its commands offline.
    if (subject.kind === 'replace-store' || subject.kind === 'unsafe-recover') return
    if (subject.kind === 'move-replicas') {
      if (metadata.partition(subject.group)?.placement.change?.operation === id) return
      const problem = `Topic '${subject.topic}' was deleted.`
      await submit({ kind: 'endOperation', operation: id, state: 'failed', problem, atMs: wallMs() })
      return
    }
    if (subject.kind === 'remove-broker' && subject.isForced) await this.#cancelMovesTo(subject.broker)
    if (metadata.load(subject.broker).replicaCount === 0) {
      const isVoter = this.#host.voters().some(({ broker }) => broker === subject.broker)
      if (subject.kind === 'remove-broker' && isVoter) return
      await submit({ kind: 'endOperation', operation: id, state: 'done', atMs: wallMs() })
      this.#host.say({ operation: id, kind: subject.kind, subject: subject.broker }, 'Finished an operation.')
      return
    }
    const snapshot = this.#snapshot()
    const planned = planChanges(subject, snapshot, Math.max(0, CHANGES_MAX - this.#copyingCount(snapshot)))
    await Promise.all(planned.map((change) => submit({ kind: 'changeReplicas', operation: id, ...change })))
    const isMoving = metadata.changing().some(({ change }) => change?.operation === id)
    if (planned.length > 0 || isMoving || !isStuck(subject, snapshot)) return
    const problem = `No other broker can hold the replicas that are left on broker ${subject.broker}.`
    await submit({ kind: 'endOperation', operation: id, state: 'failed', problem, atMs: wallMs() })
  }

  /** Moves without a majority may stall forever, so they do not count against the limit. */
  #copyingCount(snapshot: ClusterSnapshot): number {
    return changesForBrokers(this.#host.metadata).filter((placement) => snapshot.hasMajority(placement))
      .length
  }

  /** A broker that is removed by force never returns, so explicit moves to it cannot finish. */
  async #cancelMovesTo(broker: BrokerId): Promise<void> {
    const { metadata, submit, wallMs, say } = this.#host
    for (const operation of movesTo(broker, metadata)) {
      await submit({ kind: 'cancelOperation', operation, atMs: wallMs() })
      say({ operation, broker }, 'Cancelled a move because its target broker is being removed.')
    }
  }

  /** Adapts the voters of the metadata group when brokers join, leave or replace their stores. */
  async #reconcileVoters(): Promise<void> {
    const { metadata, voters, self, isAlive, orderOwn } = this.#host
    const leaving = metadata
      .runningOperations()
      .flatMap(({ subject }) => (subject.kind === 'remove-broker' ? [subject.broker] : []))
    const gone = new Set([...leaving, ...metadata.removedBrokers().map(({ id }) => id)])
    // A founder that has not registered yet votes as well.
    const voterIds = voters().map(({ broker }) => broker)
    const members = new Set([...voterIds, ...metadata.brokers().map(({ id }) => id)])
    const staying = [...members].filter((id) => !gone.has(id)).sort((a, b) => a - b)
    if (staying.length === 0) return
    const next = controllerVoters({ voters: voterIds, staying, self, isAlive })
    if (next === undefined) {
      const onPresentStores = this.#replacements.ownVoters()
      if (onPresentStores !== undefined) await orderOwn(onPresentStores)
      return
    }
    const kept = voters().filter(({ broker }) => next.includes(broker))
    const added = next.filter((broker) => !voterIds.includes(broker))
    await orderOwn([...kept, ...this.#replicasOf(added)])
  }

  /** Starts a repair for each broker that has been down too long, and cancels it if the broker returns. */
  async #repair(): Promise<void> {
    const { metadata, submit, isAlive, nowMs, wallMs, requestId } = this.#host
    const brokers = metadata.brokers().map(({ id }) => id)
    const gone = this.#downBrokers.update(
      brokers.filter((id) => !isAlive(id)),
      nowMs(),
    )
    for (const { id, subject } of metadata.runningOperations()) {
      if (subject.kind === 'repair-broker' && isAlive(subject.broker))
        await submit({ kind: 'cancelOperation', operation: id, atMs: wallMs() })
    }
    for (const broker of gone) {
      const wish = { kind: 'repair-broker', broker } as const
      if (metadata.operationOn(broker) !== undefined || this.#wasRecentlyCancelled(broker)) continue
      if (planChanges(wish, this.#snapshot(), 1).length === 0) continue
      await submit({ kind: 'startOperation', requestId: requestId(), startedAtMs: wallMs(), wish })
      this.#host.say(
        { missing: broker },
        'A broker has been down too long. Rebuilding its replicas elsewhere.',
      )
    }
  }

  /** Cancelling a repair postpones the next one by `replaceAfterMs`. Otherwise the next round would restart it. */
  #wasRecentlyCancelled(broker: BrokerId): boolean {
    const { metadata, wallMs, replaceAfterMs = 0 } = this.#host
    const nowMs = wallMs()
    return metadata.operations().some(
      ({ subject, state, endedAtMs = 0 }) =>
        subject.kind === 'repair-broker' &&
        subject.broker === broker &&
        state === 'cancelled' &&
        // A date far in the future came from a wrong clock, and must not block repairs until then.
        Math.abs(nowMs - endedAtMs) < replaceAfterMs,
    )
  }

  #snapshot(): ClusterSnapshot {
    const { metadata, isAlive, isFull } = this.#host
    return {
      topics: () => metadata.topics(),
      loads: metadata.loads(),
      failureDomainOf: (broker) => metadata.broker(broker)?.failureDomain,
      canTake: (broker) => isAlive(broker) && !isFull(broker),
      hasMajority: (placement) => hasMajority(placement, metadata, isAlive),
    }
  }

  #replicasOf(brokers: readonly BrokerId[]): ReplicaId[] {
    return brokers.map((broker) => {
      const store = this.#host.metadata.presentStore(broker)
      invariant(store !== undefined, 'A broker is registered before it gets replicas.', broker)
      return { broker, store }
    })
  }
}
