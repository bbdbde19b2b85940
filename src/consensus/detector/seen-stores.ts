import type { StoreId } from '../../base/ids.ts'
import type { SeenStore, StoreStart } from './heartbeat.ts'

/** Beyond this, the store that was seen first is forgotten, unless it was given up. */
export const STORES_MAX = 1_024
/** Sightings per heartbeat. The next heartbeat continues with the following ones. */
export const GOSSIP_MAX = 8
/** Sightings kept per store: those with the highest LSNs. */
export const SIGHTINGS_MAX = 4
/** The LSN recorded for a fenced store. No start can ever recover that much. */
export const FENCED = Number.MAX_SAFE_INTEGER
/** The LSN recorded for a store that an unsafe recovery declared lost. Unlike a fenced store, it may hold a diverging log. */
export const GIVEN_UP = FENCED - 1

/**
 * The highest durable LSN seen for each start of each store. A sighting is compared with what *every* later start
 * recovered, because writes made after a loss can hide it from the latest start.
 */
export class SeenStores {
  readonly #sightings = new Map<StoreId, readonly SeenStore[]>()
  /** Cached list of all sightings. */
  #list: readonly SeenStore[] | undefined
  #gossipIndex = 0
  #isChanged = false
  #isUrgent = false
  #givenUp: ReadonlySet<StoreId> = new Set()

  /** An immutable snapshot. */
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

  /** Marks a store permanently. Ordinary sightings would stop proving the loss once its journal grows again. */
  fence(storeId: StoreId): void {
    if (this.#givenUp.has(storeId) || this.#sightings.get(storeId)?.[0]?.lsn === FENCED) return
    this.#put(storeId, [{ storeId, bootId: '', lsn: FENCED }])
    this.#isUrgent = true
  }

  /** Marks a store as permanently lost. As a sighting, the mark is saved and gossiped like any other. */
  giveUp(storeId: StoreId): void {
    if (this.#givenUp.has(storeId)) return
    this.#givenUp = new Set([...this.#givenUp, storeId])
    this.#put(storeId, [{ storeId, bootId: '', lsn: GIVEN_UP }])
    this.#isUrgent = true
  }

  /**
   * The highest sighted LSN that a later start did not recover, or 0. A sighting from a start that is not in `starts`
   * is compared with all of them.
   */
  lost(storeId: StoreId, starts: readonly StoreStart[]): number {
    let lost = 0
    for (const { bootId, lsn } of this.#sightings.get(storeId) ?? []) {
      const later = starts.slice(starts.findIndex((start) => start.bootId === bootId) + 1)
      if (later.some(({ recovered }) => recovered < lsn)) lost = Math.max(lost, lsn)
    }
    return lost
  }

  /** The next sightings to gossip, in rotation. */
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

  /** All sightings, or undefined if nothing has changed since the last call. */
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
