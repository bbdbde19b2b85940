import { mapConcurrently } from '../../base/collections.ts'
import type { BrokerId } from '../../base/ids.ts'
import { SynodError } from '../../base/errors.ts'
import { Partition } from '../../services/log/replica/partition.ts'
import type { Node } from '../../replication/node.ts'

/** The most leadership transfers that run at once. Each one briefly holds back the writes of its group. */
const CONCURRENT_MAX = 64
/**
 * The total time for all transfers. It leaves time to shut down within the common grace period of 10 s. The remaining
 * leaders then resign, and their groups hold elections (docs/explanation/protocol-leaders.md#leader-transfer).
 */
const BUDGET_MS = 5_000
/** How much of the time for leadership transfers a stopping broker may spend waiting for its accepted appends to finish. */
const APPENDS_MS = 2_000
/** How often to check whether a leadership transfer has ended, because an aborted one emits no event. */
const POLL_MS = 50

export type HandOverParts = Pick<Node, 'self' | 'registry' | 'heartbeats' | 'loop'>
type Led = ReturnType<Node['registry']['led']>[number]

/**
 * Transfers all leaderships of this broker evenly to in-sync replicas, before a shutdown or while the disk is full. Groups without an
 * eligible target are skipped, so that a shutdown of the whole cluster does not wait.
 *
 * A stopping broker first waits for each partition's pending appends. The transfer itself waits only briefly for a slow disk, and after
 * resigning, this broker might never learn whether those appends were committed.
 */
export async function handOverAll(parts: HandOverParts, { isStopping = false } = {}): Promise<void> {
  const given = new Map<BrokerId, number>()
  const { clock } = parts.loop
  const startMs = clock.nowMs()
  await mapConcurrently(parts.registry.led(), CONCURRENT_MAX, async (replica) => {
    const partition = isStopping ? parts.registry.get(replica.group, Partition) : undefined
    const finished = partition?.appends.close(clock, startMs + APPENDS_MS - clock.nowMs())
    if (finished !== undefined) await finished
    await handOver(parts, replica, given, startMs + BUDGET_MS)
  })
}

/** Transfers the leadership of one group, trying each eligible replica once until one succeeds or time runs out. */
async function handOver(
  parts: HandOverParts,
  replica: Led,
  given: Map<BrokerId, number>,
  untilMs: number,
): Promise<void> {
  const { clock } = parts.loop
  const tried = new Set<BrokerId>()
  while (replica.isLeader && clock.nowMs() < untilMs) {
    const target = targetOf(parts, replica, given, tried)
    if (target === undefined) return
    tried.add(target)
    given.set(target, (given.get(target) ?? 0) + 1)
    try {
      await replica.transfer(target)
    } catch (error) {
      if (!(error instanceof SynodError)) throw error
      // Ignore a refused transfer. Another may already be in progress, which also moves the leadership away.
    }
    while (replica.paxos.transferTarget !== undefined && clock.nowMs() < untilMs)
      await parts.registry.leaderChanges.next(replica.group, POLL_MS, clock)
  }
}

/** The eligible broker that has received the fewest leaderships so far. */
function targetOf(
  { self, heartbeats, loop }: HandOverParts,
  replica: Led,
  given: ReadonlyMap<BrokerId, number>,
  tried: ReadonlySet<BrokerId>,
): BrokerId | undefined {
  let best: BrokerId | undefined
  for (const { broker, inSync } of replica.paxos.progress(loop.clock.moment())) {
    const canLead = inSync && heartbeats.mayLead(broker)
    if (broker === self.broker || !canLead || tried.has(broker)) continue
    if (best === undefined || (given.get(broker) ?? 0) < (given.get(best) ?? 0)) best = broker
  }
  return best
}
