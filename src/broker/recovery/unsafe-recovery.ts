import { sh } from '../../base/codec/shell-word.ts'
import { groupBy, inParts } from '../../base/collections.ts'
import { SHARD_TOPIC_NAME } from '../../services/groups/coordinator/shard.ts'
import type { RewindGroups } from '../../services/groups/service.ts'
import type { ControllerCalls } from '../../services/metadata/controller-calls.ts'
import type { TopicDirectory } from '../../services/metadata/topics.ts'
import { RECOVERED_GROUPS_MAX } from '../../services/metadata/machine/commands/replacement-commands.ts'
import { overloaded, hasCode, isLeaderless, SynodError } from '../../base/errors.ts'
import type { Metadata } from '../../services/metadata/machine/metadata.ts'
import type { BrokerConfig } from '../config/config.ts'
import { sleep } from '../../base/time/clock.ts'
import { PeerLost, PeerUnreachable } from '../../replication/transport/transport.ts'
import { CONTROLLER_GROUP, type BrokerId, type GroupId, type ReplicaId } from '../../base/ids.ts'
import type { Recovery, RecoveryRequest } from '../../services/metadata/port/operation.ts'
import type { Node, RunningService } from '../../replication/node.ts'
import {
  cutTopics,
  planRecovery,
  rewindsOf,
  type CutTopic,
  type RecoveryPlan,
  type Rescue,
} from './recovery-plan.ts'
import { peerAddresses, respondingBrokers, type AskHello } from './peer-probe.ts'
import { GROUPS_MAX, SurvivorCalls } from './survivor-calls.ts'

/** How long one step is retried. Survivors may be starting, or electing leaders. */
const STEP_MS = 20_000
const RETRY_MS = 100
const TOPICS_AT_ONCE = 20
const PROBE_PAUSE_MS = 500

interface Given {
  readonly config: BrokerConfig
  readonly askHello: AskHello
}

interface Uses {
  readonly controller: ControllerCalls
  readonly directory: TopicDirectory
  readonly rewindGroups: RewindGroups
}

type Parts = Given & Uses & { readonly node: Node<Metadata> }

export function recoveryService(node: Node<Metadata>, given: Given) {
  return (uses: Uses) => {
    const recovery = new UnsafeRecovery({ ...given, ...uses, node })
    const recover = recovery.run.bind(recovery)
    return { ports: { operations: { recover } }, provides: { recovery } } satisfies RunningService
  }
}

/**
 * Lets the groups that have permanently lost their majority continue with their best surviving copy
 * (docs/explanation/protocol-disks.md#unsafe-recovery). Any surviving broker can run it, because there may be no controller. Each step is
 * idempotent, so an interrupted recovery is simply run again.
 */
class UnsafeRecovery {
  readonly #parts: Parts
  readonly #survivors: SurvivorCalls
  #isRunning = false

  constructor(parts: Parts) {
    this.#parts = parts
    this.#survivors = new SurvivorCalls(parts.node, () => parts.controller.catchUp())
  }

