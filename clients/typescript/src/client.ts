import { Access, type AccessOptions } from './access.ts'
import { Brokers } from './brokers.ts'
import { SynodProblem } from './problem.ts'
import {
  call,
  CALL_MS,
  callJson,
  drawKey,
  JSON_HEADERS,
  pathOf,
  postBatch,
  queryOf,
  readHeaders,
  recordHeaders,
} from './calls.ts'
import { webSocketOf } from './connector.ts'
import { erase } from './erase.ts'
import { stringifyJson } from './exact-json.ts'
import { base64Of } from './frames.ts'
import {
  consume,
  consumeBatches,
  work,
  workBatch,
  type ConsumeBatchesOptions,
  type ConsumeOptions,
  type Handler,
  type WorkBatchOptions,
  type WorkOptions,
} from './groups/consume.ts'
import type { GroupRecord } from './groups/lease.ts'
import { produceOnce, type Output } from './groups/output.ts'
import { ingest, type IngestResult, type IngestTopic } from './ingest.ts'
import { Jobs } from './jobs.ts'
import { checked, OPTIONS } from './known-options.ts'
import type {
  CallOptions,
  ClientOptions,
  IngestOptions,
  PageOptions,
  ProduceBytesOptions,
  ProduceOptions,
  ReadOptions,
  SendOptions,
  StreamOptions,
  Token,
  TokenSpec,
  TopicSpec,
  TransactOptions,
} from './options.ts'
import { subscribeBatches, subscribeRecords } from './pattern.ts'
import { Reachability } from './reachability.ts'
import type { Receipt, RecordBatch, RecordInput, RecordLine, RecordPage, SynodRecord } from './records.ts'
import { Schedules, type Due, type ScheduledRecord, type ScheduleReceipt } from './schedules.ts'
import { selectionFields, type RecordKey } from './selection.ts'
import { mayShare, SharedRequests } from './shared-requests.ts'
import { SharedSockets } from './shared-sockets.ts'
import { streamLines, streamRecords } from './stream.ts'
import type { EachBatchOptions, EachRecordOptions } from './subscribe.ts'
import { Table, type TableOptions } from './table.ts'
import { transact, type TransactionRecord } from './transact.ts'
import {
  checkInputs,
  validBatches,
  validPage,
  validRecords,
  type AllTyped,
  type Typed,
  type ValidatedInput,
  type ValidatedRead,
} from './typed.ts'
import { Values } from './values.ts'
import { writersOf, type Writer, type WriterOptions } from './writer.ts'

export type { AccessOptions } from './access.ts'
export type { Credit, GroupMode } from './frames.ts'
export type {
  ConsumeBatchesOptions,
  ConsumeOptions,
  GroupBatch,
  Handler,
  WorkBatchOptions,
  WorkOptions,
} from './groups/consume.ts'
export { PermanentFailure } from './groups/failure.ts'
export { LeaseLost, type FailOptions, type GroupRecord } from './groups/lease.ts'
export type { IngestResult } from './ingest.ts'
export type * from './jobs.ts'
export type * from './options.ts'
export { NoResponse, SynodProblem, type Problem } from './problem.ts'
export { bytesOf, keyBytesOf } from './records.ts'
export type { Receipt, RecordBatch, RecordInput, RecordLine, RecordPage, SynodRecord } from './records.ts'
export type * from './schedules.ts'
export type { RecordKey, Selection } from './selection.ts'
export type { Table, TableOptions } from './table.ts'
export { inTraceOf } from './trace.ts'
export type { TransactionRecord } from './transact.ts'
export { InvalidValue, type AllTyped, type Issue, type Typed, type Validator } from './typed.ts'
export type * from './values.ts'
export type { Writer, WriterOptions, WriterRecord } from './writer.ts'
export type { WebSocketConstructor, WebSocketLike } from './socket.ts'
/** What a subscription gets from its client and its other arguments. */
type Supplied = 'urls' | 'topic' | 'bigints'
type Internal = 'access' | 'liveness' | 'sockets' | 'isEndless'
export type BatchOptions<Value = unknown> = Omit<EachBatchOptions, Supplied | Internal | 'credit'> &
  ValidatedRead<Value>
export type SubscribeOptions<Value = unknown> = Omit<EachRecordOptions, Supplied | Internal> &
  ValidatedRead<Value>

/**
 * Calls reject with SynodProblem for an error from a broker, and with NoResponse if no broker responded. An unknown option is a TypeError.
 * `Value` is the type of the records' values. Name it, which checks nothing at run time, or pass a validator as the option `schema`.
 */
