import type { BrokerId, GroupId } from '../../../src/types/ids.ts'
import type { CoreContext } from '../context.ts'

/** Searches a disk; resolves with how much was found damaged, 0 when the broker does not run. */
export async function scrub(context: CoreContext, id: BrokerId): Promise<number> {
  const broker = context.brokers.get(id)
  const store = broker?.process?.store
  if (store === undefined) return 0
  try {
    return (await store.scrub(Infinity)).damagedCount
  } catch (error) {
    if (broker?.process?.store === store) context.failed(error)
    return 0
  }
}

/** Every entry of a replica that takes part, as its disk gives it back, is held against what was chosen. */
export async function readBack(context: CoreContext, id: BrokerId, group: GroupId): Promise<void> {
  const broker = context.brokers.get(id)
  const replica = broker?.replica(group)
  if (broker?.process === undefined || replica === undefined || broker.isFenced) return
  const { logStart, commit, role } = replica.paxos
  if (logStart.slot > commit || role === 'retired') return
  const entries = await broker.process.store.readEntries(group, logStart.slot, commit, Infinity)
  context.oracles.stored(id, group, { from: logStart.slot, to: commit }, entries)
}
