import type { ListenerTls } from '../../base/listener/tls-front.ts'
import type { Logger } from '../../base/observability/logger.ts'
import { Traffic } from '../../base/observability/traffic.ts'
import type { KafkaAddress, KafkaAddresses } from '../../base/topic.ts'
import { TRANSACTION_LIMITS } from '../../services/transactions/port/transactions.ts'

const DAY_MS = 86_400_000

export const DEFAULT_KAFKA_OPTIONS = {
  /** Which of the other brokers' addresses this listener's clients get. */
  listener: 'kafka' as keyof KafkaAddresses,
  /** If true, this broker advertises only itself to Kafka clients, and forwards their requests to the other brokers. */
  isOnlyAddress: false,
  /** The default partition count of a topic that a Kafka client creates. */
  partitions: 1,
  replicationFactor: undefined as number | undefined,
  /** Kafka's topic settings for such a topic, as `name=value` with spaces in between. */
  topicDefaults: '',
  maxTransactionTimeoutMs: TRANSACTION_LIMITS.timeoutMs as number,
  transactionalIdExpiryMs: 7 * DAY_MS,
  /** The services apply these two. The gateway only reports them. */
  producerIdExpiryMs: DAY_MS,
  offsetsExpiryMs: 7 * DAY_MS,
  traffic: new Traffic() as Pick<Traffic, 'kafkaRequested' | 'failed'>,
  tls: undefined as ListenerTls | undefined,
  /** A connection that moves no bytes and waits for no response is closed after this time, as in Kafka. */
  idleMs: 600_000,
  /** The idle timeout of a connection whose caller has no rights yet, such as before its SASL login. */
  unauthenticatedIdleMs: 30_000,
}

export interface KafkaOptions extends Readonly<typeof DEFAULT_KAFKA_OPTIONS> {
  /** Where clients reach this broker. It is known only once the gateway listens. */
  readonly address: () => KafkaAddress
  /** When each broker was last seen alive, by `performance.now()`. */
  readonly aliveAtMs: ReadonlyMap<number, number>
  readonly log: Pick<Logger, 'info' | 'warn' | 'error'>
}
