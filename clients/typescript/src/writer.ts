import type { Brokers } from './brokers.ts'
import { drawKey, pathOf, postBatch } from './calls.ts'
import { stringifyJson } from './exact-json.ts'
import { base64Of } from './frames.ts'
import { checked, OPTIONS } from './known-options.ts'
import type { CallOptions } from './options.ts'
import type { RecordInput } from './records.ts'
import type { RecordKey } from './selection.ts'

/** `timeoutMs` applies to each request with its retries, so it is the longest outage that the writer survives. */
export type WriterOptions = Pick<CallOptions, 'timeoutMs'>
/** One of `value`, `text` and `base64`. */
export type WriterRecord = Pick<RecordInput, (typeof OPTIONS.write)[number]>

/** Stores records, given as JSON, exactly once. Resolves with the offset of the last one. */
type Send = (records: readonly string[]) => Promise<number>

// Lengths count the characters of the records' JSON.
const BATCH = { recordsMax: 1_000, lengthMax: 256 * 1024 }
const BUFFER = { lengthForWaiting: 1024 * 1024, lengthMax: 16 * 1024 * 1024 }
/** The `expectedKeyOffset` of a key without any record. With -1, the writer would miss a tombstone that precedes its first record. */
const UNUSED_KEY = -2

/** Appends records to one unused key, in order and exactly once, and ends them with a tombstone. */
export class Writer {
  readonly #send: Send
  readonly #key: Pick<RecordInput, 'key' | 'keyBase64'>
  readonly #failure = new AbortController()
  /** The JSON of the records that are not confirmed yet. */
  readonly #buffer: string[] = []
  #length = 0
  #keyOffset = UNUSED_KEY
  #isFirst = true
  #isClosed = false
  #sending: Promise<void> | undefined
  #room: Promise<void> | undefined
  #onRoom: (() => void) | undefined

  constructor(key: RecordKey, send: Send) {
    if (key.length === 0) throw new TypeError('The key is empty.')
    this.#key = typeof key === 'string' ? { key } : { keyBase64: base64Of(key) }
    this.#send = send
  }

  /** Aborts when a write has failed permanently. Its reason is the error: the problem `key-changed` if someone has deleted the key. */
  get signal(): AbortSignal {
    return this.#failure.signal
  }

  /**
   * Buffers a record, or drops it if `signal` has aborted. You need not await the result, which never rejects: it resolves once less than
   * 1 MiB is buffered. With 16 MiB buffered, the writer fails with a RangeError. Throws TypeError for an invalid record, and after `close`.
   */
  write(record: WriterRecord): Promise<void> {
    if (this.#isClosed) throw new TypeError('The writer is closed.')
    const { value, text, base64 } =
      typeof record === 'object' ? checked(record, OPTIONS.write) : ({} as WriterRecord)
    // A broker takes `text: null` for a tombstone, which would end the readers.
    if ([value, text ?? undefined, base64 ?? undefined].filter((each) => each !== undefined).length !== 1)
      throw new TypeError("Pass one of { value }, { text } and { base64 }, as in write({ text: 'Hello' }).")
    if (this.#length >= BUFFER.lengthMax)
      this.#fail(new RangeError('The writer has 16 MiB of unsent records. Await `write` to slow down.'))
    this.#add(record)
    if (this.#length < BUFFER.lengthForWaiting) return Promise.resolve()
    return (this.#room ??= new Promise((resolve) => (this.#onRoom = resolve)))
  }

  /** Appends the tombstone, and resolves once a majority has all records on disk. Rejects with the reason of `signal`. */
  close(): Promise<void> {
    if (!this.#isClosed) this.#add({})
    this.#isClosed = true
    const closing = Promise.resolve(this.#sending).then(() => this.signal.throwIfAborted())
    // A caller that watches only `signal` must not get an unhandled rejection.
    closing.catch(() => {})
    return closing
  }

  #add(record: WriterRecord): void {
    if (this.signal.aborted) return
    const headers = this.#isFirst ? { ...record.headers, 'synod-first': 'true' } : record.headers
    const json = stringifyJson({ ...this.#key, ...record, headers })
    this.#isFirst = false
    this.#buffer.push(json)
    this.#length += json.length
    // Start a moment later, so that the records of one synchronous loop share a request.
    this.#sending ??= Promise.resolve().then(() => this.#sendAll())
  }

  async #sendAll(): Promise<void> {
    try {
      while (this.#buffer.length > 0) {
        const [first, ...rest] = this.#nextBatch()
        this.#keyOffset = await this.#send([
          `{"expectedKeyOffset":${this.#keyOffset},${first!.slice(1)}`,
          ...rest,
        ])
        this.#remove(1 + rest.length)
      }
    } catch (error) {
      this.#fail(error)
    }
    this.#sending = undefined
  }

  #nextBatch(): string[] {
    let length = 0
    return this.#buffer
      .slice(0, BATCH.recordsMax)
      .filter((json, index) => (length += json.length) <= BATCH.lengthMax || index === 0)
  }

  #remove(count: number): void {
    for (const json of this.#buffer.splice(0, count)) this.#length -= json.length
    if (this.#length >= BUFFER.lengthForWaiting) return
    this.#onRoom?.()
    this.#room = undefined
  }

  #fail(error: unknown): void {
    this.#remove(this.#buffer.length)
    this.#failure.abort(error)
  }
}

/**
 * Returns a client's `writer`. Each request borrows a producer id that no other is using, so brokers remember only as many ids as the
 * client has had requests in flight. An idempotency key for each request, or an id for each writer, would grow with the traffic.
 */
export function writersOf(brokers: Brokers) {
  const idle: { readonly id: string; seq: number }[] = []
  return (topic: string, key: RecordKey, options: WriterOptions = {}): Writer => {
    checked(options, OPTIONS.writer)
    const path = `${pathOf(topic)}/batches`
    return new Writer(key, async (records) => {
      const producer = idle.pop() ?? { id: drawKey(), seq: 0 }
      const batch = { path, body: `{"records":[${records.join(',')}]}`, recordCount: records.length }
      const headers = {
        'producer-id': producer.id,
        'producer-epoch': '0',
        'producer-seq': String(producer.seq++),
        'producer-gaps': 'true',
      }
      const receipts = await postBatch(brokers, batch, headers, options).finally(() => idle.push(producer))
      return receipts.at(-1)!.offset!
    })
  }
}
