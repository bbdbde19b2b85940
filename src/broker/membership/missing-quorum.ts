import type { BrokerId } from '../../types/ids.ts'
import type { LinkView, PeerView } from '../../paxos/link-view.ts'
import type { Configuration } from '../../paxos/state.ts'
import { majority } from '../../types/majority.ts'

export interface MetadataReplica {
  readonly self: BrokerId
  readonly configuration: Configuration
  readonly leader: BrokerId | undefined
  /** Whether this broker may vote. That requires peers to have confirmed its store. */
  readonly isVoter: boolean
  readonly view: LinkView | undefined
}

/** Explains to an operator why there is no controller: which voters of the metadata group are missing, and why. */
export function missingQuorumReason({ self, configuration, leader, isVoter, view }: MetadataReplica): string {
  const { voters } = configuration
  const needed = majority(voters.length)
  const others = voters.filter(({ broker }) => broker !== self)
  const unavailable: string[] = []
  let linked = voters.length - others.length
  for (const { broker, store } of others) {
    const reason = unavailableReason(self, store, view?.peers.get(broker))
    if (reason === undefined) linked++
    else unavailable.push(`${broker} ${reason}`)
  }
  const known = `Metadata voters (${voters.map(({ broker }) => broker).join(', ')})`
  const missing = unavailable.length === 0 ? 'all are reachable' : unavailable.join(', ')
  const lacks = linked < needed ? `; a majority is ${needed}` : ''
  return `The broker has not reached a controller yet. ${known}: ${missing}${lacks}. ${electionState()}`

  function electionState(): string {
    if (leader === self) return 'This broker was elected last, and is not confirmed.'
    if (leader !== undefined) return `Broker ${leader} was elected last and has not responded.`
    const votes = others.length === voters.length || isVoter
    return votes
      ? 'No controller is elected.'
      : 'No controller is elected, and too few peers have confirmed the store of this broker.'
  }
}

function unavailableReason(
  self: BrokerId,
  votingStore: string,
  peer: PeerView | undefined,
): string | undefined {
  if (peer === undefined || !peer.alive) return 'is unreachable'
  if (peer.store?.isFenced === true) return 'is fenced'
  if (peer.store !== undefined && peer.store.storeId !== votingStore) return 'has another store'
  if (!peer.links.has(self)) return 'misses the heartbeats of this broker'
  return undefined
}
