import type { Timers } from '../../base/time/clock.ts'
import { Ticker } from '../../base/time/ticker.ts'
import type { StoreId } from '../../base/ids.ts'
import type { SeenStore } from '../../consensus/detector/heartbeat.ts'
import { FENCED, GIVEN_UP } from '../../consensus/detector/seen-stores.ts'
import { hasShrunk, withStart, type NotedStarts } from '../../consensus/detector/starts.ts'
import type { StorageLossDetector } from '../../consensus/detector/storage-loss-detector.ts'
import type { Conditions } from '../../base/observability/conditions.ts'
import type { Heartbeats } from './heartbeats.ts'
import type { LogStore } from '../storage/log-store.ts'
import type { Doubt } from '../storage/notes.ts'
import { DamagedStoreError } from '../storage/storage-errors.ts'

/** How often the durable LSNs that peers reported are saved. Unlike Paxos promises, they may be saved late. */
const SAVE_EVERY_MS = 10_000
/** The fact that a peer's store has lost writes is saved within this time. */
const URGENT_SAVE_MS = 1_000

export interface VoteEligibilityOptions {
  readonly store: Pick<
    LogStore,
    'begin' | 'recoveredLsn' | 'hasLostWrites' | 'doubt' | 'endDoubt' | 'notes' | 'identity'
  >
  readonly bootId: string
  readonly lossDetector: StorageLossDetector
  readonly heartbeats: Pick<Heartbeats, 'exclude' | 'giveUp' | 'setInDoubt'>
  readonly clock: Timers
  readonly conditions: Conditions
  fatal(error: unknown): void
}

/**
 * Decides whether this broker's store may vote (docs/explanation/protocol-disks.md#lost-writes). Persists the state of the storage loss
 * detector across restarts, and fences a store that has lost writes.
 */
export class VoteEligibility {
  readonly #options: VoteEligibilityOptions
  #reason: string | undefined
  #waiting: string | undefined
  readonly #ticker: Ticker
  #savedAtMs = -Infinity
  #writing: Promise<void> = Promise.resolve()

  constructor(options: VoteEligibilityOptions) {
    this.#options = options
    this.#ticker = new Ticker(options.clock, URGENT_SAVE_MS, () => this.#saveIfDue())
  }

  /** Why this broker may not vote. Undefined if it may. */
  get reason(): string | undefined {
    return this.#reason ?? this.#waiting
  }

  get hasLostWrites(): boolean {
    return this.#reason !== undefined
  }

  get doubt(): Doubt | undefined {
    return this.#options.store.doubt
  }

  /** Lets the replicas vote without restrictions, also after a restart. */
  async endDoubt(): Promise<void> {
    await this.#options.store.endDoubt()
    this.#options.heartbeats.setInDoubt(false)
  }

  /** Loads the stores that an unsafe recovery declared lost. Call before answering any peer's hello, which may come from such a store. */
  async recallGivenUp(): Promise<void> {
    const { store, heartbeats } = this.#options
    const seen = seenStores(await store.notes.read('seen'))
    heartbeats.giveUp(seen.flatMap(({ storeId, lsn }) => (lsn === GIVEN_UP ? [storeId] : [])))
  }

  /** Durably shuts out the stores that an unsafe recovery declares lost. */
  giveUp(stores: readonly StoreId[]): Promise<void> {
    this.#options.heartbeats.giveUp(stores)
    return this.#save()
  }

  /** Fences the store and stops the broker, after an unsafe recovery went on without it. Its records may differ from the cluster's. */
  onGivenUp(): Promise<void> {
    const { storeId } = this.#options.store.identity
    return this.abandon(
      `The cluster was recovered without this broker's store (${storeId}), which can never rejoin.`,
    )
  }

  /** Fences the store and stops the broker, so that the store no longer serves anything. */
  async abandon(reason: string): Promise<void> {
    const { heartbeats, fatal } = this.#options
    this.#reason = reason
    heartbeats.exclude()
    await this.fence(this.#reason)
    const remedy = 'Start the broker again: it then sets the store aside, and joins with an empty one.'
    fatal(new DamagedStoreError(`${this.#reason} ${remedy}`))
  }

  /** Records this startup, and loads the saved LSNs of peers' stores. Call it after recovery and before the first heartbeat. */
  async begin(): Promise<void> {
    const { store, lossDetector, heartbeats } = this.#options
    await store.begin()
    const { starts } = await this.#saveStart()
    lossDetector.began(starts, seenStores(await store.notes.read('seen')))
    if (store.doubt !== undefined) heartbeats.setInDoubt(true)
    const isLost = store.hasLostWrites || hasShrunk(starts)
    if (isLost || (await store.notes.has('fenced'))) heartbeats.exclude()
    this.#ticker.runNow()
  }

  /** Adds this startup to `starts.json`. That must be durable before any peer learns of it, so that later startups know of it too. */
  async #saveStart(): Promise<NotedStarts> {
    const { store, bootId } = this.#options
    const { notes, identity, recoveredLsn } = store
    const start = { bootId, recovered: recoveredLsn }
    const noted = withStart(await notes.read('starts'), identity.storeId, start)
    await notes.write('starts', noted)
    return noted
  }

