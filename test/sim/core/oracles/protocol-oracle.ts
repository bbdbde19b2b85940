import {
  compareBallots,
  formatBallot,
  sameBallot,
  type Ballot,
} from '../../../../src/consensus/paxos/ballot.ts'
import type { Write } from '../../../../src/consensus/paxos/effects.ts'
import { FIRST_CHAIN } from '../../../../src/consensus/paxos/entry.ts'
import { configurationOf } from '../../../../src/consensus/paxos/membership/stop-sign.ts'
import type { Configuration, Entry } from '../../../../src/consensus/paxos/state.ts'
import type { BrokerId, ReplicaId, StoreId } from '../../../../src/base/ids.ts'
import type { Judge } from '../../harness/judge.ts'
import { ShadowLog, type Chosen } from './shadow-log.ts'

/** The log that the leader of one ballot has proposed. It has at most one value per slot. */
interface Ledger {
  readonly ballot: Ballot
  /** The last slot adopted in phase 1. The leader's own proposals follow without a gap. */
  readonly adopted: number
  readonly chains: Map<number, number>
  /** The highest slot that each voter has accepted durably at this ballot. Later ballots do not revoke these votes. */
  readonly held: Map<string, number>
  /** Accepted entries that are not chosen yet. */
  readonly entries: Map<number, Entry>
}

/**
 * Checks the invariants of one group (docs/explanation/protocol.md#invariants) at every write. It sees all disks, so it knows that
 * a slot is chosen before any replica does.
 */
export class ProtocolOracle {
  readonly chosen: (Chosen | undefined)[] = [undefined]
  private readonly written = new Map<BrokerId, ShadowLog>()
  private readonly durable = new Map<BrokerId, ShadowLog>()
  /** Brokers that have lost writes. Their later writes are checked, but count only if a new store is given a vote. */
  private readonly fenced = new Map<
    BrokerId,
    { written: ShadowLog; durable: ShadowLog; isNew: boolean; store: StoreId | undefined }
  >()
  private readonly ledgers = new Map<string, Ledger>()
  /** The configurations whose stop-sign is chosen, by number. */
  private readonly configurations = new Map<number, Configuration>()
  private readonly judge: Judge
  /** The configuration whose stop-sign was chosen last. */
  newest: Configuration

  constructor(first: Configuration, brokers: readonly BrokerId[], judge: Judge) {
    this.judge = judge
    this.newest = first
    this.configurations.set(first.number, first)
    for (const broker of brokers) {
      this.written.set(broker, new ShadowLog())
      this.durable.set(broker, new ShadowLog())
    }
  }

  votersOf(configuration: number): readonly ReplicaId[] {
    return this.configurations.get(configuration)?.voters ?? []
  }

  isVoter(broker: BrokerId, configuration: number): boolean {
    return this.votersOf(configuration).some((voter) => voter.broker === broker)
  }

  get chosenThrough(): number {
    return this.chosen.length - 1
  }

  durableOf(broker: BrokerId): ShadowLog {
    return this.fenced.get(broker)?.durable ?? (this.durable.get(broker) as ShadowLog)
  }

  writtenOf(broker: BrokerId): ShadowLog {
    return this.fenced.get(broker)?.written ?? (this.written.get(broker) as ShadowLog)
  }

  /** Records that a disk lost data. Its earlier votes still count, and the next recovery may find any state. */
  lostWrites(broker: BrokerId, replacedBy?: StoreId): void {
    this.fenced.set(broker, {
      written: new ShadowLog(),
      durable: new ShadowLog(),
      isNew: true,
      store: replacedBy,
    })
  }

  /** Whether the configuration names this exact store as a voter. */
  private isGivenVote({ broker, store }: ReplicaId, configuration: number): boolean {
    return this.votersOf(configuration).some((voter) => voter.broker === broker && voter.store === store)
  }

  /** Whether the broker has lost writes and has no new store that votes in this configuration. */
  isFenced(broker: BrokerId, configuration: number): boolean {
    const fenced = this.fenced.get(broker)
    if (fenced === undefined) return false
    return fenced.store === undefined || !this.isGivenVote({ broker, store: fenced.store }, configuration)
  }

  hasLostWrites(broker: BrokerId): boolean {
    return this.fenced.has(broker)
  }

  /** Accepts the state of the first recovery after a data loss. Returns false for every other recovery. */
  adoptAfterLoss(broker: BrokerId, found: ShadowLog): boolean {
    const fenced = this.fenced.get(broker)
    if (fenced?.isNew !== true) return false
    this.fenced.set(broker, { ...fenced, written: found.copy(), durable: found, isNew: false })
    return true
  }

  /** Whether the configuration has had a leader. A majority of its voters has then stored it. */
  hasLed(configuration: number): boolean {
    for (const { ballot } of this.ledgers.values()) if (ballot.config === configuration) return true
    return false
  }

