import { hasCode, ignoreExpected } from '../../../base/errors.ts'
import type { BrokerId } from '../../../base/ids.ts'
import { StoreError, type ByteRange, type ObjectStore } from '../../../base/object-store/store.ts'
import type { BackgroundTask } from '../../../base/time/background-task.ts'
import type { Node } from '../../../replication/node.ts'
import { archiveUnavailable, noArchiveTarget } from '../port/archive.ts'
import { relayedStores } from './relayed-store.ts'

/** The time limit of a request that transfers at most one row group. */
export const SMALL_REQUEST_MS = 30_000
/** How long after a failure a broker tries its own target again. */
const RECHECK_MS = 5_000
/** No topic's name begins with a dot, so these files cannot collide with a topic's folder. */
const MARKER = '.synod-archive'
const MARKER_TEXT =
  'Brokers use this folder only while it has this file. Move or copy it with the other files.\n'

interface AccessNode extends Pick<Node, 'router' | 'tasks'> {
  readonly metadata: {
    readonly clusterId: string
    readonly archive: { readonly isInUse: boolean }
    brokers(): readonly { readonly id: BrokerId }[]
  }
}

/**
 * The cluster's folder, as one broker's target shows it. A look at the marker proves nothing about another broker's target, so each piece
 * of work keeps to one `StoreRoute`. All methods can throw 'archive-unavailable'.
 */
export class StoreRoute {
  /** Whether the store has responded to the last look at the marker, and did not have it. */
  lacksMarker = false
  readonly #store: ObjectStore | undefined
  readonly #pathOf: (name: string) => string
  readonly #onOutcome: ((outcome: 'succeeded' | 'failed' | 'unmarked') => void) | undefined

  constructor(
    store: ObjectStore | undefined,
    pathOf: (name: string) => string,
    onOutcome?: (outcome: 'succeeded' | 'failed' | 'unmarked') => void,
  ) {
    this.#store = store
    this.#pathOf = pathOf
    this.#onOutcome = onOutcome
  }