export interface SynodClient {
  /** The broker that gets the next request. */
  readonly url: string
  /** Creates the topic, or verifies that it exists with these settings. */
  createTopic(topic: string, spec?: TopicSpec, options?: CallOptions): Promise<void>
  /**
   * Stores up to 1,000 records and resolves with one receipt each, in order, once a majority has them on disk. Retries share
   * one idempotency key (remembered for 10 minutes by default), so they store nothing twice.
   * After a SynodProblem whose `sideEffects` are 'possible', or NoResponse, they may be stored.
   * Concurrent calls have no order. They share requests, unless they have a `signal`, `shouldRetry`, `idempotencyKey`, `from` or a condition.
   * @example
   * const receipts = await client.produce('orders', [{ key: 'ada', value: { amount: 12 } }])
   * for (const { partition, offset } of receipts) console.log(partition, offset)
   */
  produce<Value = unknown>(
    topic: string,
    records: readonly RecordInput<NoInfer<Value>>[],
    options?: ProduceOptions & ValidatedInput<Value>,
  ): Promise<readonly Receipt[]>
  /** Produces one record with a raw value. */
  produceBytes(topic: string, value: Uint8Array, options?: ProduceBytesOptions): Promise<Receipt>
  /**
   * Appends the record exactly once when it is due, and resolves once a majority has its schedule on disk. The receipt has the
   * schedule's random name, for `schedules(topic).cancel`. Its retries schedule nothing twice.
   */
  produceLater(
    topic: string,
    record: ScheduledRecord,
    due: Due,
    options?: CallOptions,
  ): Promise<ScheduleReceipt>
  /** Puts, gets, lists, cancels and runs the named and recurring schedules of a topic. */
  schedules(topic: string): Schedules
  /** Gets the state of single jobs of a consumer group, and cancels them, by their receipts. */
  jobs(topic: string, group: string): Jobs
  /**
   * Stores up to 1,000 records in any topics, and acknowledges the records in `done`: all of it, or nothing. Resolves with one
   * receipt for each record, in order. Rejects with `delivery-lost` if this worker no longer holds a record of `done`.
   * Unless a transaction commits, the records of `done` come again, even if their handler returns.
   * @example
   * await client.work('orders', { group: 'billing' }, (order) =>
   *   client.transact([{ topic: 'invoices', value: order.value }, { topic: 'mail', text: 'Thanks' }], { done: order }),
   * )
   */
  transact(records: readonly TransactionRecord[], options?: TransactOptions): Promise<readonly Receipt[]>
  /**
   * Loads a finite input of any size into an existing topic, reading it once and surviving broker failures. Running it again
   * with the same load id and the same records in the same order stores only what is missing; do that after any error. Records
   * with neither key nor partition all go to one partition. Rejects with `idempotency-key-reused` if it finds that the input
   * has changed; the first batch and the last five of each partition are compared.
   */
  ingest(
    topic: string,
    records: Iterable<RecordInput> | AsyncIterable<RecordInput>,
    options: IngestOptions,
  ): Promise<IngestResult>
  /** Returns the raw value of one record. A tombstone has no value. */
  readBytes(topic: string, partition: number, offset: number, options?: ReadOptions): Promise<Uint8Array>
  /** Reads one page of records across all partitions of the topic. */
  readPage<Value = unknown>(
    topic: string,
    options?: PageOptions & ValidatedRead<Value>,
  ): Promise<AllTyped<RecordPage, Value>>
  /** Streams the existing records over one connection. Unlike `subscribe`, it does not reconnect. */
  stream<Value = unknown>(
    topic: string,
    options?: StreamOptions & ValidatedRead<Value>,
  ): AsyncGenerator<Typed<SynodRecord, Value>, void, void>
  /** Like `stream`, but yields the records that have arrived together, each with its source text. */
  streamLines(topic: string, options?: StreamOptions): AsyncGenerator<readonly RecordLine[], void, void>
  /**
   * Yields each record once, in order within its partition, and reconnects as needed. It ends at `until`, or after the last record of a
   * closed topic. Throws SynodProblem if it cannot continue: the topic is missing or was recreated, the next record was trimmed, or the
   * request is invalid.
   * A pattern such as `orders-*` follows all matching topics as they come and go, and reads new ones from their beginning.
   * @example
   * for await (const order of client.subscribe<{ amount: number }>('orders')) console.log(order.key, order.value.amount)
   */
  subscribe<Value = unknown>(
    topic: string,
    options?: SubscribeOptions<Value>,
  ): AsyncGenerator<Typed<SynodRecord, Value>, void, void>
  /** Like `subscribe`, but yields batches, each with the cursor to store together with its result. */
  subscribeBatches<Value = unknown>(
    topic: string,
    options?: BatchOptions<Value>,
  ): AsyncGenerator<AllTyped<RecordBatch, Value>, void, void>
  /**
   * Yields this process's share of a group's records, each at least once. A record is done when the loop asks for the next one,
   * so call `done` before a `break`. Extends leases and reconnects for as long as the loop runs. Throws SynodProblem if it cannot
   * continue: the topic or the group was deleted, the mode differs, or another process has taken the member's name.
   * @example
   * for await (const order of client.consume('orders', { group: 'audit' })) console.log(order.value)
   */
  consume<Value = unknown>(
    topic: string,
    options: ConsumeOptions<Value>,
  ): AsyncGenerator<Typed<GroupRecord, Value>, void, void>
  /**
   * Like `consume`, but calls `handler` for up to `concurrency` records at once. A record is done when its handler returns, and
   * has failed when it throws. Resolves after `signal` has aborted and all handlers have finished, or `stopTimeoutMs` has passed.
   * With an OpenTelemetry SDK, the handler runs in the record's trace.
   * @example
   * await client.work('orders', { group: 'shipping', mode: 'queue', concurrency: 8 }, async (order) => {
   *   console.log(order.value)
   * })
   */
  work<Value = unknown>(
    topic: string,
    options: WorkOptions<GroupRecord, Value>,
    handler: Handler<Typed<GroupRecord, Value>>,
  ): Promise<void>
  /** Like `consume`, but yields batches. Asking for the next batch acknowledges all records that were not failed or released. */
  consumeBatches<Value = unknown>(
    topic: string,
    options: ConsumeBatchesOptions<Value>,
  ): AsyncGenerator<readonly Typed<GroupRecord, Value>[], void, void>
  /** Like `work`, for batches. Records not yet done, failed or released are done when the handler returns, and fail if it throws. */
  workBatch<Value = unknown>(
    topic: string,
    options: WorkBatchOptions<Value>,
    handler: Handler<readonly Typed<GroupRecord, Value>[]>,
  ): Promise<void>
  /** Gets, puts, deletes and lists the latest values of a topic's keys. */
  values(topic: string): Values
  /**
   * Writes a short stream, such as an LLM's answer, to an unused key of a topic with `keyIndex`. Read it with `until: 'tombstone'`.
   * @example
   * const writer = client.writer('answers', 'answer-17')
   * for (const text of ['Hello', ' world']) void writer.write({ text })
   * await writer.close()
   */
  writer(topic: string, key: RecordKey, options?: WriterOptions): Writer
  /** Loads the latest record of each key, and keeps them current until the table is closed. */
  table(topic: string, options?: TableOptions): Promise<Table>
  /**
   * Erases all records of these keys from all disks, and resolves when that is done. It waits for brokers that are down, so only
   * `signal` limits the whole call. The erasure goes on if the call ends early.
   */
  erase(topic: string, keys: readonly RecordKey[], options?: CallOptions): Promise<void>
  /** Creates a short-lived token from the client's API key, for a browser or an end user. */
  createToken(spec?: TokenSpec, options?: CallOptions): Promise<Token>
  /**
   * Calls the `token` function now, for example after the user's grants have changed, and resolves once all open sockets have the new
   * token. If it is of another API key or subject, they reconnect instead. Rejects with NoResponse if the function fails, with
   * SynodProblem if a socket's broker refuses the token, and with TypeError without a `token` function. Sockets then keep their old token.
   */
  renewToken(): Promise<void>
  /** Sends any other read-only request. The default timeout is 30 s plus the `wait` in the path. */
  get(path: string, options?: CallOptions): Promise<unknown>
  /**
   * Sends any request with this client's credentials and failover. Its URL is at any of the client's brokers, and its body is
   * buffered. So `createApi(urls[0], { fetch: client.send })` is the typed API, with calls that reject like all others.
   */
  readonly send: (request: Request, options?: SendOptions) => Promise<Response>
}

