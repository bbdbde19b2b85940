import { messageOf } from '../../base/errors.ts'
import type { BrokerId } from '../../base/ids.ts'
import { majority } from '../../base/majority.ts'

export interface SeedStatus {
  readonly brokerId: BrokerId
  readonly storeId: string
  readonly clusterId: string
  readonly empty: boolean
  /** The voters of the metadata group, if the seed belongs to a cluster. */
  readonly controllers?: FirstConfiguration['voters'] | undefined
  /** The broker that this seed expects to form the cluster. */
  readonly founder?: BrokerId
}

/** The cluster's id and the first voters of the metadata group. */
export interface FirstConfiguration {
  readonly clusterId: string
  readonly voters: readonly { readonly broker: BrokerId; readonly store: string }[]
}

export interface ClusterFormationOptions {
  readonly self: SeedStatus
  /** Includes this broker. */
  readonly seeds: readonly BrokerId[]
  /** The setting `clusterId`. If it is set, this broker forms no cluster and joins no other. */
  readonly expectedClusterId?: string | undefined
  ask(seed: BrokerId): Promise<SeedStatus>
  send(seed: BrokerId, configuration: FirstConfiguration): Promise<void>
  /** Persists the first configuration, then the cluster's id. */
  adopt(configuration: FirstConfiguration): Promise<void>
  /** Like `adopt`, for a broker that joins an existing cluster and learns the metadata from these voters. */
  adoptAsLearner(cluster: FirstConfiguration): Promise<void>
  newClusterId(): string
  /** Whether this broker may form a new cluster. False if its store replaced a damaged one. */
  mayFound(): boolean
  pause(delayMs: number): Promise<void>
  /** Reports why the cluster cannot form, once per distinct message. */
  warn(message: string): void
  isStopped(): boolean
}

const RETRY_MS = 200
/** Brokers that start together are moments apart, so the pause between polls grows by this much up to `RETRY_MS`. */
const BACKOFF_STEP_MS = 10
/** How many rounds of polling pass before a warning. They take three seconds in total. */
const QUIET_ROUNDS = 25

/**
 * Forms a cluster from empty stores, or joins an existing one (docs/explanation/protocol-leaders.md#bootstrap). The seed with the lowest id
 * forms it, and only if all seeds are empty. If a majority were enough, two wiped brokers could form an empty cluster
 * that overwrites the third broker's data.
 */
export class ClusterFormation {
  readonly #options: ClusterFormationOptions
  readonly #warned = new Set<string>()
  #adopted: FirstConfiguration | undefined
  #isAdopting = false
  #founder: BrokerId
  #blocker: string | undefined

  constructor(options: ClusterFormationOptions) {
    this.#options = options
    this.#founder = lowest(options.seeds)
  }

  /** The broker that this one expects to form the cluster. */
  get founder(): BrokerId {
    return this.#founder
  }

  /** A message for the operator: why this broker has not joined a cluster yet, and what to do about it. */
  get blocker(): string | undefined {
    return this.#adopted === undefined ? this.#blocker : undefined
  }

