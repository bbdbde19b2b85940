import { inParts } from '../../base/collections.ts'
import { SynodError } from '../../base/errors.ts'
import type { AnyReplica } from '../../replication/hosting/group-kind.ts'
import { sleep } from '../../base/time/clock.ts'
import { CONTROLLER_GROUP, type BrokerId, type GroupId, type StoreId } from '../../base/ids.ts'
import type { Node } from '../../replication/node.ts'
import { encodeCommand } from '../../services/metadata/machine/commands.ts'
import type { Copy } from './recovery-plan.ts'

const TIMEOUT_MS = 10_000
const POLL_MS = 10
/** How many group ids and revisions to skip after recovering the metadata. The surviving replica may have lagged, and not know the latest ones. */
export const IDS_SKIPPED = 100_000
/** The maximum number of groups in one call. */
export const GROUPS_MAX = 1_000

export interface SurvivorReport {
  /** The store has lost writes, so neither its votes nor its copies count. */
  readonly isFenced: boolean
  /** The peers that this broker's failure detector considers alive. */
  readonly hears: readonly BrokerId[]
  readonly copies: readonly Copy[]
}

export interface TakeOver {
  readonly group: GroupId
  readonly configuration: number
}

/** The calls that an unsafe recovery makes to each surviving broker. All calls are idempotent, and only `learn` needs a controller. */
export class SurvivorCalls {
  readonly #node: Node
  readonly #report
  readonly #giveUp
  readonly #chooseTails
  readonly #takeOver
  readonly #learn

  constructor(node: Node, catchUp: () => Promise<void>) {
    this.#node = node
    const define = <Request, Reply>(name: string, run: (request: Request) => Reply | Promise<Reply>) => {
      const { calls } = node.router
      const call = calls.define<Request, Reply>({ name, effect: 'idempotent', run })
      return (broker: BrokerId, request: Request) =>
        calls.at(broker, call, request, { group: CONTROLLER_GROUP, timeoutMs: TIMEOUT_MS })
    }
    this.#report = define('copies', (groups: readonly GroupId[]) => this.#reportHere(groups))
    this.#giveUp = define('give-up', (stores: readonly StoreId[]) => node.voteEligibility.giveUp(stores))
    this.#chooseTails = define('choose-tails', (groups: readonly GroupId[]) => this.#chooseTailsHere(groups))
    this.#learn = define<null, void>('learn-terms', catchUp)
    this.#takeOver = define('take-over', (orders: readonly TakeOver[]) => this.#takeOverHere(orders))
  }

  /** Asks a surviving broker for the state of its replicas of `groups`, which must not be empty. */
  async report(broker: BrokerId, groups: readonly GroupId[]): Promise<SurvivorReport> {
    const reports: SurvivorReport[] = []
    for (const part of inParts(groups, GROUPS_MAX)) reports.push(await this.#report(broker, part))
    return { ...reports.at(-1)!, copies: reports.flatMap(({ copies }) => copies) }
  }

  /** Declares these stores lost at one broker. Resolves once it has durably recorded that it must ignore them. */
  giveUp(broker: BrokerId, stores: readonly StoreId[]): Promise<void> {
    return this.#giveUp(broker, stores)
  }

  /** Makes a broker treat its entire log of each group (at most `GROUPS_MAX`) as chosen. Resolves with each partition's next offset. */
  chooseTails(broker: BrokerId, groups: readonly GroupId[]): Promise<number[]> {
    return this.#chooseTails(broker, groups)
  }

  /** Resolves when the broker has applied all changes of the metadata from before the call. */
  learn(broker: BrokerId): Promise<void> {
    return this.#learn(broker, null)
  }

  /** Resolves when the broker is durably the only voter of these groups. */
  async takeOver(broker: BrokerId, orders: readonly TakeOver[]): Promise<void> {
    for (const part of inParts(orders, GROUPS_MAX)) await this.#takeOver(broker, part)
  }

  #reportHere(groups: readonly GroupId[]): SurvivorReport {
    const { registry, heartbeats, voteEligibility, self } = this.#node
    const copies = groups.flatMap((group): Copy[] => {
      const paxos = registry.replica(group)?.paxos
      if (paxos === undefined) return []
      const { configuration, acceptedBallot: accepted, commit, lastSlot, tailChains, damagedCount } = paxos
      const nextOffset = registry.partition(group)?.logEnd
      const awaitsAllVoters = voteEligibility.doubt === 'damaged' && !paxos.isDoubtSettled
      const log = { accepted, commit, lastSlot, tailChains, damagedCount, nextOffset, awaitsAllVoters }
      return [{ ...self, group, configuration: configuration.number, voters: configuration.voters, ...log }]
    })
    const peers = [...(heartbeats.view?.peers ?? [])]
    const hears = peers.flatMap(([broker, { alive }]) => (alive ? [broker] : []))
    return { isFenced: voteEligibility.hasLostWrites, hears, copies }
  }

  async #chooseTailsHere(groups: readonly GroupId[]): Promise<number[]> {
    const replicas = groups.map((group) => this.#replicaOf(group))
    for (const replica of replicas) replica.chooseTail()
    await this.#until(() => replicas.every(({ paxos }) => paxos.isTailChosen))
    return groups.map((group) => this.#node.registry.partition(group)?.logEnd ?? 0)
  }

  async #takeOverHere(orders: readonly TakeOver[]): Promise<void> {
    const { registry, clock } = this.#node
    const replicas = orders.map(({ group, configuration }) => {
      const replica = this.#replicaOf(group)
      const command =
        group === CONTROLLER_GROUP
          ? encodeCommand({ kind: 'skipLostIds', count: IDS_SKIPPED })
          : registry.partition(group)?.recoveryCommand?.()
      replica.takeOver(configuration, command)
      return replica
    })
    await this.#until(() =>
      replicas.every(({ paxos }, at) => paxos.configuration.number >= orders[at]!.configuration),
    )
    for (const replica of replicas) await replica.flushed({ clock, ms: TIMEOUT_MS, error: unfinished })
  }

  /** This broker's replica of the group. If it has none, because no copy has survived, an empty one is started. */
  #replicaOf(group: GroupId): AnyReplica {
    const { registry, metadata, hosting } = this.#node
    const placed = metadata.partition(group)
    if (placed !== undefined) hosting.adopt(placed.topic, placed.placement)
    const replica = registry.replica(group)
    if (replica === undefined) throw unfinished()
    return replica
  }

  async #until(isDone: () => boolean): Promise<void> {
    const { clock } = this.#node
    const endMs = clock.nowMs() + TIMEOUT_MS
    while (!isDone()) {
      if (clock.nowMs() > endMs) throw unfinished()
      await sleep(clock, POLL_MS)
    }
  }
}

function unfinished(): SynodError {
  return new SynodError('no-leader', 'A surviving broker has not taken over its partitions yet.')
}
