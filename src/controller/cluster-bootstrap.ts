import type { BrokerId } from '../types/ids.ts'
import { majority } from '../types/majority.ts'

/** What a seed says of its store. */
export interface SeedStatus {
  readonly brokerId: BrokerId
  readonly storeId: string
  readonly clusterId: string
  readonly empty: boolean
  /** Who votes on the metadata, from a member of a cluster. */
  readonly controllers?: FirstConfiguration['voters'] | undefined
  /** The broker that this seed expects to form the cluster. */
  readonly founder?: BrokerId
}

/** The first configuration of the controller's group, and the cluster's name. */
export interface FirstConfiguration {
  readonly clusterId: string
  readonly voters: readonly { readonly broker: BrokerId; readonly store: string }[]
}

export interface ClusterBootstrapOptions {
  readonly self: SeedStatus
  /** All seeds, this broker among them. */
  readonly seeds: readonly BrokerId[]
  ask(seed: BrokerId): Promise<SeedStatus>
  tell(seed: BrokerId, configuration: FirstConfiguration): Promise<void>
  /** Makes the first configuration durable here, then the cluster's id. */
  adopt(configuration: FirstConfiguration): Promise<void>
  /** Makes durable that this broker belongs to a cluster that exists and learns its metadata from these; then the cluster's id. */
  adoptAsLearner(cluster: FirstConfiguration): Promise<void>
  drawClusterId(): string
  /** False for a store that took another one's place. */
  mayFound(): boolean
  pause(delayMs: number): Promise<void>
  /** Said when something keeps the cluster from forming; once a sentence. */
  warn(sentence: string): void
  isStopped(): boolean
}

const RETRY_MS = 200
/** Brokers that start together wait for each other briefly; that is not worth a warning. */
const QUIET_ROUNDS = 15

/**
 * Forms a cluster once, out of empty stores only (docs/protocol.md#lost-writes, 'Bootstrap'), or joins one that exists. The seed with the lowest id decides, and only
 * when *all* seeds answer 'empty': were a majority enough, two wiped brokers could form an empty cluster over the third's data.
 */
export class ClusterBootstrap {
  readonly #options: ClusterBootstrapOptions
  readonly #said = new Set<string>()
  #adopted: FirstConfiguration | undefined
  #isAdopting = false
  #founder: BrokerId
  #obstacle: string | undefined

  constructor(options: ClusterBootstrapOptions) {
    this.#options = options
    this.#founder = lowest(options.seeds)
  }

  /** The broker that this one expects to form the cluster. */
  get founder(): BrokerId {
    return this.#founder
  }

  /** What this broker waits for, and what to do about it. */
  get obstacle(): string | undefined {
    return this.#adopted === undefined ? this.#obstacle : undefined
  }

