import { invariant } from '../../../base/invariant.ts'
import { firstBallotBelow } from '../ballot.ts'
import { NEVER, type Core } from '../core.ts'
import { stepDown } from '../election/role.ts'
import type { Configuration } from '../state.ts'

/**
 * Activates the configuration of a chosen stop-sign (docs/explanation/protocol-leaders.md#reconfiguration). One state record stores the
 * configuration, truncates the log above the stop-sign and implies that it is chosen. All votes in the new
 * configuration are written after that record.
 */
export function activate(core: Core, configuration: Configuration): void {
  const { log } = core
  const { fromSlot } = configuration
  invariant(
    log.commit === fromSlot,
    'A configuration is activated when its stop-sign is the last chosen slot.',
  )
  notifyFormerPeers(core)
  enter(core, configuration)
  log.truncate(fromSlot)
  core.configurationPersist = core.persistState()
  core.promisePersist = core.configurationPersist
}

/**
 * Switches to a configuration in memory. The caller persists it, and `beginConfiguration` starts the election.
 *
 * All replicas hold the same log up to the stop-sign, so their old ballots must no longer rank them. The promise and
 * the accepted ballot both become the lowest ballot of the new configuration.
 */
export function enter(core: Core, configuration: Configuration): void {
  const { number, fromSlot } = configuration
  invariant(number > core.configuration.number, 'A configuration follows one with a lower number.')
  invariant(core.log.commit >= fromSlot, 'A replica in a configuration knows that its stop-sign is chosen.')
  invariant(core.promised.config < number, 'Nothing is promised in a configuration before it is activated.')
  core.activation = {
    formerVoters: core.voters,
    formerLeader: core.role === 'leader' ? core.self : core.leader,
  }
  stepDown(core)
  forgetVolatile(core)
  core.promised = firstBallotBelow(number)
  core.acceptedBallot = core.promised
  core.setConfiguration(configuration)
  core.effects.push({ kind: 'configured', configuration })
}

/** The outgoing leader announces that the stop-sign is chosen. Followers that miss this catch up later. */
function notifyFormerPeers({ leadership, log, self, effects }: Core): void {
  if (leadership === undefined) return
  for (const peer of leadership.peers) {
    if (peer.broker === self || peer.state !== 'synced') continue
    const message = { kind: 'learn', ballot: leadership.ballot, commit: log.commit } as const
    effects.push({ kind: 'send', to: peer.broker, message, after: 0 })
  }
}

function forgetVolatile(core: Core): void {
  core.leader = undefined
  core.leaderBootId = undefined
  core.preVoteRound = undefined
  core.preVoteCount = 0
  core.preVoteAtMs = NEVER
  core.pollAtMs = NEVER
  core.status = 'ok'
  // Continue a running catch-up, but as a voluntary one: the leader that required it belongs to the old configuration.
  if (core.pull !== undefined) core.pull = { ...core.pull, isRequired: false }
}
