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
import { InvariantError } from '../../base/invariant.ts'
import type { Paxos } from '../../consensus/paxos/paxos.ts'
import { majority } from '../../base/majority.ts'

/** How often groups with new entries are compared. */
export const EXCHANGE_MS = 10_000
/** Every nth round of consistency checks also resends the positions that peers have not acknowledged. */
export const FULL_EXCHANGE_EVERY = 3
/** Responses to one broker are batched for this long. */
const BATCH_MS = 50
/** Once a peer's log is found to differ, this broker stops unless a majority confirms its own log within this many rechecks. */
export const RECHECKS_MAX = 5
export const RECHECK_MS = 250

export interface ComparedReplica {
  readonly group: GroupId
  readonly paxos: Pick<Paxos, 'commit' | 'chainAt' | 'configuration'>
  /** How far the replica has applied its log. Can be below the commit index for a moment after startup. */
  readonly position: AppliedPosition
  onCommitHint(from: BrokerId, commit: Slot): void
  checksumState(): void
}

export interface ConsistencyCheckOptions {
  readonly self: BrokerId
  readonly clock: Pick<Clock, 'later'>
  readonly exchangeMs?: number
  replicas(): Iterable<ComparedReplica>
  replica(group: GroupId): ComparedReplica | undefined
  isAlive(broker: BrokerId): boolean
  send(to: BrokerId, digest: Digest): void
  /** Reports that a peer's replica differs from this broker's. Called once per peer and group. */
  error(sentence: string): void
  /** No majority confirms this broker's data, so it must stop. */
  fatal(error: Error): void
  /** Stops a replica whose state machine disagrees with a majority, although their logs are the same. */
  outvoted(group: GroupId, sentence: string): void
}

/** The state of the comparison with one other voter of one group. */
interface Pair {
  readonly broker: BrokerId
  /** The highest slot at which both replicas matched, or 0. */
  agreed: number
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

interface Dispute extends Divergence {
  rechecksLeft: number
  timer: Timer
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
  readonly #disputes = new Map<GroupId, Dispute>()
  readonly #ticker: Ticker
  #batchTimer: Timer | undefined
  #exchangeCount = 0
  #sentCount = 0
  #differenceCount = 0

  constructor(options: ConsistencyCheckOptions) {
    this.#options = options
    this.#ticker = new Ticker(options.clock, options.exchangeMs ?? EXCHANGE_MS, () => this.#exchange())
  }

  /** The number of consistency check messages sent since startup. */
  get sentCount(): number {
    return this.#sentCount
  }

