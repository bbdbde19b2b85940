import type { StoreId } from '../../base/ids.ts'
import type { SeenStore, StoreStart } from './heartbeat.ts'

/** The most stores to remember. Beyond this the oldest is forgotten, except for stores that an unsafe recovery declared lost. */
export const STORES_MAX = 1_024
/** The most `SeenStore` records in one heartbeat. The next heartbeat continues with the following ones. */
export const GOSSIP_MAX = 8
/** How many `SeenStore` records (one per process run) are kept for each store. Those with the highest LSNs stay. */
export const SIGHTINGS_MAX = 4
/** The LSN recorded for a fenced store. No startup can recover that much, so the store always counts as having lost writes. */
export const FENCED = Number.MAX_SAFE_INTEGER
/** The LSN recorded for a store that an unsafe recovery declared lost. Unlike a fenced store, it may hold a diverging log. */
export const GIVEN_UP = FENCED - 1

/**
 * Remembers the highest durable LSN that each store reported in each process run (a "sighting"). To detect lost writes, it is compared with
 * what *every* later startup recovered, because new writes can hide a loss from the latest startup.
 */
export class SeenStores {
  readonly #sightings = new Map<StoreId, readonly SeenStore[]>()
  /** All values of `#sightings` as one cached list. */
  #list: readonly SeenStore[] | undefined
  #gossipIndex = 0
  #isChanged = false
  #isUrgent = false
  #givenUp: ReadonlySet<StoreId> = new Set()

  /** An immutable snapshot of the stores that an unsafe recovery has declared lost. */
  get givenUp(): ReadonlySet<StoreId> {
    return this.#givenUp
  }

  note(seen: SeenStore): void {
    const { storeId, bootId, lsn } = seen
    if (this.#givenUp.has(storeId)) return
    if (lsn === GIVEN_UP) return this.giveUp(storeId)
    const before = this.#sightings.get(storeId) ?? []
    const same = before.find((sighting) => sighting.bootId === bootId)
    if (same !== undefined && same.lsn >= lsn) return
    const others = before.filter((sighting) => sighting.bootId !== bootId)
    const highest = [...others, seen].sort((a, b) => b.lsn - a.lsn).slice(0, SIGHTINGS_MAX)
    if (same === undefined && !highest.some((sighting) => sighting.bootId === bootId)) return
    this.#put(storeId, highest)
  }

  /** Marks a store as permanently fenced. Comparing LSNs would stop revealing its loss once its journal grows again. */
  fence(storeId: StoreId): void {
    if (this.#givenUp.has(storeId) || this.#sightings.get(storeId)?.[0]?.lsn === FENCED) return
    this.#put(storeId, [{ storeId, bootId: '', lsn: FENCED }])
    this.#isUrgent = true
  }

  /** Marks a store as permanently lost. The mark is a special LSN, so it is saved and gossiped like any other. */
  giveUp(storeId: StoreId): void {
    if (this.#givenUp.has(storeId)) return
    this.#givenUp = new Set([...this.#givenUp, storeId])
    this.#put(storeId, [{ storeId, bootId: '', lsn: GIVEN_UP }])
    this.#isUrgent = true
  }

  /**
   * The highest LSN that the store reported as durable but did not recover at a later startup, or 0. A report from a process run that is
   * not in `starts` is compared with all of `starts`.
   */
  lost(storeId: StoreId, starts: readonly StoreStart[]): number {
    let lost = 0
    for (const { bootId, lsn } of this.#sightings.get(storeId) ?? []) {
      const later = starts.slice(starts.findIndex((start) => start.bootId === bootId) + 1)
      if (later.some(({ recovered }) => recovered < lsn)) lost = Math.max(lost, lsn)
    }
    return lost
  }

  /** The records to gossip in the next heartbeat. Successive calls rotate through all of them. */
  some(exceptStore: StoreId): readonly SeenStore[] {
    const all = this.#all().filter((seen) => seen.storeId !== exceptStore)
    if (all.length <= GOSSIP_MAX) return all
    const part = Array.from(
      { length: GOSSIP_MAX },
      (_, index) => all[(this.#gossipIndex + index) % all.length]!,
    )
    this.#gossipIndex = (this.#gossipIndex + GOSSIP_MAX) % all.length
    return part
  }

  get hasUrgentNews(): boolean {
    return this.#isUrgent
  }

  /** All records, for saving to disk. Undefined if nothing has changed since the last call. */
  takeNews(): readonly SeenStore[] | undefined {
    if (!this.#isChanged) return undefined
    this.#isChanged = false
    this.#isUrgent = false
    return this.#all()
  }

  #put(storeId: StoreId, sightings: readonly SeenStore[]): void {
    this.#sightings.set(storeId, sightings)
    this.#list = undefined
    this.#isChanged = true
    if (this.#sightings.size <= STORES_MAX) return
    const oldest = [...this.#sightings.keys()].find((store) => !this.#givenUp.has(store))
    if (oldest !== undefined) this.#sightings.delete(oldest)
  }

  #all(): readonly SeenStore[] {
    this.#list ??= [...this.#sightings.values()].flat()
    return this.#list
  }
}
