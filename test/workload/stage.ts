import { setMaxListeners } from 'node:events'
import { WebSocket } from 'ws'
import { createApi } from 'synod-client/api'
import { createSynodClient, NoResponse, SynodProblem, type Problem, type SynodClient } from 'synod-client'
import { hashPartition } from '../../src/services/log/port/partitioner.ts'
import { KafkaLink } from '../api/kafka/support/link.ts'
import { Violation } from '../sim/harness/judge.ts'
import type { Random } from '../support/random.ts'
import type { Effects } from './meetings.ts'
import type { Entry, Model } from './model.ts'
import { consumerDelayOf, hasPriorities, type Feature, type Mishap, type Plan } from './plan.ts'

const RETRY_MS = 100
const TRY_MS = 4_000
/** A request that the client has given up arrives at most this late. */
export const LATE_MS_MAX = 600
const LARGE_BYTES = 70_000
/** A short last block of the archive is replaced by a longer one, until it has a few of these records. */
const MEDIUM = { bytes: 3_000, every: 4 }
/** Longer than any fault, and than the growing pauses of the brokers' own retries. */
const PATIENCE_MS = 150_000
/** After waiting this long for progress, a run asks for a healthy cluster. Nothing promises progress without a majority. */
const FAULTY_WAIT_MS = 30_000

/** An operator may be draining a broker. A new archive needs all brokers, and its store. */
export const CREATION_OBSTACLES = ['not-enough-brokers', 'archive-not-ready'] as const

/** All that the workload knows of its world. The brokers are simulated, or real processes. */
export interface Target {
  readonly urls: readonly string[]
  readonly kafkaAddresses: readonly string[]
  /** It has the grant `admin`. */
  readonly key: string
  readonly replicationFactor: number | undefined
  /** How long a run waits for progress, if `PATIENCE_MS` is too short for this world. */
  readonly patienceMs?: number
  /** The address at which the brokers reach the receivers of webhooks. Default: loopback. */
  readonly receiverAddress?: string
  /** Starts no new fault until `ended` settles. The simulator needs no such pause, because its faults end by themselves. */
  pauseFaults?(ended: Promise<void>): void
  /** Crashes a broker in a moment, for a step that comes after the simulator's faults have ended. */
  crashSoon?(): void
  /** Whether an injected fault explains the text of an 'archive-damaged'. */
  explainsDamage?(text: string): boolean
  /** Undefined once all records are only in the archive. Only the simulator can tell. */
  whyNotArchived?(): string | undefined
}

/** What all generations of the topics share. */
export interface Run {
  readonly target: Target
  readonly plan: Plan
  readonly random: Random
  /** The topic that groups consume, and the topic of their outputs. */
  readonly topics: readonly [inputs: string, outputs: string]
  readonly effects: Effects
  /** Ends the run. */
  fail(error: unknown): void
  recordCount: number
}

type WhyNot = () => Promise<string | undefined> | string | undefined

/** A call that failed in a way that faults explain. */
export class Failure {
  /** Undefined without a response. */
  readonly problem: Problem | undefined
  /** The call certainly had no effect. */
  readonly isDefinite: boolean

  constructor(error: SynodProblem | NoResponse) {
    this.problem = error instanceof SynodProblem ? error.problem : undefined
    this.isDefinite =
      error instanceof SynodProblem ? error.problem.sideEffects === 'none' : !error.mayHaveArrived
  }
}

export function isExplainedDamage(target: Target, { code, detail }: Pick<Problem, 'code' | 'detail'>) {
  return code === 'archive-damaged' && target.explainsDamage?.(detail) === true
}

export function sleep(delayMs: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, delayMs))
}

/** What the actors share during one generation of the topics, from their creation or restore to their deletion. */
export class Stage {
  readonly run: Run
  readonly plan: Plan
  readonly random: Random
  readonly model: Model
  readonly inputs: string
  readonly outputs: string
  readonly partitionCounts = new Map<string, number>()
  /** For each group, whether it must do a job for this input. */
  readonly groups = new Map<string, (input: Entry) => boolean>()
  /** Afterwards, workers only catch up, and there are no mishaps. */
  isLoading = true
  #loadingSinceMs: number | undefined
  readonly #stopping = new AbortController()
  readonly signal = this.#stopping.signal
  readonly #running = new Set<{ readonly name: string; readonly isLoad: boolean }>()

  constructor(run: Run, model: Model) {
    this.run = run
    this.plan = run.plan
    this.random = run.random
    this.model = model
    ;[this.inputs, this.outputs] = run.topics
    setMaxListeners(0, this.signal)
  }

