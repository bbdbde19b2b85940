import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { checkHistoryFile, HistoryFile } from '../../support/history/history-file.ts'
import type { Operation, Outcome } from '../../support/history/operation.ts'
import { CLIENT_ADDRESS } from '../../support/hosts/namespaces.ts'
import { Random } from '../../support/random.ts'
import { eventually, within } from '../../support/eventually.ts'
import { ChaosCluster } from './chaos-cluster.ts'
import { startProducers, startReaders } from './load/clients.ts'
import type { DamageNotes } from './disk/damage.ts'
import { getsReceipts } from './disk/power-cut.ts'
import type { Machine } from './machine.ts'
import { DamagedDisks } from './disk/damaged-disks.ts'
import { inflict } from './faults.ts'
import { compareBrokers, untilEqualFirstOffsets, untilInSync } from './final-state.ts'
import { GapWatch, type PastEpisode } from './gaps.ts'
import { GroupLoad } from './groups/group-load.ts'
import { chaosKey, closeCluster } from './credentials.ts'
import { WorkloadLoad } from './workload-load.ts'
import type { ChaosReport } from './report.ts'
import { MemoryWatch } from './memory.ts'
import { Operator } from './disk/operator.ts'
import { createTopic, disableRetention } from './load/topic.ts'
import { Trimmer, type TrimCounts } from './load/trimmer.ts'
import type { Reader } from './load/readers.ts'
import {
  DAMAGE_KINDS,
  MACHINE_KINDS,
  REPLICAS,
  schedule,
  SHIM_KINDS,
  showFault,
  type Episode,
  type FaultKind,
} from './schedule.ts'

export interface ChaosOptions {
  /** An existing folder for data, logs and the history. */
  readonly folder: string
  readonly brokers: number
  readonly partitions: number
  readonly seed: number
  /** Duration of the fault phase. */
  readonly faultsMs: number
  /** Ends the fault phase after this many episodes, or at the first failure. Each then begins as soon as the cluster has healed. */
  readonly episodeCount?: number
  /** Duration of one fault. */
  readonly durationMs: { readonly min: number; readonly max: number }
  readonly quietMs: { readonly min: number; readonly max: number }
  /** The kinds of fault to draw from; all if left out. */
  readonly kinds?: readonly FaultKind[] | undefined
  /** See `ScheduleOptions`. */
  readonly overlaps?: boolean
  /** See `ChaosClusterOptions`. */
  readonly machines?: readonly Machine[] | undefined
  /** The library that injects disk faults. They are skipped without it. */
  readonly diskShim?: string | undefined
  /** Each producer's pause between two operations. */
  readonly producerPauseMs: number
  /** How long the topic keeps records. With null, only explicit trims remove them. */
  readonly retentionMs: number | null
  /** Adds consumer groups to the load. */
  readonly hasGroups: boolean
  /** Adds Kafka's producers and readers to the load. */
  readonly hasKafkaPort?: boolean
  /** Adds the workload of test/workload. It needs the Kafka port. */
  readonly hasWorkload?: boolean
  /** See `ChaosClusterOptions`. */
  readonly isSecure?: boolean
  say(sentence: string): void
}

const TOPIC = 'chaos'
const HEAL_MS_MAX = 90_000
/** A damaged broker may need several starts and a new store. */
const DISK_HEAL_MS_MAX = 240_000
/** A disk may first have to heal. An erasure can then wait for three purges, with a rest of up to a minute after each. */
const WORKLOAD_PATIENCE_MS = 420_000
const SAMPLE_MS = 1_000
const WRONGS_MAX = 50

/** Starts a cluster, injects faults under load, heals it, and checks the history of all clients. */
export async function runChaos(options: ChaosOptions): Promise<ChaosReport> {
  mkdirSync(options.folder, { recursive: true })
  const archive = options.hasWorkload === true && {
    '--archive-target': join(options.folder, 'archive'),
    '--archive-grace-ms': '5s',
  }
  const cluster = await ChaosCluster.start({ ...options, flags: { ...archive } })
  const run = new ChaosRun(options, cluster)
  try {
    // The workload revokes keys, and the first key closes a cluster.
    if (options.hasWorkload && !options.isSecure) await closeCluster(cluster.urls)
    return await run.run()
  } finally {
    await cluster.stop()
  }
}

