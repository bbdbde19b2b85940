import { addToSum } from '../../base/collections.ts'
import { SynodError } from '../../base/errors.ts'
import { CONTROLLER_GROUP, type BrokerId } from '../../base/ids.ts'
import { majority } from '../../base/majority.ts'
import type { BrokerLag, BrokerStatus, MemberStatus } from '../../base/status.ts'
import { sharedRun } from '../../base/time/shared-run.ts'
import type { BrokerInfo, Topic } from '../../base/topic.ts'
import type { Node } from '../../replication/node.ts'
import type { PaxosGroupState, Inspector } from '../../replication/routing/inspect.ts'
import type { Metadata } from '../metadata/machine/metadata.ts'
import type { PartitionState } from '../metadata/port/topics.ts'
import type { ClusterView, Survey } from './cluster-view.ts'

export type ClusterStatus = ReturnType<typeof clusterStatus>

/** The cluster as this broker sees it: members from the metadata, their state from the failure detector. */
export function clusterStatus(node: Node<Metadata>, survey: Survey) {
  const { metadata, router } = node
  const reachesMajority = (brokers: readonly BrokerId[]): boolean =>
    brokers.length > 0 &&
    brokers.filter((id) => id === node.self.broker || router.calls.routes.isWorking(id)).length >=
      majority(brokers.length)
  return {
    reachesMajority,
    isInMinority() {
      const voters = node.registry.replica(CONTROLLER_GROUP)?.paxos.configuration.voters ?? []
      if (voters.length === 0 || reachesMajority(voters.map(({ broker }) => broker))) return false
      return !reachesMajority(metadata.brokers().map(({ id }) => id))
    },
    /** The controller, if it is reachable. That check is needed because, without a majority, a replica keeps following a dead leader. */
    controller: () =>
      router.reachesLeader(CONTROLLER_GROUP) ? router.leaderOf(CONTROLLER_GROUP) : undefined,
    name: () => metadata.clusterName,
    featureLevel: () => metadata.level,
    brokers: () => members(node),
    describe: sharedRun(async () => {
      const view = await survey.recent('leaders')
      return survey.throttle.run(() => describeBrokers(node, view))
    }),
  }
}

function members(node: Node<Metadata>): readonly MemberStatus[] {
  return node.metadata.brokers().map((broker) => ({
    ...broker,
    state: whyFenced(node, broker) === undefined ? stateOf(node, broker.id) : 'fenced',
    disk: diskOf(node, broker.id),
  }))
}

function describeBrokers(node: Node<Metadata>, view: ClusterView): readonly BrokerStatus[] {
  const { metadata } = node
  const leaderCounts = new Map<BrokerId | undefined, number>()
  for (const { partitions } of metadata.topics())
    for (const { group } of partitions) addToSum(leaderCounts, view.leader(group), 1)
  const lags = followerLags(node)
  return members(node).map((member) => ({
    ...member,
    reason: whyFenced(node, member),
    leaderCount: member.state === 'dead' ? 0 : (leaderCounts.get(member.id) ?? 0),
    replicaCount: metadata.load(member.id).replicaCount,
    lag: lags.get(member.id),
  }))
}

/** Why a reachable broker is excluded from voting. */
function whyFenced(node: Node<Metadata>, { id, store }: BrokerInfo): string | undefined {
  if (id === node.self.broker) return node.voteEligibility.reason
  const peer = node.heartbeats.view?.peers.get(id)
  if (peer === undefined || !peer.alive || peer.store === undefined) return undefined
  if (peer.store.isFenced)
    return `The disk of broker ${id} (store ${peer.store.storeId}) has lost writes that it had confirmed. The broker does not vote.`
  if (peer.store.storeId === store) return undefined
  return `Broker ${id} runs on store ${peer.store.storeId} and is registered with store ${store}. It does not vote until its store is replaced.${replacementProgress(node.metadata, id)}`
}

