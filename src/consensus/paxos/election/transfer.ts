import type { BrokerId } from '../../../base/ids.ts'
import { sameBallot } from '../ballot.ts'
import { campaign } from './campaign.ts'
import { isEligible, isLastChoice, mayLead } from './connectivity.ts'
import { NEVER, type Core } from '../core.ts'
import type { TransferRefusal } from '../effects.ts'
import type { TransferNow } from '../messages.ts'
import { countInSync, findPeer } from '../log/progress.ts'
import { proposeNoop } from '../log/proposer.ts'
import type { Leadership } from '../volatile.ts'

/** The share of `transferMs` spent waiting for all in-sync replicas, so that `acks=all` requests can complete. */
const WAIT_FOR_ALL_SHARE = 0.2

/**
 * Starts a leader transfer (docs/explanation/protocol-leaders.md#leader-transfer). Proposals are rejected from now on, so that the target
 * can catch up. Emits `transferStarted` or `transferRefused` immediately.
 */
export function onTransfer(core: Core, token: number, to: BrokerId): void {
  const { leadership } = core
  const reason = refusalOf(core, to)
  if (leadership === undefined || reason !== undefined) {
    core.effects.push({ kind: 'transferRefused', token, reason: reason ?? 'not-leader' })
    return
  }
  core.transferCount++
  leadership.transfer = {
    to,
    id: (core.bootNumber % 2 ** 32) * 2 ** 20 + core.transferCount,
    deadlineMs: core.nowMs + core.tuning.transferMs,
    waitForAllUntilMs: core.nowMs + core.tuning.transferMs * WAIT_FOR_ALL_SHARE,
    sentLastSlot: undefined,
  }
  core.effects.push({ kind: 'transferStarted', token })
  advanceTransfer(core)
}

function refusalOf(core: Core, to: BrokerId): TransferRefusal | undefined {
  const { leadership } = core
  if (leadership === undefined) return 'not-leader'
  if (leadership.transfer !== undefined || core.log.endsWithStopSign) return 'under-way'
  return isReady(core, leadership, to) ? undefined : 'target-not-ready'
}

/** Whether a transfer's target is in sync and fit to lead: it is not draining, and its disk is neither stalled nor nearly full. */
function isReady(core: Core, leadership: Leadership, to: BrokerId): boolean {
  countInSync(core, leadership)
  return findPeer(leadership, to)?.isInSync === true && mayLead(core, to)
}

/** Sends TransferNow once the target holds the whole log. */
export function advanceTransfer(core: Core): void {
  const { leadership, log } = core
  const transfer = leadership?.transfer
  if (leadership === undefined || transfer === undefined || transfer.sentLastSlot !== undefined) return
  if (findPeer(leadership, transfer.to)?.accepted !== log.lastSlot) return
  if (transfer.waitForAllUntilMs !== NEVER && !isOnAll(core, leadership)) return
  transfer.waitForAllUntilMs = NEVER
  transfer.sentLastSlot = log.lastSlot
  const { ballot } = leadership
  core.send(transfer.to, { kind: 'transferNow', ballot, lastSlot: log.lastSlot, transferId: transfer.id }, 0)
}

/** Whether the leader and all in-sync followers have the whole log on disk, so that no `acks=all` request waits. */
function isOnAll(core: Core, leadership: Leadership): boolean {
  const { lastSlot } = core.log
  countInSync(core, leadership)
  return (
    leadership.ownAccepted === lastSlot &&
    leadership.peers.every((peer) => !peer.isInSync || peer.accepted === lastSlot)
  )
}

/** Aborts the transfer when it times out or the target becomes unfit to lead. */
export function watchTransfer(core: Core): void {
  const { leadership } = core
  const transfer = leadership?.transfer
  if (leadership === undefined || transfer === undefined) return
  if (core.nowMs >= transfer.deadlineMs || !mayLead(core, transfer.to)) return resume(core, leadership)
  if (core.nowMs < transfer.waitForAllUntilMs) return
  transfer.waitForAllUntilMs = NEVER
  advanceTransfer(core)
}

/** Aborts the transfer. If the target was already asked to campaign, appends a no-op, which makes that request stale (raft-rs #234). */
function resume(core: Core, leadership: Leadership): void {
  const sentLastSlot = leadership.transfer?.sentLastSlot
  leadership.transfer = undefined
  if (core.rules.mustOutdateTransfer(sentLastSlot, core.log.lastSlot)) proposeNoop(core, leadership)
}

/**
 * Campaigns without a pre-vote if this replica has exactly the leader's log on disk and has promised nothing since.
 * Otherwise it ignores the message, and the transfer times out.
 */
export function onTransferNow(core: Core, from: BrokerId, { ballot, lastSlot }: TransferNow): void {
  if (core.role !== 'follower' || core.status !== 'ok' || from !== ballot.broker) return
  if (!sameBallot(core.promised, ballot) || !sameBallot(core.acceptedBallot, ballot)) return
  if (!core.rules.matchesTransfer(lastSlot, core.log.lastSlot) || core.durablePersist < core.lastPersist)
    return
  if (isEligible(core) && !isLastChoice(core)) campaign(core)
}