  /** Returns when this store belongs to a cluster, or when the broker stops. */
  async join(): Promise<void> {
    const { pause, isStopped } = this.#options
    for (let round = 1; this.#adopted === undefined && !isStopped(); round++) {
      if (!this.#isAdopting) this.#obstacle = await this.#tryToJoin()
      if (round > QUIET_ROUNDS && this.obstacle !== undefined) this.#warn(this.obstacle)
      if (this.#adopted === undefined) await pause(RETRY_MS)
    }
  }

  /** A founder told this broker what was formed. Throws a sentence when this store is not part of it. */
  async accept(configuration: FirstConfiguration): Promise<void> {
    const { self, adopt } = this.#options
    if (this.#adopted?.clusterId === configuration.clusterId) return
    const isMember = configuration.voters.some(
      (voter) => voter.broker === self.brokerId && voter.store === self.storeId,
    )
    if (!isMember)
      throw new Error(
        `Store ${self.storeId} of broker ${self.brokerId} is not part of cluster ${configuration.clusterId}.`,
      )
    if (!self.empty || this.#isAdopting)
      throw new Error(`Broker ${self.brokerId} is not empty: it takes no other cluster.`)
    this.#isAdopting = true
    await adopt(configuration)
    this.#adopted = configuration
  }

  /** One round of asking the seeds. Returns what stands in the way. */
  async #tryToJoin(): Promise<string | undefined> {
    const { self, seeds, adopt, drawClusterId, mayFound } = this.#options
    const others = seeds.filter((seed) => seed !== self.brokerId)
    const answers = await Promise.all(others.map((seed) => this.#ask(seed)))
    if (this.#isAdopting) return undefined
    const statuses = answers.filter((answer) => answer !== undefined)
    const members = statuses.filter(({ clusterId }) => clusterId !== '')
    if (members.length > 0) return this.#meetMembers(members)
    if (!mayFound())
      return 'This broker replaced a damaged store and waits for a member of its cluster. Start one; if every store was set aside, restore the damaged-… folders or a backup.'
    const silent = others.filter((_, index) => answers[index] === undefined)
    if (silent.length > 0)
      return `Waiting for broker ${silent.join(', ')}: a new cluster forms only when all seeds answer. Start them all, and check their addresses and cluster secret.`
    const unfit = statuses.find(({ empty }) => !empty)
    if (unfit !== undefined)
      return `Waiting for broker ${unfit.brokerId}, which is still starting or has replaced a damaged store. See its log.`
    // With seed lists that differ, two brokers can each be the lowest of their own list. Only one may form a cluster.
    if (lowest(seeds) === self.brokerId)
      this.#founder = lowest([self.brokerId, ...statuses.flatMap(({ founder }) => founder ?? [])])
    const rival = statuses.find(
      ({ brokerId, founder }) => founder !== undefined && (founder === brokerId || !seeds.includes(founder)),
    )
    const founder = rival?.founder ?? this.#founder
    if (founder !== self.brokerId)
      return `Waiting for broker ${founder} to form the cluster. Check that it runs and that all brokers have the same seeds.`
    const voters = [self, ...statuses].map((status) => ({ broker: status.brokerId, store: status.storeId }))
    const configuration = { clusterId: drawClusterId(), voters: voters.sort((a, b) => a.broker - b.broker) }
    this.#isAdopting = true
    await adopt(configuration)
    this.#adopted = configuration
    return undefined
  }

  /**
   * A cluster exists, and this store is not in it: it must not vote, whatever its broker's id was. It joins without a vote and
   * learns what was decided: as a broker of which nobody knew before, or to be given the votes of the store that its id had
   * (docs/protocol.md#lost-writes, 'Identity').
   */
  async #meetMembers(members: readonly SeedStatus[]): Promise<string | undefined> {
    const { self, adoptAsLearner } = this.#options
    const member = members.find(
      (one) =>
        members.filter(({ clusterId }) => clusterId === one.clusterId).length >= majority(members.length),
    )
    if (member === undefined)
      return `The seeds (brokers ${members.map(({ brokerId }) => brokerId).join(', ')}) belong to different clusters. List only members of the cluster that this broker should join.`
    const { clusterId, controllers } = member
    const isVoter = controllers?.some(
      ({ broker, store }) => broker === self.brokerId && store === self.storeId,
    )
    // A voter of a cluster that was formed just now is about to be told so.
    if (controllers === undefined || isVoter !== false)
      return `Waiting for broker ${member.brokerId} to pass on the configuration of cluster ${clusterId}.`
    const cluster = { clusterId, voters: controllers }
    this.#isAdopting = true
    await adoptAsLearner(cluster)
    this.#adopted = cluster
    return undefined
  }

  async #ask(seed: BrokerId): Promise<SeedStatus | undefined> {
    try {
      const status = await this.#options.ask(seed)
      if (status.brokerId === seed) return status
      this.#warn(`The address of broker ${seed} answers as broker ${status.brokerId}: check the seeds.`)
    } catch (error) {
      this.#warn(
        `Broker ${seed} does not answer yet (${error instanceof Error ? error.message : String(error)}).`,
      )
    }
    return undefined
  }

  #warn(sentence: string): void {
    if (this.#said.has(sentence) || this.#said.size >= 100) return
    this.#said.add(sentence)
    this.#options.warn(sentence)
  }
}

function lowest(ids: readonly BrokerId[]): BrokerId {
  return Math.min(...ids) as BrokerId
}

/**
 * Keeps telling the other voters of the first configuration until each has it: the broker that formed the cluster may have
 * stopped in the middle of telling, or have lost its disk. Ends when all have, or when the broker stops.
 */
export async function spreadConfiguration(
  configuration: FirstConfiguration,
  options: Pick<ClusterBootstrapOptions, 'self' | 'ask' | 'tell' | 'pause' | 'isStopped'>,
): Promise<void> {
  const waiting = new Map(configuration.voters.map((voter) => [voter.broker, voter.store]))
  // A broker that joined later may know the first configuration from a checkpoint.
  if (!waiting.delete(options.self.brokerId)) return
  for (
    let pauseMs = RETRY_MS;
    waiting.size > 0 && !options.isStopped();
    pauseMs = Math.min(10_000, pauseMs * 1.5)
  ) {
    for (const [broker, store] of waiting) {
      try {
        const status = await options.ask(broker)
        if (status.clusterId === configuration.clusterId) waiting.delete(broker)
        else if (status.clusterId !== '' || status.storeId !== store) waiting.delete(broker)
        else if (status.empty) await options.tell(broker, configuration)
      } catch {
        // Not there yet: asked again after the pause.
      }
    }
    if (waiting.size > 0) await options.pause(pauseMs)
  }
}
