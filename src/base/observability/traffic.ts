import type { Metrics, Sample } from './metrics.ts'

/** The most topics that get metrics of their own. Clients can create any number of topics, and each costs Prometheus memory. */
export const COUNTED_TOPICS_MAX = 1_000
/** The label for all topics beyond `COUNTED_TOPICS_MAX`. No real topic can have this name. */
const OTHER_TOPICS = '(other)'

interface TopicCounts {
  storedRecords: number
  storedBytes: number
  readRecords: number
  readBytes: number
}

/** Counts the traffic that passes through a broker. It costs a lookup and an addition per request or batch, and nothing per record. */
export class Traffic {
  /** Produce requests that bypassed Node's HTTP server. */
  fastPathCount = 0
  readonly #topics = new Map<string, TopicCounts>()
  readonly #requests = new Map<string, Map<number, number>>()
  readonly #errors = new Map<string, number>()
  readonly #kafkaRequests = new Map<string, number>()

  stored(topic: string, records: number, bytes: number): void {
    const counts = this.#countsOf(topic)
    counts.storedRecords += records
    counts.storedBytes += bytes
  }

  read(topic: string, records: number, bytes: number): void {
    const counts = this.#countsOf(topic)
    counts.readRecords += records
    counts.readBytes += bytes
  }

  /** 0 for a topic beyond `COUNTED_TOPICS_MAX`. */
  readBytesOf(topic: string): number {
    return this.#topics.get(topic)?.readBytes ?? 0
  }

  /** Counts a response. `operation` becomes a metric label, so it must be an API operation id or empty, never text from a client. */
  responded(operation: string, status: number): void {
    let counts = this.#requests.get(operation)
    if (counts === undefined) this.#requests.set(operation, (counts = new Map()))
    counts.set(status, (counts.get(status) ?? 0) + 1)
  }

  /** `api` is Kafka's name for the type of request. */
  kafkaRequested(api: string): void {
    this.#kafkaRequests.set(api, (this.#kafkaRequests.get(api) ?? 0) + 1)
  }

  failed(code: string): void {
    this.#errors.set(code, (this.#errors.get(code) ?? 0) + 1)
  }

  /** Registers the metrics. All `errorCodes` start at 0, because Prometheus sees no increase in the first sample of a series. */
  describe(
    { counter, labelled }: Metrics,
    { errorCodes, hasTopic }: { readonly errorCodes: readonly string[]; hasTopic(name: string): boolean },
  ): void {
    const perTopic = (name: string, help: string, field: keyof TopicCounts) =>
      labelled(name, help, ['topic'], async () => {
        for (const topic of this.#topics.keys())
          if (topic !== OTHER_TOPICS && !hasTopic(topic)) this.#topics.delete(topic)
        return Array.from(this.#topics, ([topic, counts]): Sample => [[topic], counts[field]])
      })
    perTopic('records_stored_total', 'Records that were stored through this broker.', 'storedRecords')
    perTopic('stored_bytes_total', 'The size of these records in one replica.', 'storedBytes')
    perTopic('records_read_total', 'Records that this broker read for clients.', 'readRecords')
    perTopic('read_bytes_total', 'The stored size of these records.', 'readBytes')
    labelled('requests_total', 'HTTP requests that have ended.', ['operation', 'status'], async () =>
      [...this.#requests].flatMap(([operation, counts]) =>
        Array.from(counts, ([status, count]): Sample => [[operation || 'none', String(status)], count]),
      ),
    )
    counter('fast_path_requests_total', 'Produce requests that took the fast path.', () => this.fastPathCount)
    labelled('kafka_requests_total', 'Requests of Kafka clients.', ['api'], async () =>
      Array.from(this.#kafkaRequests, ([api, count]): Sample => [[api], count]),
    )
    labelled('errors_total', 'Errors in responses, streams and WebSocket frames.', ['code'], async () =>
      errorCodes.map((code) => [[code], this.#errors.get(code) ?? 0]),
    )
  }

  #countsOf(topic: string): TopicCounts {
    const known = this.#topics.get(topic)
    if (known !== undefined) return known
    if (this.#topics.size >= COUNTED_TOPICS_MAX && topic !== OTHER_TOPICS) return this.#countsOf(OTHER_TOPICS)
    const counts = { storedRecords: 0, storedBytes: 0, readRecords: 0, readBytes: 0 }
    this.#topics.set(topic, counts)
    return counts
  }
}