  /** Records that a replica was deleted. A later replica starts with an empty log. */
  dropped(broker: BrokerId): void {
    const fenced = this.fenced.get(broker)
    if (fenced !== undefined) {
      fenced.written = new ShadowLog()
      fenced.durable = new ShadowLog()
      return
    }
    this.written.set(broker, new ShadowLog())
    this.durable.set(broker, new ShadowLog())
  }

  /** A restart discards the writes that did not become durable. */
  started(broker: BrokerId): void {
    const fenced = this.fenced.get(broker)
    if (fenced !== undefined) fenced.written = fenced.durable.copy()
    else this.written.set(broker, this.durableOf(broker).copy())
  }

  /** Checks a persist that a replica passes to its store. */
  wrote(broker: BrokerId, writes: readonly Write[]): void {
    const { judge } = this
    const shadow = this.writtenOf(broker)
    const { promised, accepted: before } = shadow
    shadow.apply(writes, judge, this.chosen)
    const { accepted } = shadow
    this.checkConfiguration(broker, writes)
    judge.demand(
      compareBallots(promised, shadow.promised) <= 0,
      'ballot-order',
      () => `broker ${broker} lowers its promise`,
    )
    judge.demand(
      compareBallots(accepted, shadow.promised) <= 0,
      'ballot-order',
      () => `broker ${broker} accepts above its promise`,
    )
    judge.demand(
      compareBallots(before, accepted) <= 0,
      'ballot-order',
      () => `broker ${broker} lowers its accepted ballot`,
    )
    const isRaised = !sameBallot(accepted, before)
    // A learner also adopts configurations, with round 0. That is not a vote.
    const isVote = isRaised && accepted.round > 0
    judge.demand(!isVote || !this.isFenced(broker, accepted.config), 'fenced', () => {
      return `broker ${broker}, which has lost writes, accepts ${formatBallot(accepted)}`
    })
    if (isRaised && accepted.broker === broker) this.adopt(accepted, shadow)
    const ledger = this.ledgers.get(formatBallot(accepted))
    if (isRaised && ledger !== undefined) {
      judge.demand(shadow.lastSlot >= ledger.adopted, 'accepted-prefix', () => {
        return `broker ${broker} accepts ${formatBallot(accepted)} up to ${shadow.lastSlot}, its leader adopted ${ledger.adopted}`
      })
    }
    for (const write of writes) if (write.kind === 'entry') this.checkEntry(ledger, broker, write.entry)
  }

  /** A replica may adopt a configuration only if its stop-sign is chosen and in the replica's log. */
  private checkConfiguration(broker: BrokerId, writes: readonly Write[]): void {
    const { lastSlot } = this.writtenOf(broker)
    for (const write of writes) {
      if (write.kind !== 'state' || write.state.configuration.number <= 1) continue
      const { number, voters, fromSlot } = write.state.configuration
      const known = this.configurations.get(number)
      const isSame = known?.fromSlot === fromSlot && describe(known.voters) === describe(voters)
      this.judge.demand(
        isSame && lastSlot >= fromSlot,
        'configuration',
        () => `broker ${broker} adopts configuration ${number} of ${describe(voters)} at slot ${fromSlot}`,
      )
    }
  }

  /** Records a durable persist, which may cause slots to be chosen. */
  madeDurable(broker: BrokerId, writes: readonly Write[]): void {
    const shadow = this.durableOf(broker)
    shadow.apply(writes, this.judge, this.chosen)
    if (this.isFenced(broker, shadow.accepted.config)) return
    const ledger = this.ledgers.get(formatBallot(shadow.accepted))
    if (ledger !== undefined) this.count(ledger)
  }

  isChosen(entry: Entry): boolean {
    return this.chosen[entry.slot]?.entry.chain === entry.chain
  }

  /** Whether the ballot proposed this entry for its slot. */
  isProposed(ballot: Ballot, entry: Entry): boolean {
    const ledger = this.ledgers.get(formatBallot(ballot))
    return ledger !== undefined && this.chainOf(ledger, entry.slot) === entry.chain
  }

  private adopt(ballot: Ballot, shadow: ShadowLog): void {
    const { judge } = this
    const chains = new Map<number, number>()
    for (const entry of shadow.entries) if (entry !== undefined) chains.set(entry.slot, entry.chain)
    judge.demand(
      !this.ledgers.has(formatBallot(ballot)),
      'one-value-per-ballot',
      () => `ballot ${formatBallot(ballot)} leads twice`,
    )
    this.ledgers.set(formatBallot(ballot), {
      ballot,
      adopted: shadow.lastSlot,
      chains,
      held: new Map(),
      entries: new Map(),
    })
    let slot = this.chosenThrough
    while (slot > 0 && compareBallots((this.chosen[slot] as Chosen).ballot, ballot) >= 0) slot--
    const chain = this.chosen[slot]?.entry.chain ?? FIRST_CHAIN
    judge.demand(shadow.chainAt(slot) === chain, 'leader-completeness', () => {
      return `ballot ${formatBallot(ballot)} adopts a log up to ${shadow.lastSlot} without the chosen slot ${slot}`
    })
  }