  /** Returns when this store belongs to a cluster, or when the broker stops. */
  async join(): Promise<void> {
    const { pause, isStopped } = this.#options
    for (let round = 1; this.#adopted === undefined && !isStopped(); round++) {
      if (!this.#isAdopting) this.#blocker = await this.#tryToJoin()
      if (round > QUIET_ROUNDS && this.blocker !== undefined) this.#warn(this.blocker)
      if (this.#adopted === undefined) await pause(Math.min(RETRY_MS, round * BACKOFF_STEP_MS))
    }
  }

  /** Adopts the first configuration, which another initial broker of the cluster has sent. Throws if it does not include this store. */
  async accept(configuration: FirstConfiguration): Promise<void> {
    const { self, adopt, expectedClusterId = configuration.clusterId } = this.#options
    if (this.#adopted?.clusterId === configuration.clusterId) return
    if (expectedClusterId !== configuration.clusterId)
      throw new Error(
        `Broker ${self.brokerId} has the clusterId ${expectedClusterId}, so it joins no other cluster.`,
      )
    const isMember = configuration.voters.some(
      (voter) => voter.broker === self.brokerId && voter.store === self.storeId,
    )
    if (!isMember)
      throw new Error(
        `Store ${self.storeId} of broker ${self.brokerId} is not part of cluster ${configuration.clusterId}.`,
      )
    if (!self.empty || this.#isAdopting)
      throw new Error(`Broker ${self.brokerId} is not empty, so it cannot join another cluster.`)
    this.#isAdopting = true
    await adopt(configuration)
    this.#adopted = configuration
  }

  /** Polls the seeds once. Returns the reason if this broker cannot join yet. */
  async #tryToJoin(): Promise<string | undefined> {
    const { self, seeds, adopt, newClusterId, mayFound, expectedClusterId } = this.#options
    const others = seeds.filter((seed) => seed !== self.brokerId)
    const answers = await Promise.all(others.map((seed) => this.#ask(seed)))
    if (this.#isAdopting) return undefined
    const statuses = answers.filter((answer) => answer !== undefined)
    const members = statuses.filter(({ clusterId }) => clusterId !== '')
    if (expectedClusterId !== undefined) return this.#joinExpected(expectedClusterId, members)
    if (members.length > 0) return this.#joinExisting(members)
    if (!mayFound())
      return 'This broker replaced a damaged store and waits for a member of its cluster. Start one; if every store was set aside, restore the damaged-… folders or a backup.'
    const silent = others.filter((_, index) => answers[index] === undefined)
    if (silent.length > 0)
      return `Waiting for broker ${silent.join(', ')}: a new cluster forms only when all seeds answer. Start them all, and check their addresses and cluster secret.`
    const unfit = statuses.find(({ empty }) => !empty)
    if (unfit !== undefined)
      return `Waiting for broker ${unfit.brokerId}, which is still starting, has replaced a damaged store, or expects an existing cluster (clusterId). See its log.`
    // Defer to a lower broker that another seed expects to form the cluster. If seed lists differ, two brokers could otherwise form one.
    if (lowest(seeds) === self.brokerId)
      this.#founder = lowest([self.brokerId, ...statuses.flatMap(({ founder }) => founder ?? [])])
    const rival = statuses.find(
      ({ brokerId, founder }) => founder !== undefined && (founder === brokerId || !seeds.includes(founder)),
    )
    const founder = rival?.founder ?? this.#founder
    if (founder !== self.brokerId)
      return `Waiting for broker ${founder} to form the cluster. Check that it runs and that all brokers have the same seeds.`
    const voters = [self, ...statuses].map((status) => ({ broker: status.brokerId, store: status.storeId }))
    const configuration = { clusterId: newClusterId(), voters: voters.sort((a, b) => a.broker - b.broker) }
    this.#isAdopting = true
    await adopt(configuration)
    this.#adopted = configuration
    return undefined
  }

  async #joinExpected(expected: string, members: readonly SeedStatus[]): Promise<string | undefined> {
    const own = members.filter(({ clusterId }) => clusterId === expected)
    if (own.length > 0) return this.#joinExisting(own)
    const [foreign] = members
    if (foreign !== undefined)
      return `The setting clusterId is ${expected}, but broker ${foreign.brokerId} belongs to cluster ${foreign.clusterId}, so this broker does not join it. Correct seeds or clusterId.`
    return `Waiting for a member of cluster ${expected} (the setting clusterId): this broker's data folder is empty, and no seed answers with the cluster's data. Start a broker that has its data, or check that the volumes are mounted. To give up the data and form a new cluster, remove clusterId on all brokers.`
  }

  /**
   * Joins an existing cluster as a learner. This store must not vote even if its broker id does, because it does not
   * remember the previous store's promises (docs/explanation/protocol-disks.md#lost-writes).
   */
  async #joinExisting(members: readonly SeedStatus[]): Promise<string | undefined> {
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
    // Do not join as a learner if this store is an initial voter of the cluster: it is about to receive the first configuration.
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
      this.#warn(`Broker ${seed} does not answer yet (${messageOf(error)}).`)
    }
    return undefined
  }

  #warn(message: string): void {
    if (this.#warned.has(message) || this.#warned.size >= 100) return
    this.#warned.add(message)
    this.#options.warn(message)
  }
}

function lowest(ids: readonly BrokerId[]): BrokerId {
  return Math.min(...ids) as BrokerId
}

/**
 * Sends the first configuration to its other voters until all have it or this broker stops. Every initial voter does so, because the broker
 * that formed the cluster may fail before it reaches them all.
 */
export async function spreadConfiguration(
  configuration: FirstConfiguration,
  options: Pick<ClusterFormationOptions, 'self' | 'ask' | 'send' | 'pause' | 'isStopped'>,
): Promise<void> {
  const waiting = new Map(configuration.voters.map((voter) => [voter.broker, voter.store]))
  // Only initial voters send the configuration. A broker that joined later may also know it, from a checkpoint.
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
        // Send it even if the voter does not report being empty: one that was restarted with `clusterId` set still needs it.
        else await options.send(broker, configuration)
      } catch {
        // Unreachable: retry after the pause.
      }
    }
    if (waiting.size > 0) await options.pause(pauseMs)
  }
}
