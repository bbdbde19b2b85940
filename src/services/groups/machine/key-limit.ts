import type { GroupConfig } from '../port/settings.ts'

/** The open records of one partition, which must learn when a key reaches its limit or falls below it. */
interface KeyUser {
  reconsider(key: number): void
}

/** Decides how many records of one key a queue runs at a time. It is derived from the settings and the open records, and is not stored. */
export class KeyLimit {
  /** Whether a record also waits for the retries of the earlier records of its key. */
  readonly keepsOrder: boolean
  /** Infinite without either setting. Records that got their key under a former `concurrencyPerKey` then just run. */
  readonly #max: number
  /** What each key has in all partitions together. Undefined if each partition counts for itself. */
  readonly #uses: Map<number, { running: number; readonly users: Set<KeyUser> }> | undefined

  constructor({ order, concurrencyPerKey }: GroupConfig, hasPriorities: boolean) {
    this.#max = concurrencyPerKey ?? (order === 'key' ? 1 : Infinity)
    this.keepsOrder = order === 'key' && this.#max === 1
    this.#uses = concurrencyPerKey !== null || hasPriorities ? new Map() : undefined
  }

  /** Whether no further record of the key may start in a partition that runs `runningHere` of them. */
  isReached(key: number, runningHere = 0): boolean {
    return (this.#uses?.get(key)?.running ?? runningHere) >= this.#max
  }

  /** Notes that a partition runs `added` more records of the key (or fewer), and whether it still has running or waiting ones. */
  count(user: KeyUser, key: number, added: number, hasRecords: boolean): void {
    if (this.#uses === undefined) return
    const use = this.#uses.get(key) ?? { running: 0, users: new Set() }
    const wasReached = this.isReached(key)
    use.running += added
    if (hasRecords) use.users.add(user)
    else use.users.delete(user)
    if (use.users.size > 0) this.#uses.set(key, use)
    else this.#uses.delete(key)
    if (this.isReached(key) === wasReached) return
    for (const other of use.users) if (other !== user) other.reconsider(key)
  }
}
