import { NEVER, type Core } from '../core.ts'
import { forgetLeader, reconsider, stepDown } from './role.ts'
import type { StoreStatus } from '../may-vote.ts'

/**
 * Whether this replica holds a vote but may not use it (docs/explanation/protocol-disks.md#may-this-replica-vote). It then learns no
 * entries either, so that its journal remains evidence of any loss. It still serves chosen entries.
 */
export function isSilenced(core: Core): boolean {
  return core.hasVote && !core.isVoter
}

/** Starts voting, or stops permanently if the store was fenced. */
export function onStoreStatus(core: Core, storeStatus: StoreStatus): void {
  const wasVoter = core.isVoter
  const endsDoubt = core.mayHaveHeldMore() && storeStatus.isInDoubt !== true
  core.storeStatus = storeStatus
  if (storeStatus.isInDoubt !== true) core.survey = undefined
  if (core.isVoter === wasVoter && !(wasVoter && endsDoubt)) return
  if (!core.isVoter) return leaveVoters(core)
  if (core.voters.length === 1) core.preVoteAtMs = core.nowMs
  reconsider(core)
  askToBePrepared(core)
}

/** Steps down so that a voter with an intact store can take over. */
function leaveVoters(core: Core): void {
  stepDown(core)
  core.preVoteRound = undefined
  core.preVoteAtMs = NEVER
  forgetLeader(core)
}

/** Asks the last known leader for a Prepare right away, because its messages were dropped while this replica could not vote. */
export function askToBePrepared(core: Core): void {
  const { promised } = core
  const { broker } = promised
  if (broker !== core.self && core.voters.includes(broker))
    core.send(broker, { kind: 'prepareRequest', ballot: promised }, 0)
}
