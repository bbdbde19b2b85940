import type { Write } from '../../../../src/consensus/paxos/effects.ts'
import type { JournaledStore } from '../../../../src/replication/storage/journaled-store.ts'
import type { BrokerId, GroupId } from '../../../../src/base/ids.ts'
import { replaced } from '../../harness/mutant.ts'
import type { CoreContext } from '../context.ts'

/** For each group, the persists that the store has accepted but not yet made durable, oldest first. */
export type PendingWrites = Map<GroupId, (readonly Write[])[]>

/** Patches one store, so that the oracles see everything that replicas write to it. */
export function observeStore(context: CoreContext, id: BrokerId, store: JournaledStore): PendingWrites {
  const { oracles, recording, mutant, swarm } = context
  const pending: PendingWrites = new Map(context.groups.map((group) => [group, []]))

  replaced(store, 'append', (append) => (persist) => {
    const { group, writes } = persist
    const { lastSlot } = oracles.of(group).protocol.writtenOf(id)
    oracles.wrote(id, group, writes)
    pending.get(group)!.push(writes)
    const onDurable = (): void => {
      // Callbacks of the store must not throw.
      try {
        recording?.madeDurable(group, id, writes)
        oracles.madeDurable(id, group, pending.get(group)!.shift()!)
        persist.onDurable()
      } catch (error) {
        context.failed(error)
      }
    }
    append.call(store, { ...persist, writes: mutant.altersWrites?.(writes, lastSlot) ?? writes, onDurable })
  })

  // Small chunks make a short log take many round trips. The final check reads without a limit.
  replaced(
    store,
    'readEntries',
    (read) => (group, from, to, bytesMax) =>
      read.call(store, group, from, to, bytesMax === Infinity ? bytesMax : swarm.syncChunkBytesMax),
  )

  return pending
}
