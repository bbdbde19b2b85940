import type { TopicId } from '../../../../base/ids.ts'
import { invariant } from '../../../../base/invariant.ts'

/** The oldest requests are dropped first. Retries come within seconds, in which far fewer topics change. */
export const FORMER_REQUESTS_MAX = 4_000

/** A request whose topic has since been altered again or deleted. */
export interface FormerRequest {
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
export class FormerRequests {
  /** Oldest first. */
  readonly #entries = new Map<string, FormerRequest>()
  readonly #changed = new Map<number, FormerRequest | undefined>()
  #next = 1

  get(requestId: string): FormerRequest | undefined {
    return this.#entries.get(requestId)
  }

  entries(): readonly FormerRequest[] {
    return [...this.#entries.values()]
  }

  remember(request: Omit<FormerRequest, 'number'>): void {
    if (this.#entries.has(request.requestId)) return
    const entry = { number: this.#next++, ...request }
    this.#entries.set(entry.requestId, entry)
    this.#changed.set(entry.number, entry)
    for (const { requestId, number } of this.#entries.values()) {
      if (this.#entries.size <= FORMER_REQUESTS_MAX) return
      this.#entries.delete(requestId)
      this.#changed.set(number, undefined)
    }
  }

  /** Entries must be restored oldest first. */
  restore(entry: FormerRequest): void {
    invariant(entry.number >= this.#next, 'Former requests are read in the order of their numbers.')
    this.#entries.set(entry.requestId, entry)
    this.#next = entry.number + 1
  }

  /** The entries that changed since the last call; undefined means deleted. */
  takeChanged(): readonly (readonly [number: number, entry: FormerRequest | undefined])[] {
    const changed = [...this.#changed]
    this.#changed.clear()
    return changed
  }
}
