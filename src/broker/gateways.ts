import { Gateway, type GatewaySettings } from '../api/http/gateway.ts'
import { DEFAULT_GATEWAY_OPTIONS } from '../api/http/options.ts'
import type { KafkaGateway } from '../api/kafka/gateway.ts'
import type { Ports } from '../api/service/ports.ts'
import type { Traffic } from '../base/observability/traffic.ts'
import { hostAndPort, type KafkaAddress } from '../base/topic.ts'
import { VERSION } from '../base/version.ts'
import type { BrokerConfig } from './config/config.ts'
import { connectionsInMemory, connectionsWithin, openFilesMax } from './config/open-files.ts'
import { parseAddress } from './config/values.ts'

type Parts = Pick<GatewaySettings, 'dev' | 'machine' | 'metrics' | 'stages' | 'log'> & {
  readonly traffic: Traffic
  readonly tls: GatewaySettings['tls']
}

const DRAIN_MS = 1_000
const WRITES_MS = 3_000

/** The servers for clients: HTTP, and Kafka's protocol if `kafka.port` is set. */
export class Gateways {
  readonly http: Gateway
  /** The bound HTTP port. It is 0 until the gateway is listening. */
  publicPort = 0
  kafkaPort: number | undefined
  readonly #config: BrokerConfig
  readonly #parts: Parts
  #kafka: KafkaGateway | undefined

  constructor(config: BrokerConfig, ports: Ports, parts: Parts) {
    this.#config = config
    this.#parts = parts
    const { autoCreateTopics, autoCreateGroups, allowedOrigins, anyOriginTopics, produceTimeoutMs, memory } =
      config
    this.http = new Gateway(ports, {
      ...parts,
      autoCreateTopics,
      autoCreateGroups,
      fastPath: config.fastPath,
      console: config.console,
      allowedOrigins,
      anyOriginTopics,
      trustedProxies: config.trustedProxies,
      produceTimeoutMs,
      inFlightBytesMax: memory.bodyBytesMax,
      storingBytesMax: memory.storingBytesMax,
      ingestBytesMax: memory.ingestBytesMax,
      responseBytesMax: memory.responseBytesMax,
      sessionUnfinishedBytesMax: memory.sessionBytesMax,
      backlogBytesMax: memory.backlogBytesMax,
      waitingRequestBytesMax: memory.waitingRequestBytesMax,
      followedPartitionsMax: memory.followedPartitionsMax,
      connectionsMax: Math.min(
        DEFAULT_GATEWAY_OPTIONS.connectionsMax,
        connectionsWithin(openFilesMax()),
        connectionsInMemory(memory.connectionBytesMax, parts.tls !== undefined),
      ),
      version: VERSION,
    })
  }

  get publicUrl(): string {
    const address = hostAndPort({ host: this.#config.public.host, port: this.publicPort })
    return this.#config.publicUrl ?? `${this.#parts.tls === undefined ? 'http' : 'https'}://${address}`
  }

  get kafkaAddress(): KafkaAddress | undefined {
    if (this.kafkaPort === undefined) return undefined
    const host = new URL(this.publicUrl).hostname.replaceAll(/[[\]]/g, '')
    return parseAddress(this.#config.kafka.advertised ?? '') ?? { host, port: this.kafkaPort }
  }

  async listen(): Promise<void> {
    const { public: address, kafka } = this.#config
    this.publicPort = (await this.http.listen(address)).port
    if (kafka.port === undefined) return
    // Imported late, so that a broker without this port does not pay for the code.
    const { KafkaGateway } = await import('../api/kafka/gateway.ts')
    let advertised: KafkaAddress | undefined
    this.#kafka = new KafkaGateway(this.http.service, this.http.connections, {
      address: () => (advertised ??= this.kafkaAddress!),
      isOnlyAddress: kafka.onlyAddress,
      partitions: kafka.partitions,
      replicationFactor: kafka.replicationFactor,
      topicDefaults: kafka.topicDefaults,
      transactionTimeoutMsMax: kafka.transactionTimeoutMsMax,
      transactionalIdExpiryMs: kafka.transactionalIdExpiryMs,
      producerIdExpiryMs: kafka.producerIdExpiryMs,
      offsetsExpiryMs: kafka.offsetsExpiryMs,
      tls: this.#parts.tls,
      traffic: this.#parts.traffic,
      log: this.#parts.log,
    })
    this.kafkaPort = await this.#kafka.listen({ host: address.host, port: kafka.port })
  }

  async close(): Promise<void> {
    await Promise.all([
      this.#kafka?.close(WRITES_MS),
      this.http.close({ drainMs: DRAIN_MS, writesMs: WRITES_MS }),
    ])
  }
}
