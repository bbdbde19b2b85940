import type { BrokerId } from '../base/ids.ts'
import type { ReadRequest, ReadResult } from '../services/log/port/log.ts'
import type { Health } from '../base/status.ts'
import type { Topic } from '../base/topic.ts'
import type { Audit } from '../services/access/audit/events.ts'
import { rejectInternalTopic, SynodError } from '../base/errors.ts'
import type { PartitionState } from '../services/metadata/port/topics.ts'
import type { Ports } from '../api/service/ports.ts'
import type { Traffic } from '../base/observability/traffic.ts'
import type { GroupState } from '../replication/routing/inspect.ts'
import type { HealthReports } from './monitors/health-reports.ts'
import type { Services } from './services.ts'

/**
 * Connects the gateway to the services. The gateway listens before they exist, so that it can respond to probes. Until
 * then, each call reports that the broker is starting.
 */
export function gatewayPorts(options: {
  readonly self: BrokerId
  readonly audit: Audit
  readonly traffic: Traffic
  readonly reports: HealthReports
  readonly clusterId: () => string
  readonly services: () => Services | undefined
  readonly health: () => Health
  /** Why writes would go to another cluster than the configured one. Reads stay possible, for an export. */
  readonly conflict?: () => string | undefined
}): Ports {
  const services = () => {
    const found = options.services()
    if (found !== undefined) return found
    throw new SynodError('no-leader', `This broker is starting: it ${startupPhase(options.clusterId())}.`, {
      hint: 'Wait until /readyz answers 200; all founding brokers must be up when a cluster is made.',
      retryAfterMs: 1_000,
    })
  }
  const checkWritable = () => {
    const conflict = options.conflict?.()
    if (conflict === undefined) return
    throw new SynodError('no-quorum', conflict, {
      hint: 'An operator has to resolve this; reads still work.',
      retryAfterMs: 1_000,
    })
  }
  return {
    log: logPort(services, options.services, checkWritable, options.traffic),
    topics: topicsPort(services, options.services, checkWritable),
    get access() {
      return services().access
    },
    get statistics() {
      return services().statistics
    },
    audit: options.audit,
    operations: operationsPort(services),
    groups: groupsPort(() => {
      // Even a fetch writes to the log of its shard.
      checkWritable()
      return services().groups
    }, options.traffic),
    cluster: {
      broker: options.self,
      get clusterId() {
        return options.clusterId()
      },
      controller: () => options.services()?.status.controller(),
      name: () => options.services()?.status.name(),
      featureLevel: () => options.services()?.status.featureLevel(),
      brokers: () => options.services()?.status.members() ?? [],
      describe: async () => services().status.describe(),
      watch: (request) => services().events.watch(request),
      checkStop: async (broker) => services().stopChecks.check(broker),
      health: options.health,
      gatherHealth: async () => {
        // It throws while the broker is starting, and knows no members.
        services()
        return options.reports.gather()
      },
    },
  }
}

function logPort(
  services: () => Services,
  servicesIfAny: () => Services | undefined,
  checkWritable: () => void,
  traffic: Traffic,
): Ports['log'] {
  return {
    append: async (request) => {
      checkWritable()
      rejectInternalTopic(request.topic.name)
      return services().clientLog.append(request)
    },
    read: async (request) => counted(traffic, request, await services().clientLog.read(request)),
    resolve: async (...request) => services().clientLog.resolve(...request),
    leaderOf: (topic, partition) => servicesIfAny()?.log.leaderOf(topic, partition),
  }
}

/** A batch may begin before the wanted records, and end after them. */
function counted(traffic: Traffic, { topic, fromOffset, recordsMax }: ReadRequest, read: ReadResult) {
  let [records, bytes] = [0, 0]
  for (const { baseOffset, recordCount, byteLength } of read.batches) {
    const wanted = Math.min(recordsMax - records, recordCount - Math.max(0, fromOffset - baseOffset))
    records += wanted
    bytes += (byteLength * wanted) / recordCount
  }
  if (records > 0) traffic.read(topic.name, records, Math.round(bytes))
  return read
}