  get differenceCount(): number {
    return this.#differenceCount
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
    for (const { timer } of this.#disputes.values()) timer.cancel()
    this.#disputes.clear()
  }

  received(from: BrokerId, digest: Digest): void {
    for (const position of digest.positions) {
      const replica = this.#options.replica(position.group)
      if (replica === undefined || from === this.#options.self) continue
      const pair = this.#pair(replica, from)
      if (pair !== undefined) {
        pair.state = position.state
        this.#compare(replica, pair, from, digest.kind, position)
        this.#compareStates(replica)
      }
      // The sender is not a known voter, but may vote in a newer configuration. Catch up from it if it is ahead.
      else if (position.slot > replica.paxos.commit) replica.onCommitHint(from, position.slot)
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
      if (awaited.slot === position.slot && this.#agrees(pair, broker, position, awaited))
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

  #compare(
    replica: ComparedReplica,
    pair: Pair,
    from: BrokerId,
    kind: DigestKind,
    theirs: AppliedPosition,
  ): void {
    const own = replica.position
    const known = own.slot === theirs.slot ? own : pair.sent?.slot === theirs.slot ? pair.sent : undefined
    if (known !== undefined && !this.#agrees(pair, from, known, theirs)) return
    if (theirs.slot === own.slot) {
      if (kind !== 'ack') this.#enqueue(from, 'ack', own)
    } else if (theirs.slot > own.slot) {
      pair.awaited = theirs
      replica.onCommitHint(from, theirs.slot)
    } else {
      const chain = replica.paxos.chainAt(theirs.slot)
      if (chain !== undefined && chain !== theirs.chain)
        this.#differ(pair, from, { ...theirs, chain, nextOffset: undefined }, theirs)
      else if (kind === 'probe') this.#sendPosition(replica, from, 'reply')
    }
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
        this.#options.outvoted(group, `${sentence} A majority agrees with that broker.`)
    }
  }

  #agrees(pair: Pair, broker: BrokerId, own: AppliedPosition, theirs: AppliedPosition): boolean {
    if (!isSamePosition(own, theirs)) {
      this.#differ(pair, broker, own, theirs)
      return false
    }
    pair.agreed = Math.max(pair.agreed, own.slot)
    pair.isReported = false
    if (pair.sent !== undefined && pair.sent.slot <= own.slot) pair.sent = undefined
    return true
  }

  /**
   * Handles a mismatch between this replica's log and a peer's. Before either broker stops, all voters are probed again, so that the peer
   * notices the mismatch too, and the other voters can show which log is right.
   */
  #differ(pair: Pair, broker: BrokerId, own: Divergence['own'], theirs: AppliedPosition): void {
    const { group, slot } = theirs
    if (this.#ticker.isStopped || this.#disputes.has(group)) return
    this.#differenceCount++
    pair.sent = undefined
    const timer = this.#options.clock.later(() => this.#recheck(dispute), 0)
    const dispute: Dispute = { group, slot, own, theirs, broker, rechecksLeft: RECHECKS_MAX, timer }
    this.#disputes.set(group, dispute)
  }

  #recheck(dispute: Dispute): void {
    const { clock, replica: replicaOf, error, fatal } = this.#options
    const { group, slot, broker } = dispute
    const replica = replicaOf(group)
    if (replica === undefined) return void this.#disputes.delete(group)
    const isFirst = dispute.rechecksLeft === RECHECKS_MAX
    if (!isFirst && this.#isConfirmed(replica, slot)) {
      this.#disputes.delete(group)
      const pair = this.#pair(replica, broker)
      if (pair === undefined || pair.isReported) return
      pair.isReported = true
      return error(
        `${describeDivergence(dispute)} A majority confirms the local data: that broker must stop.`,
      )
    }
    if (dispute.rechecksLeft === 0) {
      this.#disputes.delete(group)
      const verdict = 'No majority confirms the local data.'
      return fatal(new InvariantError(`${describeDivergence(dispute)} ${verdict}`))
    }
    dispute.rechecksLeft--
    for (const voter of replica.paxos.configuration.voters)
      if (voter.broker !== this.#options.self) this.#sendPosition(replica, voter.broker, 'probe')
    this.#sendAll()
    dispute.timer = clock.later(() => this.#recheck(dispute), RECHECK_MS)
  }

  /** Whether a majority, including this replica, matched at or above the slot. */
  #isConfirmed(replica: ComparedReplica, slot: Slot): boolean {
    const { voters } = replica.paxos.configuration
    let count = 1
    for (const pair of this.#checksOf(replica).pairs.values()) if (pair.agreed >= slot) count++
    return count >= majority(voters.length)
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
        (pair = { broker, agreed: 0, sent: undefined, awaited: undefined, isReported: false }),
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

/** Two replicas of a group disagree about a chosen slot. */
interface Divergence {
  readonly group: GroupId
  readonly slot: Slot
  /** This replica's values at the disputed slot. `nextOffset` is known only if that is its last applied slot. */
  readonly own: { readonly chain: number; readonly nextOffset: number | undefined }
  readonly theirs: AppliedPosition
  readonly broker: BrokerId
}

/** Both positions must be at the same slot of the same group. */
function isSamePosition(a: AppliedPosition, b: AppliedPosition): boolean {
  return a.chain === b.chain && a.nextOffset === b.nextOffset
}

function describeDivergence({ group, slot, own, theirs, broker }: Divergence): string {
  const rule = own.chain === theirs.chain ? 'I7' : 'I4'
  return `${rule}: group ${group} at slot ${slot} is ${describePosition(own)} here and ${describePosition(theirs)} at broker ${broker}.`
}

function describePosition({ chain, nextOffset }: Divergence['own']): string {
  const end = nextOffset === undefined ? '' : ` up to offset ${nextOffset}`
  return `chain ${chain.toString(16).padStart(8, '0')}${end}`
}
