import type { BrokerId } from '../../base/ids.ts'
import type { LinkView, PeerView } from '../../consensus/paxos/link-view.ts'
import type { Configuration } from '../../consensus/paxos/state.ts'
import { majority } from '../../base/majority.ts'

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

/**
 * Explains why this broker cannot store records, based on its links to peers and on their disks. The check ignores a missing controller:
 * writes continue during its election, and a load balancer would otherwise drop all brokers at once.
 */
export function writeBlocker({
  self,
  configuration: { voters },
  view,
}: Pick<MetadataReplica, 'self' | 'configuration' | 'view'>): string | undefined {
  if (view === undefined) return 'The broker has not checked its links to the other brokers yet.'
  const unavailable = voters.flatMap(({ broker, store }) => {
    const peer = view.peers.get(broker)
    const isStalled = broker === self ? view.selfStalled : peer?.stalled === true
    const unlinked = broker === self ? undefined : unavailableReason(self, store, peer)
    const reason = unlinked ?? (isStalled ? 'has a stalled disk' : undefined)
    return reason === undefined ? [] : [`broker ${broker} ${reason}`]
  })
  const needed = majority(voters.length)
  if (voters.length - unavailable.length < needed) {
    const ids = voters.map(({ broker }) => broker).join(', ')
    return `This broker cannot store records: it needs ${needed} of the brokers ${ids}, but ${unavailable.join(', and ')}. Check these brokers and the network.`
  }
  // A full disk matters only if no reachable peer has space: this broker still votes, and forwards writes to a leader that has some.
  const hasSpace =
    !view.selfFull || [...view.peers.values()].some((peer) => peer.links.has(self) && !peer.full)
  return hasSpace
    ? undefined
    : 'This broker cannot store records: its disk is nearly full, and it reaches no broker that has room. Free some space, or lower the retention of a topic.'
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
