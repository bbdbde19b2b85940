import type { Brokers } from './brokers.ts'
import { call, callJson, drawKey, pathOf, queryOf, readHeaders, recordHeaders } from './calls.ts'
import { stringifyJson, type ParseJson } from './exact-json.ts'
import { base64Of } from './frames.ts'
import { checked, OPTIONS } from './known-options.ts'
import type { CallOptions, ProduceBytesOptions, ProduceOptions, ReadOptions } from './options.ts'
import { SynodProblem } from './problem.ts'
import type { Receipt, SynodRecord } from './records.ts'
import type { RecordKey } from './selection.ts'

/** The latest value of a key. */
export interface LatestValue {
  /** Pass it as `ifMatch` to write only if the key has not changed since. */
  readonly etag: string
  readonly partition: number
  /** Pass it as a record's `expectedKeyOffset` to produce only if the key has not changed since. */
  readonly offset: number
  readonly timestamp: string
  readonly contentType: string
  /** Exactly as stored. */
  readonly bytes: Uint8Array
  /** If the content type is JSON: the parsed value. */
  readonly value?: unknown
  /** The decoded value, if the content type is `text/…`. */
  readonly text?: string
}

/** JSON, text or bytes. */
export type NewValue =
  | { readonly value: unknown }
  | { readonly text: string }
  | { readonly bytes: Uint8Array }

export interface ValueReadOptions extends ReadOptions {
  /** With 'linearizable', the read sees every write that was confirmed before it. Otherwise it may be a moment behind. */
  readonly consistency?: 'linearizable' | undefined
}

/** A write whose condition does not hold rejects with the problem `key-changed`, and stores nothing. */
export interface DeleteOptions extends CallOptions, Pick<ProduceOptions, 'acks' | 'idempotencyKey'> {
  /** The key must still have the value with this ETag. `*` stands for any value. */
  readonly ifMatch?: string | undefined
}

export interface PutOptions extends DeleteOptions, Pick<ProduceBytesOptions, 'contentType' | 'headers'> {
  /** The key must have no value. */
  readonly ifAbsent?: boolean | undefined
}

export interface ListOptions extends ValueReadOptions {
  readonly keyPrefix?: string | undefined
}

export interface ValuePage {
  readonly records: readonly SynodRecord[]
  /** Subscribe from this cursor to get the changes that the complete list does not include. */
  readonly cursor: string
}

/** The latest value of each key of a topic that has `keyIndex` or is compacted. Retries never write twice. */
export class Values {
  readonly #brokers: Brokers
  readonly #path: string

  constructor(brokers: Brokers, topic: string) {
    this.#brokers = brokers
    this.#path = `${pathOf(topic)}/values`
  }

