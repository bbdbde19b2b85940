import assert from 'node:assert/strict'
import { LAYOUTS } from '../../../../../src/api/kafka/wire/generated/layouts.ts'
import type { ApiName, Decoded, Request, Sparse } from '../../../../../src/api/kafka/wire/messages.ts'
import { ConnectionClosed, WireClient } from '../../../../api/kafka/support/wire-client.ts'
import { within } from '../../../../support/eventually.ts'
import { Random } from '../../../../support/random.ts'
import { WAIT_MS } from '../scene.ts'

export const UNKNOWN_TOPIC_ID = 'ab'.repeat(16)
export const TIMEOUT_MS = 60_000
const ODD_SHARE = 0.35

/** A request and its response. There is none if the broker closed the connection, or stayed silent. */
export interface Exchange {
  readonly api: ApiName
  readonly version: number
  /** What is unusual about the request, in the words of the manual. Empty if nothing is. */
  readonly oddity: string
  readonly request: object
  response?: object | undefined
}

export interface SessionTopic {
  readonly name: string
  readonly topicId: string
}

/** Plays one sequence of requests. */
export type Subject = (session: Session) => Promise<void>

/**
 * One seeded sequence of requests to one broker. Like a client, it takes ids from the responses, so the same seed gives each broker
 * the same requests for as long as their responses agree.
 */
export class Session {
  readonly random: Random
  readonly exchanges: Exchange[] = []
  /** Begins the names of its topics, groups and transactional ids, so that sequences can share a broker. */
  readonly prefix: string
  readonly #address: string
  readonly #clients = new Map<string, WireClient>()
  #oddity = ''
  #barrierCount = 0

  constructor(address: string, subject: string, seed: number) {
    this.#address = address
    this.prefix = `seq-${subject}-${seed}-`
    this.random = new Random(seed).fork(subject)
  }

  name(word: string): string {
    return this.prefix + word
  }

  /** Half of the time the newest version in the range, and otherwise any. */
  version(api: ApiName, first = LAYOUTS[api].versions[0], last = LAYOUTS[api].versions[1]): number {
    return this.random.chance(0.5) ? last : first + this.random.integer(last - first + 1)
  }

  /** Sometimes applies one of the named changes to a part of the next request. A request gets at most one, so a difference has one cause. */
  vary<Part extends object>(usual: Part, oddities: Record<string, NoInfer<Partial<Part>> | false>): Part {
    const possible = Object.entries(oddities).filter(([, change]) => change !== false)
    if (this.#oddity !== '' || !this.random.chance(ODD_SHARE) || possible.length === 0) return usual
    const [oddity, change] = this.random.pick(possible)
    this.#oddity = oddity
    return { ...usual, ...change }
  }

  /** Names what is unusual about the next request, if that is the state that it meets. */
  mark(oddity: string): void {
    this.#oddity = oddity
  }

  /** Runs steps that the seed chooses. A step that is listed twice is twice as likely. */
  async mix(count: number, steps: readonly (() => Promise<unknown>)[]): Promise<void> {
    for (let done = 0; done < count; done++) await this.random.pick(steps)()
  }

  /** Sends a request whose response is compared. A request that waits for others needs a connection of its own. */
  async ask<Name extends ApiName>(
    api: Name,
    request: Sparse<Request<Name>>,
    version = this.version(api),
    connection = '',
  ): Promise<Decoded<Name, 'response'> | undefined> {
    const exchange: Exchange = { api, version, oddity: this.#oddity, request }
    this.#oddity = ''
    this.exchanges.push(exchange)
    try {
      return (exchange.response = await (await this.#client(connection)).call(api, request, version))
    } catch (error) {
      if (error instanceof ConnectionClosed) return undefined
      throw error
    }
  }

  /** Repeats a request until its response is as wanted, and leaves it out of the comparison. */
  until<Name extends ApiName>(
    api: Name,
    request: Sparse<Request<Name>>,
    isWanted: (response: Decoded<Name, 'response'>) => boolean = () => true,
    version?: number,
  ): Promise<Decoded<Name, 'response'>> {
    return within(WAIT_MS, async () => {
      const response = await (await this.#client('')).call(api, request, version)
      assert.ok(isWanted(response), `${this.prefix}: ${api} still returns ${JSON.stringify(response)}`)
      return response
    })
  }

  /**
   * Waits until the broker has applied all changes of topics, which Kafka does after its response. It applies them in order, but shows
   * each before it has finished it. So the first of two later changes is complete when the second one shows.
   */
  async settle(): Promise<void> {
    const resource = { resourceType: 32, resourceName: `barrier-${this.prefix}` }
    const name = 'consumer.session.timeout.ms'
    for (let round = 0; round < 2; round++) {
      const value = String(45_001 + this.#barrierCount++)
      await this.until('IncrementalAlterConfigs', {
        resources: [{ ...resource, configs: [{ name, value }] }],
      })
      await this.until(
        'DescribeConfigs',
        { resources: [{ ...resource, configurationKeys: [name] }] },
        ({ results }) => results[0]!.configs[0]?.value === value,
      )
    }
  }

  /** Creates a topic for a sequence that is about something else. */
  async topic(
    word: string,
    numPartitions: number,
    settings: Record<string, string> = {},
  ): Promise<SessionTopic> {
    const name = this.name(word)
    // A Fetch of Kafka ends with a segment, and timestamps that lie far apart would begin new ones.
    const configs = Object.entries({ 'segment.ms': String(2 ** 50), ...settings }).map(([key, value]) => ({
      name: key,
      value,
    }))
    const request = {
      topics: [{ name, numPartitions, replicationFactor: 1, configs }],
      timeoutMs: TIMEOUT_MS,
    }
    await this.until('CreateTopics', request, ({ topics }) => topics[0]!.errorCode === 0)
    await this.settle()
    return { name, topicId: (await this.ask('Metadata', { topics: [{ name }] }, 12))!.topics[0]!.topicId }
  }

  /** Usually one of the topic's first two partitions. */
  partitionOf(topic: SessionTopic): SessionTopic & { readonly partition: number } {
    const usual = { ...topic, partition: this.random.integer(2) }
    if (this.random.chance(0.6)) return usual
    return this.vary(usual, {
      'unknown topic': { name: this.name('unknown'), topicId: UNKNOWN_TOPIC_ID },
      'invalid topic name': { name: this.name('a b'), topicId: UNKNOWN_TOPIC_ID },
      'unknown partition': { partition: 9 },
      'negative partition': { partition: -1 },
    })
  }

  close(): void {
    for (const client of this.#clients.values()) client.close()
  }

  async #client(name: string): Promise<WireClient> {
    if (this.#clients.get(name)?.socket.closed !== false) {
      const client = await WireClient.connect(this.#address)
      client.socket.setTimeout(WAIT_MS, () => client.close())
      this.#clients.set(name, client)
    }
    return this.#clients.get(name)!
  }
}
