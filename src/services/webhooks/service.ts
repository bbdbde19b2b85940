import type { OutgoingHttpHeaders } from 'node:http'
import { Ticker } from '../../base/time/ticker.ts'
import type { Node, RunningService } from '../../replication/node.ts'
import type { Coordinators } from '../../replication/shards/coordinators.ts'
import { UsageTable } from '../access/limits/usage.ts'
import type { Owners } from '../access/owner.ts'
import type { Coordinator } from '../groups/coordinator/coordinator.ts'
import type { StoredRecord } from '../log/port/record.ts'
import type { ControllerCalls } from '../metadata/controller-calls.ts'
import type { MetadataGroup } from '../metadata/machine/metadata-group.ts'
import type { Metadata } from '../metadata/machine/metadata.ts'
import { Destinations } from './destinations.ts'
import { WebhookDirectory } from './directory.ts'
import { requestHeadersOf, signedRequest } from './message.ts'
import { RequestQuota } from './quota.ts'
import { WebhookSender } from './sender.ts'
import type { WebhookHost } from './worker.ts'
import { WebhookWorkers } from './workers.ts'

interface Listening {
  readonly port?: number | undefined
}

interface Given {
  readonly config: Record<'public' | 'management' | 'kafka', Listening> & {
    readonly kafka: { readonly second: Listening }
    readonly webhooks: { readonly allow: readonly string[] }
    readonly memory: { readonly webhookBytesMax: number }
  }
  readonly requireWritable: () => void
  /** The response headers with which the HTTP API would return this record's raw value. */
  readonly valueHeaders: (partition: number, record: StoredRecord) => OutgoingHttpHeaders
}

interface Uses {
  readonly metadataGroup: MetadataGroup
  readonly controller: ControllerCalls
  readonly groups: WebhookHost['groups']
  readonly coordinators: Coordinators<Coordinator>
  readonly access: Owners
}

/** Serves the definitions of webhooks, and delivers those whose groups this broker coordinates. */
export function webhooksService(node: Node<Metadata>, { config, requireWritable, valueHeaders }: Given) {
  const { clock, logger, metadata, wallMs } = node
  return ({ metadataGroup, controller, groups, coordinators, access }: Uses) => {
    const destinations = new Destinations({
      clock,
      allow: config.webhooks.allow,
      ownPorts: [config.public.port, config.management.port, config.kafka.port, config.kafka.second.port],
      brokers: () => metadata.brokers(),
    })
    const sender = new WebhookSender(destinations, node)
    const host: WebhookHost = {
      clock,
      logger,
      tasks: node.tasks,
      groups,
      owners: access,
      quota: new RequestQuota(config.memory.webhookBytesMax),
      usage: new UsageTable(clock),
      workerName: `broker-${node.self.broker}`,
      eventOf: (topic, { partition, record, attempt, term }) => ({
        id: `${term ?? topic.id}-${partition}-${record.offset}`,
        type: 'synod.record',
        headers: { ...requestHeadersOf(valueHeaders(partition, record)), 'Record-Attempt': attempt },
        // Copy the value, because it is a view that would keep its whole batch in memory.
        body: Buffer.from(record.value),
      }),
      send: (to, event, ...limits) => sender.send(to, signedRequest(to, event, wallMs()), ...limits),
    }
    const workers = new WebhookWorkers(host, metadata, coordinators)
    // Update the workers in one deferred pass, because hundreds of metadata and coordinator events can arrive at once.
    const reconciling = new Ticker(clock, Infinity, () => workers.reconcile())
    const reconcileSoon = () => void (workers.isNeeded && reconciling.start(0))
    metadataGroup.events.on('change', ({ kind }) => {
      if (kind === 'webhooks-changed' || kind === 'topic-altered') reconcileSoon()
    })
    coordinators.events.on('change', reconcileSoon)
    reconcileSoon()
    return {
      ports: {
        webhooks: new WebhookDirectory({ ...node, ...host, controller, destinations, requireWritable }),
      },
      provides: {},
      stop() {
        reconciling.stop()
        workers.stop()
        sender.stop()
      },
      describeMetrics: (metrics) => workers.describeMetrics(metrics),
    } satisfies RunningService
  }
}