/**
 * Creates a client. `urls` names one or more brokers of the cluster, such as http://localhost:8080.
 * @example
 * const client = createSynodClient(['http://localhost:8080', 'http://localhost:8081'])
 * await client.createTopic('orders', { partitions: 3 })
 */
export function createSynodClient(
  urls: string | readonly string[],
  options: ClientOptions = {},
): SynodClient {
  const reachability = new Reachability(urls, options.onWarning)
  const access = new Access(options)
  const brokers = new Brokers(urls, { ...options, access }, reachability)
  const { fetch, WebSocket, bigints, shareRequests = fetch === undefined } = options
  const linked = <More>(topic: string, more: More) => ({
    fetch,
    WebSocket,
    ...more,
    urls,
    topic,
    bigints,
    access,
    liveness: brokers.liveness,
  })
  const sockets = new SharedSockets(options.onConnection)
  const shared = <More>(topic: string, more: More) => ({ ...linked(topic, more), sockets })
  return {
    get url() {
      return brokers.current
    },
    ...writingCalls(brokers, shareRequests),
    ...readingCalls(brokers),
    subscribe: (topic, more = {}) =>
      typed(
        validRecords(subscribeRecords(shared(topic, checked(more, OPTIONS.subscribe)), reachability), more),
      ),
    subscribeBatches: (topic, more = {}) =>
      typed(
        validBatches(
          subscribeBatches(shared(topic, checked(more, OPTIONS.subscribeBatches)), reachability),
          more,
        ),
      ),
    consume: (topic, more) => typed(consume(linked(topic, more), reachability)),
    work: (topic, more, handler) => work(linked(topic, more), reachability, typed(handler)),
    consumeBatches: (topic, more) => typed(consumeBatches(linked(topic, more), reachability)),
    workBatch: (topic, more, handler) => workBatch(linked(topic, more), reachability, typed(handler)),
    produceLater: async (topic, record, due, more = {}) =>
      new Schedules(brokers, topic).put(drawKey(), record, due, checked(more, OPTIONS.call)),
    jobs: (topic, group) => new Jobs(brokers, topic, group),
    schedules: (topic) => new Schedules(brokers, topic),
    values: (topic) => new Values(brokers, topic),
    writer: writersOf(brokers),
    async table(topic, more = {}) {
      checked(more, OPTIONS.table)
      // Throw now if there is no WebSocket implementation, because the table subscribes only after this call has returned.
      webSocketOf(options)
      const subscribe = (start: object) =>
        subscribeRecords(shared(topic, { ...start, isEndless: true }), reachability)
      const values = new Values(brokers, topic)
      return Table.open({ values, subscribe, reachability, canRenewToken: access.canRenew }, more)
    },
    transact: async (records, more = {}) => transact(brokers, records, more),
    erase: async (topic, keys, more = {}) => erase(brokers, topic, keys, checked(more, OPTIONS.call)),
    renewToken: () => access.renew(),
    send: (request, more = {}) => send(brokers, request, more),
  }
}

