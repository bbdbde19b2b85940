import type { BrokerId, StoreId } from '../../base/ids.ts'

/** The failure detector's view of the brokers (docs/explanation/protocol-leaders.md#leader-election). Unlisted brokers count as dead. */
export interface LinkView {
  /** The local disk is stalled, so this replica neither campaigns nor keeps leading. */
  readonly selfStalled: boolean
  readonly selfDraining: boolean
  /** The local disk is nearly full. This replica still votes, but is the last choice as leader. */
  readonly selfFull: boolean
  readonly peers: ReadonlyMap<BrokerId, PeerView>
}

export interface PeerView {
  /** Heard from within `suspectMs`, and not refusing connections. */
  readonly alive: boolean
  /** Changes whenever the peer restarts. Empty until its first heartbeat. */
  readonly bootId: string
  readonly stalled: boolean
  readonly draining: boolean
  /** The peer's disk is nearly full. */
  readonly full: boolean
  /** The brokers that this peer has two-way links with, including itself. */
  readonly links: ReadonlySet<BrokerId>
  /** Undefined until the peer's first heartbeat, and again when it returns after being considered dead. */
  readonly store?: PeerStore | undefined
}

export interface PeerStore {
  readonly storeId: StoreId
  /** The store has lost durable writes and does not vote. */
  readonly isFenced: boolean
}

export function isFitToLead(view: PeerView | undefined): boolean {
  return view !== undefined && view.alive && !view.stalled && !view.draining && !view.full
}

function isSameStore(a: PeerStore | undefined, b: PeerStore | undefined): boolean {
  return a?.storeId === b?.storeId && a?.isFenced === b?.isFenced
}

export function isSameSelf(a: Omit<LinkView, 'peers'>, b: Omit<LinkView, 'peers'>): boolean {
  return a.selfStalled === b.selfStalled && a.selfDraining === b.selfDraining && a.selfFull === b.selfFull
}

export function isSamePeer(a: PeerView, b: PeerView): boolean {
  if (a.alive !== b.alive || a.bootId !== b.bootId) return false
  if (a.stalled !== b.stalled || a.draining !== b.draining || a.full !== b.full) return false
  if (a.links.size !== b.links.size || !isSameStore(a.store, b.store)) return false
  for (const link of a.links) if (!b.links.has(link)) return false
  return true
}
