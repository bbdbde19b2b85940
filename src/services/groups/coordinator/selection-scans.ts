import type { ConsumerGroup } from '../machine/state.ts'
import type { ShardLeadership } from './leadership.ts'
import { lookaheadOf } from './lookahead.ts'

const EVERY_MS = 5_000
const TURN_BYTES = 4 * 1024 * 1024
/** No caller pays for these scans, so after each turn they pause for this many times as long as it took. */
const PAUSE_FACTOR = 9

/**
 * Moves the groups with a selection over the records that they leave out, one group at a time. Without it, a group without workers
 * would show those records as lag, and after a trim as lost. A shard without such a group has no timer.
 */
export function scanSelections(leadership: ShardLeadership): void {
  const { machine, host, clock } = leadership
  const groups = new Set<ConsumerGroup>()
  let turns = groups.values()
  let isBehind = false
  const alarm = leadership.alarm(() => void takeTurn())
  const takeTurn = async (): Promise<void> => {
    const group: ConsumerGroup | undefined = turns.next().value
    if (group === undefined) {
      turns = groups.values()
      if (groups.size > 0) alarm.setIn(isBehind ? 0 : EVERY_MS)
      isBehind = false
      return
    }
    await host.ends.of(group.topicId).refreshIfStale()
    const startedAtMs = clock.nowMs()
    const byteCount = await lookaheadOf(leadership).catchUp(group, TURN_BYTES)
    isBehind ||= byteCount >= TURN_BYTES
    alarm.setIn(byteCount === 0 ? 0 : PAUSE_FACTOR * (clock.nowMs() - startedAtMs))
  }
  const follow = (group: ConsumerGroup): void => {
    if (group.selection === undefined) return
    if (group.isDeleted) return void groups.delete(group)
    if (groups.size === 0) alarm.setIn(0)
    groups.add(group)
  }
  leadership.events.on('changed', follow)
  machine.groups().forEach(follow)
}
