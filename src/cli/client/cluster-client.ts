import { pages } from 'synod-client/api'
import { createToolsApi } from 'synod-client/internal/tools-api'
import {
  createSynodClient,
  NoResponse,
  SynodProblem,
  type RecordLine,
  type SendOptions,
  type StreamOptions,
  type SynodClient,
} from 'synod-client'
import { COPY_TYPE } from '../../services/log/port/copy.ts'
import { CommandError } from '../process/errors.ts'
import type { ClientCredentials } from './credentials.ts'
import { explainFailure, UnreachableError } from './errors.ts'
import { RetryBudget, type RetryPolicy } from './retry.ts'

export interface CallSettings extends Pick<SendOptions, 'tryMs' | 'signal' | 'isRepeatable'> {
  /** Without a retry policy, a call tries each broker once. */
  readonly retry?: RetryPolicy
}

/** How long a broker may take to respond. The timeout is shorter if there is another broker to fail over to. */
const TRY_MS = { alone: 60_000, withOthers: 15_000 }
const NO_RETRY: RetryPolicy = { forMs: 0, note: () => {} }

/**
 * The client library, set up for commands. The library fails over, and decides which requests are safe to repeat. This class adds
 * when to give up. Its calls reject with a CommandError, or with the reason of `signal`.
 */
export class ClusterClient {
  readonly urls: readonly string[]
  readonly credentials: ClientCredentials
  /** Every operation of the API, typed: `await dataOf(cluster.api.GET('/v1/brokers'))`. */
  readonly api: ReturnType<typeof createToolsApi>
  #settings: CallSettings = {}
  /** The library's client, created lazily so that `doctor` can report invalid credentials. Copies made by `with` share it. */
  #shared: { client?: SynodClient } = {}

  constructor(urls: readonly string[], credentials: ClientCredentials) {
    this.urls = [...new Set(urls.map((url) => url.replace(/\/+$/, '')))]
    this.credentials = credentials
    this.api = createToolsApi({ baseUrl: this.urls[0]!, fetch: (request) => this.#send(request) })
  }

  /** The broker that gets the next request. After a call, this is the one that responded. */
  get url(): string {
    return this.#shared.client?.url ?? this.urls[0]!
  }

  with(settings: CallSettings): ClusterClient {
    const copy = this.at(this.urls)
    copy.#settings = { ...this.#settings, ...settings }
    copy.#shared = this.#shared
    return copy
  }

  /** A client with the same settings, for other brokers or other credentials. */
  at(urls: readonly string[], credentials = this.credentials): ClusterClient {
    const copy = new ClusterClient(urls, credentials)
    copy.#settings = this.#settings
    return copy
  }

  /** One stream of records. It ends quietly when `signal` aborts. */
  async *stream(topic: string, options: StreamOptions): AsyncGenerator<readonly RecordLine[]> {
    const { callOptions, explain } = this.#beginCall()
    try {
      yield* this.#client.streamLines(topic, { ...options, ...callOptions })
    } catch (error) {
      throw explain(error)
    }
  }

  /** Runs a call of the client library. `send` must pass on the options that it receives. */
  async call<Result>(send: (client: SynodClient, options: SendOptions) => Promise<Result>): Promise<Result> {
    const { callOptions, explain } = this.#beginCall()
    try {
      return await send(this.#client, callOptions)
    } catch (error) {
      throw explain(error)
    }
  }

  get #client(): SynodClient {
    const { key, tls } = this.credentials
    // Silence the library's warnings, because the command's retry logic (`RetryBudget`) already prints the failures.
    return (this.#shared.client ??= createSynodClient(this.urls, {
      apiKey: key,
      tls: tls(),
      onWarning: () => {},
    }))
  }

  /** A change is not repeated after a silence, because it may have arrived. So a harmless request first skips the brokers that are gone. */
  async #findLiveBroker(): Promise<void> {
    await this.call((client, options) => client.get('/livez', options)).catch((error: unknown) => {
      if (error instanceof UnreachableError) throw error
    })
  }

  async #send(request: Request): Promise<Response> {
    const isFirstCall = this.#shared.client === undefined
    if (isFirstCall && request.method !== 'GET' && this.urls.length > 1) await this.#findLiveBroker()
    const { callOptions, explain } = this.#beginCall()
    try {
      const response = await this.#client.send(request, callOptions)
      const type = response.headers.get('content-type') ?? ''
      if (response.status === 204 || type.includes('json') || type === COPY_TYPE) return response
      throw new NoResponse('Not a broker.', { url: this.url, cause: new Error('the response is not JSON') })
    } catch (error) {
      const failure = explain(error)
      const isSingleChange = request.method !== 'GET' && this.#settings.retry === undefined
      if (!isSingleChange || !(failure instanceof UnreachableError) || !failure.mayHaveArrived) throw failure
      throw new CommandError(failure.exitCode, failure.message, {
        hint: 'The request was not repeated, because the broker may have executed it. Check that before you run the command again.',
        cause: failure,
      })
    }
  }

  #beginCall(): { readonly callOptions: SendOptions; readonly explain: (error: unknown) => unknown } {
    const { retry = NO_RETRY, ...settings } = this.#settings
    const brokerCount = this.urls.length
    const budget = new RetryBudget(retry)
    const recent: (SynodProblem | NoResponse)[] = []
    const shouldRetry: SendOptions['shouldRetry'] = (error, pauseMs) => {
      const isLimited = error instanceof SynodProblem && error.code === 'rate-limited'
      const isFailover = recent.push(error) < brokerCount && !isLimited
      if (recent.length > brokerCount) recent.shift()
      return isFailover || budget.allows(explainFailure(error, recent), pauseMs)
    }
    const tryMs = brokerCount === 1 ? TRY_MS.alone : TRY_MS.withOthers
    return {
      callOptions: { tryMs, ...settings, timeoutMs: Infinity, shouldRetry },
      explain: (error) => explainFailure(error, recent),
    }
  }
}

/** The body of a response. Failed calls reject, so the body is always present. */
export async function dataOf<Data>(call: Promise<{ data?: Data }>): Promise<Data> {
  return (await call).data as Data
}

/** The items of all pages of a list. */
export async function allItems<Item>(
  load: (query: object) => Promise<{ items: readonly Item[]; nextPageToken?: string }>,
): Promise<Item[]> {
  const all: Item[] = []
  for await (const { items } of pages(load)) all.push(...items)
  return all
}

/** Drops the undefined members, which the types of the API do not allow. */
export function given<Fields extends object>(fields: Fields): Given<Fields> {
  return Object.fromEntries(
    Object.entries(fields).filter(([, value]) => value !== undefined),
  ) as Given<Fields>
}

type Given<Fields> = { [Name in keyof Fields]: Exclude<Fields[Name], undefined> }
