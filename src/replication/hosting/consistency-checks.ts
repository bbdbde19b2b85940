import type { Clock, Timer } from '../../base/time/clock.ts'
import { Ticker } from '../../base/time/ticker.ts'
import {
  DIGEST_POSITIONS_MAX,
  type Digest,
  type DigestKind,
  type AppliedPosition,
  type StateChecksum,
} from '../digest.ts'
import type { BrokerId, GroupId, Slot } from '../../base/ids.ts'
import type { Paxos } from '../../consensus/paxos/paxos.ts'
import { majority } from '../../base/majority.ts'
import type { LogStore } from '../storage/log-store.ts'
import { Disputes, type DisputeOptions, type Divergence } from './disputes.ts'

/** How often groups with new entries are compared. */
export const EXCHANGE_MS = 10_000
/** Every nth round of consistency checks also resends the positions that peers have not acknowledged. */
export const FULL_EXCHANGE_EVERY = 3
/** Responses to one broker are batched for this long. */
const BATCH_MS = 50

export interface ComparedReplica {
  readonly group: GroupId
  readonly paxos: Pick<Paxos, 'commit' | 'chainAt' | 'configuration'>
  /** How far the replica has applied its log. Can be below the commit index for a moment after startup. */
  readonly position: AppliedPosition
  onCommitHint(from: BrokerId, commit: Slot): void
  checksumState(): void
}

export interface ConsistencyCheckOptions extends Pick<DisputeOptions, 'diverged'> {
  readonly self: BrokerId
  readonly clock: Pick<Clock, 'later'>
  readonly store: Pick<LogStore, 'readChain'>
  readonly exchangeMs?: number
  replicas(): Iterable<ComparedReplica>
  replica(group: GroupId): ComparedReplica | undefined
  isAlive(broker: BrokerId): boolean
  /** Whether an unsafe recovery may have gone on without the broker's store, whose log then rightly differs. */
  mayBeGivenUp?(broker: BrokerId): boolean
  send(to: BrokerId, digest: Digest): void
  /** Reports that a peer's replica differs from this broker's. Called once per peer and group. */
  error(sentence: string): void
}

/** The state of the comparison with one other voter of one group. */
interface Pair {
  readonly broker: BrokerId
  /** The highest slot at which both replicas matched, or 0. */
  agreed: number
  /** The highest slot at which their chains matched, in a comparison that could not include the offsets. */
  sameChain: number
  /** The last position that was sent and is not acknowledged yet. */
  sent: AppliedPosition | undefined
  /** The peer's position, if it is ahead. It is compared once its slot is applied here. */
  awaited: AppliedPosition | undefined
  isReported: boolean
  /** The latest state checksum that the peer has sent. */
  state?: StateChecksum | undefined
  /** The result of the last comparison of states. */
  hasOtherState?: boolean
}

interface GroupChecks {
  /** The applied slot at the previous round of checks. */
  applied: number
  readonly pairs: Map<BrokerId, Pair>
}

/**
 * Compares this broker's replicas with the other voters (I4 and I7 in docs/explanation/protocol.md#invariants), and notifies
 * replicas that are behind. Only `applied` may be called while a replica is in the middle of a step. Memory is bounded
 * by the hosted groups and their voters.
 */
export class ConsistencyChecks {
  readonly #options: ConsistencyCheckOptions
  readonly #groups = new Map<GroupId, GroupChecks>()
  readonly #outbox = new Map<BrokerId, Map<DigestKind, AppliedPosition[]>>()
  readonly #disputes: Disputes
  readonly #ticker: Ticker
  #batchTimer: Timer | undefined
  #exchangeCount = 0
  #sentCount = 0
  #differenceCount = 0

