import type { Metadata } from '../../services/metadata/machine/metadata.ts'
import { SynodError } from '../../base/errors.ts'
import type { Clock } from '../../base/time/clock.ts'
import { Ticker } from '../../base/time/ticker.ts'
import type { Hello, PeerAddress } from '../../replication/transport/transport.ts'
import type { BrokerId } from '../../base/ids.ts'
import type { Node } from '../../replication/node.ts'

const INTERVAL_MS = 1_000

export interface SeedParts extends Pick<Node, 'store' | 'heartbeats' | 'conditions'> {
  readonly voteEligibility: Pick<Node['voteEligibility'], 'onGivenUp'>
  readonly seeds: ReadonlyMap<BrokerId, PeerAddress>
  readonly clock: Pick<Clock, 'later'>
  readonly metadata: Metadata
  askHello(address: PeerAddress): Promise<Hello>
}

/**
 * Detects seeds that belong to another cluster. This broker stops accepting writes only if they outnumber its live
 * peers, so one stray broker never takes a healthy cluster out of service.
 */
export class SeedMonitor {
  readonly #ticker: Ticker
  readonly #parts: SeedParts
  /** The seeds whose last response named another cluster. A seed stays in this set while it is down, so a restart hides no conflict. */
  readonly #foreign = new Set<BrokerId>()
  #conflict: string | undefined

  constructor(parts: SeedParts) {
    this.#ticker = new Ticker(parts.clock, INTERVAL_MS, () => this.check())
    this.#parts = parts
  }

  start(): void {
    if (this.#parts.seeds.size > 0) this.#ticker.start()
  }

  stop(): void {
    this.#ticker.stop()
  }

  /** Set while too many seeds belong to another cluster. It explains why the broker is not ready and refuses writes. */
  get conflict(): string | undefined {
    return this.#conflict
  }

  /** Throws 'no-quorum' while the seeds indicate that this broker is in the wrong cluster. Reads still work, so data can be exported. */
  requireWritable(): void {
    if (this.#conflict === undefined) return
    throw new SynodError('no-quorum', this.#conflict, {
      hint: 'An operator has to resolve this; reads still work.',
      retryAfterMs: 1_000,
    })
  }

  async check(): Promise<void> {
    const { seeds, store, heartbeats, conditions } = this.#parts
    await Promise.all([...seeds].map(([id, address]) => this.#ask(id, address)))
    this.#conflict = undefined
    if (this.#foreign.size === 0) return conditions.end('foreign-seeds')
    const ids = [...this.#foreign].sort((a, b) => a - b).join(', ')
    const found = `This broker's data belongs to cluster ${store.identity.clusterId}, but its seeds name brokers of another cluster (${ids}).`
    const livePeers = [...(heartbeats.view?.peers.values() ?? [])].filter(({ alive }) => alive)
    if (this.#foreign.size > livePeers.length)
      this.#conflict = `${found} Clusters cannot be merged: correct the seeds, or keep the data of one cluster and restart the other brokers with empty data folders (export their topics first).`
    const advice = 'Correct the seeds, or restart those brokers with empty data folders.'
    conditions.set('foreign-seeds', this.#conflict ?? `${found} ${advice}`)
  }

  async #ask(id: BrokerId, address: PeerAddress): Promise<void> {
    const { askHello, store, heartbeats, metadata } = this.#parts
    const removed = metadata.removedBrokers()
    if (heartbeats.isAlive(id) || removed.some((broker) => broker.id === id))
      return void this.#foreign.delete(id)
    const hello = await askHello(address).catch(() => undefined)
    if (hello === undefined) return
    // Check whether an unsafe recovery has declared this store lost. A removed broker gets no heartbeats, so it finds out only by asking.
    if (hello.givenUp?.includes(store.identity.storeId)) return this.#parts.voteEligibility.onGivenUp()
    if (hello.clusterId === '' || hello.clusterId === store.identity.clusterId) this.#foreign.delete(id)
    else this.#foreign.add(id)
  }
}