async function send(brokers: Brokers, request: Request, options: SendOptions): Promise<Response> {
  const { method, headers, signal } = request
  const isKeyed = headers.has('idempotency-key') || headers.has('producer-id')
  const { isRepeatable = isKeyed || method === 'GET' || method === 'HEAD' } = options
  const body = request.body === null ? {} : { body: new Uint8Array(await request.arrayBuffer()) }
  const sent = { method, path: brokers.pathOf(request.url), headers: Object.fromEntries(headers), ...body }
  return call(brokers, sent, { ...options, signal: options.signal ?? signal }, isRepeatable)
}

/** Gives values the type that the caller has named, or that its validator has checked. */
function typed<Result>(untyped: unknown): Result {
  return untyped as Result
}

/** The client's methods that write. Each of their requests is safe to retry. */
function writingCalls(
  brokers: Brokers,
  shareRequests: boolean,
): Pick<SynodClient, 'createTopic' | 'produce' | 'ingest' | 'produceBytes' | 'createToken'> {
  const shared = new SharedRequests((batch, more) =>
    postBatch(brokers, batch, { 'idempotency-key': drawKey() }, more),
  )
  const withJson = (method: string, path: string, body: object) => ({
    method,
    path,
    headers: JSON_HEADERS,
    body: JSON.stringify(body),
  })
  return {
    createToken: (spec = {}, more = {}) => callJson(brokers, withJson('POST', '/v1/tokens', spec), more),
    async createTopic(topic, spec = {}, more = {}) {
      const headers = { ...JSON_HEADERS, 'if-none-match': '*' }
      await call(brokers, { ...withJson('PUT', pathOf(topic), spec), headers }, more).catch(
        (error: unknown) => {
          if (!(error instanceof SynodProblem) || error.code !== 'already-exists') throw error
        },
      )
    },
    async produce(topic, records, more = {}) {
      checked(more, OPTIONS.produce)
      if (more.schema !== undefined) await checkInputs(records, more.schema)
      const path = `${pathOf(topic)}/batches${queryOf({ acks: more.acks })}`
      if (shareRequests && mayShare(records, more)) return shared.produce(path, records, more)
      const body = stringifyJson({ records })
      const recordCount = records.length
      return store(more, {
        topic,
        recordCount,
        describe: () => body,
        send: (identity) =>
          postBatch(brokers, { path, body, recordCount }, { ...identity, ...produceHeaders(more) }, more),
      })
    },
    ingest: async (topic, records, more) =>
      ingest(
        {
          topic: () =>
            callJson<IngestTopic>(
              brokers,
              { method: 'GET', path: `${pathOf(topic)}?consistency=linearizable` },
              more,
            ),
          postBatch: (batch, headers) =>
            postBatch(brokers, { ...batch, path: `${pathOf(topic)}/batches` }, headers, more),
        },
        records,
        checked(more, OPTIONS.ingest).loadId,
      ),
    async produceBytes(topic, value, more = {}) {
      checked(more, OPTIONS.produceBytes)
      const { key, partition, priority, acks, contentType = 'application/octet-stream' } = more
      const keyQuery = key instanceof Uint8Array ? { keyBase64: base64Of(key) } : { key }
      const path = `${pathOf(topic)}/records${queryOf({ ...keyQuery, partition, priority, acks })}`
      const headers = { ...recordHeaders(more), ...produceHeaders(more), 'content-type': contentType }
      // Copy, so that retries send the same bytes even if the caller changes its buffer.
      const body = new Uint8Array(value)
      const [receipt] = await store(more, {
        topic,
        recordCount: 1,
        describe: () => JSON.stringify([path, headers, base64Of(body)]),
        async send(identity) {
          const request = { method: 'POST', path, headers: { ...identity, ...headers }, body }
          return [await callJson<Receipt>(brokers, request, more)]
        },
      })
      return receipt as Receipt
    },
  }
}