  /** Runs a recovery. Errors: 'would-lose-quorum' if it is unnecessary or unsafe; 'overloaded', 'replica-damaged', 'no-quorum'. */
  async run(request: RecoveryRequest): Promise<Recovery> {
    if (this.#isRunning) throw overloaded('This broker is already running a recovery.')
    this.#isRunning = true
    try {
      const responding = await this.#rollCall()
      const { plan, survivors } = await this.#plan(responding)
      const isResumed = this.#lacksRemovals(plan, responding)
      // When resuming an interrupted recovery, ignore brokers named as lost that the earlier attempt has already removed.
      const isLeft = (id: BrokerId) => this.#isMember(id) || plan.lostBrokers.includes(id)
      checkLost(plan, isResumed ? request.lost?.filter(isLeft) : request.lost)
      if (request.isDryRun) return this.#describe(plan, undefined)
      if (plan.metadata?.copy === 'damaged') throw damagedCopy(['the metadata'])
      if (!isResumed) checkNeeded(plan)
      if (request.lost === undefined) checkNothingEmptied(plan)
      return await this.#carryOut(plan, survivors, responding, request.by)
    } finally {
      this.#isRunning = false
    }
  }

  /** Opens new terms for partitions whose only replica, on this broker, may have lost its last records. Error: 'no-quorum'. */
  async acceptLoss(groups: readonly GroupId[]): Promise<void> {
    const { metadata, self, peers, logger } = this.#parts.node
    const ends = await this.#chooseTails(groups.map((group) => ({ ...self, group })))
    const cuts = cutTopics(metadata, ends, false)
    const serving = metadata
      .brokers()
      .flatMap(({ id }) => (peers.isVotingAsRegistered(id) ? { broker: id } : []))
    await this.#openTerms(cuts, serving)
    logger.warn(
      { topics: cuts.map(({ topic }) => topic.name) },
      'The damaged last write may have held records of partitions with one replica, so their topics have begun a new term. Readers of lost records get `history-lost`.',
    )
  }

  async #rollCall(): Promise<readonly ReplicaId[]> {
    const { node, config, askHello } = this.#parts
    const { metadata, store, clock, self, registry, heartbeats, voteEligibility } = node
    if (voteEligibility.hasLostWrites || metadata.currentStore(self.broker) !== self.store)
      throw refusal(`Broker ${self.broker} has lost its store.`, 'Ask a broker that has kept its data.')
    const pause = () => sleep(clock, PROBE_PAUSE_MS)
    const found = await respondingBrokers(
      peerAddresses(metadata, config),
      store.identity.clusterId,
      askHello,
      pause,
    )
    const { voters } = registry.replica(CONTROLLER_GROUP)!.paxos.configuration
    const members = new Set([
      ...metadata.brokers().map(({ id }) => id),
      ...voters.map(({ broker }) => broker),
    ])
    const others = [...found].map(([broker, storeId]) => ({ broker, store: storeId }))
    return [
      self,
      ...others.filter(
        (one) => one.broker !== self.broker && members.has(one.broker) && !heartbeats.givenUp.has(one.store),
      ),
    ].sort((a, b) => a.broker - b.broker)
  }

