import type { Node, RunningService } from '../../replication/node.ts'
import { GroupAdmin } from '../../replication/routing/group-admin.ts'
import { Inspector } from '../../replication/routing/inspect.ts'
import { ControllerCalls } from './controller-calls.ts'
import { Controller } from './controller.ts'
import type { MetadataGroup } from './machine/metadata-group.ts'
import type { Metadata } from './machine/metadata.ts'
import { OperationReconciler } from './operations/operation-reconciler.ts'
import { registeredHealth } from './operations/operation-obstacles.ts'
import { Operations } from './operations/operations.ts'
import type { ReconcilerHost } from './operations/reconciler-host.ts'
import { LeaderBalancer } from './placement/leader-balancer.ts'
import { LeadershipReports } from './placement/leadership-reports.ts'
import type { Topics } from './port/topics.ts'
import { TopicDirectory } from './topics.ts'

interface Given {
  readonly config: ReconcilerHost['config'] & {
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
  return ({ metadataGroup, trim }: Uses) => {
    const ownController = new Controller({ ...node, group: metadataGroup })
    const controller = new ControllerCalls(metadataGroup, ownController, node.router, node.newId)
    const directory = new TopicDirectory(metadataGroup, controller, requireWritable)
    const operations = new Operations(metadataGroup, controller, registeredHealth(node.peers))
    const [admin, inspector] = [new GroupAdmin(node), new Inspector(node)]
    // Every broker runs these two loops, but they act only while it is the controller.
    const parts = {
      ...node,
      config,
      metadataGroup,
      admin,
      inspector,
      leaderships: new LeadershipReports(node),
    }
    const [reconciler, balancer] = [new OperationReconciler(parts), new LeaderBalancer(parts)]
    reconciler.start()
    if (config.leaderBalance === 'on') balancer.start()
    return {
      ports: {
        topics: Object.assign(directory, { moveLeader: admin.moveLeader.bind(admin), trim }),
        operations,
      },
      provides: { controller, directory, operations, admin, inspector },
      stop() {
        reconciler.stop()
        balancer.stop()
      },
    } satisfies RunningService
  }
}
