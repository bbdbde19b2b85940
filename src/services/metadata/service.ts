import type { BrokerId } from '../../base/ids.ts'
import type { Node, RunningService } from '../../replication/node.ts'
import { GroupAdmin } from '../../replication/routing/group-admin.ts'
import { Inspector, leaderState } from '../../replication/routing/inspect.ts'
import { ControllerCalls } from './controller-calls.ts'
import { Controller } from './controller.ts'
import type { MetadataGroup } from './machine/metadata-group.ts'
import type { Metadata } from './machine/metadata.ts'
import { OperationReconciler } from './operations/operation-reconciler.ts'
import { Operations } from './operations/operations.ts'
import type { ReconcilerHost } from './operations/reconciler-host.ts'
import { LeaderBalancer } from './placement/leader-balancer.ts'
import { Leaderships } from './placement/leadership-reports.ts'
import type { Topics } from './port/topics.ts'
import { TopicDirectory } from './topics.ts'

const REPORT_TIMEOUT_MS = 2_000
const COMMAND_TIMEOUT_MS = 5_000

interface Given {
  readonly config: Pick<ReconcilerHost, 'replaceAfterMs' | 'upgrade'> & {
    readonly leaderBalance: 'on' | 'off'
  }
  readonly requireWritable: () => void
}

interface Uses {
  readonly metadataGroup: MetadataGroup
  readonly trim: Topics['trim']
}

/** Changes topics, brokers and placements through the controller, and does its work while this broker is the controller. */
export function metadataService(node: Node<Metadata>, { config, requireWritable }: Given) {
  return ({ metadataGroup: group, trim }: Uses) => {
    const { peers, heartbeats, store, clock, wallMs } = node
    const health = { isAlive: peers.isVotingAsRegistered, isFull: heartbeats.isFull.bind(heartbeats) }
    const own = new Controller({
      ...health,
      isStoreLost: peers.isStoreLost,
      group,
      clusterId: () => store.identity.clusterId,
      wallMs,
      random: () => clock.random(),
    })
    const controller = new ControllerCalls(group, own, node.router, node.newId)
    const directory = new TopicDirectory(group, controller, requireWritable)
    const operations = new Operations(group, controller, health)
    const parts = {
      admin: new GroupAdmin(node),
      inspector: new Inspector(node),
      leaderships: new Leaderships(node),
    }
    const duties = controllerDuties(node, config, group, parts)
    for (const duty of duties) duty.start()
    const moveLeader = parts.admin.moveLeader.bind(parts.admin)
    return {
      ports: { topics: Object.assign(directory, { moveLeader, trim }), operations },
      provides: { controller, directory, operations, ...parts },
      stop() {
        for (const duty of duties) duty.stop()
      },
    } satisfies RunningService
  }
}

/** The controller's background work. Every broker runs these loops, but they act only while it is the controller. */
function controllerDuties(
  { self, metadata, heartbeats, peers, router, clock, time, host, logger, newId }: Node<Metadata>,
  config: Given['config'],
  group: MetadataGroup,
  { inspector, admin, leaderships }: { inspector: Inspector; admin: GroupAdmin; leaderships: Leaderships },
): readonly { start(): void; stop(): void }[] {
  const isAlive = peers.isVoting
  const shared = {
    isController: () => group.isController,
    nowMs: () => clock.nowMs(),
    later: clock.later.bind(clock),
    say: logger.info.bind(logger),
    fatal: host.fatal,
  }
  const operations = new OperationReconciler({
    ...shared,
    self: self.broker,
    metadata,
    voters: () => group.replica.paxos.configuration.voters,
    submit: (command) => group.submit(command, COMMAND_TIMEOUT_MS),
    stateOf: (routed) => leaderState(routed, router, inspector),
    order: (routed, voters, after) => admin.reconfigure(routed, voters, after),
    orderOwn: (voters) => group.replica.reconfigure(voters, COMMAND_TIMEOUT_MS),
    isAlive,
    isFull: (broker: BrokerId) => heartbeats.isFull(broker),
    wallMs: () => time.nowMs(),
    requestId: newId,
    replaceAfterMs: config.replaceAfterMs,
    upgrade: config.upgrade,
  })
  if (config.leaderBalance !== 'on') return [operations]
  const balancer = new LeaderBalancer({
    ...shared,
    brokers: () => metadata.brokers().flatMap(({ id }) => (isAlive(id) ? [id] : [])),
    shares: () => new Map(metadata.brokers().map(({ id }) => [id, metadata.load(id).leaderCount])),
    ask: (broker) => leaderships.of(broker, REPORT_TIMEOUT_MS),
    move: (move) => admin.moveLeaderFrom(move.from, move.group, move.to),
  })
  return [operations, balancer]
}