function topicsPort(
  services: () => Services,
  servicesIfAny: () => Services | undefined,
  checkWritable: () => void,
): Ports['topics'] {
  return {
    find: async (name, options) => services().directory.find(name, options),
    watch: (...call) => services().directory.watch(...call),
    list: (query) => services().directory.list(query),
    suggest: (...call) => servicesIfAny()?.directory.suggest(...call),
    create: async (...call) => {
      checkWritable()
      return services().directory.create(...call)
    },
    alter: async (...call) => services().directory.alter(...call),
    delete: async (...call) => services().directory.delete(...call),
    describe: async (topic) => describe(topic, await services().inspector.topic(topic)),
    moveLeader: async (topic, partition, to) => services().admin.moveLeader(topic, partition, to),
    trim: async (topic, ...request) => {
      rejectInternalTopic(topic.name)
      return services().clientLog.trim(topic, ...request)
    },
    paxos: async (topic, partition) => {
      const { inspector, traces } = services()
      const { group } = topic.partitions[partition]!
      const [state, past] = await Promise.all([inspector.partition(topic, partition), traces.past(group)])
      return { ...state, ...past }
    },
    trace: (topic, partition, slot) => services().traces.watch(topic.partitions[partition]!.group, slot),
  }
}

function groupsPort(groups: () => Ports['groups'], traffic: Traffic): Ports['groups'] {
  return {
    create: async (...call) => groups().create(...call),
    find: async (...call) => groups().find(...call),
    describe: async (...call) => groups().describe(...call),
    list: async (...call) => groups().list(...call),
    lagSamples: async (...call) => groups().lagSamples(...call),
    alter: async (...call) => groups().alter(...call),
    delete: async (...call) => groups().delete(...call),
    records: async (...call) => groups().records(...call),
    errors: async (...call) => groups().errors(...call),
    act: async (...call) => groups().act(...call),
    removeMember: async (...call) => groups().removeMember(...call),
    fetch: async (group, request) => {
      const fetched = await groups().fetch(group, request)
      const bytes = fetched.records.reduce((sum, { batch }) => sum + batch.byteLength / batch.recordCount, 0)
      if (bytes > 0) traffic.read(group.topic.name, fetched.records.length, Math.round(bytes))
      return fetched
    },
    settle: async (...call) => groups().settle(...call),
    join: async (...call) => groups().join(...call),
  }
}

function operationsPort(services: () => Services): Ports['operations'] {
  return {
    list: (limit) => services().operations.list(limit),
    find: async (id) => services().operations.find(id),
    moveReplicas: async (...call) => services().operations.moveReplicas(...call),
    drain: async (...call) => services().operations.drain(...call),
    remove: async (...call) => services().operations.remove(...call),
    recover: async (...call) => services().recovery.run(...call),
    planRebalance: async () => services().operations.planRebalance(),
    rebalance: async (by) => services().operations.rebalance(by),
    activate: async (...call) => services().operations.activate(...call),
    finishUpgrade: async (...call) => services().operations.finishUpgrade(...call),
    renameCluster: async (...call) => services().operations.renameCluster(...call),
    cancel: async (...call) => services().operations.cancel(...call),
  }
}

function describe(topic: Topic, states: readonly (GroupState | undefined)[]): readonly PartitionState[] {
  return topic.partitions.map(({ partition, replicas }) => {
    const state = states[partition]
    const isLeaders = state?.role === 'leader'
    const whole = state?.isPartial === true ? undefined : state
    return {
      partition,
      leader: state?.leader,
      replicas,
      inSync: isLeaders
        ? state.replicas.filter((voter) => voter.inSync).map((voter) => voter.broker)
        : undefined,
      logStart: whole?.logStart,
      highWatermark: whole?.highWatermark,
      sizeBytes: whole?.sizeBytes,
    }
  })
}

/** Completes the sentence 'The broker …' during startup. `clusterId` is empty until the broker has joined a cluster. */
export function startupPhase(clusterId: string): string {
  return clusterId === '' ? 'is not part of a cluster yet' : 'still reads its data folder'
}