  has(feature: Feature): boolean {
    return this.plan.features.includes(feature)
  }

  met(topic: string, feature: Feature): void {
    this.run.effects.get(topic)!.add(feature)
  }

  get consumerDelayMs(): number {
    return consumerDelayOf(this.plan)
  }

  /** Calls `start` when consumers are to begin. */
  startConsumer(start: () => unknown): unknown {
    if (this.consumerDelayMs === 0) return start()
    return this.spawn('late consumer', () => sleep(this.consumerDelayMs).then(start), true)
  }

  /** Nothing goes wrong at a client after the load has ended. */
  chance(rate: number): boolean {
    return this.isLoading && this.random.chance(rate)
  }

  mishap(kind: Mishap): boolean {
    return this.plan.mishaps.includes(kind) && this.chance(this.plan.mishapRate)
  }

  rest(meanMs: number): Promise<void> {
    return sleep(Math.min(3 * meanMs, this.random.exponential(meanMs)))
  }

  /** A client of the real library, which starts at a random broker. */
  connect({ urls = this.run.target.urls, key = this.run.target.key } = {}) {
    const sockets: WebSocket[] = []
    const first = this.random.integer(urls.length)
    const client = createSynodClient([...urls.slice(first), ...urls.slice(0, first)], {
      shareRequests: true,
      apiKey: key,
      tryMs: TRY_MS,
      onWarning: () => {},
      fetch: (url, init) => this.#fetch(url, init, sockets),
      WebSocket: class extends WebSocket {
        constructor(url: string, protocol: string, options?: object) {
          super(url, protocol, options)
          sockets.push(this)
        }
      },
    })
    const send: SynodClient['send'] = (request) => client.send(request, { isRepeatable: true })
    return Object.assign(client, { api: createApi(urls[0]!, { fetch: send }) })
  }

  connectKafka(): KafkaLink {
    const { kafkaAddresses, key, urls } = this.run.target
    const login = { key, isTls: urls[0]!.startsWith('https') }
    return new KafkaLink(kafkaAddresses, this.random.integer(kafkaAddresses.length), login)
  }

