import type { Clock } from '../../time/clock.ts'
import type { Hello, PeerAddress } from '../../transport/transport.ts'
import type { BrokerId } from '../../types/ids.ts'

const INTERVAL_MS = 1_000

export interface SeedWatchOptions {
  readonly seeds: ReadonlyMap<BrokerId, PeerAddress>
  readonly clock: Pick<Clock, 'later'>
  clusterId(): string
  /** The other brokers of this cluster that are heard. */
  livePeers(): readonly BrokerId[]
  isRemoved(broker: BrokerId): boolean
  askHello(address: PeerAddress): Promise<Hello>
  warn(sentence: string): void
}

/**
 * Notices seeds that belong to another cluster than this broker's store. Unless the brokers of its own cluster outnumber them, the
 * broker is in conflict with its configuration. So one stray broker never takes a healthy cluster out of service.
 */
export class SeedWatch {
  readonly #options: SeedWatchOptions
  /** By their last answer: a restart of such a seed does not end the conflict. */
  readonly #foreign = new Set<BrokerId>()
  #conflict: string | undefined
  #logged: string | undefined
  #timer: { cancel(): void } | undefined
  #isStopped = false

  constructor(options: SeedWatchOptions) {
    this.#options = options
  }

  /** Why the broker is not ready and refuses writes. */
  get conflict(): string | undefined {
    return this.#conflict
  }

  start(): void {
    if (this.#isStopped || this.#options.seeds.size === 0) return
    this.#timer = this.#options.clock.later(() => void this.check().then(() => this.start()), INTERVAL_MS)
  }

  stop(): void {
    this.#isStopped = true
    this.#timer?.cancel()
  }

  async check(): Promise<void> {
    const { seeds, clusterId, livePeers, warn } = this.#options
    await Promise.all([...seeds].map(([id, address]) => this.#ask(id, address)))
    this.#conflict = undefined
    if (this.#foreign.size === 0) return
    const ids = [...this.#foreign].sort((a, b) => a - b).join(', ')
    const found = `This broker's data belongs to cluster ${clusterId()}, but its seeds name brokers of another cluster (${ids}).`
    if (this.#foreign.size > livePeers().length)
      this.#conflict = `${found} Clusters cannot be merged: correct the seeds, or keep the data of one cluster and restart the other brokers with empty data folders (export their topics first).`
    const sentence =
      this.#conflict ??
      `${found} Correct the seeds, or restart those brokers with empty data folders (export their topics first).`
    if (sentence !== this.#logged) warn(sentence)
    this.#logged = sentence
  }

  async #ask(id: BrokerId, address: PeerAddress): Promise<void> {
    const { askHello, clusterId, livePeers, isRemoved } = this.#options
    if (livePeers().includes(id) || isRemoved(id)) return void this.#foreign.delete(id)
    const hello = await askHello(address).catch(() => undefined)
    if (hello === undefined) return
    if (hello.clusterId === '' || hello.clusterId === clusterId()) this.#foreign.delete(id)
    else this.#foreign.add(id)
  }
}
