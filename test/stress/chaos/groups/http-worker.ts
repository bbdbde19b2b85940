import { randomUUID } from 'node:crypto'
import { CLOCK_MARGIN } from '../../../support/history/groups/record-checks.ts'
import { showPlace } from '../../../support/history/observed-log.ts'
import { json } from '../../../system/api.ts'
import type { Consumer, Job, JobResult } from './consumer.ts'
import { groupPath } from './plan.ts'

interface Fetched {
  readonly delivery?: string
  readonly leaseMs: number
  readonly records: readonly Job[]
}

interface Settled {
  readonly lost: readonly string[]
  readonly leaseMs?: number
}

interface Delivery {
  readonly token: string
  readonly results: Map<Job, JobResult>
  readonly times: { askedMs: number; receivedMs: number; leaseEndMs: number; finishedMs: number }
}

const EXTEND_CHANCE = 0.05

/** Fetches, processes and settles jobs over HTTP. In an ordered group, each fetch borrows a partition. */
export class HttpWorker {
  readonly #consumer: Consumer
  readonly #path: string

  constructor(consumer: Consumer) {
    this.#consumer = consumer
    this.#path = groupPath(consumer.options.plan)
  }

  async run(): Promise<void> {
    const { signal, random } = this.#consumer.options
    let done: Delivery | undefined
    while (!signal.aborted || done !== undefined) {
      const delivery = await this.#fetch(done)
      done = undefined
      if (delivery === undefined) continue
      const death = await this.#process(delivery)
      delivery.times.finishedMs = performance.now()
      const isAllDone = [...delivery.results.values()].every(({ result }) => result === 'done')
      if (death !== undefined) await this.#die(delivery, death)
      else if (isAllDone && random.chance(0.5)) done = delivery
      else await this.#settle(delivery)
    }
  }

  /** The same request acknowledges `done`. */
  async #fetch(done: Delivery | undefined): Promise<Delivery | undefined> {
    const { caller, options } = this.#consumer
    const askedMs = performance.now()
    const reply = await caller.retried<Fetched>(
      `${this.#path}/fetch?wait=1s&limit=${1 + options.random.integer(20)}&done=${done?.token ?? ''}`,
      { method: 'POST', headers: options.random.chance(0.5) ? { 'idempotency-key': randomUUID() } : {} },
    )
    if (done !== undefined) this.#record(done, reply && (reply.headers.get('synod-lost') ?? '').split(/, ?/))
    if (reply?.body.delivery === undefined) return undefined
    const leaseEndMs = reply.startMs + reply.body.leaseMs * CLOCK_MARGIN
    return {
      token: reply.body.delivery,
      results: new Map(reply.body.records.map((job) => [job, { result: 'released' }])),
      times: { askedMs, receivedMs: reply.endMs, leaseEndMs, finishedMs: reply.endMs },
    }
  }

  /** Returns the cause if the worker dies. */
  async #process(delivery: Delivery): Promise<string | undefined> {
    const consumer = this.#consumer
    const { results, times } = delivery
    if (consumer.options.random.chance(EXTEND_CHANCE)) await this.#extend(delivery)
    for (const job of results.keys()) {
      if (performance.now() > times.leaseEndMs) break
      const outcome = await consumer.work(job)
      results.set(job, outcome)
      if (job.text.startsWith('lethal')) return 'lethal job'
      const fault = consumer.takeFault()
      if (fault === 'killed') return 'consumer killed'
      if (fault === 'frozen') {
        await consumer.outage()
        for (const [each, result] of results) results.set(each, { cause: 'consumer frozen', ...result })
      }
      if (outcome.result === 'failed' && consumer.options.plan.mode === 'ordered') break
    }
    return undefined
  }

  async #extend({ token, times }: Delivery): Promise<void> {
    const request = json('POST', { delivery: token, extend: true })
    const reply = await this.#consumer.caller.once<Settled>(`${this.#path}/settle`, request)
    if (reply?.body.leaseMs !== undefined && reply.body.lost.length === 0)
      times.leaseEndMs = reply.startMs + reply.body.leaseMs * CLOCK_MARGIN
  }

  async #die(delivery: Delivery, cause: string): Promise<void> {
    for (const [job, { result }] of delivery.results)
      if (result !== 'released') delivery.results.set(job, { result: 'abandoned', cause })
    this.#record(delivery, undefined)
    await this.#consumer.outage()
  }

  async #settle(delivery: Delivery): Promise<void> {
    const those = (wanted: JobResult['result']) =>
      [...delivery.results].filter(([, { result }]) => result === wanted)
    const request = json('POST', {
      delivery: delivery.token,
      done: those('done').map(([job]) => showPlace(job)),
      failed: those('failed').map(([job, { delayMs, cause }]) => ({
        record: showPlace(job),
        delayMs,
        reason: cause,
      })),
      rest: 'released',
    })
    const reply = await this.#consumer.caller.retried<Settled>(`${this.#path}/settle`, request)
    this.#record(delivery, reply?.body.lost)
  }

  /** `lost` is undefined if no broker confirmed the results. */
  #record({ results, times }: Delivery, lost: readonly string[] | undefined): void {
    for (const [job, result] of results) {
      const confirmedMs = lost?.includes(showPlace(job)) === false ? performance.now() : undefined
      this.#consumer.record(job, { ...times, ...result, confirmedMs })
    }
  }
}