function replacementProgress(metadata: Metadata, broker: BrokerId): string {
  const operation = metadata.operationOn(broker)
  if (operation?.subject.kind !== 'replace-store') return ''
  const { id, stepsDone, stepsTotal } = operation
  return ` Operation ${id} is replacing it: ${stepsDone} of ${stepsTotal} groups are done.`
}

function stateOf({ self, heartbeats }: Node, broker: BrokerId): BrokerStatus['state'] {
  if (broker === self.broker) return 'alive'
  const peer = heartbeats.view?.peers.get(broker)
  // A broker also counts as dead until its store id is known, because nothing shows yet that it can vote.
  if (peer?.store === undefined || !peer.alive) return 'dead'
  return peer.draining ? 'draining' : 'alive'
}

function diskOf(node: Node, broker: BrokerId): BrokerStatus['disk'] {
  const { heartbeats } = node
  const isSelf = broker === node.self.broker
  // The disk state is unknown without heartbeats, which report it. They can be missing even while the peer is alive.
  if (stateOf(node, broker) === 'dead' || (!isSelf && !heartbeats.isHeard(broker))) return undefined
  const isStalled = isSelf ? heartbeats.view?.selfStalled : heartbeats.view?.peers.get(broker)?.stalled
  if (isStalled === true) return 'stalled'
  return heartbeats.isFull(broker) ? 'full' : 'ok'
}

/** The greatest lag of each broker, among the partitions that this broker leads. */
function followerLags(node: Node): ReadonlyMap<BrokerId, BrokerLag> {
  const lags = new Map<BrokerId, BrokerLag>()
  const moment = node.clock.moment()
  for (const { replica } of node.registry.partitions()) {
    if (!replica.isLeader) continue
    for (const { broker, lagSlots, lagMs } of replica.paxos.progress(moment)) {
      const { slots, ms } = lags.get(broker) ?? { slots: 0, ms: 0 }
      lags.set(broker, { slots: Math.max(slots, lagSlots), ms: Math.max(ms, Math.round(lagMs)) })
    }
  }
  return lags
}

export function describePartitions(topic: Topic, view: ClusterView): readonly PartitionState[] {
  return topic.partitions.map(({ partition, group, replicas }) => {
    const { logStart, highWatermark, sizeBytes, hasGaps, heldBack } = view.bestFigures(group) ?? {}
    const leader = view.leader(group)
    // A deposed leader may still report a status.
    const archive = view.figures(group).find(({ broker }) => broker === leader)?.archive
    const inSync = view.claims(group)[0]?.inSync
    const figures = {
      logStart,
      highWatermark,
      sizeBytes,
      ...(hasGaps === true && { hasGaps }),
      ...(heldBack && { heldBack }),
      ...(archive && { archive }),
    }
    const problem = view.figures(group).find((each) => each.problem !== undefined)?.problem
    const state = { partition, leader, replicas, inSync, ...figures }
    const isSaid =
      problem === undefined || (archive?.problem !== undefined && problem.endsWith(archive.problem))
    return isSaid ? state : { ...state, problem }
  })
}

/** The state at the leader, or else at this broker's replica, or at any other. Error: 'no-leader' if none responds. */
export async function paxosState(
  parts: { readonly self: BrokerId; readonly survey: Survey; readonly inspector: Inspector },
  topic: Topic,
  partition: number,
): Promise<PaxosGroupState> {
  const placement = topic.partitions[partition]!
  const claims = (await parts.survey.partitions([placement])).claims(placement.group)
  for (const broker of new Set([...claims.map((claim) => claim.broker), parts.self, ...placement.replicas])) {
    const state = await parts.inspector.at(broker, placement.group)
    if (state !== undefined) return state
  }
  throw new SynodError('no-leader', `No replica of partition ${partition} of '${topic.name}' answers.`, {
    retryAfterMs: 1_000,
  })
}
