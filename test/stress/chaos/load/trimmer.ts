import type { TopicId } from '../../../../src/base/ids.ts'
import type { ProduceOperation } from '../../../support/history/operation.ts'
import type { Random } from '../../../support/random.ts'
import { TrimOracle } from '../../../sim/brokers/oracles/trim-oracle.ts'
import { call, json } from '../../../system/api.ts'
import { isUnexpected } from './sending.ts'

interface TrimmerOptions {
  readonly urls: readonly string[]
  readonly topic: string
  readonly partitions: number
  readonly random: Random
  /** Minimum retention. With null, only explicit trims remove records. */
  readonly retentionMs: number | null
  /** The time since the broker last started or was given new replicas. */
  heldMs(broker: number): number
  /** Reports records that disappeared without cause, or reappeared after a trim. */
  wrong(sentence: string): void
}

export interface TrimCounts {
  /** Trim requests that succeeded, and those with an unknown outcome. */
  readonly done: number
  readonly unknown: number
  /** Why records are gone in some partition. */
  readonly reasons: ReadonlySet<'trim' | 'retention'>
}

const ROUND_MS = 200
const ORDER_MS_MAX = 5_000
/** Records may remain for twice the retention, and faults may delay trimming further. */
const LATE_MS_MAX = 60_000
/** Consecutive checks that may find expired records. After a long outage, a new leader needs time before it trims. */
const LATE_LOOKS_MAX = 3
/** Usually trim only records that up-to-date readers have already received. */
const TO_THE_END_CHANCE = 0.2

/** When the first offset of a partition advanced. Each advance is only known to lie between two reads. */
export class Advances {
  readonly #between: { readonly fromMs: number; readonly toMs: number }[] = []
  #last = { logStart: Infinity, askedMs: 0 }

  observe(logStart: number, askedMs: number, answeredMs: number): void {
    if (logStart > this.#last.logStart) this.#between.push({ fromMs: this.#last.askedMs, toMs: answeredMs })
    this.#last = { logStart, askedMs }
  }

  /** The latest possible time of the first advance that certainly followed `atMs`. */
  firstAfter(atMs: number): number | undefined {
    return this.#between.find(({ fromMs }) => fromMs >= atMs)?.toMs
  }
}

/** Trims every second partition as an operator would, and checks every first offset that a client observes. */
export class Trimmer {
  readonly #options: TrimmerOptions
  readonly #truth: TrimOracle
  readonly #topic: { readonly id: TopicId; readonly name: string }
  /** One more than the highest offset that was acknowledged, by partition. */
  readonly #ends = new Map<number, number>()
  readonly #done: Promise<void>
  /** How often in a row each partition was found to begin with records that are too old. */
  readonly #lateLooks = new Map<number, number>()
  readonly #advances = new Map<number, Advances>()
  readonly #counts = { done: 0, unknown: 0 }
  #isStopping = false

