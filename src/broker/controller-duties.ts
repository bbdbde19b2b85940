import type { GroupAdmin } from '../replication/routing/group-admin.ts'
import type { BrokerId } from '../base/ids.ts'
import { LeaderBalancer } from '../services/metadata/placement/leader-balancer.ts'
import type { Leaderships } from '../services/metadata/placement/leadership-reports.ts'
import type { MetadataGroup } from '../services/metadata/machine/metadata-group.ts'
import { OperationReconciler } from '../services/metadata/operations/operation-reconciler.ts'
import { leaderState, type Inspector } from '../replication/routing/inspect.ts'
import type { Engine } from '../replication/node.ts'

const REPORT_TIMEOUT_MS = 2_000
const COMMAND_TIMEOUT_MS = 5_000

/** The controller's background work. Every broker runs these loops, but they act only while it is the controller. */
export function controllerDuties(
  { self, config, metadata, heartbeats, router, clock, time, host, logger, newId }: Engine,
  group: MetadataGroup,
  { inspector, admin, leaderships }: { inspector: Inspector; admin: GroupAdmin; leaderships: Leaderships },
): readonly { start(): void; stop(): void }[] {
  // A fenced broker counts as dead. A broker on a new store counts as alive, because it is about to get its votes back.
  const isAlive = (id: BrokerId) => id === self.broker || heartbeats.isVoting(id, metadata.presentStore(id))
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
    isFull: (broker) => heartbeats.isFull(broker),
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
