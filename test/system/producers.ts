import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import type { TestContext } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import type { DevCluster } from '../support/dev-cluster.ts'
import { within } from '../support/eventually.ts'

/** The receipt for one value. */
export interface Acknowledged {
  readonly value: string
  readonly partition: number
  readonly offset: number
}

interface Problem {
  readonly code?: string
  readonly retryable?: boolean
}

/**
 * Produces numbered values in order until it is stopped. Retries idempotently on the next broker, so every value must
 * be stored exactly once.
 */
export class LoadProducer {
  readonly acknowledged: Acknowledged[] = []
  /** Longest time between two acknowledgements, ms. */
  longestGapMs = 0
  readonly #urls: () => readonly string[]
  readonly #topic: string
  readonly #name: string
  readonly #form: 'key' | 'sequence'
  readonly #pauseMs: number
  readonly #done: Promise<void>
  #isStopping = false
  #isAbandoned = false
  #turn = 0

  /** `form` selects deduplication by idempotency key or by sequence number. `pauseMs` passes between two values. */
  constructor(options: {
    urls: () => readonly string[]
    topic: string
    name: string
    form?: 'key' | 'sequence'
    pauseMs?: number
  }) {
    this.#urls = options.urls
    this.#topic = options.topic
    this.#name = options.name
    this.#form = options.form ?? 'key'
    this.#pauseMs = options.pauseMs ?? 0
    this.#done = this.#run()
  }

  /** Finishes the value in flight. */
  async stop(): Promise<void> {
    this.#isStopping = true
    await this.#done
  }

  /** Abandons the value in flight, so that a failed test does not retry forever. */
  abandon(): void {
    this.#isStopping = true
    this.#isAbandoned = true
    this.#done.catch(() => {})
  }

  async #run(): Promise<void> {
    let lastMs = performance.now()
    for (let i = 0; !this.#isStopping; i++) {
      const value = `${this.#name}-${i}`
      this.acknowledged.push(await this.#store(value, this.#identity(i)))
      const nowMs = performance.now()
      this.longestGapMs = Math.max(this.longestGapMs, nowMs - lastMs)
      lastMs = nowMs
      if (this.#pauseMs > 0) await sleep(this.#pauseMs)
    }
  }

  #identity(sequence: number): Record<string, string> {
    if (this.#form === 'key') return { 'idempotency-key': randomUUID() }
    return { 'producer-id': this.#name, 'producer-epoch': '0', 'producer-seq': String(sequence) }
  }

  async #store(value: string, identity: Record<string, string>): Promise<Acknowledged> {
    for (;;) {
      if (this.#isAbandoned) throw new Error(`The producer of ${value} was abandoned.`)
      const urls = this.#urls()
      const url = urls[this.#turn % urls.length]!
      try {
        const response = await fetch(`${url}/v1/topics/${this.#topic}/records`, {
          method: 'POST',
          body: value,
          headers: { 'content-type': 'text/plain', ...identity },
          signal: AbortSignal.timeout(8_000),
        })
        const body = (await response.json()) as Acknowledged & Problem
        if (response.ok) return { value, partition: body.partition, offset: body.offset }
        if (body.retryable !== true && body.code !== 'outcome-unknown')
          throw new Error(`${response.status} ${JSON.stringify(body)}`)
      } catch (error) {
        // A broker that is gone breaks the connection; its idempotency fields make it safe to try the next one.
        if (!(error instanceof TypeError) && !(error instanceof DOMException)) throw error
      }
      this.#turn++
      await sleep(10)
    }
  }
}

/** Waits until the producers together have more than `count` acknowledgements. */
export async function acknowledgedBeyond(producers: readonly LoadProducer[], count: number): Promise<void> {
  await within(30_000, () => {
    const done = producers.reduce((sum, producer) => sum + producer.acknowledged.length, 0)
    assert.ok(done > count, `${done} of ${count} are acknowledged`)
  })
}

/** Waits for more than `count` further acknowledgements. */
export function acknowledgedMore(producers: readonly LoadProducer[], count: number): Promise<void> {
  return acknowledgedBeyond(producers, producers.flatMap(({ acknowledged }) => acknowledged).length + count)
}

/**
 * Starts one producer per form on the topic 'orders'. They end with the test, even if it fails. Without a pause, they would take
 * the CPU from the restarts and moves that the test waits for.
 */
export function startProducers(
  t: TestContext,
  cluster: DevCluster,
  forms: readonly ('key' | 'sequence')[],
  pauseMs = 30,
) {
  const urls = () => cluster.brokers().map(({ url }) => url)
  const producers = forms.map(
    (form, at) => new LoadProducer({ urls, topic: 'orders', name: 'abcde'[at]!, form, pauseMs }),
  )
  t.after(() => producers.forEach((producer) => producer.abandon()))
  return producers
}
