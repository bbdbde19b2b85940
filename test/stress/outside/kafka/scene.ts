import assert from 'node:assert/strict'
import { setTimeout as pause } from 'node:timers/promises'
import { within } from '../../../support/eventually.ts'
import { call, createTopic, json } from '../../../system/api.ts'
import type { ChaosCluster, ChaosClusterOptions } from '../../chaos/chaos-cluster.ts'
import { readAll } from '../../../system/read-all.ts'
import { withCluster } from '../cluster.ts'
import type { CheckOutcome } from '../prepare.ts'
import { Program, type Command } from './program.ts'

export const PARTITIONS = 6
/** Several JVMs start at once, and some clients wait 45 s before they replace a dead member. */
export const WAIT_MS = 180_000
/** A feeder stays this many records ahead at most, so that a slow machine ends in time too. */
const BACKLOG_MAX = 300

/** Three brokers with the Kafka port, and the programs that use them. */
export class Scene {
  readonly cluster: ChaosCluster
  readonly folder: string
  readonly #programs: Program[] = []
  /** Those whose end would be a failure. */
  readonly #services = new Set<Program>()
  #writeCount = 0

  private constructor(cluster: ChaosCluster, folder: string) {
    this.cluster = cluster
    this.folder = folder
  }

  /** `play` returns the sentence that says what has passed. */
  static run(
    play: (scene: Scene) => Promise<string>,
    flags: ChaosClusterOptions['flags'] = {},
    more: Partial<ChaosClusterOptions> = {},
  ): Promise<CheckOutcome> {
    return withCluster(
      async (cluster, folder) => {
        const scene = new Scene(cluster, folder)
        try {
          const sentence = await play(scene)
          assert.deepEqual([...cluster.unexpectedEnds, ...cluster.brokenInvariants], [])
          return { kind: 'passed', sentence }
        } finally {
          await Promise.all(scene.#programs.map((program) => program.kill()))
        }
      },
      { isDirect: true, hasKafkaPort: true, flags, ...more },
    )
  }

  get bootstrap(): string {
    return this.cluster.kafkaAddresses.join(',')
  }

  /** The HTTP address of a broker that is not killed. */
  get url(): string {
    return this.cluster.urlOf(this.cluster.ids.find((id) => this.cluster.isRunning(id))!)
  }

  start(command: Command): Program {
    const program = new Program(command, this.folder)
    this.#programs.push(program)
    return program
  }

  /** Starts a program that must run until `dismiss`. */
  serve(command: Command): Program {
    const program = this.start(command)
    this.#services.add(program)
    return program
  }

  /** Allows the program to end. */
  dismiss(program: Program): Program {
    this.#services.delete(program)
    return program
  }

  /** Retries `check` until it passes, but fails at once if a service has ended. */
  async until(check: () => unknown): Promise<void> {
    const deadline = performance.now() + WAIT_MS
    for (;;) {
      for (const program of this.#services) if (!program.isRunning) throw program.failure('ended too early')
      try {
        return void (await check())
      } catch (error) {
        if (performance.now() > deadline) throw error
      }
      await pause(200)
    }
  }

  async reaches(count: () => number | Promise<number>, wanted: number): Promise<void> {
    await this.until(async () => {
      const actual = await count()
      assert.ok(actual >= wanted, `Only ${actual} of ${wanted} records have arrived.`)
    })
  }

  async createTopics(...names: readonly string[]): Promise<void> {
    for (const name of names) await createTopic(this.url, name, { partitions: PARTITIONS })
  }

  /** Stores the records once, over HTTP, also while a broker is killed. */
  async write(
    topic: string,
    records: readonly { readonly key: string; readonly text: string }[],
    url?: string,
  ): Promise<void> {
    const request = json('POST', { records }, { 'idempotency-key': `"write-${this.#writeCount++}"` })
    await within(WAIT_MS, async () => {
      const { status, body } = await call(url ?? this.url, `/v1/topics/${topic}/batches`, request)
      assert.equal(status, 200, JSON.stringify(body))
    })
  }

  /** The values that HTTP readers see, partition after partition. */
  async read(topic: string): Promise<string[]> {
    return (await within(WAIT_MS, () => readAll(this.url, topic, PARTITIONS))).map(({ value }) => value)
  }

  /** Ends a broker, runs `meanwhile`, and starts the broker again. */
  async without(
    id: number,
    meanwhile: () => Promise<void>,
    signal: 'SIGKILL' | 'SIGTERM' = 'SIGKILL',
  ): Promise<void> {
    await this.cluster.end(id, signal)
    await meanwhile()
    await this.cluster.launch(id)
    await this.until(async () => assert.equal((await call(this.cluster.urlOf(id), '/readyz')).status, 200))
  }

  /** Kills each broker in turn, so every leader and coordinator. `arrived` must grow before and during each absence. */
  async killEachBroker(arrived: () => number | Promise<number>): Promise<void> {
    const advances = async (count: number): Promise<void> => this.reaches(arrived, (await arrived()) + count)
    for (const id of this.cluster.ids) {
      await advances(100)
      await this.without(id, () => advances(BACKLOG_MAX + 100))
    }
  }

  /** Gives `feed` the records from `numbered` during `killEachBroker`. Returns their count. */
  async feedOverKills(
    feed: (records: ReturnType<typeof numbered>) => void | Promise<void>,
    arrived: () => number | Promise<number>,
  ): Promise<number> {
    let [fed, known, isOver] = [0, 0, false]
    const feeding = async (): Promise<void> => {
      // oxlint-disable-next-line no-unmodified-loop-condition -- the end of the kills sets it
      for (; !isOver; await pause(20)) if (fed - known < BACKLOG_MAX) await feed(numbered(fed, (fed += 5)))
    }
    const killing = this.killEachBroker(async () => (known = await arrived()))
    await Promise.all([feeding(), killing.finally(() => (isOver = true))])
    return fed
  }
}

const KEYS = 25

/** Each key counts up from 1. */
export function numbered(from: number, until: number): { readonly key: string; readonly text: string }[] {
  return Array.from({ length: until - from }, (_, at) => ({
    key: `key-${(from + at) % KEYS}`,
    text: String(Math.floor((from + at) / KEYS) + 1),
  }))
}

export const lineOf = ({ key, text }: ReturnType<typeof numbered>[number]): string => `${key}\t${text}`

/** The lines must be the first `count` of `numbered`: each once, and in order per key. */
export function assertOnceInOrder(lines: readonly string[], count: number): void {
  const last = new Map<string, number>()
  for (const line of lines) {
    const [key = '', number] = line.split('\t')
    const expected = (last.get(key) ?? 0) + 1
    assert.equal(Number(number), expected, `After ${expected - 1}, ${key} has ${number}.`)
    last.set(key, expected)
  }
  assert.deepEqual(lines.toSorted(), numbered(0, count).map(lineOf).sort())
}