  #plan(responding: readonly ReplicaId[]): Promise<{ plan: RecoveryPlan; survivors: readonly ReplicaId[] }> {
    const { metadata } = this.#parts.node
    return this.#retry(async () => {
      const { appliedSlot } = metadata
      const partitions = [...metadata.topics()].flatMap((topic) => topic.partitions)
      const groups = [CONTROLLER_GROUP, ...partitions.map(({ group }) => group)]
      const reports = await Promise.all(
        responding.map(({ broker }) => this.#survivors.report(broker, groups)),
      )
      // Start over if the metadata changed while the reports were fetched. They omit any new partition, so it would seem to be lost.
      if (metadata.appliedSlot !== appliedSlot)
        throw new SynodError('no-quorum', 'The metadata keeps changing.')
      const survivors = responding.filter((_, at) => !reports[at]!.isFenced)
      const unfenced = reports.flatMap((report) => (report.isFenced ? [] : report.copies))
      const copies = groupBy(unfenced, (copy) => copy.group)
      const plan = planRecovery(metadata, { survivors, copies })
      for (const [at, { hears }] of reports.entries()) {
        const alive = hears.find((id) => plan.lostBrokers.includes(id) && !includesBroker(responding, id))
        if (alive === undefined) continue
        const detail = `Broker ${alive} does not respond here, but broker ${responding[at]!.broker} still hears it.`
        throw new SynodError('no-quorum', detail, { hint: 'Repair the network, or stop that broker.' })
      }
      return { plan, survivors }
    })
  }

  /**
   * Whether an earlier recovery was interrupted before it removed the lost brokers from the cluster. False if any missing store has not
   * been declared lost yet: its broker may merely have stopped after that recovery, and must not be removed by resuming it.
   */
  #lacksRemovals({ lostBrokers, lostStores }: RecoveryPlan, responding: readonly ReplicaId[]): boolean {
    const { metadata, heartbeats } = this.#parts.node
    const stays = (broker: BrokerId) =>
      !includesBroker(responding, broker) &&
      this.#isMember(broker) &&
      metadata.operationOn(broker)?.subject.kind !== 'remove-broker'
    return lostStores.every((store) => heartbeats.givenUp.has(store)) && lostBrokers.some(stays)
  }

  #isMember(broker: BrokerId): boolean {
    return this.#parts.node.metadata.brokers().some(({ id }) => id === broker)
  }

  async #carryOut(
    first: RecoveryPlan,
    survivors: readonly ReplicaId[],
    responding: readonly ReplicaId[],
    by: string,
  ): Promise<Recovery> {
    const { node, controller } = this.#parts
    // Make all survivors shut out the lost stores. The groups without a majority then cannot change, even if a lost broker returns.
    await Promise.all(
      survivors.map(({ broker }) => this.#retry(() => this.#survivors.giveUp(broker, first.lostStores))),
    )
    await node.store.notes.remove('salvaged')
    const own = first.metadata && (await this.#plan(responding)).plan.metadata
    if (own !== undefined) await this.#takeOver([own])
    await this.#retry(() => controller.catchUp())
    // Plan again, because the recovered metadata may list partitions that this broker did not know.
    const { partitions } = (await this.#plan(responding)).plan
    const plan = { ...first, metadata: own, partitions }
    const described = this.#describe(plan, undefined)
    const operation = await this.#recoverPartitions(plan, survivors, by)
    const damaged = described.partitions.filter(({ copy }) => copy === 'damaged')
    if (damaged.length > 0) throw damagedCopy(damaged.map(({ topic, partition }) => `${topic}/${partition}`))
    // Remove only lost brokers that do not respond. One that runs on a new store regains its votes automatically.
    for (const broker of plan.lostBrokers) if (!includesBroker(responding, broker)) await this.#remove(broker)
    node.logger.warn({ operation }, noteOf(plan, by))
    return { ...described, operation, areDeletionsPaused: node.metadata.archive.areDeletionsPaused }
  }

  /** Recovers the partitions that have no majority. Returns the id of the operation that records this in the metadata. */
  async #recoverPartitions(plan: RecoveryPlan, survivors: readonly ReplicaId[], by: string): Promise<string> {
    const { node, controller } = this.#parts
    const { metadata, self, time } = node
    for (const { id, subject } of metadata.runningOperations())
      if (subject.kind === 'unsafe-recover')
        await controller.change({ kind: 'cancelOperation', operation: id })
    const rescues = plan.partitions.filter(({ copy }) => copy !== 'damaged')
    const shared = { requestId: node.newId(), groupCount: rescues.length, note: noteOf(plan, by) }
    const record = ({ broker, store }: ReplicaId, part: readonly Rescue[], isLast = false) => {
      const recovered = part.map(({ group, configuration }) => ({ group, configuration }))
      const command = { ...shared, broker, store, groups: recovered, isLast } as const
      return this.#retry(() => controller.change({ kind: 'recoverUnsafely', ...command, atMs: time.nowMs() }))
    }
    const recover = async (some: readonly Rescue[]) => {
      // Make the chosen replica the sole voter before updating the metadata, because that update gets the other replicas deleted.
      await this.#takeOver(some)
      for (const own of byBroker(some))
        for (const part of inParts(own, RECOVERED_GROUPS_MAX)) await record(own[0]!, part)
    }
    // Record the operation first, so that no partition is recovered without a trace.
    await record(self, [])
    const isShard = ({ group }: Rescue) => metadata.partition(group)?.topic.name === SHARD_TOPIC_NAME
    const logs = rescues.filter((rescue) => !isShard(rescue))
    await recover(rescues.filter(isShard))
    // Do not wait for brokers on a new store: they may get no metadata until the recovery ends, and serve nothing until they catch up.
    const serving = survivors.filter(({ broker }) => !plan.lostBrokers.includes(broker))
    await this.#openTerms(
      cutTopics(metadata, await this.#chooseTails(logs), plan.metadata !== undefined),
      serving,
    )
    await recover(logs)
    await record(self, [], true)
    return metadata.operationStartedBy(shared.requestId)!.id
  }

  async #takeOver(rescues: readonly Rescue[]): Promise<void> {
    await Promise.all(
      byBroker(rescues).map((own) => {
        const orders = own.map(({ group, configuration }) => ({ group, configuration }))
        return this.#retry(() => this.#survivors.takeOver(own[0]!.broker, orders))
      }),
    )
  }

  /** Marks each surviving log as chosen up to its end. Returns the next offset of each partition. */
  async #chooseTails(rescues: readonly Pick<Rescue, 'broker' | 'group'>[]): Promise<Map<GroupId, number>> {
    const ends = new Map<GroupId, number>()
    for (const part of byBroker(rescues).flatMap((own) => inParts(own, GROUPS_MAX))) {
      const groups = part.map(({ group }) => group)
      const offsets = await this.#retry(() => this.#survivors.chooseTails(part[0]!.broker, groups))
      for (const [at, group] of groups.entries()) ends.set(group, offsets[at]!)
    }
    return ends
  }

  /**
   * Opens the topics' new terms and rewinds their consumer groups. Call it before the partitions accept writes again, since producers then
   * reuse lost offsets. It waits until all survivors know the terms, so that none serves new records under an old one.
   */
  async #openTerms(
    cuts: readonly CutTopic[],
    survivors: readonly Pick<ReplicaId, 'broker'>[],
  ): Promise<void> {
    const open = ({ topic, ends }: CutTopic) =>
      this.#retry(() => this.#parts.directory.openTerm(topic, ends)).catch((error: unknown) => {
        if (!hasCode(error, 'topic-not-found')) throw error
      })
    for (const part of inParts(cuts, TOPICS_AT_ONCE)) await Promise.all(part.map(open))
    await Promise.all(survivors.map(({ broker }) => this.#retry(() => this.#survivors.learn(broker))))
    for (const part of inParts(rewindsOf(cuts), TOPICS_AT_ONCE))
      await this.#retry(() => this.#parts.rewindGroups(part))
  }

  /** Force-removes a lost broker, which rebuilds its replicas of healthy partitions elsewhere and keeps new partitions off it. */
  async #remove(broker: BrokerId): Promise<void> {
    const { node, controller } = this.#parts
    const requestId = node.newId()
    const spec = { kind: 'remove-broker', broker, isForced: true } as const
    try {
      await this.#retry(() => controller.change({ kind: 'startOperation', requestId, spec }))
    } catch (error) {
      if (!(error instanceof SynodError)) throw error
      // Only warn, because the partitions are already recovered. The broker may be leaving already, or be back with a new store.
      node.logger.warn({ code: error.code }, `The recovery did not remove broker ${broker}. ${error.message}`)
    }
  }

  #describe(plan: RecoveryPlan, operation: string | undefined): Recovery {
    const { metadata } = this.#parts.node
    const partitions = plan.partitions.map((rescue) => {
      const { topic, placement } = metadata.partition(rescue.group)!
      return { ...rescue, topic: topic.name, partition: placement.partition }
    })
    const healthyCount = metadata.partitionCount - partitions.length
    const { areDeletionsPaused } = metadata.archive
    return {
      lost: plan.lostBrokers,
      metadata: plan.metadata,
      partitions,
      healthyCount,
      operation,
      areDeletionsPaused,
    }
  }

  async #retry<Result>(step: () => Promise<Result>): Promise<Result> {
    const { clock } = this.#parts.node
    const endMs = clock.nowMs() + STEP_MS
    for (;;) {
      try {
        return await step()
      } catch (error) {
        const isPeerGone = error instanceof PeerUnreachable || error instanceof PeerLost
        const isUnknown = error instanceof SynodError && error.code === 'outcome-unknown'
        const isBehind = error instanceof SynodError && error.code === 'replica-behind'
        if (!isPeerGone && !isUnknown && !isBehind && !isLeaderless(error)) throw error
        if (clock.nowMs() >= endMs) throw unfinished(error as Error)
      }
      await sleep(clock, RETRY_MS)
    }
  }
}

