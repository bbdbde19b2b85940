import { ignoreExpected } from '../../../base/errors.ts'
import type { BackgroundTask } from '../../../base/time/background-task.ts'
import { refillBacklogs } from './backlog-refills.ts'
import { DeadLetters } from './dead-letters.ts'
import { Fetches } from './fetches.ts'
import { ClassicRequests } from './kafka/classic-requests.ts'
import { expireKafkaGroups } from './kafka/expiry.ts'
import { KafkaSessions } from './kafka/sessions.ts'
import { Lookahead } from './lookahead.ts'
import { LagSamples } from './reports/lag-samples.ts'
import type { ShardLeadership } from './leadership.ts'
import { MemberRequests } from './member-requests.ts'
import { Removals } from './removals.ts'
import { TopicSync } from './topic-sync.ts'

const TICK_GAP_MS_MIN = 100
/**
 * While a deadline is pending, the shard time is written to the log at least this often. A new leader resumes from the last entry's time,
 * so frequent leader changes would otherwise keep a dead worker's lease alive forever.
 */
const TICK_GAP_MS_MAX = 5_000

/** Everything that the leader of a shard keeps in memory. A successor rebuilds it from the machine and from callers. */
export class Coordinator {
  readonly leadership: ShardLeadership
  readonly lookahead: Lookahead
  readonly removals: Removals
  readonly fetches: Fetches
  readonly members: MemberRequests
  readonly kafkaSessions: KafkaSessions
  readonly classic: ClassicRequests
  readonly topicSync: TopicSync
  readonly lagSamples: LagSamples
  readonly kafkaExpiry: BackgroundTask

  constructor(leadership: ShardLeadership) {
    this.leadership = leadership
    this.lookahead = new Lookahead(leadership)
    this.removals = new Removals(leadership)
    this.fetches = new Fetches(leadership, { lookahead: this.lookahead, removals: this.removals })
    this.members = new MemberRequests(leadership)
    this.kafkaSessions = new KafkaSessions(leadership)
    this.classic = new ClassicRequests(leadership, this.kafkaSessions)
    this.topicSync = new TopicSync(leadership)
    this.lagSamples = new LagSamples(leadership, this.lookahead)
    new DeadLetters(leadership).start()
    refillBacklogs(leadership)
    this.kafkaExpiry = expireKafkaGroups(leadership)
    proposeTicks(leadership)
  }
}

/** Writes the time into the log when a deadline is due and no other command does so. */
function proposeTicks(leadership: ShardLeadership): void {
  const { machine, time } = leadership
  let tickedAt = -Infinity
  let isTicking = false
  const alarm = leadership.alarm(() => {
    tickedAt = time.atMs()
    if (!isTicking) {
      isTicking = true
      const tick = leadership.submit({ kind: 'tick' }).catch(ignoreExpected)
      void tick.then(() => (isTicking = false))
    }
    schedule()
  })
  /** The groups that may have a delayed retry. Ticks keep saving the shard time for them, so a failover does not restart the delay. */
  const retrying = new Set(machine.groups())
  const someRetryAt = (): number | undefined => {
    for (const group of retrying) {
      // A hold, or the interval of a slow rate, must not begin again either.
      const allowedAt = Math.max(group.rateAt, group.holdEndsAt ?? 0)
      if (allowedAt > machine.now + TICK_GAP_MS_MAX) return allowedAt
      const mayWait = group.open > group.parked
      const retryAt = mayWait ? machine.availability(group, [], machine.now).retryAt : undefined
      if (retryAt !== undefined) return retryAt
      retrying.delete(group)
    }
    return undefined
  }
  const schedule = (): void => {
    const deadline = machine.nextDeadline ?? someRetryAt()
    if (deadline === undefined) return alarm.clear()
    const dueAt = Math.min(deadline, machine.now + TICK_GAP_MS_MAX)
    alarm.setIn(Math.max(dueAt, tickedAt + TICK_GAP_MS_MIN) - time.atMs())
  }
  leadership.events.on('applied', ({ changed }) => {
    for (const group of changed) {
      if (group.isDeleted) retrying.delete(group)
      else retrying.add(group)
    }
    schedule()
  })
  schedule()
}
