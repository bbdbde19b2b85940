import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdirSync } from 'node:fs'
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { recordBatch } from '../../test/api/kafka/support/record-batches.ts'
import { WireClient } from '../../test/api/kafka/support/wire-client.ts'
import { LANGUAGES, type Language } from '../../test/clients/runner/languages.ts'
import { formatApacheKafka } from '../../test/stress/outside/kafka/apache-kafka.ts'
import { Program, type Command } from '../../test/stress/outside/kafka/program.ts'
import { MAIN } from '../../test/support/dev-cluster.ts'
import { within } from '../../test/support/eventually.ts'
import { Host } from '../../test/support/hosts/host.ts'
import { processOptionsFor } from '../../test/support/served-broker.ts'
import { call, json } from '../../test/system/api.ts'

export type System = 'Synod' | 'Kafka'
export type Fault = 'killed' | 'vanished' | 'isolated'

/** The time between two records. */
export const TICK_MS = 500
export const START_MS_MAX = 300_000
const PORT = { http: 8080, internal: 7080, kafka: 9092 }
/** The last version of Produce that names a topic without its id. */
const PRODUCE_VERSION = 12

export const workerTopic = (language: Language): string => `jobs-${language}`

let hostCount = 0

/** Three brokers on hosts of their own. The first is the one that fails, and it leads every partition and every Kafka group in use. */
export class Cluster {
  readonly folder: string
  readonly urls: readonly string[]
  readonly kafkaAddresses: readonly string[]
  readonly #hosts: readonly Host[]
  /** The brokers come first. */
  readonly #programs: Program[] = []
  #groupCount = 0
  #isStopped = false

