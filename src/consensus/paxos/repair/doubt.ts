import type { BrokerId } from '../../../base/ids.ts'
import { compareBallots } from '../ballot.ts'
import type { Core } from '../core.ts'
import type { VoteSummary } from '../effects.ts'
import { forgetLeader, raisePromise, reconsider } from '../election/role.ts'
import { askToBePrepared, isSilenced } from '../election/voting-gate.ts'
import { sendNonVotingPromise } from '../log/acceptor.ts'
import { onCommitHint } from '../log/synchronize.ts'

/*
 * A store is in doubt if its last write is unreadable, and may have held votes that other replicas have counted
 * (docs/explanation/protocol-disks.md#an-unreadable-last-write). A vote matters only if another voter has a trace of it, so a survey of all
 * other voters bounds what the replica can have forgotten.
 */

/** What this replica answers in another replica's survey. */
export function summarizeVotes(core: Core): VoteSummary {
  const { lastSlot, commit, endsWithStopSign } = core.log
  return {
    store: core.replica.store,
    configuration: core.configuration.number,
    promised: core.promised,
    accepted: core.acceptedBallot,
    lastSlot,
    commit,
    endsWithStopSign,
  }
}

/** Whether the replica holds all that it can have forgotten. After a pending stop-sign, it may also have voted in the next configuration. */
export function isDoubtSettled(core: Core): boolean {
  return !core.mayHaveHeldMore() && core.survey?.isEnding !== true
}

/** Takes the answers to one survey, and restores the promise once the surveys are conclusive. */
export function onSurveyed(core: Core, answers: ReadonlyMap<BrokerId, VoteSummary>): void {
  if (isSilenced(core) || isDoubtSettled(core)) return
  for (const [from, { commit }] of answers) onCommitHint(core, from, commit)
  const votes = allVotes(core, answers)
  if (votes === undefined) return
  const isEnding = votes.some(({ endsWithStopSign }) => endsWithStopSign)
  // The first survey is not conclusive. An entry can reach a voter that has just answered, from a leader that crashes before it is asked.
  const best = core.survey && votes.reduce((a, b) => (core.rules.holdsMore(b, a) ? b : a))
  // A replica that has caught up once stays so, although the other logs keep growing.
  core.survey = { isEnding, best: core.mayHaveHeldMore() ? best : core.survey?.best }
  if (best === undefined || !core.isVoter || core.role !== 'follower') return
  for (const { promised } of votes) {
    if (compareBallots(promised, core.promised) <= 0) continue
    raisePromise(core, promised)
    forgetLeader(core)
  }
  reconsider(core)
  askToBePrepared(core)
  // A leader that has counted a forgotten Accepted would never send those entries again by itself.
  if (core.mayHaveHeldMore() && core.leader !== undefined)
    sendNonVotingPromise(core, core.leader, core.promised)
}

/** The votes of this replica and of all other voters. Undefined if a voter has not answered, or knows a later configuration. */
function allVotes(core: Core, answers: ReadonlyMap<BrokerId, VoteSummary>): VoteSummary[] | undefined {
  const { voters } = core.configuration
  // A learner keeps its placeholder, configuration 0, for as long as the voters are in their first one.
  const number = Math.max(1, core.configuration.number)
  const votes = [summarizeVotes(core)]
  for (const { broker, store } of voters) {
    if (broker === core.self) continue
    const answer = answers.get(broker)
    if (answer?.store !== store || answer.configuration > number) return undefined
    if (answer.configuration === number) votes.push(answer)
  }
  return votes
}
