import type { Socket } from 'node:net'
import { Listener } from '../../base/listener/listener.ts'
import type { Pool } from '../../base/pools/pool.ts'
import type { ApiService } from '../service/service.ts'
import { KAFKA_APIS } from './apis.ts'
import { KafkaConnection, type ConnectionParts } from './connection/connection.ts'
import { ReportQueues } from './connection/reports.ts'
import { DEFAULT_KAFKA_OPTIONS, type KafkaOptions } from './options.ts'
import { LAYOUTS } from './wire/generated/layouts.ts'

export type KafkaSettings = Partial<KafkaOptions> & Pick<KafkaOptions, 'address' | 'log'>

/** The minimum time between warnings in the log, because any caller can trigger them. */
const WARNING_PAUSE_MS = 10_000
const BROKER_CHECK_MS = 1_000
const NEEDS_TLS = 'This port requires TLS. Set the client’s security.protocol to SASL_SSL or SSL.'

/** One listener for Kafka clients. It shares its pools, and its limit on connections, with the HTTP gateway. */
export class KafkaGateway {
  readonly #parts: ConnectionParts
  readonly #listener: Listener
  readonly #connections = new Set<KafkaConnection>()
  readonly #aliveAtMs = new Map<number, number>()
  #watchingBrokers: NodeJS.Timeout | undefined
  #warnedAtMs = -Infinity

  /** A second listener is given the `first`, so that a caller's limit on reports covers both. */
  constructor(service: ApiService, connections: Pool, settings: KafkaSettings, first?: KafkaGateway) {
    const options = { ...DEFAULT_KAFKA_OPTIONS, ...settings, aliveAtMs: this.#aliveAtMs }
    this.#parts = {
      service,
      options,
      apis: new Map(KAFKA_APIS.map((api) => [LAYOUTS[api.name].key, api])),
      reports: first === undefined ? new ReportQueues() : first.#parts.reports,
      onViolation: (address, reason) => this.#warn({ address }, `A Kafka client was disconnected. ${reason}`),
    }
    this.#listener = new Listener({
      serve: (socket) => this.#accept(socket),
      connections,
      // Send no HTTP error to a plaintext client on a TLS port: a Kafka client would read the letters "HTTP" as a length of 1.2 GB.
      front: options.tls && {
        tls: options.tls,
        onPlaintext: (address) => this.#parts.onViolation(address, NEEDS_TLS),
      },
      onError: (error) => options.log.error({ error }, 'The Kafka listener failed'),
    })
  }

  /** Starts listening, and returns the port. Port 0 picks a free one. Rejects with socket errors such as EADDRINUSE. */
  async listen(address: { readonly host: string; readonly port: number }): Promise<number> {
    await this.#listener.listen(address)
    this.#watchingBrokers = setInterval(() => {
      this.#noteLiveBrokers()
      this.#claimLeaders()
    }, BROKER_CHECK_MS).unref()
    return this.#listener.port
  }

  /** Waits up to `drainMs` for running requests, then closes all connections. */
  async close(drainMs: number): Promise<void> {
    clearInterval(this.#watchingBrokers)
    const closed = this.#listener.close()
    for (const connection of this.#connections) connection.drain()
    const cutOff = setTimeout(() => this.#connections.forEach((connection) => connection.close()), drainMs)
    await closed
    clearTimeout(cutOff)
  }

  /** Serves a new connection. A starting broker drops it, so that the client tries another: the protocol cannot say "not ready". */
  #accept(socket: Socket): void {
    const isStarting = this.#parts.service.ports.cluster.featureLevel() === undefined
    if (isStarting) return void socket.destroy()
    const connection = new KafkaConnection(socket, this.#listener.claimOf(socket), this.#parts)
    this.#connections.add(connection)
    socket.once('close', () => this.#connections.delete(connection))
  }

  #noteLiveBrokers(): void {
    for (const { id, state } of this.#parts.service.ports.cluster.brokers())
      if (state === 'alive') this.#aliveAtMs.set(id, performance.now())
  }

  #claimLeaders(): void {
    const { service, options } = this.#parts
    if (service.ports.cluster.featureLevel() === undefined) return
    service.ports.namedLeaders
      .claim()
      .catch((error: unknown) => options.log.error({ error }, 'Naming the leaders for Kafka clients failed'))
  }

  #warn(facts: Record<string, unknown>, sentence: string): void {
    if (performance.now() - this.#warnedAtMs < WARNING_PAUSE_MS) return
    this.#warnedAtMs = performance.now()
    this.#parts.options.log.warn(facts, sentence)
  }
}
