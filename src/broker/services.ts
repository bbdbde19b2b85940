import { auditTopic } from './audit-topic.ts'
import { ClusterEvents } from '../services/insight/events/cluster-events.ts'
import { groupService } from '../services/groups/service.ts'
import { AccessService } from '../services/metadata/access/access-service.ts'
import { ClusterStatus } from '../services/insight/cluster-status.ts'
import { ControllerCalls } from '../services/metadata/controller-calls.ts'
import { Controller } from '../services/metadata/controller.ts'
import { Leaderships } from '../services/metadata/placement/leadership-reports.ts'
import type { MetadataGroup } from '../services/metadata/machine/metadata-group.ts'
import { Operations } from '../services/metadata/operations/operations.ts'
import { StopChecks } from '../services/insight/stop-checks.ts'
import { TopicDirectory } from '../services/metadata/topics.ts'
import type { Hosting } from '../replication/hosting/hosting.ts'
import { OwnWritesLog } from '../services/log/own-writes.ts'
import { PartitionLog } from '../services/log/partition-log.ts'
import { GroupAdmin } from '../replication/routing/group-admin.ts'
import { Inspector } from '../replication/routing/inspect.ts'
import { Traces } from '../services/insight/traces.ts'
import { statisticsService } from '../services/insight/statistics/service.ts'
import { storeId, type BrokerId } from '../base/ids.ts'
import { isLoopback, isLoopbackUrl } from '../base/loopback.ts'
import { isInternalTopic } from '../base/topic.ts'
import type { Engine } from '../replication/node.ts'
import type { Monitors } from './monitors/monitors.ts'
import type { AskHello } from './recovery/roll-call.ts'
import { UnsafeRecovery } from './recovery/unsafe-recovery.ts'

interface OtherParts {
  readonly monitors: Monitors
  readonly hosting: Hosting
  readonly askHello: AskHello
}

export type Services = Readonly<ReturnType<typeof buildServices>>

/** The services of a broker that belongs to a cluster. Each one adds its own calls to `router.calls`. */
export function buildServices(
  engine: Engine,
  group: MetadataGroup,
  { monitors, hosting, askHello }: OtherParts,
) {
  const { disk, fullDisk } = monitors
  const { self, config, metadata, store, router } = engine
  const wallMs = () => engine.time.nowMs()
  const idleMs = config.overrides?.groupIdleMs
  const health = brokerHealth(engine)
  const controller = new Controller({
    ...health,
    group,
    clusterId: () => store.identity.clusterId,
    wallMs,
    random: () => engine.clock.random(),
  })
  const calls = new ControllerCalls(group, controller, router, engine.newId)
  const log = new PartitionLog(engine, fullDisk, config.produceTimeoutMs)
  const directory = new TopicDirectory(group, calls)
  const leaderships = new Leaderships(engine)
  const status = new ClusterStatus({
    ...engine,
    self: self.broker,
    group,
    leaderships,
    fencedReason: () => engine.voteEligibility.reason,
  })
  const groups = groupService({ ...engine, wallMs, log, directory, controller: calls, idleMs })
  return {
    log,
    clientLog: new OwnWritesLog(log),
    calls,
    directory,
    auditTopic: auditTopic(metadata, directory, log),
    access: new AccessService({
      group,
      controller: calls,
      calls: router.calls,
      clock: engine.clock,
      log: engine.logger,
      wallMs,
      clusterSecrets: () => engine.secrets.all(),
      isAlive: (broker) => router.calls.routes.reaches(broker),
      isLocal:
        isLoopback(config.public.host) && (config.publicUrl === undefined || isLoopbackUrl(config.publicUrl)),
      hasLostWrites: () => engine.voteEligibility.hasLostWrites,
      isInsecure: config.insecure,
    }),
    groups,
    recovery: new UnsafeRecovery({ engine, hosting, askHello, controller: calls, groups }),
    operations: new Operations(group, calls, health),
    admin: new GroupAdmin(engine),
    inspector: new Inspector(engine),
    traces: new Traces(engine),
    statistics: statisticsService({
      ...engine,
      disk,
      wallMs,
      liveBrokers: () =>
        metadata.brokers().flatMap(({ id }) => (router.calls.routes.reaches(id) ? [id] : [])),
      isInternal: (partition) => isInternalTopic(metadata.partition(partition)?.topic.name ?? ''),
    }),
    leaderships,
    status,
    events: new ClusterEvents({ ...engine, self: self.broker, group, status, wallMs }),
    stopChecks: new StopChecks({ ...engine, brokers: () => status.members() }),
  }
}

function brokerHealth({ self, metadata, heartbeats }: Engine) {
  return {
    /** A broker counts only if it runs on its registered store. */
    isAlive(broker: BrokerId) {
      const member = metadata.broker(broker)
      return broker === self.broker || heartbeats.isVoting(broker, member && storeId(member.store))
    },
    isFull: (broker: BrokerId) => heartbeats.isFull(broker),
    isStoreLost(broker: BrokerId) {
      const { store, pendingStore } = metadata.broker(broker)!
      return pendingStore !== undefined || heartbeats.givenUp.has(storeId(store))
    },
  }
}
