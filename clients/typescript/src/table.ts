import { backoffMs, pause } from './brokers.ts'
import { isWorthAnother } from './connector.ts'
import { isBadCredential, SynodProblem } from './problem.ts'
import type { Reachability } from './reachability.ts'
import type { SynodRecord } from './records.ts'
import type { Values } from './values.ts'

export interface TableOptions {
  readonly keyPrefix?: string | undefined
  /** Called after each change since the table was returned. `record` is undefined if the key was deleted. */
  readonly onChange?: ((key: string, record: SynodRecord | undefined) => void) | undefined
  /** Closes the table. */
  readonly signal?: AbortSignal | undefined
}

interface Source {
  readonly values: Values
  readonly canRenewToken: boolean
  readonly reachability: Reachability
  subscribe(options: {
    readonly cursor: string
    readonly keyPrefix: string | undefined
    readonly signal: AbortSignal
    readonly onOpen: () => void
  }): AsyncIterable<SynodRecord>
}

/**
 * The latest record of each key, which it keeps current until it is closed. A key that is not UTF-8 is named `base64:…`.
 * While no broker responds, it has the last known records. After a permanent error, such as the deletion of the topic, every read
 * throws that error.
 */
export class Table implements Iterable<[key: string, record: SynodRecord]> {
  readonly #source: Source
  readonly #options: TableOptions
  #records = new Map<string, SynodRecord>()
  #failure: { readonly error: unknown } | undefined
  #isClosed = false
  /** Ends the current load, subscription or pause. */
  #stop = new AbortController()

  private constructor(source: Source, options: TableOptions) {
    this.#source = source
    this.#options = options
    options.signal?.addEventListener('abort', this.close)
  }

  static async open(source: Source, options: TableOptions): Promise<Table> {
    options.signal?.throwIfAborted()
    const table = new Table(source, options)
    const { records, cursor } = await table.#load().catch((error: unknown) => {
      table.close()
      throw error
    })
    table.#records = records
    table.#keepCurrent(cursor).catch((error: unknown) => {
      table.#failure = { error }
      table.close()
      source.reachability.warn(`A table is no longer kept current. ${String(error)}`)
    })
    return table
  }

  get size(): number {
    return this.#current.size
  }

  get(key: string): SynodRecord | undefined {
    return this.#current.get(key)
  }

  [Symbol.iterator](): Iterator<[key: string, record: SynodRecord]> {
    return this.#current.entries()
  }

  /** Stops following the topic. The records stay as they are. */
  readonly close = (): void => {
    this.#isClosed = true
    this.#options.signal?.removeEventListener('abort', this.close)
    this.#stop.abort()
  }

  get #current(): ReadonlyMap<string, SynodRecord> {
    if (this.#failure !== undefined) throw this.#failure.error
    return this.#records
  }

  /** Lists the latest record of each key. The read is linearizable, so that a reload at another broker never returns older data. */
  async #load(): Promise<{ records: Map<string, SynodRecord>; cursor: string }> {
    const loaded = { records: new Map<string, SynodRecord>(), cursor: '' }
    const { keyPrefix } = this.#options
    for await (const page of this.#source.values.list({
      keyPrefix,
      consistency: 'linearizable',
      signal: this.#stop.signal,
    })) {
      for (const record of page.records) loaded.records.set(nameOf(record)!, record)
      loaded.cursor = page.cursor
    }
    return loaded
  }

  async #keepCurrent(first: string): Promise<void> {
    for (let cursor: string | undefined = first, failures = 0; !this.#isClosed; cursor = undefined) {
      const { signal } = (this.#stop = new AbortController())
      try {
        cursor ??= await this.#reload()
        failures = 0
        await this.#follow(cursor)
      } catch (error) {
        if (signal.aborted) continue
        const isOutdated =
          error instanceof SynodProblem && ['offset-trimmed', 'history-lost'].includes(error.code)
        if (this.#source.canRenewToken && isBadCredential(error))
          this.#source.reachability.lacksToken(error as Error)
        else if (!isOutdated && !isWorthAnother(error)) throw error
        await pause(backoffMs(++failures), signal).catch(() => undefined)
      }
    }
  }

  /** Applies changes until a reconnect. The table must then be reloaded, because compaction may have removed a tombstone meanwhile. */
  async #follow(cursor: string): Promise<void> {
    const stop = this.#stop
    let openCount = 0
    const onOpen = (): void => {
      if (++openCount > 1) stop.abort()
    }
    const { keyPrefix } = this.#options
    for await (const record of this.#source.subscribe({ cursor, keyPrefix, signal: stop.signal, onOpen })) {
      const key = nameOf(record)
      const hasValue = 'value' in record || 'text' in record || 'base64' in record
      if (key !== undefined) this.#set(key, hasValue ? record : undefined)
    }
  }

  async #reload(): Promise<string> {
    const { records, cursor } = await this.#load()
    for (const key of this.#records.keys()) if (!records.has(key)) this.#set(key, undefined)
    for (const [key, record] of records) {
      const known = this.#records.get(key)
      // After a recovery or a restore, another record can have the same offset.
      if (known?.offset !== record.offset || known.timestamp !== record.timestamp) this.#set(key, record)
    }
    return cursor
  }

  #set(key: string, record: SynodRecord | undefined): void {
    if (record !== undefined) this.#records.set(key, record)
    else if (!this.#records.delete(key)) return
    this.#options.onChange?.(key, record)
  }
}

function nameOf({ key, keyBase64 }: SynodRecord): string | undefined {
  return keyBase64 === undefined ? key : `base64:${keyBase64}`
}