  /** A peer or the store itself has detected lost writes. */
  onLostWrites(): void {
    if (this.#reason !== undefined) return
    const { store, lossDetector, conditions, fatal } = this.#options
    if (lossDetector.lost === GIVEN_UP) return void this.onGivenUp().catch(fatal)
    const { storeId } = store.identity
    this.#reason = `${this.#proof(storeId)} It takes part in no vote, and its store has to be replaced.`
    conditions.set('fenced', this.#reason)
    this.#write(() => store.notes.write('fenced', { storeId, reason: this.#reason })).catch(fatal)
  }

  /** Stops without saving, like a killed process. */
  halt(): void {
    this.#ticker.stop()
  }

  /** Reports the broker as fenced while the metadata lists another store, `registered`, for it. Pass undefined if the stores match. */
  registeredWith(registered: string | undefined): void {
    const { storeId } = this.#options.store.identity
    const sentence =
      registered === undefined
        ? undefined
        : `This broker is registered with store ${registered}, but its data folder holds store ${storeId}: it takes part in no vote until its store is replaced. The replacement has been requested.`
    this.#waiting = sentence
    this.#options.conditions.set('fenced', this.reason)
  }

  /** Marks the whole store as damaged. The next startup sets it aside. */
  async fence(damage: string): Promise<void> {
    const { store } = this.#options
    await this.#write(() => store.notes.write('fenced', { storeId: store.identity.storeId, reason: damage }))
  }

  async stop(): Promise<void> {
    this.halt()
    await this.#save()
  }

  #proof(storeId: StoreId): string {
    const { store, lossDetector } = this.#options
    const subject = `The disk of this broker (store ${storeId}) has lost writes that it had confirmed`
    const found = `at startup, its journal ended at record ${store.recoveredLsn}`
    const { lost } = lossDetector
    if (lost === undefined) return `${subject}: ${found}, but it was longer before.`
    return lost === FENCED
      ? `${subject}: other brokers detected this earlier.`
      : `${subject}: ${found}, but another broker saw record ${lost}.`
  }

  #saveIfDue(): void {
    const { clock, lossDetector, fatal } = this.#options
    if (lossDetector.hasUrgentNews || clock.nowMs() - this.#savedAtMs >= SAVE_EVERY_MS)
      this.#save().catch(fatal)
  }

  #save(): Promise<void> {
    const { store, lossDetector, clock } = this.#options
    const seen = lossDetector.takeNews()
    if (seen === undefined) return this.#writing
    this.#savedAtMs = clock.nowMs()
    return this.#write(() => store.notes.write('seen', seen.map(storedSighting)))
  }

  /** Runs the writes of the store's small status files (`Notes`) one at a time. */
  #write(write: () => Promise<void>): Promise<void> {
    this.#writing = this.#writing.then(write)
    return this.#writing
  }
}

/** The form in which a `SeenStore` is saved. Existing data folders call the LSN `walSeq`. */
function storedSighting({ storeId, bootId, lsn }: SeenStore) {
  return { storeId, bootId, walSeq: lsn }
}

/** Parses the contents of `seen.json`, ignoring anything malformed. */
function seenStores(note: unknown): readonly SeenStore[] {
  const stored = Array.isArray(note) ? note.filter(isStoredSighting) : []
  return stored.map(({ storeId, bootId, walSeq }) => ({ storeId, bootId, lsn: walSeq }))
}

function isStoredSighting(value: unknown): value is ReturnType<typeof storedSighting> {
  const { storeId, bootId, walSeq } = (value ?? {}) as Record<string, unknown>
  return (
    typeof storeId === 'string' &&
    /^[0-9a-f]{32}$/.test(storeId) &&
    typeof bootId === 'string' &&
    Number.isSafeInteger(walSeq)
  )
}
