import type { PaxosEvent } from '../../src/consensus/paxos/effects.ts'
import type { StoreId } from '../../src/base/ids.ts'

class AllStores extends Set<StoreId> {
  override has(): boolean {
    return true
  }
}

/** A store status that lets a replica vote: all peers have responded, and none has detected lost writes. */
export const ADMITTED: Extract<PaxosEvent, { kind: 'storeStatus' }> = {
  kind: 'storeStatus',
  storeStatus: { isFenced: false, answers: new AllStores() },
}