  /** Runs requests to the store. */
  async use<Result>(requests: (store: ObjectStore) => Promise<Result>): Promise<Result> {
    try {
      if (this.#store === undefined) throw noArchiveTarget()
      const result = await requests(this.#store)
      this.#onOutcome?.('succeeded')
      return result
    } catch (error) {
      if (error instanceof StoreError || this.#store === undefined) this.#onOutcome?.('failed')
      throw error instanceof StoreError ? archiveUnavailable(error.message, error.hint, error) : error
    }
  }

  /** Marks the target as this cluster's archive. */
  mark(): Promise<void> {
    return this.use((store) => store.put(this.#pathOf(MARKER), Buffer.from(MARKER_TEXT), SMALL_REQUEST_MS))
  }

  /** Throws unless this is the cluster's archive, and not another bucket, or the empty mount point of a share. */
  async checkMarker(): Promise<void> {
    this.lacksMarker = !(await this.has(MARKER))
    if (!this.lacksMarker) return
    this.#onOutcome?.('unmarked')
    throw archiveUnavailable(
      `${this.#store!.target} is not the archive of this cluster, because it lacks the file ${this.#pathOf(MARKER)}.`,
      'Give all brokers the same --archive-target, and check that a shared folder is mounted. If its files are lost: synod archive rebuild',
    )
  }

  /** Whether the cluster's folder has this file. */
  async has(name: string): Promise<boolean> {
    const range = { position: 0, bytes: 1 }
    return (await this.use((store) => store.get(this.#pathOf(name), range, SMALL_REQUEST_MS))) !== undefined
  }

  /** Writes a small file, calls `whileThere` with its name, and deletes it. */
  async probe(id: string, whileThere?: (name: string) => Promise<void>): Promise<void> {
    const name = `.probe-${id}`
    const remove = () => this.use((store) => store.remove(this.#pathOf(name)))
    try {
      await this.use((store) => store.put(this.#pathOf(name), Buffer.from(id), SMALL_REQUEST_MS))
      await whileThere?.(name)
    } catch (error) {
      // A write that has failed may still have created the file. The caller need not wait for a store that may hang.
      remove().catch(ignoreExpected)
      throw error
    }
    await remove()
  }
}

/** Chooses the route to the archive: this broker's own target, or while that fails, another broker's (DESIGN.md#a-broker-without-its-target). */
export class StoreAccess {
  readonly own: StoreRoute
  /** How often this broker's target was used. One use can be several requests, such as the pages of a listing. */
  readonly useCounts = { succeeded: 0, failed: 0 }
  /** Whether the marker is missing here, and no other broker can help. `lossCount` counts how often that has begun. */
  seemsLost = false
  lossCount = 0
  readonly #node: AccessNode
  readonly #routeVia: (broker: BrokerId) => StoreRoute
  readonly #recheck: BackgroundTask
  /** Set from a failure of the own target until it has passed a check. */
  #isFailing = false

  constructor(node: AccessNode, store: ObjectStore | undefined, pathOf: (name: string) => string) {
    const { calls } = node.router
    this.#node = node
    this.own = new StoreRoute(store, pathOf, (outcome) => {
      if (outcome !== 'unmarked') this.useCounts[outcome]++
      if (outcome === 'succeeded' || this.#isFailing || !node.metadata.archive.isInUse) return
      this.#isFailing = true
      this.#recheck.wake(RECHECK_MS)
    })
    this.#recheck = node.tasks.add({
      subject: () => `The check of the archive target of broker ${calls.self}`,
      run: () => this.#checkOwn(),
    })
    const storeOf = relayedStores(calls, async (name, request) => {
      // Refusing at once keeps an outage of the whole store from multiplying the requests.
      if (this.#isFailing || !name.startsWith(pathOf('')))
        throw archiveUnavailable(`Broker ${calls.self} cannot use the archive either.`, undefined)
      const reply = await this.own.use(request)
      if (reply === undefined && name === pathOf(MARKER)) await this.own.checkMarker()
      return reply
    })
    this.#routeVia = (broker) => new StoreRoute(storeOf(broker), pathOf)
  }

  stop(): void {
    this.#recheck.stop()
  }

  /** A route on which the marker has just been found. Error: 'archive-unavailable'. */
  reach(): Promise<StoreRoute> {
    return this.#onAnyRoute(async (route) => {
      if (route === this.own) await route.checkMarker()
      this.seemsLost = false
      return route
    })
  }

  /** Reads a part of a file. Undefined only if the cluster's archive lacks it. Error: 'archive-unavailable'. */
  download(name: string, range: ByteRange, timeoutMs: number): Promise<Buffer | undefined> {
    return this.#onAnyRoute(async (route) => {
      const found = await route.use((store) => store.get(name, range, timeoutMs))
      // A store that is not the cluster's archive lacks every file, although none is lost.
      if (found === undefined) await route.checkMarker()
      return found
    })
  }

  async #onAnyRoute<Result>(work: (route: StoreRoute) => Promise<Result>): Promise<Result> {
    const wasFailing = this.#isFailing
    const route = (wasFailing ? await this.#otherRoute() : undefined) ?? this.own
    try {
      return await work(route)
    } catch (error) {
      if (route !== this.own || !hasCode(error, 'archive-unavailable')) throw error
      const other = wasFailing ? undefined : await this.#otherRoute()
      if (other !== undefined) return work(other)
      if (route.lacksMarker && !this.seemsLost) this.lossCount++
      this.seemsLost = route.lacksMarker
      throw error
    }
  }

  /** The first other broker whose target has the marker. */
  async #otherRoute(): Promise<StoreRoute | undefined> {
    const { metadata, router } = this.#node
    for (const { id } of metadata.brokers()) {
      if (id === router.calls.self || !router.calls.routes.reaches(id)) continue
      const route = this.#routeVia(id)
      if ((await route.has(MARKER).catch(ignoreExpected)) === true) return route
    }
    return undefined
  }

  async #checkOwn(): Promise<void> {
    const { metadata, router } = this.#node
    if (metadata.archive.isInUse) {
      await this.own.checkMarker()
      await this.own.probe(`broker-${router.calls.self}`)
    }
    this.#isFailing = this.seemsLost = false
  }
}