  /** A written entry must be chosen, or proposed by the replica's accepted ballot. */
  private checkEntry(ledger: Ledger | undefined, broker: BrokerId, entry: Entry): void {
    if (this.isChosen(entry)) return
    const reported = ledger === undefined ? undefined : this.chainOf(ledger, entry.slot)
    const isOwnProposal = ledger?.ballot.broker === broker && sameBallot(entry.origin, ledger.ballot)
    if (isOwnProposal && reported === undefined) ledger.chains.set(entry.slot, entry.chain)
    else
      this.judge.demand(
        reported === entry.chain,
        'accepted-prefix',
        () => `broker ${broker} writes slot ${entry.slot}, neither proposed nor chosen`,
      )
  }

  private chainOf(ledger: Ledger, slot: number): number | undefined {
    return slot === 0 ? FIRST_CHAIN : ledger.chains.get(slot)
  }

  /** Marks the slots as chosen that a majority has accepted durably at the ledger's ballot. */
  private count(ledger: Ledger): void {
    const { ballot, held } = ledger
    const voters = this.votersOf(ballot.config)
    const quorum = Math.floor(voters.length / 2) + 1
    for (const voter of voters) this.note(ledger, voter)
    const ends = voters.map((voter) => held.get(voteOf(voter)) ?? 0).sort((a, b) => b - a)
    const end = ends[quorum - 1] as number
    if (end === 0) return
    const known = Math.min(end, this.chosenThrough)
    const isSame = known === 0 || this.chosen[known]?.entry.chain === this.chainOf(ledger, known)
    this.judge.demand(
      isSame,
      'chosen',
      () => `two values are chosen at slot ${known}, the second at ${formatBallot(ballot)}`,
    )
    for (let slot = this.chosenThrough + 1; slot <= end; slot++)
      this.choose(ledger.entries.get(slot) as Entry, ballot)
  }

  /** Records the voter's durable log if it was accepted at the ledger's ballot. */
  private note(ledger: Ledger, voter: ReplicaId): void {
    const { ballot, held, entries } = ledger
    const fenced = this.fenced.get(voter.broker)
    // A vote remains valid if the disk loses data afterwards, because that store never votes again.
    const shadow =
      fenced?.store === voter.store ? fenced.durable : (this.durable.get(voter.broker) as ShadowLog)
    const { accepted, lastSlot } = shadow
    if (!sameBallot(accepted, ballot) || lastSlot <= (held.get(voteOf(voter)) ?? 0)) return
    if (shadow.chainAt(lastSlot) !== this.chainOf(ledger, lastSlot)) return
    held.set(voteOf(voter), lastSlot)
    for (let slot = this.chosenThrough + 1; slot <= lastSlot; slot++)
      entries.set(slot, shadow.entries[slot] as Entry)
  }

  private choose(entry: Entry, ballot: Ballot): void {
    const { slot, origin } = entry
    const before = this.chosen[slot - 1]
    this.chosen.push({ entry, ballot })
    this.judge.demand(
      ballot.config === this.newest.number,
      'configuration',
      () =>
        `slot ${slot} is chosen in configuration ${ballot.config}, the current one is ${this.newest.number}`,
    )
    const next = configurationOf(entry)
    if (next !== undefined) this.begin(next)
    const first = this.ledgers.get(formatBallot(origin))
    const isNext =
      first === undefined ||
      slot === first.adopted + 1 ||
      (before !== undefined && sameBallot(before.entry.origin, origin))
    this.judge.demand(
      isNext,
      'proposal-order',
      () => `slot ${slot} of ${formatBallot(origin)} is chosen without the proposal before it`,
    )
    for (const ledger of this.ledgers.values()) {
      if (compareBallots(ledger.ballot, ballot) <= 0) continue
      const isAdopted = ledger.adopted >= slot && this.chainOf(ledger, slot) === entry.chain
      this.judge.demand(
        isAdopted,
        'leader-completeness',
        () => `slot ${slot} is chosen at ${formatBallot(ballot)}, ${formatBallot(ledger.ballot)} lacks it`,
      )
    }
  }

  private begin(next: Configuration): void {
    this.judge.demand(
      next.number === this.newest.number + 1,
      'configuration',
      () => `configuration ${next.number} follows ${this.newest.number}`,
    )
    this.configurations.set(next.number, next)
    this.newest = next
  }
}

function voteOf({ broker, store }: ReplicaId): string {
  return `${broker} ${store}`
}

function describe(voters: readonly ReplicaId[]): string {
  return voters.map(({ broker, store }) => (store.startsWith('f') ? `${broker}'` : `${broker}`)).join(' ')
}
