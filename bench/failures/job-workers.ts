import assert from 'node:assert/strict'
import { WebSocket } from 'ws'
import { createSynodClient, type SynodClient } from 'synod-client'
import { call, createTopic, json } from '../../test/system/api.ts'

const DEAD_LETTERS = 'dead-letters'
const RETRIES = { maxAttempts: 4, retryMs: 50, leaseMs: 5_000 }
const GROUPS = {
  queue: { mode: 'queue', config: RETRIES },
  keyed: { mode: 'queue', config: { ...RETRIES, order: 'key', deadLetterTopic: DEAD_LETTERS } },
  ordered: { mode: 'ordered', config: RETRIES },
}
const WORKERS_PER_GROUP = 2

const failsOnce = (job: number) => job % 20 === 0
const failsAlways = (job: number) => job % 500 === 499

interface Tally {
  readonly seen: Set<number>
  readonly done: Set<number>
  repeats: number
}

/** A subscriber, and workers of each kind of group, for a topic whose records are numbers. Some of these jobs fail. */
export class JobWorkers {
  readonly #urls: string[]
  readonly #topic: string
  readonly #client: SynodClient
  readonly #stop = new AbortController()
  readonly #running: Promise<unknown>[] = []
  readonly #tallies = new Map<string, Tally>()
  readonly #errors: string[] = []

  constructor(urls: string[], topic: string) {
    this.#urls = urls
    this.#topic = topic
    this.#client = createSynodClient(urls, { WebSocket, onWarning: () => undefined })
  }

  async start(): Promise<void> {
    await createTopic(this.#urls[0]!, DEAD_LETTERS)
    for (const [name, spec] of Object.entries(GROUPS)) {
      const { status, body } = await call(this.#urls[0]!, this.#pathOf(name), json('PUT', spec))
      assert.equal(status, 201, JSON.stringify(body))
      this.#run(name, (tally) =>
        Promise.all(Array.from({ length: WORKERS_PER_GROUP }, (_, turn) => this.#work(name, tally, turn))),
      )
    }
    this.#run('subscriber', async (tally) => {
      for await (const { text } of this.#client.subscribe(this.#topic, { signal: this.#stop.signal }))
        finish(tally, Number(text))
    })
  }

  /** How many finished jobs came again since the last call. */
  takeRepeats(): string {
    const counts = Array.from(this.#tallies, ([name, { repeats }]) => `${name} ${repeats}`)
    for (const tally of this.#tallies.values()) tally.repeats = 0
    return counts.join(', ')
  }

  /** Throws unless each of these jobs is done or parked, and the groups have nothing left. Returns a summary. */
  async check(jobs: readonly number[]): Promise<string> {
    assert.deepEqual(this.#errors, [])
    for (const [name, { seen, done }] of this.#tallies) {
      const open = jobs.filter((job) => !done.has(job) && !(failsAlways(job) && seen.has(job)))
      assert.equal(open.length, 0, `${name} has not finished ${open.length} jobs, such as ${open[0]}`)
    }
    const hopeless = jobs.filter(failsAlways)
    const counts = [`${hopeless.length} jobs always fail`]
    for (const [name, { config }] of Object.entries(GROUPS)) {
      const { body } = await call(this.#urls[0]!, this.#pathOf(name))
      assert.deepEqual([body['lag'], body['lost']], [0, 0], `${name}: ${JSON.stringify(body)}`)
      const parked = await ('deadLetterTopic' in config ? this.#deadLetters() : this.#parked(name))
      const forgotten = hopeless.filter((job) => !parked.includes(job))
      assert.equal(forgotten.length, 0, `${name} has not parked the jobs ${forgotten.join(', ')}`)
      counts.push(`${name} has parked ${parked.length}`)
    }
    return counts.join(', ')
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await Promise.all(this.#running)
  }

  async #parked(group: string): Promise<number[]> {
    const { body } = await call(this.#urls[0]!, `${this.#pathOf(group)}/records?state=parked&limit=1000`)
    return (body['items'] as { text: string }[]).map(({ text }) => Number(text))
  }

  async #deadLetters(): Promise<number[]> {
    const jobs: number[] = []
    for await (const { text } of this.#client.stream(DEAD_LETTERS)) jobs.push(Number(text))
    return jobs
  }

  #pathOf(group: string): string {
    return `/v1/topics/${this.#topic}/groups/${group}`
  }

  #run(name: string, consume: (tally: Tally) => Promise<unknown>): void {
    const tally = { seen: new Set<number>(), done: new Set<number>(), repeats: 0 }
    this.#tallies.set(name, tally)
    this.#running.push(
      consume(tally).catch((error: unknown) => this.#errors.push(`${name}: ${String(error)}`)),
    )
  }

  /** The workers of a group prefer different brokers. */
  #work(group: string, tally: Tally, turn: number): Promise<void> {
    const urls = [...this.#urls.slice(turn), ...this.#urls.slice(0, turn)]
    const client = createSynodClient(urls, { WebSocket, onWarning: () => undefined })
    const options = { group, concurrency: 16, signal: this.#stop.signal, onError: () => undefined }
    return client.work(this.#topic, options, ({ text }) => {
      const job = Number(text)
      const isFirst = !tally.seen.has(job)
      tally.seen.add(job)
      if (failsAlways(job) || (isFirst && failsOnce(job))) throw new Error('The job has failed.')
      finish(tally, job)
    })
  }
}

function finish(tally: Tally, job: number): void {
  if (tally.done.has(job)) tally.repeats++
  tally.done.add(job)
}
