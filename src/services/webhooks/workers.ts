import type { Metrics } from '../../base/observability/metrics.ts'
import type { Coordinators } from '../../replication/shards/coordinators.ts'
import type { Coordinator } from '../groups/coordinator/coordinator.ts'
import { SHARD_TOPIC_NAME } from '../groups/coordinator/shard.ts'
import { shardIndex } from '../groups/shard-router.ts'
import { webhookGroup } from '../groups/port/name.ts'
import type { Metadata } from '../metadata/machine/metadata.ts'
import { webhookKey, type Webhook } from '../metadata/port/webhook.ts'
import { WebhookWorker, type WebhookHost } from './worker.ts'

/** Runs a worker for each webhook whose group this broker coordinates. */
export class WebhookWorkers {
  readonly #host: WebhookHost
  readonly #metadata: Metadata
  readonly #coordinators: Coordinators<Coordinator>
  /** The workers that still fetch records, by `webhookKey`. */
  readonly #fetching = new Map<string, WebhookWorker>()
  /** All workers, including stopped ones that are finishing their requests. */
  readonly #all = new Set<WebhookWorker>()

  constructor(host: WebhookHost, metadata: Metadata, coordinators: Coordinators<Coordinator>) {
    this.#host = host
    this.#metadata = metadata
    this.#coordinators = coordinators
  }

  get isNeeded(): boolean {
    return this.#metadata.webhooks.size + this.#all.size > 0
  }

  /** Call it after a change of the webhooks or of the coordinators, and when the restore of a topic ends. */
  reconcile(): void {
    const metadata = this.#metadata
    const shards = metadata.topic(SHARD_TOPIC_NAME)?.partitions ?? []
    const led = new Set(this.#coordinators.all().map(({ leadership }) => leadership.shardId))
    const isHere = ({ name }: Webhook) =>
      led.size > 0 && led.has(shards[shardIndex(webhookGroup(name), shards.length)]!.group)
    for (const worker of this.#all) {
      const key = webhookKey(worker.webhook)
      const current =
        metadata.topic(worker.topic.name)?.id === worker.topic.id ? metadata.webhooks.get(key) : undefined
      if (current === undefined) worker.cancel()
      else if (isHere((worker.webhook = current))) continue
      worker.stop()
      if (this.#fetching.get(key) === worker) this.#fetching.delete(key)
    }
    for (const webhook of metadata.webhooks.values()) {
      if (!isHere(webhook) || this.#fetching.has(webhookKey(webhook))) continue
      const topic = metadata.topic(webhook.topic)!
      if (topic.config.origin !== null) continue
      const worker: WebhookWorker = new WebhookWorker(this.#host, topic, webhook, () =>
        this.#all.delete(worker),
      )
      this.#fetching.set(webhookKey(webhook), worker)
      this.#all.add(worker)
      worker.start()
    }
  }

  stop(): void {
    for (const worker of this.#all) worker.cancel()
  }

  /** Registers the workers' metrics. Each webhook's lag and attempts are already in the metrics of its consumer group. */
  describeMetrics(metrics: Metrics): void {
    const { quota } = this.#host
    const failing = () => [...this.#fetching.values()].filter(({ isProbing }) => isProbing).length
    metrics.gauge('webhook_workers', 'Webhooks that this broker delivers.', () => this.#fetching.size)
    metrics.gauge('webhook_failing_workers', 'Those whose last 10 requests have all failed.', failing)
    metrics.gauge(
      'webhook_waiting_workers',
      'Those that wait for room for a request.',
      () => quota.waitingCount,
    )
    metrics.gauge(
      'webhook_request_bytes',
      'The room that running requests of webhooks hold.',
      () => quota.used,
    )
  }
}