  constructor(options: TrimmerOptions) {
    this.#options = options
    this.#topic = { id: options.topic as TopicId, name: options.topic }
    this.#truth = new TrimOracle({
      judge: {
        demand: (isKept, _rule, detail) => {
          if (!isKept) options.wrong(detail())
        },
      },
      latestWallMs: Date.now,
      retentionMs: () => options.retentionMs,
    })
    this.#done = this.#run()
  }

  /** Records an acknowledged write, to determine later which records may have been removed. */
  stored({ outcome, startMs, records }: ProduceOperation): void {
    if (outcome !== 'ok') return
    const atMs = Date.now() - (performance.now() - startMs)
    for (const { partition, offset } of records) {
      if (partition === undefined || offset === undefined) continue
      this.#ends.set(partition, Math.max(this.#ends.get(partition) ?? 0, offset + 1))
      this.#truth.stored(this.#topic, partition, { offset, atMs })
    }
  }

  /** Checks a first offset that a client observed. */
  observed(partition: number, logStart: number): void {
    this.#truth.reported(this.#topic, partition, logStart)
  }

  get doneCount(): number {
    return this.#counts.done
  }

  async stop(): Promise<void> {
    this.#isStopping = true
    await this.#done
  }

  /** Records for each partition the offset below which readers need not have seen records. */
  finish(trimmed: (partition: number, below: number) => void): TrimCounts {
    const reasons = this.#truth.finish({
      trimmed: (_topic, partition, below) => trimmed(partition, below),
    })
    return { ...this.#counts, reasons }
  }

  async #run(): Promise<void> {
    while (!this.#isStopping) {
      await new Promise((resolve) => setTimeout(resolve, ROUND_MS))
      const { random, urls, topic, partitions } = this.#options
      const any = random.integer(partitions)
      const isOrder = random.chance(0.5)
      // The other partitions verify that nothing disappears without a request. A single partition is always trimmed.
      const partition = isOrder ? Math.min(any | 1, partitions - 1) : any
      const path = `${random.pick(urls)}/v1/topics/${topic}/partitions/${partition}`
      await (isOrder ? this.#order(path, partition) : this.#look(path, partition))
    }
  }

  async #order(path: string, partition: number): Promise<void> {
    const { random } = this.#options
    const end = this.#ends.get(partition) ?? 0
    const begin = this.#truth.shownFrom(this.#topic, partition)
    const below = random.chance(TO_THE_END_CHANCE) ? end : Math.floor((begin + end) / 2)
    const beforeOffset = begin + random.integer(Math.max(0, below - begin) + 1)
    this.#truth.ordered(this.#topic, partition, beforeOffset)
    const answer = await this.#ask(`${path}/trim`, json('POST', { beforeOffset }))
    if (answer === undefined) {
      this.#counts.unknown++
      return
    }
    this.#truth.done(this.#topic, partition, Number(answer['logStart']))
    this.#counts.done++
  }

  /** A read of the latest state must not show records that were trimmed earlier. */
  async #look(path: string, partition: number): Promise<void> {
    const shownFrom = this.#truth.shownFrom(this.#topic, partition)
    const askedMs = Date.now()
    const answer = await this.#ask(`${path}/offsets?consistency=linearizable`, {})
    if (answer === undefined) return
    const logStart = Number(answer['logStart'])
    this.observed(partition, logStart)
    if (logStart < shownFrom)
      this.#options.wrong(
        `Partition ${partition} begins at ${logStart}, and was trimmed up to ${shownFrom} before.`,
      )
    const advances = this.#advances.get(partition) ?? new Advances()
    this.#advances.set(partition, advances)
    advances.observe(logStart, askedMs, Date.now())
    await this.#judgeAge(path, partition, logStart)
  }

  async #judgeAge(path: string, partition: number, logStart: number): Promise<void> {
    const { retentionMs, wrong } = this.#options
    const storedMs = this.#truth.storedMs(this.#topic, partition, logStart)
    if (retentionMs === null || storedMs === undefined) return
    const ageMs = Math.round(Date.now() - storedMs)
    // While trimming is delayed, new records get no checkpoint. They age from the trim that gives them one.
    const markedMs = this.#advances.get(partition)?.firstAfter(storedMs) ?? storedMs
    const dueMs = Math.max(storedMs + retentionMs, markedMs) + retentionMs
    const isLate = Date.now() > dueMs + LATE_MS_MAX && (await this.#leaderMayTrim(path, retentionMs))
    const lateLooks = isLate ? (this.#lateLooks.get(partition) ?? 0) + 1 : 0
    this.#lateLooks.set(partition, lateLooks)
    if (lateLooks >= LATE_LOOKS_MAX)
      wrong(
        `Partition ${partition} begins at ${logStart}, which is ${ageMs} ms old and kept for ${retentionMs}.`,
      )
  }

  /** A broker distrusts dates after a start, and trims only what it has itself held for `retentionMs`. */
  async #leaderMayTrim(path: string, retentionMs: number): Promise<boolean> {
    const leader = (await this.#ask(`${path}/paxos`, {}))?.['leader']
    return leader !== undefined && this.#options.heldMs(Number(leader)) > retentionMs + LATE_MS_MAX
  }

  /** Returns undefined if the result is unavailable. */
  async #ask(address: string, request: RequestInit): Promise<Record<string, unknown> | undefined> {
    try {
      const signal = AbortSignal.timeout(ORDER_MS_MAX)
      const { status, body } = await call(address, '', { ...request, signal })
      if (status === 200) return body
      if (isUnexpected(status)) this.#options.wrong(`${address} answered ${status}: ${JSON.stringify(body)}`)
    } catch {
      // The broker is down.
    }
    return undefined
  }
}
