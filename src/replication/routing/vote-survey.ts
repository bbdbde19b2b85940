import { groupBy, inParts } from '../../base/collections.ts'
import { SynodError } from '../../base/errors.ts'
import type { BrokerId, GroupId } from '../../base/ids.ts'
import type { Conditions } from '../../base/observability/conditions.ts'
import type { BackgroundTask, TaskRunner } from '../../base/time/background-task.ts'
import type { Clock } from '../../base/time/clock.ts'
import { isInternalTopic } from '../../base/topic.ts'
import type { VoteSummary } from '../../consensus/paxos/effects.ts'
import type { AnyReplica, Placements } from '../hosting/group-kind.ts'
import type { Registry } from '../hosting/registry.ts'
import type { VoteEligibility } from '../hosting/vote-eligibility.ts'
import type { CallTable } from './call-table.ts'
import type { Call } from './call.ts'

const PAUSE_MS = { min: 50, max: 400 }
const TIMEOUT_MS = 2_000
const GROUPS_AT_ONCE = 1_000
/**
 * How long a store with a torn last write waits for a voter that does not answer. An ordinary power cut leaves such a write, and must not need a
 * broker that never returns. A store with a damaged last write waits without a limit.
 */
export const TORN_WAIT_MS = 5_000

interface Parts {
  readonly registry: Registry
  readonly metadata: Placements
  readonly voteEligibility: VoteEligibility
  readonly calls: CallTable
  readonly clock: Clock
  readonly tasks: TaskRunner
  readonly conditions: Conditions
}

interface SurveyedCluster {
  /** Whether the metadata is current. The unreadable write may have created a group, and voted in it. */
  knowsAllGroups(): boolean
  /** Opens a new term at the end of each of these partitions, before it gives the offsets of lost records to new ones. */
  acceptLoss(groups: readonly GroupId[]): Promise<void>
}

/**
 * Asks the other voters what they have promised and accepted, for as long as this broker's store is in doubt
 * (docs/explanation/protocol-disks.md#an-unreadable-last-write). Each replica judges the answers for its own group.
 */
export class VoteSurvey {
  readonly #parts: Parts
  /** Replies with null for a group that does not run at the broker, or whose store is fenced. */
  readonly #call: Call<readonly GroupId[], readonly (VoteSummary | null)[]>
  /** The partitions with one replica that may go on, although the doubt cannot end yet. */
  readonly #withNewTerm = new Set<GroupId>()
  #task: BackgroundTask | undefined
  /** When the surveys began, or a replica in doubt last got the answers of all its voters. */
  #answeredAtMs = 0

  constructor(parts: Parts) {
    const { calls, registry, voteEligibility } = parts
    this.#parts = parts
    this.#call = calls.define({
      name: 'votes',
      effect: 'read-only',
      run: (groups: readonly GroupId[]): readonly (VoteSummary | null)[] =>
        groups.map((group) =>
          voteEligibility.hasLostWrites ? null : (registry.replica(group)?.paxos.votes ?? null),
        ),
    })
  }

  start(cluster: SurveyedCluster): void {
    const { voteEligibility, tasks, clock } = this.#parts
    if (voteEligibility.doubt === undefined) return
    const waitMs = voteEligibility.doubt === 'torn' ? TORN_WAIT_MS : Infinity
    this.#answeredAtMs = clock.nowMs()
    this.#task = tasks.add({
      subject: () => "The check of this broker's last write",
      run: () => (clock.nowMs() < this.#answeredAtMs + waitMs ? this.#settle(cluster) : this.#end()),
      pauseMs: PAUSE_MS,
      reportsWaiting: true,
    })
    this.#task.wake()
  }

  stop(): void {
    this.#task?.stop()
  }

  /** Ends the doubt if all replicas have settled it. Otherwise runs one survey and throws, so that the task tries again. */
  async #settle(cluster: SurveyedCluster): Promise<void> {
    const { registry, calls, conditions } = this.#parts
    const open = [...registry.replicas()].filter(({ paxos }) => !paxos.isDoubtSettled)
    const surveyed = open.filter((replica) => !this.#isOnlyCopy(replica))
    if (surveyed.length === 0 && cluster.knowsAllGroups()) {
      if (open.length > 0) await cluster.acceptLoss(open.map(({ group }) => group))
      // A stopped replica runs again after a restart, and must then still be in doubt.
      if (registry.stoppedAt(calls.self).length === 0) return this.#end()
      for (const { group } of open) this.#withNewTerm.add(group)
    }
    const silent = new Set<BrokerId>()
    for (const replicas of inParts(surveyed, GROUPS_AT_ONCE)) await this.#survey(replicas, silent)
    const awaited = silent.size === 0 ? 'the other replicas' : `broker ${[...silent].join(', ')}`
    const message = `The last write in this broker's journal is unreadable, and may have been confirmed. The broker waits for ${awaited} to show what it may have lost. Replicas that do not vote meanwhile: ${open.length}.`
    if (open.length === 0) conditions.end('abstaining')
    else conditions.set('abstaining', message, { holdMs: TORN_WAIT_MS + TIMEOUT_MS })
    throw new SynodError('no-quorum', message)
  }

  /** Whether the replica has no other voter to ask, and may have lost records that clients have seen. */
  #isOnlyCopy({ group, paxos }: AnyReplica): boolean {
    const { voteEligibility, metadata } = this.#parts
    if (voteEligibility.doubt !== 'damaged' || this.#withNewTerm.has(group)) return false
    const topic = metadata.partition(group)?.topic
    const isOnlyVoter = paxos.isVoter && paxos.configuration.voters.length === 1
    return isOnlyVoter && topic !== undefined && !isInternalTopic(topic.name)
  }

  /** Gives each replica the answers of its voters, and adds the brokers that did not respond to `silent`. */
  async #survey(replicas: readonly AnyReplica[], silent: Set<BrokerId>): Promise<void> {
    const { calls, clock } = this.#parts
    const answers = new Map(replicas.map(({ group }) => [group, new Map<BrokerId, VoteSummary>()]))
    const voters = replicas.flatMap(({ group, paxos }) =>
      paxos.configuration.voters.flatMap(({ broker }) => (broker === calls.self ? [] : { broker, group })),
    )
    const ask = async ([broker, own]: [BrokerId, typeof voters]) => {
      const groups = own.map(({ group }) => group)
      const reply = await calls.ask(broker, this.#call, groups, { timeoutMs: TIMEOUT_MS })
      if (reply === undefined) silent.add(broker)
      for (const [at, votes] of reply?.entries() ?? [])
        if (votes !== null) answers.get(groups[at]!)?.set(broker, votes)
    }
    await Promise.all(
      Array.from(
        groupBy(voters, ({ broker }) => broker),
        ask,
      ),
    )
    for (const replica of replicas) replica.surveyed(answers.get(replica.group)!)
    const isAnswered = ({ group, paxos }: AnyReplica) =>
      paxos.configuration.voters.every(
        ({ broker, store }) => broker === calls.self || answers.get(group)!.get(broker)?.store === store,
      )
    // The doubt ends for all groups at once. So a silent voter of one group must not end it while another group is catching up.
    if (replicas.some(isAnswered)) this.#answeredAtMs = clock.nowMs()
  }

  async #end(): Promise<void> {
    await this.#parts.voteEligibility.endDoubt()
    this.#parts.conditions.end('abstaining')
  }
}