  async #fetch(
    url: Parameters<typeof fetch>[0],
    init: RequestInit | undefined,
    sockets: WebSocket[],
  ): Promise<Response> {
    // Only a request with an identity is safe if it arrives after its retry.
    if (!/idempotency-key|producer-id/.test(Object.keys(init?.headers ?? {}).join())) return fetch(url, init)
    const sendLater = () => sleep(this.random.between(0, LATE_MS_MAX)).then(() => fetch(url, init))
    const discard = (sending: Promise<Response>) => sending.then((each) => each.arrayBuffer()).catch(() => {})
    if (sockets.length > 0 && this.mishap('reconnects')) {
      sockets.pop()!.terminate()
      return sendLater()
    }
    if (this.mishap('late')) void discard(sendLater())
    else if (this.mishap('lost')) await discard(fetch(url, init))
    else return fetch(url, init)
    throw new Error('The workload has broken the connection.')
  }

  /** Registers a record before it is sent. By default it has one of the few keys that all writers use. */
  draft(fields: Partial<Entry> = {}): Entry {
    const id = `r${++this.run.recordCount}`
    const { topic = this.anyTopic(), key = fields.job === undefined ? this.anyKey() : id } = fields
    const partition = hashPartition(
      'murmur2',
      this.#hasPriorities(topic) ? id : key,
      this.partitionCounts.get(topic)!,
    )
    const sentAtMs = performance.now()
    const times = { sentAtMs, settledAtMs: Infinity, showsFromMs: sentAtMs }
    return this.model.add({
      id,
      topic,
      key,
      partition,
      isTombstone: false,
      fate: 'unknown',
      ...times,
      ...fields,
    })
  }

  /** The record as the library takes it. Its value is its id, in an array if it needs JSON. A tombstone has its id in a header. */
  recordOf({ id, topic, key, partition, isTombstone }: Entry, mayBeLarge = false) {
    const place = this.#hasPriorities(topic) ? { priority: partition } : { partition }
    if (isTombstone) return { key, ...place, headers: { id } }
    const isLarge = mayBeLarge && this.random.chance(this.plan.largeRate)
    // This is not random, because a retry must send the same record.
    const isMedium = this.has('archive') && Number(id.slice(1)) % MEDIUM.every === 0
    const text = id.padEnd(isLarge ? LARGE_BYTES : isMedium ? MEDIUM.bytes : 0)
    return this.has('schemas') ? { key, ...place, value: [text] } : { key, ...place, text }
  }

  #hasPriorities(topic: string): boolean {
    return topic === this.inputs && hasPriorities(this.plan)
  }

  anyTopic(): string {
    return this.random.chance(0.8) ? this.inputs : this.outputs
  }

  anyKey(): string {
    return `k${this.random.integer(this.plan.keyCount)}`
  }

  /** Throws if the call fails with a problem that is neither `expected` nor explained by faults. */
  async attempt<Value>(call: Promise<Value>, ...expected: string[]): Promise<Value | Failure> {
    try {
      return await call
    } catch (error) {
      if (error instanceof NoResponse) return new Failure(error)
      if (!(error instanceof SynodProblem)) throw error
      const { code, retryable } = error.problem
      if (code === 'topic-closed' && this.has('closing')) return new Failure(error)
      if (isExplainedDamage(this.run.target, error.problem)) return new Failure(error)
      if (code !== 'internal' && (retryable || code === 'outcome-unknown' || expected.includes(code)))
        return new Failure(error)
      throw new Violation('rejection', `a correct client got ${JSON.stringify(error.problem)}`)
    }
  }

  /** Repeats the call until it succeeds, or fails with one of the `final` codes. */
  async insist<Value>(call: () => Promise<Value>, ...final: string[]): Promise<Value | Failure> {
    for (let isDefinite = true; ; await sleep(RETRY_MS)) {
      this.signal.throwIfAborted()
      const result = await this.attempt(call(), ...final)
      if (!(result instanceof Failure)) return result
      isDefinite &&= result.isDefinite
      if (final.includes(result.problem?.code ?? '')) return Object.assign(result, { isDefinite })
    }
  }

  /** Repeats the call until it succeeds. */
  must<Value>(call: () => Promise<Value>): Promise<Value> {
    return this.insist(call) as Promise<Value>
  }

  /** Waits until `whyNot` returns undefined. Its last reason becomes the violation. */
  until(whyNot: WhyNot): Promise<void> {
    const { target } = this.run
    const polling = this.#poll(whyNot)
    if (target.pauseFaults === undefined) return polling
    const timer = setTimeout(() => target.pauseFaults?.(polling), FAULTY_WAIT_MS)
    return polling.finally(() => clearTimeout(timer))
  }

  async #poll(whyNot: WhyNot): Promise<void> {
    const { patienceMs = PATIENCE_MS } = this.run.target
    const endMs = performance.now() + patienceMs
    for (let pauseMs = RETRY_MS; ; pauseMs = Math.min(1.5 * pauseMs, 10_000)) {
      const reason = await whyNot()
      if (reason === undefined) return
      if (performance.now() > endMs) throw new Violation('progress', `after ${patienceMs} ms ${reason}`)
      await sleep(pauseMs)
    }
  }

  /** Runs an actor. One that `isLoad` ends by itself when the load does, and the others at `signal`. */
  spawn(name: string, act: () => Promise<unknown>, isLoad = false): void {
    const actor = { name, isLoad }
    this.#running.add(actor)
    void act()
      .catch((error: unknown) => {
        const isStopped = this.signal.aborted && !(error instanceof Violation)
        if (!isStopped && !this.model.isClosed) this.run.fail(error)
      })
      .finally(() => this.#running.delete(actor))
  }

  /** Runs an actor that repeats a step until the load ends. */
  repeat(name: string, meanMs: number, step: () => Promise<unknown>): void {
    const act = async () => {
      for (
        await this.rest(meanMs / 3);
        this.isLoading;
        await this.rest(Math.min(5_000, meanMs * this.#slowness))
      )
        await step()
    }
    this.spawn(name, act, true)
  }

  /** Faults can delay a backup for long. The load goes on meanwhile, but ever more slowly. */
  get #slowness(): number {
    this.#loadingSinceMs ??= performance.now()
    const durationMs = this.plan.durationMs + this.consumerDelayMs
    return Math.max(1, (performance.now() - this.#loadingSinceMs) / durationMs) ** 2
  }

  endLoad(): Promise<void> {
    this.isLoading = false
    return this.#untilEnded(({ isLoad }) => isLoad)
  }

  stop(): Promise<void> {
    this.isLoading = false
    this.#stopping.abort()
    return this.#untilEnded(() => true)
  }

  #untilEnded(isAwaited: (actor: { readonly isLoad: boolean }) => boolean): Promise<void> {
    return this.until(() => {
      const actor = [...this.#running].find(isAwaited)
      return actor && `the ${actor.name} still waits`
    })
  }
}

export type Client = ReturnType<Stage['connect']>
