import { createSynodClient, type GroupRecord, type SynodClient } from 'synod-client'
import { showPlace } from '../../../support/history/observed-log.ts'
import type { Consumer, JobResult } from './consumer.ts'
import { JOBS } from './plan.ts'
import { WebSocket } from '../credentials.ts'

const CONCURRENCY = 4
const CLOSED_PORT = 'ws://127.0.0.1:1'

/** Runs a pipeline as a user would write it, with `work` and `produce` of the TypeScript client. */
export async function runLibraryWorker(consumer: Consumer): Promise<void> {
  const { signal, name, wrong } = consumer.options
  const lives: Promise<void>[] = []
  while (!signal.aborted) {
    const worker = new LibraryWorker(consumer)
    lives.push(worker.run().catch((error: unknown) => wrong(`${name} stopped: ${String(error)}`)))
    await worker.ended
    await consumer.outage()
  }
  await Promise.all(lives)
}

/** The library's timers cannot be stopped, so a killed or frozen worker loses its sockets instead. */
class LibraryWorker {
  readonly ended: Promise<unknown>
  readonly #consumer: Consumer
  readonly #client: SynodClient
  readonly #kill = new AbortController()
  readonly #signal: AbortSignal
  readonly #askedMs = performance.now()
  #socket: WebSocket | undefined
  #outages = 0

  constructor(consumer: Consumer) {
    this.#consumer = consumer
    this.#signal = AbortSignal.any([consumer.options.signal, this.#kill.signal])
    this.ended = new Promise((resolve) => this.#signal.addEventListener('abort', resolve))
    const construct = (_target: unknown, [url, protocols]: [string, string[]]): WebSocket =>
      (this.#socket = new WebSocket(this.#outages > 0 ? CLOSED_PORT : url, protocols))
    this.#client = createSynodClient(consumer.options.urls, {
      WebSocket: new Proxy<typeof WebSocket>(WebSocket, { construct }),
      tryMs: 2_000,
      onWarning: () => undefined,
    })
  }

  run(): Promise<void> {
    const group = this.#consumer.options.plan.name
    const options = { group, concurrency: CONCURRENCY, signal: this.#signal, onError: () => undefined }
    return this.#client.work(JOBS, options, async (record) => {
      const receivedMs = performance.now()
      const outcome = await this.#work(record)
      // The library does not reveal when a lease ends, so the history claims none.
      const times = {
        askedMs: this.#askedMs,
        receivedMs,
        leaseEndMs: receivedMs,
        finishedMs: performance.now(),
      }
      this.#consumer.record({ ...record, key: '' }, { cause: 'ack lost', ...times, ...outcome })
      if (outcome.result !== 'done') throw new Error(outcome.cause)
    })
  }

  async #work(record: GroupRecord): Promise<JobResult> {
    const consumer = this.#consumer
    const fault = consumer.takeFault()
    if (fault === 'frozen') {
      this.#disconnect()
      await consumer.outage()
      this.#outages--
    }
    const outcome = await this.#client
      .produce(consumer.options.plan.outputTopic!, [{ text: showPlace(record) }], { from: record })
      .then(
        () => consumer.work({ text: '' }),
        (): JobResult => ({ result: 'failed', cause: 'output failed' }),
      )
    if (fault === 'killed') {
      this.#disconnect()
      this.#kill.abort()
    }
    if (this.#kill.signal.aborted) return { result: 'abandoned', cause: 'consumer killed' }
    return fault === 'frozen' || this.#outages > 0 ? { ...outcome, cause: 'consumer frozen' } : outcome
  }

  #disconnect(): void {
    this.#outages++
    this.#socket?.terminate()
  }
}
