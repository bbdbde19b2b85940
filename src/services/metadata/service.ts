import type { GroupId } from '../../base/ids.ts'
import { standbyAgeMs } from '../../base/standby.ts'
import type { Node, RunningService } from '../../replication/node.ts'
import { GroupAdmin } from '../../replication/routing/group-admin.ts'
import { Inspector } from '../../replication/routing/inspect.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import type { ArchiveTarget } from '../log/archive/target.ts'
import type { ArchiveFiles } from '../log/port/archive.ts'
import { ArchiveChecks } from './archive/archive-checks.ts'
import { DeletedArchives } from './archive/deleted-archives.ts'
import { ArchiveClaims } from './archive/archive-claims.ts'
import { ControllerCalls } from './controller-calls.ts'
import { Controller } from './controller.ts'
import { DiskChecks } from './erasure/disk-checks.ts'
import { Eraser } from './erasure/eraser.ts'
import { requestErasure } from './erasure/request.ts'
import type { MetadataGroup } from './machine/metadata-group.ts'
import type { Metadata } from './machine/metadata.ts'
import { namedLeaders } from './named-leaders.ts'
import { OperationReconciler } from './operations/operation-reconciler.ts'
import { registeredHealth } from './operations/operation-blockers.ts'
import { Operations } from './operations/operations.ts'
import type { ReconcilerHost } from './operations/reconciler-host.ts'
import { Gathering } from './placement/gathering.ts'
import { BALANCE_TUNING, type BalanceTuning } from './placement/topic-loads.ts'
import { LeaderBalancer } from './placement/leader-balancer.ts'
import { LeadershipReports } from './placement/leadership-reports.ts'
import type { ArchiveAdmin } from './port/archive.ts'
import type { OperationsPort } from './port/operation.ts'
import type { Topics } from './port/topics.ts'
import type { Inventories } from './port/inventory.ts'
import { partitionReset } from './partition-reset.ts'
import { TopicDirectory } from './topics.ts'
import type { Metrics } from '../../base/observability/metrics.ts'

interface Given {
  readonly config: ReconcilerHost['config'] & {
    readonly leaderBalance: 'on' | 'off'
    readonly overrides?: { readonly balance?: BalanceTuning | undefined }
  }
  readonly requireWritable: () => void
}

interface Uses {
  readonly metadataGroup: MetadataGroup
  readonly log: PartitionLog
  readonly archive: { readonly target: ArchiveTarget; readonly files: ArchiveFiles }
  readonly trim: Topics['trim']
  readonly forgetOffsets: (group: GroupId) => void
}

/** Changes topics, brokers and placements through the controller, and does its work while this broker is the controller. */
export function metadataService(node: Node<Metadata>, { config, requireWritable }: Given) {
  return ({ metadataGroup, log, archive, trim, forgetOffsets }: Uses) => {
    metadataGroup.events.on('change', (event) => {
      if (event.kind === 'term-opened') for (const group of event.groups) forgetOffsets(group)
    })
    const ownController = new Controller({ ...node, group: metadataGroup })
    const controller = new ControllerCalls(metadataGroup, ownController, node.router, node.newId)
    const claims = new ArchiveClaims(node, metadataGroup, archive.target)
    const checks = new ArchiveChecks(node, archive, claims, controller)
    const directory = new TopicDirectory(
      metadataGroup,
      controller,
      requireWritable,
      checks.checkChange.bind(checks),
    )
    const [admin, inspector] = [new GroupAdmin(node), new Inspector(node)]
    const space = { inspector, reservations: node.reservations }
    const operations = new Operations(metadataGroup, controller, registeredHealth(node.peers), space)
    const tuning = config.overrides?.balance ?? BALANCE_TUNING
    const gathering = new Gathering(node, tuning, config.leaderBalance === 'on')
    const leaderships = new LeadershipReports(node, gathering)
    // Every broker runs these loops, but they act only while it is the controller.
    const parts = { ...node, config, metadataGroup, admin, inspector }
    const disks = new DiskChecks(node)
    const eraser = new Eraser({ ...parts, log, disks })
    const archives = [claims, new DeletedArchives(node, metadataGroup, archive.target)]
    const [reconciler, balancer] = [
      new OperationReconciler({ ...parts, eraser, archives }),
      new LeaderBalancer({ ...parts, leaderships, gathering, periodMs: tuning.periodMs }),
    ]
    const erase: OperationsPort['erase'] = (...asked) =>
      requestErasure({ metadata: node.metadata, controller, operations, log }, ...asked)
    reconciler.start()
    if (config.leaderBalance === 'on') balancer.start()
    return {
      ports: {
        topics: Object.assign(directory, {
          moveLeader(...move: Parameters<Topics['moveLeader']>) {
            gathering.noteChoice(...move)
            return admin.moveLeader(...move)
          },
          trim,
          resetPartition: partitionReset(node, controller),
        }),
        namedLeaders: namedLeaders(node, controller, gathering),
        archive: {
          describe: () => checks.describe(),
          markAgain: (by) => checks.markAgain(by),
          setDeletionsPaused: checks.setDeletionsPaused.bind(checks),
        } satisfies ArchiveAdmin,
        inventories: inventoriesOf(node.metadata, controller),
        operations: Object.assign(operations, { erase }),
      },
      provides: { controller, directory, operations, admin, inspector },
      describeMetrics: (metrics) => describeStandbyAge(metrics, node),
      ready() {
        disks.isReady = true
      },
      stop() {
        for (const each of [eraser, ...archives, reconciler, balancer]) each.stop()
      },
    } satisfies RunningService
  }
}

function inventoriesOf(metadata: Metadata, controller: ControllerCalls): Inventories {
  return {
    list: () => [...metadata.inventories.values()],
    async put(topic, inventory, by) {
      await controller.change(
        topic === undefined
          ? { kind: 'putAccessInventory', inventory, by }
          : { kind: 'putTopicInventory', name: topic.name, topicId: topic.id, inventory, by },
      )
    },
  }
}

function describeStandbyAge({ labelled }: Metrics, { metadata, wallMs }: Node<Metadata>): void {
  const help =
    'Only at a standby: time since the newest backup that it has copied was taken, or since 1970 during its first copy.'
  labelled('standby_age_seconds', help, [], async () => {
    const state = metadata.role.standby
    return state === undefined ? [] : [[[], standbyAgeMs(state, wallMs()) / 1_000]]
  })
}
