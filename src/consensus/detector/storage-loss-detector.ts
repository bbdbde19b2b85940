import type { BrokerId, StoreId } from '../../base/ids.ts'
import { invariant } from '../../base/invariant.ts'
import type { StoreStatus } from '../paxos/may-vote.ts'
import type { Heartbeat, SeenStore, StoreReport, StoreStart } from './heartbeat.ts'
import { SeenStores } from './seen-stores.ts'

interface LocalStore {
  readonly storeId: StoreId
  readonly bootId: string
}

/** A peer's store, as described by its latest heartbeat. */
export interface ReportedStore {
  readonly storeId: StoreId
  readonly bootId: string
  readonly starts: readonly StoreStart[]
  readonly isFenced: boolean
}

/**
 * Keeps a store that has lost durable writes from voting (docs/explanation/protocol-disks.md#lost-writes). Each broker reports what its
 * starts recovered, and its peers compare that with what it reported earlier. Does no I/O.
 */
export class StorageLossDetector {
  readonly #options: LocalStore
  readonly #seen = new SeenStores()
  readonly #peers = new Map<BrokerId, ReportedStore>()
  #starts: readonly StoreStart[] | undefined
  #storeStatus: StoreStatus = { isFenced: false, answers: new Set() }
  #lost: number | undefined

  constructor(options: LocalStore) {
    invariant(options.bootId !== '', 'A start has an id.')
    this.#options = options
  }

  /** Call after recovery, with the store's startups and the saved LSNs of other stores. Peers' checks are ignored until then. */
  began(starts: readonly StoreStart[], remembered: readonly SeenStore[]): void {
    invariant(this.#starts === undefined, 'A store begins once.')
    invariant(starts.at(-1)?.bootId === this.#options.bootId, 'The last start of a store is this one.')
    for (const seen of remembered) this.#seen.note(seen)
    this.#starts = starts
  }

  /** The stores that an unsafe recovery has declared lost (docs/explanation/protocol-disks.md#unsafe-recovery). */
  get givenUp(): ReadonlySet<StoreId> {
    return this.#seen.givenUp
  }

  /** Marks these stores as lost in an unsafe recovery. Returns whether `storeStatus` changed. */
  giveUp(stores: readonly StoreId[]): boolean {
    for (const store of stores) this.#seen.giveUp(store)
    return this.#followGivenUp()
  }

  #followGivenUp(): boolean {
    const { givenUp } = this.#seen
    if (givenUp.size === (this.#storeStatus.givenUp?.size ?? 0)) return false
    this.#storeStatus = { ...this.#storeStatus, givenUp }
    return true
  }

  /** An immutable snapshot of whether the local store is fenced, and which peers have confirmed that it lost no writes. */
  get storeStatus(): StoreStatus {
    return this.#storeStatus
  }

  /** The highest LSN that a peer has reported as lost from this store, if any. */
  get lost(): number | undefined {
    return this.#lost
  }

  /** The store that a broker last reported. Undefined until its first heartbeat. */
  peer(broker: BrokerId): ReportedStore | undefined {
    return this.#peers.get(broker)
  }

  setInDoubt(isInDoubt: boolean): void {
    this.#storeStatus = { ...this.#storeStatus, isInDoubt }
  }

  /** Fences the local store. Returns false if it was already fenced. */
  exclude(): boolean {
    if (this.#storeStatus.isFenced) return false
    this.#storeStatus = { ...this.#storeStatus, isFenced: true }
    return true
  }

  /** The report for the next heartbeat to a peer. Undefined before `began`. */
  report(to: BrokerId, durableLsn: number): StoreReport | undefined {
    if (this.#starts === undefined) return undefined
    const peer = this.#peers.get(to)
    const view =
      peer === undefined
        ? { bootId: '', lost: 0 }
        : { bootId: peer.bootId, lost: this.#seen.lost(peer.storeId, peer.starts) }
    const { storeId } = this.#options
    const { isFenced } = this.#storeStatus
    return {
      storeId,
      starts: this.#starts,
      durableLsn,
      isFenced,
      view,
      seen: this.#seen.some(storeId),
    }
  }

  /** Processes the store report in a peer's heartbeat. Returns whether the local store's status changed. */
  onHeartbeat(from: BrokerId, { bootId, store }: Heartbeat): boolean {
    const { storeId, durableLsn, isFenced, seen, starts } = store
    this.#peers.set(from, { storeId, bootId, starts, isFenced })
    // Ignore a store that an unsafe recovery declared lost. It may remember later writes of the local store than a restored backup holds,
    // but the cluster chose that backup.
    if (this.givenUp.has(storeId)) return false
    for (const each of seen) if (each.storeId !== this.#options.storeId) this.#seen.note(each)
    // Mark a peer's store as fenced only if it says so. LSNs can mislead: a delayed heartbeat from before a restart looks like a loss.
    if (isFenced) this.#seen.fence(storeId)
    else this.#seen.note({ storeId, bootId, lsn: durableLsn })
    const hasGivenUpMore = this.#followGivenUp()
    return this.#onView(store) || hasGivenUpMore
  }

  /** The known LSNs of other stores, for saving to disk. Undefined if nothing has changed since the last call. */
  takeNews(): readonly SeenStore[] | undefined {
    return this.#seen.takeNews()
  }

  /** Whether a store was just fenced or declared lost, so that the result of `takeNews` should be saved immediately. */
  get hasUrgentNews(): boolean {
    return this.#seen.hasUrgentNews
  }

  /** Handles a peer's check of the local store: fences the store if the peer reports lost writes, or else counts a confirmation. */
  #onView({ storeId, isFenced, view }: StoreReport): boolean {
    if (this.#starts === undefined || view.bootId !== this.#options.bootId) return false
    if (view.lost > 0) {
      this.#lost = Math.max(this.#lost ?? 0, view.lost)
      return this.exclude()
    }
    const { answers } = this.#storeStatus
    if (isFenced || answers.has(storeId)) return false
    this.#storeStatus = { ...this.#storeStatus, answers: new Set([...answers, storeId]) }
    return true
  }
}
