import type { BrokerId, GroupId } from '../../../../src/base/ids.ts'
import type { CoreContext } from '../context.ts'

/** Returns the number of damaged entries on the disk, or 0 if the broker is down. */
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

/** Reads an active replica's log from disk and compares it with the chosen entries. */
export async function readBack(context: CoreContext, id: BrokerId, group: GroupId): Promise<void> {
  const broker = context.brokers.get(id)
  const replica = broker?.replica(group)
  if (broker?.process === undefined || replica === undefined || broker.isFenced) return
  const { logStart, commit, role } = replica.paxos
  if (logStart.slot > commit || role === 'retired') return
  const entries = await broker.process.store.readEntries(group, logStart.slot, commit, Infinity)
  context.oracles.stored(id, group, { from: logStart.slot, to: commit }, entries)
}
