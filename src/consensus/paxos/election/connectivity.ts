import type { BrokerId } from '../../../base/ids.ts'
import type { Core } from '../core.ts'
import { isFitToLead, type LinkView } from '../link-view.ts'

/** Whether this broker has a two-way link to `peer`. */
export function isLinked(core: Core, peer: BrokerId, links: LinkView | undefined = core.links): boolean {
  const view = links?.peers.get(peer)
  return view !== undefined && view.alive && view.links.has(core.self) && core.isVoterStore(peer, view)
}

/** Undefined if the broker is dead or has not sent a heartbeat yet. */
export function bootIdOf(core: Core, broker: BrokerId): string | undefined {
  const view = core.links?.peers.get(broker)
  return view !== undefined && view.alive && view.bootId !== '' ? view.bootId : undefined
}

/** Whether this replica has two-way links to a quorum and a working disk (docs/explanation/protocol-leaders.md#leader-election). */
export function isQuorumConnected(core: Core): boolean {
  if (core.links?.selfStalled === true) return false
  let count = 1
  for (const voter of core.voters) if (voter !== core.self && isLinked(core, voter)) count++
  return count >= core.majority
}

/**
 * Whether the elected process still runs and reaches a quorum. Uses the leader's own report if it is reachable, and the
 * other voters' reports if not. So a follower that alone has lost its link to the leader starts no election.
 */
export function isLeaderQuorumConnected(core: Core): boolean {
  const { leader, links } = core
  if (leader === undefined) return false
  if (leader === core.self) return core.role === 'leader' && isQuorumConnected(core)
  // Until the detector's first report, trust the leader that just sent a message.
  if (links === undefined) return true
  const view = links.peers.get(leader)
  if (view === undefined) return false
  if (core.leaderBootId !== undefined && view.bootId !== core.leaderBootId) return false
  let count = 0
  if (view.alive) {
    if (view.stalled || !core.isVoterStore(leader, view)) return false
    for (const voter of core.voters) if (voter === leader || view.links.has(voter)) count++
    return count >= core.majority
  }
  for (const voter of core.voters) {
    if (voter === leader) count++
    else if (voter !== core.self && core.isAlive(voter) && links.peers.get(voter)?.links.has(leader) === true)
      count++
  }
  return count >= core.majority && count > 1
}

/** Whether this replica should try to lead now. */
export function isEligible(core: Core): boolean {
  return (
    core.isVoter &&
    core.links?.selfDraining !== true &&
    core.log.commit >= core.configuration.fromSlot &&
    isIntact(core) &&
    !core.mayHaveHeldMore() &&
    isQuorumConnected(core)
  )
}

/** Whether the log is intact enough to lead. Any damage rules that out, but a sole voter needs only its uncommitted entries. */
function isIntact({ log, voters }: Core): boolean {
  return log.damage.count === 0 || (voters.length === 1 && !log.isAbstaining)
}

export function mayLead(core: Core, broker: BrokerId): boolean {
  return isFitToLead(core.links?.peers.get(broker))
}

/** A replica with a nearly full disk should lead only if no other can. */
export function isLastChoice(core: Core): boolean {
  return core.links?.selfFull === true
}

/**
 * This replica's position among the voters that are fit to lead, from 0. With a nearly full disk it ranks last. It
 * still campaigns, because such a leader is better than none.
 */
export function rank(core: Core): number {
  let index = 0
  for (const voter of core.voters) {
    if (voter !== core.self) index += mayLead(core, voter) ? 1 : 0
    else if (!isLastChoice(core)) return index
  }
  return isLastChoice(core) ? index + 1 : index
}

/**
 * Whether a majority of the current voters has activated the configuration, or has chosen an entry in it. A retired
 * replica polls until then, and the responses show which voters still need the stop-sign
 * (docs/explanation/protocol-leaders.md#reconfiguration).
 */
function isConfigurationKnown(core: Core): boolean {
  const { fromSlot } = core.configuration
  if (core.knownCommits.some((commit) => commit > fromSlot)) return true
  return core.knownCommits.filter((commit) => commit >= fromSlot).length >= core.majority
}

/**
 * Three kinds of replicas poll for chosen entries: learners, followers without a link to their healthy leader, and
 * retired replicas that may be the only ones to know of the new configuration.
 */
export function hasToPoll(core: Core): boolean {
  if (core.isLearner) return true
  if (core.isRetired) return !isConfigurationKnown(core)
  const { leader, links } = core
  if (leader === undefined || leader === core.self || links === undefined) return false
  return !isLinked(core, leader) && isLeaderQuorumConnected(core)
}
