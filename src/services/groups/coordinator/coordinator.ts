import { refillBacklogs } from './backlog-refills.ts'
import { DeadLetters } from './dead-letters.ts'
import { Fetches } from './fetches.ts'
import { LagSamples } from './lag-samples.ts'
import type { Leadership } from './leadership.ts'
import { MemberRequests } from './member-requests.ts'
import { proposeTicks } from './ticks.ts'
import { TopicSync } from './topic-sync.ts'

/** Everything that the leader of a shard keeps in memory. A successor rebuilds it from the machine and from callers. */
export class Coordinator {
  readonly leadership: Leadership
  readonly fetches: Fetches
  readonly members: MemberRequests
  readonly topicSync: TopicSync
  readonly lagSamples: LagSamples

  constructor(leadership: Leadership) {
    this.leadership = leadership
    this.fetches = new Fetches(leadership)
    this.members = new MemberRequests(leadership)
    this.topicSync = new TopicSync(leadership)
    this.lagSamples = new LagSamples(leadership)
    new DeadLetters(leadership).start()
    refillBacklogs(leadership)
    proposeTicks(leadership)
  }
}
