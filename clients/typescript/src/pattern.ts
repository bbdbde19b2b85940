import { pause } from './brokers.ts'
import { Connector } from './connector.ts'
import { SILENCE_MS } from './feed.ts'
import type { Credit } from './frames.ts'
import { SynodProblem } from './problem.ts'
import type { Reachability } from './reachability.ts'
import type { RecordBatch, SynodRecord } from './records.ts'
import { Session } from './session.ts'
import { SharedSockets } from './shared-sockets.ts'
import { SID } from './socket.ts'
import { eachBatch, eachRecord, type EachBatchOptions, type EachRecordOptions } from './subscribe.ts'

/** The default flow-control credit per topic. It is small, because a pattern can match a thousand topics. */
const TOPIC_CREDIT: Credit = { records: 500, bytes: 256 * 1_024 }
/** The pause before resubscribing to a deleted or forbidden topic. By then, the topic list shows whether it is still there. */
const RELIST_MS = 1_000

function isPattern(topic: string): boolean {
  return topic.includes('*')
}

/** `options.topic` is a name or a pattern. */
export function subscribeRecords(
  options: EachRecordOptions,
  reachability: Reachability,
): AsyncGenerator<SynodRecord, void, void> {
  return (isPattern(options.topic) ? eachRecordOfPattern : eachRecord)(options, reachability)
}

export function subscribeBatches(
  options: EachBatchOptions,
  reachability: Reachability,
): AsyncGenerator<RecordBatch, void, void> {
  return (isPattern(options.topic) ? eachBatchOfPattern : eachBatch)(options, reachability)
}

async function* eachRecordOfPattern(
  options: EachRecordOptions,
  reachability: Reachability,
): AsyncGenerator<SynodRecord, void, void> {
  const limit = (options.credit ?? TOPIC_CREDIT).records
  for await (const { records } of eachBatchOfPattern({ ...options, limit, waitMs: 0 }, reachability))
    for (const record of records) {
      if (options.signal?.aborted === true) return
      yield record
    }
}

/** Yields batches from all matching topics. Each batch has the records of one topic, and a cursor that covers all topics. */
async function* eachBatchOfPattern(
  options: EachBatchOptions,
  reachability: Reachability,
): AsyncGenerator<RecordBatch, void, void> {
  if (options.until !== undefined) throw new TypeError('A pattern has no end, so it takes no `until`.')
  const stop = new AbortController()
  const abort = (): void => stop.abort()
  if (options.signal?.aborted === true) return
  const follower = new PatternFollower(options, reachability, stop.signal)
  options.signal?.addEventListener('abort', abort)
  try {
    yield* follower.batches()
  } finally {
    options.signal?.removeEventListener('abort', abort)
    abort()
  }
}

/** Follows all topics that match a pattern. The broker only lists them; each gets an ordinary subscription with its own cursor. */
class PatternFollower {
  readonly #options: EachBatchOptions
  readonly #reachability: Reachability
  readonly #signal: AbortSignal
  /** Each topic's cursor after the last batch that the application got. A topic without a cursor is read from its beginning. */
  readonly #cursors: Map<string, string>
  /** Stops each topic's subscription. They do not share a signal, because Node warns about a signal with many listeners. */
  readonly #running = new Map<string, AbortController>()
  /** The initial topics that have not resolved `from` to a cursor yet. Batches wait for them, so that the combined cursor is complete. */
  readonly #starting = new Set<string>()
  readonly #waiting: { topic: string; batch: RecordBatch; take: () => void }[] = []
  #listed: ReadonlySet<string> | undefined
  #failure: { error: unknown } | undefined
  #url = ''
  #wake = (): void => {}