  /** Undefined if the key has no value. */
  async get(key: RecordKey, options: ValueReadOptions = {}): Promise<LatestValue | undefined> {
    checked(options, OPTIONS.get)
    const path = this.#pathOf(key, { consistency: options.consistency })
    try {
      return await valueIn(
        await call(this.#brokers, { method: 'GET', path, headers: readHeaders(options) }, options),
        this.#brokers.parseJson,
      )
    } catch (error) {
      if (error instanceof SynodProblem && error.code === 'key-not-found') return undefined
      throw error
    }
  }

  /** Resolves once a majority has the value on disk. */
  async put(
    key: RecordKey,
    value: NewValue,
    options: PutOptions = {},
  ): Promise<Receipt & { readonly etag: string }> {
    checked(options, OPTIONS.put)
    const [body, contentType] = bodyOf(value)
    const headers = {
      ...writeHeaders(options),
      ...recordHeaders(options),
      ...(options.ifAbsent === true && { 'if-none-match': '*' }),
      'content-type': options.contentType ?? contentType,
    }
    const path = this.#pathOf(key, { acks: options.acks })
    const response = await call(this.#brokers, { method: 'PUT', path, headers, body }, options)
    return { ...((await response.json()) as Receipt), etag: etagIn(response) }
  }

  /** Stores a tombstone. The key's earlier records stay until they are compacted, trimmed or erased. */
  async delete(key: RecordKey, options: DeleteOptions = {}): Promise<Receipt> {
    checked(options, OPTIONS.delete)
    const path = this.#pathOf(key, { acks: options.acks })
    return callJson(this.#brokers, { method: 'DELETE', path, headers: writeHeaders(options) }, options)
  }

  /** Yields the latest record of each key as of the start, in pages. A page may be empty. */
  async *list(options: ListOptions = {}): AsyncGenerator<ValuePage, void, void> {
    const { keyPrefix, consistency } = checked(options, OPTIONS.list)
    let pageToken: string | undefined
    do {
      const path = this.#path + queryOf({ keyPrefix, pageToken, consistency, limit: 1_000 })
      const request = { method: 'GET', path, headers: readHeaders(options) }
      const { nextPageToken, ...page } = await callJson<ValuePage & { nextPageToken?: string }>(
        this.#brokers,
        request,
        options,
      )
      yield page
      pageToken = nextPageToken
    } while (pageToken !== undefined)
  }

  #pathOf(key: RecordKey, query: Readonly<Record<string, string | undefined>>): string {
    if (key.length === 0) throw new TypeError('The key is empty.')
    // The keys . and .. are sent in base64, because a URL resolves these segments even if they are percent-encoded.
    if (typeof key === 'string' && key !== '.' && key !== '..')
      return `${this.#path}/${encodeURIComponent(key)}${queryOf(query)}`
    const base64 = typeof key === 'string' ? btoa(key) : base64Of(key)
    const segment = base64.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')
    return `${this.#path}/${segment}${queryOf({ ...query, keyEncoding: 'base64url' })}`
  }
}

function bodyOf(value: NewValue): readonly [body: string | Uint8Array<ArrayBuffer>, contentType: string] {
  const forms =
    typeof value === 'object' && value !== null
      ? Object.entries(value).filter(([, each]) => each !== undefined)
      : []
  // Require exactly one field: { text: 'Hi', author: 'ada' } is JSON without its { value } wrapper, and must not be stored as 'Hi'.
  if (forms.length !== 1 || !['value', 'text', 'bytes'].includes(forms[0]![0]))
    throw new TypeError(
      "Pass one of { value }, { text } and { bytes }, as in put('theme', { value: 'dark' }).",
    )
  // Copy, so that retries send the same bytes even if the caller changes its buffer.
  if ('bytes' in value && value.bytes !== undefined)
    return [new Uint8Array(value.bytes), 'application/octet-stream']
  if ('text' in value && value.text !== undefined) return [value.text, 'text/plain; charset=utf-8']
  return [stringifyJson(forms[0]![1]), 'application/json']
}

function writeHeaders({ idempotencyKey = drawKey(), ifMatch }: DeleteOptions): Record<string, string> {
  return { 'idempotency-key': idempotencyKey, ...(ifMatch !== undefined && { 'if-match': ifMatch }) }
}

/** Returns the ETag without the weak marker `W/`, which a proxy adds when it compresses the response. */
function etagIn({ headers }: Response): string {
  return headers.get('etag')?.replace(/^W\//, '') ?? ''
}

async function valueIn(response: Response, parseJson: ParseJson): Promise<LatestValue> {
  const header = (name: string): string => response.headers.get(name) ?? ''
  const bytes = new Uint8Array(await response.arrayBuffer())
  const contentType = header('content-type')
  const text = (): string => new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes)
  return {
    etag: etagIn(response),
    partition: Number(header('record-partition')),
    offset: Number(header('record-offset')),
    timestamp: header('record-timestamp'),
    contentType,
    bytes,
    ...(/^[^;]*[/+]json\s*(?:;|$)/i.test(contentType) && {
      value: parseJson(text().trimStart()),
    }),
    ...(/^text\//i.test(contentType) && { text: text() }),
  }
}