function checkLost({ lostBrokers }: RecoveryPlan, named: readonly BrokerId[] | undefined): void {
  if (named === undefined) return
  const unnamed = lostBrokers.filter((broker) => !named.includes(broker))
  if (unnamed.length > 0)
    throw refusal(
      `Broker ${unnamed.join(', ')} is missing too, but is not named as lost.`,
      'Start it if its disk is intact: a recovery would give up its data.',
    )
  const found = named.filter((broker) => !lostBrokers.includes(broker))
  if (found.length > 0)
    throw refusal(
      `Broker ${found.join(', ')} is not lost: it runs on its store, or is not a member.`,
      'A dry run lists the lost brokers. An earlier recovery may already have removed this one.',
    )
}

/** Refuses to empty a partition unless the operator has named the lost brokers, because a merely stopped broker looks lost too. */
function checkNothingEmptied({ partitions, lostBrokers }: RecoveryPlan): void {
  const count = partitions.filter(({ copy }) => copy === 'none').length
  if (count === 0) return
  throw refusal(
    `${count} of the partitions have no copy outside broker ${lostBrokers.join(', ')}, and would start empty.`,
    sh`Start every broker that still has its data. If these are all lost, add --lost ${lostBrokers.join(',')}.`,
  )
}

function checkNeeded({ metadata, partitions, lostBrokers }: RecoveryPlan): void {
  if (metadata !== undefined || partitions.length > 0) return
  throw refusal(
    'The metadata and all partitions have a majority: nothing is lost.',
    lostBrokers.length === 0
      ? 'No recovery is needed.'
      : `Replace the disk of broker ${lostBrokers.join(', ')}, or remove it with force.`,
  )
}