function readingCalls(
  brokers: Brokers,
): Pick<SynodClient, 'readBytes' | 'readPage' | 'stream' | 'streamLines' | 'get'> {
  const lines: SynodClient['streamLines'] = (topic, more = {}) => {
    const {
      from = 'earliest',
      partition,
      until = 'latest',
      timeoutMs = CALL_MS,
    } = checked(more, OPTIONS.stream)
    const path = `${pathOf(topic)}/stream${queryOf({ from, until, partition, ...selectionFields(more) })}`
    return streamLines(brokers, { ...more, path, headers: readHeaders(more), timeoutMs })
  }
  return {
    async readBytes(topic, partition, offset, more = {}) {
      checked(more, OPTIONS.readBytes)
      const path = `${pathOf(topic)}/partitions/${partition}/records/${offset}`
      const response = await call(brokers, { method: 'GET', path, headers: readHeaders(more) }, more)
      return new Uint8Array(await response.arrayBuffer())
    },
    async readPage(topic, more = {}) {
      const { cursor, until, limit, order, waitMs } = checked(more, OPTIONS.readPage)
      const from = cursor === undefined ? more.from : `cursor:${cursor}`
      const wait = waitMs === undefined ? undefined : `${Math.ceil(waitMs)}ms`
      const path = `${pathOf(topic)}/records${queryOf({ from, until, limit, order, wait, ...selectionFields(more) })}`
      const request = { method: 'GET', path, headers: readHeaders(more) }
      return typed(await validPage(await callJson<RecordPage>(brokers, request, more), more))
    },
    stream: (topic, { schema, onInvalid, ...more } = {}) =>
      typed(validRecords(streamRecords(lines(topic, more), more.signal), { schema, onInvalid })),
    streamLines: lines,
    get: (path, more = {}) => callJson(brokers, { method: 'GET', path }, more),
  }
}

/** `SynodClient.subscribe` without a client. */
export function subscribe<Value = unknown>(
  options: SubscribeOptions<Value> &
    Pick<EachRecordOptions, Supplied> &
    AccessOptions &
    Pick<ClientOptions, 'onWarning'>,
): AsyncGenerator<Typed<SynodRecord, Value>, void, void> {
  const records = subscribeRecords(
    { ...checked(options, OPTIONS.subscribeAlone), access: new Access(options) },
    new Reachability(options.urls, options.onWarning),
  )
  return typed(validRecords(records, options))
}

/** Sends a produce with the headers that make it safe to repeat. */
function store({ from, idempotencyKey }: ProduceOptions, output: Output): Promise<readonly Receipt[]> {
  if (from === undefined) return output.send({ 'idempotency-key': idempotencyKey ?? drawKey() })
  if (idempotencyKey !== undefined) throw new TypeError('Pass either `from` or `idempotencyKey`, not both.')
  return produceOnce(from, output)
}

function produceHeaders({ expectedOffset }: ProduceOptions): Record<string, string> {
  return expectedOffset === undefined ? {} : { 'expected-offset': String(expectedOffset) }
}
