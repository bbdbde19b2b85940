import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { java } from '../../test/stress/outside/kafka/java.ts'
import { Program } from '../../test/stress/outside/kafka/program.ts'
import { jsonRecords } from '../support/json-records.ts'
import { cpuSeconds, ownMiB } from '../support/processes.ts'
import type { Brokers } from './systems.ts'

const TOOLS = fileURLToPath(new URL('../../../bench/kafka/Tools.java', import.meta.url))
/** The line that `Tools.java` prints when it waits for input. */
const READY = 'Ready for a tool.'
/** Both compilers, so that the client does not limit the result. */
const CLIENT_JVM = ['-Xmx512m']
/** The producer picks its records from this many, so that a batch rarely has one twice. */
const PAYLOAD_COUNT = 20_000
const FIRST_RATE = 5_000
const CONSUMED_MAX = 500_000

/** The figures of one run, by the titles of their rows. */
export type Figures = Readonly<Record<string, number>> & { readonly 'records/s': number }

/** One JVM that runs Kafka's load generators for all systems. */
export class Client {
  readonly payloads: string
  readonly #program: Program

  private constructor(folder: string) {
    this.payloads = join(folder, 'payloads')
    writeFileSync(this.payloads, jsonRecords(PAYLOAD_COUNT).join('\n'))
    this.#program = new Program({ ...java(TOOLS, [], CLIENT_JVM), name: 'tools' }, folder)
  }

  static async start(folder: string): Promise<Client> {
    const client = new Client(folder)
    await client.#output()
    return client
  }

  /** Runs a tool, given as its class name and arguments, and returns its output. */
  run(line: string): Promise<string> {
    this.#program.write(`${line}\n`)
    return this.#output()
  }

  async #output(): Promise<string> {
    const program = this.#program
    while (program.lines.at(-1) !== READY) {
      if (!program.isRunning) throw program.failure('has ended')
      await sleep(50)
    }
    return program.lines.splice(0).join('\n')
  }

  async stop(): Promise<void> {
    await this.#program.kill()
  }
}

/** An existing topic, and the loads that are measured on it. */
export class LoadedTopic {
  readonly #client: Client
  readonly #brokers: Brokers
  readonly #name: string
  #rate = FIRST_RATE
  #recordCount = 0
  #sentBytes = 0

  constructor(client: Client, brokers: Brokers, name: string) {
    this.#client = client
    this.#brokers = brokers
    this.#name = name
  }

  get recordCount(): number {
    return this.#recordCount
  }

  /** Runs ProducerPerformance for about this long, judging by the rate of its last run. `properties` are the producer's settings. */
  async produce(properties: readonly string[], seconds: number): Promise<Figures> {
    const { folder, pids, replicas } = this.#brokers
    const count = Math.round(this.#rate * seconds)
    // Unwritten pages of an earlier load would slow down the syncs of this one.
    execFileSync('sync')
    const before = { cpu: cpuSeconds(pids), disk: diskBytes(folder), network: loopbackBytes() }
    const output = await this.#run(
      `ProducerPerformance --payload-file ${this.#client.payloads} --throughput -1 --command-property ${properties.join(' ')}`,
      count,
    )
    const [, rate] =
      new RegExp(`^${count} records sent, ([\\d.]+) records/sec.* 99th`, 'm').exec(output) ??
      assert.fail(output)
    const sentBytes = metric(output, 'producer-metrics:outgoing-byte-total')
    const toFollowers = loopbackBytes() - before.network - sentBytes
    this.#rate = Number(rate)
    this.#recordCount += count
    this.#sentBytes += sentBytes
    return {
      'records/s': this.#rate,
      'broker CPU µs per record': ((cpuSeconds(pids) - before.cpu) * 1e6) / count,
      'bytes on a disk, % of sent': (100 * (diskBytes(folder) - before.disk)) / replicas / sentBytes,
      ...(replicas > 1 && {
        'bytes to a follower, % of sent': (100 * toFollowers) / (replicas - 1) / sentBytes,
      }),
      'MiB of all brokers': ownMiB(pids),
    }
  }

  /** Runs ConsumerPerformance from the beginning of the topic. The rate leaves out the time to join the group. */
  async consume(): Promise<Figures> {
    const { pids } = this.#brokers
    const cpuBefore = cpuSeconds(pids)
    const output = await this.#run(
      'ConsumerPerformance --timeout 60000',
      Math.min(this.#recordCount, CONSUMED_MAX),
    )
    const columns = (/^\d{4}-.*$/m.exec(output) ?? assert.fail(output))[0].split(', ')
    const count = Number(columns[4])
    const sentBytes = (this.#sentBytes * count) / this.#recordCount
    return {
      'records/s': Number(columns.at(-1)),
      'broker CPU µs per record': ((cpuSeconds(pids) - cpuBefore) * 1e6) / count,
      'bytes to the consumer, % of sent':
        (100 * metric(output, 'consumer-metrics:incoming-byte-total')) / sentBytes,
    }
  }

  #run(line: string, count: number): Promise<string> {
    const servers = this.#brokers.addresses.join(',')
    return this.#client.run(
      `${line} --print-metrics --bootstrap-server ${servers} --topic ${this.#name} --num-records ${count}`,
    )
  }
}

/** A value that one of Kafka's tools has printed for `--print-metrics`. */
function metric(output: string, name: string): number {
  const [, value] =
    new RegExp(`^${name}:.* : ([\\d.]+)$`, 'm').exec(output) ?? assert.fail(`${name} is not in:\n${output}`)
  return Number(value)
}

function diskBytes(folder: string): number {
  // A file that vanishes meanwhile makes du fail, but it still prints the sum.
  return 1024 * Number.parseInt(spawnSync('du', ['-sk', folder], { encoding: 'utf8' }).stdout)
}

/** All traffic between the processes of this machine, with the headers of TCP and with all responses. */
function loopbackBytes(): number {
  return Number(/^\s*lo:\s*(\d+)/m.exec(readFileSync('/proc/net/dev', 'utf8'))![1])
}