  static async start(system: System, folder: string): Promise<Cluster> {
    mkdirSync(folder)
    const cluster = new Cluster(folder, await Promise.all([1, 2, 3].map(() => Host.create(++hostCount))))
    const commands = system === 'Synod' ? cluster.#synodCommands() : await cluster.#kafkaCommands()
    for (const [index, { name, words, environment }] of commands.entries())
      cluster.run(name, cluster.#hosts[index]!.command(...words), environment)
    const fed = ['in', ...(system === 'Synod' ? LANGUAGES.map(workerTopic) : [])]
    await cluster.#createTopics(['out', ...fed])
    // Synod starts its coordinators with the first group.
    if (system === 'Synod')
      await within(START_MS_MAX, async () => {
        const { status, body } = await call(cluster.urls[1]!, '/v1/topics/in/groups/first', json('PUT', {}))
        assert.ok(status < 300, JSON.stringify(body))
      })
    // Synod takes records at any broker. Kafka does so only at the leader, so all its brokers get them.
    for (const index of system === 'Synod' ? [1] : [0, 1, 2]) void cluster.#feed(index, fed)
    return cluster
  }

  private constructor(folder: string, hosts: readonly Host[]) {
    this.folder = folder
    this.#hosts = hosts
    this.urls = this.#addresses(PORT.http).map((address) => `http://${address}`)
    this.kafkaAddresses = this.#addresses(PORT.kafka)
  }

  /** Starts a program that ends with the cluster. */
  run(name: string, words: readonly string[], environment: Command['environment'] = {}): Program {
    const program = new Program({ name, words, environment }, this.folder)
    this.#programs.push(program)
    return program
  }

  /** The name of an unused Kafka group whose coordinator is the first broker. */
  newGroup(): Promise<string> {
    return this.#until(async (client) => {
      const coordinatorKeys = Array.from({ length: 20 }, () => `g${++this.#groupCount}`)
      const { coordinators } = await client.call('FindCoordinator', { coordinatorKeys })
      return (
        coordinators.find(({ nodeId }) => nodeId === 1)?.key ??
        assert.fail('The first broker coordinates no group.')
      )
    })
  }

  /** Makes the first broker lead the topics. On a busy machine, it may have lost them while the clients started. */
  firstLeads(): Promise<void> {
    return this.#until(async (client) => {
      await client.call('ElectLeaders', { topicPartitions: null })
      const { topics } = await client.call('Metadata', { topics: [{ name: 'in' }, { name: 'out' }] })
      for (const { partitions } of topics)
        assert.deepEqual([partitions[0]?.leaderId, partitions[0]?.isrNodes.length], [1, 3])
    })
  }

  inject(fault: Fault): void {
    const [first, ...others] = this.#hosts
    if (fault === 'killed') void this.#programs[0]!.kill()
    else if (fault === 'vanished') first!.vanish()
    else first!.cutFrom(others.map(({ address }) => address))
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await Promise.all(this.#programs.map((program) => program.kill()))
  }

  #addresses(port: number): string[] {
    return this.#hosts.map(({ address }) => `${address}:${port}`)
  }

  #synodCommands(): Command[] {
    const seeds = this.#addresses(PORT.internal).map((address, index) => `${index + 1}=${address}`)
    const secret = randomBytes(32).toString('hex')
    const environment = {
      SYNOD_INSECURE: 'true',
      SYNOD_INSECURE_PLAINTEXT: 'true',
      SYNOD_CLUSTER_SECRET: secret,
    }
    return this.#hosts.map(({ address }, index) => {
      const name = `broker-${index + 1}`
      const args =
        `serve --broker-id ${index + 1} --data-folder ${name} --seeds ${seeds.join()} --kafka-port ${PORT.kafka}
        --public-host ${address} --public-port ${PORT.http} --internal-host ${address} --internal-port ${PORT.internal}`.split(
          /\s+/,
        )
      return {
        name,
        words: [process.execPath, ...processOptionsFor(args).execArgv, MAIN, ...args],
        environment,
      }
    })
  }

  async #kafkaCommands(): Promise<readonly Command[]> {
    const listeners = [...this.kafkaAddresses, ...this.#addresses(PORT.internal)]
    // The records of `recordBatch` have old timestamps.
    const settings = { 'log.retention.ms': -1 }
    return (await formatApacheKafka(this.folder, 3, undefined, settings, listeners)).commands
  }

  #createTopics(names: readonly string[]): Promise<void> {
    const assignments = [{ partitionIndex: 0, brokerIds: [1, 2, 3] }]
    const topics = names.map((name) => ({ name, numPartitions: -1, replicationFactor: -1, assignments }))
    return this.#until(async (client) => {
      await client.call('CreateTopics', { topics, timeoutMs: 30_000 })
      const found = await client.call('Metadata', { topics, allowAutoTopicCreation: false })
      assert.ok(
        found.topics.every(({ errorCode }) => errorCode === 0),
        'The topics do not exist yet.',
      )
    })
  }

  /** Produces without a client library, whose own pause would add to that of the consumers. */
  async #feed(index: number, names: readonly string[]): Promise<void> {
    let client = this.#connect(index)
    for (; !this.#isStopped; await sleep(TICK_MS)) {
      const topicData = names.map((name) => ({
        name,
        partitionData: [{ index: 0, records: recordBatch(['x']) }],
      }))
      const sending = client.call('Produce', { acks: 1, timeoutMs: 1_000, topicData }, PRODUCE_VERSION)
      // The broker may be waiting for a leader that is gone.
      if (await Promise.race([sending.catch(() => false), sleep(500, false)])) continue
      client.close()
      client = this.#connect(index)
    }
    client.close()
  }

  #connect(index: number): WireClient {
    return new WireClient(connect(PORT.kafka, this.#hosts[index]!.address))
  }

  /** Repeats the attempt at the second broker until it succeeds. */
  #until<Result>(attempt: (client: WireClient) => Promise<Result>): Promise<Result> {
    return within(START_MS_MAX, async () => {
      await sleep(TICK_MS)
      const client = this.#connect(1)
      return attempt(client).finally(() => client.close())
    })
  }
}
