import type { TopicId } from '../../../../base/ids.ts'
import { invariant } from '../../../../base/invariant.ts'
import type { StoredState } from '../../../../replication/replica/row-machine.ts'
import { JsonTable, numberBytes } from './json-table.ts'

/** How many past topic requests are kept to detect retries. Retries come within seconds, in which far fewer topics change. */
export const PAST_REQUESTS_MAX = 4_000

/** A request whose topic has since been altered again or deleted. */
export interface PastRequest {
  /** Ascending; determines the order of eviction. */
  readonly number: number
  readonly requestId: string
  readonly topicId: TopicId
  /** False if the request altered the topic. */
  readonly created: boolean
}

/**
 * Detects late duplicates, which would otherwise recreate a deleted topic or undo a newer change. A topic's own row
 * covers only the request that created it and the last one that altered it.
 */
export class RequestHistory extends JsonTable<number, PastRequest> {
  readonly #byId = new Map<string, PastRequest>()
  #lastNumber = 0

  constructor(stored: StoredState) {
    super(stored, { tag: 5, keyOf: ({ number }) => number, keyBytes: (number) => numberBytes(number, 6) })
  }

  find(requestId: string): PastRequest | undefined {
    return this.#byId.get(requestId)
  }

  remember(request: Omit<PastRequest, 'number'>): void {
    if (this.#byId.has(request.requestId)) return
    this.put({ number: this.#lastNumber + 1, ...request })
    if (this.size > PAST_REQUESTS_MAX) this.delete(this.oldestKey()!)
  }

  protected override reindex(before: PastRequest | undefined, after: PastRequest | undefined): void {
    if (before !== undefined) this.#byId.delete(before.requestId)
    if (after === undefined) return
    invariant(after.number > this.#lastNumber, 'Former requests are added in the order of their numbers.')
    this.#byId.set(after.requestId, after)
    this.#lastNumber = after.number
  }
}