function noteOf({ lostBrokers, metadata, partitions }: RecoveryPlan, by: string): string {
  const what = `${metadata === undefined ? '' : 'the metadata and '}${partitions.length} partitions`
  const lost = lostBrokers.slice(0, 50).join(', ')
  return `${by.slice(0, 200)} recovered ${what} without broker ${lost}. Data that only those brokers had is lost.`
}

function byBroker<Item extends { readonly broker: BrokerId }>(items: readonly Item[]): Item[][] {
  return [...groupBy(items, ({ broker }) => broker).values()]
}

function includesBroker(replicas: readonly ReplicaId[], id: BrokerId): boolean {
  return replicas.some(({ broker }) => broker === id)
}

function refusal(detail: string, hint: string): SynodError {
  return new SynodError('would-lose-quorum', detail, { hint })
}

function damagedCopy(names: readonly string[]): SynodError {
  const detail = `The newest entries of ${names.slice(0, 10).join(', ')} are corrupt in every surviving copy, so that cannot continue.`
  return new SynodError('replica-damaged', detail, {
    hint: 'Restore a backup. For a partition: export its topic with --local, delete it, and remove the lost brokers with force.',
  })
}

function unfinished(cause: Error): SynodError {
  const advice = cause instanceof SynodError && cause.hint !== undefined ? `${cause.hint} ` : ''
  return new SynodError('no-quorum', `The recovery has stopped. ${cause.message}`, {
    hint: `${advice}Check that all surviving brokers run, then start the recovery again.`,
    cause,
  })
}
