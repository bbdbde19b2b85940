import { connect } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { KAFKA_ERROR } from '../../../../src/api/kafka/wire/errors.ts'
import type { ApiName, Decoded, Request, Sparse } from '../../../../src/api/kafka/wire/messages.ts'
import { ConnectionClosed, WireClient } from './wire-client.ts'

const TRY_MS = 3_000
const PAUSE_MS = 50
/** An operation ends even if the cluster never recovers. */
const REPEAT_MS_MAX = 90_000

/** The errors that faults explain, and after which Kafka's clients repeat a request. */
export const RETRIED: readonly number[] = [
  KAFKA_ERROR.LEADER_NOT_AVAILABLE,
  KAFKA_ERROR.NOT_LEADER_OR_FOLLOWER,
  KAFKA_ERROR.REQUEST_TIMED_OUT,
  KAFKA_ERROR.COORDINATOR_LOAD_IN_PROGRESS,
  KAFKA_ERROR.COORDINATOR_NOT_AVAILABLE,
  KAFKA_ERROR.NOT_ENOUGH_REPLICAS,
  KAFKA_ERROR.CONCURRENT_TRANSACTIONS,
  KAFKA_ERROR.KAFKA_STORAGE_ERROR,
]

export interface KafkaLogin {
  readonly key: string | undefined
  readonly isTls: boolean
}

const pause = () => new Promise((resolve) => setTimeout(resolve, PAUSE_MS))

/** A connection to one broker after the other. It is no client library, so that none can hide a fault. */
export class KafkaLink {
  /** The requests that got no response. A paused broker may still run them, much later. */
  lostCount = 0
  readonly #addresses: readonly string[]
  readonly #login: KafkaLogin
  #turn: number
  #client: WireClient | undefined

  constructor(addresses: readonly string[], first: number, login: KafkaLogin) {
    this.#login = login
    this.#addresses = addresses
    this.#turn = first
  }

  /** Undefined if no response arrived. */
  async call<Name extends ApiName>(name: Name, request: Sparse<Request<Name>>, version?: number) {
    const timeout = setTimeout(() => this.close(), TRY_MS)
    try {
      return await (this.#client ?? (await this.#connect())).call(name, request, version)
    } catch (error) {
      if (!(error instanceof ConnectionClosed)) throw error
      this.lostCount++
      this.close()
      await pause()
      return undefined
    } finally {
      clearTimeout(timeout)
    }
  }

  /** Repeats a request until the part of its response has a final error code, or none. Undefined if the time is up. */
  async repeat<Name extends ApiName, Part extends { readonly errorCode: number }>(
    [name, version]: readonly [Name, number],
    request: Sparse<Request<Name>>,
    partOf: (response: Decoded<Name, 'response'>) => Part,
  ): Promise<Part | undefined> {
    for (const endMs = performance.now() + REPEAT_MS_MAX; performance.now() < endMs;) {
      const response = await this.call(name, request, version)
      if (response === undefined) continue
      const part = partOf(response)
      if (!RETRIED.includes(part.errorCode)) return part
      if (part.errorCode !== KAFKA_ERROR.CONCURRENT_TRANSACTIONS) this.close()
      await pause()
    }
    return undefined
  }

  /** Leaves the present connection, if there is one. The request arrives on it later, and its response is discarded. */
  abandon<Name extends ApiName>(
    name: Name,
    request: Sparse<Request<Name>>,
    version: number,
    delayMs: number,
  ): void {
    const client = this.#client
    const close = () => client?.close()
    this.#client = undefined
    setTimeout(() => void client?.call(name, request, version).then(close, close), delayMs)
  }

  /** The next request goes to the next broker. */
  close(): void {
    this.#client?.close()
    this.#client = undefined
  }

  async #connect(): Promise<WireClient> {
    const [host, port] = this.#addresses[this.#turn++ % this.#addresses.length]!.split(':')
    const { key, isTls } = this.#login
    const address = { host: host!, port: Number(port), noDelay: true }
    const client = (this.#client = new WireClient(isTls ? connectTls(address) : connect(address)))
    if (key === undefined) return client
    await client.call('SaslHandshake', { mechanism: 'PLAIN' })
    const { errorCode } = await client.call('SaslAuthenticate', { authBytes: Buffer.from(`\0chaos\0${key}`) })
    if (errorCode !== 0) throw new ConnectionClosed()
    return client
  }
}
