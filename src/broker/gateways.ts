import { Gateway, type GatewaySettings } from '../api/http/gateway.ts'
import { DEFAULT_GATEWAY_OPTIONS } from '../api/http/options.ts'
import type { KafkaGateway } from '../api/kafka/gateway.ts'
import type { Ports } from '../api/service/ports.ts'
import type { Traffic } from '../base/observability/traffic.ts'
import { hostAndPort, type KafkaAddress, type KafkaAddresses } from '../base/topic.ts'
import { VERSION } from '../base/version.ts'
import type { BrokerConfig } from './config/config.ts'
import { connectionsInMemory, connectionsWithin, openFilesMax } from './config/open-files.ts'
import { parseAddress } from './config/values.ts'

type Parts = Pick<GatewaySettings, 'dev' | 'machine' | 'metrics' | 'stages' | 'log'> & {
  readonly traffic: Traffic
  readonly tls: GatewaySettings['tls']
  /** Set if the second Kafka listener has certificates of its own. */
  readonly secondKafkaTls: GatewaySettings['tls']
}

type KafkaListenerConfig = Pick<
  BrokerConfig['kafka']['second'],
  'host' | 'port' | 'advertised' | 'onlyAddress'
>

const DRAIN_MS = 1_000
const WRITES_MS = 3_000

/** The servers for clients: HTTP, and Kafka's protocol if `kafka.port` is set. */
export class Gateways {
  readonly http: Gateway
  /** The bound HTTP port. It is 0 until the gateway is listening. */
  publicPort = 0
  kafkaPort: number | undefined
  /** The advertised addresses of the Kafka listeners that are open. */
  readonly kafkaAddresses: Partial<Record<keyof KafkaAddresses, KafkaAddress>> = {}
  readonly #config: BrokerConfig
  readonly #parts: Parts
  readonly #kafka: KafkaGateway[] = []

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

  async listen(): Promise<void> {
    const { public: address, kafka } = this.#config
    const { tls, secondKafkaTls = tls } = this.#parts
    this.publicPort = (await this.http.listen(address)).port
    this.kafkaPort = await this.#listenForKafka('kafka', kafka, tls)
    await this.#listenForKafka(
      'kafkaSecond',
      kafka.second,
      kafka.second.plaintext ? undefined : secondKafkaTls,
    )
  }

  /** Opens a Kafka listener if it has a port, and returns the bound port. */
  async #listenForKafka(
    listener: keyof KafkaAddresses,
    { host = this.#config.public.host, port, advertised = '', onlyAddress }: KafkaListenerConfig,
    tls: Parts['tls'],
  ): Promise<number | undefined> {
    if (port === undefined) return undefined
    const { kafka } = this.#config
    // Imported late, so that a broker without this port does not pay for the code.
    const { KafkaGateway } = await import('../api/kafka/gateway.ts')
    const settings = {
      listener,
      address: () => this.kafkaAddresses[listener]!,
      isOnlyAddress: onlyAddress,
      partitions: kafka.partitions,
      replicationFactor: kafka.replicationFactor,
      topicDefaults: kafka.topicDefaults,
      maxTransactionTimeoutMs: kafka.maxTransactionTimeoutMs,
      transactionalIdExpiryMs: kafka.transactionalIdExpiryMs,
      producerIdExpiryMs: kafka.producerIdExpiryMs,
      offsetsExpiryMs: kafka.offsetsExpiryMs,
      tls,
      traffic: this.#parts.traffic,
      log: this.#parts.log,
    }
    const gateway = new KafkaGateway(this.http.service, this.http.connections, settings, this.#kafka[0])
    this.#kafka.push(gateway)
    const bound = await gateway.listen({ host, port })
    const publicHost = new URL(this.publicUrl).hostname.replaceAll(/[[\]]/g, '')
    this.kafkaAddresses[listener] = parseAddress(advertised) ?? { host: publicHost, port: bound }
    return bound
  }

  async close(): Promise<void> {
    await Promise.all([
      ...this.#kafka.map((gateway) => gateway.close(WRITES_MS)),
      this.http.close({ drainMs: DRAIN_MS, writesMs: WRITES_MS }),
    ])
  }
}