  constructor(options: ConsistencyCheckOptions) {
    this.#options = options
    this.#ticker = new Ticker(options.clock, options.exchangeMs ?? EXCHANGE_MS, () => this.#exchange())
    this.#disputes = new Disputes({
      ...options,
      count: (divergence) => this.#countMatching(divergence),
      recheck: (group) => this.#recheck(group),
      confirmed: (divergence, sentence) => this.#reportOnce(divergence, sentence),
    })
  }

  /** The number of consistency check messages sent since startup. */
  get sentCount(): number {
    return this.#sentCount
  }

  get differenceCount(): number {
    return this.#differenceCount + this.#disputes.count
  }

  /** The groups in which a voter had a different state from this replica, after the same entries. */
  get differingGroups(): GroupId[] {
    const differing: GroupId[] = []
    for (const [group, { pairs }] of this.#groups)
      for (const { broker, hasOtherState } of pairs.values()) {
        const voters = hasOtherState === true && this.#options.replica(group)?.paxos.configuration.voters
        if (voters && voters.some((voter) => voter.broker === broker)) differing.push(group)
      }
    return [...new Set(differing)]
  }

  start(): void {
    this.#ticker.start()
  }

  stop(): void {
    this.#ticker.stop()
    this.#batchTimer?.cancel()
    this.#disputes.stop()
  }

  received(from: BrokerId, digest: Digest): void {
    for (const position of digest.positions) {
      const replica = this.#options.replica(position.group)
      if (replica === undefined || from === this.#options.self) continue
      const pair = this.#pair(replica, from)
      if (pair !== undefined && digest.kind !== 'chain') {
        pair.state = position.state
        this.#compare(replica, pair, digest.kind, position)
        this.#compareStates(replica)
      }
      // A sender that is ahead and is not a known voter may vote in a newer configuration, so catch up from it.
      else if (position.slot > replica.paxos.commit) replica.onCommitHint(from, position.slot)
      else this.#compareChains(replica, from, digest.kind, position)
    }
  }

  /** Compares all replicas with those of a peer's new process. Either broker may have started on other data than was compared before. */
  peerStarted(broker: BrokerId): void {
    for (const replica of this.#options.replicas()) {
      this.#groups.get(replica.group)?.pairs.delete(broker)
      if (replica.position.slot > 0) this.#sendPosition(replica, broker, 'probe')
    }
  }

  /** Compares a newly applied slot with positions that peers reported earlier. */
  applied(position: AppliedPosition): void {
    const checks = this.#groups.get(position.group)
    if (checks === undefined) return
    for (const pair of checks.pairs.values()) {
      const { broker, awaited } = pair
      if (awaited === undefined || awaited.slot > position.slot) continue
      pair.awaited = undefined
      if (awaited.slot === position.slot && this.#agrees(pair, position, awaited))
        this.#enqueue(broker, 'ack', position)
    }
  }

  /** Runs one round of checks: sends each replica's applied position to the voters that have not acknowledged it. */
  #exchange(): void {
    const { replicas, isAlive, self } = this.#options
    this.#exchangeCount++
    const isFull = this.#exchangeCount % FULL_EXCHANGE_EVERY === 0
    const present = new Set<GroupId>()
    for (const replica of replicas()) {
      present.add(replica.group)
      const checks = this.#checksOf(replica)
      const { slot, state } = replica.position
      const hasMoved = checks.applied !== slot
      checks.applied = slot
      const { voters } = replica.paxos.configuration
      // Checksum an idle group's state now, while all its replicas are at the same slot. A busy group gets its checksums at checkpoints.
      if (!hasMoved && voters.length > 1) replica.checksumState()
      this.#compareStates(replica)
      if (!hasMoved && !isFull) continue
      for (const { broker } of voters) {
        const pair = checks.pairs.get(broker)
        const isSettled =
          (pair?.agreed ?? 0) === slot && (state === undefined || pair?.state?.slot === state.slot)
        if (broker === self || !isAlive(broker) || isSettled) continue
        this.#sendPosition(replica, broker, 'probe')
      }
    }
    for (const group of this.#groups.keys()) if (!present.has(group)) this.#groups.delete(group)
    this.#sendAll()
  }

  #compare(replica: ComparedReplica, pair: Pair, kind: DigestKind, theirs: AppliedPosition): void {
    const own = replica.position
    const { broker: from, sent } = pair
    const known = own.slot === theirs.slot ? own : sent?.slot === theirs.slot ? sent : undefined
    if (known !== undefined && !this.#agrees(pair, known, theirs)) return
    if (theirs.slot === own.slot) {
      if (kind !== 'ack') this.#enqueue(from, 'ack', own)
    } else if (theirs.slot > own.slot) {
      pair.awaited = theirs
      replica.onCommitHint(from, theirs.slot)
      // Only the replica that is ahead can compare the logs. If they differ, this one will never catch up.
      if (kind === 'recheck') this.#sendPosition(replica, from, 'reply')
    } else {
      this.#compareChains(replica, from, kind, theirs)
      if (kind === 'probe' || kind === 'recheck') this.#sendPosition(replica, from, 'reply')
    }
  }

  /** Compares the logs at a slot that this replica has applied, however long ago. It sends its value if the peer needs to know. */
  #compareChains(replica: ComparedReplica, from: BrokerId, kind: DigestKind, theirs: AppliedPosition): void {
    const { group, slot } = theirs
    const compare = (chain: number | undefined) => {
      if (chain === undefined) return
      const isSame = chain === theirs.chain
      if (kind === 'recheck' || (!isSame && kind !== 'chain'))
        this.#enqueue(from, 'chain', { group, slot, chain, nextOffset: 0 })
      const pair = this.#pair(replica, from)
      if (pair === undefined) return
      if (isSame) pair.sameChain = Math.max(pair.sameChain, slot)
      else
        this.#disputes.report({ group, slot, broker: from, own: { chain }, theirs: { chain: theirs.chain } })
    }
    const inMemory = replica.paxos.chainAt(slot)
    if (inMemory !== undefined) return compare(inMemory)
    // The store reports its own damage, and the peer repeats a probe that is not acknowledged.
    this.#options.store.readChain(group, slot).then(compare, () => {})
  }

  /** Compares state checksums. A replica stops only if a majority agrees against it, since a bug could make all replicas differ. */
  #compareStates(replica: ComparedReplica): void {
    const { group, state: own } = replica.position
    if (own === undefined) return
    const sums: number[] = []
    for (const pair of this.#checksOf(replica).pairs.values()) {
      const { broker, state, hasOtherState } = pair
      if (state?.slot !== own.slot || state.level !== own.level) continue
      pair.hasOtherState = state.sum !== own.sum
      if (!pair.hasOtherState) continue
      const sentence = `Group ${group} has another state after slot ${own.slot} here than at broker ${broker}.`
      sums.push(state.sum)
      if (hasOtherState !== true) {
        this.#differenceCount++
        this.#options.error(sentence)
      }
      const sameCount = sums.filter((sum) => sum === state.sum).length
      if (sameCount >= majority(replica.paxos.configuration.voters.length))
        this.#options.diverged(group, new Error(`${sentence} A majority agrees with that broker.`), false)
    }
  }

  /** Both positions must be at the same slot. */
  #agrees(pair: Pair, own: AppliedPosition, theirs: AppliedPosition): boolean {
    const { group, slot } = own
    if (own.chain !== theirs.chain || own.nextOffset !== theirs.nextOffset) {
      pair.sent = undefined
      if (this.#options.mayBeGivenUp?.(pair.broker) !== true)
        this.#disputes.report({ group, slot, broker: pair.broker, own, theirs })
      return false
    }
    pair.agreed = Math.max(pair.agreed, slot)
    pair.isReported = false
    if (pair.sent !== undefined && pair.sent.slot <= slot) pair.sent = undefined
    return true
  }

  #countMatching({ group, slot, own, theirs }: Divergence): ReturnType<DisputeOptions['count']> {
    const replica = this.#options.replica(group)
    if (replica === undefined) return undefined
    const { voters } = replica.paxos.configuration
    const matching = voters.filter(({ broker }) => {
      const pair = this.#pair(replica, broker)
      // Equal chains say nothing in a dispute about offsets.
      return (
        pair === undefined || pair.agreed >= slot || (own.chain !== theirs.chain && pair.sameChain >= slot)
      )
    })
    return { voters: voters.length, matching: matching.length }
  }

  #recheck(group: GroupId): void {
    const replica = this.#options.replica(group)!
    for (const { broker } of replica.paxos.configuration.voters)
      this.#sendPosition(replica, broker, 'recheck')
    this.#sendAll()
  }

  #reportOnce({ group, broker }: Divergence, sentence: string): void {
    const pair = this.#groups.get(group)?.pairs.get(broker)
    if (pair === undefined || pair.isReported) return
    pair.isReported = true
    this.#options.error(sentence)
  }

  #sendPosition(replica: ComparedReplica, to: BrokerId, kind: DigestKind): void {
    const pair = this.#pair(replica, to)
    if (pair === undefined) return
    pair.sent = replica.position
    this.#enqueue(to, kind, pair.sent)
  }

  #checksOf(replica: ComparedReplica): GroupChecks {
    let checks = this.#groups.get(replica.group)
    if (checks === undefined) this.#groups.set(replica.group, (checks = { applied: 0, pairs: new Map() }))
    return checks
  }

  /** The state of the comparison with this broker. Undefined unless it is another voter of the group. */
  #pair(replica: ComparedReplica, broker: BrokerId): Pair | undefined {
    const { pairs } = this.#checksOf(replica)
    let pair = pairs.get(broker)
    const { voters } = replica.paxos.configuration
    if (
      pair === undefined &&
      broker !== this.#options.self &&
      voters.some((voter) => voter.broker === broker)
    )
      pairs.set(
        broker,
        (pair = { broker, agreed: 0, sameChain: 0, sent: undefined, awaited: undefined, isReported: false }),
      )
    return pair
  }

  /** Batches positions per peer, so that a thousand groups need only a few messages. */
  #enqueue(to: BrokerId, kind: DigestKind, position: AppliedPosition): void {
    if (this.#ticker.isStopped) return
    let kinds = this.#outbox.get(to)
    if (kinds === undefined) this.#outbox.set(to, (kinds = new Map()))
    const positions = kinds.get(kind) ?? []
    kinds.set(kind, positions)
    positions.push(position)
    if (positions.length === DIGEST_POSITIONS_MAX) this.#send(to, kind, kinds)
    this.#batchTimer ??= this.#options.clock.later(() => this.#sendAll(), BATCH_MS)
  }

  #sendAll(): void {
    this.#batchTimer?.cancel()
    this.#batchTimer = undefined
    for (const [to, kinds] of this.#outbox) for (const kind of kinds.keys()) this.#send(to, kind, kinds)
    this.#outbox.clear()
  }

  #send(to: BrokerId, kind: DigestKind, kinds: Map<DigestKind, AppliedPosition[]>): void {
    const positions = kinds.get(kind)
    kinds.delete(kind)
    if (positions === undefined) return
    this.#sentCount++
    this.#options.send(to, { kind, positions })
  }
}
