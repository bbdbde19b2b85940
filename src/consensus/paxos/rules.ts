import { sameReplica, type ReplicaId, type Slot } from '../../base/ids.ts'
import { compareBallots, type Ballot } from './ballot.ts'
import { majority } from '../../base/majority.ts'
import type { ReplicaLog } from './log/replica-log.ts'
import type { Checkpoint, Entry, RecoveredState } from './state.ts'

/** The two values by which phase 1 compares logs. */
export interface LogExtent {
  readonly accepted: Ballot
  readonly lastSlot: Slot
}

/** The slots (base, base + entries.length] of a leader's log, as carried by a message. */
export interface LogPart {
  readonly base: Slot
  /** The chain value at slot `base`. Only AcceptSync messages carry it. */
  readonly chainAtBase: number | undefined
  readonly entries: readonly Entry[]
}

/**
 * The decisions that safety depends on, separated from the bookkeeping. Some look trivial: they are methods so that a
 * test can replace one with a wrong version and show that the damage is detected (see test/sim/core/mutants).
 */
export class Rules {
  /** Any two quorums must share a voter (docs/explanation/protocol.md#quorums). */
  quorum(voterCount: number): number {
    return majority(voterCount)
  }

  /**
   * Whether phase 1 prefers log `a` to `b` (Lamport's P2c). The higher accepted ballot wins, and length only breaks ties: a longer log of
   * an older ballot may lack entries that were chosen since (docs/explanation/protocol.md#prepare).
   */
  holdsMore(a: LogExtent, b: LogExtent): boolean {
    const order = compareBallots(a.accepted, b.accepted)
    return order > 0 || (order === 0 && a.lastSlot > b.lastSlot)
  }

  /**
   * The persist that a message waits for. A crash must not take back a vote that was sent (docs/explanation/protocol.md#messages).
   */
  sendAfter(_what: 'prepare' | 'promise' | 'accepted', persistId: number): number {
    return persistId
  }

  /**
   * The entries to send in an AcceptSync: all of them, because a follower must adopt the new leader's log at once. A partial log under the
   * new ballot would win the next phase 1 against a complete one (docs/explanation/protocol.md#accept).
   */
  adoptionEntries(entries: readonly Entry[]): readonly Entry[] {
    return entries
  }

  /**
   * Whether a leader's message contradicts a chosen entry, which means that its ballot is superseded
   * (docs/explanation/protocol.md#accept). A chain value covers all earlier slots, so comparing the highest shared slot is enough.
   */
  contradictsChosen(log: ReplicaLog, part: LogPart): boolean {
    const top = Math.min(part.base + part.entries.length, log.known)
    if (top < part.base || top < log.start) return false
    const theirs = top === part.base ? part.chainAtBase : part.entries[top - part.base - 1]?.chain
    return theirs !== undefined && theirs !== log.chainAt(top)
  }

  /** The slot above which an AcceptSync replaces the local log. Chosen slots are never replaced. */
  adoptionStart(log: ReplicaLog, base: Slot): Slot {
    return Math.max(base, log.commit) as Slot
  }

  /**
   * The last slot to report in a promise, or undefined if the promise must not count. A damaged entry above the commit
   * index may be chosen, so reporting a shorter log could lose it (docs/explanation/protocol-disks.md#repair).
   */
  promisable(log: ReplicaLog): Slot | undefined {
    return log.isAbstaining ? undefined : log.lastSlot
  }

  /** Whether the replica may send Accepted. Not while an uncommitted entry is damaged: Accepted says that the entries are readable. */
  mayAcknowledge(log: ReplicaLog): boolean {
    return !log.isAbstaining
  }

  /** The commit index never passes a damaged slot, because its entry cannot be applied. */
  committable(log: ReplicaLog, chosenThrough: Slot): Slot {
    const damaged = log.damage.firstAbove(log.commit)
    return damaged === undefined ? chosenThrough : (Math.min(chosenThrough, damaged.slot - 1) as Slot)
  }

  /**
   * Whether the replica may vote in this configuration. A replica that was deleted and recreated has forgotten the promises that it made in
   * configurations up to `minConfiguration` (docs/explanation/protocol-leaders.md#reconfiguration).
   */
  votesIn(configuration: number, minConfiguration: number): boolean {
    return configuration > minConfiguration
  }

  /** A vote belongs to a store. Another store of the same broker lacks its promises (docs/explanation/protocol-disks.md#lost-writes). */
  isVoteOf(voter: ReplicaId, replica: ReplicaId): boolean {
    return sameReplica(voter, replica)
  }

  /**
   * The highest slot known to be chosen after a restart. Being in a configuration implies that its stop-sign, at
   * `fromSlot`, is chosen (docs/explanation/protocol-leaders.md#reconfiguration).
   */
  knownChosen({ commit, known = commit }: Pick<RecoveredState, 'commit' | 'known'>, fromSlot: Slot): Slot {
    return Math.max(commit, known, fromSlot) as Slot
  }

  /** A leader transfer is valid only while the target's log ends at the expected slot (docs/explanation/protocol-leaders.md#leader-transfer). */
  matchesTransfer(expectedLastSlot: Slot, lastSlot: Slot): boolean {
    return expectedLastSlot === lastSlot
  }

  /** Whether a leader that aborts a transfer must append an entry to invalidate a TransferNow in flight. */
  mustOutdateTransfer(sentLastSlot: Slot | undefined, lastSlot: Slot): boolean {
    return sentLastSlot === lastSlot
  }

  /**
   * Decides what a received checkpoint does to the log (docs/explanation/protocol.md#synchronize). A late or duplicate one, which covers only committed
   * slots, is ignored. Local entries above it stay only if the chain values match; otherwise they were never chosen.
   */
  judgeReset(log: ReplicaLog, checkpoint: Checkpoint): 'ignore' | 'keep-tail' | 'drop-tail' {
    const last = checkpoint.slot - 1
    if (last <= log.commit) return 'ignore'
    return last <= log.lastSlot && log.chainAt(last) === checkpoint.chain ? 'keep-tail' : 'drop-tail'
  }

  /**
   * Which local entries to keep above chosen entries fetched from a peer (invariant I5). Normally all, as a leader may have counted them.
   * None if a fetched entry differs from the local one: nothing built on that can be chosen (docs/explanation/protocol.md#synchronize).
   */
  keptAboveLearned(above: readonly Entry[], differs: boolean): readonly Entry[] {
    return differs ? [] : above
  }
}
