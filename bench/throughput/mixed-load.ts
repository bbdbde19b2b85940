// The load of the soak: light topics with retention and readers, beside one that is kept for ever.
import { readdirSync } from 'node:fs'
import { cpus } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { createSynodClient, type SynodClient } from 'synod-client'
import { WebSocket } from 'ws'
import { folderBytes } from '../../test/support/folder-bytes.ts'
import { resultOf } from '../compare/closed-loop.ts'
import type { LoadResult } from '../compare/system.ts'
import type { Synod } from '../compare/systems/synod.ts'
import { sizedRecords } from '../support/json-records.ts'
import { cpuSeconds, diskBytesWritten, ownMiB } from '../support/processes.ts'

const RECORD_BYTES = 1_024
const RETAINED = { retentionBytes: 16 * 2 ** 20 }
/** The names say who reads the topic. Each call has `length` records. */
const TOPICS = [
  { name: 'ordered', length: 20, config: RETAINED },
  { name: 'queue', length: 5, config: RETAINED },
  { name: 'subscribed', length: 50, config: RETAINED },
  { name: 'unread', length: 5, config: { retentionMs: null } },
]
const VALUES = sizedRecords(RECORD_BYTES).map((text): unknown => JSON.parse(text))

export class MixedLoad {
  readonly #pids: readonly number[]
  readonly #folder: string
  readonly #client: SynodClient
  readonly #stopping = new AbortController()
  #reading: Promise<unknown> | undefined
  #storedCount = 0
  #backlog = 0

  constructor({ urls, pids }: Synod, folder: string) {
    this.#pids = pids
    this.#folder = folder
    this.#client = createSynodClient(urls, { WebSocket })
  }

  /** Creates the topics, and starts their readers. */
  async start(): Promise<void> {
    const [client, { signal }] = [this.#client, this.#stopping]
    for (const { name, config } of TOPICS) await client.createTopic(name, { partitions: 3, config })
    const count = (): void => void this.#backlog--
    const subscribe = async (): Promise<void> => {
      for await (const _ of client.subscribe('subscribed', { from: 'earliest', signal })) count()
    }
    this.#reading = Promise.all([
      client.work('ordered', { group: 'soak', mode: 'ordered', concurrency: 3, signal }, count),
      client.work('queue', { group: 'soak', mode: 'queue', concurrency: 50, signal }, count),
      subscribe().catch((error: unknown) => signal.aborted || Promise.reject(error as Error)),
    ])
  }

  async stop(): Promise<void> {
    this.#stopping.abort()
    await this.#reading
  }

  /** Produces `rate` records per second. Bytes written are those of one broker, and the other figures cover all three. */
  async measure(rate: number, forSeconds: number): Promise<Record<string, number>> {
    const pids = this.#pids
    const before = {
      stored: this.#storedCount,
      cpu: cpuSeconds(pids),
      idle: idleSeconds(),
      written: diskBytesWritten(pids),
    }
    const { seconds, p50Ms, p99Ms, failed } = await this.#produce(rate, forSeconds)
    const count = this.#storedCount - before.stored
    return {
      'records/s': count / seconds,
      'p50 ms': p50Ms,
      'p99 ms': p99Ms,
      'CPU µs per record': (1e6 * (cpuSeconds(pids) - before.cpu)) / count,
      'written per byte': (diskBytesWritten(pids) - before.written) / pids.length / (count * RECORD_BYTES),
      'idle CPU %': (100 * (idleSeconds() - before.idle)) / seconds,
      failed,
      'not read': this.#backlog,
      MiB: ownMiB(pids),
      'disk MiB': (await folderBytes(this.#folder)) / 2 ** 20,
      descriptors: pids.reduce((sum, pid) => sum + readdirSync(`/proc/${pid}/fd`).length, 0),
    }
  }

  /** Produces to the topics in turn. A latency counts from the time at which its call was due. */
  async #produce(rate: number, seconds: number): Promise<LoadResult> {
    const latencies: number[] = []
    const running = new Set<Promise<unknown>>()
    let failed = 0
    const startMs = performance.now()
    for (let [call, sent] = [0, 0]; sent < rate * seconds; call++) {
      const dueMs = startMs + (1_000 * sent) / rate
      if (dueMs > performance.now()) await sleep(dueMs - performance.now())
      const { name, length } = TOPICS[call % TOPICS.length]!
      const records = Array.from({ length }, () => ({
        key: `customer-${sent % 10_000}`,
        value: VALUES[sent++ % VALUES.length],
      }))
      const stored = (): void => {
        this.#storedCount += length
        if (name !== 'unread') this.#backlog += length
        latencies.push(performance.now() - dueMs)
      }
      const calling = this.#client.produce(name, records).then(stored, () => failed++)
      running.add(calling)
      void calling.then(() => running.delete(calling))
    }
    await Promise.all(running)
    return resultOf(latencies, failed, startMs)
  }
}

/** The mean of all CPUs. On a machine without idle time, latencies show its backlog, and say little about the brokers. */
function idleSeconds(): number {
  return cpus().reduce((sum, { times }) => sum + times.idle, 0) / cpus().length / 1_000
}