class ChaosRun {
  readonly #options: ChaosOptions
  readonly #cluster: ChaosCluster
  readonly #random: Random
  readonly #history: HistoryFile
  readonly #operations = new Map<string, Record<Outcome, number>>()
  readonly #faults = new Map<FaultKind, number>()
  readonly #episodes: PastEpisode[] = []
  readonly #gaps = new GapWatch()
  readonly #memory = new Map<number, MemoryWatch>()
  readonly #wrongs: string[] = []
  readonly #damagedDisks = new DamagedDisks(REPLICAS)
  /** The next fault waits for these. */
  readonly #pauses: Promise<void>[] = []
  readonly #notes: DamageNotes = {
    damagedDisks: this.#damagedDisks,
    receiptCount: () => [...this.#operations.values()].reduce((sum, { ok }) => sum + ok, 0),
    say: (sentence) => this.#options.say(sentence),
    wrong: (sentence) => this.#wrong(sentence),
  }
  #startMs = 0

  constructor(options: ChaosOptions, cluster: ChaosCluster) {
    this.#options = options
    this.#cluster = cluster
    this.#random = new Random(options.seed)
    this.#history = new HistoryFile(join(options.folder, 'history.jsonl'))
  }

  async run(): Promise<ChaosReport> {
    const { brokers, partitions, retentionMs, folder, hasGroups } = this.#options
    const replicas = Math.min(brokers, REPLICAS)
    const { urls } = this.#cluster
    const kafkaAddresses = this.#options.hasKafkaPort === true ? this.#cluster.kafkaAddresses : undefined
    const load = { urls, kafkaAddresses, topic: TOPIC, partitions }
    await createTopic(urls, TOPIC, { partitions, replicationFactor: replicas, config: { retentionMs } })
    await untilInSync(urls, TOPIC, { replicas, timeoutMs: HEAL_MS_MAX })
    const wrong = (sentence: string): void => this.#wrong(sentence)
    const groupLoad = hasGroups
      ? await GroupLoad.start({
          urls,
          folder,
          replicas,
          wrong,
          random: this.#random.fork('groups'),
          timeoutMs: HEAL_MS_MAX,
        })
      : undefined
    const heldMs = (broker: number): number => this.#cluster.heldMs(broker)
    const trimmer = new Trimmer({ ...load, random: this.#random.fork('trims'), retentionMs, heldMs, wrong })
    const clients = {
      ...load,
      random: this.#random,
      pauseMs: this.#options.producerPauseMs,
      record: (operation: Operation) => {
        this.#record(operation)
        if (operation.type === 'produce') trimmer.stored(operation)
      },
      trimmed: (partition: number, logStart: number) => trimmer.observed(partition, logStart),
      unexpected: (sentence: string) => this.#wrong(sentence),
    }
    const workload = this.#options.hasWorkload
      ? new WorkloadLoad({
          target: {
            urls,
            kafkaAddresses: kafkaAddresses!,
            key: chaosKey()!,
            replicationFactor: replicas,
            ...(this.#cluster.hasMachines && { receiverAddress: CLIENT_ADDRESS }),
            patienceMs: WORKLOAD_PATIENCE_MS,
            pauseFaults: (ended) => void this.#pauses.push(ended),
          },
          random: this.#random.fork('workload'),
          say: this.#options.say,
          wrong,
        })
      : undefined
    const producers = startProducers(clients)
    const readers = startReaders(clients)
    const sampling = setInterval(() => this.#sampleMemory(), SAMPLE_MS)
    const operator = new Operator({
      cluster: this.#cluster,
      damagedDisks: this.#damagedDisks,
      topic: TOPIC,
      say: this.#options.say,
    })
    let trims: TrimCounts
    let finishing: Promise<ChaosReport['meetings']> | undefined
    let groups: ChaosReport['groups']
    try {
      await this.#inject(groupLoad, operator)
      groupLoad?.endFaults()
      finishing = workload?.finish()
      await Promise.all(this.#cluster.ids.map((id) => this.#cluster.launch(id)))
      await this.#untilWorking(trimmer, producers.length)
      // A disk that is still damaged must recover without the help of further writes.
      await Promise.all([trimmer, ...producers].map((each) => each.stop()))
      await this.#untilWell(operator)
      await finishing
      await disableRetention(urls, TOPIC).catch((error: unknown) => this.#wrong(String(error)))
      await this.#settle(readers, { replicas, trimmer })
      await groupLoad?.drain().catch((error: unknown) => this.#wrong(String(error)))
    } finally {
      clearInterval(sampling)
      await Promise.all([operator, trimmer, ...producers, ...readers].map((each) => each.stop()))
      trims = trimmer.finish((partition, below) => this.#history.add({ type: 'trim', partition, below }))
      await this.#history.close()
      groups = (await groupLoad?.finish()) ?? []
    }
    const { unexpectedEnds } = this.#cluster
    for (const { broker, reason } of unexpectedEnds)
      this.#wrong(`Broker ${broker} ended by itself: ${reason}.`)
    for (const sentence of this.#cluster.brokenInvariants) this.#wrong(sentence)
    return {
      verdict: await checkHistoryFile(this.#history.path),
      historyPath: this.#history.path,
      operations: this.#operations,
      faults: this.#faults,
      startMs: this.#startMs,
      gaps: this.#gaps.byKind(this.#episodes),
      memory: new Map([...this.#memory].map(([id, watch]) => [id, watch.use])),
      recoveries: this.#damagedDisks.recoveries,
      trims,
      groups,
      meetings: await finishing,
      wrongs: this.#wrongs,
    }
  }

  /** Alternates faults and quiet periods until the time is up. No fault is active afterwards. */
  async #inject(groupLoad: GroupLoad | undefined, operator: Operator): Promise<void> {
    const { faultsMs, say, durationMs, quietMs, kinds, overlaps, diskShim, episodeCount } = this.#options
    const startMs = performance.now()
    this.#startMs = startMs
    const episodes = schedule({
      random: this.#random.fork('faults'),
      ids: this.#cluster.ids,
      durationMs,
      quietMs,
      kinds,
      overlaps,
      without: [
        ...(diskShim === undefined ? SHIM_KINDS : []),
        // Many kernels lack netem, so only the proxies delay packets.
        ...(this.#cluster.hasMachines ? (['delay'] as const) : MACHINE_KINDS),
        ...(this.#options.brokers > REPLICAS ? [] : (['move-replicas'] as const)),
        ...(this.#options.brokers < REPLICAS ? DAMAGE_KINDS : []),
      ],
    })
    await pause(quietMs.min)
    for (const episode of episodes) {
      if (performance.now() - startMs > faultsMs) return
      const faults = episode.faults.map((fault) => groupLoad?.aim(fault) ?? fault)
      const atS = ((performance.now() - startMs) / 1_000).toFixed(1)
      say(`${atS} s: ${faults.map(showFault).join(' and ')} for ${(episode.durationMs / 1_000).toFixed(1)} s`)
      await this.#suffer({ ...episode, faults })
      if (episodeCount !== undefined) {
        await this.#untilWell(operator)
        if (!(await getsReceipts(this.#notes, HEAL_MS_MAX)))
          this.#wrong('The producers get no receipts after the fault.')
        const hasFailed = this.#wrongs.length + this.#cluster.unexpectedEnds.length > 0
        if (hasFailed || this.#episodes.length === episodeCount) return
      }
      await Promise.allSettled([pause(episode.quietMs), ...this.#pauses.splice(0)])
    }
  }

  async #suffer({ faults, durationMs }: Episode): Promise<void> {
    const { partitions } = this.#options
    const startMs = performance.now()
    for (const { kind } of faults) this.#faults.set(kind, (this.#faults.get(kind) ?? 0) + 1)
    const heals = await Promise.all(
      faults.map((fault) =>
        inflict(this.#cluster, fault, {
          topic: TOPIC,
          partitions,
          damage: this.#notes,
        }),
      ),
    )
    await pause(durationMs)
    await Promise.all(heals.map((heal) => heal()))
    this.#episodes.push({ kinds: faults.map(({ kind }) => kind), startMs, endMs: performance.now() })
  }

  /** Waits until the trimmer and each producer have succeeded once more. Success before the faults would say nothing about recovery. */
  async #untilWorking(trimmer: Trimmer, producerCount: number): Promise<void> {
    const successes = () => [trimmer.doneCount, ...[...this.#operations.values()].map(({ ok }) => ok)]
    const before = successes()
    await within(HEAL_MS_MAX, () => {
      const working = successes().filter((count, index) => count > (before[index] ?? 0))
      if (working.length <= producerCount)
        throw new Error('A producer or the trimmer fails after the last fault.')
    }).catch((error: unknown) => this.#wrong(String(error)))
  }

  /** Waits until every damaged disk has recovered. */
  async #untilWell(operator: Operator): Promise<void> {
    await eventually(
      () => {
        if (operator.whyNotWell !== undefined) throw new Error(operator.whyNotWell)
      },
      { timeoutMs: DISK_HEAL_MS_MAX },
    ).catch((error: unknown) =>
      this.#wrong(`Disks did not recover within ${DISK_HEAL_MS_MAX} ms: ${String(error)}`),
    )
  }

  /** Waits until all replicas are equal and all readers have caught up, then reads everything again. */
  async #settle(
    readers: readonly Reader[],
    { replicas, trimmer }: { readonly replicas: number; readonly trimmer: Trimmer },
  ): Promise<void> {
    const { urls } = this.#cluster
    this.#sampleMemory()
    let highWatermarks: ReadonlyMap<number, number>
    let begins: ReadonlyMap<number, number>
    try {
      highWatermarks = await untilInSync(urls, TOPIC, { replicas, timeoutMs: HEAL_MS_MAX })
      const partitions = highWatermarks.keys()
      begins = await untilEqualFirstOffsets(urls, TOPIC, { partitions, timeoutMs: HEAL_MS_MAX })
      for (const [partition, begin] of begins) trimmer.observed(partition, begin)
    } catch (error) {
      this.#wrong(`Not healed within ${HEAL_MS_MAX} ms: ${String(error)}`)
      return
    }
    await eventually(
      () => {
        const behind = readers.filter((reader) => !reader.hasReached(highWatermarks))
        if (behind.length > 0) throw new Error(`${behind.map(({ name }) => name).join(', ')} stay behind.`)
      },
      { timeoutMs: HEAL_MS_MAX },
    ).catch((error: unknown) => this.#wrong(String(error)))
    const differences = await compareBrokers(urls, TOPIC, {
      highWatermarks,
      begins,
      timeoutMs: HEAL_MS_MAX,
      record: (operation) => this.#record(operation),
    })
    for (const difference of differences) this.#wrong(difference)
  }

  #record(operation: Operation): void {
    this.#history.add(operation)
    if (operation.type === 'produce') this.#gaps.add(operation)
    this.#count(operation)
  }

  #count(operation: Operation): void {
    if (operation.type !== 'produce') return
    const counts = this.#operations.get(operation.producer) ?? { ok: 0, unknown: 0, failed: 0 }
    this.#operations.set(operation.producer, counts)
    counts[operation.outcome]++
  }

  #wrong(sentence: string): void {
    if (this.#wrongs.length < WRONGS_MAX) this.#wrongs.push(sentence)
    this.#options.say(`WRONG: ${sentence}`)
  }

  #sampleMemory(): void {
    for (const id of this.#cluster.ids) {
      const sample = this.#cluster.memoryOf(id)
      if (sample === undefined) continue
      const watch = this.#memory.get(id) ?? new MemoryWatch()
      this.#memory.set(id, watch)
      watch.add({ ...sample, atMs: performance.now() })
    }
  }
}
