import type { EventEmitter } from 'node:events'
import { formatBallot, sameBallot, type Ballot } from '../../consensus/paxos/ballot.ts'
import type { PaxosEvent } from '../../consensus/paxos/effects.ts'
import type { LinkView } from '../../consensus/paxos/link-view.ts'
import type { Paxos } from '../../consensus/paxos/paxos.ts'
import type { BrokerId, GroupId } from '../../base/ids.ts'
import { LEADERSHIPS_MAX, type TermStart, type LeadershipReason } from '../../consensus/trace/leadership.ts'

export interface ReplicaEvents {
  elected: [group: GroupId, leadership: TermStart]
  /** A live follower of this broker's replica has fallen behind by more than MaxLag, or is in sync again. */
  lag: [group: GroupId, follower: BrokerId, isLagging: boolean]
  /** A replica has begun or ceased to lead, or the followers that are in sync with it have changed. */
  leaderState: []
}

/** Gives each `ReplicaHistory` the times that it needs, and receives its election and lag events. It does not affect the protocol. */
export interface ReplicaObserver {
  readonly events: EventEmitter<ReplicaEvents>
  wallMs(): number
  /** When the peer's last message arrived, in monotonic milliseconds. */
  heardAtMs(peer: BrokerId): number
}

interface Term {
  readonly ballot: Ballot
  bootId: string | undefined
  /** The first sign that this leader no longer leads. */
  end: { readonly atMs: number; readonly reason: LeadershipReason } | undefined
}

/** Watches one replica, and works out why its leader changed and how long the group had none. */
export class ReplicaHistory {
  /** The latest elections that this replica has seen since the broker started, oldest first. */
  leaderships: readonly TermStart[] = []
  readonly #group: GroupId
  readonly #self: BrokerId
  readonly #paxos: Paxos
  readonly #observer: ReplicaObserver
  /** The ballot that was last accepted before the broker started. Its round is 0 in a new replica. */
  readonly #recovered: Ballot
  #term: Term | undefined
  #links: LinkView | undefined
  /** The in-sync and the lagging voters, as bit sets in the order of the voters. Both are 0 unless this replica leads. */
  #inSyncBits = 0
  #laggingBits = 0

  constructor(group: GroupId, self: BrokerId, paxos: Paxos, observer: ReplicaObserver) {
    this.#group = group
    this.#self = self
    this.#paxos = paxos
    this.#observer = observer
    this.#recovered = paxos.acceptedBallot
  }

  /** The voters that fell behind this leader by more than MaxLag, and are alive but not in sync again. */
  get lagging(): BrokerId[] {
    return this.#voters(this.#laggingBits)
  }

  /** Call this after each step of the core. */
  stepped(event: PaxosEvent, nowMs: number): void {
    if (event.kind === 'links') this.#linksChanged(event.links, nowMs)
    const { leader, ballot, acceptedBallot } = this.#paxos
    const term = this.#term
    if (term !== undefined && leader !== undefined && sameBallot(ballot, term.ballot)) {
      if (event.kind === 'message' && event.from === leader) term.end = undefined
      return
    }
    if (term !== undefined) term.end ??= { atMs: nowMs, reason: this.#reasonOf(event, term) }
    // Record a new leader only once its ballot is accepted, which proves that it has won. Before that, `leader` may be a mere candidate.
    if (leader !== undefined && sameBallot(ballot, acceptedBallot)) this.#begin(ballot, nowMs)
  }

  turnEnded(): void {
    const paxos = this.#paxos
    if (paxos.role !== 'leader' && this.#inSyncBits === 0) return
    const inSync = paxos.voterBits('in-sync')
    if (inSync === (1 << paxos.configuration.voters.length) - 1 && inSync === this.#inSyncBits) return
    const before = this.#laggingBits
    const lagging = (before | paxos.voterBits('beyond-max-lag')) & paxos.voterBits('alive') & ~inSync
    if (inSync === this.#inSyncBits && lagging === before) return
    this.#inSyncBits = inSync
    this.#laggingBits = lagging
    const { events } = this.#observer
    for (const voter of this.#voters(lagging & ~before)) events.emit('lag', this.#group, voter, true)
    for (const voter of this.#voters(before & inSync)) events.emit('lag', this.#group, voter, false)
    events.emit('leaderState')
  }

  #voters(bits: number): BrokerId[] {
    return this.#paxos.configuration.voters.flatMap(({ broker }, index) =>
      bits & (1 << index) ? broker : [],
    )
  }

  /** Notes when the leader failed. Only the failure detector shows that: a follower keeps its dead leader until the next election. */
  #linksChanged(links: LinkView, nowMs: number): void {
    this.#links = links
    const term = this.#term
    const peer = term === undefined ? undefined : links.peers.get(term.ballot.broker)
    if (term === undefined || peer === undefined || peer.bootId === '') return
    term.bootId ??= peer.bootId
    const reason = peer.draining ? 'shutdown' : 'failure'
    if (!peer.alive) term.end ??= { atMs: this.#observer.heardAtMs(term.ballot.broker), reason }
    else if (peer.bootId !== term.bootId) term.end ??= { atMs: nowMs, reason }
    else if (sameBallot(this.#paxos.ballot, term.ballot)) term.end = undefined
  }

  /** Why a leader that is still alive no longer leads. */
  #reasonOf(event: PaxosEvent, { ballot }: Term): LeadershipReason {
    if (this.#paxos.configuration.number !== ballot.config) return 'reconfiguration'
    const isOwn = ballot.broker === this.#self
    if (isOwn ? this.#links?.selfDraining : this.#links?.peers.get(ballot.broker)?.draining) return 'shutdown'
    const kind = event.kind === 'message' ? event.message.kind : undefined
    return kind === 'transferNow' || kind === 'prepare' ? 'transfer' : 'stepped-down'
  }

  #begin(ballot: Ballot, nowMs: number): void {
    const before = this.#term
    const leader = ballot.broker
    this.#term = { ballot, bootId: this.#links?.peers.get(leader)?.bootId || undefined, end: undefined }
    const isNew = this.#recovered.round === 0 && ballot.config === 1
    // Record no election on a follower that has just started, because it cannot know when its leader was elected.
    if (before === undefined && leader !== this.#self && !isNew) return
    const previous = before?.ballot ?? this.#recovered
    const leadership: TermStart = {
      ballot: formatBallot(ballot),
      leader,
      previous: previous.round === 0 ? undefined : previous.broker,
      reason:
        before?.end?.reason ?? (isNew ? 'created' : previous.round === 0 ? 'reconfiguration' : 'restart'),
      sinceMs: Math.round(this.#observer.wallMs()),
      leaderlessMs: before?.end === undefined ? undefined : Math.max(0, Math.round(nowMs - before.end.atMs)),
      seenBy: this.#self,
    }
    this.leaderships = [...this.leaderships.slice(1 - LEADERSHIPS_MAX), leadership]
    this.#observer.events.emit('elected', this.#group, leadership)
  }
}