  constructor(options: EachBatchOptions, reachability: Reachability, signal: AbortSignal) {
    this.#options = {
      ...options,
      credit: options.credit ?? TOPIC_CREDIT,
      sockets: options.sockets ?? new SharedSockets(),
      signal,
    }
    this.#reachability = reachability
    this.#signal = signal
    this.#cursors = cursorsIn(options.cursor)
    signal.addEventListener('abort', () => {
      for (const stop of this.#running.values()) stop.abort()
      for (const { take } of this.#waiting) take()
      this.#wake()
    })
  }

  async *batches(): AsyncGenerator<RecordBatch, void, void> {
    this.#run(this.#watch())
    for (let hasOpened = false; !this.#signal.aborted;) {
      if (this.#failure !== undefined) throw this.#failure.error
      const isReady = this.#listed !== undefined && this.#starting.size === 0
      if (isReady && !hasOpened) this.#options.onOpen?.(this.#url, this.#cursor)
      hasOpened ||= isReady
      const next = isReady ? this.#waiting.shift() : undefined
      if (next === undefined) await new Promise<void>((resolve) => (this.#wake = resolve))
      else {
        this.#cursors.set(next.topic, next.batch.cursor)
        next.take()
        yield { ...next.batch, cursor: this.#cursor }
      }
    }
  }

  /** The combined cursor, `pattern,topic:cursor,…`. The pattern keeps it non-empty. Names and cursors have no commas or colons. */
  get #cursor(): string {
    return [this.#options.topic, ...Array.from(this.#cursors, (entry) => entry.join(':'))].join(',')
  }

  #run(work: Promise<void>): void {
    work.catch((error: unknown) => {
      this.#failure ??= { error }
      this.#wake()
    })
  }

  async #watch(): Promise<void> {
    const { topic: pattern, silenceMs = SILENCE_MS } = this.#options
    const connector = new Connector(this.#options, this.#reachability)
    while (!this.#signal.aborted) {
      const session = new Session(
        connector,
        { type: 'watch', id: SID, sid: SID, feed: 'topics', pattern },
        (frame) => {
          if (frame.type !== 'events') return
          this.#reachability.reached()
          connector.resetBackoff()
          this.#url = connector.url
          for (const { type, topics } of frame.events) if (type === 'topics') this.#list(topics)
        },
      )
      const close = (): void => session.close()
      this.#signal.addEventListener('abort', close)
      const end = await session.next(silenceMs)
      this.#signal.removeEventListener('abort', close)
      if (end !== undefined && 'kind' in end && !this.#signal.aborted) await connector.recover(end)
    }
  }

  #list(topics: readonly string[]): void {
    const usesFrom = this.#listed === undefined && this.#options.cursor === undefined
    const listed = (this.#listed = new Set(topics))
    for (const topic of this.#cursors.keys())
      if (!listed.has(topic) && !this.#running.has(topic)) this.#cursors.delete(topic)
    for (const topic of topics.filter((each) => !this.#running.has(each))) {
      const stop = new AbortController()
      this.#running.set(topic, stop)
      if (usesFrom) this.#starting.add(topic)
      this.#run(this.#follow(topic, stop.signal))
    }
    this.#wake()
  }

  async #follow(topic: string, signal: AbortSignal): Promise<void> {
    let hasOpened = false
    const started = (): void => {
      if (this.#starting.delete(topic)) this.#wake()
    }
    const onOpen = (_url: string, cursor: string): void => {
      if (!this.#cursors.has(topic)) this.#cursors.set(topic, cursor)
      hasOpened = true
      started()
    }
    while (!signal.aborted && this.#listed?.has(topic) === true) {
      const from = this.#starting.has(topic) ? this.#options.from : 'earliest'
      const options = { ...this.#options, topic, from, cursor: this.#cursors.get(topic), onOpen, signal }
      try {
        for await (const batch of eachBatch({ ...options, isEndless: true }, this.#reachability))
          await new Promise<void>((take) => {
            this.#waiting.push({ topic, batch, take })
            this.#wake()
          })
      } catch (error) {
        const code = error instanceof SynodProblem ? error.code : undefined
        if (code === 'topic-deleted' || code === 'topic-not-found') this.#cursors.delete(topic)
        // `forbidden` is fatal only at the start, when it means that the selection exceeds the grants. Later, a grant was revoked.
        else if (code !== 'forbidden' || !hasOpened) throw error
        // If the topic stays listed and refused, the pattern ends. Otherwise it would ask for a token every second.
        else if (this.#options.access.canRenew) hasOpened = false
        started()
        await pause(RELIST_MS, signal).catch(() => undefined)
      }
    }
    this.#running.delete(topic)
    this.#cursors.delete(topic)
  }
}

function cursorsIn(cursor = '*'): Map<string, string> {
  const [pattern = '', ...entries] = cursor.split(',')
  if (!isPattern(pattern)) throw new TypeError('The cursor is that of one topic, not that of a pattern.')
  return new Map(entries.map((entry) => entry.split(':') as [string, string]))
}
